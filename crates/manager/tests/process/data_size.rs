//! The size of the first controller's bootstrap data, with everything that a K0sControlPlane generates for it.

use std::path::Path;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DynamicObject, ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, eventually};

const CORE: &str = "cluster.x-k8s.io/v1beta2";
/// The test's endpoint is on loopback. The name of a load balancer has up to 90 bytes, and occurs up to five times.
const ENDPOINT_ALLOWANCE: usize = 5 * 90;

/// The control plane only copies these objects, so they need no schema.
fn crd(kind: &str) -> Value {
    let (plural, group) = (format!("{}s", kind.to_lowercase()), "infrastructure.cluster.x-k8s.io");
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{group}"), "labels": {"cluster.x-k8s.io/v1beta1": "v1beta2"}},
        "spec": {
            "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1beta2", "served": true, "storage": true, "schema": schema}],
        },
    })
}

fn owned_by(kind: &str, owner: &DynamicObject) -> Value {
    json!([{"apiVersion": CORE, "kind": kind, "name": owner.name_any(), "uid": owner.uid(), "controller": true}])
}

async fn first(api: &Api<DynamicObject>) -> Result<DynamicObject> {
    let all = ListParams::default();
    eventually(api.resource_url(), || async { Ok(!api.list(&all).await?.items.is_empty()) }).await?;
    api.list(&all).await?.items.pop().context("it is gone")
}

/// Applies the example with a change of its control plane, and plays the part of Cluster API. Returns the size of the
/// data and the message of its condition.
async fn data(bed: &Bed, namespace: &str, change: impl FnOnce(&mut Value)) -> Result<(usize, String)> {
    let example = testbed::yaml::read(Path::new("../../docs/examples/aws-machines.yaml"))?;
    let [mut cluster, mut plane, template] =
        ["Cluster", "K0sControlPlane", "AWSMachineTemplate"].map(|kind| {
            let mut object = example.iter().find(|object| object["kind"] == kind).unwrap().clone();
            object["metadata"]["namespace"] = json!(namespace);
            object
        });
    let port: u16 = bed.server.url().rsplit(':').next().unwrap().parse()?;
    cluster["spec"]["controlPlaneEndpoint"] = json!({"host": "127.0.0.1", "port": port});
    bed.namespace(namespace).await?;
    bed.apply(template).await?;
    bed.apply(cluster).await?;
    let (clusters, how) = (bed.api(CORE, "Cluster", "clusters", namespace), PatchParams::default());
    let cluster = first(&clusters).await?;
    let provisioned = json!({"status": {"initialization": {"infrastructureProvisioned": true}}});
    clusters.patch_status(&cluster.name_any(), &how, &Patch::Merge(provisioned)).await?;
    plane["metadata"]["ownerReferences"] = owned_by("Cluster", &cluster);
    plane["metadata"]["labels"]["cluster.x-k8s.io/cluster-name"] = json!(cluster.name_any());
    change(&mut plane["spec"]);
    bed.apply(plane).await?;

    let machine = first(&bed.api(CORE, "Machine", "machines", namespace)).await?;
    let configs = bed.api(
        "bootstrap.cluster.x-k8s.io/v1beta2",
        "K0sControllerConfig",
        "k0scontrollerconfigs",
        namespace,
    );
    let name = first(&configs).await?.name_any();
    let adopted = json!({"metadata": {"ownerReferences": owned_by("Machine", &machine)}});
    configs.patch(&name, &how, &Patch::Merge(adopted)).await?;
    let condition = || bed.condition(&configs, &name, "DataSecretAvailable");
    eventually("the data exists", || async { Ok(condition().await?.is_some_and(|it| it.0 == "True")) })
        .await?;
    let secret = Api::<Secret>::namespaced(bed.admin.clone(), namespace).get(&name).await?;
    let text = String::from_utf8(secret.data.unwrap()["value"].0.clone())?;
    assert_eq!(text.matches("PRIVATE KEY-----").count(), 8, "it has all four keys");
    assert!(text.matches("127.0.0.1").count() <= 5);
    println!("{namespace}: {} bytes", text.len());
    Ok((text.len(), condition().await?.unwrap().2))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_controller_of_the_aws_example_needs_at_most_14_kib() -> Result<()> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    bed.install(&bundle::objects(Bundle::Everything, IMAGE)?).await?;
    bed.install_cluster_api().await?;
    bed.server.apply_crds(&["AWSCluster", "AWSMachine", "AWSMachineTemplate"].map(crd)).await?;
    let manager = bed.manager("size", Bundle::Everything, &[])?;
    manager.until_ready().await?;

    let example = data(&bed, "example", |_| ()).await.with_context(|| manager.log())?;
    let plain = data(&bed, "plain", |spec| {
        spec["version"] = json!("v1.34.1+k0s.0");
        spec["k0sConfigSpec"]["args"] = json!([]);
        spec["k0sConfigSpec"]["k0s"]["spec"] = json!({"telemetry": {"enabled": false}});
    });
    // This version also gets the file that opens the health paths.
    let health = data(&bed, "health", |spec| spec["version"] = json!("v1.36.3+k0s.2"));
    for (size, message) in [example, plain.await?, health.await?] {
        assert!(size + ENDPOINT_ALLOWANCE <= 14 * 1024 && message.is_empty(), "{size} bytes; {message}");
    }
    let files = json!([{"path": "/etc/large", "content": "x".repeat(8192)}]);
    let (size, message) = data(&bed, "large", |spec| spec["k0sConfigSpec"]["files"] = files).await?;
    assert!(message.contains(&format!("has {size} bytes")), "{message}");
    Ok(())
}
