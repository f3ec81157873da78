//! The condition `Deleting`.

condition! {
    "Deleting"
    tells: "Whether the control plane is being deleted; while it is, this repeats the reason of \
            Reconciled.",

    NOT_DELETING "NotDeleting" {
        meaning: "The control plane is not being deleted.",
        next: "There is nothing to do.",
        remedy: "",
    }
}
