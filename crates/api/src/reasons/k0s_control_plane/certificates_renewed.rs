//! The condition `CertificatesRenewed`.

condition! {
    "CertificatesRenewed"
    tells: "Present and False only while the certificates of a controller expire soon and you have to renew them.",

    RESTART_NEEDED "RestartNeeded" {
        meaning: "The certificates of a controller expire soon, and k0s issues new ones only when it starts.",
        next: "When the certificates expire, the controller stops serving the API.",
        remedy: "Run `systemctl restart k0scontroller` on the host, and wait until the controller is \
                 healthy. Then record the restart with the `kubectl annotate` command in the message. \
                 Repeat that for each controller.",
        rank: Remark,
    }
}
