//! A RemoteMachine whose pool is in another namespace.
//!
//! Its team can write every field, annotation and status of it. So the observation replaces all that says how to reach or
//! clean the host with what the PooledRemoteMachine says, and only a host that records the reservation counts. The rules
//! then need not know whose host it is.

use std::borrow::Cow;

use api::records::adoption::ADOPT;
use api::remote_machine::RemoteMachineSpec;
use api::{PooledRemoteMachine, RemoteMachine};
use cluster_api::ValidationError;
use cluster_api::names::ANNOTATION_DELETE_FOR_MOVE;
use kube::ResourceExt as _;
use reconcile::{Reads, Reconcile};

use super::RemoteMachines;
use super::observe::Observed;
use super::pooled::{self, PoolFacts};
use crate::failure::{Failure, Reason};
use crate::names::{
    ACCEPT_NEW_HOST_KEY, ACCEPT_NEW_JUMP_HOST_KEY, CLEAN_UP, FORCE_PROVISION, HOST_OWNER, JUMP_HOST_KEY,
    SSH_HOST_KEY,
};
use crate::pool::inventory::lender;
use crate::pool::late::Pending;
use crate::pool::{Denial, facts};
use crate::tasks::State;

const NOT_TRUSTED: [&str; 9] = [
    ACCEPT_NEW_HOST_KEY,
    ACCEPT_NEW_JUMP_HOST_KEY,
    ADOPT,
    ANNOTATION_DELETE_FOR_MOVE,
    CLEAN_UP,
    FORCE_PROVISION,
    HOST_OWNER,
    JUMP_HOST_KEY,
    SSH_HOST_KEY,
];

/// A pooled host in the form that a login needs. Its Secrets are those of the pool's namespace.
pub(crate) fn login_of(host: &PooledRemoteMachine) -> RemoteMachine {
    RemoteMachine { metadata: host.metadata.clone(), spec: host.spec.machine.to_spec(), status: None }
}

pub(super) async fn pool(
    controller: &RemoteMachines,
    reconcile: &Reconcile<RemoteMachine>,
    (lender, domain): (&str, Option<&str>),
) -> anyhow::Result<PoolFacts> {
    let mut hosts = controller.hosts.list(lender, &[]);
    let cache = controller.grants.cache().await;
    let mut grants = cache.as_ref().map_or_default(|it| it.list(lender, &[]));
    // A team can name any namespace, also one that this manager may not read.
    if reconcile.reads == Reads::Live && !hosts.is_empty() {
        if let Some(cache) = cache {
            grants = reconcile.list(&cache, lender, &[]).await?;
        }
        hosts = reconcile.list(&controller.hosts, lender, &[]).await?;
    }
    let [ours, theirs] =
        [reconcile.key.namespace.as_str(), lender].map(|it| controller.all_remotes.list(it, &[]));
    let (ours, theirs) = (facts(&ours), facts(&theirs));
    Ok(PoolFacts::with_grants(domain, &reconcile.object, &facts(&hosts), &ours, &theirs, &facts(&grants)))
}

impl Observed {
    /// Whether the pool is in another namespace.
    pub(super) fn is_guest(&self) -> bool {
        lender(&self.remote).is_some()
    }

    /// Where to log in, and with the Secrets of which namespace; `None` for a guest without a reservation.
    pub(super) fn login(&self) -> Option<Cow<'_, RemoteMachine>> {
        if !self.is_guest() {
            return Some(Cow::Borrowed(&self.remote));
        }
        let mut login = login_of(pooled::host(self)?);
        login.spec.timeouts.clone_from(&self.remote.spec.timeouts);
        Some(Cow::Owned(login))
    }

    /// Replaces what a guest says of its host with what the host says.
    pub fn distrust_guest(&mut self) {
        let Some(lender) = lender(&self.remote) else { return };
        let refusal = |path: &str, what: &str| {
            ValidationError::new(
                path,
                "",
                format!("cannot be used with a pool in namespace {lender}; {what}"),
            )
        };
        let job = self.remote.spec.provision_job.as_ref().map(|_| refusal("spec.provisionJob", "remove it"));
        let adoption = refusal("the adoption of a running host", "give the Machine a bootstrap config");
        let wants_adoption = self.requested(ADOPT);
        let host = pooled::host(self).cloned();
        let RemoteMachine { metadata, spec, status } = &mut self.remote;
        let own = std::mem::take(spec);
        let shown =
            RemoteMachineSpec { address: own.address, port: own.port, ..RemoteMachineSpec::default() };
        *spec = RemoteMachineSpec {
            pool: own.pool,
            pool_namespace: own.pool_namespace,
            provider_id: own.provider_id,
            timeouts: own.timeouts,
            clean_up_policy: own.clean_up_policy,
            ..host.as_ref().map_or(shown, |host| host.spec.machine.to_spec())
        };
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.retain(|key, _| !NOT_TRUSTED.contains(&key.as_str()));
        if let Some(host) = host {
            for key in [SSH_HOST_KEY, JUMP_HOST_KEY] {
                annotations.extend(host.annotations().get(key).map(|it| (key.to_owned(), it.clone())));
            }
            if let Some(loan) = Pending::of_loan(&host) {
                annotations.insert(CLEAN_UP.to_owned(), loan.facts.text());
                annotations.insert(HOST_OWNER.to_owned(), loan.owner);
                spec.working_dir = Some(loan.working_dir);
            } else if metadata.deletion_timestamp.is_none() {
                spec.provider_id = None;
                if let Some(status) = status {
                    status.initialization = None;
                }
            }
        }
        self.errors.extend(job);
        if wants_adoption || super::adoption::is_desired(self) {
            self.errors.push(adoption);
        }
    }

    /// Forgets the outcome of a cleanup with another input, which may have run on the team's own server.
    pub fn distrust_task(&mut self) {
        if self.is_guest() {
            let digest = self.input_digest();
            let is_outcome =
                |it: &State| matches!(it, State::Cleaned { .. } | State::K0sLeft | State::NotOurs { .. });
            self.task.take_if(|task| task.input != digest && is_outcome(&task.state));
        }
    }
}

/// Removes from the result of work on a lent host what its guest must not read.
pub(super) fn censor(result: &mut Result<State, Failure>, lender: &str) {
    match result {
        Err(failure) => for_guest(failure, lender),
        Ok(State::NotOurs { why, .. }) => "nothing on the host belongs to this RemoteMachine".clone_into(why),
        Ok(_) => {}
    }
}

/// The marks on a host name its former users.
fn for_guest(failure: &mut Failure, lender: &str) {
    let cause = match failure.reason {
        Reason::HostNotClean | Reason::HostBusy => "the host is busy, or has the remains of an earlier use",
        // Its remedy is an annotation that a guest cannot use.
        Reason::HostKeyMismatch => "the host or its jump host has another SSH host key than the known one",
        reason if Reason::OF_KEYS.contains(&reason) => &failure.message,
        _ => return,
    };
    failure.message = format!("{cause}; if this lasts, tell the owners of the pool in namespace {lender}");
}

pub(super) fn not_reserved() -> Failure {
    let message =
        "no host of the pool is reserved for this RemoteMachine; delete its Machine to get a new one";
    Failure::new(Reason::MissingFields, message)
}

/// Why there is no host, without a word about the pool's hosts or other users.
pub(super) fn no_host(remote: &RemoteMachine, denial: Denial) -> String {
    let (name, lender) = (remote.spec.desired_pool().unwrap_or_default(), lender(remote).unwrap_or_default());
    let (pool, own) =
        (format!("pool {name:?} of namespace {lender}"), remote.namespace().unwrap_or_default());
    match denial {
        Denial::NoGrant => format!("no PoolGrant lets namespace {own} use {pool}; ask its owners for one"),
        Denial::AtLimit { limit, unused: 0 } => format!(
            "namespace {own} has reached its limit of {limit} in {pool}; ask its owners for a higher limit"
        ),
        Denial::AtLimit { limit, unused } => format!(
            "namespace {own} has reached its limit of {limit} in {pool}, counting {unused} that it has not returned clean; \
             ask the owners of the pool to clean these"
        ),
        Denial::NoFreeHost => format!("{pool} has no free host for namespace {own}; ask its owners for one"),
    }
}
