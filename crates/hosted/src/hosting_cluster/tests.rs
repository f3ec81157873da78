//! Control planes in another cluster.

use api::hosted::HostedClusterStatus;
use jiff::SignedDuration;
use reconcile::Effect;
use serde_json::json;

use super::facts::{Hosting, Problem};
use super::handover;
use super::root_owner::{HOSTED_AS, TAKE_OVER, own_root_owner};
use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::observed::labels::CLUSTER_UID;
use crate::reconcile::plan;
use crate::tests::settled::{SQLITE, condition, settled};
use crate::tests::world::{applied, effects, with_spec};

/// With a root owner that has this uid in its label, and this annotation.
fn elsewhere(mut observed: Observed, holder: Option<&str>, hosted_as: Option<&str>) -> Observed {
    observed.hosting = Hosting::Reached;
    observed.config_maps.extend(holder.map(|holder| Object {
        name: "one-root-owner".into(),
        uid: "root".into(),
        labels: [(CLUSTER_UID.into(), holder.into())].into(),
        ..Object::default()
    }));
    observed.metadata.annotations.extend(hosted_as.map(|uid| (HOSTED_AS.into(), uid.into())));
    observed.metadata.root_owner = own_root_owner(&observed);
    observed
}

fn deleted(observed: Observed) -> Observed {
    Observed { deleting: true, deleted: Some(observed.now), ..observed }
}

#[test]
fn h50_the_root_owner_is_claimed_before_anything_else_wherever_that_was_interrupted() {
    for (holder, hosted_as) in [(None, None), (Some("uid-1"), None), (Some("uid-1"), Some("moved"))] {
        let all = effects(&plan(&elsewhere(with_spec(SQLITE), holder, hosted_as)));
        assert_eq!(all[..2], ["AddFinalizer", "apply ConfigMap one-root-owner"]);
        assert!(all.len() == 3 && all[2].contains(HOSTED_AS), "{all:?}");
    }
    let claimed = elsewhere(settled(SQLITE), Some("uid-1"), Some("uid-1"));
    assert_eq!(
        applied(&claimed, ("StatefulSet", "kmc-one"))["metadata"]["ownerReferences"][0]["uid"],
        "root"
    );
}

#[test]
fn h50_the_control_plane_of_another_cluster_is_neither_written_nor_deleted() {
    let observed = elsewhere(settled(SQLITE), Some("successor"), Some("uid-1"));
    assert!(effects(&plan(&observed)).is_empty());
    assert!(condition(&plan(&observed), "Reconciled").message.contains("owned by another"));
    assert_eq!(effects(&plan(&deleted(observed))), ["RemoveFinalizer"]);
}

#[test]
fn h50_a_kubeconfig_of_another_hosting_cluster_creates_no_second_control_plane() {
    let next = plan(&elsewhere(with_spec(SQLITE), None, Some("uid-1")));
    assert!(effects(&next).is_empty());
    assert_eq!(condition(&next, "Reconciled").reason, "RootOwnerLost");
}

#[test]
fn h57_a_deletion_waits_for_fifteen_minutes_of_an_outage() {
    let mut observed = deleted(with_spec(SQLITE));
    observed.hosting = Hosting::Unusable(Problem::Unreachable, String::new());
    // The manager was away.
    observed.now += SignedDuration::from_hours(1);
    let waiting = plan(&observed);
    assert_eq!(condition(&waiting, "Deleting").reason, "WaitingForHostingCluster");
    observed.status.conditions = serde_json::from_value(reconcile::stored_conditions(
        &waiting.conditions,
        &json!({}),
        None,
        observed.now,
    ))
    .unwrap();
    observed.now += SignedDuration::from_mins(14);
    assert!(effects(&plan(&observed)).is_empty());
    let ends: [fn(&mut Observed); 3] = [
        |observed| observed.now += SignedDuration::from_mins(1),
        |observed| observed.hosting = Hosting::Unusable(Problem::Missing, String::new()),
        |observed| {
            observed.metadata.annotations =
                [("k0smotron.io/abandon-hosting-cluster".into(), "true".into())].into();
        },
    ];
    for end in ends {
        let mut observed = observed.clone();
        end(&mut observed);
        assert_eq!(effects(&plan(&observed)), ["RemoveFinalizer"]);
        assert_eq!(plan(&observed).events[0].reason, "HostingClusterAbandoned");
    }
}

#[test]
fn h50_a_cluster_that_was_moved_takes_over_and_a_copy_does_not() {
    let moved = elsewhere(settled(SQLITE), Some("former"), Some("former"));
    assert!(effects(&plan(&moved)).contains(&"apply ConfigMap one-root-owner".to_owned()));
    assert!(effects(&plan(&elsewhere(with_spec(SQLITE), Some("former"), Some("former")))).is_empty());
    let unclaimed = elsewhere(deleted(settled(SQLITE)), Some("former"), Some("former"));
    assert_eq!(effects(&plan(&unclaimed)), ["RemoveFinalizer"]);
}

#[test]
fn h56_an_orphaning_deletion_leaves_everything_there_also_after_a_move() {
    let mut observed = elsewhere(deleted(settled(SQLITE)), Some("uid-1"), Some("uid-1"));
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one"]);
    let record = observed.secrets.iter_mut().find(|secret| secret.name.ends_with("accepted-spec")).unwrap();
    (record.controller, record.labels) = (None, [(CLUSTER_UID.into(), "former".into())].into());
    assert_eq!(effects(&plan(&observed)), ["RemoveFinalizer"]);
}

#[test]
fn h60_a_namespace_that_is_created_by_a_grant_has_no_privileged_pods() {
    let mut observed = with_spec("remoteHostCluster: {kubeconfigRef: {name: a, namespace: platform}}");
    observed.hosting = Hosting::WithoutNamespace;
    assert!(effects(&plan(&observed))[1].contains("baseline"));
}

/// A Cluster with this spec and without a status that takes over from the one that was observed.
fn successor(former: &Observed, spec: &str) -> Observed {
    let mut observed =
        Observed { status: HostedClusterStatus::default(), spec: with_spec(spec).spec, ..former.clone() };
    observed.metadata.annotations.insert(TAKE_OVER.into(), "former".into());
    observed = elsewhere(observed, Some("former"), None);
    let root = observed.config_maps.last_mut().unwrap();
    root.annotations.insert(handover::ANNOTATION.into(), handover::text(former).unwrap());
    handover::inherit(&mut observed);
    observed
}

fn with_status(mut observed: Observed) -> Observed {
    observed.status = plan(&observed).status.unwrap();
    observed
}

#[test]
fn h50_the_annotation_for_a_take_over_counts_once() {
    let mut observed = elsewhere(settled(SQLITE), Some("uid-1"), Some("uid-1"));
    observed.metadata.annotations.insert(TAKE_OVER.into(), "former".into());
    let removes = |effect: &Effect<_>| matches!(effect, Effect::Patch { patch, .. } if patch["metadata"]["annotations"].get(TAKE_OVER) == Some(&json!(null)));
    assert!(plan(&observed).effects.iter().any(removes));
}

#[test]
fn h50_a_successor_with_another_storage_is_refused() {
    let former = with_status(settled(SQLITE));
    assert!(!effects(&plan(&successor(&former, SQLITE))).is_empty());
    let refused = plan(&successor(&former, &SQLITE.replace("kine", "nats")));
    assert!(effects(&refused).is_empty());
    assert!(condition(&refused, "Reconciled").message.contains("kine with sqlite"));

    let at =
        |host| format!("version: v1.36.3\nstorage: {{etcd: {{external: {{endpoints: ['http://{host}']}}}}}}");
    let former = with_status(settled(&at("a")));
    assert!(!effects(&plan(&successor(&former, &at("a")))).is_empty());
    assert!(effects(&plan(&successor(&former, &at("b")))).is_empty());
}

#[test]
fn h27_a_successor_of_a_cluster_without_pods_knows_its_version() {
    let mut former = with_status(settled(SQLITE));
    former.pods.clear();
    assert_eq!(successor(&former, SQLITE).status.version.as_deref(), Some("v1.36.3+k0s.2"));
}

#[test]
fn h48_an_outage_keeps_the_conditions_that_cannot_be_observed() {
    let mut observed = elsewhere(settled(SQLITE), Some("uid-1"), Some("uid-1"));
    let before = plan(&observed).conditions;
    observed.status.conditions =
        serde_json::from_value(reconcile::stored_conditions(&before, &json!({}), None, observed.now))
            .unwrap();
    observed.hosting = Hosting::Unusable(Problem::Unreachable, String::new());
    let during = plan(&observed);
    assert_eq!(during.conditions.len(), before.len());
    assert_eq!(condition(&during, "ControlPlaneExposed").status, true.into());
}

#[test]
fn h57_a_deletion_there_says_how_it_can_be_ended() {
    let next = plan(&deleted(elsewhere(settled(SQLITE), Some("uid-1"), Some("uid-1"))));
    assert!(condition(&next, "Deleting").message.contains("abandon-hosting-cluster"));
}

#[test]
fn h50_a_root_owner_without_our_label_is_taken_over_only_on_request() {
    let mut observed = elsewhere(with_spec(SQLITE), Some(""), None);
    observed.config_maps[0].labels.clear();
    assert!(effects(&plan(&observed)).is_empty());
    assert!(condition(&plan(&observed), "Reconciled").message.ends_with("take-over: root"));
    assert_eq!(effects(&plan(&deleted(observed.clone()))), ["RemoveFinalizer"]);
    // Its kubeconfig has been replaced by that of another hosting cluster.
    observed.metadata.annotations.insert(HOSTED_AS.into(), "uid-1".into());
    assert!(effects(&plan(&observed)).is_empty());
    observed.metadata.annotations.insert(TAKE_OVER.into(), "root".into());
    assert_eq!(effects(&plan(&observed))[1], "apply ConfigMap one-root-owner");
}
