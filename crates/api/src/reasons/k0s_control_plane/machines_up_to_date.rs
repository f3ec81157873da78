//! The condition `MachinesUpToDate`.

condition! {
    "MachinesUpToDate"
    tells: "Whether all Machines were made from the present spec.",

    UP_TO_DATE "UpToDate" {
        meaning: "All Machines were created from the current spec, or have no record of their spec.",
        next: "There is nothing to do.",
        remedy: "",
    }
    NOT_UP_TO_DATE "NotUpToDate" {
        meaning: "Some Machines differ from the current spec. The message lists the differences.",
        next: "The condition Reconciled shows what the manager does next.",
        remedy: "",
        rank: Remark,
    }
}
