//! Clusters of the Go implementation.

use crate::hosting_cluster::facts::Hosting;
use crate::hosting_cluster::root_owner::TAKE_OVER;
use crate::observed::Observed;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::labels::CLUSTER_UID;
use crate::reconcile::plan;
use crate::takeover::recognition;
use crate::tests::settled::{SQLITE, condition, settled};
use crate::tests::world::{effects, serving, with_spec};

fn unmark(set: &mut Object<StatefulSetFact>) {
    set.annotations.clear();
    set.labels.remove(CLUSTER_UID);
}

fn of_go(owner: Option<&str>) -> Observed {
    let mut observed = settled(SQLITE);
    let set = observed.control_plane.as_mut().unwrap();
    unmark(set);
    set.controller = owner.map(Into::into);
    observed
}

#[test]
fn a_statefulset_that_we_have_not_written_stops_all_other_rules() {
    let mut only_etcd = serving("version: v1.36.3+k0s.2");
    unmark(only_etcd.etcd.as_mut().unwrap());
    let Observed { spec, errors, .. } = with_spec("version: none");
    let invalid = Observed { spec, errors, ..of_go(Some("uid-1")) };
    let mut remote = Observed { hosting: Hosting::Reached, ..of_go(Some("root")) };
    remote.config_maps.push(Object {
        name: "one-root-owner".into(),
        uid: "root".into(),
        ..Object::default()
    });
    remote.metadata.annotations.insert(TAKE_OVER.into(), "root".into());
    for observed in [&of_go(Some("uid-1")), &of_go(None), &only_etcd, &invalid, &remote] {
        let next = plan(observed);
        assert_eq!(effects(&next), [""; 0]);
        assert_eq!(condition(&next, "Reconciled").reason, "NotTakenOver");
    }
}

#[test]
fn such_a_cluster_can_be_deleted() {
    let observed = Observed { deleting: true, ..of_go(Some("uid-1")) };
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one"]);
}

#[test]
fn statefulsets_of_others_and_damaged_ones_of_ours_are_left_to_the_other_rules() {
    let (mut without_annotations, mut without_labels) = (settled(SQLITE), settled(SQLITE));
    without_annotations.control_plane.as_mut().unwrap().annotations.clear();
    without_labels.control_plane.as_mut().unwrap().labels.clear();
    for observed in [&without_annotations, &without_labels, &of_go(Some("another"))] {
        assert!(!recognition::is_due(observed));
    }
}

#[test]
fn t29_nothing_is_taken_over_beside_a_go_manager() {
    let next = plan(&Observed { take_over_blocker: Some("Go is active".into()), ..of_go(Some("uid-1")) });
    assert!(effects(&next).is_empty() && next.message.ends_with("Go is active"), "{}", next.message);
}
