//! What users read: the conditions and the status.

use api::reasons::remote_machine::{
    bootstrap_exec_succeeded as bootstrap, deleting, host_key_verified, host_reserved, keys_usable, ready,
};
use api::remote_machine::{
    HostInfo, HostKeyPolicy, MachineInitialization, RemoteMachine, RemoteMachineStatus, RunStatus,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt as _;
use reconcile::{Condition, ConditionStatus};

use super::decide::Step;
use super::observe::Observed;
use super::{addresses, adoption, pooled};
use crate::failure::{Failure, Reason};
use crate::hop::Hop;
use crate::names::{CLEAN_UP, SKIP_CLEAN_UP, SSH_HOST_KEY};
use crate::pool::HostState;
use crate::tasks::{State, Task, Work};

/// A pool may have hundreds of hosts, but a message should remain readable.
const HOSTS_SHOWN: usize = 10;

/// All conditions, in the order shown.
pub(super) fn conditions(observed: &Observed, step: &Step) -> Vec<Condition> {
    let bootstrap = bootstrap(observed, step);
    let deleting = deleting(step);
    let issues: Vec<String> = [(&bootstrap, ConditionStatus::True), (&deleting, ConditionStatus::False)]
        .into_iter()
        .filter(|(condition, good)| condition.status != *good)
        .map(|(condition, _)| format!("* {}: {}", condition.type_, message_or_reason(condition)))
        .collect();
    let ready = if issues.is_empty() {
        Condition::new(ready::TYPE, true, ready::INFO_REPORTED, "")
    } else {
        Condition::new(ready::TYPE, false, ready::ISSUES_REPORTED, issues.join("\n"))
    };
    let mut all = vec![ready, bootstrap, deleting];
    if let Step::CleanUpFailed { failure, .. } | Step::CleaningUp { last: Some(failure) } = step {
        all.push(keys(failure));
    }
    all.extend(super::service::condition(observed));
    if pooled::uses_pool(&observed.remote) {
        all.push(reserved(observed));
    }
    let mut hops = Hop::all(&observed.remote.spec).into_iter();
    if let Some((hop, _)) =
        hops.rfind(|(_, spec)| spec.effective_host_key_policy() == HostKeyPolicy::Insecure)
    {
        let gets = if hop == Hop::Host { "gets the bootstrap data" } else { "carries the connection" };
        let why = format!("{}.hostKeyPolicy is Insecure: whoever answers at the address {gets}", hop.path());
        all.push(Condition::new(host_key_verified::TYPE, false, host_key_verified::INSECURE, why));
    }
    all
}

fn reserved(observed: &Observed) -> Condition {
    let condition = |is, reason, message: String| Condition::new(host_reserved::TYPE, is, reason, message);
    if let Some(host) = pooled::host(observed) {
        condition(true, host_reserved::RESERVED, format!("PooledRemoteMachine {}", host.name_any()))
    } else if let Some(address) = observed.remote.spec.desired_address() {
        let message = format!("no PooledRemoteMachine with address {address} is reserved for it");
        condition(false, host_reserved::POOLED_MACHINE_MISSING, message)
    } else if observed.waits_for_host() {
        condition(false, host_reserved::NO_FREE_HOST, no_free_host(observed))
    } else {
        condition(
            false,
            host_reserved::NOT_NEEDED_YET,
            "a host is reserved when the bootstrap can begin".to_owned(),
        )
    }
}

/// What the hosts of the pool are doing. Those that need the attention of the user come first.
fn no_free_host(observed: &Observed) -> String {
    if let Some(Err(denial)) = observed.pool.grant {
        return super::guest::no_host(&observed.remote, denial);
    }
    let pool = observed.remote.spec.desired_pool().unwrap_or_default();
    let mut states: Vec<_> = observed.pool.states.iter().collect();
    if states.is_empty() {
        let namespace = observed.remote.namespace().unwrap_or_default();
        return format!(
            "spec.pool: {pool:?}: no PooledRemoteMachine in namespace {namespace} belongs to this pool; create one, or correct the name"
        );
    }
    states.sort_by_key(|(_, state)| {
        !matches!(
            state,
            HostState::NotClean
                | HostState::Awaits(_)
                | HostState::Invalid(_)
                | HostState::Duplicate(_)
                | HostState::SameProviderId(_)
                | HostState::Used(_)
                | HostState::Paused
        )
    });
    let mut hosts: Vec<_> = states
        .iter()
        .take(HOSTS_SHOWN)
        .map(|(name, state)| match state {
            HostState::Free => format!("{name} is kept for a controller that is waiting for a host"),
            _ => format!("{name} {state}"),
        })
        .collect();
    if states.len() > HOSTS_SHOWN {
        hosts.push(format!("and {} more", states.len() - HOSTS_SHOWN));
    }
    format!("pool {pool:?} has no free host: {}; add a PooledRemoteMachine to the pool", hosts.join(", "))
}

fn message_or_reason(condition: &Condition) -> &str {
    if condition.message.is_empty() { &condition.reason } else { &condition.message }
}

fn bootstrap(observed: &Observed, step: &Step) -> Condition {
    let not_yet = |reason, message: String| Condition::new(bootstrap::TYPE, false, reason, message);
    let failed = |failure: &Failure| not_yet(failure.reason.of_condition(), failure.message.clone());
    match step {
        Step::Settled => Condition::new(bootstrap::TYPE, true, bootstrap::BOOTSTRAP_EXEC_SUCCEEDED, ""),
        Step::WaitForInfrastructure => not_yet(
            bootstrap::WAITING_FOR_INFRASTRUCTURE,
            "waiting for the infrastructure of the Cluster to be provisioned".to_owned(),
        ),
        Step::WaitForData => not_yet(
            bootstrap::BOOTSTRAP_SECRET_MISSING,
            "waiting for the bootstrap data: spec.bootstrap.dataSecretName of the Machine is not set"
                .to_owned(),
        ),
        Step::WaitForDeletion => not_yet(
            bootstrap::DELETING,
            "the Machine is being deleted, so the bootstrap does not begin".to_owned(),
        ),
        Step::WaitForHost => not_yet(bootstrap::NO_FREE_HOST, no_free_host(observed)),
        Step::Refuse(failure) | Step::Failed { failure, .. } => failed(failure),
        Step::Working { last: Some(last) } => failed(last),
        _ if observed.deleting() => before_deletion(observed),
        _ if adoption::is_reported(observed) => not_yet(
            bootstrap::WAITING_FOR_ADOPTION,
            "the host is left as it is until the K0sControlPlane adopts the cluster; see the \
             K0sControlPlane's condition Reconciled"
                .to_owned(),
        ),
        Step::Working { last: None } => not_yet(bootstrap::PROVISIONING, progress(observed)),
        _ => not_yet(bootstrap::PROVISIONING, "connecting to the host".to_owned()),
    }
}

/// A deletion does not change the condition about the bootstrap.
fn before_deletion(observed: &Observed) -> Condition {
    let live = observed
        .remote
        .status
        .as_ref()
        .and_then(|status| status.conditions.iter().find(|condition| condition.type_ == bootstrap::TYPE));
    if let Some(live) = live {
        return Condition::copied(bootstrap::TYPE, live.status == "True", &*live.reason, &*live.message);
    }
    Condition::new(bootstrap::TYPE, false, bootstrap::DELETING, "deleted before the host was bootstrapped")
}

fn progress(observed: &Observed) -> String {
    if observed.remote.spec.provision_job.is_some() {
        return "waiting for the Job of spec.provisionJob; its log shows the progress".to_owned();
    }
    let steps = observed.run().map(|run| run.steps);
    match &observed.task {
        Some(Task { state: State::Running { step, .. }, .. }) if *step > 0 => match steps {
            Some(steps) => format!("running command {step} of {steps}"),
            None => format!("running command {step}"),
        },
        Some(Task { state: State::Running { phase, .. }, .. }) if phase == "Uploading" => {
            "writing files".to_owned()
        }
        _ => "connecting to the host".to_owned(),
    }
}

fn deleting(step: &Step) -> Condition {
    let in_progress = |message: &str| Condition::new(deleting::TYPE, true, deleting::CLEANING_UP, message);
    match step {
        Step::WaitForControlPlane => in_progress(
            "the host may still be a member of etcd, so it is cleaned only when the control plane has released its Machine; delete the Machine if that has not been done",
        ),
        Step::SetLastFailure { .. }
        | Step::SetNotUndone { .. }
        | Step::MarkHostDirty { .. }
        | Step::EndLoan(_)
        | Step::ReleaseHost(_) => in_progress("ending the reservation of the host"),
        Step::WaitForHook(hook) => in_progress(&format!(
            "the host is cleaned once the annotation {hook} is removed from its Machine"
        )),
        Step::Cancel => in_progress("stopping the bootstrap"),
        Step::CleanUpFailed { failure, .. } | Step::CleaningUp { last: Some(failure) } => {
            Condition::new(deleting::TYPE, true, deleting::CLEAN_UP_FAILED, clean_up_failed(failure))
        }
        Step::CleanUp | Step::CleaningUp { last: None } => in_progress("cleaning the host"),
        _ => Condition::new(deleting::TYPE, false, deleting::NOT_DELETING, ""),
    }
}

fn clean_up_failed(failure: &Failure) -> String {
    format!(
        "{failure}; the clean-up is tried again. To delete the RemoteMachine without cleaning the host, set \
         annotation {SKIP_CLEAN_UP}: \"true\""
    )
}

/// Tells the controller of the Secrets whether they are why the clean-up fails.
fn keys(failure: &Failure) -> Condition {
    if Reason::OF_KEYS.contains(&failure.reason) {
        Condition::new(keys_usable::TYPE, false, keys_usable::LOCKED_OUT, "see the condition Deleting")
    } else {
        Condition::new(keys_usable::TYPE, true, keys_usable::NOT_REJECTED, "")
    }
}

/// The status without conditions.
pub(super) fn status(observed: &Observed, step: &Step) -> RemoteMachineStatus {
    let mut status = observed.remote.status.clone().unwrap_or_default();
    status.conditions = Vec::new();
    status.observed_generation = observed.remote.metadata.generation;
    status.host_key_fingerprints =
        observed.annotation(SSH_HOST_KEY).map(ToOwned::to_owned).into_iter().collect();
    if observed.provisioned() {
        status.initialization = Some(MachineInitialization { provisioned: Some(true) });
        if let Some(host) = observed.host() {
            status.node_info = Some(HostInfo {
                architecture: Some(host.architecture.clone()),
                operating_system: Some(host.operating_system.clone()),
            });
        }
        status.addresses = addresses::of_provisioned(observed);
    } else if matches!(step, Step::WaitForDeletion) {
        status.addresses.clear();
    } else if observed.remote.spec.desired_address().is_some()
        && (observed.touched_host() || !observed.deleting())
        && !(adoption::is_reported(observed) && observed.host().is_none() && shows_address(&observed.remote))
    {
        status.addresses = addresses::found(observed);
    }
    if let Some(host) = pooled::host(observed) {
        status.failure_domain.clone_from(&host.spec.failure_domain);
    }
    status.run = run(observed, step, status.run.take());
    status
}

fn run(observed: &Observed, step: &Step, live: Option<RunStatus>) -> Option<RunStatus> {
    let number = |count: usize| i32::try_from(count).ok();
    let mut run = match (live, observed.run()) {
        (Some(live), Some(run)) if live.id.as_deref() == Some(&run.id) => live,
        (_, Some(run)) if observed.annotation(CLEAN_UP).is_some() => {
            RunStatus { id: Some(run.id), steps: number(run.steps), ..RunStatus::default() }
        }
        (live, _) => live?,
    };
    let now = || Some(Time(observed.now));
    match &observed.task {
        _ if observed.provisioned() => {
            run.phase = Some("Done".to_owned());
            run.step = run.steps;
            run.finish_time = run.finish_time.or_else(now);
        }
        Some(Task { work: Work::Provision, state: State::Running { phase, step }, failures, .. }) => {
            run.phase = Some(phase.clone());
            run.step = number(*step).filter(|step| *step > 0).or(run.step);
            run.attempt = i32::try_from(*failures).ok().map(|failures| failures.saturating_add(1));
            run.start_time = run.start_time.or_else(now);
        }
        Some(Task { work: Work::Provision, state: State::Failed { .. }, .. })
            if matches!(step, Step::Failed { .. }) =>
        {
            run.phase = Some("Failed".to_owned());
        }
        // A control plane holds a deleted Machine for as long as the phase says that commands run.
        _ if matches!(step, Step::Refuse(_)) && run.phase.is_some() => run.phase = Some("Failed".to_owned()),
        _ => {}
    }
    Some(run)
}

/// Whether the stored status has the address of the spec.
pub(super) fn shows_address(remote: &RemoteMachine) -> bool {
    let first = remote.status.as_ref().and_then(|status| status.addresses.first());
    first.map(|first| first.address.as_str()) == remote.spec.desired_address()
}
