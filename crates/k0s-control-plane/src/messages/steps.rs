//! Steps in words.

use api::reasons::k0s_control_plane::reconciled as reasons;
use cluster_api::Reason;
use cluster_api::conditions::{HEALTH_CHECK_SUCCEEDED, find};
use cluster_api::names::ANNOTATION_REMEDIATE_MACHINE;
use kube::ResourceExt;
use membership::{Cause, Facts, Trouble};

use super::{differences, join_time, of_cause};
use crate::decide::Step;
use crate::observed::Observed;
use crate::rollout::{in_place, restarts};
use crate::{adoption, resources, restore};

pub fn of_step(observed: &Observed, facts: &Facts, step: &Step) -> (Reason, String) {
    use membership::Step as Members;
    let progress = || {
        let plan = facts.own_plan().filter(|plan| plan.is_running());
        plan.map_or_default(|plan| format!("; {}", in_place::progress(observed, plan)))
    };
    let message = match step {
        Step::Wait(reason, message) => return (*reason, message.clone()),
        Step::Restore(step) => {
            let message = restore::status::condition(observed, step).map(|it| it.message);
            return (reasons::WAITING_FOR_RESTORE, message.unwrap_or_default());
        }
        Step::Adoption(step) => return adoption::message(observed, facts, step),
        Step::AddFinalizer => "adding the finalizer".to_owned(),
        Step::Adopt(machine) => format!("adopting Machine {}", machine.name_any()),
        Step::SetVersion(version) => format!("setting spec.version to {version}"),
        Step::RecordSize(Some(size)) => {
            format!("scaling back to {size} controllers, although the current spec cannot be applied")
        }
        Step::RecordSize(None) => "ending a repair".to_owned(),
        Step::Members(Members::Create(_)) if let Some(Ok(original)) = &observed.original => {
            format!(
                "creating a copy of Machine {}, because the current spec cannot be applied",
                original.machine
            )
        }
        Step::ForgetJoin(machine) => return of_cause(observed, &Cause::Joining(machine.name_any())),
        Step::AvoidDomains(_) => "recording a failure domain in which no host could be created".to_owned(),
        Step::RecordRestart => "a controller has restarted".to_owned(),
        Step::GenerateCas => "generating the CAs".to_owned(),
        Step::WriteKeyring(_) => {
            format!("writing Secret {}", encryption::secret_name(observed.cluster_name()))
        }
        Step::TakeOver => "taking over from the Go manager".to_owned(),
        Step::Members(step) => match step {
            Members::Wait(cause) => return of_cause(observed, cause),
            Members::Settled => return (reasons::RECONCILED, "all controllers have joined".to_owned()),
            Members::Create(name) => {
                format!("creating Machine {}", name.clone().unwrap_or_else(|| resources::new_name(observed)))
            }
            Members::EndCreation => "a Machine was created".to_owned(),
            Members::AbandonCreation(name) => format!("giving up the creation of Machine {name}"),
            Members::ReleaseInitLock => "letting another Machine initialize the cluster".to_owned(),
            Members::RecordJoining(name) => format!("Machine {name} begins to join"),
            Members::RecordJoined(name) => format!("Machine {name} has joined"),
            Members::RecordLeft(name) | Members::CleanUp(name) | Members::DeleteControlNode(name) => {
                format!("Machine {name} has left")
            }
            Members::RevokeToken(name) => format!("revoking the join token of Machine {name}"),
            Members::RemoveStray(peer) => {
                format!("removing the etcd member that a failed join has left at {}", peer.address)
            }
            Members::RecordDangling(name) => format!("Machine {name} has never joined"),
            Members::ClearDangling => "clearing the record of failed joins".to_owned(),
            // A controller that restarts for its update has not failed.
            Members::RecordUnhealthy(name) | Members::RecordHealthy(name) if is_updating(facts, name) => {
                return of_cause(observed, &Cause::Updating(name.clone()));
            }
            Members::RecordUnhealthy(name) => format!("Machine {name} has failed"),
            Members::RecordHealthy(name) if facts.lasting_outage => {
                format!(
                    "the workload cluster does not answer, so the remediation timeout of Machine {name} \
                     starts over when it answers again"
                )
            }
            Members::RecordHealthy(name) => format!("Machine {name} has recovered{}", progress()),
            Members::RecordDownload(name) => {
                format!("Machine {name} will be updated with the changed download")
            }
            Members::RecordVersion(name) => format!("Machine {name} was updated{}", progress()),
            Members::Delete(name) | Members::Replace(name)
                if facts.machines.iter().any(|it| it.name == *name && it.outdated) =>
            {
                format!("deleting Machine {name}, because it is outdated: {}", differences(observed, name))
            }
            Members::Delete(name) | Members::Replace(name) => {
                format!("deleting Machine {name}, because fewer replicas are desired")
            }
            Members::Remediate(name, _) => {
                let members = membership::Members::of(facts);
                let machine = facts.machines.iter().find(|it| it.name == *name);
                let why = machine.and_then(|it| {
                    membership::trouble(facts, it, members.as_ref().and_then(|all| all.named(name)))
                });
                format!(
                    "deleting Machine {name}, because {}",
                    why.map_or_default(|why| of_trouble(observed, name, why))
                )
            }
            Members::EndRemediation => "no replacement is needed any more".to_owned(),
            Members::RemoveMember(name) => format!("asking the dead member {name} to leave etcd"),
            Members::Forget(name) => format!("deleting the objects of the former controller {name}"),
            Members::StartUpdate(_) => {
                format!(
                    "updating the controllers to {} in place",
                    observed.object.spec.desired_version().unwrap_or_default()
                )
            }
            Members::Restart(name, _) => {
                format!("restarting k0s on Machine {name} to renew its certificates")
            }
            Members::RestartByLogin(name) => {
                format!("restarting k0s on Machine {name} {}", restarts::purpose(observed, name))
            }
            Members::CancelUpdate if facts.restart_plan().is_some() => {
                "deleting the autopilot Plan for the restart".to_owned()
            }
            Members::CancelUpdate => "deleting the autopilot Plan for the in-place update".to_owned(),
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

fn is_updating(facts: &Facts, name: &str) -> bool {
    membership::Members::of(facts).is_some_and(|all| all.named(name).is_some_and(|one| one.updating))
}

/// Why a Machine is to be replaced.
pub fn of_trouble(observed: &Observed, name: &str, trouble: Trouble) -> String {
    match trouble {
        Trouble::Forced => format!("it has the annotation {ANNOTATION_REMEDIATE_MACHINE}"),
        Trouble::NeverJoined => format!("it has not joined within {}", join_time(observed)),
        Trouble::HostGone => "its infrastructure machine was deleted".to_owned(),
        Trouble::Lost => {
            "it has been down for longer than spec.remediation.lostNodeTimeoutSeconds".to_owned()
        }
        Trouble::WithoutHost => "its provider has failed to create a host".to_owned(),
        Trouble::HealthCheck => {
            let check =
                observed.machine(name).and_then(|it| find(it.object.conditions(), HEALTH_CHECK_SUCCEEDED));
            let says = check.map(|it| if it.message.is_empty() { &it.reason } else { &it.message });
            format!("it has failed its health check ({})", says.map_or_default(|it| it.replace('\n', " ")))
        }
    }
}
