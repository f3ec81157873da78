//! The condition `ReadyToMove`.

condition! {
    "ReadyToMove"
    tells: "Whether clusterctl move would take the data along. It needs spec.backup and Cluster API.",

    READY_TO_MOVE "ReadyToMove" {
        meaning: "The cluster is hibernated, and its final Snapshot is stored.",
        next: "Where it wakes up without its volumes, it restores that Snapshot.",
        remedy: "",
    }
    NOT_HIBERNATED "NotHibernated" {
        meaning: "The cluster runs, so a move would lose data.",
        next: "A move stays blocked.",
        remedy: "Before a move, set spec.hibernate to true.",
    }
    TAKING_FINAL_SNAPSHOT "TakingFinalSnapshot" {
        meaning: "The cluster is stopping and saving its data.",
        next: "It can be moved when its last pod is gone.",
        remedy: "",
    }
    NO_FINAL_SNAPSHOT "NoFinalSnapshot" {
        meaning: "The cluster is hibernated without a final Snapshot, so only its volumes have the \
                  newest data.",
        next: "A move stays blocked.",
        remedy: "Fix the error in the condition BackupReady. Then set spec.hibernate to false, wait \
                 until the cluster is Available, and set it to true again.",
    }
    NOT_PREPARED "NotPrepared" {
        meaning: "The cluster does not meet a requirement of clusterctl move, such as the move label on \
                  the backup's Secrets.",
        next: "Nothing else is affected.",
        remedy: "Before you run clusterctl move, follow \"Moving a hosted cluster with its data\" in \
                 docs/operate/move.md.",
    }
}
