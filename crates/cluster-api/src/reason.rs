//! Reasons of conditions and events: what they are made of, and those that the driver of all controllers writes.

/// The reason of a condition or of an event, and what users should know about it.
///
/// Conditions and events show only the name. A command-line tool and the manual print the other texts, so each of them
/// is one plain sentence for users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reason {
    /// One CamelCase word.
    pub name: &'static str,
    /// What the reason means.
    pub meaning: &'static str,
    /// What the controller does next by itself.
    pub next: &'static str,
    /// What the user can do; empty if nothing is needed.
    pub remedy: &'static str,
    /// How much it explains, unless that follows from `remedy`: a reason with one is a cause, and any other is progress.
    pub rank: Option<Rank>,
}

/// How much a reason explains of a fault. The first explains most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// The finding says what has to be corrected.
    Cause,
    /// The finding says which part fails, and another finding may say why.
    Failure,
    /// The API does not answer the manager.
    Outage,
    /// The published address does not answer the manager. That may be harmless, or the reason why workers fail.
    Endpoint,
    /// The finding usually follows from something else.
    Symptom,
    /// The finding ends by itself.
    Progress,
    /// The finding only sums up other conditions.
    Summary,
    /// The finding is worth knowing, but explains no failure.
    Remark,
    /// Something could not be checked.
    Doubt,
}

impl Rank {
    /// Whether something is wrong for certain.
    pub fn is_fault(self) -> bool {
        self <= Self::Outage
    }
}

impl Reason {
    pub const fn new(
        name: &'static str,
        meaning: &'static str,
        next: &'static str,
        remedy: &'static str,
    ) -> Self {
        Self { name, meaning, next, remedy, rank: None }
    }

    #[must_use]
    pub const fn ranked(self, rank: Rank) -> Self {
        Self { rank: Some(rank), ..self }
    }
}

/// Compares the name.
impl PartialEq<&str> for Reason {
    fn eq(&self, name: &&str) -> bool {
        self.name == *name
    }
}

/// Compares the name with the reason in a condition or in an event.
impl PartialEq<Reason> for String {
    fn eq(&self, reason: &Reason) -> bool {
        *self == reason.name
    }
}

/// Of the condition `Paused`: it is True.
pub const PAUSED: Reason = Reason::new(
    "Paused",
    "The object or its Cluster is paused.",
    "The controller changes nothing until the pause ends, even if the object is deleted.",
    "To resume, set spec.paused of the Cluster to false, or remove the annotation cluster.x-k8s.io/paused \
     from the object.",
);

/// Of the condition `Paused`: it is False.
pub const NOT_PAUSED: Reason = Reason::new(
    "NotPaused",
    "Neither the object nor its Cluster is paused.",
    "The controller works on the object as usual.",
    "",
);

/// Of the condition `Paused`: a newer manager has recorded a feature that this one lacks.
pub const UNKNOWN_FEATURE: Reason = Reason::new(
    "UnknownFeature",
    "The object or its cluster uses a feature that this version of k0smotron does not know.",
    "The controller changes, repairs and backs up nothing, and a deletion waits.",
    "Upgrade k0smotron again. To stay on this version, read \"Features that the older manager lacks\" in \
     docs/install/upgrade.md, and then run the command in the message.",
);

/// Of the condition `Paused`: the object has lost a field without an edit.
pub const FEATURE_PRUNED: Reason = Reason::new(
    "FeaturePruned",
    "A rollback to CRDs that lack a field has removed that field from the spec.",
    "The controller leaves the object alone until the field is restored, and a deletion waits.",
    "Install the newer CRDs and apply the manifest again. To do without the field, read \"Features that the \
     older manager lacks\" in docs/install/upgrade.md, and then run the command in the message.",
);

/// Something that a plan contains has failed.
pub const APPLY_FAILED: Reason = Reason::new(
    "ApplyFailed",
    "An operation of the controller has failed, such as writing an object. The message quotes the error.",
    "It tries again, first after a second and then less often, up to every five minutes.",
    "Fix the error in the message, for example by granting the manager a missing permission, raising a quota \
     or correcting an admission webhook.",
);

/// The object has validation errors, or cannot be read at all.
pub const INVALID_SPEC: Reason = Reason::new(
    "InvalidSpec",
    "The object has errors, which the message lists.",
    "The controller does nothing new for the object until they are corrected, and leaves what exists as it is.",
    "Correct the fields that the message names. `kubectl explain` describes each field.",
);

/// Of an event: the controller waits for its caches.
pub const WATCH_MISSING: Reason = Reason::new(
    "WatchMissing",
    "The controller has not started, because it cannot watch a kind that it needs.",
    "It starts as soon as it can watch that kind, without a restart of the manager. Other controllers work \
     in the meantime.",
    "Install the missing CRD, or grant the manager permission to list and watch that kind. The manifests of \
     this release contain both.",
);

/// Of an event: somebody else has changed a generated object.
pub const RESTORED: Reason = Reason::new(
    "Restored",
    "Somebody has edited or deleted generated objects, and the controller has restored them.",
    "It does the same after the next such change.",
    "Edit the object that they are generated from, which their metadata.ownerReferences names.",
);

/// Of an event: a reconcile has failed.
pub const RECONCILE_FAILED: Reason = Reason::new(
    "ReconcileFailed",
    "The controller could not finish its work on the object; the message tells the cause.",
    "It tries again, first after a second and then less often, up to every five minutes.",
    "If this lasts, fix the error that the event quotes. \"Reading the logs\" in docs/recover/troubleshooting.md \
     shows how to get the manager's log.",
);
