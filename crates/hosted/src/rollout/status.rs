//! Why a restart that is due does not happen.

use super::restart::Restart;
use crate::preflight::permits::{Blocker, Disruption, StatefulSetRole};
use crate::situation::Situation;

/// What to append to the progress of a rollout. It asks the table of permits, as the decision does.
pub(crate) fn remark(situation: &Situation<'_>) -> String {
    let restarts = [
        (StatefulSetRole::Etcd, &situation.etcd_restart),
        (StatefulSetRole::ControlPlane, &situation.restart),
    ];
    let due = restarts.into_iter().find(|(_, (restart, _))| *restart != Restart::Nothing);
    let blocker =
        due.and_then(|(set, (_, urgency))| situation.permit(Disruption::Restart(set, *urgency)).err());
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
