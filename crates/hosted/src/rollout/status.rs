//! The condition `ControlPlaneUpToDate`, and the versions in the status.

use api::reasons::cluster::control_plane_up_to_date as up_to_date;
use reconcile::Condition;

use super::image_check::{self, State};
use super::restart::{Restart, Rollout};
use super::{rollback, upgrade};
use crate::observed::count;
use crate::observed::facts::pod_problem;
use crate::observed::history::ready_versions;
use crate::preflight::mode;
use crate::preflight::permits::{Blocker, Disruption, StatefulSetRole};
use crate::proposal::Decision;
use crate::situation::Situation;
use crate::storage::data_volume;
use crate::takeover::conversion;

/// What to append to the progress of a rollout: the blocker that the decision met for the next restart, etcd first.
fn remark(decision: &Decision<'_>) -> String {
    let of = |role| {
        decision.blockers.iter().find(|(disruption, _)| match disruption {
            Disruption::Restart(of, _) => *of == role,
            Disruption::Surge(_) => role == StatefulSetRole::ControlPlane,
            _ => false,
        })
    };
    let blocker = StatefulSetRole::BOTH.into_iter().find_map(of).and_then(|(_, blocker)| *blocker);
    blocker.and_then(end).map_or_default(|end| format!("; the next restart waits until {end}"))
}

fn end(blocker: Blocker) -> Option<&'static str> {
    Some(match blocker {
        Blocker::SuccessorRefused(_) => "the new pod would be admitted; see the condition Reconciled",
        Blocker::QuorumLost | Blocker::EtcdDegraded => {
            "all members of etcd are Ready; see the condition EtcdHealthy"
        }
        Blocker::TwoMembers | Blocker::MemberChanging | Blocker::MemberWaiting => {
            "the members of etcd have changed; see the condition EtcdHealthy"
        }
        Blocker::ComponentsUnproven => "the components work in the new pods",
        Blocker::VolumeInUse => "the pending Snapshot has ended",
        Blocker::SurgeEnding => "the second pod has ended",
        // The others end with the next write, block no restart, or have a message of their own.
        _ => return None,
    })
}

pub(crate) fn up_to_date(situation: &Situation<'_>, decision: &Decision<'_>) -> Condition {
    if let Some(message) = &situation.blocked {
        return Condition::new(up_to_date::TYPE, false, up_to_date::UPGRADE_BLOCKED, message.clone());
    }
    if situation.keeps_pod {
        let message = data_volume::pending(situation.observed);
        return Condition::new(up_to_date::TYPE, false, up_to_date::PENDING_CHANGE, message);
    }
    if let Some(check) = &situation.image_check
        && let Some(message) = check.hold()
    {
        let reason = match check.state {
            State::Failed(_) | State::TurnedAway(..) => up_to_date::ROLLOUT_STALLED,
            _ => up_to_date::NOT_ALL_REPLICAS_UP_TO_DATE,
        };
        return Condition::new(up_to_date::TYPE, false, reason, message);
    }
    let observed = situation.observed;
    let [pods, etcd_pods] =
        [&observed.pods, &observed.etcd_pods].map(|pods| observed.placement.reachable(pods));
    if let Some(held) = &situation.held_upgrade {
        // The upgrade waits for all members, so it would hide why one of them never gets Ready.
        return match situation.etcd_rollout(&etcd_pods).as_ref().and_then(Rollout::stalled) {
            Some(why) => Condition::new(
                up_to_date::TYPE,
                false,
                up_to_date::ROLLOUT_STALLED,
                format!("{why}; {}", held.wait.message),
            ),
            None => Condition::new(up_to_date::TYPE, false, held.reason, &held.wait.message),
        };
    }
    if mode::is_down(observed) {
        return Condition::new(up_to_date::TYPE, true, up_to_date::HIBERNATED, "");
    }
    let rollouts = [situation.control_plane_rollout(&pods), situation.etcd_rollout(&etcd_pods)];
    if let Some(message) =
        rollouts.iter().flatten().rev().find_map(Rollout::stalled).or_else(|| rollback::problem(observed))
    {
        let message = message + &image_check::remedy(observed) + rollback::remedy(observed);
        return Condition::new(up_to_date::TYPE, false, up_to_date::ROLLOUT_STALLED, message);
    }
    if let Some(health::Halt::Regression(message)) = situation.halt() {
        let message = message
            + ". Do that soon, because an old pod that is evicted is recreated with the failing template";
        return Condition::new(up_to_date::TYPE, false, up_to_date::ROLLOUT_STALLED, message);
    }
    if let Some(Restart::OutsideWindow(opening)) =
        rollouts.iter().flatten().map(Rollout::next).find(|next| *next != Restart::Nothing)
    {
        let message = format!("pods restart when spec.rollout.window opens, at {opening}");
        return Condition::new(up_to_date::TYPE, false, up_to_date::OUTSIDE_WINDOW, message);
    }
    if let Some(message) = conversion::pending(situation.observed, &situation.desired, &situation.conversion)
    {
        return Condition::new(up_to_date::TYPE, false, up_to_date::PENDING_CHANGE, message);
    }
    let desired = situation.desired.spec.effective_replicas();
    let (updated, all) = (situation.updated_replicas(), count(observed.pods.len()));
    let [_, etcd] = &rollouts;
    let etcd_is_outdated = etcd.as_ref().is_some_and(|rollout| rollout.next() != Restart::Nothing);
    let held = match situation.restart_in(situation.database()).forbidden_by {
        Some(Blocker::PvcsDeleted(_)) => {
            "; pods with the database are not restarted, because their PVCs have been deleted"
        }
        Some(Blocker::NodeDraining(_)) => {
            "; the pod with the data is not restarted while its node is cordoned"
        }
        Some(_) => "; no pod is restarted until the problem in condition CertificatesAvailable is solved",
        None => "",
    };
    if let Some(growth) = situation.growths.first() {
        return Condition::new(up_to_date::TYPE, false, up_to_date::VOLUMES_GROWING, growth.message() + held);
    }
    // During a surge, the second pod is the only one for a moment.
    let surges = situation.replicas > desired;
    let has_surplus = observed.pods.iter().any(|pod| pod.ordinal() >= Some(desired));
    if updated == desired && all == desired && !etcd_is_outdated && !surges && !has_surplus {
        let announcement = rollouts.iter().flatten().find_map(Rollout::announcement);
        let message = announcement.map_or_default(|text| text + held);
        return Condition::new(up_to_date::TYPE, true, up_to_date::ALL_REPLICAS_UP_TO_DATE, message);
    }
    let has_second_pod =
        observed.pods.iter().any(|pod| pod.ordinal() == Some(1) && pod.fact.ready_since.is_some());
    let message = if surges && has_second_pod {
        format!("a second pod serves until the only replica has restarted{held}")
    } else if surges {
        format!(
            "the only replica restarts as soon as a second pod is Ready, which is removed afterwards{held}"
        )
    } else if updated == desired && etcd_is_outdated {
        format!(
            "the pods of etcd {}{held}",
            if held.is_empty() { "restart one at a time" } else { "are not up to date" }
        )
    } else {
        format!("{} of {desired} replicas are up to date{held}", updated.min(desired))
    };
    let why = pod_problem(&situation.observed.pods).map_or_default(|why| format!("; {why}"));
    Condition::new(
        up_to_date::TYPE,
        false,
        up_to_date::NOT_ALL_REPLICAS_UP_TO_DATE,
        message + &why + &remark(decision),
    )
}

/// The highest version may have written data that the lowest one cannot read, so it is remembered when its pods are
/// gone (H-27).
pub(crate) fn highest_version(situation: &Situation<'_>, lowest: Option<&str>) -> Option<String> {
    let observed = situation.observed;
    let is_history = situation.is_rolled_out() || upgrade::starts_over(observed, &situation.desired);
    let known = observed.status.highest_version.as_ref().filter(|_| !is_history);
    let highest = ready_versions(observed).chain(known.and_then(|text| text.parse().ok())).max()?.to_string();
    (Some(&*highest) != lowest).then_some(highest)
}
