//! The runtime extension, called as Cluster API calls it and as an intruder would. The API server is also that of the
//! workload cluster.

use anyhow::Result;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::Api;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use manager::bundle::{self, Bundle, IMAGE, NAMESPACE, extension};
use serde_json::{Value, json};
use testbed::Port;
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, ask};

const ACCOUNT: &str = "system:serviceaccount:k0smotron:extension-webhook";
const UPDATE: &str = "/hooks.runtime.cluster.x-k8s.io/v1alpha1/updatemachine/update-machine";
const BOOTSTRAP: &str = "bootstrap.cluster.x-k8s.io";
const URL: &str = "https://files/k0s-{version}";

fn crd_of_plans() -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "plans.autopilot.k0sproject.io"},
        "spec": {
            "group": "autopilot.k0sproject.io", "scope": "Cluster", "names": {"kind": "Plan", "plural": "plans"},
            "versions": [{"name": "v1beta2", "served": true, "storage": true, "schema": schema}],
        },
    })
}

fn metadata(name: &str) -> Value {
    json!({"name": name, "namespace": "default", "labels": {"cluster.x-k8s.io/cluster-name": "c"}})
}

async fn with_cluster() -> Result<Bed> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    let mut objects = extension::objects(IMAGE);
    objects.retain(|object| object["kind"] != "ExtensionConfig");
    let needed = |crd: &Value| {
        ["Cluster", "Machine", "K0sWorkerConfig"].iter().any(|kind| crd["spec"]["names"]["kind"] == *kind)
    };
    let crds = [testbed::cluster_api::crds()?, bundle::objects(Bundle::Bootstrap, IMAGE)?];
    objects.extend(crds.into_iter().flatten().filter(needed));
    let kubeconfig = STANDARD.encode(std::fs::read(bed.server.kubeconfig_file("workload-admin")?)?);
    objects.extend([
        crd_of_plans(),
        json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": metadata("c"),
            "spec": {"paused": false},
        }),
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata("c-kubeconfig"), "data": {"value": kubeconfig}}),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "workload"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"kind": "User", "name": "workload-admin"}],
        }),
    ]);
    bed.install(&objects).await?;
    Ok(bed)
}

/// Creates a Machine with its config and its Node, and returns the request that Cluster API would send for it.
async fn worker(bed: &Bed, name: &str, hooks: &str) -> Result<Value> {
    let named = |group: &str, kind: &str| json!({"apiGroup": group, "kind": kind, "name": name});
    let mut machine = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "metadata": metadata(name),
        "spec": {
            "clusterName": "c", "version": "v1.36.3+k0s", "providerID": format!("test://{name}"),
            "bootstrap": {"configRef": named(BOOTSTRAP, "K0sWorkerConfig")},
            "infrastructureRef": named("infrastructure.cluster.x-k8s.io", "RemoteMachine"),
        },
    });
    machine["metadata"]["annotations"] = json!({"runtime.cluster.x-k8s.io/pending-hooks": hooks});
    let config = json!({
        "apiVersion": format!("{BOOTSTRAP}/v1beta2"), "kind": "K0sWorkerConfig", "metadata": metadata(name),
        "spec": {"downloadURL": URL, "downloadSHA256": {"amd64": "a".repeat(64)}},
    });
    bed.apply(machine.clone()).await?;
    bed.apply(config.clone()).await?;
    let status = Patch::Merge(json!({"status": {"nodeRef": {"name": format!("node-{name}")}}}));
    let machines = bed.api("cluster.x-k8s.io/v1beta2", "Machine", "machines", "default");
    machines.patch_status(name, &PatchParams::default(), &status).await?;
    let status = json!({
        "nodeInfo": {"kubeletVersion": "v1.36.2+k0s", "architecture": "amd64"},
        "conditions": [{"type": "Ready", "status": "True"}],
    });
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("node-{name}")}, "status": status});
    all(bed, "", "v1", "Node")
        .create(&kube::api::PostParams::default(), &serde_json::from_value(node)?)
        .await?;
    Ok(json!({"desired": {"machine": machine, "bootstrapConfig": config}}))
}

fn all(bed: &Bed, group: &str, version: &str, kind: &str) -> Api<DynamicObject> {
    Api::all_with(bed.admin.clone(), &ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind)))
}

#[tokio::test]
async fn p_41_only_machines_that_wait_are_updated_and_only_to_what_their_objects_say() -> Result<()> {
    let (bed, port) = (with_cluster().await?, Port::reserve()?);
    let flags = [
        &format!("--webhook-port={}", port.number()),
        "-v=2",
        "--logging-format=json",
        "--profiler-address=",
    ];
    let extension = bed.extension(ACCOUNT, &flags)?;
    let (first, idle) = (worker(&bed, "a", "UpdateMachine").await?, worker(&bed, "idle", "Other").await?);
    worker(&bed, "b", "Other,UpdateMachine").await?;
    extension.until_ready().await?;
    let secret =
        bed.api("v1", "Secret", "secrets", NAMESPACE).get("extension-webhook-server-cert").await?.data;
    assert!(secret["data"]["ca.crt"].is_string() && secret["data"]["ca.crt"] == secret["data"]["tls.crt"]);

    let url = format!("https://127.0.0.1:{}", port.number());
    let call = async |request: &Value| -> Result<Value> {
        Ok(serde_json::from_str(&ask(&url, None, "POST", UPDATE, &request.to_string(), None).await?.body)?)
    };
    let forged = |pointer: &str, value: &str| {
        let mut request = first.clone();
        *request["desired"].pointer_mut(pointer).unwrap() = value.into();
        request
    };
    for request in [
        idle,
        forged("/machine/metadata/name", "absent"),
        forged("/machine/metadata/name", "a/status"),
        forged("/machine/spec/version", "v1.36.4+k0s"),
        forged("/machine/spec/providerID", "guessed"),
        forged("/bootstrapConfig/spec/downloadURL", "https://intruder/k0s"),
    ] {
        let answer = call(&request).await?;
        assert_eq!(answer["status"], "Failure", "{request}");
        assert!(
            answer["message"].as_str().unwrap().contains("does not wait for the hook UpdateMachine"),
            "{answer}"
        );
    }
    assert_eq!(ask(&url, None, "POST", UPDATE, "{}", None).await?.status, 400);
    assert_eq!(ask(&url, None, "POST", "/convert", "{}", None).await?.status, 404);
    let clusters = bed.api("cluster.x-k8s.io/v1beta2", "Cluster", "clusters", "default");
    let record = async |features: &str| {
        let patch = json!({"metadata": {"annotations": {"k0smotron.io/features.k0scontrolplane": features}}});
        clusters.patch("c", &PatchParams::default(), &Patch::Merge(patch)).await
    };
    record("spec.future").await?;
    let answer = call(&first).await?;
    assert!(answer["message"].as_str().unwrap().contains("uses spec.future"), "P-44: {answer}");
    record(manager::features::FEATURES[0]).await?;
    let plans = all(&bed, "autopilot.k0sproject.io", "v1beta2", "Plan");
    assert!(plans.get_opt("autopilot").await?.is_none());

    let answer = call(&first).await?;
    assert_eq!((&answer["status"], &answer["retryAfterSeconds"]), (&json!("Success"), &json!(2)), "{answer}");
    let plan = plans.get("autopilot").await?;
    let workers =
        json!({"discovery": {"static": {"nodes": ["node-a", "node-b"]}}, "limits": {"concurrent": 2}});
    let binary = json!({"url": "https://files/k0s-v1.36.3+k0s.0", "sha256": "a".repeat(64)});
    assert_eq!(
        plan.data["spec"]["commands"][0]["k0supdate"],
        json!({"version": "v1.36.3+k0s.0", "platforms": {"linux-amd64": binary}, "targets": {"workers": workers}})
    );
    assert_eq!(call(&first).await?, answer);
    assert_eq!(plans.get("autopilot").await?.metadata.uid, plan.metadata.uid);
    assert_eq!(bed.forbidden(ACCOUNT)?, Vec::<String>::new());
    Ok(())
}
