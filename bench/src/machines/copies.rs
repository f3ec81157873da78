//! The memory of a settled control plane. One is too small to measure, and no computer runs dozens. So its objects are
//! copied into many namespaces of another API server, whose manager watches the one real cluster once for each copy.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, Result};
use e2e::bed::Bed;
use kube::Client;
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::{ControlPlaneOptions, apply};

use super::until_true;
use crate::manager::{Manager, Start};
use crate::table::as_f64;

/// Owners come before the objects that they own.
const KINDS: &str = "clusters.cluster.x-k8s.io,remotecluster,remotemachinetemplate,k0scontrolplane,machine,\
    k0scontrollerconfig,remotemachine,secret,configmap";
const CONTROL_PLANES: &str = "/apis/controlplane.cluster.x-k8s.io/v1beta2/k0scontrolplanes";

/// How many MiB the manager for control planes needs for each copy after the first.
pub async fn memory(bed: &Bed, program: PathBuf, copies: usize) -> Result<f64> {
    let list = bed.cluster.kubectl(&["get", KINDS, "-o", "json", "--show-managed-fields"])?;
    let list: Value = serde_json::from_str(&list)?;
    let objects = list["items"].as_array().context("no list")?;
    let server = ControlPlaneOnly::start_with(ControlPlaneOptions::default()).await?;
    server.apply_crds_dir(&e2e::repo::root().join("crds")).await?;
    server.apply_cluster_api_crds().await?;
    let client = server.client().await?;
    let kubeconfig = server.dir().join("manager.kubeconfig");
    server.access("bench-manager", &["system:masters"])?.write(&kubeconfig)?;
    let start = Start { program, kubeconfig, dir: server.dir().to_owned(), controllers: "control-plane" };
    // No manager runs while objects are copied, because it would complete a control plane that lacks its Machines.
    let with = async |numbers: std::ops::RangeInclusive<usize>| {
        for number in numbers.clone() {
            copy(&client, objects, &format!("copy-{number}")).await?;
        }
        let manager = Manager::start(&start)?;
        manager.synced().await?;
        until_true(&client, CONTROL_PLANES, "EtcdClusterHealthy", numbers.end() + 1).await?;
        manager.quiet(std::time::Duration::from_secs(15)).await?;
        let memory = manager.usage()?.own;
        manager.stop();
        anyhow::Ok(memory)
    };
    let one = with(0..=0).await?;
    Ok((with(1..=copies).await? - one) / as_f64(copies))
}

async fn copy(client: &Client, objects: &[Value], namespace: &str) -> Result<()> {
    apply(client, &[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})])
        .await?;
    let mut uids = BTreeMap::<String, Value>::new();
    for original in objects {
        let mut object = original.clone();
        object["metadata"]["namespace"] = json!(namespace);
        object["metadata"]["resourceVersion"].take();
        for owner in object["metadata"]["ownerReferences"].as_array_mut().into_iter().flatten() {
            if let Some(uid) = uids.get(&owner["uid"].to_string()) {
                owner["uid"] = uid.clone();
            }
        }
        let text = |pointer: &str| original.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        let (version, kind) = (text("/apiVersion"), text("/kind").to_lowercase());
        let root = if version == "v1" { "api" } else { "apis" };
        let path = format!("/{root}/{version}/namespaces/{namespace}/{kind}s");
        let mut created = send(client, http::Request::post(&path), &object).await?;
        uids.insert(original["metadata"]["uid"].to_string(), created["metadata"]["uid"].clone());
        // The status of the control plane is left to the manager, as a proof that it sees the cluster.
        if original["status"].is_object() && kind != "k0scontrolplane" {
            created["status"] = original["status"].clone();
            send(client, http::Request::put(format!("{path}/{}/status", text("/metadata/name"))), &created)
                .await?;
        }
    }
    Ok(())
}

async fn send(client: &Client, request: http::request::Builder, object: &Value) -> Result<Value> {
    let request = request.header("content-type", "application/json").body(serde_json::to_vec(object)?)?;
    client
        .request(request)
        .await
        .with_context(|| format!("copy {} {}", object["kind"], object["metadata"]["name"]))
}
