//! A cluster that is deleted and created again at once.

use jiff::SignedDuration;
use reconcile::ConditionStatus;

use super::settled::{condition, settled};
use super::world::effects;
use crate::cluster::model::observed::Observed;
use crate::cluster::plan::plan;
use crate::cluster::rules::adoption::former;

const SQLITE: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: emptyDir}";

/// The new cluster, which still finds the objects of the former one except its StatefulSet.
fn created_again() -> Observed {
    let mut seen = settled(SQLITE);
    seen.origin.uid = "uid-2".into();
    seen.origin.annotations.clear();
    seen.origin.labels.clear();
    seen.created = Some(seen.now);
    seen.control_plane = None;
    seen
}

#[test]
fn the_cas_of_a_deleted_cluster_are_not_adopted() {
    let mut seen = created_again();
    former::set_aside(&mut seen);
    let next = plan(&seen);
    assert!(next.all_effects().next().is_none(), "{:?}", effects(&next));
    let reconciled = condition(&next, "Reconciled");
    assert_eq!(
        (reconciled.status, reconciled.reason.as_str()),
        (ConditionStatus::False, "WaitingForFormerCluster")
    );
    assert!(reconciled.message.contains("Secret one-"), "{}", reconciled.message);
    assert_eq!(
        condition(&next, "Available").status,
        ConditionStatus::False,
        "pods of the former cluster do not count"
    );

    // Garbage collection has removed them all.
    former::set_aside(&mut seen);
    let next = effects(&plan(&seen));
    assert!(next.contains(&"MakeKeys { cas: [Ca, Proxy, Sa], certificates: [] }".to_owned()), "{next:?}");
}

#[test]
fn cas_that_users_bring_are_used_whoever_controls_them() {
    let mut seen = created_again();
    seen.secrets.retain(|secret| ["one-ca", "one-sa", "one-proxy"].contains(&&*secret.name));
    (seen.pods, seen.services, seen.config_maps) = (Vec::new(), Vec::new(), Vec::new());
    for (secret, controller) in seen.secrets.iter_mut().zip([None, Some("uid of an ExternalSecret"), None]) {
        (secret.controller, secret.cluster) = (controller.map(Into::into), None);
    }
    former::set_aside(&mut seen);
    let next = effects(&plan(&seen));
    assert_eq!(next, ["AddFinalizer", "apply Service kmc-one"]);
}

#[test]
fn pods_of_a_deleted_statefulset_still_belong_to_this_cluster() {
    let mut seen = settled(SQLITE);
    seen.created = seen.now.checked_sub(SignedDuration::from_hours(1)).ok();
    seen.control_plane = None;
    former::set_aside(&mut seen);
    assert!(seen.former.is_empty(), "{:?}", seen.former);
}
