//! How a change of the configuration that k0s reads only from its file reaches the controllers (I-47).
//!
//! A difference alone starts nothing, because it may be older than this manager, or come with a newer one. Each Machine
//! records the user's configuration for which it is accepted as it is, and only an edit of that counts.

use k0s::{ClusterConfig, NODE_LOCAL};
use reconcile::Effect;
use serde_json::{Map, Value, json};

use super::up_to_date;
use crate::action::Action;
use crate::certificates;
use crate::endpoint::health_paths;
use crate::observed::annotations::{NODE_LOCAL_CONFIG, RENEWAL_NOT_BEFORE};
use crate::observed::{Desired, Observed, OwnMachine, patch};

type Members = Map<String, Value>;

/// Other controllers, etcd or the host itself keep these, so a restart would not change them everywhere.
const NEED_NEW_MACHINE: [&str; 9] = [
    "/api/address",
    "/api/port",
    "/api/k0sApiPort",
    "/api/externalAddress",
    "/api/onlyBindToAddress",
    "/storage/etcd/peerAddress",
    "/installConfig",
    "/network/primaryAddressFamily",
    "/network/controlPlaneLoadBalancing",
];

fn local(observed: &Observed, config: &ClusterConfig) -> Members {
    if up_to_date::is_dynamic(observed) { config.cut(&NODE_LOCAL).listed } else { config.spec() }
}

/// Identifies that part of the user's spec.
pub fn digest(observed: &Observed) -> String {
    let config = observed.object.spec.k0s_config_spec.cluster_config();
    k0s::digest(&config.map_or_default(|it| local(observed, &it)).into())
}

/// What the file on a host lacks; `None` if that is not known.
fn difference(observed: &Observed, machine: &OwnMachine) -> Option<Members> {
    const MEMBER_NAME: &str = "storage.etcd.extraArgs.name";
    let (is, desired) = (machine.k0s_config()?, Desired::of_existing(observed, machine)?);
    // A member keeps the name with which it has joined, also after an update to a k0s that would be given another.
    let mut target = desired.config;
    if let Some(name) = is.get(MEMBER_NAME).filter(|_| target.get(MEMBER_NAME).is_none()) {
        target.set(MEMBER_NAME, name.clone());
    }
    let lacks_file = health_paths::file(&target).is_some() && health_paths::file(is).is_none();
    let mut target = local(observed, &target);
    // Only a new host gets that file, which is no reason to keep the OIDC issuer whose removal makes it possible.
    if lacks_file {
        target["api"]["extraArgs"]["authentication-config"] = Value::Null;
    }
    Some(k0s::config_patch(&local(observed, is), &target))
}

/// Whether the file on a host differs from the spec in a part that k0s does not take from the running cluster.
pub fn has_drifted(observed: &Observed, machine: &OwnMachine) -> bool {
    difference(observed, machine).is_some_and(|it| !it.is_empty())
}

fn setting(observed: &Observed) -> Option<bool> {
    observed.object.spec.rollout.as_ref()?.include_node_local_config
}

/// Whether an edit is on its way to this controller.
pub fn is_pending(observed: &Observed, machine: &OwnMachine) -> bool {
    let is_edited = || machine.annotation(NODE_LOCAL_CONFIG).is_some_and(|it| it != digest(observed));
    setting(observed).unwrap_or_else(is_edited) && has_drifted(observed, machine)
}

/// The edit of the node-local configuration as a patch for the file, if it needs no new Machine. One controller is
/// never replaced for such an edit, because its pool may have no other host.
pub fn patch_for_restart(observed: &Observed, machine: &OwnMachine) -> Option<Members> {
    let spec = &observed.object.spec;
    let prefers_restart = || {
        spec.updates_in_place() || spec.effective_replicas() == 1 || !up_to_date::can_be_replaced(observed)
    };
    let reads_our_file = machine.config.as_ref().is_some_and(|it| !it.fact.has_own_file);
    if setting(observed).is_some()
        || !(machine.has_login() && reads_our_file && is_pending(observed, machine) && prefers_restart())
    {
        return None;
    }
    let patch = difference(observed, machine)?;
    let whole = json!(patch);
    let is_template = whole.to_string().contains("{{");
    (!is_template && NEED_NEW_MACHINE.iter().all(|path| whole.pointer(path).is_none())).then_some(patch)
}

/// Whether the Machine is replaced for its file. A controller that cannot start has nothing to lose, and any difference may
/// be the correction.
pub fn needs_new_machine(observed: &Observed, machine: &OwnMachine) -> bool {
    if observed.has_failed_to_join(machine) {
        return has_drifted(observed, machine);
    }
    is_pending(observed, machine) && patch_for_restart(observed, machine).is_none()
}

/// Accepts a Machine that is seen for the first time, or that has the present configuration.
pub fn record(observed: &Observed, machine: &OwnMachine) -> Option<Effect<Action>> {
    let present = digest(observed);
    let annotations = match machine.annotation(NODE_LOCAL_CONFIG) {
        None if machine.config_read && !machine.object.is_deleting() => {
            json!({ NODE_LOCAL_CONFIG: present, RENEWAL_NOT_BEFORE: certificates::grace(observed, machine) })
        }
        Some(recorded) if recorded != present && difference(observed, machine)?.is_empty() => {
            json!({ NODE_LOCAL_CONFIG: present })
        }
        _ => return None,
    };
    Some(patch::annotate(&machine.object, &annotations))
}
