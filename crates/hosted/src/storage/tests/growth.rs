//! Volumes that grow (H-35).

use jiff::SignedDuration;
use reconcile::{ConditionStatus, Effect};
use workload::Reach;

use crate::certificates::tests::kept_cas;
use crate::deletion::{Deletion, deletion};
use crate::desired::validation;
use crate::observed::{Observed, RefusedExpansion};
use crate::reconcile::plan;
use crate::storage::growth;
use crate::tests::settled::{condition, settled, three_members};
use crate::tests::world::{after, effects, with_spec};

fn spec(size: &str) -> String {
    format!("version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {{etcd: {{persistence: {{size: {size}}}}}}}")
}

/// Three members with 2Gi, whose spec now has this size, and whose PVCs ask for and have the other sizes.
fn changed(size: &str, requested: &str, capacity: &str) -> Observed {
    let mut observed = settled(&spec("2Gi"));
    observed.spec = with_spec(&spec(size)).spec;
    observed.members = Some(Reach::Yes(three_members()));
    for claim in &mut observed.claims {
        (claim.fact.requested, claim.fact.capacity) = (requested.into(), capacity.into());
    }
    observed
}

fn patched(observed: &Observed) -> usize {
    plan(observed).all_effects().filter(|effect| matches!(effect, Effect::Patch { .. })).count()
}

#[test]
fn only_bound_pvcs_with_a_smaller_volume_ask_for_the_size() {
    assert_eq!(patched(&changed("3Gi", "2Gi", "2Gi")), 3);
    assert_eq!(patched(&changed("3221225472", "3Gi", "2Gi")), 0, "the same size");
    assert_eq!(patched(&changed("3Gi", "2Gi", "10Gi")), 0, "the provider has rounded up");
    assert_eq!(patched(&changed("3Gi", "3Ti", "2Gi")), 3, "a size that no provider has is taken back");
    let mut observed = changed("3Gi", "2Gi", "2Gi");
    observed.claims[0].fact.phase = "Pending".into();
    assert_eq!(patched(&observed), 2);
}

#[test]
fn the_condition_has_the_words_of_the_provider() {
    let mut observed = changed("3Gi", "3Gi", "2Gi");
    observed.claims[0].fact.resize_error = Some("the pool is full".into());
    let next = plan(&observed);
    let growing = condition(&next, "ControlPlaneUpToDate");
    assert_eq!(growing.reason, "VolumesGrowing");
    assert!(growing.message.ends_with("etcd-data-kmc-one-etcd-0 to 3Gi: the pool is full"), "{growing:?}");
    assert_eq!(next.status.unwrap().volume_resize.unwrap().step, "GrowingVolumes");
}

#[test]
fn a_pod_restarts_once_if_the_kubelet_has_not_grown_its_file_system_in_time() {
    let mut observed = changed("3Gi", "3Gi", "2Gi");
    for claim in &mut observed.claims {
        claim.fact.file_system_pending = Some(observed.now);
    }
    let waiting = plan(&observed);
    assert_eq!(waiting.step, "VolumesGrowing");
    assert_eq!(waiting.requeue, reconcile::Requeue::In(std::time::Duration::from_mins(3)));

    observed.now += SignedDuration::from_mins(3);
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-1"], "the leader is last");
    let ready = observed.etcd_pods[1].fact.ready_since.take();
    observed.etcd_pods[1].created = Some(observed.now);
    assert!(!plan(&observed).disruptive, "another member is not Ready");
    observed.etcd_pods[1].fact.ready_since = ready;
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-0"], "whatever the first PVC says");
}

#[test]
fn a_member_that_does_not_work_restarts_for_its_file_system_without_waiting_for_others() {
    let mut observed = changed("3Gi", "3Gi", "2Gi");
    observed.claims[1].fact.file_system_pending = Some(observed.now);
    observed.now += SignedDuration::from_mins(3);
    for pod in &mut observed.etcd_pods {
        pod.fact.ready_since = None;
    }
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-1"]);
}

#[test]
fn the_stateful_set_gives_up_its_pvcs_and_is_recorded_before_it_is_deleted() {
    let last = |observed: &Observed| {
        let all = effects(&plan(observed));
        assert!(!all.contains(&"apply StatefulSet kmc-one-etcd".to_owned()), "{all:?}");
        format!("{:?}", plan(observed).effects.last().unwrap())
    };
    let mut observed = changed("3Gi", "3Gi", "3Gi");
    observed.etcd.as_mut().unwrap().fact.deletes_claims = true;
    assert!(last(&observed).contains("Retain"));
    observed.etcd.as_mut().unwrap().fact.deletes_claims = false;
    assert!(last(&observed).contains("kmc-one-etcd-replaced"));
    let mut observed = after(observed.clone(), &plan(&observed));
    assert!(!plan(&observed).disruptive, "the status does not have the digest yet");
    observed.status = plan(&observed).status.unwrap();
    assert!(last(&observed).starts_with("Orphan") && plan(&observed).disruptive);

    observed.etcd.as_mut().unwrap().deleting = true;
    assert!(!last(&observed).contains("replaced") && !plan(&observed).disruptive, "the record stays");
    assert_eq!(plan(&observed).status.unwrap().volume_resize, observed.status.volume_resize);

    let mut lagging = observed.clone();
    (lagging.etcd, lagging.former) = (None, vec!["Pod kmc-one-etcd-0".into()]);
    assert_eq!(plan(&lagging).status.unwrap().volume_resize, observed.status.volume_resize);
    let mut reverted = changed("2Gi", "3Gi", "3Gi");
    reverted.secrets.clone_from(&observed.secrets);
    assert!(plan(&reverted).disruptive, "the cache may not know yet that the StatefulSet is gone");

    (observed.deleting, observed.control_plane, observed.etcd) = (true, None, None);
    assert!(plan(&observed).disruptive);
    observed.secrets.last_mut().unwrap().controller = None;
    assert_eq!(deletion(&observed), Deletion::Orphan, "only the record shows --cascade=orphan");
    observed.status.volume_resize = None;
    assert_eq!(deletion(&observed), Deletion::RemoveFinalizer, "anybody may have written this one");
}

#[test]
fn pods_that_are_between_two_stateful_sets_are_deleted_with_the_cluster() {
    let mut observed = kept_cas::with_copy(settled(&spec("2Gi")));
    (observed.deleting, observed.control_plane, observed.etcd) = (true, None, None);
    observed.etcd_pods.truncate(1);
    observed.etcd_pods[0].controller = None;
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-0", "RemoveFinalizer"]);
}

#[test]
fn volumes_do_not_shrink() {
    for (size, status, text) in [
        ("1536Mi", ConditionStatus::False, "size: \"1536Mi\": volumes cannot shrink; set it back to \"2Gi\""),
        ("1Gi", ConditionStatus::True, "so they keep 2Gi"),
        ("null", ConditionStatus::True, ""),
    ] {
        let next = plan(&changed(size, "2Gi", "2Gi"));
        let reconciled = condition(&next, "Reconciled");
        assert!(reconciled.status == status && reconciled.message.contains(text), "{reconciled:?}");
        assert_eq!(next.step, "Settled");
    }
}

#[test]
fn the_file_system_of_a_former_replica_is_not_waited_for() {
    let mut observed = changed("3Gi", "3Gi", "3Gi");
    let mut left = observed.claims[0].clone();
    left.name = "etcd-data-kmc-one-etcd-3".into();
    (left.fact.capacity, left.fact.file_system_pending) = ("2Gi".into(), Some(observed.now));
    observed.claims.push(left);
    let stage = growth::of(&observed, &validation::desired(&observed).unwrap())[0].stage();
    assert_eq!(stage, growth::Stage::ReplacingStatefulSet);
}

#[test]
fn a_file_system_grows_although_the_quota_is_too_small_for_the_other_volumes() {
    let mut observed = changed("3Gi", "2Gi", "2Gi");
    (observed.claims[0].fact.requested, observed.claims[0].fact.file_system_pending) =
        ("3Gi".into(), Some(observed.now));
    observed.refused_expansions.push(RefusedExpansion {
        set: "kmc-one-etcd".into(),
        field: "spec.storage.etcd.persistence.size".into(),
        message: "quota".into(),
    });
    assert_eq!(patched(&observed), 0);
    observed.now += SignedDuration::from_mins(3);
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-0"]);
}

#[test]
fn a_request_that_cannot_be_taken_back_is_named() {
    let next = plan(&changed("2Gi", "3Ti", "2Gi"));
    assert!(condition(&next, "Reconciled").message.contains("still asks for 3Ti"));
}
