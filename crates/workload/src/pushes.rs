//! Bringing the k0s configuration to a running cluster: only when it has changed, and with back-off.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use jiff::{SignedDuration, Timestamp};
use reconcile::Key;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{Reach, WorkloadCluster};

/// A failed attempt to apply the dynamic configuration in the workload cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PushFailure {
    /// Digest of the configuration.
    pub digest: String,
    /// The workload cluster answered that the configuration is invalid.
    pub refused: bool,
    pub message: String,
    /// How often it has failed.
    pub times: u32,
    /// When the next attempt is due.
    pub again: Timestamp,
}

impl PushFailure {
    /// A failure now. The delay doubles while the same configuration fails.
    pub fn after(former: Option<Self>, digest: &str, refused: bool, message: String, now: Timestamp) -> Self {
        const MAX_DELAY: u32 = 300;
        let times = former.filter(|former| former.digest == digest).map_or(0, |former| former.times) + 1;
        let seconds = 1_u32.checked_shl(times).unwrap_or(MAX_DELAY).min(MAX_DELAY);
        let again = now.checked_add(SignedDuration::from_secs(seconds.into())).unwrap_or(now);
        Self { digest: digest.to_owned(), refused, message, times, again }
    }
}

/// What is known of the configuration in a workload cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PushState {
    /// The [`k0s::digest`] of what was applied last. The status keeps it for a manager that has restarted.
    pub applied: Option<String>,
    /// The last attempt, if it failed.
    pub failed: Option<PushFailure>,
}

impl PushState {
    /// Whether the workload cluster has this configuration. An attempt without an answer may have replaced it.
    pub fn is_applied(&self, digest: &str) -> bool {
        self.applied.as_deref() == Some(digest) && self.failed.is_none()
    }

    /// Why this configuration could not be applied.
    pub fn failure(&self, digest: &str) -> Option<&PushFailure> {
        self.failed.as_ref().filter(|failure| failure.digest == digest)
    }

    /// Whether this configuration must be applied now.
    pub fn is_due(&self, digest: &str, now: Timestamp) -> bool {
        !self.is_applied(digest) && self.failure(digest).is_none_or(|failure| failure.again <= now)
    }
}

/// The outcome of the last attempt of each control plane.
#[derive(Debug, Default)]
pub struct ConfigPushes(Mutex<HashMap<Key, PushState>>);

impl ConfigPushes {
    /// The state of a control plane. `recorded` is the digest in its status.
    pub fn observe(&self, who: &Key, recorded: Option<&str>) -> PushState {
        let from_status = || PushState { applied: recorded.map(ToOwned::to_owned), failed: None };
        self.lock().entry(who.clone()).or_insert_with(from_status).clone()
    }

    /// Applies [`k0s::ClusterConfig::dynamic_part`]. The next observation has the outcome.
    pub async fn push(&self, who: &Key, workload: &WorkloadCluster, part: Value, now: Timestamp) {
        let (former, digest) = (self.observe(who, None), k0s::digest(&part));
        let outcome = if part == json!({}) && former == PushState::default() {
            // There is nothing to add to the object that k0s creates, and nothing of ours to remove from it.
            Reach::Yes(Ok(()))
        } else {
            workload.offer_cluster_config(part).await
        };
        let failed = |refused, why| PushState {
            applied: former.applied,
            failed: Some(PushFailure::after(former.failed, &digest, refused, why, now)),
        };
        let state = match outcome {
            Reach::Yes(Ok(())) => PushState { applied: Some(digest.clone()), failed: None },
            Reach::Yes(Err(why)) => failed(true, why),
            Reach::No(why) => failed(false, why),
        };
        self.lock().insert(who.clone(), state);
    }

    /// The control plane is gone.
    pub fn forget(&self, who: &Key) {
        self.lock().remove(who);
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Key, PushState>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recorded_configuration_is_not_sent_again_and_a_failed_one_only_after_its_delay() {
        let now = Timestamp::UNIX_EPOCH;
        let mut state = ConfigPushes::default().observe(&Key::new("n", "c"), Some("old"));
        assert!(!state.is_due("old", now) && state.is_due("new", now));
        let failure = PushFailure::after(None, "new", false, "no answer".to_owned(), now);
        state.failed = Some(failure.clone());
        assert!(!state.is_due("new", now) && state.is_due("new", failure.again));
        assert!(state.is_due("old", now), "the attempt without an answer may have been applied");
    }
}
