//! The size of the first controller's bootstrap data, with everything that a K0sControlPlane generates for it.

use std::hash::{DefaultHasher, Hasher as _};
use std::io::Write as _;

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::write::GzEncoder;
use k8s_openapi::api::core::v1::{Event, Secret};
use kube::api::{DynamicObject, ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, eventually};
use crate::example_files::objects;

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

/// Applies the template for AWS with a change of the specs of its control plane and its AWSMachines, and plays the part
/// of Cluster API. Returns the data and the message of its condition.
async fn data(
    bed: &Bed,
    namespace: &str,
    change: impl FnOnce(&mut Value, &mut Value),
) -> Result<(String, String)> {
    let example = objects("templates/clouds/aws-machines.yaml")?;
    let [mut cluster, mut plane, mut template] =
        ["Cluster", "K0sControlPlane", "AWSMachineTemplate"].map(|kind| {
            let mut object = example.iter().find(|object| object["kind"] == kind).unwrap().clone();
            object["metadata"]["namespace"] = json!(namespace);
            object
        });
    let port: u16 = bed.server.url().rsplit(':').next().unwrap().parse()?;
    cluster["spec"]["controlPlaneEndpoint"] = json!({"host": "127.0.0.1", "port": port});
    change(&mut plane["spec"], &mut template["spec"]["template"]["spec"]);
    bed.namespace(namespace).await?;
    bed.apply(template).await?;
    bed.apply(cluster).await?;
    let (clusters, how) = (bed.api(CORE, "Cluster", "clusters", namespace), PatchParams::default());
    let cluster = first(&clusters).await?;
    let provisioned = json!({"status": {"initialization": {"infrastructureProvisioned": true}}});
    clusters.patch_status(&cluster.name_any(), &how, &Patch::Merge(provisioned)).await?;
    plane["metadata"]["ownerReferences"] = owned_by("Cluster", &cluster);
    plane["metadata"]["labels"]["cluster.x-k8s.io/cluster-name"] = json!(cluster.name_any());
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
    assert!(text.matches("PRIVATE KEY-----").count() >= 8, "it has all four keys");
    assert!(text.matches("127.0.0.1").count() <= 5);
    println!("{namespace}: {} bytes, {} after gzip", text.len(), gzipped(&text)?);
    Ok((text, condition().await?.unwrap().2))
}

/// The size at the default level, which the AWS provider uses.
fn gzipped(text: &str) -> Result<usize> {
    let mut gzip = GzEncoder::new(Vec::new(), flate2::Compression::default());
    gzip.write_all(text.as_bytes())?;
    Ok(gzip.finish()?.len())
}

/// A tunnel, a file of 5 KiB that is random base64, single sign-on and two charts.
fn large(spec: &mut Value) {
    let mut dice = DefaultHasher::new();
    let bytes = (0..480).flat_map(|round| {
        dice.write_u32(round);
        dice.finish().to_le_bytes()
    });
    let config = &mut spec["k0sConfigSpec"];
    config["files"] = json!([{"path": "/etc/large", "content": STANDARD.encode(bytes.collect::<Vec<_>>())}]);
    config["tunneling"] = json!({"enabled": true, "serverAddress": "tunnel.example.com", "serverNodePort": 0, "tunnelingNodePort": 0});
    config["k0s"]["spec"]["api"]["extraArgs"] = json!({
        "oidc-issuer-url": "https://login.example.com/realms/platform", "oidc-client-id": "kubernetes",
        "oidc-username-claim": "email", "oidc-groups-claim": "groups", "oidc-groups-prefix": "sso:",
    });
    let values = "args: [--v=2, --cloud-provider=aws, --configure-cloud-routes=false]\n\
                  nodeSelector: {node-role.kubernetes.io/control-plane: 'true'}\n\
                  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 256Mi}}\n";
    let (repositories, charts): (Vec<_>, Vec<_>) = ["aws-cloud-controller-manager", "aws-ebs-csi-driver"]
        .into_iter()
        .map(|name| {
            let chart = json!({"name": name, "chartname": format!("{name}/{name}"), "namespace": "kube-system", "version": "1.2.3", "values": values});
            (json!({"name": name, "url": format!("https://charts.example.com/{name}")}), chart)
        })
        .unzip();
    config["k0s"]["spec"]["extensions"]["helm"] = json!({"repositories": repositories, "charts": charts});
}

async fn warnings(bed: &Bed, namespace: &str) -> Result<Vec<String>> {
    let selected = ListParams::default().fields("reason=UserDataTooLarge,type=Warning");
    let events = Api::<Event>::namespaced(bed.admin.clone(), namespace).list(&selected).await?;
    Ok(events.into_iter().filter_map(|it| it.message).collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_the_first_controller_of_the_aws_template_fits_ec2_or_gets_a_warning() -> Result<()> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    bed.install(&bundle::objects(Bundle::Everything, IMAGE)?).await?;
    bed.install_cluster_api().await?;
    bed.server.apply_crds(&["AWSCluster", "AWSMachine", "AWSMachineTemplate"].map(crd)).await?;
    let manager = bed.manager("size", Bundle::Everything, &[])?;
    manager.until_ready().await?;

    let example = data(&bed, "example", |_, _| ()).await.with_context(|| manager.log())?;
    let plain = data(&bed, "plain", |spec, _| {
        spec["version"] = json!("v1.34.1+k0s.0");
        spec["k0sConfigSpec"]["args"] = json!([]);
        spec["k0sConfigSpec"]["k0s"]["spec"] = json!({"telemetry": {"enabled": false}});
    });
    // This version also gets the file that opens the health paths.
    let health = data(&bed, "health", |spec, _| spec["version"] = json!("v1.36.3+k0s.2"));
    for (text, message) in [example, plain.await?, health.await?] {
        let size = text.len();
        assert!(size + ENDPOINT_ALLOWANCE <= 14 * 1024 && message.is_empty(), "{size} bytes; {message}");
    }

    // The older version gets more files and commands.
    for (namespace, version) in [("large", "v1.36.3+k0s.2"), ("old", "v1.31.5+k0s.0")] {
        let compressed = data(&bed, namespace, |spec, _| {
            large(spec);
            spec["version"] = json!(version);
        });
        let (text, message) = compressed.await.with_context(|| manager.log())?;
        // The compressor of Go differs a little from ours.
        assert!(gzipped(&text)? + ENDPOINT_ALLOWANCE <= 15 * 1024 + 512);
        assert_eq!(message, format!("the bootstrap data has {} bytes", text.len()));
    }
    let uncompressed = data(&bed, "uncompressed", |spec, machine| {
        large(spec);
        machine.as_object_mut().unwrap().remove("uncompressedUserData");
    });
    let (text, message) = uncompressed.await?;
    assert!(message.contains(&format!("has {} bytes", text.len())), "{message}");
    assert!(message.contains("uncompressedUserData"), "{message}");
    eventually("it warns", || async { Ok(warnings(&bed, "uncompressed").await? == [&*message]) }).await?;
    assert_eq!(warnings(&bed, "large").await?, [""; 0]);
    Ok(())
}
