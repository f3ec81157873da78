//! Whether a cluster is deleted now.

use std::time::Duration;

use api::reasons::cluster::events::TIME_IS_OVER;
use api::time_to_live::{DELETE_AFTER, TimeToLive};
use jiff::Timestamp;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, ObjectId, Plan, PublishWhen, Requeue};

use super::Expires;

/// Timers do not follow the wall clock when it is corrected, or while the computer is suspended.
const LONGEST_TIMER: Duration = Duration::from_mins(5);

/// The rules, in order:
///
/// 1. The cluster is being deleted, is paused, or has no time to live: do nothing.
/// 2. The annotation cannot be followed, or a control plane `is_kept` by its label: warn. Control planes are not watched.
/// 3. There is time left: wait.
/// 4. Delete the cluster, unless it has changed since it was read. So an extension that has succeeded always counts.
pub fn plan<K: Expires>(cluster: &K, now: Timestamp, is_kept: bool) -> Plan<()> {
    let settled = Plan::nothing("Settled", "");
    match &if is_kept { TimeToLive::of_protected() } else { cluster.time_to_live() } {
        _ if cluster.meta().deletion_timestamp.is_some() || cluster.is_paused() => settled,
        TimeToLive::Unlimited => settled,
        TimeToLive::Refused(reason, message) => Plan {
            events: vec![Event { publish: PublishWhen::New, ..Event::warning(*reason, message) }],
            requeue: if is_kept { Requeue::In(LONGEST_TIMER) } else { Requeue::OnChange },
            ..Plan::nothing(reason.name, message)
        },
        TimeToLive::Until(end) if *end > now => {
            let left = end.duration_since(now).unsigned_abs();
            Plan { requeue: Requeue::In(left.min(LONGEST_TIMER)), ..settled }
        }
        TimeToLive::Until(end) => {
            let message = format!(
                "the cluster is deleted, because the time in annotation {DELETE_AFTER} ended at {end}"
            );
            let what = ObjectId::of::<K>(&cluster.namespace().unwrap_or_default(), &cluster.name_any());
            let uid = cluster.uid().unwrap_or_default();
            let version = cluster.resource_version().unwrap_or_default();
            Plan {
                effects: vec![Effect::DeleteUnchanged { what, uid, version }],
                events: vec![Event::normal(TIME_IS_OVER, &message)],
                ..Plan::nothing("Delete", message)
            }
        }
    }
}
