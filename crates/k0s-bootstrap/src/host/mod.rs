//! What the controllers of K0sWorkerConfig and K0sControllerConfig have in common.
//!
//! The data is a Secret with the name of the config. If it contains a join token, that is created in the workload
//! cluster just before, extended until the Machine has joined, and then deleted (C-34).
//!
//! A config is triggered by the Machine or MachinePool that refers to it, by its Cluster, and by Secrets, namely the
//! one with the data and those with the keys and the kubeconfig of the Cluster.

pub mod act;
pub mod content;
pub mod decide;
mod expansion;
pub(crate) mod node_address;
pub mod observe;
pub mod parts;
pub mod plan;
mod revocation;
pub mod secret;
pub mod setup;
pub mod size;
pub mod status;
#[cfg(test)]
pub mod testing;
pub mod token;
pub mod windows;

use api::ConfigStatus;
use api::defaults::HostSpec;
use cluster_api::{Bootstrap, Cluster, Machine, MachinePool};
use kube::{Client, Resource as _};
use reconcile::{Cache, Change, Context, FieldManager, Key, Primary, Referred, Triggers};
use workload::{SecretFact, WorkloadClusters};

use observe::ClusterFacts;

/// Both controllers can use it, because a Secret belongs to one config.
pub const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-bootstrap");

/// Settings of the controllers that make bootstrap data.
#[derive(Clone, Debug)]
pub struct Options {
    /// The workload clusters of this process.
    pub workloads: WorkloadClusters,
    /// Reconciles at the same time.
    pub concurrency: usize,
    /// `--bootstrap-script`: the commands are put into one script that can safely run again.
    pub bootstrap_script: bool,
    /// `--bootstrap-shell-expansion`: the default of `shellExpansion`.
    pub shell_expansion: bool,
    /// The feature gate `CloudInitVars`.
    pub cloud_init_vars: bool,
}

/// The spec of a bootstrap config.
pub trait Spec: Clone + Default + serde::Serialize + Send + Sync + 'static {
    /// The kind that has this spec.
    type Kind: Primary;
    /// What its hosts become.
    const ROLE: k0s::Role;
    /// Says for a message that the Machine has joined.
    const JOINED: &'static str;

    /// Spec and status of a config.
    fn of(config: &Self::Kind) -> (&Self, Option<&ConfigStatus>);
    /// The fields that both kinds have.
    fn common(&self) -> HostSpec<'_>;
    /// The field `version`.
    fn version(&self) -> Option<&str>;
    /// Whether a Machine has joined its cluster, so that it needs neither data nor a token.
    fn joined(machine: &Machine) -> bool;
}

/// The caches and clients of a controller.
pub struct Hosts {
    context: Context,
    pub client: Client,
    pub workloads: WorkloadClusters,
    pub machines: Cache<Machine>,
    pools: Cache<MachinePool>,
    clusters: Cache<Cluster>,
    pub secrets: Cache<SecretFact>,
    /// Only finds the version of a kind, so it watches no objects.
    infrastructure: Referred<()>,
    pub bootstrap_script: bool,
    shell_expansion: bool,
    cloud_init_vars: bool,
    tokens: revocation::IssuedTokens,
}

impl Hosts {
    pub fn new(context: &Context, options: Options) -> Self {
        let Options { workloads, bootstrap_script, shell_expansion, cloud_init_vars, .. } = options;
        Self {
            context: context.clone(),
            client: context.client().clone(),
            workloads,
            machines: context.typed(""),
            pools: context.typed(""),
            clusters: context.typed(""),
            secrets: workload::secrets(context),
            infrastructure: Referred::new(context, |_| Ok(())),
            bootstrap_script,
            shell_expansion,
            cloud_init_vars,
            tokens: revocation::IssuedTokens::default(),
        }
    }

    /// What triggers these configs.
    pub fn triggers<S: Spec>(&self, configs: &Cache<S::Kind>) -> Triggers {
        Triggers::new()
            .owned(&self.secrets)
            .by(&self.secrets, of_secret::<S>(configs.clone()))
            .by(&self.clusters, of_cluster::<S>(configs.clone()))
            .by(&self.machines, |change| of_bootstrap::<S, _>(change, |machine| &machine.spec.bootstrap))
            .by(&self.pools, |change| of_bootstrap::<S, _>(change, |pool| &pool.spec.template.spec.bootstrap))
    }

    /// Removes the token of a config that is gone.
    pub fn forget<S: Spec>(&self, config: &Key) {
        self.tokens.revoke::<S::Kind>(config, &self.clusters, &self.machines, &self.workloads, &self.context);
    }
}

/// The config to which a Machine or MachinePool refers.
fn of_bootstrap<S: Spec, F>(change: &Change<F>, bootstrap: impl Fn(&F) -> &Bootstrap) -> Vec<Key> {
    let config = change.entry().and_then(|entry| bootstrap(&entry.fact).config_ref.as_ref());
    let config = config.filter(|config| config.is_a(&S::Kind::group(&()), &S::Kind::kind(&())));
    config.map(|config| Key::new(&*change.key.namespace, &*config.name)).into_iter().collect()
}

/// The configs of a Cluster, if something changed in it that matters to them.
fn of_cluster<S: Spec>(configs: Cache<S::Kind>) -> impl Fn(&Change<Cluster>) -> Vec<Key> {
    move |change| {
        if !change.differs(|cluster| ClusterFacts::from(&cluster.fact)) {
            return Vec::new();
        }
        labelled::<S>(&configs, &change.key.namespace, &change.key.name)
    }
}

/// The configs without data of a Cluster whose keys or kubeconfig changed, because they may wait for it, and the config
/// that has the name of the Secret.
fn of_secret<S: Spec>(configs: Cache<S::Kind>) -> impl Fn(&Change<SecretFact>) -> Vec<Key> {
    move |change| {
        let Key { namespace, name } = &change.key;
        let needed = |suffix: &str| {
            suffix == "kubeconfig" || k0s::names::KEY_PAIRS.iter().any(|pair| pair.0 == suffix)
        };
        let cluster = name.rsplit_once('-').filter(|(_, suffix)| needed(suffix));
        let mut keys = cluster.map_or_default(|(cluster, _)| without_data::<S>(&configs, namespace, cluster));
        keys.extend(configs.get(&change.key).map(|entry| entry.key()));
        keys
    }
}

/// The configs with the label of a Cluster.
fn labelled<S: Spec>(configs: &Cache<S::Kind>, namespace: &str, cluster: &str) -> Vec<Key> {
    let found = configs.list(namespace, &[(cluster_api::names::LABEL_CLUSTER_NAME, cluster)]);
    found.iter().map(|entry| entry.key()).collect()
}

/// The configs of a Cluster that have no data yet.
pub fn without_data<S: Spec>(configs: &Cache<S::Kind>, namespace: &str, cluster: &str) -> Vec<Key> {
    let waits = |config: &S::Kind| S::of(config).1.is_none_or(|status| status.data_secret_name.is_none());
    let mut keys = labelled::<S>(configs, namespace, cluster);
    keys.retain(|key| configs.get(key).is_some_and(|entry| waits(&entry.fact)));
    keys
}
