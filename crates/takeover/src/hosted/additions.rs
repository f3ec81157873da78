//! Go writes what it generates into the user's spec. With or without that, a spec must mean the same (T-4).

use std::net::IpAddr;

use api::defaults::{ETCD_IMAGE, K0S_IMAGE, KINE_PLACEHOLDER};
use api::{FreeForm, HostedControlPlaneSpec};
use cluster_api::{Validate as _, ValidationError};
use k8s_openapi::api::core::v1::Volume;
use serde_json::{Value, json};

use super::manifest_folders;

/// Whether Go has added this item of `spec.manifests` to the Cluster of this name.
pub fn is_added_manifest(volume: &Volume, cluster: &str) -> bool {
    volume.config_map.as_ref().is_some_and(|map| match &*volume.name {
        "konnectivity" => map.name == format!("kmc-{cluster}-ingress-konnectivity"),
        name => map.name == name && manifest_folders(cluster).contains(&volume.name),
    })
}

/// The spec as its user wrote it. `externalAddress` stays, because workers and kubeconfigs have it.
///
/// For a K0smotronControlPlane, `cluster` is the name of its Cluster.
pub fn without_additions(
    spec: &HostedControlPlaneSpec,
    namespace: &str,
    cluster: &str,
) -> HostedControlPlaneSpec {
    let mut own = spec.clone();
    own.manifests.retain(|volume| !is_added_manifest(volume, cluster));
    own.certificate_refs.retain(|it| {
        spec.certificate_secret(cluster, it.type_) != format!("{cluster}-{}", it.type_.as_str())
    });
    if let Some(claim) = own.persistence.as_mut().and_then(|it| it.persistent_volume_claim.as_mut()) {
        claim.metadata.name.take_if(|name| name.strip_prefix("kmc-") == Some(cluster));
    }
    own.k0s_config = own.k0s_config.and_then(|config| own_config(config, spec, namespace, cluster));
    own
}

/// Go also adds the cluster IP of the Service to the SANs, which the spec alone does not tell.
pub fn remove_sans(spec: &mut HostedControlPlaneSpec, is_added: impl Fn(&str) -> bool) {
    let sans = spec
        .k0s_config
        .as_mut()
        .and_then(|it| it.0.get_mut("spec")?.pointer_mut("/api/sans")?.as_array_mut());
    if let Some(sans) = sans {
        sans.retain(|san| !san.as_str().is_some_and(&is_added));
    }
}

fn sans(spec: &HostedControlPlaneSpec) -> impl Iterator<Item = &str> {
    let sans = spec.k0s_config.as_ref().and_then(|it| it.get("spec")?.pointer("/api/sans"));
    sans.into_iter().flat_map(super::list).filter_map(Value::as_str)
}

fn own_config(
    config: FreeForm,
    spec: &HostedControlPlaneSpec,
    namespace: &str,
    cluster: &str,
) -> Option<FreeForm> {
    let mut config = Value::Object(config.0);
    let mut added = vec![
        "metadata",
        "spec.api.port",
        "spec.konnectivity.agentPort",
        "spec.storage.type",
        "spec.storage.etcd",
        "spec.storage.kine.dataSource",
    ];
    let mut hosts = vec!["", "localhost", "127.0.0.1"];
    hosts.extend(spec.pinned_address());
    if let Some(routing) = spec.routing() {
        hosts.extend([routing.api_host, routing.konnectivity_host]);
    }
    // Go's manifest outlasts an ingress that the user has removed, and so do these settings.
    let [_, ingress] = manifest_folders(cluster);
    let is_routed = spec.routing().is_some() || spec.manifests.iter().any(|it| it.name == ingress);
    if is_routed {
        added.extend(["spec.api.extraArgs.endpoint-reconciler-type", "spec.konnectivity.externalAddress"]);
    }
    // The copy of an address that Go has found must not outlast the removal of `spec.externalAddress`.
    let is_found = !spec.is_internal() && sans(spec).any(|san| is_service(san, namespace, cluster));
    if is_routed
        || spec.pinned_address().is_some()
        || is_found
        || config["spec"]["api"]["externalAddress"] == ""
    {
        added.push("spec.api.externalAddress");
    }
    if let Some(Value::Array(sans)) = config.pointer_mut("/spec/api/sans") {
        sans.retain(|san| {
            san.as_str().is_none_or(|it| !hosts.contains(&it) && !is_service(it, namespace, cluster))
        });
        sans.sort_by_key(ToString::to_string);
        sans.dedup();
        added.extend(sans.is_empty().then_some("spec.api.sans"));
    }
    added.extend((config["apiVersion"] == "k0s.k0sproject.io/v1beta1").then_some("apiVersion"));
    added.extend((config["kind"] == "ClusterConfig").then_some("kind"));
    for path in added {
        remove(&mut config, path);
    }
    match config {
        Value::Object(members) if !members.is_empty() => Some(FreeForm(members)),
        _ => None,
    }
}

fn is_service(name: &str, namespace: &str, cluster: &str) -> bool {
    let mut labels = name.split('.');
    let type_ = labels.next().and_then(|it| it.strip_prefix("kmc-")?.strip_prefix(cluster));
    matches!(type_, Some("" | "-nodeport" | "-lb"))
        && labels.next().is_none_or(|it| it == namespace)
        && labels.next().is_none_or(|it| it == "svc")
}

/// Removes a field, and the maps on its path that are then empty.
fn remove(value: &mut Value, path: &str) {
    let Some(members) = value.as_object_mut() else { return };
    let Some((name, rest)) = path.split_once('.') else {
        members.shift_remove(path);
        return;
    };
    let Some(member) = members.get_mut(name) else { return };
    remove(member, rest);
    if member.is_null() || *member == json!({}) {
        members.shift_remove(name);
    }
}

/// Whether a shell may expand something in this item of `controlPlaneFlags`. Go writes the items into a script (T-9).
pub fn expands(flag: &str) -> bool {
    flag.contains(['$', '`'])
}

/// The errors of a spec without additions, in a cluster that is taken over.
pub fn errors(spec: &HostedControlPlaneSpec) -> Vec<ValidationError> {
    let flags = spec.control_plane_flags.iter().enumerate().filter(|(_, flag)| expands(flag));
    let allowed: Vec<_> = flags.map(|(index, _)| format!("spec.controlPlaneFlags[{index}]")).collect();
    spec.errors().into_iter().filter(|error| !allowed.contains(&error.path)).collect()
}

/// Removes the warnings of admission about what the controller accepts in this Cluster, which is given as JSON.
pub fn excuse_additions(warnings: &mut Vec<String>, object: &str) {
    if !warnings.iter().any(|it| it.starts_with("spec.manifests[")) {
        return;
    }
    let Ok(cluster) = serde_json::from_str::<api::HostedCluster>(object) else { return };
    let name = cluster.metadata.name.unwrap_or_default();
    for (index, _) in cluster.spec.manifests.iter().enumerate().filter(|(_, it)| is_added_manifest(it, &name))
    {
        warnings.retain(|it| !it.starts_with(&format!("spec.manifests[{index}]")));
    }
}

/// The fields in which the spec of a K0smotronControlPlane, with the network of its Cluster, means something else than
/// the spec of its `k0smotron.io` Cluster.
pub fn differences(
    desired: &HostedControlPlaneSpec,
    stored: &HostedControlPlaneSpec,
    namespace: &str,
    cluster: &str,
) -> Vec<String> {
    let has_go_sans = sans(stored).any(|san| is_service(san, namespace, cluster));
    let [desired, stored] = [desired, stored].map(|spec| {
        let mut spec = spec.clone();
        remove_sans(&mut spec, |san| {
            has_go_sans && san.parse::<IpAddr>().is_ok() && sans(desired).all(|it| it != san)
        });
        spec.external_address = spec.pinned_address().or(stored.pinned_address()).map(str::to_owned);
        spec.version = spec.desired_version().or(stored.desired_version()).map(k0s::image_tag);
        meaning(&without_additions(&spec, namespace, cluster))
    });
    let fields = [&desired, &stored].into_iter().filter_map(Value::as_object).flat_map(|it| it.keys());
    let mut all: Vec<_> =
        fields.filter(|it| desired[it] != stored[it]).map(|it| format!("spec.{it}")).collect();
    all.sort();
    all.dedup();
    all
}

/// Go stores zero values, below which the API server then fills in defaults.
fn meaning(spec: &HostedControlPlaneSpec) -> Value {
    let mut value = json!(spec);
    let unset = [
        ("/image", json!(K0S_IMAGE)),
        ("/ingress/deploy", json!(true)),
        ("/persistence/type", json!("emptyDir")),
        ("/persistence/autoDeletePVCs", json!(false)),
        ("/storage/etcd/image", json!(ETCD_IMAGE)),
        ("/storage/etcd/autoDeletePVCs", json!(false)),
        ("/storage/kine/dataSourceURL", json!(KINE_PLACEHOLDER)),
    ];
    for (pointer, default) in unset {
        value.pointer_mut(pointer).filter(|it| **it == default || **it == "").map(Value::take);
    }
    value["ingress"]["port"] = json!(spec.routing().map(|it| it.port));
    value["replicas"] = spec.effective_replicas().into();
    value["monitoring"] = json!(spec.monitoring_images().map(|images| format!("{images:?}")));
    value["service"]["type"] = json!(spec.service_type());
    value["service"]["apiPort"] = spec.api_port().into();
    value["service"]["konnectivityPort"] = spec.konnectivity_port().into();
    value["storage"]["type"] = json!(spec.storage_type());
    value["storage"]["etcd"]["defragJob"] = json!(spec.defragmentation());
    value["storage"]["etcd"]["persistence"] = json!(spec.etcd_volume());
    // Volumes grow only with our pod templates, so asking for that counts as a change.
    value["storage"]["etcd"]["maxSize"] = json!(spec.own_max_volume_size());
    value["storage"]["nats"]["persistence"] = json!(spec.nats_volume());
    k0s::without_empty(value).unwrap_or_default()
}
