//! What a reconcile looks at.

use anyhow::Context as _;
use api::{PooledRemoteMachine, RemoteMachine};
use reconcile::Reconcile;

use super::inventory::{HostState, Inventory, borrowing_machine, is_bound_to, is_reserved_for, is_same_host};
use super::late::ObservedHost;
use super::{Pools, facts};

/// Everything that a decision looks at.
#[derive(Clone, Debug, PartialEq)]
pub struct Observed {
    pub host: PooledRemoteMachine,
    /// What it is doing.
    pub state: HostState,
    /// The RemoteMachine for which it is reserved, if that exists.
    pub holder: Option<RemoteMachine>,
    /// The RemoteMachine that has taken the host, with or without a reservation.
    pub user: Option<RemoteMachine>,
}

impl Observed {
    /// What follows for a host from the hosts and the RemoteMachines of its namespace, and from its borrower's.
    pub fn of(
        host: &PooledRemoteMachine,
        hosts: &[&PooledRemoteMachine],
        remotes: &[&RemoteMachine],
    ) -> Self {
        let is_here = |remote: &&RemoteMachine| remote.metadata.namespace == host.metadata.namespace;
        let here: Vec<_> = remotes.iter().copied().filter(is_here).collect();
        Self {
            host: host.clone(),
            state: Inventory::new(hosts, &here).state(host),
            holder: remotes.iter().copied().find(|remote| is_reserved_for(host, remote)).cloned(),
            user: remotes.iter().copied().find(|remote| is_bound_to(host, remote)).cloned(),
        }
    }
}

pub(super) async fn observe(
    controller: &Pools,
    reconcile: &Reconcile<PooledRemoteMachine>,
) -> anyhow::Result<ObservedHost> {
    let namespace = &reconcile.key.namespace;
    let mut remotes = reconcile.list_here(&controller.remotes, &[]).await?;
    // Other hosts affect only conditions, so they are never read live.
    let hosts = controller.hosts.list(namespace, &[]);
    let host = &reconcile.object;
    let is_used = remotes.iter().any(|it| is_same_host(host, &it.fact));
    let mut unwatched = None;
    if let Some(key) = borrowing_machine(host) {
        remotes.extend(
            if controller.namespaces.is_empty() || controller.namespaces.contains(&key.namespace) {
                reconcile.get(&controller.remotes, &key).await?
            } else {
                // The cache would say that the RemoteMachine is gone, and each live read that it is not.
                let why =
                    format!("this manager does not watch namespace {}; add it to --namespace", key.namespace);
                unwatched = Some(why.clone());
                controller.remotes.get_live(&key).await.context(why)?
            },
        );
    }
    Ok(ObservedHost {
        pool: Observed::of(host, &facts(&hosts), &facts(&remotes)),
        is_used,
        unwatched,
        task: controller.tasks.of(&reconcile.key, host.metadata.uid.as_deref().unwrap_or_default()),
        now: reconcile.now,
    })
}
