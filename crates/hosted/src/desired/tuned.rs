//! Which clusters have the tuned start script (H-144).

use crate::observed::labels::ClusterMetadata;

pub use api::records::TUNED;

impl ClusterMetadata {
    /// Whether [`TUNED`] is on.
    pub(crate) fn is_tuned(&self) -> bool {
        self.annotations.get(TUNED).is_some_and(|value| value == "true")
    }

    /// Turns [`TUNED`] on, unless the user has set it.
    pub(crate) fn tune_by_default(&mut self) {
        self.annotations.entry(TUNED.to_owned()).or_insert_with(|| "true".to_owned());
    }
}
