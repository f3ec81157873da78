//! A cluster that is deleted and created again at once.

use jiff::SignedDuration;
use reconcile::ConditionStatus;

use crate::observed::Observed;
use crate::ownership::former;
use crate::reconcile::plan;
use crate::tests::settled::{condition, settled};
use crate::tests::world::effects;

const SQLITE: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: emptyDir}";

/// The new cluster, which still finds the objects of the former one except its StatefulSet.
fn created_again() -> Observed {
    let mut observed = settled(SQLITE);
    observed.metadata.uid = "uid-2".into();
    observed.metadata.annotations.clear();
    observed.metadata.labels.clear();
    observed.created = Some(observed.now);
    observed.control_plane = None;
    observed
}

#[test]
fn the_cas_of_a_deleted_cluster_are_not_adopted() {
    let mut observed = created_again();
    former::set_aside(&mut observed);
    let next = plan(&observed);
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
    former::set_aside(&mut observed);
    let next = effects(&plan(&observed));
    assert!(next.contains(&"MakeKeys { cas: [Ca, Proxy, Sa], certificates: [] }".to_owned()), "{next:?}");
}

#[test]
fn cas_that_users_bring_are_used_whoever_controls_them() {
    let mut observed = created_again();
    observed.secrets.retain(|secret| ["one-ca", "one-sa", "one-proxy"].contains(&&*secret.name));
    (observed.pods, observed.services, observed.config_maps) = (Vec::new(), Vec::new(), Vec::new());
    for (secret, controller) in
        observed.secrets.iter_mut().zip([None, Some("uid of an ExternalSecret"), None])
    {
        (secret.controller, secret.cluster) = (controller.map(Into::into), None);
    }
    former::set_aside(&mut observed);
    let next = effects(&plan(&observed));
    assert_eq!(next, ["AddFinalizer", "apply Service kmc-one"]);
}

#[test]
fn pods_of_a_deleted_statefulset_still_belong_to_this_cluster() {
    let mut observed = settled(SQLITE);
    observed.created = observed.now.checked_sub(SignedDuration::from_hours(1)).ok();
    observed.control_plane = None;
    former::set_aside(&mut observed);
    assert!(observed.former.is_empty(), "{:?}", observed.former);
}
