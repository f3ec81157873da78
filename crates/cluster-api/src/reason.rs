//! Reasons of conditions and events: what they are made of, and those that the driver of all controllers writes.

/// The reason of a condition or of an event, and what users should know about it.
///
/// Conditions and events show only the name. A command-line tool and the manual print the other texts, so each of them
/// is one plain sentence for users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reason {
    /// One CamelCase word.
    pub name: &'static str,
    /// What it means.
    pub meaning: &'static str,
    /// What the controller does next by itself.
    pub next: &'static str,
    /// What the user can do; empty if nothing is needed.
    pub remedy: &'static str,
}

impl Reason {
    /// A reason.
    pub const fn new(
        name: &'static str,
        meaning: &'static str,
        next: &'static str,
        remedy: &'static str,
    ) -> Self {
        Self { name, meaning, next, remedy }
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
    "To end the pause, remove the annotation that the message names, or set spec.paused of the Cluster to false.",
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
    "Upgrade k0smotron again, or give the feature up with the command in the message.",
);

/// Of the condition `Paused`: the object has lost a field without an edit.
pub const FEATURE_PRUNED: Reason = Reason::new(
    "FeaturePruned",
    "A rollback to CRDs that lack a field has removed that field from the spec.",
    "The controller leaves the object alone until the field is back, and a deletion waits.",
    "Install the newer CRDs and apply the manifest again, or give the field up with the command in the message.",
);

/// Something that a plan contains has failed.
pub const APPLY_FAILED: Reason = Reason::new(
    "ApplyFailed",
    "The controller could not do what it had to do, such as writing an object; the message tells the cause.",
    "It tries again, first after a second and then less often, up to every five minutes.",
    "Remove the cause, for example a missing right, an exceeded quota or a webhook that refuses the object.",
);

/// The object has validation errors, or cannot be read at all.
pub const INVALID_SPEC: Reason = Reason::new(
    "InvalidSpec",
    "The object has errors, which the message lists.",
    "The controller does nothing new for the object until they are corrected, and leaves what exists as it is.",
    "Correct the fields that the message names.",
);

/// Of an event: the controller waits for its caches.
pub const WATCH_MISSING: Reason = Reason::new(
    "WatchMissing",
    "The controller has not begun, because it cannot watch a kind that it needs.",
    "It begins without a restart as soon as it can watch that kind, and other controllers work in the meantime.",
    "Install the missing CRD, or grant the right that the message names; the manifests of this release contain both.",
);

/// Of an event: somebody else has changed a generated object.
pub const RESTORED: Reason = Reason::new(
    "Restored",
    "Somebody has edited or deleted generated objects, and the controller has restored them.",
    "It does the same after the next such change.",
    "Change the object that they are generated from instead.",
);

/// Of an event: a reconcile has failed.
pub const RECONCILE_FAILED: Reason = Reason::new(
    "ReconcileFailed",
    "The controller could not finish its work on the object; the message tells the cause.",
    "It tries again, first after a second and then less often, up to every five minutes.",
    "If the failure lasts, remove the cause that the message names.",
);
