//! Updates in place: what is installed, which Machines need it or have had it, and how far it has got.

use k0s::{PlanFact, Update, Version};
use kube::ResourceExt;

use crate::observed::{Observed, OwnMachine};

/// The beginning of the ids of our Plans.
pub fn plan_prefix(observed: &Observed) -> String {
    k0s::control_plane_prefix(&observed.object.name_any())
}

/// `None` if versions are not changed in place, or if the URL is too long to be filled in.
pub fn update(observed: &Observed) -> Option<Update> {
    installation(observed).filter(|_| observed.object.spec.updates_in_place())
}

/// What autopilot would install, whatever the strategy is.
pub fn installation(observed: &Observed) -> Option<Update> {
    let spec = &observed.object.spec;
    let (host, version) = (spec.k0s_config_spec.host(), spec.k0s_version()?);
    let binaries = k0s::binaries(host.own_download_url(), host.checksums, &version).ok()?;
    Some(Update { version: version.to_string(), binaries })
}

/// The desired version, if a Machine runs it and does not say so yet. No other is taken from a workload cluster, whose
/// administrator can write anything.
pub fn new_version(observed: &Observed, machine: &OwnMachine) -> Option<Version> {
    let spec = &observed.object.spec;
    let desired = spec.k0s_version().filter(|_| spec.updates_in_place())?;
    let running = observed.control_node(machine.name())?.version.parse::<Version>().ok()?.completed();
    (running == desired && machine.version()? != desired).then_some(desired)
}

/// The version of a Machine if that is not the desired one. It may also have completed an update that a user has taken
/// back meanwhile.
pub fn other_version(observed: &Observed, machine: &OwnMachine) -> Option<Version> {
    let desired = observed.object.spec.k0s_version()?;
    let installed = observed.control_node(machine.name()).and_then(|node| {
        let signal = node.signal.as_ref()?;
        let changed_by_hand = signal.status == "Completed" && signal.version != node.version;
        let is_ours = signal.plan.starts_with(&plan_prefix(observed)) && !changed_by_hand;
        Some(node.version.parse::<Version>().ok().filter(|_| is_ours)?.completed())
    });
    oldest_version(observed, machine).into_iter().chain(installed).find(|version| *version != desired)
}

/// The version of a Machine, unless its controller runs an older Kubernetes: a pre-installed k0s is started whatever
/// its version is.
pub fn oldest_version(observed: &Observed, machine: &OwnMachine) -> Option<Version> {
    let recorded = machine.version()?;
    let older = observed.running_version(machine).filter(|running| running.numbers() < recorded.numbers());
    Some(older.map_or(recorded, |running| running.completed()))
}

/// The state of a Plan and of each of its controllers, in the words of the controller if it has answered.
pub fn progress(observed: &Observed, plan: &PlanFact) -> String {
    let each = plan.controllers.iter().map(|(name, state)| {
        let node = observed.control_node(name);
        let signal = node
            .and_then(|node| node.signal.as_ref())
            .filter(|it| it.plan == plan.id && !it.status.is_empty());
        let state = signal.map_or(state.trim_start_matches("Signal"), |signal| &signal.status);
        match node.map(|node| &node.version).filter(|version| !version.is_empty()) {
            Some(version) => format!("{name}: {state} (runs {version})"),
            None => format!("{name}: {state}"),
        }
    });
    let state = plan.shown_state();
    let description = (!plan.description.is_empty()).then(|| plan.description.clone());
    [format!("the Plan is {state}")].into_iter().chain(description).chain(each).collect::<Vec<_>>().join(", ")
}
