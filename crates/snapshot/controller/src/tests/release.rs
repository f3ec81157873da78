use std::time::Duration;

use reconcile::{Effect, Requeue};

use super::*;
use crate::release::{HeldSecret, Observed, plan};

#[test]
fn h162_a_deleted_secret_stays_only_for_a_cluster_that_goes_too() {
    let of = |deleted_for: Option<i64>, users_leave: &[bool]| {
        let deleted = deleted_for.map(|seconds| at(1) - SignedDuration::from_secs(seconds));
        let metadata =
            json!({"deletionTimestamp": deleted, "finalizers": ["a/b", "k0smotron.io/hosted-backup"]});
        let secret = std::sync::Arc::new(from_value(json!({"metadata": metadata})).unwrap());
        plan::<HostedCluster, HeldSecret>(&Observed {
            object: secret,
            users_leave: users_leave.to_vec(),
            now: at(1),
        })
    };
    for (stays, next) in [
        (of(None, &[false]), Requeue::OnChange),
        (of(Some(3), &[false]), Requeue::In(Duration::from_secs(7))),
        (of(Some(900), &[false, true]), Requeue::OnChange),
    ] {
        assert_eq!((stays.effects.len(), stays.requeue), (0, next));
    }
    for goes in [of(None, &[]), of(Some(0), &[]), of(Some(10), &[false])] {
        let [Effect::Patch { patch, .. }] = &goes.effects[..] else { panic!("{goes:?}") };
        assert_eq!(
            patch["metadata"],
            json!({"finalizers": ["a/b"], "labels": {"k0smotron.io/hosted-backup": null}})
        );
    }
}
