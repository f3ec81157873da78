//! Cluster API finds no difference between what it wants for a topology and what it has applied before (K-36).
//!
//! It would otherwise write a control plane in every reconcile, and replace a template together with its Machines.

use std::path::Path;

use anyhow::{Context, Result};
use api::kinds::{Kind, Version};
use kube::Api;
use kube::api::{DynamicObject, Patch, PatchParams};
use serde_json::value::to_raw_value;
use serde_json::{Value, json};

use super::{Installation, manifests, object};

const MANAGER: &str = "capi-topology";
const OWNED: &str = "topology.cluster.x-k8s.io/owned";

pub async fn k_36_a_second_apply_by_cluster_api_finds_no_difference(this: &Installation) -> Result<()> {
    for version in Version::ALL {
        let namespace = format!("topology-{}", version.name());
        this.bed.namespace(&namespace).await?;
        for template in templates(version)? {
            let kind = template["kind"].as_str().unwrap();
            let name = template["metadata"]["name"].as_str().unwrap();
            // Cluster API reads the template with the defaults of its schema.
            let stored =
                apply(&this.api(kind, version, &namespace), &template, PatchParams::apply("user")).await?;
            let desired = desired(&stored, version, &namespace);
            let api = this.api(desired["kind"].as_str().unwrap(), version, &namespace);
            apply(&api, &desired, PatchParams::apply(MANAGER).force()).await?;
            let [current, after] = dry_runs(&api, &desired).await?;
            assert_eq!(current, after, "{kind} {name} in {version:?}");
            if kind == "K0smotronControlPlaneTemplate" && name == "k0smotron-remote-2" {
                k_27_kubectl_scale_is_no_difference(&api, desired).await?;
            }
        }
    }
    Ok(())
}

async fn k_27_kubectl_scale_is_no_difference(api: &Api<DynamicObject>, mut desired: Value) -> Result<()> {
    let (name, scale) = (desired["metadata"]["name"].as_str().unwrap(), json!({"spec": {"replicas": 3}}));
    api.patch_scale(name, &PatchParams::default(), &Patch::Merge(scale)).await?;
    let [current, after] = dry_runs(api, &desired).await?;
    assert_eq!(current, after);
    // Unless the topology has replicas.
    desired["spec"]["replicas"] = json!(1);
    let replicas = dry_runs(api, &desired).await?.map(|mut it| it["spec"]["replicas"].take());
    assert_eq!(replicas, [3, 1]);
    Ok(())
}

/// The templates that were written by hand in this version, and those of the classes for pools.
fn templates(version: Version) -> Result<Vec<Value>> {
    let mut all = testbed::yaml::read(manifests::file(version).as_ref())?;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../templates");
    for file in ["clusterclass-k0s-remote-2.yaml", "clusterclass-k0smotron-remote-2.yaml"] {
        for template in testbed::yaml::read(&folder.join(file))? {
            let Some(kind) = template["kind"].as_str().and_then(Kind::named) else { continue };
            let mut text = String::new();
            api::conversion::convert(&to_raw_value(&template)?, &kind.api_version(version), &mut text)?;
            all.push(serde_json::from_str(&text)?);
        }
    }
    all.retain(|it| it["kind"].as_str().is_some_and(|kind| kind.ends_with("Template")));
    Ok(all)
}

/// What Cluster API makes of a template for a Cluster: a control plane, an infrastructure cluster, or a copy.
fn desired(template: &Value, version: Version, namespace: &str) -> Value {
    let (kind, mut spec) = match template["kind"].as_str().unwrap() {
        copied @ ("K0sWorkerConfigTemplate" | "RemoteMachineTemplate") => (copied, template["spec"].clone()),
        other => (other.trim_end_matches("Template"), template["spec"]["template"]["spec"].clone()),
    };
    if kind.ends_with("ControlPlane") {
        spec["version"] = json!("v1.36.3+k0s");
    }
    if kind == "K0sControlPlane" {
        let (group, hosts) = ("infrastructure.cluster.x-k8s.io", "RemoteMachineTemplate");
        spec["replicas"] = json!(3);
        let machines = &mut spec["machineTemplate"];
        machines["metadata"]["labels"][OWNED] = json!("");
        if version == Version::V1Beta1 {
            machines["infrastructureRef"] = json!({"apiVersion": format!("{group}/v1beta1"), "kind": hosts, "name": "hosts", "namespace": namespace});
            machines["nodeDrainTimeout"] = json!("10m0s");
        } else {
            machines["spec"]["infrastructureRef"] =
                json!({"apiGroup": group, "kind": hosts, "name": "hosts"});
            machines["spec"]["deletion"]["nodeDrainTimeoutSeconds"] = json!(600);
        }
    }
    let name = format!("of-{}", template["metadata"]["name"].as_str().unwrap());
    let mut desired = object(kind, version, &name, &spec);
    desired["metadata"]["labels"][OWNED] = json!("");
    desired
}

async fn apply(api: &Api<DynamicObject>, object: &Value, params: PatchParams) -> Result<Value> {
    let name = object["metadata"]["name"].as_str().unwrap();
    let applied = api.patch(name, &params, &Patch::Apply(object)).await;
    Ok(serde_json::to_value(applied.with_context(|| format!("{} {name}", object["kind"]))?)?)
}

/// The two things that Cluster API compares: the current object after a dry run, with the fields that it manages now,
/// and the desired object after a dry run, with the fields that it would manage.
async fn dry_runs(api: &Api<DynamicObject>, desired: &Value) -> Result<[Value; 2]> {
    let dry_run =
        async |object: &Value| apply(api, object, PatchParams::apply(MANAGER).force().dry_run()).await;
    let stored = serde_json::to_value(api.get(desired["metadata"]["name"].as_str().unwrap()).await?)?;
    let mut current = desired.clone();
    current["spec"] = stored["spec"].clone();
    let mut current = dry_run(&current).await?;
    current["metadata"]["managedFields"] = stored["metadata"]["managedFields"].clone();
    Ok([current, dry_run(desired).await?].map(|object| {
        let metadata = &object["metadata"];
        let own =
            metadata["managedFields"].as_array().unwrap().iter().find(|it| it["manager"] == MANAGER).unwrap();
        json!({
            "labels": metadata["labels"], "annotations": metadata["annotations"], "spec": object["spec"],
            "managed": [own["apiVersion"], own["fieldsV1"]],
        })
    }))
}
