//! The condition `SecretsEncrypted`.

condition! {
    "SecretsEncrypted"
    tells: "Whether all Secrets are encrypted with the key that spec.secretsEncryption asks for; a \
            K0smotronControlPlane and a K0sControlPlane have this condition too.",

    ENCRYPTED "Encrypted" {
        meaning: "All Secrets are stored with the newest key.",
        next: "Former keys stay for reading.",
        remedy: "",
    }
    ADDING_KEY "AddingKey" {
        meaning: "The API servers are getting a new key.",
        next: "Once all API servers have the new key, they start to write with it.",
        remedy: "",
        rank: Remark,
    }
    SWITCHING_KEY "SwitchingKey" {
        meaning: "The API servers are being replaced by ones that write with the new key.",
        next: "Once all API servers write with the new key, the controller rewrites the Secrets.",
        remedy: "",
        rank: Remark,
    }
    REWRITING "Rewriting" {
        meaning: "The controller is storing each Secret again, with the newest key.",
        next: "The condition becomes True.",
        remedy: "",
        rank: Remark,
    }
    WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
        meaning: "The keys must not change while a Snapshot is being taken.",
        next: "The rotation continues when the Snapshot is stored or has failed.",
        remedy: "",
        rank: Remark,
    }
    REWRITE_FAILED "RewriteFailed" {
        meaning: "A Secret could not be stored again, for example because an admission webhook refuses it.",
        next: "The controller tries again.",
        remedy: "In the workload cluster, repair the admission webhook or policy that refuses the \
                 update, or exempt Secrets from it until the rotation ends.",
        rank: Remark,
    }
    KEYS_UNUSABLE "KeysUnusable" {
        meaning: "The Secret with the encryption keys is missing or damaged, or does not match the keys \
                  that the API servers use.",
        next: "Running API servers keep their keys, and no new ones are generated.",
        remedy: "Recreate the Secret from the keys that the API servers still have, as \"Lost keys\" in \
                 docs/operate/keys.md describes.",
    }
}
