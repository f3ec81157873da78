//! Sends the objects with Go's verbs and field managers, which decide what a later apply can remove.

use anyhow::{Context as _, Result};
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams};
use kube::{Api, Client};
use serde_json::{Value, json};

use crate::sets::HASH;
use crate::{GoCluster, merged, owned_by, text};

const APPLIES: &str = "k0smotron-operator";
/// Updates are recorded under the name of the binary.
const UPDATES: &str = "manager";

impl GoCluster {
    /// Creates the Cluster and its objects, and returns the Cluster. It does not wait for pods.
    pub async fn send(&self, client: &Client) -> Result<Value> {
        self.send_to(client, client).await
    }

    /// Like `send`, for a spec with `remoteHostCluster`. The namespace must exist in both clusters.
    pub async fn send_to(&self, management: &Client, hosting: &Client) -> Result<Value> {
        let control_plane = self.control_plane(management).await?;
        let mut written = self.cluster(&self.spec);
        if let Some(owners) = &control_plane {
            let plain = merged(owners[0].clone(), json!({"controller": null, "blockOwnerDeletion": null}));
            written["metadata"]["ownerReferences"] = json!([plain]);
        }
        if self.is_under_control_plane {
            self.create(management, written).await?;
        } else {
            self.apply(management, &written, "kubectl").await?;
        }
        let cluster = self.store_additions(management).await?;
        let mut owners = owned_by(&cluster);
        self.apply(management, &self.kubeconfig(&owners)?, APPLIES).await?;
        let is_remote = self.spec["remoteHostCluster"].is_object();
        if is_remote {
            let metadata = json!({"name": format!("{}-root-owner", self.name)});
            let root = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata});
            owners = owned_by(&self.create(hosting, root).await?);
        }
        for secret in
            self.secrets(&owners, control_plane.as_ref().filter(|_| !is_remote).unwrap_or(&owners))?
        {
            if secret["type"].is_string() {
                self.create(hosting, secret).await?;
            } else {
                self.apply(hosting, &secret, APPLIES).await?;
            }
        }
        self.apply_generated(hosting, &owners).await?;
        if self.is_on_delete {
            let patch = json!({"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}});
            self.update(hosting, &self.control_plane_set(), &patch, "kubectl-patch").await?;
        }
        if self.spec["k0sConfig"].is_object() {
            return self.with_cluster_ip(hosting).await?.store_additions(management).await;
        }
        Ok(cluster)
    }

    /// What Go does when it runs again, with the present `spec`, for a cluster without remote hosting.
    pub async fn reapply(&self, client: &Client) -> Result<()> {
        let cluster = self.with_cluster_ip(client).await?.store_additions(client).await?;
        self.apply_generated(client, &owned_by(&cluster)).await
    }

    /// Go stores it among the SANs.
    async fn with_cluster_ip(&self, client: &Client) -> Result<Self> {
        let service = self.api(client, &self.service()).get(&self.service_name()).await?;
        Ok(Self { cluster_ip: service.data["spec"]["clusterIP"].as_str().map(str::to_owned), ..self.clone() })
    }

    async fn store_additions(&self, client: &Client) -> Result<Value> {
        let patch =
            json!({"metadata": {"finalizers": ["k0smotron.io/finalizer"]}, "spec": self.stored_spec()});
        self.update(client, &self.cluster(&self.spec), &patch, UPDATES).await
    }

    async fn apply_generated(&self, client: &Client, owners: &Value) -> Result<()> {
        for object in self.generated(owners) {
            let name = text(&object["metadata"]["name"]);
            // Go only scales a StatefulSet whose hash is current.
            if object["metadata"]["annotations"][HASH].is_string()
                && let Some(live) = self.api(client, &object).get_opt(name).await?
                && json!(live.metadata.annotations)[HASH] == object["metadata"]["annotations"][HASH]
            {
                self.update(
                    client,
                    &object,
                    &json!({"spec": {"replicas": object["spec"]["replicas"]}}),
                    UPDATES,
                )
                .await?;
            } else {
                self.apply(client, &object, APPLIES).await?;
            }
        }
        Ok(())
    }

    async fn control_plane(&self, client: &Client) -> Result<Option<Value>> {
        if !self.is_under_control_plane {
            return Ok(None);
        }
        let kind =
            json!({"apiVersion": "controlplane.cluster.x-k8s.io/v1beta2", "kind": "K0smotronControlPlane"});
        match self.api(client, &kind).get(&self.name).await {
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
            found => Ok(Some(owned_by(&json!(found?)))),
        }
    }

    fn api(&self, client: &Client, object: &Value) -> Api<DynamicObject> {
        let api_version = text(&object["apiVersion"]);
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, text(&object["kind"])));
        Api::namespaced_with(client.clone(), &self.namespace, &kind)
    }

    async fn apply(&self, client: &Client, object: &Value, manager: &str) -> Result<()> {
        let (name, how) = (text(&object["metadata"]["name"]), PatchParams::apply(manager).force());
        let applied = self.api(client, object).patch(name, &how, &Patch::Apply(object)).await;
        applied.map(drop).with_context(|| format!("apply {} {name}", object["kind"]))
    }

    async fn update(&self, client: &Client, object: &Value, patch: &Value, manager: &str) -> Result<Value> {
        let (name, how) = (text(&object["metadata"]["name"]), PatchParams::apply(manager));
        Ok(json!(self.api(client, object).patch(name, &how, &Patch::Merge(patch)).await?))
    }

    async fn create(&self, client: &Client, object: Value) -> Result<Value> {
        let how = PostParams { field_manager: Some(UPDATES.to_owned()), dry_run: false };
        Ok(json!(self.api(client, &object).create(&how, &serde_json::from_value(object)?).await?))
    }
}
