//! What a copy is made from. Of the original's spec it gets nothing that only one cluster can have.

use anyhow::{Context as _, Result, bail, ensure};
use api::HostedControlPlaneSpec;
use api::defaults::Backend;
use api::records::{COPIED_DATA, GROWN_SIZE};
use api::time_to_live::DELETE_AFTER;
use cluster_api::names::LABEL_WATCH_FILTER;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::Options;
use crate::object::{items, label, name, text};
use crate::restore;
use crate::up::in_seconds;

/// The parts of the spec that stay with the original: its addresses, its keys, who may use it, its size and its schedule.
pub const OF_ORIGINAL: [&str; 21] = [
    "/externalAddress",
    "/ingress",
    "/gateway",
    "/service/labels",
    "/service/annotations",
    "/service/portAllocation",
    "/k0sConfig/spec/api/externalAddress",
    "/k0sConfig/spec/konnectivity/externalAddress",
    "/certificateRefs",
    "/kubeconfigSecretMetadata",
    "/joinTokenRequests",
    "/persistence/hostPath",
    "/persistence/persistentVolumeClaim/spec/volumeName",
    "/persistence/persistentVolumeClaim/spec/selector",
    "/persistence/persistentVolumeClaim/spec/dataSource",
    "/persistence/persistentVolumeClaim/spec/dataSourceRef",
    "/replicas",
    "/storage/etcd/replicas",
    "/hibernate",
    "/rollout",
    "/restore",
];

/// The Snapshot of `--from`, or else only the name of a new one.
pub fn snapshot(original: &Value, all: &[Value], options: &Options) -> Result<Value> {
    let (cluster, spec) = (name(original), decode(original)?);
    ensure!(
        matches!(spec.backend(), Backend::Members | Backend::Sqlite),
        "{cluster} has an external database or NATS, which Snapshots do not cover; copy its data with the database's tools"
    );
    ensure!(
        spec.backup.is_some() || (options.from.is_some() && !options.backups),
        "cluster {cluster} has no bucket and key for Snapshots; set spec.backup in its control plane, or the variable backup \
         if it comes from a ClusterClass"
    );
    let Some(from) = &options.from else {
        ensure!(
            !spec.hibernates(),
            "cluster {cluster} is hibernated; wake it, or name a Snapshot with --from"
        );
        let name = format!("{cluster}-clone-{:08x}", reconcile::clock::seed() >> 32);
        return Ok(json!({"metadata": {"name": name}}));
    };
    let snapshot = restore::choose(all, cluster, from)?;
    let of = text(snapshot, "/spec/clusterName");
    ensure!(of == cluster, "Snapshot {from} was taken of {of}; name one of {cluster}");
    Ok(snapshot.clone())
}

/// The copy. It is incomplete until the Snapshot is stored.
pub fn of(original: &Value, snapshot: &Value, options: &Options) -> Result<Value> {
    let (known, stored) = (decode(original)?, &snapshot["spec"]["stored"]);
    let mut spec = original["spec"].clone();
    own_volumes(&mut spec, &known);
    for pointer in OF_ORIGINAL.into_iter().chain((!options.backups).then_some("/backup")) {
        remove(&mut spec, pointer);
    }
    own_address(&mut spec, options)?;
    ensure_nothing_is_shared(&spec, name(original))?;
    spec["restore"] = json!({"snapshot": name(snapshot)});
    if let Some(version) = stored["version"].as_str() {
        // A digest belongs to one version.
        let is_same =
            known.desired_version().is_some_and(|it| it.replace('+', "-") == version.replace('+', "-"));
        if let Some((image, _)) = known.own_image().and_then(|it| it.split_once('@')).filter(|_| !is_same) {
            spec["image"] = json!(image);
        }
        spec["version"] = json!(version);
    }
    let present = |all: &[(&str, Option<&str>)]| -> Value {
        all.iter().filter_map(|(key, value)| Some((*key, (*value)?))).collect()
    };
    let time = options.ttl.filter(|it| !it.is_zero()).map(in_seconds);
    let annotations = present(&[
        // Without this, a cluster that starts from the Snapshot of a lost original would get that original's CAs.
        (COPIED_DATA, stored["dataID"].as_str()),
        (GROWN_SIZE, original["metadata"]["annotations"][GROWN_SIZE].as_str()),
        (DELETE_AFTER, time.as_deref()),
    ]);
    let labels = present(&[(LABEL_WATCH_FILTER, label(original, LABEL_WATCH_FILTER))]);
    let metadata = json!({"name": options.copy, "labels": labels, "annotations": annotations});
    Ok(json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": spec}))
}

fn decode(original: &Value) -> Result<HostedControlPlaneSpec> {
    HostedControlPlaneSpec::deserialize(&original["spec"]).with_context(|| {
        format!("cannot read the spec of {}; use the plugin of the manager's release", name(original))
    })
}

fn remove(spec: &mut Value, pointer: &str) {
    if let Some((parent, field)) = pointer.rsplit_once('/')
        && let Some(Value::Object(parent)) = spec.pointer_mut(parent)
    {
        parent.remove(field);
    }
}

fn retain(spec: &mut Value, pointer: &str, stays: impl Fn(&Value) -> bool) {
    if let Some(Value::Array(all)) = spec.pointer_mut(pointer) {
        all.retain(stays);
    }
}

/// A restore fills only a PVC. All of them go with the copy.
fn own_volumes(spec: &mut Value, known: &HostedControlPlaneSpec) {
    if known.backend() == Backend::Sqlite {
        retain(spec, "/mounts", |it| !std::path::Path::new(text(it, "/path")).starts_with("/var/lib/k0s/db"));
        spec["persistence"]["type"] = json!("pvc");
        spec["persistence"]["persistentVolumeClaim"]["spec"] = json!(known.data_claim());
    } else {
        spec["storage"]["etcd"]["autoDeletePVCs"] = json!(true);
    }
    if spec["persistence"]["type"] == "pvc" {
        spec["persistence"]["autoDeletePVCs"] = json!(true);
    } else {
        remove(spec, "/persistence");
    }
}

/// A load balancer is not the default, because only the original's annotations may have kept it from being public.
fn own_address(spec: &mut Value, options: &Options) -> Result<()> {
    let usual = if spec["service"]["type"] == "NodePort" { "NodePort" } else { "ClusterIP" };
    let expose = options.expose.as_deref().unwrap_or(usual);
    ensure!(
        expose != "ClusterIP" || spec["remoteHostCluster"]["kubeconfigRef"].is_null(),
        "the copy would run in a hosting cluster, where the manager reaches no ClusterIP; pass --expose NodePort or \
         --expose LoadBalancer"
    );
    spec["service"]["type"] = json!(expose);
    if expose == "NodePort" {
        spec["service"]["portAllocation"] = json!("Auto");
    }
    if expose != "LoadBalancer" {
        remove(spec, "/service/loadBalancerClass");
        remove(spec, "/service/loadBalancerSourceRanges");
    }
    if expose == "ClusterIP" {
        remove(spec, "/service/externalTrafficPolicy");
    }
    retain(spec, "/patches", |it| {
        !["Service", "Ingress", "TLSRoute"].contains(&text(it, "/target/kind"))
            && !["ingress", "kubeconfig"].contains(&text(it, "/target/component"))
    });
    Ok(())
}

/// Patches and flags are text, so this looks for words. Leaving such a setting out could change what the cluster does.
fn ensure_nothing_is_shared(spec: &Value, original: &str) -> Result<()> {
    const CLAIM: &[&str] = &["claimName"];
    const WRITABLE: &[&str] = &["hostPath", "\"nfs\""];
    const OF_PODS: &[&str] = &["claimName", "volumeName", "hostPath", "\"nfs\"", "hostPort", "hostNetwork"];
    const FLAGS: &[&str] = &["etcd-servers", "signing-key-file", "service-account-private-key-file"];
    let writable: Value =
        items(spec, "/mounts").iter().filter(|it| it["readOnly"] != true).cloned().collect();
    let config = &spec["k0sConfig"]["spec"];
    for (field, part, words) in [
        ("mounts", &spec["mounts"], CLAIM),
        ("mounts", &writable, WRITABLE),
        ("manifests", &spec["manifests"], CLAIM),
        ("podTemplate", &spec["podTemplate"]["spec"], OF_PODS),
        ("storage.etcd.podTemplate", &spec["storage"]["etcd"]["podTemplate"]["spec"], OF_PODS),
        ("patches", &spec["patches"], OF_PODS),
        ("controlPlaneFlags", &spec["controlPlaneFlags"], FLAGS),
        ("k0sConfig.spec.api", &config["api"], FLAGS),
        ("k0sConfig.spec.controllerManager", &config["controllerManager"], FLAGS),
    ] {
        let part = part.to_string().replace("\"hostNetwork\":false", "");
        if let Some(word) = words.iter().find(|it| part.contains(**it)) {
            bail!(
                "spec.{field} of {original} has {}, which a copy must not share; write a Cluster without that, and set its \
                 spec.restore",
                word.trim_matches('"')
            );
        }
    }
    Ok(())
}
