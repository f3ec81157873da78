//! The version of a control plane whose spec has none (I-19).
//!
//! It is written into the spec, unlike other defaults: Cluster API checks the version skew of workers only against
//! `spec.version`, and every backup has it.

use api::defaults::K0S_VERSION;
use k0s::Version;

use crate::observed::Observed;

/// The version to write; `None` if the spec has one, or if nothing tells what an existing cluster runs.
///
/// `kubectl replace` removes it again, so the Machines come first. The newest version that has joined counts, so that an
/// update that has begun is completed, and one that never worked is not.
pub fn to_record(observed: &Observed) -> Option<String> {
    if observed.object.spec.desired_version().is_some() {
        return None;
    }
    let mut machines: Vec<_> = observed.voters().collect();
    if machines.is_empty() {
        machines.extend(&observed.machines);
    }
    let of_machines = machines.iter().filter_map(|it| it.object.spec.version.as_ref());
    let reported = observed.object.status.as_ref().and_then(|status| status.version.as_ref());
    let known =
        of_machines.chain(reported).filter_map(|text| Some(text.parse::<Version>().ok()?.completed()));
    let is_new = observed.machines.is_empty() && !observed.is_initialized();
    known.max().map(|version| version.to_string()).or_else(|| is_new.then(|| K0S_VERSION.to_owned()))
}
