//! What to do about a RemoteMachine: the rules, in order. Start reading at [`decide`].

use std::time::Duration;

use api::PooledRemoteMachine;
use cluster_api::ValidationError;

use super::adoption::{self, Adoption};
use super::deletion::deletion;
use super::observe::{DataFacts, Observed};
use super::{host_keys, namesakes, pooled, retry, status};
use crate::failure::{Failure, Reason};
use crate::names::{CLEAN_UP, HOST_OWNER, RETRY_PROVISION};
use crate::tasks::{State, Task};

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Deletion: our finalizer is removed already, there is nothing left to do.
    Gone,
    /// Deletion: remove our finalizer.
    RemoveFinalizer {
        /// Why no clean-up is needed, or none is possible.
        why: String,
        /// Something of the bootstrap may be left on the host.
        dirty: bool,
    },
    /// Deletion: keep a pooled host out of its pool.
    MarkHostDirty {
        host: Box<PooledRemoteMachine>,
        /// The reason of its condition `Clean`.
        reason: cluster_api::Reason,
        /// What has happened.
        why: String,
    },
    /// Deletion: record whether a pooled host keeps what another provider's bootstrap has done.
    SetNotUndone {
        host: Box<PooledRemoteMachine>,
        /// The RemoteMachine of that bootstrap; `None` removes the record.
        by: Option<String>,
    },
    /// Deletion: record whether a pooled host has let this machine log in.
    SetLastFailure {
        host: Box<PooledRemoteMachine>,
        /// The value of the annotation; `None` removes it.
        time: Option<String>,
    },
    /// Deletion: the host may still be a member of etcd.
    WaitForControlPlane,
    /// Deletion: this deletion hook of the Machine may still need the host.
    WaitForHook(String),
    /// Deletion: record that a host of another namespace needs no further cleanup.
    EndLoan(Box<PooledRemoteMachine>),
    /// Deletion: end the reservation of a pooled host.
    ReleaseHost(Box<PooledRemoteMachine>),
    /// Deletion: stop the bootstrap.
    Cancel,
    /// Deletion: clean the host.
    CleanUp,
    /// Deletion: the host is being cleaned.
    CleaningUp {
        /// Why the attempt before this one failed.
        last: Option<Failure>,
    },
    /// Deletion: the clean-up has failed and is tried again later.
    CleanUpFailed {
        failure: Failure,
        /// Attempts so far.
        attempts: u32,
        /// When it is tried again.
        again: Duration,
    },
    /// No Machine owns it yet. Nothing is written.
    WaitForOwner,
    /// Add our finalizer.
    AddFinalizer,
    /// The host is bootstrapped.
    Settled,
    /// The bootstrap has just succeeded: write the provider ID.
    Report,
    /// The infrastructure of the Cluster is not provisioned.
    WaitForInfrastructure,
    /// The host runs k0s already.
    Adoption(Adoption),
    /// The Machine names no bootstrap data.
    WaitForData,
    /// The Machine of a controller is being deleted, so the bootstrap does not begin.
    WaitForDeletion,
    /// The pool has no free host.
    WaitForHost,
    /// Reserve a host of the pool.
    Reserve(Box<PooledRemoteMachine>),
    /// Copy the fields of the reserved host.
    Bind(Box<PooledRemoteMachine>),
    /// Write the address of the host to the status.
    PublishAddress,
    /// Something that the user provides is missing or wrong.
    Refuse(Failure),
    /// The user accepts another host key: remove the known one.
    ForgetHostKey,
    /// The user wants a failed bootstrap to be tried again now.
    RetryNow,
    /// Ask the host for its SSH host key.
    LearnHostKey,
    /// Write down the key that the host has shown.
    RecordHostKey {
        /// The host key's fingerprint (`SHA256:...`).
        fingerprint: String,
    },
    /// Log in without changing anything. A host that refuses the login will need no clean-up.
    LogIn,
    /// Write down what a clean-up will need, before anything is sent to the host.
    RecordCleanUp {
        /// The value of the annotation.
        facts: String,
    },
    /// Bootstrap the host.
    Provision,
    /// The host is being bootstrapped, or asked for its key or for a login.
    Working {
        /// Why the attempt before this one failed.
        last: Option<Failure>,
    },
    /// Work on the host has failed and is tried again later.
    Failed {
        failure: Failure,
        /// When it is tried again.
        again: Duration,
    },
}

/// The rules, in order:
///
/// Deletion (`deletion.rs`) needs less than the bootstrap, and comes first:
///
/// 1. Without our finalizer there is nothing to do.
/// 2. The finalizer is removed if the object was moved to another management cluster, if the host is clean, if the host
///    belongs to another machine, or if nothing was ever sent to it. A bootstrap in progress is stopped.
/// 3. A clean-up in progress is watched, unless it is to be skipped.
/// 4. The finalizer is removed if the spec or an annotation says that the host is not to be cleaned. A controller
///    is not cleaned while its control plane holds the Machine, and no host while another hook does.
/// 5. The host is cleaned. With `cleanUpPolicy: BestEffort` the finalizer is removed after the third failure, and at
///    once if the address or a key is missing. Otherwise the clean-up is repeated until it succeeds.
///    However it ends, a pooled host is released before the finalizer is removed, and stays out of its pool unless it
///    is clean.
///
/// Bootstrap (`bootstrap`):
///
/// 6. Without a Machine and its Cluster it waits and writes nothing (K-8).
/// 7. The finalizer comes before everything else.
/// 8. A host that is bootstrapped stays so: it is only asked for the last error of k0s, and only while its Machine is
///    not healthy (R-2, R-37, `service.rs`), and inspected before some updates in place (R-57, `survey.rs`). Its k0s is
///    restarted when its control plane asks for that (I-47, `restart.rs`).
/// 9. Work on the host that has succeeded is reported, and work in progress is watched, whatever else has changed.
/// 10. It waits for the infrastructure of the Cluster and for the bootstrap data, and reports what the user has to
///     correct. When the data exists, a host of the pool is reserved, and its fields are copied (`pooled.rs`). A
///     controller whose Machine is being deleted does not begin its bootstrap, and no host is contacted before its
///     address is in the status, or if another site has its provider ID.
///     A host that is to be adopted follows `adoption.rs` instead.
/// 11. A host key that the user does not trust any more is removed.
/// 12. After a failure it waits, unless something has changed or the user wants a retry.
/// 13. The host keys are recorded first, then what a clean-up will need, then the host is bootstrapped.
pub fn decide(observed: &Observed) -> Step {
    if observed.deleting() { deletion(observed) } else { bootstrap(observed) }
}

fn bootstrap(observed: &Observed) -> Step {
    let (Some(machine), Some(cluster)) = (&observed.machine, observed.cluster) else {
        let settled = observed.provisioned() && observed.has_finalizer();
        return if settled { Step::Settled } else { Step::WaitForOwner };
    };
    if !observed.has_finalizer() {
        return Step::AddFinalizer;
    }
    if observed.provisioned() {
        return Step::Settled;
    }
    match observed.task.as_ref().map(|task| (&task.state, task)) {
        Some((State::Provisioned { .. }, _)) => return Step::Report,
        Some((State::Running { .. }, task)) => return Step::Working { last: task.last.clone() },
        _ => {}
    }
    if machine.of_control_plane && machine.deleting && !observed.touched_host() {
        return Step::WaitForDeletion;
    }
    if !cluster.infrastructure_provisioned {
        return Step::WaitForInfrastructure;
    }
    if !observed.errors.is_empty() {
        let message = ValidationError::join(&observed.errors);
        return Step::Refuse(Failure::new(Reason::UnsupportedField, message));
    }
    if adoption::is_desired(observed) {
        return adoption::decide(observed, machine);
    }
    if machine.data_secret.is_none() {
        return Step::WaitForData;
    }
    if observed.waits_for_host() {
        return Step::WaitForHost;
    }
    let data = match observed.input.as_ref().and_then(|input| input.data.as_ref()) {
        None => return Step::WaitForData,
        Some(Err(failure)) => return Step::Refuse(failure.clone()),
        Some(Ok(data)) => data,
    };
    if let Some(step) = pooled::take_host(observed) {
        return step;
    }
    if let Some(failure) = missing_access(observed).or_else(|| namesakes::refusal(observed)) {
        return Step::Refuse(failure);
    }
    if host_keys::withdrawn(observed).is_some() {
        return Step::ForgetHostKey;
    }
    if !status::shows_address(&observed.remote) {
        return Step::PublishAddress;
    }
    work(observed, data)
}

/// Rules 12 and 13. Each step finds what the former one has recorded.
fn work(observed: &Observed, data: &DataFacts) -> Step {
    if let Some(step) = before_login(observed) {
        return step;
    }
    let digest = observed.input_digest();
    let facts = data.facts.text();
    let owner = observed.owner();
    if observed.annotation(CLEAN_UP) != Some(facts.as_str())
        || observed.annotation(HOST_OWNER) != Some(owner.mark())
    {
        return match &observed.task {
            Some(Task { state: State::LoggedIn, input, .. }) if *input == digest => {
                Step::RecordCleanUp { facts }
            }
            _ => Step::LogIn,
        };
    }
    Step::Provision
}

/// The pause after a failure, and the host keys.
pub(super) fn before_login(observed: &Observed) -> Option<Step> {
    let retry = observed.requested(RETRY_PROVISION);
    if retry && matches!(observed.task, Some(Task { state: State::Failed { .. }, .. })) {
        return Some(Step::RetryNow);
    }
    let digest = observed.input_digest();
    if let Some(Task { state: State::Failed { failure, at }, failures, input, .. }) = &observed.task
        && *input == digest
        && let Some(again) = retry::remaining(observed.now, *failures, *at)
    {
        return Some(Step::Failed { failure: failure.clone(), again: again.min(longest_wait(failure)) });
    }
    if host_keys::unknown(observed).is_some() {
        return Some(match &observed.task {
            Some(Task { state: State::Learned { fingerprint }, input, .. }) if *input == digest => {
                Step::RecordHostKey { fingerprint: fingerprint.clone() }
            }
            _ => Step::LearnHostKey,
        });
    }
    None
}

/// What is missing for a connection to the host.
pub(super) fn missing_access(observed: &Observed) -> Option<Failure> {
    if observed.remote.spec.desired_address().is_none() {
        return Some(Failure::new(
            Reason::MissingFields,
            "spec.address is not set; give the IP address or DNS name of the host",
        ));
    }
    let input = observed.input.as_ref()?;
    input.key.clone().err().or_else(|| input.host_keys.clone().err())
}

/// Some failures are repaired in a Secret, which is not watched. After them the Secret is read more often, and if it
/// has changed the next attempt starts at once.
pub(super) fn longest_wait(failure: &Failure) -> Duration {
    match failure.reason {
        Reason::AuthFailed | Reason::AdoptionRefused | Reason::HostKeyMismatch => retry::REQUEUE_AFTER,
        _ => Duration::MAX,
    }
}
