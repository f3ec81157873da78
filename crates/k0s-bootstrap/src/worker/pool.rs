//! Whether the data of a MachinePool still fits its version and its config (C-30).
//!
//! Inputs are compared rather than data: a new release may render the same inputs differently, and some providers
//! replace all hosts of a pool when its data changes.

use api::K0sWorkerConfigSpec;
use serde_json::json;

use crate::host::observe::HostFacts;

/// Recorded for data that is known only to be outdated. It equals no digest.
const OUTDATED: &str = "outdated";

/// How existing data relates to its inputs.
pub enum Data {
    /// The data fits the pool's version and config, or is never replaced.
    Kept,
    /// The stored Secret has no record of them. This is to be recorded now.
    Unrecorded(String),
    /// The pool's version or config has changed.
    Outdated,
}

/// A digest of the inputs; `None` unless the owner is a MachinePool.
pub fn inputs(facts: &HostFacts<K0sWorkerConfigSpec>) -> Option<String> {
    facts.owner.as_ref().filter(|owner| owner.pool)?;
    let mut spec = facts.config.spec.clone();
    // It is not part of the data, and providers replace hosts when the data changes.
    spec.secret_metadata = None;
    spec.version = version(facts);
    Some(k0s::digest(&k0s::canonical(&json!(spec))))
}

/// The k0s version that hosts get.
pub fn version(facts: &HostFacts<K0sWorkerConfigSpec>) -> Option<String> {
    let own = facts.config.spec.version.clone().filter(|text| !text.is_empty());
    let text = own.or_else(|| facts.owner.as_ref()?.version.clone())?;
    Some(text.parse::<k0s::Version>().map_or(text, |it| it.completed().to_string()))
}

pub fn compare(facts: &HostFacts<K0sWorkerConfigSpec>) -> Data {
    // Data without the record of a token was made by somebody else.
    let data = facts.data.as_ref().filter(|data| data.token.is_some());
    let deleting = facts.owner.as_ref().is_some_and(|owner| owner.deleting);
    let (Some(data), Some(inputs), false) = (data, inputs(facts), deleting) else { return Data::Kept };
    let edited =
        facts.status.observed_generation.is_some_and(|observed| Some(observed) < facts.config.generation);
    match &data.inputs {
        Some(recorded) if *recorded == inputs => Data::Kept,
        Some(_) => Data::Outdated,
        None if edited => Data::Unrecorded(OUTDATED.to_owned()),
        None => Data::Unrecorded(inputs),
    }
}
