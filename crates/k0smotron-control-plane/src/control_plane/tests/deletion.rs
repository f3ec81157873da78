//! Deleting a control plane.

use super::*;

#[test]
fn h_57_workers_go_first_then_the_hosted_cluster_then_the_finalizer() {
    let mut observed = serving();
    (observed.deleting, observed.workers) = (true, 2);
    assert_eq!(decide(&observed), Step::WaitForWorkers { workers: 2 });
    let deleting =
        plan(&observed).conditions.into_iter().find(|condition| condition.type_ == "Deleting").unwrap();
    assert_eq!(
        (deleting.status, deleting.reason.as_str()),
        (ConditionStatus::True, "WaitingForWorkersDeletion")
    );

    let skip = Observed { delete_without_workers: true, ..observed.clone() };
    assert_eq!(decide(&skip), Step::DeleteHosted);
    let mut with_cluster = observed.clone();
    with_cluster.cluster.as_mut().unwrap().deleting = true;
    assert_eq!(decide(&with_cluster), Step::DeleteHosted);

    observed.workers = 0;
    assert_eq!(decide(&observed), Step::DeleteHosted);
    observed.hosted.as_mut().unwrap().deleting = true;
    assert_eq!(decide(&observed), Step::WaitForHostedGone);
    observed.hosted = None;
    assert_eq!(plan(&observed).effects, vec![Effect::RemoveFinalizer]);
}

#[test]
fn which_volumes_stay_can_be_changed_until_the_deletion() {
    let mut observed = serving();
    observed.deleting = true;
    observed.hosted.as_mut().unwrap().auto_delete = (false, true);
    let effects = plan(&observed).effects;
    let [Effect::Patch { patch, .. }, Effect::Delete { .. }] = &effects[..] else { panic!("{effects:?}") };
    assert_eq!(*patch, json!({"spec": {"storage": {"etcd": {"autoDeletePVCs": false}}}}));
    observed.hosted.as_mut().unwrap().auto_delete = (false, false);
    assert!(matches!(&plan(&observed).effects[..], [Effect::Delete { .. }]), "nothing else is written");
}

#[test]
fn h_57_a_missing_cluster_does_not_hold_up_the_deletion() {
    let observed = Observed { deleting: true, cluster: None, ..owned() };
    assert_eq!(decide(&observed), Step::RemoveFinalizer);
}

#[test]
fn h_56_a_deletion_with_cascade_orphan_leaves_the_hosted_cluster() {
    let mut observed = Observed { deleting: true, ..serving() };
    assert!(plan(&observed).disruptive, "the cache may still show an owner that was removed");
    observed.orphans = true;
    assert_eq!(plan(&observed).effects, vec![Effect::RemoveFinalizer]);
}

#[test]
fn h123_a_deletion_that_waits_for_its_snapshot_follows_the_control_plane_and_is_shown_there() {
    let backup = |s3| {
        serde_json::from_value(json!({"before": ["Deletion"], "encryptionSecretName": "key", "s3": s3}))
            .unwrap()
    };
    let mut observed = Observed { deleting: true, ..serving() };
    observed.spec.backup = backup(json!({"bucket": "b", "secretName": "s3", "endpoint": "typo.test"}));
    assert!(matches!(plan(&observed).effects[..], [Effect::Patch { .. }, Effect::Delete { .. }]));
    let hosted = observed.hosted.as_mut().unwrap();
    (hosted.deleting, hosted.backup) = (true, observed.spec.backup.clone());
    let failed = json!({"type": "Deleting", "status": "True", "reason": "SnapshotFailed", "message": "no such host", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    hosted.status.conditions.push(serde_json::from_value(failed).unwrap());
    let waiting = plan(&observed);
    assert!(waiting.effects.is_empty() && waiting.message.ends_with(": no such host"));

    observed.spec.backup = backup(json!({"bucket": "s3://invalid", "secretName": "s3"}));
    assert_eq!(plan(&observed).effects, []);
    observed.spec.backup = backup(json!({"bucket": "b", "secretName": "s3"}));
    observed.confirmations.insert(api::backup::SKIP_SNAPSHOT.into(), "deletion".into());
    let [Effect::Patch { patch, .. }] = &plan(&observed).effects[..] else { panic!("nothing is passed on") };
    assert_eq!(patch["spec"]["backup"]["s3"], json!({"bucket": "b", "secretName": "s3", "endpoint": null}));
    assert_eq!(patch["metadata"]["annotations"], json!({"k0smotron.io/skip-snapshot": "deletion"}));
}
