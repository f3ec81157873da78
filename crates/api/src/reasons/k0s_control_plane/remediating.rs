//! The condition `Remediating`.

condition! {
    "Remediating"
    tells: "Whether unhealthy Machines are being replaced.",

    NOT_REMEDIATING "NotRemediating" {
        meaning: "No Machine is to be replaced for being unhealthy.",
        next: "There is nothing to do.",
        remedy: "",
    }
    REMEDIATING "Remediating" {
        meaning: "Unhealthy Machines are being replaced. The message names them, and says what the \
                  replacement waits for.",
        next: "The manager replaces one Machine at a time.",
        remedy: "",
    }
    CANNOT_BE_REMEDIATED "CannotBeRemediated" {
        meaning: "An unhealthy Machine is the only one, or too many replacements have failed.",
        next: "The manager leaves the Machine as it is.",
        remedy: "If it is the only controller, repair its host or raise spec.replicas of the \
                 K0sControlPlane. If replacements have failed, fix the error that `journalctl -u \
                 k0scontroller` shows on the host, and then delete the Machine.",
    }
}
