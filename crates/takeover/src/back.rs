//! The report before a return to Go 2.1, and the edits that prepare it (T-33, T-34).

mod fields;
mod hosted;

use api::kinds::KINDS;
use serde_json::{Value, json};

use crate::preflight::installation::Manager;
use crate::preflight::inventory::{annotation, days_after, list, name, namespace, owner, text};
use crate::preflight::machines::{check_host, has_go_tunnel, is_used_up};
use crate::preflight::templates::classes_using;
use crate::preflight::{Code, Entry, Inventory, Key, Report, WITHOUT_CONVERSION};

pub use api::records::KEY_IN_USE;

/// Judges the way back. If the edits are `to_be_applied`, a running manager blocks, because it would undo them.
pub fn report(observed: &Inventory, to_be_applied: bool) -> Report {
    let mut entries = managers(observed, to_be_applied);
    let adopted: Vec<_> =
        observed.all("Machine").filter(|it| it["spec"]["bootstrap"]["configRef"].is_null()).collect();
    for object in KINDS.iter().flat_map(|it| observed.all(it.kind)).filter(|it| !is_used_up(it)) {
        let mut entry = Entry::of(&object);
        for field in fields::unknown_to_go(&object) {
            entry.add(
                Code::UnsupportedByGo,
                format!("Go would drop {field}"),
                "remove the field, and let the change finish",
            );
        }
        match text(&object["kind"]) {
            "Cluster" => hosted::cluster(observed, &object, &mut entry),
            "K0smotronControlPlane" => hosted::control_plane(observed, &object, &mut entry),
            "K0sControlPlane" => control_plane(observed, &object, &adopted, &mut entry),
            "RemoteMachine" => check_host(&object, &mut entry),
            kind if WITHOUT_CONVERSION.contains(&kind) => {
                for class in classes_using(observed, &object, "v1beta1") {
                    entry.add(
                        Code::TemplateRollsClusters,
                        format!("{class} reads it as v1beta1, where Go would drop its renamed fields"),
                        "move the class's references and patches to v1beta2 while the manager runs",
                    );
                }
            }
            _ => {}
        }
        entries.push(entry);
    }
    entries.extend(observed.all("Secret").filter_map(|it| ssh_key(&it)));
    Report::of(entries)
}

fn managers(observed: &Inventory, must_be_stopped: bool) -> Vec<Entry> {
    let mut entries = Vec::new();
    for manager in Manager::all(observed).iter().filter(|it| it.is_ours()) {
        let mut entry = Entry::of(&manager.deployment);
        manager.check_tools(&mut entry);
        if must_be_stopped && manager.runs() {
            entry.add(Code::ManagerRunning, "it would undo the edits", manager.how_to_stop());
        }
        entries.push(entry);
    }
    for lease in observed.all("Lease").filter(|_| must_be_stopped) {
        let (spec, mut entry) = (&lease["spec"], Entry::of(&lease));
        let holder = text(&spec["holderIdentity"]);
        let age = days_after(&spec["renewTime"], 0).map(|it| observed.now.duration_since(it).as_secs());
        if !holder.is_empty()
            && !crate::lease::is_go_identity(holder)
            && age < spec["leaseDurationSeconds"].as_i64()
        {
            entry.add(
                Code::ManagerRunning,
                format!("{holder} holds it"),
                "stop that manager, and wait until its Lease has expired",
            );
        }
        entries.push(entry);
    }
    entries
}

fn control_plane(observed: &Inventory, object: &Value, adopted: &[Value], entry: &mut Entry) {
    let (spec, status) = (&object["spec"], &object["status"]);
    "keeps its CAs, kubeconfig and Machines".clone_into(&mut entry.summary);
    if has_go_tunnel(observed, object) == Some(false) {
        entry.add(
            Code::NewTunnel,
            "Go cannot run a tunnel that it has not created",
            "make the cluster reachable directly, and disable spec.k0sConfigSpec.tunneling",
        );
    }
    if ["replicas", "upToDateReplicas"]
        .iter()
        .any(|it| status[it].is_number() && status[it] != spec["replicas"])
    {
        entry.add(
            Code::RolloutUnderWay,
            "Machines are being added, removed or updated",
            "let the manager finish",
        );
    }
    fill(object, "version", &status["version"], entry);
    remove_annotations(object, entry);
    let (new, old) = (
        &spec["machineTemplate"]["spec"]["infrastructureRef"],
        &spec["machineTemplate"]["infrastructureRef"],
    );
    let desired = if new.is_object() { new } else { old };
    adopted_controllers(observed, object, adopted, text(&desired["name"]), entry);
    if old["apiVersion"].is_string() && ["kind", "name"].iter().all(|it| old[it] == desired[it]) {
        return;
    }
    let group = text(&desired["apiGroup"]);
    let Some(version) = observed.template_versions.get(text(&desired["kind"])) else {
        let message = format!("Go needs an apiVersion for {}, which {group} does not serve", desired["kind"]);
        return entry.add(Code::UnsupportedByGo, message, "set spec.machineTemplate.infrastructureRef");
    };
    let reference = json!({
        "apiVersion": format!("{group}/{version}"), "kind": desired["kind"], "name": desired["name"],
        "namespace": namespace(object),
    });
    entry.edit(
        object,
        "set spec.machineTemplate.infrastructureRef",
        json!({"spec": {"machineTemplate": {"infrastructureRef": reference}}}),
    );
}

/// Go replaces a controller whose RemoteMachine does not name the template. Our adoption does not need that.
fn adopted_controllers(
    observed: &Inventory,
    control_plane: &Value,
    adopted: &[Value],
    template: &str,
    entry: &mut Entry,
) {
    let desired = [
        ("cluster.x-k8s.io/cloned-from-name", template),
        ("cluster.x-k8s.io/cloned-from-groupkind", "RemoteMachineTemplate.infrastructure.cluster.x-k8s.io"),
    ];
    for machine in adopted {
        let host = &machine["spec"]["infrastructureRef"];
        let is_own = namespace(machine) == namespace(control_plane)
            && owner(machine, "K0sControlPlane") == Some(name(control_plane));
        if !is_own || host["kind"] != "RemoteMachine" {
            continue;
        }
        let remote = observed.get(&Key::beside(machine, "RemoteMachine", text(&host["name"])));
        if desired.iter().any(|&(key, value)| annotation(&remote, key) != Some(value)) {
            let pairs = desired.map(|(key, value)| format!("{key}={value}")).join(" ");
            entry.add(
                Code::UnsupportedByGo,
                format!("Go would replace the adopted Machine {}", name(machine)),
                format!("annotate RemoteMachine {} with {pairs}", text(&host["name"])),
            );
        }
    }
}

/// Writes what runs into an empty field. Go would choose k0s 1.27.9, or the address of any node.
fn fill(object: &Value, field: &str, running: &Value, entry: &mut Entry) {
    if text(&object["spec"][field]).is_empty() && !text(running).is_empty() {
        entry.edit(object, format!("set spec.{field} to {running}"), json!({"spec": {field: running}}));
    }
}

/// Go would never remove these, and copies a Cluster's annotations into its pods.
const OUR_ANNOTATIONS: [&str; 5] = [
    cluster_api::names::ANNOTATION_BLOCK_MOVE,
    api::records::HOSTED_AS,
    api::records::SERVED_AS,
    api::records::TUNED,
    api::records::UNPACKED_IMAGE,
];

fn remove_annotations(object: &Value, entry: &mut Entry) {
    for key in OUR_ANNOTATIONS.into_iter().filter(|key| annotation(object, key).is_some()) {
        entry.edit(
            object,
            format!("remove the annotation {key}"),
            json!({"metadata": {"annotations": {key: null}}}),
        );
    }
}

fn ssh_key(secret: &Value) -> Option<Entry> {
    let (metadata, mut entry) = (&secret["metadata"], Entry::of(secret));
    list(&metadata["finalizers"]).find(|it| *it == KEY_IN_USE)?;
    let others: Vec<_> = list(&metadata["finalizers"]).filter(|it| *it != KEY_IN_USE).collect();
    let patch = json!({"resourceVersion": metadata["resourceVersion"], "finalizers": others, "labels": {KEY_IN_USE: null}});
    entry.edit(secret, format!("remove the finalizer {KEY_IN_USE}"), json!({"metadata": patch}));
    Some(entry)
}
