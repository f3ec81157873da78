//! What the decisions about workers and controllers both look at, and the reads that find it out.

use api::ConfigStatus;
use api::reasons::cluster::control_plane_functional::HIBERNATED;
use api::reasons::control_plane::available::ADDRESS_NEEDED;
use api::records::KUBECONFIG_CA_KEY;
use api::worker_config::ProvisionerType;
use cluster_api::names::{
    ANNOTATION_CONTROL_PLANE_HOOK, ANNOTATION_UPDATE_IN_PROGRESS, SECRET_KEY_CERTIFICATE, SECRET_KEY_VALUE,
    ca_secret,
};
use cluster_api::{
    Cluster, ContractVersionedObjectReference, Machine, ValidationError, machine_owner, machine_pool_owner,
};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::{Resource as _, ResourceExt as _};
use reconcile::{Entry, Key, Reconcile, Tie};
use serde::{Deserialize, Serialize};
use serde_json::json;
use workload::SecretFact;

use super::content::{self, Missing};
use super::secret::{
    ENDPOINT_ANNOTATION, INPUTS_ANNOTATION, NEXT_ANNOTATION, SETUP_KEY, VERSION_ANNOTATION, as_owner,
};
use super::setup::CUSTOM;
use super::size::Verbatim;
use super::token::TokenRecord;
use super::{Hosts, Spec};

/// The facts that workers and controllers have in common.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HostFacts<S: Default> {
    /// The time of the reconcile.
    pub now: Timestamp,
    pub config: ConfigFacts<S>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<ValidationError>,
    /// The config's status as written before.
    #[serde(default)]
    pub status: ConfigStatus,
    /// The Machine or MachinePool that owns it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<OwnerFacts>,
    /// The Cluster of that owner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterFacts>,
    /// The Secret with the name of the config.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<DataFacts>,
    /// What `contentFrom` and `customUserDataRef` refer to and does not exist. Read only when data is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<Vec<Missing>>,
    /// A message, if that content exceeds its limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub too_large: Option<String>,
    /// A message, if the data was written for other Jinja rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub legacy_jinja: Option<String>,
    /// The line of `customUserDataRef` that the host cannot read, and why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_data_flaw: Option<String>,
    /// The manager's default of `shellExpansion`. It is no input of the data, so a change replaces nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shell_expansion: bool,
    /// Why EC2 gets the data as it is. Read only for large data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verbatim: Option<Verbatim>,
}

/// What matters of a config.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ConfigFacts<S: Default> {
    /// The config's name, which the Secret with the data has too.
    pub name: String,
    pub namespace: String,
    /// The config's uid, from which the id of its token is derived.
    pub uid: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generation: Option<i64>,
    pub deleting: bool,
    /// The value of its watch-filter label, which the Secret gets too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watch_filter: Option<String>,
    pub spec: S,
}

/// What matters of a Machine or MachinePool.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct OwnerFacts {
    /// The owner is a MachinePool: hosts are added at any time, and keep their own names.
    pub pool: bool,
    pub name: String,
    /// The owner's Cluster.
    pub cluster: String,
    /// The owner's Kubernetes version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The versions that its kubelets report, unless an update in place is changing that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kubelets: Vec<String>,
    /// The Machine has joined its cluster.
    pub joined: bool,
    /// The Node that Cluster API has found for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    pub deleting: bool,
    /// The Machine has the pre-terminate hook of a K0sControlPlane.
    pub held: bool,
    /// The Machine's infrastructure is a RemoteMachine.
    pub remote: bool,
    /// The Machine's infrastructure object.
    pub infrastructure: ContractVersionedObjectReference,
    /// The Secret from which a MachinePool takes its data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_secret: Option<String>,
}

/// What matters of a Cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterFacts {
    pub name: String,
    pub uid: String,
    /// The id of its workload cluster, once that has answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The Cluster's infrastructure is provisioned.
    pub infrastructure_provisioned: bool,
    /// The Cluster's endpoint as `host:port`, with brackets around an IPv6 address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// The Cluster's control plane accepts requests.
    pub control_plane_initialized: bool,
    /// The oldest version that its control plane runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The Cluster's control plane runs in pods of this management cluster.
    pub hosted: bool,
    /// The Cluster's pods have addresses of both families.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub dual_stack: bool,
    /// The Cluster's hosted control plane is hibernated.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub hibernated: bool,
    /// Why no worker may join its hosted control plane yet, and the remedy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address_needed: Option<String>,
    /// The Cluster was taken over, so a shell reads the arguments. Known only while data may have to be made.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub shell_arguments: bool,
    /// The Cluster has the annotation of [`api::legacy_jinja`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub legacy_jinja: bool,
}

/// What matters of the Secret with the data.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DataFacts {
    pub uid: String,
    /// The config controls it, or nothing does.
    pub ours: bool,
    /// The Secret's metadata, if it was made for this config and its owner reference is lost or outdated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_take_back: Option<ObjectMeta>,
    /// The Secret contains data.
    pub complete: bool,
    /// The size of that data in bytes.
    pub size: usize,
    /// The value of [`INPUTS_ANNOTATION`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inputs: Option<String>,
    /// The value of [`VERSION_ANNOTATION`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The value of [`NEXT_ANNOTATION`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The value of [`ENDPOINT_ANNOTATION`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// The token in it, if we created that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<TokenRecord>,
}

impl<S: Spec> ConfigFacts<S> {
    fn new(config: &S::Kind) -> Self {
        let meta = config.meta();
        let labels = meta.labels.as_ref();
        Self {
            name: meta.name.clone().unwrap_or_default(),
            namespace: meta.namespace.clone().unwrap_or_default(),
            uid: meta.uid.clone().unwrap_or_default(),
            generation: meta.generation,
            deleting: meta.deletion_timestamp.is_some(),
            watch_filter: labels.and_then(|all| all.get(reconcile::WATCH_FILTER_LABEL)).cloned(),
            spec: S::of(config).0.clone(),
        }
    }
}

impl From<&Cluster> for ClusterFacts {
    fn from(cluster: &Cluster) -> Self {
        let pods = cluster.spec.cluster_network.as_ref().and_then(|it| it.pods.as_ref());
        let has = |sign: char| pods.iter().flat_map(|it| &it.cidr_blocks).any(|block| block.contains(sign));
        let versions = cluster.status.iter().flat_map(|it| &it.control_plane).flat_map(|it| &it.versions);
        Self {
            version: versions
                .filter_map(|it| it.version.parse::<k0s::Version>().ok())
                .min()
                .map(|it| it.to_string()),
            dual_stack: has('.') && has(':'),
            name: cluster.metadata.name.clone().unwrap_or_default(),
            uid: cluster.uid().unwrap_or_default(),
            id: cluster.annotations().get(api::records::CLUSTER_ID).cloned(),
            infrastructure_provisioned: cluster.infrastructure_provisioned(),
            endpoint: cluster.endpoint().map(ToString::to_string),
            control_plane_initialized: cluster.control_plane_initialized(),
            hosted: crate::is_hosted(cluster),
            shell_arguments: false,
            legacy_jinja: api::legacy_jinja::is_requested(cluster),
            hibernated: control_plane_says(cluster, HIBERNATED).is_some(),
            address_needed: control_plane_says(cluster, ADDRESS_NEEDED).map(str::to_owned),
        }
    }
}

/// Cluster API annotates a Machine before it changes the version for an update in place.
fn settled_kubelet(machine: &Entry<Machine>) -> Option<&str> {
    machine.fact.kubelet_version().filter(|_| machine.annotation(ANNOTATION_UPDATE_IN_PROGRESS).is_none())
}

impl DataFacts {
    fn new(secret: &Entry<SecretFact>, config: &OwnerReference) -> Self {
        let is_loose = match Tie::of(secret.owners(), config) {
            // Users may provide the data themselves.
            Tie::Lost => secret.fact.digests.contains_key(SETUP_KEY),
            tie => tie == Tie::Outdated,
        };
        let controller = secret.owners().iter().find(|owner| owner.controller == Some(true));
        Self {
            uid: secret.uid().to_owned(),
            ours: controller.is_none_or(|owner| owner.uid == config.uid),
            to_take_back: is_loose.then(|| secret.meta()),
            complete: secret.fact.digests.contains_key(SECRET_KEY_VALUE),
            size: secret.fact.value_size,
            inputs: secret.annotation(INPUTS_ANNOTATION).map(str::to_owned),
            version: secret.annotation(VERSION_ANNOTATION).map(str::to_owned),
            next: secret.annotation(NEXT_ANNOTATION).map(str::to_owned),
            endpoint: secret.annotation(ENDPOINT_ANNOTATION).map(str::to_owned),
            token: TokenRecord::from_annotations(Some(&secret.annotations().to_map())),
        }
    }
}

impl<S: Default> HostFacts<S> {
    /// The Cluster. Its name is empty if there is none.
    pub fn cluster_key(&self) -> Key {
        let name = self.cluster.as_ref().map_or_default(|cluster| cluster.name.as_str());
        Key::new(&*self.config.namespace, name)
    }

    /// The endpoint of the Cluster as `host:port`.
    pub fn endpoint(&self) -> Option<&str> {
        self.cluster.as_ref()?.endpoint.as_deref()
    }

    /// See [`ClusterFacts::shell_arguments`].
    pub fn shell_arguments(&self) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.shell_arguments)
    }

    /// Whether the control plane runs in pods of this management cluster.
    pub fn hosted(&self) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.hosted)
    }
}

impl Hosts {
    /// The facts that are watched.
    pub async fn observe<S: Spec>(&self, reconcile: &Reconcile<S::Kind>) -> anyhow::Result<HostFacts<S>> {
        let config = ConfigFacts::<S>::new(&reconcile.object);
        let owner = self.owner::<S>(reconcile).await?;
        let cluster = match &owner {
            Some(owner) => reconcile.get_here(&self.clusters, &owner.cluster).await?,
            None => None,
        };
        let may_need_data = owner.as_ref().is_some_and(|owner| !owner.joined);
        let shell_arguments =
            may_need_data && cluster.as_ref().is_some_and(|it| self.has_shell_arguments(it));
        let cluster =
            cluster.map(|entry| ClusterFacts { shell_arguments, ..ClusterFacts::from(&entry.fact) });
        let data = reconcile.get_here(&self.secrets, &config.name).await?;
        let data = data.map(|entry| DataFacts::new(&entry, &as_owner(&config)));
        let status = S::of(&reconcile.object).1.cloned().unwrap_or_default();
        let errors = reconcile.errors.clone();
        let mut facts = HostFacts {
            now: reconcile.now,
            config,
            errors,
            status,
            owner,
            cluster,
            data,
            missing: None,
            too_large: None,
            legacy_jinja: None,
            user_data_flaw: None,
            shell_expansion: self.shell_expansion || shell_arguments,
            verbatim: None,
        };
        facts.verbatim = self.verbatim(&facts).await;
        self.tokens.remember(&reconcile.key, &facts);
        Ok(facts)
    }

    /// Adds which content is missing.
    pub async fn observe_content<S: Spec>(&self, facts: &mut HostFacts<S>) -> anyhow::Result<()> {
        let ConfigFacts { namespace, spec, .. } = &facts.config;
        let mut found = content::read(&self.client, namespace, spec.common()).await?;
        if facts.cluster.as_ref().is_some_and(|it| it.legacy_jinja) {
            facts.legacy_jinja =
                api::legacy_jinja::blocker("spec", &json!(spec), spec.common(), &found.contents);
        }
        // A RemoteMachine has another reader than cloud-init.
        let is_lenient = facts.owner.as_ref().is_some_and(|it| it.remote);
        let custom = found
            .contents
            .remove(CUSTOM)
            .filter(|_| spec.common().provisioner_type() == ProvisionerType::CloudConfig);
        facts.user_data_flaw = custom.and_then(|it| bootstrap_data::user_data_flaw(&it.into(), !is_lenient));
        facts.missing =
            Some(found.missing.into_iter().map(|(field, what)| Missing { field, what }).collect());
        facts.too_large = found.too_large;
        Ok(())
    }

    async fn owner<S: Spec>(&self, reconcile: &Reconcile<S::Kind>) -> anyhow::Result<Option<OwnerFacts>> {
        let meta = reconcile.object.meta();
        if let Some(owner) = machine_owner(meta) {
            let machine = reconcile.get_here(&self.machines, owner.name).await?;
            return Ok(machine.map(|entry| OwnerFacts {
                pool: false,
                name: owner.name.to_owned(),
                cluster: entry.fact.spec.cluster_name.clone(),
                version: entry.fact.spec.version.clone(),
                kubelets: Vec::from_iter(settled_kubelet(&entry).map(str::to_owned)),
                joined: S::joined(&entry.fact),
                node: entry.fact.node_name().map(str::to_owned),
                held: entry.annotation(ANNOTATION_CONTROL_PLANE_HOOK).is_some(),
                deleting: entry.deleting(),
                remote: crate::is_remote(&entry.fact),
                infrastructure: entry.fact.spec.infrastructure_ref.clone(),
                data_secret: None,
            }));
        }
        let Some(owner) = machine_pool_owner(meta) else { return Ok(None) };
        let pool = reconcile.get_here(&self.pools, owner.name).await?;
        Ok(pool.map(|entry| OwnerFacts {
            pool: true,
            name: owner.name.to_owned(),
            cluster: entry.fact.spec.cluster_name.clone(),
            version: entry.fact.spec.template.spec.version.clone(),
            kubelets: entry
                .fact
                .status
                .iter()
                .flat_map(|it| &it.versions)
                .map(|it| it.version.clone())
                .collect(),
            joined: false,
            node: None,
            held: false,
            deleting: entry.deleting(),
            remote: false,
            infrastructure: entry.fact.spec.template.spec.infrastructure_ref.clone(),
            data_secret: entry.fact.spec.template.spec.bootstrap.data_secret_name.clone(),
        }))
    }

    /// A Secret with keys of a Cluster.
    pub async fn key_secret<K>(
        &self,
        reconcile: &Reconcile<K>,
        name: &str,
    ) -> anyhow::Result<Option<SecretFact>> {
        if let Some(entry) = reconcile.get_here(&self.secrets, name).await? {
            return Ok(Some(entry.fact.clone()));
        }
        // The Secret of a user's own CA may lack the label by which Secrets are watched.
        let found = reconcile::read_secret(&self.client, &reconcile.key.namespace, name).await?;
        Ok(found.as_ref().map(SecretFact::from))
    }

    /// Whether the certificate of the CA of a Cluster exists, which is a part of each join token.
    pub async fn has_ca<K>(&self, reconcile: &Reconcile<K>, cluster: &str) -> anyhow::Result<bool> {
        let (name, key) = self.place_of_ca(&reconcile.key.namespace, cluster);
        Ok(self.key_secret(reconcile, &name).await?.is_some_and(|secret| secret.digests.contains_key(key)))
    }

    /// The Secret and the key with that certificate.
    pub fn place_of_ca(&self, namespace: &str, cluster: &str) -> (String, &'static str) {
        let kubeconfig = Key::new(namespace, format!("{cluster}-kubeconfig"));
        match self.secrets.get(&kubeconfig) {
            Some(secret) if secret.fact.digests.contains_key(KUBECONFIG_CA_KEY) => {
                (kubeconfig.name, KUBECONFIG_CA_KEY)
            }
            _ => (ca_secret(cluster, "ca"), SECRET_KEY_CERTIFICATE),
        }
    }
}

/// The message of the control plane's condition `Available`, which Cluster API copies, if that has this reason.
fn control_plane_says(cluster: &cluster_api::Cluster, reason: cluster_api::Reason) -> Option<&str> {
    let available =
        cluster_api::conditions::find(&cluster.status.as_ref()?.conditions, "ControlPlaneAvailable")?;
    (available.reason == reason).then_some(&available.message)
}
