//! What the manager has chosen about the volumes with the database.

/// What the followed spec does not tell about the volumes with the database.
#[derive(Clone, Copy, Debug, Default)]
pub struct VolumeChoice {
    /// The data volume is a PVC although the user's spec does not say so.
    pub claim: Option<ChosenClaim>,
    /// The storage class of a new cluster is known not to expand volumes.
    pub cannot_expand: bool,
}

/// How much of a PVC the manager has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChosenClaim {
    /// The user's spec has neither a type nor a PVC.
    Whole,
    /// The spec has a PVC, but no type.
    Type,
    /// The spec says `emptyDir`, but the database has been moved from there.
    Moved,
}
