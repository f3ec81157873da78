//! Whether a newer k0s would start on the controllers (K0S-33, K0S-34, I-46). What would stop k0s or etcd is held back, and what
//! may still work gets a warning.

use api::reasons::k0s_control_plane::{events, reconciled};
use api::records::{ALLOW_UNSAFE_UPDATE, survey};
use cluster_api::Reason;
use cluster_api::names::LABEL_TOPOLOGY_OWNED;
use jiff::Timestamp;
use k0s::{ClusterConfig, Feature, Survey, Version};
use kube::ResourceExt as _;
use membership::Storage;
use reconcile::{Effect, Event};
use serde_json::json;

use super::{restarts, up_to_date};
use crate::action::Action;
use crate::observed::patch::annotate;
use crate::observed::{Observed, OwnMachine};

const ETCD_ADVICE: &str = "etcd 3.6 may not start with the member list of an etcd older than 3.5.26; update to \
    v1.33.8+k0s.1 or a later 1.33 first";

/// Cluster API refuses a lower version, and does not pass it on while the control plane lacks the higher one.
const WAY_BACK_IN_A_TOPOLOGY: &str = " (set it in the topology and here, while the Cluster has the annotation \
    unsafe.topology.cluster.x-k8s.io/disable-update-version-check)";

/// The controllers that run an older k0s than the desired one, with their versions and that one.
fn behind(observed: &Observed) -> impl Iterator<Item = (&OwnMachine, Version, &Version)> {
    observed.joined().filter(|it| !it.object.is_deleting()).filter_map(|machine| {
        let (from, to) =
            (observed.running_version(machine)?.completed(), &observed.desired.as_ref()?.version);
        (from < *to).then_some((machine, from, to))
    })
}

/// Why the desired version is held back, with the remedy and the override.
pub fn blocker(observed: &Observed) -> Option<String> {
    let to = &observed.desired.as_ref()?.version;
    if survey::is_overridden(&*observed.object, to) {
        return None;
    }
    let way_back =
        if observed.object.labels().contains_key(LABEL_TOPOLOGY_OWNED) { WAY_BACK_IN_A_TOPOLOGY } else { "" };
    // Only a member that has joined another can be listed wrongly for certain.
    let of_etcd = (has_unrepaired_etcd(observed) && observed.joined().count() > 1)
        .then(|| format!("{ETCD_ADVICE}{way_back}"));
    let why = of_etcd
        .or_else(|| of_hosts(observed))
        .or_else(|| of_spec(observed))
        .or_else(|| of_etcd_flags(observed))?;
    Some(format!(
        "spec.version: {why}; to update anyway, annotate the control plane with {ALLOW_UNSAFE_UPDATE}={to}"
    ))
}

/// Once a controller runs etcd 3.6, there is no way back to a later 1.33.
fn has_unrepaired_etcd(observed: &Observed) -> bool {
    let has_36 =
        |it| observed.running_version(it).is_some_and(|version| Feature::Etcd36.in_version(&version));
    behind(observed).any(|(_, from, to)| {
        Feature::Etcd36.arrives(&from, to) && !Feature::EtcdRepairsMembers.in_version(&from)
    }) && observed.storage() == Storage::Etcd
        && !observed.joined().any(has_36)
}

/// What the spec has written to each host, and would write to the next one.
fn of_spec(observed: &Observed) -> Option<String> {
    let spec = &observed.object.spec.k0s_config_spec;
    let (_, from, to) = behind(observed).find(|(_, from, to)| k0s::needs_survey(from, to))?;
    let why = spec.host().survey().blocker(&from, to, false).filter(|_| k0s::is_workerish(&spec.words()))?;
    let field = if Feature::KubeletRefusesCadvisorFlags.arrives(&from, to) { "args" } else { "files" };
    Some(format!("spec.k0sConfigSpec.{field}: {why}"))
}

/// An update in place leaves the file on a host as it is, whatever the spec says by now.
fn of_etcd_flags(observed: &Observed) -> Option<String> {
    let unknown =
        |config: &ClusterConfig| k0s::unknown_to_etcd_3_7(config.flags_of("storage.etcd").map(|it| it.name));
    let mut due = behind(observed)
        .filter(|(_, from, to)| Feature::Etcd37.arrives(from, to) && observed.storage() == Storage::Etcd);
    due.find_map(|(machine, ..)| {
        if let Some(why) = unknown(&observed.desired.as_ref()?.config) {
            return Some(format!("spec.k0sConfigSpec.k0s.spec.storage.etcd: {why}"));
        }
        unknown(machine.k0s_config()?)
            .filter(|_| observed.object.spec.updates_in_place() && stays(observed, machine))
            .filter(|_| restarts::patch(observed, machine).is_none())?;
        Some(format!(
            "Machine {} still has flags in storage.etcd with which etcd 3.7 does not start; set \
             spec.rollout.after to the current time, so that it is replaced",
            machine.name()
        ))
    })
}

fn of_hosts(observed: &Observed) -> Option<String> {
    behind(observed).find_map(|(machine, from, to)| {
        let host = survey::answer(&machine.object)?.host?;
        let why = host.blocker(&from, to, profile_refuses_cgroup_v1(observed, machine, &host))?;
        stays(observed, machine).then(|| format!("the host of Machine {}: {why}", machine.name()))
    })
}

/// A Machine that is to be replaced takes its blockers along.
fn stays(observed: &Observed, machine: &OwnMachine) -> bool {
    let mut all = observed.machines.iter().zip(up_to_date::compare(observed));
    all.any(|(it, found)| it.name() == machine.name() && found.others.is_empty())
}

/// The spec tells only if it is what reaches the running cluster.
fn profile_refuses_cgroup_v1(observed: &Observed, machine: &OwnMachine, host: &Survey) -> bool {
    let Some(config) = machine.config.as_ref().map(|it| &it.fact).filter(|it| !it.has_own_file) else {
        return false;
    };
    let config =
        if config.is_dynamic { observed.desired.as_ref().map(|it| &it.config) } else { config.k0s.as_ref() };
    let profiles = config.and_then(|it| it.get("workerProfiles")?.as_array());
    !profiles
        .into_iter()
        .flatten()
        .any(|it| it["name"] == host.profile && it["values"]["failCgroupV1"] == false)
}

fn needs_survey(observed: &Observed, machine: &OwnMachine) -> bool {
    observed.object.spec.updates_in_place()
        && machine.is_remote()
        && machine.has_kubelet()
        && behind(observed).any(|(it, from, to)| it.name() == machine.name() && k0s::needs_survey(&from, to))
}

/// Asks the RemoteMachines for surveys, and withdraws that when the update is over or taken back.
pub fn requests(observed: &Observed) -> impl Iterator<Item = Effect<Action>> {
    // Without a valid spec and the running versions, a hold must not lose its reason.
    let is_known = observed.desired.is_some() && observed.controllers().is_some();
    observed.joined().filter(move |_| is_known).filter_map(|machine| {
        let is_needed = needs_survey(observed, machine);
        let time = is_needed.then(|| observed.now.strftime("%FT%TZ").to_string());
        (is_needed != survey::requested(&machine.object).is_some())
            .then(|| annotate(&machine.object, &json!({ survey::REQUESTED: time })))
    })
}

/// Why the update does not begin yet.
pub fn awaited_survey(observed: &Observed) -> Option<(Reason, String)> {
    let to = &observed.desired.as_ref()?.version;
    let is_awaited = |machine: &&OwnMachine| {
        survey::requested(&machine.object).is_none()
            || survey::awaited_until(&machine.object).is_some_and(|until| observed.now < until)
    };
    let machine = observed.joined().filter(|it| needs_survey(observed, it)).find(is_awaited)?;
    let message = format!("checking whether k0s {to} would start on the host of Machine {}", machine.name());
    (!survey::is_overridden(&*observed.object, to)).then_some((reconciled::WAITING_FOR_UPDATE, message))
}

/// When that wait ends without an answer.
pub fn times(observed: &Observed) -> impl Iterator<Item = Timestamp> {
    observed.machines.iter().filter_map(|machine| survey::awaited_until(&machine.object))
}

/// Whether this step brings the cluster a newer minor version, for which the kubelets' versions are read.
pub fn raises_minor(observed: &Observed, step: &membership::Step) -> bool {
    (matches!(step, membership::Step::StartUpdate(_)) || step.needs_new_machine())
        && behind(observed).any(|(_, from, to)| from.minor() < to.minor())
}

/// The warnings for a step that begins to install another version.
pub fn warnings(observed: &Observed, step: &membership::Step) -> Vec<Event> {
    let in_place = matches!(step, membership::Step::StartUpdate(_));
    let mut all = Vec::from_iter(observed.object.spec.download_advice().filter(|_| in_place));
    if let Some(desired) = observed.desired.as_ref().filter(|_| raises_minor(observed, step)) {
        all.extend(k0s::too_old_kubelets(&observed.kubelets, &desired.version).map(|it| it.to_string()));
        all.extend(has_unrepaired_etcd(observed).then(|| ETCD_ADVICE.to_owned()));
    }
    let surveyed = behind(observed).filter(|(machine, ..)| in_place && needs_survey(observed, machine));
    all.extend(surveyed.filter_map(|(machine, from, to)| {
        let advice = match survey::answer(&machine.object).and_then(|answer| answer.host) {
            Some(host) => host.drop_in_advice().filter(|_| Feature::Containerd2.arrives(&from, to))?,
            None => "it could not be inspected; check it for cgroup v1, old containerd drop-ins and removed kubelet flags"
                .to_owned(),
        };
        Some(format!("the host of Machine {}: {advice}", machine.name()))
    }));
    all.into_iter().map(|message| Event::warning(events::UPDATE_WARNING, message)).collect()
}
