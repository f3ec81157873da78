//! Helpers for objects of the management cluster: apply, read, wait, delete.

use std::collections::BTreeMap;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
pub use e2e::objects::{condition, differences, name};
use k8s_openapi::api::core::v1::Event;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::GroupVersionKind;
use kube::discovery::ApiResource;
use serde_json::{Value, json};

use super::{INTERVAL, TIMEOUT, TestRun, kubectl};

/// Group, version, kind, plural.
pub type Kind = (&'static str, &'static str, &'static str, &'static str);
pub const CLUSTER: Kind = ("k0smotron.io", "v1beta2", "Cluster", "clusters");
pub const REQUEST: Kind = ("k0smotron.io", "v1beta2", "JoinTokenRequest", "jointokenrequests");
pub const REMOTE_MACHINE: Kind =
    ("infrastructure.cluster.x-k8s.io", "v1beta2", "RemoteMachine", "remotemachines");
pub const POOLED: Kind =
    ("infrastructure.cluster.x-k8s.io", "v1beta2", "PooledRemoteMachine", "pooledremotemachines");
pub const CONTROL_PLANE: Kind =
    ("controlplane.cluster.x-k8s.io", "v1beta2", "K0sControlPlane", "k0scontrolplanes");
pub const HOSTED_CONTROL_PLANE: Kind =
    ("controlplane.cluster.x-k8s.io", "v1beta2", "K0smotronControlPlane", "k0smotroncontrolplanes");
pub const CONTROLLER_CONFIG: Kind =
    ("bootstrap.cluster.x-k8s.io", "v1beta2", "K0sControllerConfig", "k0scontrollerconfigs");
pub const CAPI_CLUSTER: Kind = ("cluster.x-k8s.io", "v1beta2", "Cluster", "clusters");
pub const MACHINE: Kind = ("cluster.x-k8s.io", "v1beta2", "Machine", "machines");
pub const MACHINE_DEPLOYMENT: Kind =
    ("cluster.x-k8s.io", "v1beta2", "MachineDeployment", "machinedeployments");
pub const WORKER_CONFIG: Kind =
    ("bootstrap.cluster.x-k8s.io", "v1beta2", "K0sWorkerConfig", "k0sworkerconfigs");
pub const POD: Kind = ("", "v1", "Pod", "pods");
pub const SECRET: Kind = ("", "v1", "Secret", "secrets");
pub const SERVICE: Kind = ("", "v1", "Service", "services");

impl TestRun {
    fn api(&self, (group, version, kind, plural): Kind) -> Api<DynamicObject> {
        let kind = GroupVersionKind::gvk(group, version, kind);
        let resource = ApiResource::from_gvk_with_plural(&kind, plural);
        Api::namespaced_with(self.client.clone(), &self.namespace, &resource)
    }

    /// Applies objects with server-side apply.
    pub async fn apply(&self, objects: &[Value]) -> Result<()> {
        testbed::control_plane::apply(&self.client, objects).await
    }

    /// The current state of an object; null if it does not exist.
    pub async fn get(&self, kind: Kind, name: &str) -> Result<Value> {
        let found = self.api(kind).get_opt(name).await?;
        Ok(found.map(serde_json::to_value).transpose()?.unwrap_or_default())
    }

    /// The objects that a label selector selects.
    pub async fn list(&self, kind: Kind, labels: &str) -> Result<Vec<Value>> {
        let found = self.api(kind).list(&ListParams::default().labels(labels)).await?;
        Ok(found.iter().map(serde_json::to_value).collect::<Result<_, _>>()?)
    }

    /// Sets annotations.
    pub async fn annotate(&self, kind: Kind, name: &str, key: &str, value: &str) -> Result<()> {
        self.patch(kind, name, json!({"metadata": {"annotations": {key: value}}})).await
    }

    /// Lets the time to live of a Cluster end in a few seconds, and waits for that. A time that has passed would be refused.
    pub async fn end_time_to_live(&self, kind: Kind, name: &str) -> Result<()> {
        let created =
            self.api(kind).get(name).await?.metadata.creation_timestamp.context("no creation time")?;
        let time = format!("{}s", reconcile::clock::now().duration_since(created.0).as_secs() + 4);
        self.annotate(kind, name, api::time_to_live::DELETE_AFTER, &time).await?;
        tokio::time::sleep(std::time::Duration::from_secs(4)).await;
        Ok(())
    }

    /// Sends a merge patch.
    pub async fn patch(&self, kind: Kind, name: &str, patch: Value) -> Result<()> {
        self.api(kind).patch(name, &PatchParams::default(), &Patch::Merge(patch)).await?;
        Ok(())
    }

    /// Deletes an object without waiting.
    pub async fn start_deletion(&self, kind: Kind, name: &str) -> Result<()> {
        match self.api(kind).delete(name, &DeleteParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
            other => Ok(other.map(drop)?),
        }
    }

    /// Deletes an object and waits until it no longer exists.
    pub async fn delete(&self, kind: Kind, name: &str) -> Result<()> {
        self.start_deletion(kind, name).await?;
        self.until_deleted(kind, name).await
    }

    /// Waits until an object no longer exists.
    pub async fn until_deleted(&self, kind: Kind, name: &str) -> Result<()> {
        self.until(kind, name, "it is deleted", Value::is_null).await.map(drop)
    }

    /// Waits until an object meets a condition. The error shows its last status.
    pub async fn until(
        &self,
        kind: Kind,
        name: &str,
        what: &str,
        holds: impl Fn(&Value) -> bool,
    ) -> Result<Value> {
        let began = Instant::now();
        loop {
            let observed = self.get(kind, name).await?;
            if holds(&observed) {
                return Ok(observed);
            }
            ensure!(
                began.elapsed() < TIMEOUT,
                "{} {name}: timed out after {TIMEOUT:?}: {what}\n{:#}",
                kind.2,
                observed["status"]
            );
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Waits until a condition has this reason and its message contains all these texts. Returns the message.
    pub async fn until_condition(
        &self,
        kind: Kind,
        name: &str,
        type_: &str,
        reason: &str,
        parts: &[&str],
    ) -> Result<String> {
        let what = format!("condition {type_} has the reason {reason} and a message with {parts:?}");
        let holds = |observed: &Value| {
            condition(observed, type_).is_some_and(|(_, found, message)| {
                found == reason && parts.iter().all(|part| message.contains(part))
            })
        };
        let observed = self.until(kind, name, &what, holds).await?;
        Ok(condition(&observed, type_).map_or_default(|(_, _, message)| message.to_owned()))
    }

    /// Waits until a condition is True.
    pub async fn until_true(&self, kind: Kind, name: &str, type_: &str) -> Result<Value> {
        let holds =
            |observed: &Value| condition(observed, type_).is_some_and(|(status, _, _)| status == "True");
        self.until(kind, name, &format!("{type_} is True"), holds).await
    }

    /// Waits for an event about an object with this reason, whose message contains all these texts.
    pub async fn until_event(&self, kind: Kind, name: &str, reason: &str, parts: &[&str]) -> Result<()> {
        let events: Api<Event> = Api::namespaced(self.client.clone(), &self.namespace);
        let fields = format!("involvedObject.kind={},involvedObject.name={name}", kind.2);
        let began = Instant::now();
        loop {
            let all = events.list(&ListParams::default().fields(&fields)).await?;
            let text = |event: &Event| {
                format!(
                    "{} {}",
                    event.reason.clone().unwrap_or_default(),
                    event.message.clone().unwrap_or_default()
                )
            };
            let matches = |event: &&Event| {
                event.reason.as_deref() == Some(reason)
                    && parts
                        .iter()
                        .all(|part| event.message.as_ref().is_some_and(|message| message.contains(part)))
            };
            if all.items.iter().any(|event| matches(&event)) {
                return Ok(());
            }
            let all: Vec<_> = all.items.iter().map(text).collect();
            ensure!(
                began.elapsed() < TIMEOUT,
                "{} {name}: no event {reason} with {parts:?}; there are {all:#?}",
                kind.2
            );
            tokio::time::sleep(INTERVAL).await;
        }
    }
}

/// All objects that the managers can write, by kind and name.
pub async fn written(run: &TestRun) -> Result<BTreeMap<String, Value>> {
    let kinds = "kmc,k0smotroncontrolplane,k0scontrolplane,k0scontrollerconfig,pooledremotemachine,k0sworkerconfig,remotemachine,remotecluster,statefulset,service,configmap,secret,jointokenrequest";
    objects_of(run, kinds).await
}

/// All objects of these kinds, by kind and name.
pub async fn objects_of(run: &TestRun, kinds: &str) -> Result<BTreeMap<String, Value>> {
    let text = kubectl(&run.kubeconfig(), &["get", kinds, "-o", "json"]).await?;
    let all: Value = serde_json::from_str(&text)?;
    let items = all["items"].as_array().context("no list")?;
    let name = |item: &Value| format!("{} {} {}", item["apiVersion"], item["kind"], item["metadata"]["name"]);
    Ok(items.iter().map(|item| (name(item), item.clone())).collect())
}
