//! Everything that a decision looks at, and the reads that find it out.

use anyhow::Context as _;
use api::records::founder::RESTORES_FROM;
use api::records::{ADDRESSES, INIT_LOCK_KEY, JOINED_AT, TUNNEL_MANIFEST, init_lock, tunnel_secret};
use api::{K0sControllerConfig, K0sControllerConfigSpec};
use cluster_api::names::{LABEL_CLUSTER_NAME, ca_secret};
use cluster_api::{Machine, MachineAddress};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use reconcile::{Entry, Key, Reconcile};
use serde::{Deserialize, Serialize};
use workload::Reach;
use workload::keys::{CaState, check_ca};

use super::address;
use super::decide::{Start, before_reads, start};
use crate::host::observe::HostFacts;
use crate::host::{Hosts, token};

/// The facts of a reconcile. Those besides `host` are read only when data is needed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    /// Config, owner, Cluster and data.
    #[serde(flatten)]
    pub host: HostFacts<K0sControllerConfigSpec>,
    /// The other controllers of the Cluster.
    pub peers: Vec<Peer>,
    /// The Secrets with keys that the host needs and that are missing or incomplete.
    pub missing_keys: Vec<String>,
    /// The host needs the manifest of a tunnel client, which does not exist.
    #[serde(default)]
    pub lacks_tunnel: bool,
    /// The Secret from which this controller restores its cluster.
    pub restores_from: Option<String>,
    /// The Machine's control plane wants no key of a CA in its data.
    #[serde(default)]
    pub joins_without_keys: bool,
    /// The Machine in the init lock. Read only while the cluster is not initialized.
    pub lock: Option<String>,
    /// Whether the workload cluster answers. Read only for a join.
    pub workload: Option<Reach<()>>,
    /// The best address at which the join API answers.
    pub answering: Option<String>,
}

/// What matters of the Machine of another controller.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Peer {
    pub name: String,
    /// The name of its config, and so of the Secret with its data.
    pub config: Option<String>,
    pub deleting: bool,
    pub has_data: bool,
    /// The value of its annotation [`JOINED_AT`].
    pub joined_at: Option<String>,
    pub addresses: Vec<MachineAddress>,
}

impl Peer {
    /// `None` if the Machine is a worker.
    pub fn of(entry: &Entry<Machine>) -> Option<Self> {
        let machine = &entry.fact;
        let config = machine.spec.bootstrap.config_ref.as_ref();
        let config = config.filter(|config| config.is_a("bootstrap.cluster.x-k8s.io", "K0sControllerConfig"));
        (machine.is_control_plane() || config.is_some()).then(|| Self {
            name: entry.name().to_owned(),
            config: config.map(|config| config.name.clone()),
            deleting: entry.deleting(),
            has_data: machine.data_secret_name().is_some(),
            joined_at: entry.annotation(JOINED_AT).map(str::to_owned),
            addresses: match machine.addresses() {
                [] => entry
                    .annotation(ADDRESSES)
                    .and_then(|text| serde_json::from_str(text).ok())
                    .unwrap_or_default(),
                shown => shown.to_vec(),
            },
        })
    }

    /// Whether the controller has joined and not left.
    pub fn is_member(&self) -> bool {
        self.joined_at.as_deref().is_some_and(|at| at != api::records::LEFT)
    }
}

/// Every read of a reconcile.
pub async fn observe(hosts: &Hosts, reconcile: &Reconcile<K0sControllerConfig>) -> anyhow::Result<Observed> {
    let host = hosts.observe::<K0sControllerConfigSpec>(reconcile).await?;
    let mut observed = Observed {
        host,
        peers: Vec::new(),
        missing_keys: Vec::new(),
        lacks_tunnel: false,
        restores_from: None,
        joins_without_keys: false,
        lock: None,
        workload: None,
        answering: None,
    };
    let cluster = observed.host.cluster_key();
    // This also comes before the extension of a token, because a replacement may take long to start.
    if observed.host.owner.as_ref().is_some_and(|owner| !owner.deleting) {
        let all = hosts.machines.list(&cluster.namespace, &[(LABEL_CLUSTER_NAME, &cluster.name)]);
        let all: Vec<_> = all.iter().filter_map(|entry| Peer::of(entry)).collect();
        let dropped = address::dropped_api_servers(&all, &observed.host.config.spec.config);
        // An empty list would end the detour that the control plane needs while a controller leaves.
        if !dropped.is_empty() {
            hosts.workloads.fall_back_to(&cluster, &dropped).await?;
        }
    }
    let Ok(owner) = before_reads(&observed) else { return Ok(observed) };
    let machines = reconcile.list_here(&hosts.machines, &[(LABEL_CLUSTER_NAME, &cluster.name)]).await?;
    let own = machines.iter().find(|entry| entry.name() == owner.name);
    observed.peers =
        machines.iter().filter_map(|entry| Peer::of(entry)).filter(|peer| peer.name != owner.name).collect();
    observed.joins_without_keys =
        own.and_then(|it| it.annotation(api::records::CA_KEYS_IN_DATA)) == Some("false");
    observed.restores_from = own.and_then(|it| it.annotation(RESTORES_FROM)).map(str::to_owned);
    let start = start(&observed);
    hosts.observe_content(&mut observed.host).await?;
    observed.missing_keys =
        missing_keys(hosts, reconcile, &cluster.name, start, observed.joins_without_keys).await?;
    if observed.host.config.spec.config.tunnel().is_some() && !hosts.has_kept_tunnel(&cluster) {
        let secret = hosts.key_secret(reconcile, &tunnel_secret(&cluster.name)).await?;
        observed.lacks_tunnel = secret.is_none_or(|secret| !secret.digests.contains_key(TUNNEL_MANIFEST));
    }
    if start == Start::Initialize {
        observed.lock = lock(hosts, &cluster).await?;
        for peer in &mut observed.peers {
            // Cluster API copies the name of the Secret to the Machine only later.
            if let Some(name) = &peer.config {
                peer.has_data |= reconcile.get_here(&hosts.secrets, name).await?.is_some();
            }
        }
    } else if observed.missing_keys.is_empty() && observed.peers.iter().any(Peer::is_member) {
        let id = token::derived_id(&observed.host.config.uid, 0);
        observed.workload = Some(match hosts.workload(&observed.host).await? {
            Reach::Yes(workload) => workload.token(&id).await.map(drop),
            Reach::No(why) => Reach::No(why),
        });
        let ca = hosts.ca(&cluster).await?;
        observed.answering = workload::first_join_api(&address::candidates(&observed), &ca).await;
    }
    Ok(observed)
}

async fn missing_keys(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sControllerConfig>,
    cluster: &str,
    start: Start,
    joins_without_keys: bool,
) -> anyhow::Result<Vec<String>> {
    let mut missing = Vec::new();
    if start == Start::Join && !hosts.has_ca(reconcile, cluster).await? {
        missing.push(ca_secret(cluster, "ca"));
    }
    for (suffix, ..) in start.key_pairs(joins_without_keys) {
        let name = ca_secret(cluster, suffix);
        let found = hosts.key_secret(reconcile, &name).await?;
        if check_ca(&name, found.as_ref(), true) != CaState::Usable {
            missing.push(name);
        }
    }
    Ok(missing)
}

/// The lock is never read from a cache. One that names nobody still locks.
async fn lock(hosts: &Hosts, cluster: &Key) -> anyhow::Result<Option<String>> {
    let name = init_lock(&cluster.name);
    let api: Api<ConfigMap> = Api::namespaced(hosts.client.clone(), &cluster.namespace);
    let found = api.get_opt(&name).await.with_context(|| format!("cannot read ConfigMap {name}"))?;
    Ok(found.map(|lock| lock.data.unwrap_or_default().remove(INIT_LOCK_KEY).unwrap_or_default()))
}
