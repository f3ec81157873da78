//! Which hosts of a pool another namespace may take.

use std::cmp::Reverse;
use std::sync::Arc;

use api::pool_grant::UsedHosts;
use api::remote_machine::RemoteMachineTemplate;
use api::{PoolGrant, PooledRemoteMachine};
use kube::ResourceExt as _;
use reconcile::{Cache, Context, Effect, Entry, Guard, Key, ObjectId, OptionalKind, Served, Triggers};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::facts;
use super::inventory::{HostState, Inventory, last_namespace, reservation};
use crate::names::{CLAIMS, NOT_UNDONE};

/// The grant that applies to this pool and namespace. `grants` are those of the pool's namespace, sorted by name.
fn find<'a>(grants: &[&'a PoolGrant], pool: &str, namespace: &str) -> Option<&'a PoolGrant> {
    let all = grants.iter().copied().filter(|it| it.spec.pool == pool && it.spec.namespace == namespace);
    all.min_by_key(|it| Reverse(it.spec.limit))
}

/// Why a namespace gets no host. It learns nothing else about the pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Denial {
    NoGrant,
    /// The namespace has as many hosts as this limit allows; `unused` of them are not reserved.
    AtLimit {
        limit: usize,
        unused: usize,
    },
    NoFreeHost,
}

/// The hosts from which a namespace may choose.
pub(crate) struct Offer<'a> {
    pub(crate) hosts: Vec<&'a PooledRemoteMachine>,
    grant: &'a PoolGrant,
    claimed: Vec<&'a PooledRemoteMachine>,
}

/// A host's version guards its reservation, but not the limit, because two RemoteMachines may reserve different hosts at
/// once. So each first adds a claim to the grant, guarded by the grant's version. A claim counts towards the limit for as
/// long as the host has the version that it names, since until then the reservation may still succeed. Any RemoteMachine of
/// the namespace may complete it, so a crash leaves nothing stuck.
///
/// The grants must have been read before the hosts.
pub(crate) fn offer<'a>(
    (pool, namespace): (&str, &str),
    grants: &[&'a PoolGrant],
    hosts: &[&'a PooledRemoteMachine],
    inventory: &Inventory<'_>,
) -> Result<Offer<'a>, Denial> {
    let grant = find(grants, pool, namespace).ok_or(Denial::NoGrant)?;
    let passes_on = |namespace| {
        find(grants, pool, namespace).is_some_and(|it| it.spec.used_hosts == Some(UsedHosts::PassOn))
    };
    let claims = grant.annotations().get(CLAIMS).map_or("", String::as_str);
    let (mut reserved, mut unused) = (0, 0);
    let (mut counted, mut further, mut claimed) = (Vec::new(), Vec::new(), Vec::new());
    for &host in hosts.iter().filter(|host| host.spec.pool == pool) {
        let last = last_namespace(host);
        let is_own = last == Some(namespace);
        match inventory.state(host) {
            HostState::Reserved(_) => {
                reserved += usize::from(reservation(host).is_some_and(|to| to.namespace == namespace));
            }
            HostState::Free | HostState::Used(_) => {
                // The kubelet of another provider's bootstrap may still run there.
                let is_undone = !host.annotations().contains_key(NOT_UNDONE);
                let can_pass = is_undone && last.is_none_or(|last| passes_on(last) && passes_on(namespace));
                if !is_own && !can_pass {
                    continue;
                }
                let is_claimed = claims.split(' ').any(|it| it == claim(host));
                claimed.extend(is_claimed.then_some(host));
                if is_claimed || is_own { &mut counted } else { &mut further }.push(host);
            }
            // Otherwise one team could spoil all hosts, one after the other.
            HostState::NotClean | HostState::Awaits(_) => {
                unused += usize::from(is_own && !cluster_api::is_paused(None, &host.metadata));
            }
            _ => {}
        }
    }
    let limit = usize::try_from(grant.spec.limit).unwrap_or_default();
    let has_room = reserved + unused + counted.len() < limit;
    if has_room {
        counted.extend(further);
    }
    if reserved >= limit || (counted.is_empty() && !has_room) {
        return Err(Denial::AtLimit { limit, unused });
    }
    Ok(Offer { hosts: counted, grant, claimed })
}

fn claim(host: &PooledRemoteMachine) -> String {
    format!("{}@{}", host.name_any(), host.metadata.resource_version.as_deref().unwrap_or_default())
}

impl Offer<'_> {
    /// The grant as it must be before this host is reserved.
    pub(crate) fn claim(&self, host: &PooledRemoteMachine) -> PoolGrant {
        let mut claims: Vec<_> = self.claimed.iter().copied().chain([host]).map(claim).collect();
        claims.sort();
        claims.dedup();
        let mut grant = self.grant.clone();
        grant.annotations_mut().insert(CLAIMS.to_owned(), claims.join(" "));
        grant
    }
}

pub(crate) fn write_claims<A>(grant: &PoolGrant) -> Effect<A> {
    Effect::Patch {
        what: ObjectId::of::<PoolGrant>(&grant.namespace().unwrap_or_default(), &grant.name_any()),
        guard: Guard::Version(grant.resource_version().unwrap_or_default()),
        patch: json!({"metadata": {"annotations": {CLAIMS: grant.annotations().get(CLAIMS)}}}),
    }
}

/// The watch of PoolGrants. Their CRD is missing after an upgrade of the image alone, which must not stop other pools.
#[derive(Clone)]
pub(crate) struct Grants(pub(crate) Arc<OptionalKind<PoolGrant>>);

impl Grants {
    pub(crate) fn watch(context: &Context) -> Self {
        let kind = ("infrastructure.cluster.x-k8s.io", "PoolGrant", "poolgrants");
        Self(Arc::new(OptionalKind::watch(context, kind, "", reconcile::typed)))
    }

    pub(crate) async fn cache(&self) -> Option<Cache<PoolGrant>> {
        let Served::Yes(cache) = self.0.listed().await else { return None };
        Some(cache)
    }

    /// The hosts of a template's pool. A pool of another namespace has none without a grant.
    pub(crate) async fn hosts_of(
        &self,
        template: &RemoteMachineTemplate,
        hosts: &Cache<PooledRemoteMachine>,
    ) -> Vec<Arc<Entry<PooledRemoteMachine>>> {
        let Some(spec) = &template.spec.template.spec else { return Vec::new() };
        let own = template.namespace().unwrap_or_default();
        let namespace = spec.pool_namespace.as_deref().unwrap_or(&own);
        if namespace != own {
            let grants = self.cache().await.map_or_default(|it| it.list(namespace, &[]));
            if find(&facts(&grants), &spec.pool, &own).is_none() {
                return Vec::new();
            }
        }
        hosts.list(namespace, &[]).into_iter().filter(|host| host.fact.spec.pool == spec.pool).collect()
    }

    /// Adds triggers for what [`Self::hosts_of`] reads: all objects of the namespaces whose grant has come or gone, and of
    /// those that can see a host whose spec has changed.
    pub(crate) fn trigger<P: Clone + Send + Sync + 'static>(
        &self,
        triggers: Triggers,
        hosts: &Cache<PooledRemoteMachine>,
        primary: &Cache<P>,
    ) -> Triggers {
        let (grants, all, of_namespaces) = (self.0.clone(), primary.clone(), primary.clone());
        let keys = move |namespaces: Vec<String>| -> Vec<Key> {
            namespaces.iter().flat_map(|it| of_namespaces.list(it, &[])).map(|it| it.key()).collect()
        };
        let of_grant = keys.clone();
        let triggers = triggers.optional(
            &self.0,
            move |change| {
                let matters = change.differs(|it| it.fact.spec.clone());
                of_grant(
                    super::versions(change).filter(|_| matters).map(|it| it.spec.namespace.clone()).collect(),
                )
            },
            move || all.all().iter().map(|entry| entry.key()).collect(),
        );
        triggers.by(hosts, move |change| {
            if !change.differs(|host| host.fact.spec.clone()) {
                return Vec::new();
            }
            let mut namespaces = vec![change.key.namespace.clone()];
            if let Served::Yes(grants) = grants.now() {
                namespaces.extend(
                    grants.list(&change.key.namespace, &[]).iter().map(|it| it.fact.spec.namespace.clone()),
                );
            }
            keys(namespaces)
        })
    }
}
