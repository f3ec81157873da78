//! The clients of all workload clusters. They are made when they are needed, and closed when they are not used for a
//! while.

mod detour;

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use k0s::Controllers;
use k8s_openapi::ByteString;
use reconcile::{Cache, Context, Key, clock};
use tokio::sync::mpsc::UnboundedSender;

use crate::access::{Access, Checks};
use crate::cluster::WorkloadCluster;
use crate::connect;
use crate::controllers::{self, Watched};
use crate::follow::Watches;
use crate::hosting_places::HostingPlaces;
use crate::nodes::Nodes;
use crate::reach::Reach;
use crate::secrets::{SecretFact, digest, secrets};
use crate::way::{self, Way};

/// A connection that was not used for this long is closed (H-22).
const UNUSED: Duration = Duration::from_mins(1);
/// The client of a workload cluster that does not answer is kept for this long, because it remembers that.
const UNUSED_SLOW: Duration = Duration::from_mins(10);
/// At most so many connections are kept just in case. Each takes some 70 KiB, which the allocator does not give back, and
/// a thousand clusters may be asked within a minute.
const MOST_IDLE: usize = 16;

/// The workload clusters of this management cluster. Clones share everything.
#[derive(Clone)]
pub struct WorkloadClusters(Arc<Inner>);

struct Inner {
    context: Context,
    secrets: Cache<SecretFact>,
    inside: bool,
    checks: OnceLock<Checks>,
    open: Mutex<Open>,
    nodes: Watches<Nodes>,
    controllers: Watches<Watched>,
    hosting_places: HostingPlaces,
}

#[derive(Default)]
struct Open {
    by_cluster: HashMap<Key, Opened>,
    swept: bool,
}

struct Opened {
    kubeconfig: String,
    way: Way,
    workload: WorkloadCluster,
}

impl fmt::Debug for WorkloadClusters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "WorkloadClusters({} open, {} watched)",
            self.open().by_cluster.len(),
            self.0.nodes.count() + self.0.controllers.count()
        )
    }
}

impl WorkloadClusters {
    /// The workload clusters of the management cluster of this context. `inside`: this process runs in a pod there, so
    /// it can reach Services by name.
    pub fn new(context: &Context, inside: bool) -> Self {
        Self(Arc::new(Inner {
            context: context.clone(),
            secrets: secrets(context),
            inside,
            checks: OnceLock::new(),
            open: Mutex::default(),
            nodes: Watches::default(),
            controllers: Watches::default(),
            hosting_places: HostingPlaces::default(),
        }))
    }

    /// The hosting clusters of their control planes.
    pub fn hosting_places(&self) -> &HostingPlaces {
        &self.0.hosting_places
    }

    /// The workload cluster of a Cluster, by its Secret `<cluster>-kubeconfig`. `hosted`: its control plane runs in
    /// pods of this management cluster, and is reached by its Service.
    ///
    /// This sends no request to the workload cluster. It sends none to the management cluster either while a client is
    /// open, the Secret has not changed and the workload cluster answers. After a failure the Service is looked up
    /// again, because it has another name if its type was changed. An error comes from the management cluster.
    pub async fn of(&self, cluster: &Key, hosted: bool) -> anyhow::Result<Reach<WorkloadCluster>> {
        let by_service = hosted && self.0.inside;
        if let Some(digest) = self.kubeconfig_digest(cluster)
            && let Some(workload) = self.opened(cluster, &digest)
            && !((by_service || self.is_on_detour(cluster)) && workload.was_lost())
        {
            return Ok(Reach::Yes(workload));
        }
        let kubeconfig = match self.read_kubeconfig(cluster).await? {
            Reach::Yes(kubeconfig) => kubeconfig,
            Reach::No(why) => return Ok(Reach::No(why)),
        };
        let way =
            if by_service { way::of_hosted(self.0.context.client(), cluster).await? } else { Way::AsWritten };
        Ok(self.open_with(cluster, &kubeconfig, way).await)
    }

    /// Turns on health checks, for all clones. Only the first call counts.
    #[must_use]
    pub fn with_checks(self, checks: Checks) -> Self {
        self.0.checks.get_or_init(|| checks);
        self
    }

    /// What is checked regularly.
    pub fn checks(&self) -> Checks {
        self.0.checks.get().copied().unwrap_or_default()
    }

    /// Whether this process can reach the Services and pods of the management cluster.
    pub fn is_inside(&self) -> bool {
        self.0.inside
    }

    /// The credentials for a cluster. This sends no request while `former` has those of the present kubeconfig.
    pub async fn access(&self, cluster: &Key, former: Option<Access>) -> Option<Access> {
        let digest = self.kubeconfig_digest(cluster)?;
        if let Some(former) = former.filter(|former| former.digest == digest) {
            return Some(former);
        }
        let kubeconfig = self.read_kubeconfig(cluster).await.ok()?.required().ok()?;
        Some(Access::new(digest, &kubeconfig, self.0.context.fence()).await)
    }

    fn kubeconfig_secret(&self, cluster: &Key) -> Key {
        let name = match crate::kept_tunnel(&self.0.secrets, cluster) {
            Some(tunnel) if tunnel.for_managers => tunnel.kubeconfig_secret(&cluster.name),
            _ => format!("{}-kubeconfig", cluster.name),
        };
        Key::new(&*cluster.namespace, name)
    }

    fn kubeconfig_digest(&self, cluster: &Key) -> Option<String> {
        self.0.secrets.get(&self.kubeconfig_secret(cluster))?.fact.digests.get("value").map(str::to_owned)
    }

    async fn read_kubeconfig(&self, cluster: &Key) -> anyhow::Result<Reach<Vec<u8>>> {
        let secret = self.kubeconfig_secret(cluster);
        let found = reconcile::read_secret(self.0.context.client(), &secret.namespace, &secret.name).await?;
        let Some(found) = found else {
            return Ok(Reach::No(format!("Secret {secret} does not exist yet")));
        };
        // Cluster `a` with a tunnel has a Secret `a-proxy-kubeconfig` until it notices that there is a Cluster `a-proxy`.
        if let Some(other) = cluster_api::cluster_name_label(&found.metadata)
            && cluster.name.strip_prefix(other).is_some_and(|rest| rest.starts_with('-'))
        {
            return Ok(Reach::No(format!("Secret {secret} belongs to Cluster {other}")));
        }
        Ok(match found.data.and_then(|mut data| data.remove("value")) {
            Some(ByteString(kubeconfig)) => Reach::Yes(kubeconfig),
            None => Reach::No(format!("Secret {secret} has no key value")),
        })
    }

    /// The workload cluster of this kubeconfig, reached in this way.
    pub async fn open_with(&self, cluster: &Key, kubeconfig: &[u8], way: Way) -> Reach<WorkloadCluster> {
        let digest = digest(kubeconfig);
        if let Some(opened) = self.open().by_cluster.get(cluster)
            && (&opened.kubeconfig, &opened.way) == (&digest, &way)
        {
            return Reach::Yes(opened.workload.clone());
        }
        match connect::client(kubeconfig, &way, self.0.context.fence()).await {
            Ok(client) => {
                let workload = WorkloadCluster::new(cluster.clone(), client);
                self.keep(cluster, Opened { kubeconfig: digest, way, workload: workload.clone() });
                Reach::Yes(workload)
            }
            Err(error) => Reach::No(format!("the kubeconfig of cluster {cluster} cannot be used: {error}")),
        }
    }

    /// The Nodes of a workload cluster as last seen. `who` is sent to `wake` whenever they change, until
    /// [`WorkloadClusters::forget`]. If the workload cluster cannot be reached, it is tried again with back-off,
    /// and `who` is also sent when that changes.
    pub fn follow_nodes(
        &self,
        workload: &WorkloadCluster,
        who: &Key,
        wake: &UnboundedSender<Key>,
    ) -> Reach<Nodes> {
        let cluster = workload.cluster();
        match self.0.nodes.follow(&self.0.context, workload, who, wake) {
            Reach::Yes(Some(nodes)) => Reach::Yes(nodes),
            Reach::Yes(None) => Reach::No(format!("the nodes of cluster {cluster} have not been listed yet")),
            Reach::No(why) => Reach::No(why),
        }
    }

    /// The controllers of a workload cluster as last seen; `None` while the first lists are under way. `who` is sent to
    /// `wake` whenever the result changes, also if a lease is no longer renewed, until [`WorkloadClusters::forget`].
    pub fn follow_controllers(
        &self,
        workload: &WorkloadCluster,
        who: &Key,
        wake: &UnboundedSender<Key>,
    ) -> Reach<Option<Controllers>> {
        let observed = self.0.controllers.follow(&self.0.context, workload, who, wake);
        observed.map(|observed| observed.map(|observed| observed.controllers))
    }

    /// The controllers of a workload cluster, by quorum reads. Whether leases are being renewed is only known while
    /// somebody follows them.
    pub async fn read_controllers(&self, workload: &WorkloadCluster) -> Reach<Controllers> {
        Box::pin(controllers::read(workload, self.0.controllers.observed(workload))).await
    }

    /// `who` was deleted, so it waits for no cluster any more.
    pub fn forget(&self, who: &Key, wake: &UnboundedSender<Key>) {
        self.0.nodes.forget(who, wake);
        self.0.controllers.forget(who, wake);
    }

    fn opened(&self, cluster: &Key, digest: &str) -> Option<WorkloadCluster> {
        let open = self.open();
        open.by_cluster
            .get(cluster)
            .filter(|opened| opened.kubeconfig == digest)
            .map(|opened| opened.workload.clone())
    }

    fn keep(&self, cluster: &Key, opened: Opened) {
        let mut open = self.open();
        open.by_cluster.insert(cluster.clone(), opened);
        let idle =
            open.by_cluster.iter().filter(|(key, one)| one.workload.is_idle() && !self.is_watched(key));
        let mut idle: Vec<_> = idle.map(|(key, one)| (one.workload.unused_for(), key.clone())).collect();
        idle.sort();
        for (_, oldest) in idle.iter().skip(MOST_IDLE) {
            open.by_cluster.remove(oldest);
        }
        if !std::mem::replace(&mut open.swept, true) {
            self.0.context.spawn(self.clone().sweep());
        }
    }

    /// Closes unused connections, until none is open.
    async fn sweep(self) {
        let stop = self.0.context.stop().clone();
        while stop.run_until_cancelled(clock::sleep(UNUSED / 4)).await.is_some() {
            let mut open = self.open();
            open.by_cluster.retain(|cluster, opened| {
                let kept = if opened.workload.is_slow() { UNUSED_SLOW } else { UNUSED };
                opened.workload.unused_for() < kept || self.is_watched(cluster)
            });
            if open.by_cluster.is_empty() {
                open.swept = false;
                return;
            }
        }
    }

    fn is_watched(&self, cluster: &Key) -> bool {
        self.0.nodes.is_watched(cluster) || self.0.controllers.is_watched(cluster)
    }

    fn open(&self) -> std::sync::MutexGuard<'_, Open> {
        self.0.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
