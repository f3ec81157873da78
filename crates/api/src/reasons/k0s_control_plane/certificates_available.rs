//! The condition `CertificatesAvailable`.

condition! {
    "CertificatesAvailable"
    tells: "Whether the CAs and the key for service accounts can be used.",

    CERTIFICATES_AVAILABLE "CertificatesAvailable" {
        meaning: "The CAs and the service account key can be used. The message warns if a CA expires \
                  soon.",
        next: "There is nothing to do.",
        remedy: "",
    }
    NOT_CERTIFICATES_AVAILABLE "NotCertificatesAvailable" {
        meaning: "The Secret of a CA or of the service account key is missing or cannot be used.",
        next: "The manager generates it only if the cluster is new.",
        remedy: "Restore the Secret from a backup, with its tls.crt and tls.key. See \"Lost or expiring \
                 CAs\" in docs/operate/keys.md.",
    }
}
