//! How a control plane has k0s restarted on the host of a RemoteMachine (I-47). Request and answer are annotations of the
//! Machine. A change of the configuration is in a Secret, because it may contain a password.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::ByteString;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Annotation on the Machine of a controller: a [`Request`] as JSON.
pub const REQUEST: &str = "k0smotron.io/restart";
/// Annotation of the Machine of a controller: an [`Answer`] as JSON.
pub const ANSWER: &str = "k0smotron.io/restarted";
/// The key in the Secret [`secret`] whose value is a [`Change`] as JSON.
pub const CHANGE_KEY: &str = "change";

/// The infrastructure provider begins no restart later than this, because the other controllers may have changed by then.
pub const BEGINS_WITHIN: SignedDuration = SignedDuration::from_mins(5);
/// A restart that began in time is over by then, even one that was taken back.
pub const ENDS_WITHIN: SignedDuration = SignedDuration::from_mins(15);

/// What the control plane asks for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// When.
    pub at: Timestamp,
    /// Identifies the configuration that a [`Change`] leads to; `None` if the file stays as it is.
    pub config: Option<String>,
}

/// What is changed in the configuration file before the restart.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The time of the request to which it belongs.
    pub requested: Timestamp,
    /// A merge patch for the `spec`. The file also has what the bootstrap has filled in, so it is not replaced.
    pub patch: Map<String, Value>,
}

/// What the infrastructure provider reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The time of the request that it answers.
    pub requested: Timestamp,
    /// How the restart has ended.
    pub outcome: Outcome,
}

/// How a restart has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    /// The API server is ready again.
    Restarted,
    /// k0s does not work with the change, for this reason, so the host has its former configuration.
    TakenBack(String),
    /// Something else went wrong, which may pass.
    Failed(String),
}

/// The name of the Secret with the [`Change`] for this Machine.
pub fn secret(machine: &str) -> String {
    format!("{machine}-restart")
}

impl Request {
    /// The one in the annotations of a Machine.
    pub fn of(annotations: &BTreeMap<String, String>) -> Option<Self> {
        serde_json::from_str(annotations.get(REQUEST)?).ok()
    }

    /// The request's outcome, if these annotations have the answer.
    pub fn outcome(&self, annotations: &BTreeMap<String, String>) -> Option<Outcome> {
        let answer: Answer = serde_json::from_str(annotations.get(ANSWER)?).ok()?;
        (answer.requested == self.at).then_some(answer.outcome)
    }

    /// The request's change, if this is the data of the Secret that was written for it.
    pub fn change(&self, data: &BTreeMap<String, ByteString>) -> Option<Change> {
        let change: Change = serde_json::from_slice(&data.get(CHANGE_KEY)?.0).ok()?;
        (change.requested == self.at).then_some(change)
    }
}
