//! The Machines of a K0sControlPlane as Go leaves them (T-20, T-21).

use std::collections::BTreeSet;

use api::{K0sConfigSpec, K0sControlPlane};
use cluster_api::Machine;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Map, Value, json};

/// Annotation of a K0sControlPlane, by users: with `true`, take it over in the middle of a change, and finish that change.
pub const FORCE: &str = "k0smotron.io/take-over-now";
/// The `k0sConfigSpec` from which a Machine was created. Go compares it, so a take-over never rewrites it.
pub const CONFIG: &str = "k0s.controlplane.cluster.x-k8s.io/k0s-config";
/// Go writes neither of these.
const OURS: [&str; 2] = [api::records::CONFIG_HASH, api::records::CREATED_FROM];

fn annotation<'a>(meta: &'a ObjectMeta, key: &str) -> Option<&'a str> {
    meta.annotations.as_ref()?.get(key).map(String::as_str)
}

/// Whether Go has created this controller, and it has not been taken over.
pub fn is_of_go(machine: &Machine) -> bool {
    machine.spec.bootstrap.config_ref.as_ref().is_some_and(|it| it.kind == "K0sControllerConfig")
        && OURS.iter().all(|key| annotation(&machine.metadata, key).is_none())
}

/// Whether a user has set [`FORCE`].
pub fn is_forced(control_plane: &K0sControlPlane) -> bool {
    annotation(&control_plane.metadata, FORCE).is_some_and(|value| value != "false")
}

/// The spec that Go has recorded on a Machine. Before 2.0 it had the form of v1beta1, which lacks `provisioner`.
pub fn recorded_spec(machine: &Machine) -> Option<K0sConfigSpec> {
    let fields: Map<String, Value> = serde_json::from_str(annotation(&machine.metadata, CONFIG)?).ok()?;
    let mut spec = Value::from(fields);
    if spec["provisioner"].is_null() {
        spec["preK0sCommands"] = spec["preStartCommands"].take();
        spec["postK0sCommands"] = spec["postStartCommands"].take();
        spec["provisioner"] = json!({
            "type": spec["ignition"].is_object().then_some("ignition"),
            "ignition": spec["ignition"], "customUserDataRef": spec["customUserDataRef"],
        });
    }
    spec["k0s"].take();
    serde_json::from_value(k0s::canonical(&spec)).ok()
}

/// The fields of `k0sConfigSpec` that have changed since Go created a Machine; none if it has no readable record.
pub fn differences(spec: &K0sConfigSpec, machine: &Machine) -> Vec<String> {
    let Some(recorded) = recorded_spec(machine) else { return Vec::new() };
    let sides = [spec, &recorded].map(comparable);
    let fields: BTreeSet<_> = sides.iter().filter_map(Value::as_object).flat_map(Map::keys).collect();
    fields.into_iter().filter(|field| sides[0][field] != sides[1][field]).cloned().collect()
}

/// Without the address of a tunnel, which Go may have detected.
fn comparable(spec: &K0sConfigSpec) -> Value {
    let host = spec.host();
    let mut value = json!(K0sConfigSpec { k0s: None, ..spec.clone() });
    value["k0sInstallDir"] = json!(host.install_dir());
    value["downloadURL"] = json!(host.own_download_url());
    value["provisioner"]["type"] = json!(host.provisioner_type());
    value["provisioner"]["platform"] = json!(host.platform());
    value["tunneling"] =
        json!(spec.tunnel().map(|it| (it.server_port(), it.api_port(), it.mode.unwrap_or_default())));
    k0s::canonical(&value)
}

/// What shows that Go is in the middle of a change. `machines` are all Machines of the control plane.
pub fn under_way(control_plane: &K0sControlPlane, machines: &[&Machine]) -> Option<String> {
    let spec = &control_plane.spec;
    let of_go = || machines.iter().copied().filter(|it| is_of_go(it));
    if is_forced(control_plane) || of_go().next().is_none() {
        return None;
    }
    // If all of them differ, Go has not begun.
    let has_begun = of_go().any(|it| differences(&spec.k0s_config_spec, it).is_empty());
    let of_machine = of_go().find_map(|machine| {
        let version = machine.spec.version.as_ref().and_then(|it| it.parse::<k0s::Version>().ok());
        let versions = version.map(|it| it.completed()).zip(spec.k0s_version());
        let changed = differences(&spec.k0s_config_spec, machine);
        let state = if machine.is_deleting() {
            "is being deleted".to_owned()
        } else if machine.data_secret_name().is_none() || machine.spec.provider_id.is_none() {
            "is not provisioned yet".to_owned()
        } else if let Some((is, desired)) = versions.filter(|(is, desired)| is != desired) {
            format!("has version {is} instead of {desired}")
        } else if has_begun && !changed.is_empty() {
            format!("is still to be replaced for a change of {}", changed.join(", "))
        } else {
            return None;
        };
        Some(format!("Machine {} {state}", machine.metadata.name.as_deref().unwrap_or_default()))
    });
    let (count, replicas) = (machines.len(), spec.effective_replicas());
    let is_scaling = usize::try_from(replicas) != Ok(count);
    of_machine.or_else(|| {
        is_scaling.then(|| format!("spec.replicas is {replicas}, but the number of Machines is {count}"))
    })
}
