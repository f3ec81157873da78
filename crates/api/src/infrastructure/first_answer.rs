//! When the infrastructure of a new hosted cluster is reported as provisioned (K-39).
//!
//! Cluster API first connects to a cluster at that moment, and after a failure only every 30 seconds. Workers need the
//! API anyway, so waiting for its first answer delays nothing.

use std::time::Duration;

use cluster_api::Cluster;
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;

use crate::records::CLUSTER_ID;

/// Enough to pull the image and start. The manager may never reach an API that others can reach.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_mins(2);

/// How much longer the infrastructure of this Cluster waits for the API's first answer; `None` if it does not.
pub fn awaited(cluster: &Cluster, now: Timestamp) -> Option<Duration> {
    let is_hosted = cluster.spec.control_plane_ref.as_ref()?.kind == "K0smotronControlPlane";
    if !is_hosted || cluster.annotations().contains_key(CLUSTER_ID) || cluster.infrastructure_provisioned() {
        return None;
    }
    let left = GRACE_PERIOD.checked_sub(now.duration_since(cluster.creation_timestamp()?.0))?;
    Duration::try_from(left).ok().filter(|left| !left.is_zero())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn seconds_left(after: i64, patch: impl FnOnce(&mut Value)) -> Option<u64> {
        let created = Timestamp::UNIX_EPOCH;
        let mut cluster = json!({
            "metadata": {"creationTimestamp": created},
            "spec": {"controlPlaneRef": {"apiGroup": "g", "kind": "K0smotronControlPlane", "name": "n"}},
        });
        patch(&mut cluster);
        let now = created + SignedDuration::from_secs(after);
        awaited(&serde_json::from_value(cluster).unwrap(), now).map(|left| left.as_secs())
    }

    #[test]
    fn k39_a_new_hosted_cluster_waits_for_its_first_answer_but_not_for_long() {
        assert_eq!([5, 120, 999].map(|after| seconds_left(after, |_| {})), [Some(115), None, None]);
        assert_eq!(seconds_left(5, |it| it["metadata"]["annotations"][CLUSTER_ID] = json!("id")), None);
    }

    #[test]
    fn k39_nothing_waits_on_machines_or_once_cluster_api_has_tried() {
        assert_eq!(
            seconds_left(5, |it| it["spec"]["controlPlaneRef"]["kind"] = json!("K0sControlPlane")),
            None
        );
        let provisioned = json!({"initialization": {"infrastructureProvisioned": true}});
        assert_eq!(seconds_left(5, |it| it["status"] = provisioned), None);
    }
}
