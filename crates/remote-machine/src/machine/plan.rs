//! What follows from the decision.

use api::reasons::remote_machine::{bootstrap_exec_succeeded, deleting, events as event, host_reserved};
use api::remote_machine::RemoteMachineStatus;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Plan, Requeue};

use super::act::Action;
use super::decide::{Step, decide};
use super::observe::Observed;
use super::{addresses, choice, host_keys, objects, pooled, restart, retry, service, status, survey};
use crate::facts::CleanUpFacts;
use crate::key;
use crate::names::{CLEAN_UP, FORCE_PROVISION, HOST_OWNER, RETRY_PROVISION};
use crate::pool::late::Pending;
use crate::pool::{grants, inventory, writes};
use crate::tasks::{Task, Work};

/// What follows from an observation.
pub fn plan(observed: &Observed) -> Plan<RemoteMachineStatus, Action> {
    let step = decide(observed);
    let remote = &observed.remote;
    let mut effects = Vec::new();
    let mut events = Vec::new();
    let mut requeue = Requeue::OnChange;
    let (name, message) = match &step {
        Step::Gone => return Plan::nothing("Gone", "our finalizer is removed; finalizers of others remain"),
        Step::WaitForOwner => return Plan::nothing("WaitingForOwner", "no Machine owns it"),
        Step::RemoveFinalizer { why, dirty } => {
            effects.extend([Effect::Act(Action::Forget), Effect::RemoveFinalizer]);
            events.push(if *dirty {
                Event::warning(event::HOST_NOT_CLEANED, why.clone())
            } else {
                Event::normal(event::RELEASED, why.clone())
            });
            ("RemoveFinalizer", why.clone())
        }
        Step::MarkHostDirty { host, reason, why } => {
            effects.push(writes::mark_dirty(
                host,
                *reason,
                why,
                super::deletion::left_to_pool(observed, host).as_ref(),
            ));
            ("MarkHostDirty", why.clone())
        }
        Step::SetNotUndone { host, by } => {
            effects.push(writes::set_not_undone(host, by.as_deref()));
            ("SetNotUndone", format!("the outcome is recorded on host {}", host.name_any()))
        }
        Step::SetLastFailure { host, time } => {
            effects.push(writes::set_last_failure(host, time.as_deref()));
            ("SetLastFailure", format!("the outcome is recorded on host {}", host.name_any()))
        }
        Step::WaitForControlPlane => {
            ("WaitingForControlPlane", "the control plane holds the Machine".to_owned())
        }
        Step::WaitForHook(hook) => ("WaitingForHook", format!("{hook} holds the Machine")),
        Step::EndLoan(host) => {
            effects.push(writes::end_loan(host));
            ("EndLoan", format!("the outcome is recorded on host {}", host.name_any()))
        }
        Step::ReleaseHost(host) => {
            effects.push(writes::give_back(host, observed.now));
            if !inventory::is_dirty(host) {
                let message = format!("host {} has returned to pool {}", host.name_any(), host.spec.pool);
                events.push(Event::normal(event::HOST_RETURNED, message));
            }
            ("ReleaseHost", format!("the reservation of host {} ends", host.name_any()))
        }
        Step::Cancel => {
            effects.push(Effect::Act(Action::Forget));
            ("Cancel", "the bootstrap is stopped".to_owned())
        }
        Step::CleanUp => {
            effects.push(Effect::Act(Action::CleanUp));
            events.extend(clean_up_event(observed));
            ("CleanUp", "the clean-up of the host begins".to_owned())
        }
        Step::CleaningUp { .. } => ("CleaningUp", "the host is being cleaned".to_owned()),
        Step::CleanUpFailed { failure, again, .. } => {
            requeue = Requeue::In(*again);
            ("CleanUpFailed", failure.to_string())
        }
        Step::AddFinalizer => {
            effects.push(Effect::AddFinalizer);
            ("AddFinalizer", "our finalizer is added".to_owned())
        }
        Step::Settled if let Some((effect, again)) = restart::next(observed) => {
            effects.extend(effect);
            requeue = again;
            ("Restart", "k0s is restarted for its control plane".to_owned())
        }
        Step::Settled => {
            let copied =
                observed.machine.as_ref().and_then(|machine| objects::copied_metadata(remote, machine));
            effects.extend(addresses::record(observed));
            effects.extend(copied.map(Effect::apply));
            effects.extend(objects::without_tracking(observed));
            effects.extend(survey::record(observed));
            match service::next_check(observed).into_iter().chain(survey::next_check(observed)).min() {
                Some(wait) if wait.is_zero() => effects.push(Effect::Act(Action::Check)),
                Some(wait) => requeue = Requeue::In(wait),
                None => {}
            }
            events.extend(service::condition(observed).map(|condition| Event::of(&condition, true)));
            ("Settled", "the host is bootstrapped".to_owned())
        }
        Step::Report => {
            let id = objects::provider_id(remote);
            if observed.annotation(FORCE_PROVISION).is_some() {
                effects.push(objects::remove_annotations(remote, &[FORCE_PROVISION]));
            }
            // Cluster API reads the provider ID as soon as the status says that the host is provisioned, so the ID is
            // written now, and the status in the next reconcile.
            effects.push(Effect::apply(objects::own_fields(remote, &[], Some(&id))));
            events.push(Event::normal(
                event::PROVISIONED,
                format!("the host is bootstrapped; its provider ID is {id}"),
            ));
            ("Report", "the host has been bootstrapped".to_owned())
        }
        Step::WaitForInfrastructure => {
            ("WaitingForInfrastructure", "the infrastructure of the Cluster is not provisioned".to_owned())
        }
        Step::Adoption(step) => {
            (effects, events, requeue) = super::adoption::plan(observed, step);
            ("Adoption", "the host runs k0s already".to_owned())
        }
        Step::WaitForData => ("WaitingForData", "the Machine names no bootstrap data".to_owned()),
        Step::WaitForDeletion => ("WaitingForDeletion", "the Machine is being deleted".to_owned()),
        Step::WaitForHost => ("WaitingForHost", "the pool has no free host".to_owned()),
        Step::Reserve(host) => {
            effects.extend(observed.pool.grant.iter().flatten().map(grants::write_claims));
            effects.push(writes::reserve(host, remote));
            ("Reserve", format!("host {} is reserved", host.name_any()))
        }
        Step::Bind(host) => {
            effects.push(objects::bind(remote, host));
            let (address, pool) = (&host.spec.machine.address, &host.spec.pool);
            let message = format!("host {} ({address}) of pool {pool} is reserved", host.name_any());
            events.push(Event::normal(event::HOST_RESERVED, &*message));
            events.extend(choice::other_domain(observed, host));
            ("Bind", message)
        }
        Step::PublishAddress => ("PublishAddress", "the address is written to the status".to_owned()),
        Step::Refuse(failure) => {
            // The remedy may be in a Secret, which is not watched.
            requeue = Requeue::In(retry::REQUEUE_AFTER);
            ("Refused", failure.to_string())
        }
        Step::ForgetHostKey => {
            (effects, events) = host_keys::forget(observed);
            ("ForgetHostKey", "the known host key is removed".to_owned())
        }
        Step::RetryNow => {
            effects.extend([
                Effect::Act(Action::Forget),
                objects::remove_annotations(remote, &[RETRY_PROVISION]),
            ]);
            ("RetryNow", format!("tried again now, because of annotation {RETRY_PROVISION}"))
        }
        Step::LearnHostKey => {
            effects.push(Effect::Act(Action::Learn));
            ("LearnHostKey", "the host is asked for its SSH host key".to_owned())
        }
        Step::RecordHostKey { fingerprint } => {
            (effects, events) = host_keys::record(observed, fingerprint);
            ("RecordHostKey", format!("the host key is {fingerprint}"))
        }
        Step::LogIn => {
            effects.push(Effect::Act(Action::LogIn));
            ("LogIn", "a login on the host is tried".to_owned())
        }
        Step::RecordCleanUp { facts } => {
            let owner = observed.owner();
            let new = [(CLEAN_UP, facts.as_str()), (HOST_OWNER, owner.mark())];
            effects.push(Effect::apply(objects::own_fields(remote, &new, None)));
            effects.extend(pooled::host(observed).filter(|_| observed.is_guest()).map(|host| {
                let facts = CleanUpFacts::read(facts).unwrap_or_default();
                writes::begin_loan(host, &Pending { facts, ..super::act::clean_up_job(observed).into() })
            }));
            ("RecordCleanUp", "what the clean-up will need is recorded".to_owned())
        }
        Step::Provision => {
            effects.push(Effect::Act(Action::Provision));
            if observed.task.as_ref().is_none_or(|task| task.failures == 0) {
                events.push(Event::normal(event::RUN_STARTED, "the bootstrap of the host begins"));
            }
            ("Provision", "the bootstrap of the host begins".to_owned())
        }
        Step::Working { .. } => ("Working", "the host is being bootstrapped".to_owned()),
        Step::Failed { failure, again } => {
            requeue = Requeue::In(*again);
            ("Failed", failure.to_string())
        }
    };
    let conditions = status::conditions(observed, &step);
    let current = if observed.deleting() { deleting::TYPE } else { bootstrap_exec_succeeded::TYPE };
    let failed = matches!(step, Step::Refuse(_) | Step::Failed { .. } | Step::CleanUpFailed { .. });
    if failed || matches!(step, Step::WaitForInfrastructure | Step::WaitForData | Step::WaitForControlPlane) {
        let condition = conditions.iter().find(|condition| condition.type_ == current);
        events.extend(condition.map(|condition| Event::of(condition, failed)));
    }
    let no_host = conditions.iter().find(|one| one.type_ == host_reserved::TYPE && observed.waits_for_host());
    // In a rollout, the former Machine returns its host first.
    events.extend(no_host.into_iter().flat_map(|it| [Event::of(it, false), Event::if_lasting(it)]));
    let mut independent = Vec::new();
    for (name, uid) in &observed.unheld {
        match uid {
            Some(uid) => independent.push(key::hold(&remote.namespace().unwrap_or_default(), name, uid)),
            // A Secret that is created again lacks the label, so no watch shows it.
            None => requeue = requeue.or_sooner(Requeue::In(retry::REQUEUE_AFTER)),
        }
    }
    Plan {
        effects,
        independent,
        status: Some(status::status(observed, &step)),
        conditions,
        requeue,
        step: name,
        message,
        events,
        disruptive: needs_live_reads(observed, &step),
    }
}

fn needs_live_reads(observed: &Observed, step: &Step) -> bool {
    match step {
        // A reservation that the cache does not show yet would be left behind.
        Step::RemoveFinalizer { .. } => pooled::uses_pool(&observed.remote),
        // The limit of a grant holds only if the grant is read before the hosts.
        Step::Reserve(_) => observed.is_guest(),
        // The control plane may have let the Machine go just before the address was in the status.
        Step::RecordCleanUp { .. } | Step::WaitForDeletion => observed.of_control_plane(),
        // A Machine that the cache does not show yet may still be a member of etcd, and a lent host may have been
        // taken back.
        Step::CleanUp => observed.machine.is_none() || observed.is_guest(),
        _ => false,
    }
}

/// The first attempt to clean the host has an event, and so have failures that go on for long, about one an hour.
fn clean_up_event(observed: &Observed) -> Option<Event> {
    match &observed.task {
        Some(Task { work: Work::CleanUp, failures, last: Some(last), .. })
            if retry::is_reported_again(*failures) =>
        {
            let message = format!("attempt {failures} to clean the host failed: {last}");
            Some(Event::warning(event::CLEAN_UP_FAILED, message))
        }
        Some(Task { work: Work::CleanUp, .. }) => None,
        _ => Some(Event::normal(event::CLEAN_UP_STARTED, "the clean-up of the host begins")),
    }
}
