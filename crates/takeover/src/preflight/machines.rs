//! K0sControlPlanes, Machines, their configs and their hosts.

use std::collections::BTreeMap;

use api::{
    K0sControlPlane, K0sControllerConfigSpec, K0sWorkerConfigSpec, PooledRemoteMachine, RemoteMachineSpec,
};
use cluster_api::{Machine, Validate};
use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::hosted::check_cas;
use super::installation::is_switched;
use super::inventory::{annotation, date, days_after, is_deleting, members, name, owner, text};
use super::{Code, Entry, Inventory, Key, bootstrap};
use crate::machines as go;

/// Every cluster restarts for its certificates within a year. That is worth a warning only this many days ahead.
const SOON_DAYS: i64 = 60;

pub(super) fn is_soon(observed: &Inventory, time: Timestamp) -> bool {
    time.duration_since(observed.now).as_hours() < 24 * SOON_DAYS
}

fn cas(control_plane: &Value) -> Vec<Key> {
    let of = |cluster| {
        ["ca", "proxy", "sa", "etcd"]
            .map(|it| Key::beside(control_plane, "Secret", &format!("{cluster}-{it}")))
    };
    owner(control_plane, "Cluster").into_iter().flat_map(of).collect()
}

fn tunnel_secret(control_plane: &Value) -> Option<Key> {
    let is_enabled = control_plane["spec"]["k0sConfigSpec"]["tunneling"]["enabled"] == true;
    let cluster = owner(control_plane, "Cluster").filter(|_| is_enabled)?;
    Some(Key::beside(control_plane, "Secret", &api::records::tunnel_secret(cluster)))
}

pub(super) fn needed(control_plane: &Value) -> Vec<Key> {
    cas(control_plane).into_iter().chain(tunnel_secret(control_plane)).collect()
}

/// `None` without a tunnel.
pub(crate) fn has_go_tunnel(observed: &Inventory, control_plane: &Value) -> Option<bool> {
    let secret = observed.get(&tunnel_secret(control_plane)?);
    secret.is_object().then(|| crate::tunnel::is_of_go(members(&secret["keys"]).map(|it| it.0)))
}

/// Whether a config has produced its data, after which its spec no longer matters.
pub(crate) fn is_used_up(config: &Value) -> bool {
    !text(&config["status"]["dataSecretName"]).is_empty() && owner(config, "MachinePool").is_none()
}

/// A host is being provisioned or cleaned over SSH, which the other implementation cannot resume.
pub(crate) fn check_host(remote: &Value, entry: &mut Entry) {
    let is_new =
        owner(remote, "Machine").is_some() && remote["status"]["initialization"]["provisioned"] != true;
    if is_deleting(remote) {
        entry.add(Code::BootstrapUnderWay, "its host is being cleaned", "wait until it is gone");
    } else if is_new {
        entry.add(
            Code::BootstrapUnderWay,
            "its host is not provisioned yet",
            "wait for that, or remove its Machine",
        );
    }
}

fn validated<T: Validate + DeserializeOwned>(object: &Value, part: &Value) -> Entry {
    let mut entry = Entry::of(object);
    let errors = entry.decode::<T>(part).map(|it| it.errors());
    entry.quote(Code::InvalidSpec, errors.unwrap_or_default());
    entry
}

pub(super) fn entries(observed: &Inventory) -> Vec<Entry> {
    let is_switched = is_switched(observed);
    let (mut entries, mut controllers) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for machine in observed.all("Machine") {
        if let Some(owner) = owner(&machine, "K0sControlPlane") {
            controllers
                .entry(Key::beside(&machine, "K0sControlPlane", owner))
                .or_default()
                .push(Key::of(&machine));
        } else if !is_switched {
            entries.push(worker(&machine));
        }
    }
    for object in observed.all("K0sControlPlane").filter(|it| !is_deleting(it)) {
        let machines: Vec<_> =
            controllers.get(&Key::of(&object)).into_iter().flatten().map(|it| observed.get(it)).collect();
        entries.push(control_plane(observed, &object, &machines));
    }
    for config in observed.all("K0sWorkerConfig").chain(observed.all("K0sControllerConfig")) {
        let mut entry = match text(&config["kind"]) {
            _ if is_used_up(&config) => Entry::of(&config),
            "K0sWorkerConfig" => validated::<K0sWorkerConfigSpec>(&config, &config["spec"]),
            _ => validated::<K0sControllerConfigSpec>(&config, &config["spec"]),
        };
        bootstrap::check(observed, &config, &mut entry);
        entries.push(entry);
    }
    for remote in observed.all("RemoteMachine") {
        let mut entry = validated::<RemoteMachineSpec>(&remote, &remote["spec"]);
        if !is_switched {
            check_host(&remote, &mut entry);
        }
        entries.push(entry);
    }
    entries.extend(observed.all("PooledRemoteMachine").map(|it| validated::<PooledRemoteMachine>(&it, &it)));
    entries
}

fn worker(machine: &Value) -> Entry {
    let (mut entry, spec) = (Entry::of(machine), &machine["spec"]);
    let is_k0s = spec["bootstrap"]["configRef"]["kind"] == "K0sWorkerConfig";
    if is_k0s && annotation(machine, cluster_api::names::ANNOTATION_UPDATE_IN_PROGRESS).is_some() {
        entry.add(Code::RolloutUnderWay, "it is being updated in place", "let Go finish");
    }
    if !is_k0s || machine["status"]["nodeRef"].is_object() || is_deleting(machine) {
        return entry;
    }
    if text(&spec["providerID"]).is_empty() {
        entry.add(
            Code::BootstrapUnderWay,
            "it is not provisioned yet",
            "wait for that, or remove the Machine",
        );
    } else {
        // Behind a NAT, Cluster API does not see the Nodes that have joined.
        entry.add(
            Code::NotJoined,
            "Cluster API has not seen its Node, and its 24-hour join token will not be extended",
            "if it has not joined, wait for that or replace the Machine",
        );
    }
    entry
}

fn control_plane(observed: &Inventory, object: &Value, machines: &[Value]) -> Entry {
    let mut entry = Entry::of(object);
    let Some(control_plane) = entry.decode::<K0sControlPlane>(object) else { return entry };
    entry.summary = format!("keeps its CAs, kubeconfig and Machines ({})", machines.len());
    entry.quote(Code::InvalidSpec, control_plane.errors());
    let config = &control_plane.spec.k0s_config_spec;
    if control_plane.spec.infrastructure_ref().is_some_and(|it| it.0.kind == "RemoteMachineTemplate") {
        entry.quote(Code::InvalidSpec, config.error_on_remote_machine("spec.k0sConfigSpec"));
    }
    bootstrap::check(observed, object, &mut entry);
    if has_go_tunnel(observed, object) == Some(true) {
        entry.add(
            Code::KeptTunnel,
            "Go's tunnel is kept, and its settings can no longer change",
            "change or disable spec.k0sConfigSpec.tunneling now if you need to",
        );
    }
    if !machines.is_empty() {
        check_cas(observed, cas(object), &mut entry);
    }
    let awaits_adoption = |machine: &Value| {
        machine["spec"]["bootstrap"]["configRef"].is_null()
            && annotation(machine, api::records::JOINED_AT).is_none()
    };
    if machines.iter().any(awaits_adoption) {
        entry.add(
            Code::Difference,
            "it neither scales nor repairs until its hand-made controllers have passed the checks of an adoption",
            "compare the cluster's -sa and -etcd Secrets with a controller's keys, and read the condition Reconciled \
             after the switch",
        );
    }
    let typed: Vec<Machine> = machines.iter().filter_map(|it| entry.decode(it)).collect();
    let state = go::under_way(&control_plane, &typed.iter().collect::<Vec<_>>());
    if let Some(state) = state.or_else(|| of_another_template(&control_plane, &typed)) {
        let remedy = format!(
            "let Go finish, or annotate the control plane with {}=true to have the new manager finish",
            go::FORCE
        );
        entry.add(Code::RolloutUnderWay, state, remedy);
    } else if let Some(fields) = typed
        .iter()
        .filter(|it| go::is_of_go(it))
        .map(|it| go::differences(config, it))
        .find(|it| !it.is_empty())
    {
        let message =
            format!("Machines were created with other {}, but will count as up to date", fields.join(", "));
        entry.add(
            Code::PendingChange,
            message,
            "revert the change, or set spec.rollout.after after the switch",
        );
    }
    let due = machines.iter().filter_map(|it| Some((restart(it)?, name(it)))).min();
    if let Some((due, machine)) = due.filter(|it| is_soon(observed, it.0)) {
        entry.add(
            Code::CertificateRestart,
            format!("a restart of Machine {machine} to renew certificates is due on {}", date(due)),
            format!(
                "restart k0s there yourself, and set the Machine's annotation {} to the new expiry",
                cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY
            ),
        );
    }
    entry
}

fn of_another_template(control_plane: &K0sControlPlane, machines: &[Machine]) -> Option<String> {
    let (desired, _) = control_plane.spec.infrastructure_ref().filter(|_| !go::is_forced(control_plane))?;
    machines.iter().filter(|it| go::is_of_go(it)).find_map(|machine| {
        let template = machine.metadata.annotations.as_ref()?.get("cluster.x-k8s.io/cloned-from-name")?;
        let name = machine.metadata.name.as_ref()?;
        (*template != desired.name).then(|| format!("Machine {name} is from the former template {template}"))
    })
}

/// Controllers restart when a sixth of their certificates' year is left.
fn restart(machine: &Value) -> Option<Timestamp> {
    let metadata = &machine["metadata"];
    let recorded = &metadata["annotations"][cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY];
    days_after(recorded, -61).or_else(|| days_after(&metadata["creationTimestamp"], 304))
}
