//! A RemoteMachine and its pool: which host it takes, and how it gives the host back.

use api::reasons::pooled_remote_machine::clean;
use api::reasons::remote_machine::bootstrap_exec_succeeded as bootstrap;
use api::{PoolGrant, PooledRemoteMachine, RemoteMachine};
use cluster_api::names::LABEL_CONTROL_PLANE;
use kube::ResourceExt as _;
use serde::{Deserialize, Serialize};

use super::choice::choose;
use super::decide::Step;
use super::deletion::leaves_foreign_bootstrap;
use super::namesakes;
use super::observe::Observed;
use crate::failure::{Failure, Reason};
use crate::names::{CLEAN_UP, LAST_FAILURE, NOT_UNDONE, POOLED_MACHINE};
use crate::pool::inventory::{
    Endpoint, HostState, Inventory, is_bound, is_bound_to, is_dirty, is_lent, is_reserved, is_reserved_for,
    is_surplus, lender,
};
use crate::pool::{Denial, grants};
use crate::tasks::State;

/// What a RemoteMachine knows of pools.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PoolFacts {
    /// The hosts that are reserved for it, and the one that it uses if that is reserved for nobody. Usually there is one.
    pub own: Vec<PooledRemoteMachine>,
    /// While it needs a host: the free one that it would reserve.
    pub choice: Option<PooledRemoteMachine>,
    /// While it needs a host: the names of all hosts of its pool, and what they are doing.
    pub states: Vec<(String, HostState)>,
    /// While it needs a host of another namespace: the grant with the claim for `choice`, or why there is no choice.
    pub grant: Option<Result<PoolGrant, Denial>>,
}

impl PoolFacts {
    /// What follows for a RemoteMachine from the hosts and the RemoteMachines of its namespace. `domain` is the failure
    /// domain that its Machine asks for.
    pub fn of(
        domain: Option<&str>,
        remote: &RemoteMachine,
        hosts: &[&PooledRemoteMachine],
        remotes: &[&RemoteMachine],
    ) -> Self {
        Self::with_grants(domain, remote, hosts, remotes, remotes, &[])
    }

    /// Like `of`, for a pool in any namespace. Hosts, grants and `pool_remotes` are those of the pool's namespace.
    pub fn with_grants(
        domain: Option<&str>,
        remote: &RemoteMachine,
        hosts: &[&PooledRemoteMachine],
        remotes: &[&RemoteMachine],
        pool_remotes: &[&RemoteMachine],
        grants: &[&PoolGrant],
    ) -> Self {
        let mut own: Vec<_> = hosts.iter().copied().filter(|host| is_own(host, remote)).cloned().collect();
        if !own.is_empty() || !needs_host(remote) {
            own.sort_by_key(|host| !is_lent(host));
            return Self { own, ..Self::default() };
        }
        let namespace = remote.metadata.namespace.as_deref().unwrap_or_default();
        let inventory = Inventory::new(hosts, pool_remotes);
        let fellows = namesakes::in_cluster(remote, remotes);
        if lender(remote).is_some() {
            let pool = remote.spec.desired_pool().unwrap_or_default();
            let chosen = grants::offer((pool, namespace), grants, hosts, &inventory).and_then(|offer| {
                // A guest shows only address and port, which make the provider ID.
                let is_distinct = |host: &&PooledRemoteMachine| {
                    Endpoint::of_host(host)
                        .is_some_and(|it| fellows.iter().all(|(theirs, _)| !theirs.is_namesake(&it)))
                };
                let free = offer.hosts.iter().copied().filter(is_distinct).collect();
                let host = choose(remote, domain, free, hosts, remotes).ok_or(Denial::NoFreeHost)?;
                Ok((host.clone(), offer.claim(host)))
            });
            let choice = chosen.as_ref().ok().map(|(host, _)| host.clone());
            return Self { choice, grant: Some(chosen.map(|(_, grant)| grant)), ..Self::default() };
        }
        let (mut free, mut states) = (Vec::new(), Vec::new());
        for &host in hosts.iter().filter(|host| remote.spec.desired_pool() == Some(&host.spec.pool)) {
            let mut state = inventory.state(host);
            if state == HostState::Free
                && let Some(endpoint) = Endpoint::of_host(host)
            {
                match fellows.iter().find(|(theirs, _)| theirs.is_namesake(&endpoint)) {
                    Some((_, other)) => state = HostState::SameProviderId(other.name_any()),
                    None => free.push(host),
                }
            }
            states.push((host.name_any(), state));
        }
        let choice = choose(remote, domain, free, hosts, remotes).cloned();
        Self { own, choice, states, grant: None }
    }

    /// Whether there is a host that it has reserved or can reserve.
    pub(super) fn has_host(&self) -> bool {
        !self.own.is_empty() || self.choice.is_some()
    }
}

pub(super) fn is_controller(remote: &RemoteMachine) -> bool {
    remote.labels().contains_key(LABEL_CONTROL_PLANE)
}

/// Whether the RemoteMachine is a controller that waits for a host and is not paused.
pub(super) fn goes_first(remote: &RemoteMachine) -> bool {
    is_controller(remote)
        && needs_host(remote)
        && reason(remote, cluster_api::conditions::PAUSED)
            .is_none_or(|it| cluster_api::reason::NOT_PAUSED == it)
}

/// The stored reason of a condition.
fn reason<'a>(remote: &'a RemoteMachine, type_: &str) -> Option<&'a str> {
    Some(&remote.status.as_ref()?.conditions.iter().find(|condition| condition.type_ == type_)?.reason)
}

pub(super) fn is_own(host: &PooledRemoteMachine, remote: &RemoteMachine) -> bool {
    let is_here = host.metadata.namespace == remote.metadata.namespace;
    is_reserved_for(host, remote) || (is_here && !is_reserved(host) && is_bound_to(host, remote))
}

pub(super) fn uses_pool(remote: &RemoteMachine) -> bool {
    remote.spec.desired_pool().is_some() || is_bound(remote) || lender(remote).is_some()
}

/// One that has ever had a host never gets another.
pub(super) fn needs_host(remote: &RemoteMachine) -> bool {
    remote.spec.desired_pool().is_some()
        && remote.spec.desired_address().is_none()
        && !is_bound(remote)
        && !remote.annotations().contains_key(CLEAN_UP)
        && remote.metadata.deletion_timestamp.is_none()
}

/// The host that a RemoteMachine uses or is about to use.
pub(super) fn host(observed: &Observed) -> Option<&PooledRemoteMachine> {
    observed.pool.own.iter().find(|host| !is_surplus(host, &observed.remote))
}

/// The user's own cleanup. Commands that the pooled host got after its fields were copied count too.
pub(super) fn clean_up_commands(observed: &Observed) -> Option<&Vec<String>> {
    let own = observed.remote.spec.clean_up_commands.as_ref();
    own.or_else(|| host(observed)?.spec.machine.clean_up_commands.as_ref())
}

/// The next step towards a host of the pool; `None` if none is needed. The fields of a host are copied only when its
/// reservation has been observed, because a patch of a PooledRemoteMachine that has just been deleted does not fail.
pub(super) fn take_host(observed: &Observed) -> Option<Step> {
    let remote = &observed.remote;
    let pool = remote.spec.desired_pool()?;
    match (remote.spec.desired_address(), host(observed)) {
        (None, Some(host)) => Some(Step::Bind(Box::new(host.clone()))),
        // The observation of a guest has the address of its host already.
        (_, Some(host)) if observed.is_guest() && observed.annotation(POOLED_MACHINE).is_none() => {
            Some(Step::Bind(Box::new(host.clone())))
        }
        (None, None) => observed.pool.choice.clone().map(|host| Step::Reserve(Box::new(host))),
        (Some(address), None) if observed.annotation(POOLED_MACHINE).is_none() => {
            let message = format!(
                "spec.address: {address:?}: is not reserved for this RemoteMachine in pool {pool:?}; remove either spec.address or spec.pool"
            );
            Some(Step::Refuse(Failure::new(Reason::UnsupportedField, message)))
        }
        (Some(_), _) => None,
    }
}

/// What must be done before the finalizer is removed; `why` and `dirty` tell how the clean-up has ended. A host is
/// marked before it is released, so it is never free and dirty at the same time.
pub(super) fn return_host(observed: &Observed, why: &str, dirty: bool) -> Option<Step> {
    let remote = &observed.remote;
    let still_used = observed
        .task
        .as_ref()
        .is_some_and(|task| matches!(task.state, State::NotOurs { in_use: true, .. } | State::K0sLeft));
    let no_commands = clean_up_commands(observed).is_some_and(Vec::is_empty);
    let is_cleaned = (observed.task.as_ref())
        .is_some_and(|task| matches!(task.state, State::Cleaned { .. } | State::NotOurs { .. }));
    observed.pool.own.iter().find_map(|host| {
        // Whatever a guest asks for, only a cleanup ends a loan, and a host without one needs none.
        let dirty = if observed.is_guest() {
            is_lent(host) && (!is_cleaned || still_used)
        } else {
            dirty || still_used
        };
        if dirty && !is_dirty(host) && !is_surplus(host, remote) {
            return Some(Step::MarkHostDirty {
                host: Box::new(host.clone()),
                reason: if still_used || no_commands { clean::UNVERIFIED } else { clean::CLEAN_UP_FAILED },
                why: format!("RemoteMachine {} was deleted, but {why}", remote.name_any()),
            });
        }
        let by = not_undone_by(observed, host);
        if by.as_ref() != host.annotations().get(NOT_UNDONE) && !is_surplus(host, remote) {
            return Some(Step::SetNotUndone { host: Box::new(host.clone()), by });
        }
        let time = last_failure(observed, host);
        if time.as_ref() != host.annotations().get(LAST_FAILURE) && !is_surplus(host, remote) {
            return Some(Step::SetLastFailure { host: Box::new(host.clone()), time });
        }
        if is_lent(host) {
            return Some(Step::EndLoan(Box::new(host.clone())));
        }
        is_reserved(host).then(|| Step::ReleaseHost(Box::new(host.clone())))
    })
}

/// The value that the annotation `bootstrap-not-undone` of a host must have when its RemoteMachine is gone.
fn not_undone_by(observed: &Observed, host: &PooledRemoteMachine) -> Option<String> {
    let is_cleaned = observed.task.as_ref().is_some_and(|task| matches!(task.state, State::Cleaned { .. }));
    if leaves_foreign_bootstrap(observed) {
        Some(observed.remote.name_any())
    } else {
        host.annotations()
            .get(NOT_UNDONE)
            .filter(|_| !is_cleaned || clean_up_commands(observed).is_none())
            .cloned()
    }
}

/// The value that the annotation `last-failure` of a host must have when its RemoteMachine is gone.
fn last_failure(observed: &Observed, host: &PooledRemoteMachine) -> Option<String> {
    const NO_LOGIN: [cluster_api::Reason; 10] = [
        bootstrap::JOB_FAILED,
        bootstrap::CONNECT_FAILED,
        bootstrap::TIMEOUT,
        bootstrap::AUTH_FAILED,
        bootstrap::HOST_KEY_MISMATCH,
        bootstrap::HOST_KEYS_INVALID,
        bootstrap::PRIVILEGE_DENIED,
        bootstrap::SSH_KEY_MISSING,
        bootstrap::SSH_KEY_INVALID,
        // This replaces the others when the Machine of a controller is deleted before its host was touched.
        bootstrap::DELETING,
    ];
    let remote = &observed.remote;
    if observed.provisioned() {
        None
    } else if NO_LOGIN.iter().any(|one| Some(one.name) == reason(remote, bootstrap::TYPE)) {
        remote.metadata.deletion_timestamp.as_ref().map(|time| time.0.to_string())
    } else {
        host.annotations().get(LAST_FAILURE).cloned()
    }
}
