//! What the hosts of pools are doing. Only this file decides whether a host is free, and whose it is.

use std::collections::HashMap;
use std::fmt;

use api::pooled_remote_machine::RemoteMachineRef;
use api::{PooledRemoteMachine, RemoteMachine, RemoteMachineSpec};
use cluster_api::{Validate as _, ValidationError};
use kube::ResourceExt as _;
use reconcile::Key;
use serde::{Deserialize, Serialize};

use super::late::Pending;
use crate::names::{LAST_NAMESPACE, LOAN, MARK_CLEAN, MARK_REINSTALLED, NOT_CLEAN, POOLED_MACHINE, USED_BY};

/// Objects with the same endpoint mean the same host. Two sites can use the same addresses, so the jump host is part
/// of it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Endpoint {
    host: (String, u16),
    jump: Option<(String, u16)>,
}

impl Endpoint {
    pub(crate) fn of(spec: &RemoteMachineSpec) -> Option<Self> {
        let server = |spec: &RemoteMachineSpec| {
            Some((
                spec.desired_address()?.trim_matches(['[', ']']).to_ascii_lowercase(),
                spec.effective_port(),
            ))
        };
        Some(Self { host: server(spec)?, jump: spec.jump_spec().as_ref().and_then(server) })
    }

    /// Whether the other one has the same address and port, and so the same provider ID, in another site.
    pub(crate) fn is_namesake(&self, other: &Self) -> bool {
        self.host == other.host && self.jump != other.jump
    }

    pub(crate) fn of_host(host: &PooledRemoteMachine) -> Option<Self> {
        Self::of(&host.spec.machine.to_spec())
    }
}

/// What a host is doing. If several of these are true, the first one counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostState {
    /// The host is reserved for the RemoteMachine with this name.
    Reserved(String),
    /// The host is not known to be clean.
    NotClean,
    /// The host's spec has these errors.
    Invalid(String),
    /// The RemoteMachine with this name has its address, but no reservation.
    InUse(String),
    /// The host was restored or moved, and the RemoteMachine with this name has not followed yet.
    Awaits(String),
    /// The PooledRemoteMachine with this name stands for the same host.
    Duplicate(String),
    /// The host's PooledRemoteMachine is being deleted.
    Deleting,
    /// The host's PooledRemoteMachine is paused.
    Paused,
    /// The host is free, but the RemoteMachine with this name has its provider ID in the Cluster that asks.
    SameProviderId(String),
    /// The host is clean, but this other namespace has been root on it.
    Used(String),
    /// The host can be reserved.
    Free,
}

/// The rest of a sentence that begins with the host.
impl fmt::Display for HostState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reserved(name) => write!(f, "is reserved for RemoteMachine {name}"),
            Self::NotClean => {
                write!(f, "is not clean (clean it, then set annotation {MARK_CLEAN}: \"true\")")
            }
            Self::Invalid(errors) => write!(f, "has an invalid spec ({errors})"),
            Self::InUse(user) => write!(f, "is in use by RemoteMachine {user}"),
            Self::Awaits(name) => write!(
                f,
                "was in use by RemoteMachine {name} before a restore or move (restore that too, or clean the host and set annotation {MARK_CLEAN}: \"true\")"
            ),
            Self::Duplicate(name) => write!(f, "has the same address and port as PooledRemoteMachine {name}"),
            Self::Deleting => f.write_str("is being deleted"),
            Self::Paused => f.write_str("is paused"),
            Self::SameProviderId(name) => write!(f, "would get the provider ID of RemoteMachine {name}"),
            Self::Used(namespace) => write!(
                f,
                "was used by namespace {namespace} (reinstall it, then set annotation {MARK_REINSTALLED}: \"true\")"
            ),
            Self::Free => f.write_str("is free"),
        }
    }
}

/// Which objects name which endpoints.
pub(crate) struct Inventory<'a> {
    hosts: HashMap<Endpoint, &'a PooledRemoteMachine>,
    remotes: HashMap<Endpoint, &'a RemoteMachine>,
}

impl<'a> Inventory<'a> {
    /// The objects are those of one namespace, so that nobody can block the pool of another one by naming its
    /// addresses. They are sorted by name, and the first object with an endpoint counts. A host that another
    /// namespace has had comes before all others, or a second object would offer it as new.
    pub(crate) fn new(hosts: &[&'a PooledRemoteMachine], remotes: &[&'a RemoteMachine]) -> Self {
        let lent = hosts.iter().rev().filter(|host| borrower(host).is_some());
        Self {
            hosts: hosts
                .iter()
                .rev()
                .chain(lent)
                .filter_map(|&host| Some((Endpoint::of_host(host)?, host)))
                .collect(),
            remotes: remotes.iter().rev().filter_map(|&one| Some((Endpoint::of(&one.spec)?, one))).collect(),
        }
    }

    pub(crate) fn state(&self, host: &PooledRemoteMachine) -> HostState {
        if is_reserved(host) {
            let prefix = borrower(host).map_or_default(|namespace| format!("{namespace}/"));
            return HostState::Reserved(reservation(host).map_or_default(|to| prefix + &to.name));
        }
        // Until the mark has been acted on, the host has its former host key.
        if is_dirty(host) || is_marked(host, MARK_REINSTALLED) {
            return HostState::NotClean;
        }
        let errors = host.errors();
        let Some(endpoint) = Endpoint::of_host(host).filter(|_| errors.is_empty()) else {
            return HostState::Invalid(ValidationError::join(&errors));
        };
        // This also protects a host whose status was lost, or whose object was deleted and created again.
        if let Some(user) = self.remotes.get(&endpoint) {
            return HostState::InUse(user.name_any());
        }
        if let Some(name) = awaited(host) {
            return HostState::Awaits(name.to_owned());
        }
        if let Some(loan) = Pending::of_loan(host) {
            return HostState::Awaits(loan.remote_machine().to_string());
        }
        match self.hosts.get(&endpoint) {
            Some(first) if first.metadata.name != host.metadata.name => {
                HostState::Duplicate(first.name_any())
            }
            _ if host.metadata.deletion_timestamp.is_some() => HostState::Deleting,
            _ if cluster_api::is_paused(None, &host.metadata) => HostState::Paused,
            _ => borrower(host).map_or(HostState::Free, |namespace| HostState::Used(namespace.to_owned())),
        }
    }
}

/// The RemoteMachine that used the host when its object was saved, if this object is the copy.
pub(super) fn awaited(host: &PooledRemoteMachine) -> Option<&str> {
    let (name, uid) = host.annotations().get(USED_BY)?.split_once('/')?;
    (uid != host.metadata.uid.as_deref().unwrap_or_default()).then_some(name)
}

/// Stands for the pool's own namespace, whose name a restore can change.
const OWN: &str = "(own)";

/// The namespace that was last root on the host.
pub(crate) fn last_namespace(host: &PooledRemoteMachine) -> Option<&str> {
    let own = host.annotations().contains_key(USED_BY).then_some(OWN);
    host.annotations().get(LAST_NAMESPACE).map(String::as_str).or(own)
}

/// The other namespace for which the host is reserved, or else which has used it last.
pub(crate) fn borrower(host: &PooledRemoteMachine) -> Option<&str> {
    let user = reservation(host).map(|to| to.namespace.as_str()).or_else(|| last_namespace(host));
    user.filter(|it| !matches!(*it, "" | OWN) && Some(*it) != host.metadata.namespace.as_deref())
}

/// The RemoteMachine of another namespace that has the host.
pub(super) fn borrowing_machine(host: &PooledRemoteMachine) -> Option<Key> {
    let reserved = reservation(host).map(|to| Key::new(&to.namespace, &to.name));
    borrower(host).and(reserved.or_else(|| Some(Pending::of_loan(host)?.remote_machine())))
}

/// The namespace of a RemoteMachine's pool, if that is not its own.
pub(crate) fn lender(remote: &RemoteMachine) -> Option<&str> {
    remote.spec.pool_namespace.as_deref().filter(|it| Some(*it) != remote.metadata.namespace.as_deref())
}

/// Whether the user has set this annotation to `true`.
pub(super) fn is_marked(host: &PooledRemoteMachine, annotation: &str) -> bool {
    host.annotations().get(annotation).is_some_and(|value| value == "true")
}

pub(crate) fn is_dirty(host: &PooledRemoteMachine) -> bool {
    host.annotations().contains_key(NOT_CLEAN)
}

pub(crate) fn is_lent(host: &PooledRemoteMachine) -> bool {
    host.annotations().contains_key(LOAN)
}

pub(crate) fn is_reserved(host: &PooledRemoteMachine) -> bool {
    host.status.as_ref().is_some_and(|status| status.reserved == Some(true))
}

/// For whom a host is reserved.
pub(crate) fn reservation(host: &PooledRemoteMachine) -> Option<&RemoteMachineRef> {
    host.status.as_ref()?.machine_ref.as_ref().filter(|_| is_reserved(host))
}

/// The Go implementation has written no uid.
pub(crate) fn is_reserved_for(host: &PooledRemoteMachine, remote: &RemoteMachine) -> bool {
    let metadata = &remote.metadata;
    reservation(host).is_some_and(|to| {
        metadata.name.as_ref() == Some(&to.name)
            && metadata.namespace.as_ref() == Some(&to.namespace)
            && (to.uid.is_none() || to.uid == metadata.uid)
    })
}

/// Whether a RemoteMachine has got its address from a pool. Those of the Go implementation have no annotation.
pub(crate) fn is_bound(remote: &RemoteMachine) -> bool {
    let has_provider_id = remote.spec.provider_id.as_deref().is_some_and(|id| !id.is_empty());
    remote.annotations().contains_key(POOLED_MACHINE)
        || (remote.spec.desired_pool().is_some() && has_provider_id)
}

/// Whether a RemoteMachine has taken this host, whatever the status of either says.
pub(crate) fn is_bound_to(host: &PooledRemoteMachine, remote: &RemoteMachine) -> bool {
    if remote.metadata.namespace != host.metadata.namespace {
        // Another namespace can write any address into its objects, so only the host's own record counts.
        return Pending::of_loan(host).is_some_and(|loan| loan.is_owed_by(remote));
    }
    is_bound(remote) && is_same_host(host, remote) && !is_lent(host)
}

pub(crate) fn is_same_host(host: &PooledRemoteMachine, remote: &RemoteMachine) -> bool {
    // A jump host that moves is edited in the two objects one after the other.
    let is_named = remote.annotations().get(POOLED_MACHINE) == host.metadata.name.as_ref();
    let both = Endpoint::of(&remote.spec).zip(Endpoint::of_host(host));
    both.is_some_and(|(one, other)| one == other || (is_named && one.is_namesake(&other)))
}

/// Whether a RemoteMachine for which this host is reserved uses another one. That happens if it has reserved a second
/// host while its cache did not show the first reservation.
pub(crate) fn is_surplus(host: &PooledRemoteMachine, remote: &RemoteMachine) -> bool {
    let binding = remote.annotations().get(POOLED_MACHINE);
    binding.is_some()
        && binding != host.metadata.name.as_ref()
        && !is_same_host(host, remote)
        && !is_lent(host)
}
