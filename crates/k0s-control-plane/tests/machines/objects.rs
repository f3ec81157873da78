//! Reads and writes objects as JSON.

use anyhow::{Context as _, Result};
use kube::api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use kube::{Api, Client};
use serde_json::{Value, json};

/// The objects of one cluster, in the management cluster and in the workload cluster.
#[derive(Clone)]
pub struct Objects {
    pub client: Client,
    /// The client of the workload cluster, which may be the same API server.
    pub workload: Client,
    pub namespace: String,
}

impl Objects {
    pub fn api(&self, kind: &str) -> (Api<DynamicObject>, String) {
        let own = Some(self.namespace.as_str());
        let (group, version, namespace) = match kind {
            "Namespace" => ("", "v1", None),
            "Secret" | "ConfigMap" | "Event" | "Pod" | "Service" => ("", "v1", own),
            "Deployment" => ("apps", "v1", own),
            "Job" => ("batch", "v1", own),
            "Snapshot" => ("k0smotron.io", "v1beta2", own),
            "Cluster" | "Machine" | "MachineHealthCheck" => ("cluster.x-k8s.io", "v1beta2", own),
            "K0sControlPlane" => ("controlplane.cluster.x-k8s.io", "v1beta2", own),
            "K0sControllerConfig" => ("bootstrap.cluster.x-k8s.io", "v1beta2", own),
            "EtcdMember" => ("etcd.k0sproject.io", "v1beta1", None),
            "ControlNode" | "Plan" => ("autopilot.k0sproject.io", "v1beta2", None),
            "ClusterConfig" => ("k0s.k0sproject.io", "v1beta1", Some("kube-system")),
            "Lease" => ("coordination.k8s.io", "v1", Some("kube-node-lease")),
            _ => ("infrastructure.cluster.x-k8s.io", "v1beta2", own),
        };
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let is_of_k0s = group.ends_with("k0sproject.io") || kind == "Lease";
        let client = if is_of_k0s { &self.workload } else { &self.client };
        let api = match namespace {
            Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
            None => Api::all_with(client.clone(), &resource),
        };
        (api, resource.api_version)
    }

    /// `null` if it does not exist.
    pub async fn get(&self, kind: &str, name: &str) -> Result<Value> {
        Ok(json!(self.api(kind).0.get_opt(name).await?))
    }

    pub async fn list(&self, kind: &str) -> Result<Vec<Value>> {
        Ok(self.api(kind).0.list(&ListParams::default()).await?.iter().map(|one| json!(one)).collect())
    }

    pub async fn names(&self, kind: &str) -> Result<Vec<String>> {
        Ok(self.list(kind).await?.iter().map(|one| name(one).to_owned()).collect())
    }

    /// Server-side apply. A body with a status goes to that subresource.
    pub async fn apply(&self, kind: &str, name: &str, mut body: Value) -> Result<Value> {
        let (api, version) = self.api(kind);
        (body["apiVersion"], body["kind"]) = (version.into(), kind.into());
        body["metadata"]["name"] = name.into();
        let (parameters, patch) = (PatchParams::apply("test").force(), Patch::Apply(&body));
        let applied = if body["status"].is_null() {
            api.patch(name, &parameters, &patch).await
        } else {
            api.patch_status(name, &parameters, &patch).await
        };
        Ok(json!(applied.with_context(|| format!("apply {body}"))?))
    }

    pub async fn patch(&self, kind: &str, name: &str, patch: Value) -> Result<()> {
        let patched = self.api(kind).0.patch(name, &PatchParams::default(), &Patch::Merge(&patch)).await;
        patched.map(drop).with_context(|| format!("patch {kind} {name} with {patch}"))
    }

    /// Sets conditions of a Machine, as a MachineHealthCheck does with its own field manager.
    pub async fn report_health(&self, name: &str, conditions: Value) -> Result<()> {
        let (api, version) = self.api("Machine");
        let body = json!({"apiVersion": version, "kind": "Machine", "status": {"conditions": conditions}});
        let applied =
            api.patch_status(name, &PatchParams::apply("health-check").force(), &Patch::Apply(&body)).await;
        applied.map(drop).with_context(|| format!("apply {body}"))
    }

    pub async fn delete(&self, kind: &str, name: &str) -> Result<()> {
        match self.api(kind).0.delete(name, &DeleteParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
            deleted => deleted.map(drop).with_context(|| format!("delete {kind} {name}")),
        }
    }
}

pub fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

pub fn is_deleting(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

/// A condition as `<reason>: <message>`; empty if there is none.
pub fn condition(object: &Value, type_: &str) -> String {
    let mut all = object["status"]["conditions"].as_array().into_iter().flatten();
    let text =
        |one: &Value| ["reason", "message"].map(|key| one[key].as_str().unwrap_or_default()).join(": ");
    all.find(|one| one["type"] == type_).map_or_default(text)
}

pub fn as_owner(object: &Value) -> Value {
    json!([{
        "apiVersion": object["apiVersion"], "kind": object["kind"], "name": name(object),
        "uid": object["metadata"]["uid"], "controller": true,
    }])
}
