//! An infrastructure provider that creates hosts as a cloud does: each gets the bootstrap data of its Machine as user
//! data, and runs it at its first boot with cloud-init or Ignition. Nobody connects to it.
//!
//! It serves the DevCluster and the DevMachines of one Cluster, for as long as a test runs it.

mod crds;

use std::net::SocketAddrV4;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::StreamExt as _;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::machine::{Machine, MachineOptions, Network};

pub use crds::install;

const FINALIZER: &str = "k0smotron.io/testbed";
/// The pause before a request that has failed is repeated.
const RETRY: Duration = Duration::from_millis(500);

/// The provider for one Cluster.
pub struct DevProvider<'a> {
    /// A client of the management cluster.
    pub client: Client,
    /// The namespace of the Cluster.
    pub namespace: &'a str,
    /// The cluster's name.
    pub cluster: &'a str,
    /// The network of the hosts, which have the names of their DevMachines and stay until that is removed.
    pub network: &'a Network,
    /// The load balancer for controllers on these hosts.
    pub endpoint: SocketAddrV4,
    /// What all hosts have in common.
    pub options: &'a MachineOptions,
}

impl DevProvider<'_> {
    /// Runs until a host cannot be created or removed. `prepare` is called for each host when its boot has begun.
    pub async fn run(&self, prepare: impl AsyncFn(&Machine) -> Result<()>) -> Result<()> {
        let apis = [
            self.api(&crds::resource("DevCluster")),
            self.api(&crds::resource("DevMachine")),
            self.machines(),
        ];
        let config = watcher::Config::default().labels(&self.selector());
        let watches = apis.map(|api| watcher(api, config.clone()).default_backoff().boxed());
        let mut changes = futures::stream::select_all(watches).ready_chunks(100);
        while changes.next().await.is_some() {
            while let Err(error) = self.reconcile_all(&prepare).await {
                if !error.is::<kube::Error>() {
                    return Err(error);
                }
                tokio::time::sleep(RETRY).await;
            }
        }
        bail!("the watches of the provider have ended")
    }

    async fn reconcile_all(&self, prepare: &impl AsyncFn(&Machine) -> Result<()>) -> Result<()> {
        let ours = ListParams::default().labels(&self.selector());
        let api = self.api(&crds::resource("DevCluster"));
        for cluster in api.list(&ours).await? {
            if !is_provisioned(&cluster) && !cluster.annotations().contains_key("cluster.x-k8s.io/managed-by")
            {
                let endpoint = json!({"host": self.endpoint.ip(), "port": self.endpoint.port()});
                provision(&api, &cluster, json!({ "controlPlaneEndpoint": endpoint }), json!({})).await?;
            }
        }
        let api = self.api(&crds::resource("DevMachine"));
        for object in api.list(&ours).await? {
            Box::pin(self.reconcile_machine(&api, &object, prepare)).await?;
        }
        Ok(())
    }

    async fn reconcile_machine(
        &self,
        api: &Api<DynamicObject>,
        object: &DynamicObject,
        prepare: &impl AsyncFn(&Machine) -> Result<()>,
    ) -> Result<()> {
        let name = object.name_any();
        let exists = self.network.machines()?.contains(&name);
        let set_finalizers = async |finalizers: &[&str]| {
            let patch = Patch::Merge(json!({"metadata": {"finalizers": finalizers}}));
            api.patch(&name, &PatchParams::default(), &patch).await.map(drop)
        };
        if object.metadata.deletion_timestamp.is_some() {
            if exists {
                Machine::attach(self.network.name(), &name)?.remove().await?;
            }
            return Ok(set_finalizers(&[]).await?);
        }
        if is_provisioned(object) {
            return Ok(());
        }
        let Some(options) = self.options_of(object).await? else { return Ok(()) };
        set_finalizers(&[FINALIZER]).await?;
        if !exists {
            let mut host = Machine::start(self.network, options).await?;
            host.detach();
            prepare(&host).await?;
        }
        let address = Machine::attach(self.network.name(), &name)?.address();
        let spec = json!({"providerID": format!("dev://{}/{name}", self.namespace)});
        provision(api, object, spec, json!({"addresses": [{"type": "InternalIP", "address": address}]})).await
    }

    /// `None` until the Machine has bootstrap data.
    async fn options_of(&self, object: &DynamicObject) -> Result<Option<MachineOptions>> {
        let Some(owner) = object.owner_references().iter().find(|owner| owner.kind == "Machine") else {
            return Ok(None);
        };
        let machine = self.machines().get_opt(&owner.name).await?;
        let Some(name) =
            machine.as_ref().and_then(|it| it.data["spec"]["bootstrap"]["dataSecretName"].as_str())
        else {
            return Ok(None);
        };
        let secret = Api::<Secret>::namespaced(self.client.clone(), self.namespace).get(name).await?;
        let mut data = secret.data.unwrap_or_default();
        let mut text = |key: &str| {
            let bytes = data.remove(key).with_context(|| format!("Secret {name} has no {key}"))?;
            anyhow::Ok(String::from_utf8(bytes.0)?)
        };
        let options = MachineOptions { name: object.name_any(), ..self.options.clone() };
        Ok(Some(match text("format")?.as_str() {
            "cloud-config" => MachineOptions { user_data: Some(text("value")?), ..options },
            "ignition" => MachineOptions { ignition: Some(text("value")?), ..options },
            other => bail!("Secret {name} has the format {other}, which no host of the test bed reads"),
        }))
    }

    fn selector(&self) -> String {
        format!("cluster.x-k8s.io/cluster-name={}", self.cluster)
    }

    fn machines(&self) -> Api<DynamicObject> {
        self.api(&ApiResource::from_gvk(&GroupVersionKind::gvk("cluster.x-k8s.io", "v1beta2", "Machine")))
    }

    fn api(&self, resource: &ApiResource) -> Api<DynamicObject> {
        Api::namespaced_with(self.client.clone(), self.namespace, resource)
    }
}

fn is_provisioned(object: &DynamicObject) -> bool {
    object.data["status"]["initialization"]["provisioned"] == true
}

async fn provision(
    api: &Api<DynamicObject>,
    object: &DynamicObject,
    spec: Value,
    mut status: Value,
) -> Result<()> {
    let (name, how) = (object.name_any(), PatchParams::default());
    api.patch(&name, &how, &Patch::Merge(json!({ "spec": spec }))).await?;
    status["initialization"] = json!({"provisioned": true});
    let since = &object.metadata.creation_timestamp;
    status["conditions"] =
        json!([{"type": "Ready", "status": "True", "reason": "Ready", "lastTransitionTime": since}]);
    api.patch_status(&name, &how, &Patch::Merge(json!({ "status": status }))).await?;
    Ok(())
}
