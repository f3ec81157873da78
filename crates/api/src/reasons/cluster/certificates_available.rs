//! The condition `CertificatesAvailable`.

condition! {
    "CertificatesAvailable"
    tells: "Whether the CAs exist and can be used, and the certificates of etcd too.",

    CREATED "Created" {
        meaning: "All CAs exist; the message names those that expire soon.",
        next: "The controller renews the certificates of etcd in time, but never a CA.",
        remedy: "",
    }
    CREATING "Creating" {
        meaning: "The CAs are being generated.",
        next: "The controller creates pods when all CAs exist.",
        remedy: "",
    }
    CA_LOST "CALost" {
        meaning: "The Secret of a CA is missing, although pods have run with that CA.",
        next: "The controller generates no other CA, because nodes and clients would not trust it, and \
               leaves the pods as they are.",
        remedy: "Restore the Secret from a backup. If you have none, see \"Lost or expiring CAs\" in \
                 docs/operate/keys.md.",
    }
    SIGNING_KEY_MISSING "SigningKeyMissing" {
        meaning: "The Secret of a CA has no private key, so nothing can be signed with it.",
        next: "The controller leaves the pods as they are until the key exists.",
        remedy: "Add the CA's private key to its Secret, as tls.key.",
    }
    INVALID_CERTIFICATE_REF "InvalidCertificateRef" {
        meaning: "A Secret with a CA or a certificate is missing or incomplete, or the running pods do \
                  not trust its CA.",
        next: "The controller leaves the pods as they are until that is corrected.",
        remedy: "Put the certificate into the Secret as tls.crt, and its private key as tls.key. If you \
                 have replaced a CA, restore the previous one.",
    }
    NOT_OURS "NotOurs" {
        meaning: "A Secret that this cluster needs for a certificate belongs to another cluster or was \
                  created by somebody else.",
        next: "The controller leaves that Secret alone, and the pods as they are.",
        remedy: "If another cluster owns the Secret, create this cluster under another name. If nothing \
                 needs the Secret, delete it.",
    }
}
