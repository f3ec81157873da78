//! What users read about a step, and about why none is taken.

mod steps;

use api::reasons::k0s_control_plane::reconciled as reasons;
use cluster_api::Reason;
use cluster_api::conditions::{DELETING, NODE_READY, find};
use jiff::SignedDuration;
use membership::{Cause, JoinRecord, Members, Role};

use crate::desired::refused;
use crate::endpoint::{self, health_paths, late};
use crate::etcd::outage::why_unknown;
use crate::etcd::status::joins;
use crate::etcd::status::outage::{self, lost_quorum};
use crate::observed::annotations::{self, PAUSE_ROLLOUT, SKIP_LEAVE};
use crate::observed::{Observed, OwnMachine};
use crate::rollout::{in_place, up_to_date};
use crate::status::AVAILABLE_AFTER;
use crate::{certificates, preflight, restore};

pub use steps::{of_step, of_trouble};

/// k0s gives up a join after four minutes, so after this time users are told what may have happened.
pub const SLOW_JOIN: SignedDuration = SignedDuration::from_mins(5);

fn has_just_joined(observed: &Observed, machine: &OwnMachine) -> bool {
    matches!(machine.record(), JoinRecord::Joined(at) if observed.now.duration_since(at) < AVAILABLE_AFTER)
}

pub fn of_cause(observed: &Observed, cause: &Cause) -> (Reason, String) {
    if let Some(of_restart) = certificates::of_cause(observed, cause) {
        return of_restart;
    }
    let about = |name: &str, detail: &dyn Fn(&OwnMachine) -> Option<String>| {
        let detail = observed.machine(name).and_then(detail).filter(|text| !text.is_empty());
        detail.map_or_default(|text| format!(": {text}"))
    };
    let discard = |name: &str| {
        let uid = observed.machine(name).and_then(|it| it.object.metadata.uid.as_deref());
        format!("{}={}", annotations::DISCARD, uid.unwrap_or_default())
    };
    let command = |name: &str| {
        let address = observed.machine(name).and_then(OwnMachine::peer_address);
        leave_command(&address.map_or_default(|address| address.to_string()))
    };
    let advice = |name: &str| {
        format!(
            "read the log of k0scontroller on its host. If k0s died while it was joining, run {} on a \
             healthy controller and delete the Machine",
            command(name)
        )
    };
    let plan = observed.controllers().and_then(|shown| shown.plan.as_ref());
    let progress = || plan.map_or_default(|plan| format!(": {}", in_place::progress(observed, plan)));
    match cause {
        Cause::Workers => (
            reasons::WAITING_FOR_WORKERS_DELETION,
            format!(
                "waiting for the deletion of worker Machines and MachinePools ({} left)",
                observed.workers
            ),
        ),
        Cause::Deleting(name) => (
            reasons::WAITING_FOR_MACHINE_DELETION,
            format!(
                "waiting for the deletion of Machine {name}{}",
                about(name, &|it| host_problem(it).or_else(|| drain(it)))
            ),
        ),
        Cause::NoSpec => {
            preflight::spec_blocker(observed).unwrap_or((reasons::WAITING_FOR_CLUSTER, String::new()))
        }
        Cause::Unreachable if let Some(lost) = &observed.lost_quorum => {
            (reasons::QUORUM_LOST, lost_quorum(observed, lost))
        }
        Cause::Unreachable if let Some(leaver) = observed.leaving() => {
            (reasons::CONNECTION_DOWN, outage::during_leave(observed, leaver))
        }
        Cause::Unreachable => (
            reasons::CONNECTION_DOWN,
            format!(
                "the state of the controllers is unknown, so no Machine is created, drained or released: {}{}",
                why_unknown(observed),
                outage::last_resort(observed)
            ),
        ),
        Cause::AllLost if let Some(advice) = restore::status::advice(observed) => (
            reasons::ALL_CONTROLLERS_LOST,
            format!(
                "no controller of this cluster is left; if the controllers' hosts still exist, restore \
                 their Machine objects from a backup; {advice}"
            ),
        ),
        Cause::AllLost => (
            reasons::ALL_CONTROLLERS_LOST,
            "no controller of this cluster is left, and a new, empty cluster is not initialized; if the \
             controllers' hosts still exist, restore their Machine objects from a backup. Keep the CA \
             Secrets, which a new Cluster needs to use the existing data. If nobody needs that data, \
             replace the Cluster with a new one"
                .to_owned(),
        ),
        Cause::Joining(name) if let Some(why) = without_host(observed, name) => {
            (reasons::HOST_NOT_CREATED, why)
        }
        Cause::Joining(name) if let Some(why) = corrected_too_late(observed, name) => {
            (reasons::WAITING_FOR_JOIN, why)
        }
        Cause::NeverJoined(name) if let Some(why) = corrected_too_late(observed, name) => {
            (reasons::NEVER_JOINED, why)
        }
        Cause::Joining(name) => {
            let mut parts =
                vec![format!("waiting for Machine {name} to join{}", about(name, &|it| start(observed, it)))];
            if let Some(machine) = observed.machine(name) {
                let holds_others = !machine.can_join() && observed.joined().any(|it| it.object.is_deleting());
                parts.extend(
                    holds_others
                        .then(|| "if it cannot get a host, add a host or delete this Machine".to_owned()),
                );
                parts.extend(
                    is_slow(observed, machine)
                        .then(|| blocked_join(observed).unwrap_or_else(|| advice(name))),
                );
                parts.extend(machine.object.is_deleting().then(|| {
                    format!(
                        "the Machine is being deleted, but an interrupted join can block etcd, so it is \
                         held for up to {} unless you annotate it with {SKIP_LEAVE}",
                        join_time(observed)
                    )
                }));
            }
            (reasons::WAITING_FOR_JOIN, parts.join("; "))
        }
        Cause::NeverJoined(name) => (
            reasons::NEVER_JOINED,
            format!(
                "Machine {name} has not joined within {}{}; {}",
                join_time(observed),
                about(name, &|it| start(observed, it)),
                advice(name)
            ),
        ),
        Cause::JoinFailed(name) => (reasons::JOIN_FAILED, joins::failed(observed, name)),
        Cause::MayVote(name) => (reasons::MACHINE_HELD, joins::may_vote(observed, name)),
        Cause::Dangling => (reasons::DANGLING_MEMBER_SUSPECTED, joins::dangling(observed)),
        Cause::Stray(peer) => (reasons::DANGLING_MEMBER_SUSPECTED, joins::stray(peer)),
        Cause::Leaving(name) => {
            let says = |_: &OwnMachine| {
                let member = observed.controllers()?.members.as_ref()?.iter().find(|it| it.name == *name)?;
                Some(member.message.clone())
            };
            (reasons::WAITING_FOR_LEAVE, format!("waiting for {name} to leave etcd{}", about(name, &says)))
        }
        Cause::Draining(name) => (
            reasons::WAITING_FOR_LEAVE,
            format!(
                "Machine {name} leaves etcd after its Node is drained and its other deletion hooks are removed{}",
                about(name, &drain)
            ),
        ),
        Cause::Paused(name) => (
            reasons::MACHINE_HELD,
            format!("Machine {name} is paused; remove its annotation cluster.x-k8s.io/paused"),
        ),
        Cause::IsEndpoint(name) => (reasons::HOST_IS_ENDPOINT, endpoint::why_held(observed, name)),
        Cause::SkipsLeave(name) => (
            reasons::MACHINE_HELD,
            format!(
                "Machine {name} would stay a member of etcd if it were deleted; remove its annotation {SKIP_LEAVE}"
            ),
        ),
        Cause::Unobserved(name) => {
            (reasons::WAITING_FOR_LEASE, format!("waiting for Machine {name} to renew its lease"))
        }
        Cause::NoLeader => {
            (reasons::WAITING_FOR_LEASE, "waiting for the controllers to elect a leader".to_owned())
        }
        Cause::Unhealthy(name) if observed.joined().all(|it| it.name() == name) => (
            reasons::CONTROLLER_UNHEALTHY,
            format!(
                "the only controller, Machine {name}, does not renew its lease, which is normal for a minute after a \
                 restart of k0s; if it lasts, read `journalctl -u k0scontroller` on its host"
            ),
        ),
        Cause::Unhealthy(name) => (
            reasons::CONTROLLER_UNHEALTHY,
            format!(
                "the controller of Machine {name} does not renew its lease or has left etcd; repair its host, or delete \
                 the Machine to replace it"
            ),
        ),
        Cause::WithoutMachine(name) => (
            reasons::MEMBER_WITHOUT_MACHINE,
            format!(
                "etcd member {name} has no Machine, or its Machine is being deleted; if you have restored \
                 the management cluster from a backup, restore that Machine too. A former controller of \
                 this control plane is removed from etcd automatically once its k0s has stopped. To remove \
                 the member yourself, set spec.leave of its EtcdMember in the workload cluster to true"
            ),
        ),
        // k0s creates the EtcdMember first, and then writes its status.
        Cause::CannotBeAsked(name)
            if observed.machine(name).is_some_and(|it| has_just_joined(observed, it)) =>
        {
            (
                reasons::WAITING_FOR_JOIN,
                format!("waiting for k0s to complete the EtcdMember of Machine {name}"),
            )
        }
        Cause::CannotBeAsked(name) => (
            reasons::MACHINE_HELD,
            format!(
                "Machine {name} has joined etcd, but its EtcdMember in the workload cluster is missing or \
                 incomplete; restart k0s on its host. To remove the member yourself instead, run {} on a \
                 healthy controller, delete the EtcdMember if there is one, and annotate the Machine with \
                 {SKIP_LEAVE}",
                command(name)
            ),
        ),
        Cause::Quorum { remaining, needed } => (
            reasons::QUORUM_AT_RISK,
            format!(
                "removing a controller now would put etcd's quorum at risk: the quorum needs {needed} other \
                 healthy controllers, and there would be {remaining}"
            ),
        ),
        Cause::NeedsSurvivingQuorum(name) => {
            let version = observed.machine(name).and_then(|machine| observed.running_version(machine));
            let message = format!(
                "k0s {} stops an etcd member before it removes it, so going from two controllers to one \
                 would destroy the quorum; use three replicas, or k0s v1.35.5 or later",
                version.map_or_else(|| "of an unknown version".to_owned(), |version| version.to_string())
            );
            (reasons::LEAVE_NEEDS_SURVIVING_QUORUM, message)
        }
        Cause::Replacement => {
            (reasons::WAITING_FOR_REPLACEMENT, "a replacement controller has to join first".to_owned())
        }
        Cause::OnlyCopy(name) if observed.machine(name).is_some_and(|it| !it.object.is_deleting()) => (
            reasons::CHANGE_REFUSED,
            format!(
                "Machine {name} has the only copy of the data, so it cannot be replaced; undo the change ({})",
                differences(observed, name)
            ),
        ),
        Cause::OnlyCopy(name) => (
            reasons::MACHINE_HELD,
            format!(
                "Machine {name} has the only copy of the data, and no other controller can join, so its \
                 deletion is blocked; to discard the cluster's data, delete the Cluster or annotate the \
                 Machine with {}",
                discard(name)
            ),
        ),
        Cause::LastController(name) => (
            reasons::MACHINE_HELD,
            format!(
                "no controller would stay, so Machine {name} is not released; remove its annotation {SKIP_LEAVE}, or \
                 discard the cluster by annotating it with {}",
                discard(name)
            ),
        ),
        Cause::JustJoined(name, until) => (
            reasons::WAITING_FOR_JOIN,
            format!("Machine {name} has just joined, so no Machine is deleted before {until}"),
        ),
        Cause::NewVersionNeedsSurvivingQuorum => (
            reasons::LEAVE_NEEDS_SURVIVING_QUORUM,
            format!(
                "k0s {} stops an etcd member before it removes it, so the only controller could not leave \
                 after its replacement has joined; use three replicas, updateStrategy InPlace, or k0s \
                 v1.35.5 or later",
                observed.object.spec.desired_version().unwrap_or_default()
            ),
        ),
        Cause::RolloutPaused => (
            reasons::ROLLOUT_PAUSED,
            format!(
                "the rollout is paused, so no outdated Machine is replaced or updated, and no controller is \
                 restarted; to resume the rollout, remove the annotation {PAUSE_ROLLOUT}"
            ),
        ),
        Cause::RolloutLoop(name) => (
            reasons::ROLLOUT_LOOP,
            format!(
                "Machine {name} was created from the current spec and is outdated already ({}), so the \
                 rollout has stopped instead of replacing Machines forever; correct the cause, and then \
                 delete the Machine. The cause may be the spec, the k0s that is pre-installed on the hosts, \
                 or a mutating webhook",
                differences(observed, name)
            ),
        ),
        Cause::ChangeRefused => {
            (reasons::CHANGE_REFUSED, refused::impossible_change(observed).unwrap_or_default())
        }
        Cause::NodeNotReady(name) => {
            let says =
                |it: &OwnMachine| Some(find(it.object.conditions(), NODE_READY)?.message.replace('\n', " "));
            (
                reasons::WAITING_FOR_NODE,
                format!("waiting for the Node of Machine {name} to be Ready{}", about(name, &says)),
            )
        }
        Cause::OnlyController(name) => (
            reasons::CANNOT_BE_REMEDIATED,
            format!(
                "Machine {name} is unhealthy, but it is the only controller; repair its host, or add replicas"
            ),
        ),
        Cause::RetriesExhausted(name) => (
            reasons::CANNOT_BE_REMEDIATED,
            format!(
                "Machine {name} is a replacement that has failed too, and spec.remediation.maxRetry allows no more \
                 attempts; correct the cause, and delete the Machine"
            ),
        ),
        Cause::RetryPeriod(name, at) => (
            reasons::WAITING_FOR_RETRY,
            format!("Machine {name} is a replacement that has failed too, and is not replaced before {at}"),
        ),
        Cause::Updating(name) => {
            (reasons::WAITING_FOR_UPDATE, format!("Machine {name} is being updated{}", progress()))
        }
        Cause::PlanRuns => {
            (reasons::WAITING_FOR_UPDATE, format!("waiting for the in-place update{}", progress()))
        }
        Cause::UpdateFailed(again) => (
            reasons::UPDATE_FAILED,
            format!(
                "the in-place update has not succeeded{}; check that the hosts can download this version, \
                 and that spec.k0sConfigSpec.downloadURL and downloadSHA256 are right. The k0s log on the \
                 host has the details. The next attempt is made when you correct those fields, or at \
                 {again}",
                progress()
            ),
        ),
        Cause::UpdateCannotDrain(name) => (
            reasons::UPDATE_FAILED,
            format!(
                "the update of Machine {name} has not finished, because its Node cannot be drained; check \
                 which pods remain on the Node, and run `kubectl get poddisruptionbudgets -A` in the \
                 workload cluster"
            ),
        ),
        Cause::UpdateStuck(name) => (
            reasons::UPDATE_FAILED,
            format!(
                "the update of Machine {name} has not finished{}; if the host runs a different version from \
                 the desired one, correct spec.k0sConfigSpec.downloadURL, which may contain {{version}}. \
                 Its Node may still be cordoned. To repeat the same update, run `kubectl delete plan {}` in \
                 the workload cluster",
                progress(),
                k0s::PLAN_NAME
            ),
        ),
        Cause::ForeignPlan if let Some(plan) = plan.filter(|plan| plan.is_for_workers()) => (
            reasons::FOREIGN_PLAN,
            format!(
                "waiting for the update of the workers {}, because autopilot carries out one Plan at a time{}",
                cluster_api::shortened(&plan.workers.join(", "), 500),
                progress()
            ),
        ),
        Cause::ForeignPlan => (
            reasons::FOREIGN_PLAN,
            format!(
                "the workload cluster has a Plan that somebody else has created (id {}){}; autopilot runs \
                 only one Plan at a time, so when that one is no longer needed, run `kubectl delete plan \
                 {}` there",
                plan.map_or("", |plan| &plan.id),
                progress(),
                k0s::PLAN_NAME
            ),
        ),
        Cause::NoControlNode(name) => (
            reasons::UPDATE_FAILED,
            format!(
                "Machine {name} has no ControlNode, so it cannot be updated in place or restarted; restart k0s on its host, or set \
                 spec.updateStrategy to Recreate if autopilot is disabled"
            ),
        ),
    }
}

/// How a Machine differs from the spec.
fn differences(observed: &Observed, name: &str) -> String {
    let mut all = observed.machines.iter().zip(up_to_date::compare(observed));
    all.find(|(it, _)| it.name() == name).map_or_default(|(_, found)| found.differences().join("; "))
}

fn without_host(observed: &Observed, name: &str) -> Option<String> {
    let machine = observed.machine(name)?;
    let (why, domain) = (machine.refusal()?, machine.object.spec.failure_domain.as_ref());
    Some(format!(
        "the infrastructure provider has failed to create a host for Machine {name}{}: {why}; if the \
         machine template is wrong, refer to a corrected one in spec.machineTemplate{}",
        domain.map_or_default(|domain| format!(" in failure domain {domain}")),
        // Only a first controller never moves by itself.
        if domain.is_some() && !observed.is_founded() {
            "; to try another domain, delete the Machine"
        } else {
            ""
        }
    ))
}

/// A first controller that may have started gets its time to join, although the user may have corrected what keeps it
/// from that (I-40).
fn corrected_too_late(observed: &Observed, name: &str) -> Option<String> {
    let machine = observed
        .machine(name)
        .filter(|it| !observed.is_founded() && it.can_join() && observed.machines.len() == 1)?;
    let why = late::advice(observed).or_else(|| {
        let changes = Some(differences(observed, name)).filter(|it| !it.is_empty())?;
        Some(format!(
            "Machine {name} got its bootstrap data before the spec changed, and keeps the old values \
             ({changes}); delete the Machine if it cannot start with them, which discards any data on it"
        ))
    })?;
    let state = start(observed, machine).map_or_default(|it| format!("; it has not joined: {it}"));
    Some(why + &state)
}

/// k0s needs five minutes to remove a dead member, which is no reason to suspect the controller that waits to join.
fn blocked_join(observed: &Observed) -> Option<String> {
    let facts = observed.facts();
    let members = Members::of(&facts).filter(|_| facts.storage.is_etcd())?;
    let dead = members.with_role(Role::Voter).find(|one| one.is_dead())?;
    Some(format!("etcd takes no new member while {} is down", dead.name()))
}

/// Whether a Machine should have joined by now.
pub fn is_slow(observed: &Observed, machine: &OwnMachine) -> bool {
    matches!(machine.record(), JoinRecord::Joining(since) if observed.now.duration_since(since) >= SLOW_JOIN)
}

pub(crate) fn leave_command(address: &str) -> String {
    format!("`k0s etcd leave --peer-address {}`", if address.is_empty() { "<its address>" } else { address })
}

fn host_problem(machine: &OwnMachine) -> Option<String> {
    machine.infrastructure.as_ref()?.fact.problem.clone()
}

/// What a new controller waits for.
fn start(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let data = machine.config.as_ref().and_then(|config| config.fact.problem.clone());
    let problem =
        data.or_else(|| host_problem(machine)).or_else(|| observed.workload.why_not().map(str::to_owned))?;
    // During a normal start, this would only tempt users to allow anonymous requests.
    let hint = health_paths::hint(observed, machine).filter(|_| is_slow(observed, machine));
    Some([problem].into_iter().chain(hint).collect::<Vec<_>>().join("; "))
}

/// The time that a Machine has to join, in words.
fn join_time(observed: &Observed) -> String {
    match observed.join_timeout().as_secs() {
        seconds @ 120.. if seconds % 60 == 0 => format!("{} minutes", seconds / 60),
        seconds => format!("{seconds} seconds"),
    }
}

/// What Cluster API waits for.
fn drain(machine: &OwnMachine) -> Option<String> {
    find(machine.object.conditions(), DELETING).map(|deleting| deleting.message.replace('\n', " "))
}
