//! The deletion of a RemoteMachine: rules 1 to 5 of [`super::decide()`].

use api::PooledRemoteMachine;
use api::remote_machine::CleanUpPolicy;
use cluster_api::conditions::WAITING_FOR_PRE_DRAIN_HOOK;
use cluster_api::names::{
    ANNOTATION_DELETE_FOR_MOVE, ANNOTATION_PRE_DRAIN_PREFIX, ANNOTATION_PRE_TERMINATE_PREFIX,
};

use super::decide::{Step, longest_wait, missing_access};
use super::observe::{MachineFacts, Observed};
use super::{host_keys, pooled, retry};
use crate::facts::{CleanUpFacts, Role};
use crate::failure::{Failure, Reason};
use crate::host::Leave;
use crate::names::{CLEAN_UP, SKIP_CLEAN_UP};
use crate::pool::late::{Pending, is_silence};
use crate::tasks::{State, Task, Work};

pub(super) fn deletion(observed: &Observed) -> Step {
    if !observed.has_finalizer() {
        return Step::Gone;
    }
    if observed.annotation(ANNOTATION_DELETE_FOR_MOVE).is_some() {
        return remove_finalizer("the RemoteMachine was moved to another management cluster", false);
    }
    let step = on_host(observed);
    let Step::RemoveFinalizer { why, dirty } = &step else { return step };
    match pooled::return_host(observed, why, *dirty) {
        Some(step) => step,
        None if !dirty && leaves_foreign_bootstrap(observed) => remove_finalizer(
            "the host has run bootstrap data of another provider, and the built-in cleanup undoes only k0s; set \
             cleanUpCommands for the next time, and reset the host unless another Machine has taken it",
            true,
        ),
        None => step,
    }
}

/// Whether bootstrap data without k0s has run, and no commands of the user undo it. This follows from records
/// alone, because a restart of the manager forgets how a cleanup has ended.
pub(super) fn leaves_foreign_bootstrap(observed: &Observed) -> bool {
    let is_foreign = match observed.annotation(CLEAN_UP).and_then(CleanUpFacts::read) {
        Some(facts) => facts.role.is_none(),
        None => observed
            .machine
            .as_ref()
            .and_then(|it| it.config_kind.as_deref())
            .is_some_and(|it| Role::of_config(it).is_none()),
    };
    let has_begun = observed
        .remote
        .status
        .as_ref()
        .is_some_and(|it| it.run.as_ref().is_some_and(|run| run.step.is_some()));
    is_foreign && (observed.provisioned() || has_begun) && pooled::clean_up_commands(observed).is_none()
}

fn on_host(observed: &Observed) -> Step {
    let spec = &observed.remote.spec;
    match observed.task.as_ref().map(|task| (&task.state, task.work)) {
        Some((State::Cleaned { .. }, _)) => return remove_finalizer("the host is clean", false),
        Some((State::K0sLeft, _)) => {
            return remove_finalizer("the clean-up has left k0s or its data on the host", false);
        }
        Some((State::NamespaceDeleted, _)) => {
            let why = "a namespace that is being deleted accepts no clean-up Job; run `sh /var/lib/k0smotron/clean-up.sh` as root on the host";
            return remove_finalizer(why, true);
        }
        Some((State::NotOurs { why, .. }, _)) => {
            return remove_finalizer(&format!("{why}, so it was left as it is"), false);
        }
        Some((State::Running { .. }, Work::Provision | Work::LogIn | Work::Check) | (_, Work::Restart)) => {
            return Step::Cancel;
        }
        _ => {}
    }
    // A host that may not even answer must not hold up this deletion.
    if !observed.touched_host() {
        return remove_finalizer("nothing was ever sent to the host", false);
    }
    if observed.machine.as_ref().is_some_and(MachineFacts::is_held) {
        return Step::WaitForControlPlane;
    }
    if observed.login().is_none() {
        return remove_finalizer("no host of the pool is reserved for it", false);
    }
    let skips = observed.requested(SKIP_CLEAN_UP) || spec.effective_clean_up_policy() == CleanUpPolicy::Skip;
    if let Some(Task { state: State::Running { .. }, last, .. }) = &observed.task
        && !skips
    {
        return Step::CleaningUp { last: last.clone() };
    }
    if super::adoption::is_out_of_reach(observed) {
        return remove_finalizer("the adopted host is not cleaned, because spec.sshKeyRef is not set", true);
    }
    if skips {
        let why =
            "the host is not cleaned, because of annotation k0smotron.io/skip-clean-up or cleanUpPolicy Skip";
        return leave_k0s(observed, why, true);
    }
    if pooled::clean_up_commands(observed).is_some_and(Vec::is_empty) {
        return leave_k0s(
            observed,
            "the host is not cleaned, because spec.cleanUpCommands is an empty list",
            true,
        );
    }
    observed.machine.as_ref().and_then(pending_hook).map_or_else(|| clean_up(observed), Step::WaitForHook)
}

/// Cluster API deletes a RemoteMachine only after these hooks, but the garbage collector and GitOps tools do so at once.
fn pending_hook(machine: &MachineFacts) -> Option<String> {
    // It skips pre-drain hooks in some cases, such as the deletion of the Cluster.
    let is_before_drain =
        machine.deletion_reason.as_deref().is_none_or(|it| it == WAITING_FOR_PRE_DRAIN_HOOK);
    let holds = |key: &str| {
        key.starts_with(ANNOTATION_PRE_TERMINATE_PREFIX)
            || (is_before_drain && key.starts_with(ANNOTATION_PRE_DRAIN_PREFIX))
    };
    machine.annotations.keys().find(|key| machine.deleting && holds(key)).cloned()
}

/// A first controller that was never seen may have founded a cluster. If its Machine went, the next one would found a
/// second cluster with the same CA (I-6).
pub(super) fn is_unobserved_founder(observed: &Observed) -> bool {
    let Some(machine) = observed.machine.as_ref().filter(|machine| machine.of_control_plane) else {
        return false;
    };
    let has = |key: &str| machine.annotations.contains_key(key);
    let restores = has(api::records::founder::RESTORES_FROM) && !has(api::records::JOINED_AT);
    observed.cluster.is_some_and(|cluster| (!cluster.initialized || restores) && !cluster.deleting)
}

fn may_give_up(observed: &Observed) -> bool {
    let spec = &observed.remote.spec;
    // The Go implementation ran no clean-up Job, so the credentials in the template may be gone by now.
    let job_of_go = spec.provision_job.is_some()
        && [crate::names::HOST_OWNER, api::records::adoption::INSTALLATION]
            .iter()
            .all(|key| observed.annotation(key).is_none());
    (job_of_go || spec.effective_clean_up_policy() == CleanUpPolicy::BestEffort)
        && !is_unobserved_founder(observed)
}

/// Ends the deletion although k0s may still run on the host.
fn leave_k0s(observed: &Observed, why: &str, dirty: bool) -> Step {
    if !is_unobserved_founder(observed) || observed.requested(SKIP_CLEAN_UP) {
        return remove_finalizer(why, dirty);
    }
    let message = format!(
        "{why}. This first controller may have initialized a cluster, and its replacement would initialize \
         a second one with the same CA; change that setting, or run `k0s stop` and `k0s reset` on the host \
         and then skip the clean-up"
    );
    Step::CleanUpFailed {
        failure: Failure::new(Reason::CleanUpFailed, message),
        attempts: 0,
        again: retry::REQUEUE_AFTER,
    }
}

/// Rule 5.
fn clean_up(observed: &Observed) -> Step {
    let failed = missing_access(observed).map(|failure| (failure, 0, None));
    let failed = failed.or_else(|| match &observed.task {
        Some(Task { work: Work::CleanUp, state: State::Failed { failure, at }, failures, input, .. }) => {
            Some((failure.clone(), *failures, (*input == observed.input_digest()).then_some(*at)))
        }
        _ => None,
    });
    let Some((failure, attempts, at)) = failed else {
        return if host_keys::withdrawn(observed).is_some() {
            Step::ForgetHostKey
        } else {
            next_clean_up(observed)
        };
    };
    let best_effort = may_give_up(observed);
    let most_attempts = match failure.reason {
        Reason::HostBusy => retry::BEST_EFFORT_ATTEMPTS_WHILE_BUSY,
        _ => retry::BEST_EFFORT_ATTEMPTS,
    };
    if best_effort && (attempts >= most_attempts || attempts == 0) {
        return give_up(&failure);
    }
    if attempts > 0 {
        if host_keys::withdrawn(observed).is_some() {
            return Step::ForgetHostKey;
        }
        match at.and_then(|at| retry::remaining(observed.now, attempts, at)) {
            Some(again) => {
                Step::CleanUpFailed { again: again.min(longest_wait(&failure)), failure, attempts }
            }
            None => next_clean_up(observed),
        }
    } else {
        Step::CleanUpFailed { failure, attempts, again: retry::REQUEUE_AFTER }
    }
}

/// If the user accepts another host key, the host is asked for it before it is cleaned.
fn next_clean_up(observed: &Observed) -> Step {
    if host_keys::unknown(observed).is_none() {
        return Step::CleanUp;
    }
    match &observed.task {
        Some(Task { state: State::Learned { fingerprint }, input, .. })
            if *input == observed.input_digest() =>
        {
            Step::RecordHostKey { fingerprint: fingerprint.clone() }
        }
        Some(Task { work: Work::Learn, state: State::Failed { failure, at }, failures, .. }) => {
            let best_effort = may_give_up(observed);
            match retry::remaining(observed.now, *failures, *at) {
                _ if best_effort && *failures >= retry::BEST_EFFORT_ATTEMPTS => give_up(failure),
                Some(again) => Step::CleanUpFailed { failure: failure.clone(), attempts: *failures, again },
                None => Step::LearnHostKey,
            }
        }
        _ => Step::LearnHostKey,
    }
}

/// The clean-up has failed too often for `cleanUpPolicy: BestEffort`.
fn give_up(failure: &Failure) -> Step {
    let why = format!("the host could not be cleaned ({failure}), and its clean-up is BestEffort");
    remove_finalizer(&why, true)
}

/// The cleanup that was given up only because the host did not answer. The host's mark must prove later whose k0s it has.
pub(super) fn left_to_pool(observed: &Observed, host: &PooledRemoteMachine) -> Option<Pending> {
    let spec = &observed.remote.spec;
    let State::Failed { failure, .. } = &observed.task.as_ref()?.state else { return None };
    let is_desired =
        spec.effective_clean_up_policy() == CleanUpPolicy::BestEffort && !observed.requested(SKIP_CLEAN_UP);
    let is_possible = spec.provision_job.is_none()
        && observed.annotation(crate::names::HOST_OWNER).is_some()
        && pooled::clean_up_commands(observed) == host.spec.machine.clean_up_commands.as_ref();
    // Unless a working cluster has let it go, a controller may have the newest or the only copy of the data.
    let is_dispensable = observed.machine.as_ref().is_some_and(|it| {
        !it.of_control_plane
            || it.annotations.get(api::records::JOINED_AT).is_some_and(|it| it == api::records::LEFT)
    });
    (is_desired && is_possible && is_dispensable && is_silence(failure))
        .then(|| Pending::from(super::act::clean_up_job(observed)))
}

fn remove_finalizer(why: &str, dirty: bool) -> Step {
    Step::RemoveFinalizer { why: why.to_owned(), dirty }
}

/// What the clean-up of a controller does about its member of etcd.
pub fn leave(observed: &Observed) -> Leave {
    match (&observed.machine, observed.cluster) {
        (_, Some(cluster)) if cluster.deleting => Leave::Never,
        (Some(machine), _) if machine.skip_etcd_leave => Leave::Never,
        (Some(machine), Some(_)) if !machine.of_control_plane => Leave::Now,
        // It has left already or has never joined, so it could not ask its API server.
        (Some(machine), Some(_)) if !machine.annotations.contains_key(api::records::LEAVES_AT_SHUTDOWN) => {
            Leave::Never
        }
        // Only a K0sControlPlane knows whether the quorum allows it. Without a Machine and a Cluster it is not even
        // known that any other member remains.
        _ => Leave::IfRequested,
    }
}
