//! Files as people keep them in Git, and the tools that apply them again and again.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use api::kinds::Version::{self, V1Beta1, V1Beta2};
use kube::ResourceExt;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::bad::control_plane;
use super::{Installation, object};
use crate::bed::eventually;

pub fn file(version: Version) -> String {
    format!("{}/tests/process/versions/manifests/{}.yaml", env!("CARGO_MANIFEST_DIR"), version.name())
}

/// The first field of a manifest that the live object lacks. Argo CD reports that as a difference.
fn missing(manifest: &Value, live: &Value) -> Option<String> {
    match (manifest, live) {
        (Value::Null, _) => None,
        (Value::Object(fields), Value::Object(_)) => {
            fields.iter().find_map(|(name, field)| Some(format!(".{name}{}", missing(field, &live[name])?)))
        }
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            items.iter().zip(others).find_map(|(item, other)| missing(item, other))
        }
        _ => (manifest != live).then(|| format!(" is {live} instead of {manifest}")),
    }
}

impl Installation {
    /// The objects of the file of this version, read in that version, by kind and name. They contain their manifests.
    async fn live(&self, namespace: &str, version: Version) -> Result<BTreeMap<String, Value>> {
        let mut all = BTreeMap::new();
        for manifest in testbed::yaml::read(file(version).as_ref())? {
            let (kind, name) =
                (manifest["kind"].as_str().unwrap(), manifest["metadata"]["name"].as_str().unwrap());
            let live = self.get(kind, version, namespace, name).await?;
            assert_eq!(missing(&manifest, &live), None, "{kind} {name} in {version:?}");
            all.insert(format!("{kind} {name}"), live);
        }
        Ok(all)
    }
}

pub async fn are_accepted_and_a_second_apply_changes_nothing(this: &Installation) -> Result<()> {
    // `spec:` without a value is not in the files, because server-side apply refuses it for every CRD.
    let without_value = object("RemoteCluster", V1Beta1, "null", &Value::Null);
    assert_eq!(this.answer(http::Method::POST, &without_value, "").await?, "accepted");
    for (side, first) in [("client", V1Beta1), ("server", V1Beta1), ("client", V1Beta2), ("server", V1Beta2)]
    {
        let namespace = format!("{side}-{}", first.name());
        this.bed.namespace(&namespace).await?;
        let server_side = format!("--server-side={}", side == "server");
        let kubectl = |verb: &[&str], version| {
            let common = ["-n", &namespace, "-f", &file(version), &server_side];
            this.kubectl(&[verb, &common].concat()).with_context(|| format!("{verb:?} in {namespace}"))
        };
        kubectl(&["apply", "--dry-run=server"], first)?;
        kubectl(&["apply"], first)?;
        // The default of their status is stored with the first change, which is usually that of their controller.
        for kind in [
            "K0sControlPlane",
            "K0smotronControlPlane",
            "Cluster",
            "JoinTokenRequest",
            "Snapshot",
            "PooledRemoteMachine",
        ] {
            let (api, status) = (
                this.api(kind, V1Beta2, &namespace),
                Patch::Merge(json!({"status": {"observedGeneration": 1}})),
            );
            for object in api.list(&ListParams::default()).await? {
                api.patch_status(&object.name_any(), &PatchParams::default(), &status).await?;
            }
        }
        let applied = this.live(&namespace, first).await?;
        // On the server side this is what Flux does: a dry run, whose result is compared with the live object.
        assert_eq!(kubectl(&["diff"], first)?, "");
        kubectl(&["apply"], first)?;
        for (name, again) in this.live(&namespace, first).await? {
            assert_eq!(again, applied[&name], "{namespace}");
        }
        if first == V1Beta2 {
            continue;
        }
        let before = this.live(&namespace, V1Beta2).await?;
        kubectl(&["apply"], V1Beta2)?;
        for (name, after) in this.live(&namespace, V1Beta2).await? {
            let state = |it: &Value| (it["spec"].clone(), it["metadata"]["generation"].clone());
            assert_eq!(
                state(&after),
                state(&before[&name]),
                "{name} in {namespace} has changed with its version"
            );
        }
    }
    Ok(())
}

/// Applies as Cluster API does for a ClusterClass.
pub async fn a_topology_moves_its_control_plane_on_to_v1beta2(this: &Installation) -> Result<()> {
    let (group, kind) = ("infrastructure.cluster.x-k8s.io", "RemoteMachineTemplate");
    let old = |name| json!({"infrastructureRef": {"apiVersion": format!("{group}/v1beta1"), "kind": kind, "name": name}});
    let new = |name| json!({"spec": {"infrastructureRef": {"apiGroup": group, "kind": kind, "name": name}}});
    let mut stored = Value::Null;
    for (version, machines, name) in
        [(V1Beta1, old("a"), "a"), (V1Beta1, old("b"), "b"), (V1Beta2, new("b"), "b")]
    {
        let mut manifest = object(
            "K0sControlPlane",
            version,
            "of-class",
            &control_plane(&json!({"machineTemplate": machines})),
        );
        manifest["metadata"]["labels"] = json!({"topology.cluster.x-k8s.io/owned": ""});
        let params = PatchParams::apply("capi-topology").force();
        this.api("K0sControlPlane", version, "default")
            .patch("of-class", &params, &Patch::Apply(manifest))
            .await?;
        stored =
            this.get("K0sControlPlane", V1Beta2, "default", "of-class").await?["spec"]["machineTemplate"]
                .take();
        assert_eq!(stored["spec"], new(name)["spec"]);
    }
    assert_eq!(stored, new("b"));
    Ok(())
}

pub async fn edits_in_v1beta1_keep_what_only_v1beta2_has(this: &Installation) -> Result<()> {
    let patches = json!([{"target": {"kind": "Service", "component": "control-plane"}, "patch": {"type": "merge", "content": "{}"}}]);
    let nats = json!({"type": "nats", "nats": {"persistence": {"size": "3Gi"}}});
    for (name, storage) in
        [("nats", nats), ("scaled", json!({"type": "etcd"})), ("sqlite", json!({"type": "kine"}))]
    {
        this.bed
            .apply(object("Cluster", V1Beta2, name, &json!({"storage": storage, "patches": patches})))
            .await?;
    }
    let status = json!({"status": {"readyReplicas": 1, "version": "v1.34.1+k0s.0", "selector": "a=b"}});
    for name in ["nats", "scaled"] {
        let api = this.api("Cluster", V1Beta2, "default");
        api.patch_status(name, &PatchParams::default(), &Patch::Merge(&status)).await?;
    }
    let read = async |name| this.get("Cluster", V1Beta2, "default", name).await;
    let (mut nats, mut scaled) = (read("nats").await?, read("scaled").await?);

    let in_v1beta1 = |verb, name, more: &[&str]| {
        this.kubectl(&[&[verb, "clusters.v1beta1.k0smotron.io", name], more].concat())
    };
    in_v1beta1(
        "patch",
        "nats",
        &["--type=json", r#"-p=[{"op":"add","path":"/spec/controllerPlaneFlags","value":["--debug"]}]"#],
    )?;
    in_v1beta1("scale", "scaled", &["--replicas=2"])?;
    let refused = in_v1beta1("scale", "sqlite", &["--replicas=2"]).unwrap_err().to_string();
    assert!(refused.contains("own database; set kineDataSourceSecretName"), "{refused}");
    let target = json!({"apiVersion": "k0smotron.io/v1beta1", "kind": "Cluster", "name": "scaled"});
    let autoscaler = json!({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "scaled"},
        "spec": {"scaleTargetRef": target, "minReplicas": 3, "maxReplicas": 5}});
    this.bed.apply(autoscaler).await?;
    eventually("the autoscaler has raised the replicas", || async {
        Ok(read("scaled").await?["spec"]["replicas"] == 3)
    })
    .await?;

    nats["spec"]["controlPlaneFlags"] = json!(["--debug"]);
    scaled["spec"]["replicas"] = json!(3);
    for (name, expected) in [("nats", nats), ("scaled", scaled)] {
        let found = read(name).await?;
        assert_eq!(
            (missing(&expected["spec"], &found["spec"]), &found["status"]),
            (None, &expected["status"])
        );
    }
    Ok(())
}
