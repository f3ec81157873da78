//! Steps and causes in words.

use api::reasons::k0s_control_plane::reconciled as reasons;
use cluster_api::Reason;
use cluster_api::conditions::{DELETING, find};
use jiff::SignedDuration;
use kube::ResourceExt;
use membership::{Cause, JOIN_TIMEOUT, Record};

use crate::annotations::{self, RETRY_JOIN, SKIP_LEAVE};
use crate::decide::{self, Step};
use crate::objects;
use crate::observe::{Observed, OwnMachine};

/// k0s gives up a join after four minutes, so after this time users are told what may have happened.
pub const SLOW_JOIN: SignedDuration = SignedDuration::from_mins(5);

pub fn of_step(observed: &Observed, step: &Step) -> (Reason, String) {
    use membership::Step as Members;
    let message = match step {
        Step::Wait(reason, message) => return (*reason, message.clone()),
        Step::AddFinalizer => "adding the finalizer".to_owned(),
        Step::Adopt(machine) => format!("adopting Machine {}", machine.name_any()),
        Step::GenerateCas => "generating the CAs".to_owned(),
        Step::Members(step) => match step {
            Members::Wait(cause) => return of_cause(observed, cause),
            Members::Settled => return (reasons::RECONCILED, "all controllers have joined".to_owned()),
            Members::Create(name) => {
                format!("creating Machine {}", name.clone().unwrap_or_else(|| objects::new_name(observed)))
            }
            Members::EndCreation => "a Machine was created".to_owned(),
            Members::AbandonCreation(name) => format!("giving up the creation of Machine {name}"),
            Members::ReleaseInitLock => "letting another Machine found the cluster".to_owned(),
            Members::RecordJoining(name) => format!("Machine {name} begins to join"),
            Members::RecordJoined(name) => format!("Machine {name} has joined"),
            Members::RecordLeft(name) | Members::CleanUp(name) | Members::DeleteControlNode(name) => {
                format!("Machine {name} has left")
            }
            Members::RecordDangling(name) => format!("Machine {name} has never joined"),
            Members::ClearDangling => "forgetting the joins that have failed".to_owned(),
            Members::Delete(name) => format!("deleting Machine {name}, because fewer replicas are desired"),
            Members::AskToLeave(name) | Members::SignalLeave(name) => {
                format!("asking Machine {name} to leave etcd")
            }
            Members::WithdrawLeave(name, cause) => {
                format!("Machine {name} stays in etcd for now: {}", of_cause(observed, cause).1)
            }
            Members::Release(name) => format!("releasing Machine {name}"),
            Members::DeleteLease(name) => format!("deleting the lease {name} of a former controller"),
            Members::DeleteAll => "deleting all Machines".to_owned(),
            Members::RemoveFinalizer => "removing the finalizer".to_owned(),
        },
    };
    (reasons::PROGRESSING, message)
}

pub fn of_cause(observed: &Observed, cause: &Cause) -> (Reason, String) {
    let about = |name: &str, detail: &dyn Fn(&OwnMachine) -> Option<String>| {
        let detail = observed.machine(name).and_then(detail).filter(|text| !text.is_empty());
        detail.map(|text| format!(": {text}")).unwrap_or_default()
    };
    let command = |name: &str| {
        let address = observed.machine(name).and_then(OwnMachine::peer_address);
        leave_command(&address.map(|address| address.to_string()).unwrap_or_default())
    };
    let advice = |name: &str| {
        format!(
            "read the log of k0scontroller on its host; if it died while it joined, run {} on a healthy controller and \
             delete the Machine",
            command(name)
        )
    };
    match cause {
        Cause::Workers => (
            reasons::WAITING_FOR_WORKERS_DELETION,
            format!("waiting for the deletion of worker Machines and MachinePools ({} left)", observed.workers),
        ),
        Cause::Deleting(name) => (
            reasons::WAITING_FOR_MACHINE_DELETION,
            format!("waiting for the deletion of Machine {name}{}", about(name, &|it| host_problem(it).or_else(|| drain(it)))),
        ),
        Cause::NoSpec => decide::spec_obstacle(observed).unwrap_or((reasons::WAITING_FOR_CLUSTER, String::new())),
        Cause::Unreachable => (
            reasons::CONNECTION_DOWN,
            format!(
                "no Machine is created, drained or released until the controllers can be seen again: {}",
                why_unknown(observed)
            ),
        ),
        Cause::AllLost => (
            reasons::ALL_CONTROLLERS_LOST,
            "no controller of this cluster is left, and restoring one is not supported yet; if its data survives in a \
             database or backup, save the Secrets with its CAs, then delete the Cluster and create it again"
                .to_owned(),
        ),
        Cause::Joining(name) => {
            let mut parts = vec![format!("waiting for Machine {name} to join{}", about(name, &|it| start(observed, it)))];
            if let Some(machine) = observed.machine(name) {
                let holds_others = !machine.can_join() && observed.joined().any(|it| it.object.is_deleting());
                parts.extend(holds_others.then(|| "if it cannot get a host, add one or delete this Machine".to_owned()));
                parts.extend(is_slow(observed, machine).then(|| advice(name)));
                parts.extend(machine.object.is_deleting().then(|| {
                    format!(
                        "it is deleted, but an interrupted join can block etcd, so it is held for up to {} minutes \
                         unless you annotate it with {SKIP_LEAVE}",
                        JOIN_TIMEOUT.as_mins()
                    )
                }));
            }
            (reasons::WAITING_FOR_JOIN, parts.join("; "))
        }
        Cause::NeverJoined(name) => (
            reasons::NEVER_JOINED,
            format!(
                "Machine {name} has not joined within {} minutes{}; {}",
                JOIN_TIMEOUT.as_mins(),
                about(name, &|it| start(observed, it)),
                advice(name)
            ),
        ),
        Cause::Dangling => {
            // A pool may have given the host to a controller that works, which must not be removed.
            let members = || observed.controllers().into_iter().flat_map(|it| it.members.iter().flatten());
            let each = annotations::dangling(observed.object.annotations()).map(|(name, address)| {
                (name, if members().any(|member| member.peer_address == address) { "" } else { address })
            });
            let each: Vec<_> = each.map(|(name, address)| format!("{} for {name}", leave_command(address))).collect();
            let message = format!(
                "Machines that never joined may have left members in etcd; if `k0s etcd member-list` on a healthy \
                 controller shows one without a name, run {} there; then give the annotation {RETRY_JOIN} of this \
                 control plane a new value",
                each.join(" or ")
            );
            (reasons::DANGLING_MEMBER_SUSPECTED, message)
        }
        Cause::Leaving(name) => {
            let says = |_: &OwnMachine| {
                let member = observed.controllers()?.members.as_ref()?.iter().find(|it| it.name == *name)?;
                Some(member.message.clone())
            };
            (reasons::WAITING_FOR_LEAVE, format!("waiting for {name} to leave etcd{}", about(name, &says)))
        }
        Cause::Draining(name) => (
            reasons::WAITING_FOR_LEAVE,
            format!("Machine {name} leaves after its drain and the hooks of others{}", about(name, &drain)),
        ),
        Cause::Paused(name) => {
            (reasons::MACHINE_HELD, format!("Machine {name} is paused; remove its annotation cluster.x-k8s.io/paused"))
        }
        Cause::SkipsLeave(name) => (
            reasons::MACHINE_HELD,
            format!("Machine {name} would stay a member of etcd if it were deleted; remove its annotation {SKIP_LEAVE}"),
        ),
        Cause::Unobserved(name) => (reasons::WAITING_FOR_LEASE, format!("waiting for Machine {name} to renew its lease")),
        Cause::NoLeader => (reasons::WAITING_FOR_LEASE, "waiting for the controllers to elect a leader".to_owned()),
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
                "etcd member {name} has no Machine that stays; to remove it, set spec.leave of its EtcdMember in the \
                 workload cluster to true"
            ),
        ),
        Cause::CannotBeAsked(name) => (
            reasons::MACHINE_HELD,
            format!(
                "Machine {name} has joined etcd and has no complete EtcdMember; restart k0s on its host, or run {} on a \
                 healthy controller, delete the EtcdMember if there is one, and annotate the Machine with {SKIP_LEAVE}",
                command(name)
            ),
        ),
        Cause::Quorum { remaining, needed } => (
            reasons::QUORUM_AT_RISK,
            format!("the quorum needs {needed} other healthy controllers, and there would be {remaining}"),
        ),
        Cause::NeedsSurvivingQuorum(name) => {
            let version = observed.machine(name).and_then(|machine| observed.running_version(machine));
            let message = format!(
                "k0s {} stops a member before it removes it, so going from two controllers to one would destroy the \
                 quorum; use three replicas, or v1.35.5 or later",
                version.map_or_else(|| "of an unknown version".to_owned(), |version| version.to_string())
            );
            (reasons::LEAVE_NEEDS_SURVIVING_QUORUM, message)
        }
        Cause::Replacement => (reasons::WAITING_FOR_REPLACEMENT, "a replacement has to join first".to_owned()),
        Cause::OnlyCopy(name) => (
            reasons::MACHINE_HELD,
            format!(
                "Machine {name} has the only copy of the data, and no other can join; to give up the data, delete the \
                 Cluster or annotate the Machine with {SKIP_LEAVE}"
            ),
        ),
        Cause::JustJoined(name, until) => {
            (reasons::WAITING_FOR_JOIN, format!("Machine {name} has just joined, so none is deleted before {until}"))
        }
    }
}

/// Why the members are not known.
pub fn why_unknown(observed: &Observed) -> &str {
    observed.workload.why_not().unwrap_or("the workload cluster has not listed its EtcdMembers yet")
}

/// Whether a Machine should have joined by now.
pub fn is_slow(observed: &Observed, machine: &OwnMachine) -> bool {
    matches!(machine.record(), Record::Joining(since) if observed.now.duration_since(since) >= SLOW_JOIN)
}

fn leave_command(address: &str) -> String {
    format!("`k0s etcd leave --peer-address {}`", if address.is_empty() { "<its address>" } else { address })
}

fn host_problem(machine: &OwnMachine) -> Option<String> {
    machine.infrastructure.as_ref()?.fact.problem.clone()
}

/// What a new controller waits for.
fn start(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let data = machine.config.as_ref().and_then(|config| config.fact.problem.clone());
    data.or_else(|| host_problem(machine)).or_else(|| observed.workload.why_not().map(str::to_owned))
}

/// What Cluster API waits for.
fn drain(machine: &OwnMachine) -> Option<String> {
    find(machine.object.conditions(), DELETING).map(|deleting| deleting.message.replace('\n', " "))
}
