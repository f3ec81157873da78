//! Restarts of pods, and what holds them up.

pub mod image_check;
pub mod pods;
mod templates;

use api::reasons::cluster::control_plane_functional::NO_READY_REPLICAS;
use api::reasons::cluster::{control_plane_up_to_date as up_to_date, events as event};
use health::Halt;
use reconcile::{Effect, Event, Requeue};

use super::restart::{Restart, Rollout};
use super::{rollback, surge, upgrade};
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::facts::pod_problem;
use crate::plan::{ClusterPlan, IN_A_MINUTE, SOON};
use crate::preflight::disrupt;
use crate::preflight::permits::{Disruption, Permit, StatefulSetRole, Urgency};
use crate::proposal::{Kind, Progress, Proposal, Step};
use crate::resources::plan::{Change, declare};
use crate::situation::Situation;
use crate::storage::data_volume;

const ROLLING_OUT: &str = "RollingOut";

/// Restarts a pod at once that does not work and runs an outdated revision (H-24).
pub(crate) fn repair<'a>(situation: &'a Situation<'a>, role: StatefulSetRole) -> Proposal<'a> {
    let next = situation.restart_in(role);
    if next.urgency >= Urgency::Repair { restart(situation, role) } else { Proposal::default() }
}

/// Restarts one pod that is due (H-12, H-23).
pub(crate) fn restart<'a>(situation: &'a Situation<'a>, role: StatefulSetRole) -> Proposal<'a> {
    let next = situation.restart_in(role);
    let proposal = match &next.restart {
        Restart::Nothing => return Proposal::default(),
        Restart::Pod { name, why, repair, .. } => {
            let preparation = (!repair).then(|| match role {
                StatefulSetRole::Etcd => move_leader(situation, name),
                StatefulSetRole::ControlPlane => surge(situation),
            });
            Proposal::step(
                preparation.flatten().unwrap_or_else(|| delete(situation.observed, role, name, why)),
            )
        }
        Restart::Stalled(why) => Proposal::wait(up_to_date::ROLLOUT_STALLED.name, why),
        Restart::Wait(why, until) => Proposal {
            progress: Some(Progress { until: *until, ..Progress::new(ROLLING_OUT, why) }),
            ..Proposal::default()
        },
        Restart::OutsideWindow(opening) => {
            Proposal::wait(up_to_date::OUTSIDE_WINDOW.name, format!("the window opens at {opening}"))
        }
    };
    let surges = proposal.step.as_ref().is_some_and(|step| step.kind == Kind::Surge);
    proposal.needs(if surges {
        Disruption::Surge(next.urgency)
    } else {
        Disruption::Restart(role, next.urgency)
    })
}

fn delete<'a>(observed: &'a Observed, role: StatefulSetRole, name: &'a str, why: &str) -> Step<'a> {
    let step = if role == StatefulSetRole::Etcd { "RestartEtcd" } else { "RestartControlPlane" };
    let write = move |plan: &mut ClusterPlan, permit: Option<Permit>| {
        let pod = role.pods(observed).iter().find(|pod| pod.name == name);
        plan.effects.extend(pod.and_then(|pod| disrupt::delete_pod(permit?, observed, pod)));
        plan.events.push(Event::normal(event::RESTARTING_POD, &plan.message));
    };
    Step::new(step, format!("{name} restarts: {why}"), write).of_kind(Kind::Restart(name.to_owned()))
}

/// The leader of etcd hands over before it restarts, which saves an election (H-31).
fn move_leader<'a>(situation: &Situation<'_>, pod: &'a str) -> Option<Step<'a>> {
    let members = &situation.membership.as_ref()?.live.as_ref()?.members;
    (members.len() > 1 && members.iter().any(|member| member.leader && member.name == pod)).then(|| {
        Step::new("MoveLeader", format!("moving the leadership of etcd away from {pod}"), |plan, _| {
            plan.effects.push(Effect::Act(Action::MoveLeader(pod.to_owned())));
            plan.requeue = plan.requeue.or_sooner(SOON);
        })
    })
}

/// The only replica gets a second one before it restarts (H-26).
fn surge<'a>(situation: &'a Situation<'a>) -> Option<Step<'a>> {
    (surge::is_possible(situation.observed) && situation.replicas == 1).then(|| {
        let write = |plan: &mut ClusterPlan, _| {
            declare(plan, situation, Change::Surge);
            plan.events.push(Event::normal(event::SURGING, &plan.message));
        };
        Step::new("Surge", "a second pod starts, so that the first one can restart", write)
            .of_kind(Kind::Surge)
    })
}

/// Why pods keep their templates, or outdated ones stay.
pub(crate) fn hold<'a>(situation @ Situation { observed, blocked, .. }: &Situation<'_>) -> Proposal<'a> {
    let proposal = match (situation.halt(), blocked) {
        (Some(Halt::Regression(why)), _) => Proposal::wait(up_to_date::ROLLOUT_STALLED.name, why),
        (Some(Halt::Starting(why)), _) => Proposal::wait(ROLLING_OUT, why),
        (None, Some(why)) => Proposal::wait(up_to_date::UPGRADE_BLOCKED.name, why),
        _ if situation.keeps_pod => {
            Proposal::wait(up_to_date::PENDING_CHANGE.name, data_volume::pending(observed))
        }
        _ => Proposal::default(),
    };
    // Updates of the nodes of the workload cluster are not watched.
    let awaits_kubelets = blocked.is_some() && upgrade::needs_kubelets(observed, &situation.desired);
    proposal.again(if awaits_kubelets { IN_A_MINUTE } else { Requeue::OnChange })
}

/// Waits for pods that are not Ready, and looks again when one is overdue or may be admitted.
pub(crate) fn await_replicas<'a>(situation @ Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    let (ready, replicas) = (observed.ready(), situation.desired.spec.effective_replicas());
    let waiting = (ready < replicas).then(|| {
        let why = pod_problem(&observed.pods)
            .unwrap_or_else(|| format!("{ready} of {replicas} replicas are Ready"));
        Proposal::wait(NO_READY_REPLICAS.name, why)
    });
    let [pods, etcd_pods] = [&observed.pods, &observed.etcd_pods].map(|pods| pods.iter().collect::<Vec<_>>());
    let rollouts = [situation.control_plane_rollout(&pods), situation.etcd_rollout(&etcd_pods)];
    let timers = (rollouts.iter().flatten().filter_map(Rollout::timer))
        .chain(rollback::timer(observed))
        .chain(observed.refused_successors.iter().map(|refused| refused.again))
        .chain(observed.missing_pods.as_ref().map(|missing| missing.again));
    waiting.unwrap_or_default().again_at(observed, timers)
}
