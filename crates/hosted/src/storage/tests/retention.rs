//! The last spec decides which PVCs are deleted with a cluster, whatever the StatefulSet says.

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use reconcile::{Effect, Guard, Requeue};
use serde_json::{Value, json};

use crate::certificates::tests::kept_cas;
use crate::observed::Observed;
use crate::plan::ClusterPlan;
use crate::reconcile::plan;
use crate::tests::settled::settled;
use crate::tests::world::{effects, with_spec};

const DELETED: &str = "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {etcd: {autoDeletePVCs: true}}";
const KEPT: &str = "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {etcd: {autoDeletePVCs: false}}";

/// A cluster that ran with the first spec and is deleted with the second one. The control plane is gone already.
fn deleted(ran: &str, with: &str) -> Observed {
    let mut observed = kept_cas::with_copy(settled(ran));
    let set = observed.etcd.as_mut().unwrap();
    // As a former release has left it.
    set.fact.deletes_claims = ran == DELETED;
    if set.fact.deletes_claims {
        let owner =
            OwnerReference { uid: set.uid.clone(), kind: "StatefulSet".into(), ..OwnerReference::default() };
        observed.claims.iter_mut().for_each(|claim| claim.owners = vec![owner.clone()]);
    }
    observed.spec = with_spec(with).spec;
    (observed.deleting, observed.control_plane) = (true, None);
    observed
}

fn patches(plan: &ClusterPlan) -> Vec<(&str, &Value)> {
    let all = plan.all_effects().map(|effect| match effect {
        Effect::Patch { what, patch, .. } => (what.name.as_str(), patch),
        other => panic!("{other:?}"),
    });
    all.collect()
}

/// The StatefulSet has the new policy, which its controller has not observed yet.
fn retained(mut observed: Observed) -> Observed {
    let next = plan(&observed);
    let [(name, patch)] = patches(&next)[..] else { panic!("{:?}", effects(&next)) };
    assert_eq!(name, "kmc-one-etcd");
    assert_eq!(patch["spec"], json!({"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Retain"}}));
    let set = observed.etcd.as_mut().unwrap();
    set.annotations = serde_json::from_value(patch["metadata"]["annotations"].clone()).unwrap();
    (set.fact.deletes_claims, set.fact.current) = (false, false);
    observed
}

#[test]
fn pvcs_that_stay_lose_their_owner_before_the_statefulset_is_deleted() {
    let mut observed = retained(deleted(DELETED, KEPT));
    let waits = plan(&observed);
    assert!(
        waits.all_effects().next().is_none(),
        "its controller may still make it an owner: {:?}",
        effects(&waits)
    );
    assert!(matches!(waits.requeue, Requeue::In(_)), "{:?}", waits.requeue);

    // Its controller has changed all PVCs except the one without a pod.
    observed.etcd.as_mut().unwrap().fact.current = true;
    observed.claims[1..].iter_mut().for_each(|claim| claim.owners.clear());
    let next = plan(&observed);
    let none = json!({"metadata": {"ownerReferences": []}});
    assert_eq!(patches(&next), [("etcd-data-kmc-one-etcd-0", &none)]);

    observed.claims[0].owners.clear();
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one-etcd"]);
    observed.etcd = None;
    let last = plan(&observed);
    assert_eq!(effects(&last), ["RemoveFinalizer"]);
    assert!(last.events.iter().any(|event| event.reason == "VolumesKept"));
}

/// The patch replaces the whole list of owners.
#[test]
fn the_owners_of_a_pvc_are_changed_only_if_nobody_else_has_changed_it() {
    let mut observed = retained(deleted(DELETED, KEPT));
    observed.etcd.as_mut().unwrap().fact.current = true;
    observed.claims.iter_mut().for_each(|claim| claim.version = format!("version of {}", claim.name));
    let next = plan(&observed);
    let guards = next.all_effects().map(|effect| match effect {
        Effect::Patch { guard, .. } => guard.clone(),
        other => panic!("{other:?}"),
    });
    let versions = observed.claims.iter().map(|claim| Guard::Version(claim.version.clone()));
    assert_eq!(guards.collect::<Vec<_>>(), versions.collect::<Vec<_>>());
}

#[test]
fn a_statefulset_controller_that_does_not_run_does_not_hold_up_a_deletion() {
    let mut observed = retained(deleted(DELETED, KEPT));
    let Requeue::In(wait) = plan(&observed).requeue else { panic!("it waits for ever") };
    observed.now = observed.now.checked_add(SignedDuration::try_from(wait).unwrap()).unwrap();
    assert_eq!(patches(&plan(&observed)).len(), 3, "the PVCs are kept all the same");
    observed.claims.iter_mut().for_each(|claim| claim.owners.clear());
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one-etcd"]);
}

#[test]
fn pvcs_without_an_owner_are_deleted_if_the_spec_wants_that() {
    let mut observed = deleted(KEPT, DELETED);
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one-etcd"]);
    observed.etcd = None;
    let last = plan(&observed);
    let claim = |n| format!("delete PersistentVolumeClaim etcd-data-kmc-one-etcd-{n}");
    assert_eq!(effects(&last), [claim(0), claim(1), claim(2), "RemoveFinalizer".to_owned()]);
    assert!(last.events.is_empty());
}

#[test]
fn an_ordinary_deletion_does_not_write_to_pvcs() {
    for spec in [DELETED, KEPT] {
        let mut observed = deleted(spec, spec);
        assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one-etcd"], "{spec}");
        observed.etcd = None;
        assert_eq!(effects(&plan(&observed)), ["RemoveFinalizer"], "{spec}");
    }
}

#[test]
fn h_56_a_deletion_with_cascade_orphan_deletes_nothing_else() {
    for ran in [DELETED, KEPT] {
        let mut observed = deleted(ran, DELETED);
        observed.other_finalizers = vec!["orphan".into()];
        assert_eq!(effects(&plan(&observed)), ["RemoveFinalizer"], "{ran}");
        // Garbage collection was faster than the manager.
        observed.other_finalizers.clear();
        observed.etcd.as_mut().unwrap().controller = None;
        assert_eq!(effects(&plan(&observed)), ["RemoveFinalizer"], "{ran}");
    }
}

#[test]
fn h74_no_statefulset_owns_pvcs() {
    let mut observed = settled(DELETED);
    let set = observed.etcd.as_ref().unwrap();
    assert!(!set.fact.deletes_claims);
    // Its controller leaves this behind on a PVC without a Ready pod.
    observed.claims[0].owners = vec![OwnerReference { uid: set.uid.clone(), ..OwnerReference::default() }];
    let all = effects(&plan(&observed));
    assert!(all.iter().any(|it| it.contains("etcd-data-kmc-one-etcd-0") && it.contains("ownerReferences")));
}

#[test]
fn h74_a_pvc_that_has_no_label_yet_goes_with_its_cluster() {
    let mut observed = deleted(DELETED, DELETED);
    observed.claims[0].labels.clear();
    assert_eq!(effects(&plan(&observed))[0], "apply PersistentVolumeClaim etcd-data-kmc-one-etcd-0");
}
