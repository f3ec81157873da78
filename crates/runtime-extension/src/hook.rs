//! The hooks that are served, their paths, and what all answers have in common.
//!
//! `CanUpdateMachine` is not among them. Only control planes of other providers call it, and they accept only one
//! extension for it.

use std::time::Duration;

use serde_json::{Value, json};

const API_VERSION: &str = "hooks.runtime.cluster.x-k8s.io/v1alpha1";

/// How long Cluster API waits for an answer. It allows no more, and a workload cluster may take ten seconds.
pub const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hook {
    Discovery,
    CanUpdateMachineSet,
    UpdateMachine,
}

/// The handlers, with the names that the Go implementation gave them.
const HANDLERS: [(Hook, &str); 2] =
    [(Hook::CanUpdateMachineSet, "can-update-machineset"), (Hook::UpdateMachine, "update-machine")];

impl Hook {
    pub fn at(path: &str) -> Option<Self> {
        let rest = path.strip_prefix('/')?.strip_prefix(API_VERSION)?.strip_prefix('/')?;
        if rest == "discovery" {
            return Some(Self::Discovery);
        }
        let is_called =
            |(hook, handler): &(Self, &str)| rest == format!("{}/{handler}", hook.name().to_lowercase());
        HANDLERS.into_iter().find(is_called).map(|(hook, _)| hook)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Discovery => "Discovery",
            Self::CanUpdateMachineSet => "CanUpdateMachineSet",
            Self::UpdateMachine => "UpdateMachine",
        }
    }

    /// An answer of this hook. Its `status` is `Success`, unless `fields` has another.
    pub fn answer(self, mut fields: Value) -> Value {
        fields["apiVersion"] = API_VERSION.into();
        fields["kind"] = format!("{}Response", self.name()).into();
        if fields["status"].is_null() {
            fields["status"] = "Success".into();
        }
        fields
    }
}

pub fn discovery() -> Value {
    let handlers = HANDLERS.map(|(hook, name)| {
        json!({
            "name": name, "requestHook": {"apiVersion": API_VERSION, "hook": hook.name()},
            // With `Ignore`, an extension that is away would count as one that has finished the update.
            "timeoutSeconds": TIMEOUT.as_secs(), "failurePolicy": "Fail",
        })
    });
    Hook::Discovery.answer(json!({"handlers": handlers}))
}
