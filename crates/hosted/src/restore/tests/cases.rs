//! Restores into a cluster that exists, one story at a time.

use api::backup::REINITIALIZE;
use api::snapshot::Database;
use jiff::SignedDuration;
use serde_json::json;

use super::world::{BACKUP, ON_CLAIM, World};
use crate::desired::validation;
use crate::observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::labels::clean;
use crate::resources::config::dynamic_part;
use crate::tests::settled::{ETCD, settled};
use crate::tests::world::{applied, changed};

#[test]
fn h90_a_confirmation_restores_once_even_if_the_record_is_lost() {
    for spec in [ETCD, ON_CLAIM] {
        let mut world = World::new(spec);
        let config = |world: &World| dynamic_part(&validation::desired(&world.observed).unwrap()).1;
        let before = config(&world);
        world.restore("old");
        world.rounds(20);
        world.says("Restoring", "Restored", "Snapshot old");
        assert!(
            world.acknowledged.is_empty()
                && world.bucket.len() == 2
                && world.observed.restore.jobs.is_empty()
        );
        assert_ne!(config(&world), before, "the configuration is applied again");
        world.observed.config_maps.retain(|map| map.fact.data.is_none());
        world.rounds(5);
        world.says("Restoring", "ConfirmationNeeded", "would replace all data");
    }
}

#[test]
fn lost_volumes_name_the_newest_snapshot_and_only_the_user_gives_up_their_substitutes() {
    for spec in [ETCD, ON_CLAIM] {
        let mut world = World::new(spec);
        world.lose_volumes();
        world.kubernetes();
        world.rounds(2);
        world.says("Available", "DataMissing", "kubectl k0smotron restore one -n ns --from old");
        world.restore("old");
        world.rounds(8);
        world.says("Restoring", "WaitingForVolumeDeletion", "");
        world.delete_named_claims();
        world.rounds(12);
        world.says("Restoring", "Restored", "");
    }
}

#[test]
fn h91_a_cluster_that_has_never_served_here_waits_for_no_final_snapshot_and_keeps_its_pvc() {
    let mut world = World::new(ON_CLAIM);
    world.observed.status.version = None;
    world.observed.pods[0].fact.ready_since = None;
    world.cut_off.insert(world.observed.pods[0].name.clone());
    world.restore("old");
    world.rounds(8);
    world.cut_off.clear();
    world.rounds(8);
    world.says("Restoring", "WaitingForVolumeDeletion", "");
    assert_eq!(world.observed.restore.snapshots.len(), 1);
}

#[test]
fn h91_a_pvc_that_came_after_the_final_snapshot_is_not_deleted() {
    let mut world = World::new(ON_CLAIM);
    world.hibernate(true);
    world.observed.now += SignedDuration::from_mins(1);
    world.observed.claims[0].created = Some(world.observed.now);
    world.observed.spec.hibernate = None;
    world.restore("old");
    world.rounds(14);
    world.says("Restoring", "WaitingForVolumeDeletion", "no final Snapshot of the present data");
}

#[test]
fn h90_bad_input_names_its_cause_and_changes_nothing() {
    let cases: [(fn(&mut World), _); 10] = [
        (
            |it| (it.old().etcd_version, it.old().size) = (Some("3.7.1+NOSPACE".into()), 2 << 30),
            "quota-backend-bytes",
        ),
        (|it| it.old().storage = Database::Sqlite, "holds sqlite"),
        (|it| it.old().version = "v1.37.0+k0s.0".into(), "set spec.version"),
        (|it| it.old().version = "v1.34.0+k0s.0".into(), "set spec.version"),
        (|it| it.old().etcd_version = Some("3.99.0".into()), "spec.storage.etcd.image"),
        (
            |it| {
                let network =
                    r#"{"podCIDR": "10.244.0.0/16", "serviceCIDR": "10.1.0.0/16", "provider": "calico"}"#;
                it.old().network = serde_json::from_str(network).unwrap();
            },
            "with serviceCIDR: 10.1.0.0/16 and provider: calico in",
        ),
        (|it| it.old().etcd_prefix = None, "on machines"),
        (|it| it.observed.restore.keys = Some(Err("a wrong key".into())), "a wrong key"),
        (|it| it.observed.restore.keys = Some(Ok([("ca".into(), "other".into())].into())), "Secret one-ca"),
        (|it| it.bucket.clear(), "damaged"),
    ];
    let before = World::new(ETCD);
    for (spoil, cause) in cases {
        let mut world = before.clone();
        spoil(&mut world);
        world.restore("old");
        world.rounds(4);
        world.says("Restoring", "Refused", cause);
        assert_eq!(
            (&world.observed.pods, world.observed.data_record()),
            (&before.observed.pods, before.observed.data_record())
        );
    }
}

#[test]
fn sqlite_on_a_mount_of_the_user_is_neither_restored_nor_moved() {
    let mount = "mounts: [{path: /var/lib/k0s/db, persistentVolumeClaim: {claimName: own}}]";
    let mut world = World::new(&format!("{ON_CLAIM}\n{mount}"));
    world.restore("old");
    world.says("Restoring", "Refused", "would hide the restored database");
    world.hibernate(true);
    world.says("ReadyToMove", "NotPrepared", "no mount");
    assert!(!world.moves());
}

#[test]
fn a_restore_goes_back_to_the_version_of_its_snapshot() {
    let mut world = World::new(ON_CLAIM);
    world.old().version = "v1.35.2+k0s.0".into();
    world.observed.spec.version = Some("v1.35.2+k0s.0".into());
    world.restore("old");
    world.rounds(20);
    world.says("Restoring", "Restored", "");
    assert!(world.observed.pods[0].fact.image.ends_with("v1.35.2-k0s.0"), "{:?}", world.observed.pods);
}

#[test]
fn k0s30_a_restored_pod_holds_its_stacks_even_if_the_template_of_an_earlier_release_must_stay() {
    let mut world = World::new(ON_CLAIM);
    world.observed.spec.version = Some("v1.99.0+k0s.0".into());
    let set = &mut world.observed.control_plane.as_mut().unwrap().fact;
    set.template = set.template.replace("/hold.yaml", "");
    world.restore("old");
    world.rounds(20);
    world.says("Restoring", "Restored", "");
    assert!(k0s::Stacks::are_held_by(&world.observed.control_plane.unwrap().fact.template));
}

#[test]
fn h91_without_a_final_snapshot_the_volumes_stay_and_the_restore_can_be_cancelled() {
    let mut world = World::new(ETCD);
    world.observed.spec.backup = None;
    world.restore("old");
    world.rounds(10);
    world.says("Restoring", "WaitingForVolumeDeletion", "kubectl delete pvc -n ns etcd-data-kmc-one-etcd-0");
    world.says("Available", "Restoring", "no final Snapshot");
    world.observed.metadata.annotations.remove(REINITIALIZE);
    world.rounds(6);
    world.says("Available", "Available", "");
}

#[test]
fn h91_a_restore_asks_for_no_pvc_that_it_would_not_use() {
    let mut world = World::new(ETCD);
    let stranger = world.new_claim("etcd-data-kmc-one-etcd-4");
    world.observed.claims.push(stranger.clone());
    world.restore("old");
    world.rounds(20);
    world.says("Restoring", "Restored", "");
    assert!(world.observed.claims.contains(&stranger));
}

#[test]
fn a_volume_that_is_lost_before_its_first_start_can_be_restored_again() {
    let mut world = World::new(ON_CLAIM);
    world.restore("old");
    assert!((0..20).any(|_| {
        world.rounds(1);
        world.observed.data_phase() == DataPhase::Starting
    }));
    world.lose_volumes();
    world.rounds(3);
    world.restore("old");
    world.rounds(14);
    world.says("Available", "Available", "");
}

#[test]
fn a_pod_that_does_not_end_holds_up_the_restore_and_its_node_is_named() {
    let mut world = World::new(ETCD);
    world.cut_off.insert("kmc-one-etcd-1".into());
    world.observed.etcd_pods[1].fact.ending = Some(("far".into(), world.observed.now));
    world.restore("old");
    world.rounds(12);
    world.says("Restoring", "Stopping", "if node far is unreachable");
    assert_eq!(world.observed.claims.len(), 3);
}

#[test]
fn h91_a_volume_that_was_not_provisioned_for_its_claim_may_have_data() {
    for (volume, is_prefilled) in [(None, false), (Some("pvc-new"), false), (Some("pvc-old"), true)] {
        let claim = json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": {"volumeName": volume},
            "metadata": {"uid": "new", "annotations": {"pv.kubernetes.io/bound-by-controller": "yes"}},
        });
        assert_eq!(
            observed::facts::claim(serde_json::from_value(claim).unwrap()).unwrap().is_prefilled,
            is_prefilled
        );
    }
}

#[test]
fn backup_and_restore_restart_nothing_and_only_a_backup_admits_jobs_to_etcd() {
    let spec = format!("{ETCD}\nnetworkPolicy: {{enabled: true}}");
    let before = settled(&spec);
    let after = changed(before.clone(), &format!("{spec}\n{BACKUP}\nrestore: {{snapshot: old}}"));
    assert_eq!((&after.etcd, &after.control_plane), (&before.etcd, &before.control_plane));
    for (observed, has_backup) in [(before, false), (after, true)] {
        assert_eq!(
            applied(&observed, ("NetworkPolicy", "kmc-one-etcd")).to_string().contains(snapshot_jobs::LABEL),
            has_backup
        );
        assert_eq!(applied(&observed, ("ConfigMap", "kmc-one-data")).is_object(), has_backup);
    }
}

#[test]
fn the_stored_form_of_the_record_stays_readable() {
    let mut data = json!({
        "dataID": "d", "etcdPrefix": "p", "phase": "Stopped", "restores": "2", "restored": "a", "oldTokens": "true",
        "snapshot": "b", "finalSnapshot": "c", "since": "2026-06-01T12:00:00Z", "stoppedBy": "u", "releasedClaims": "x y",
    });
    assert_eq!(clean(DataRecord::parse(&data).unwrap().data()), data);
    data["movedWith"] = "m".into();
    assert_eq!(clean(DataRecord::parse(&data).unwrap().data()), data);
    data["phase"] = "OfALaterRelease".into();
    assert_eq!(DataRecord::parse(&data).unwrap().phase, DataPhase::Replacing);
}
