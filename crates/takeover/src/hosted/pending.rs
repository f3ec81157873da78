//! Fields of a spec that Go had not brought to the pods. They take effect with the conversion (T-5).

use api::{HostedControlPlaneSpec, Image};
use serde_json::{Value, json};

use super::list;

/// The pending changes of the control plane, given a spec without additions and the pod template.
pub fn pending_in_control_plane(spec: &HostedControlPlaneSpec, template: &Value) -> Vec<&'static str> {
    let main = container(template, "controller");
    let runs = Image::of(main["image"].as_str().unwrap_or_default());
    let lacks = |path: &str| list(&main["volumeMounts"]).all(|mount| mount["mountPath"] != path);
    named([
        ("spec.version", spec.desired_version().is_some_and(|it| runs.tag != Some(&k0s::image_tag(it)))),
        ("spec.image", spec.own_image().is_some_and(|it| Image::of(it).name != runs.name)),
        ("spec.resources", lacks_resources(&json!(spec.resources), main)),
        (
            "spec.manifests",
            spec.manifests.iter().any(|it| lacks(&format!("/var/lib/k0s/manifests/{}", it.name))),
        ),
        ("spec.mounts", spec.mounts.iter().any(|it| lacks(&it.path))),
        ("spec.monitoring", spec.is_monitored() == container(template, "monitoring-agent").is_null()),
    ])
}

/// The pending changes of etcd, which has so many pods.
pub fn pending_in_etcd(spec: &HostedControlPlaneSpec, template: &Value, members: i32) -> Vec<&'static str> {
    let main = container(template, "etcd");
    let resources = json!(spec.etcd().map(|etcd| &etcd.resources));
    named([
        ("spec.storage.etcd.image", spec.own_etcd_image().is_some_and(|it| main["image"] != it)),
        ("spec.storage.etcd.resources", lacks_resources(&resources, main)),
        ("spec.replicas", spec.etcd_replicas() > members),
    ])
}

fn named<const N: usize>(fields: [(&'static str, bool); N]) -> Vec<&'static str> {
    fields.into_iter().filter_map(|(field, is_pending)| is_pending.then_some(field)).collect()
}

fn container<'a>(template: &'a Value, name: &str) -> &'a Value {
    list(&template["spec"]["containers"]).find(|it| it["name"] == name).unwrap_or(&Value::Null)
}

fn lacks_resources(desired: &Value, container: &Value) -> bool {
    ["requests", "limits"].into_iter().any(|kind| {
        let mut all = desired[kind].as_object().into_iter().flatten();
        all.any(|(name, quantity)| amount(quantity) != amount(&container["resources"][kind][name]))
    })
}

/// One text for all ways to write a quantity, such as `0.5` and `500m`.
fn amount(quantity: &Value) -> Option<String> {
    let text = quantity.as_str()?;
    let number = text.trim_end_matches(char::is_alphabetic);
    let unit = &text[number.len()..];
    let base: f64 = if unit.ends_with('i') { 1024.0 } else { 1000.0 };
    let power = match unit.chars().next() {
        None => 0,
        Some('m') => -1,
        Some(letter) => (1..).zip("KMGTPE".chars()).find(|(_, it)| it.eq_ignore_ascii_case(&letter))?.0,
    };
    Some(format!("{:.9e}", number.parse::<f64>().ok()? * base.powi(power)))
}
