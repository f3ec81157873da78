//! The final Snapshot of a hibernation, and moves to another management cluster.

use jiff::SignedDuration;

use super::world::{ON_CLAIM, World};
use crate::reconcile::plan;
use crate::storage::retention;
use crate::tests::settled::ETCD;
use crate::tests::world::effects;

#[test]
fn h93_a_move_there_and_back_and_a_cancelled_one_lose_no_write() {
    for spec in [ETCD, ON_CLAIM] {
        let mut world = World::new(spec);
        world.observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
        for trip in ["cancelled", "there", "back"] {
            world.write();
            assert!(!world.moves());
            world.hibernate(true);
            assert!(trip == "cancelled" || world.moves());
            world.rounds(2);
            world.says("ReadyToMove", "ReadyToMove", "never wake both");
            world.says("Available", "Hibernated", "");
            world.hibernate(false);
            if trip == "back" {
                world.says("Restoring", "WaitingForVolumeDeletion", "cannot be reused");
                world.delete_named_claims();
                world.rounds(10);
            }
            world.says("Available", "Available", "");
        }
    }
}

#[test]
fn after_a_move_restored_names_the_final_snapshot_until_the_next_restore() {
    let mut world = World::new(ETCD);
    world.restore("old");
    world.rounds(20);
    world.hibernate(true);
    let last = world.observed.saved_as().unwrap().to_owned();
    assert!(world.moves());
    world.observed.restore.passed_over = Some("another has newer data".into());
    for hibernates in [true, false] {
        world.hibernate(hibernates);
        let message = world.condition("Restoring").unwrap().message;
        assert!(message.starts_with(&format!("the data has moved here in Snapshot {last};")), "{message}");
    }
    world.restore("old");
    world.rounds(20);
    world.says("Restoring", "Restored", "Snapshot old was restored");
}

#[test]
fn a_cluster_that_moves_back_without_having_woken_takes_its_volumes_back() {
    let mut world = World::new(ETCD);
    world.hibernate(true);
    world.observed.metadata.annotations.clear();
    assert!(world.moves() && world.moves());
    world.observed.spec.hibernate = None;
    for _ in 0..5 {
        world.rounds(1);
        assert_ne!(world.condition("EtcdHealthy").unwrap().reason, "QuorumLost");
    }
    world.says("Available", "Available", "");
    assert!(world.jobs.is_empty());
}

#[test]
fn h92_a_hibernation_asks_for_its_final_snapshot_for_ten_minutes() {
    let mut world = World::new(ETCD);
    world.observed.spec.hibernate = Some(true);
    for _ in 0..24 {
        world.reconcile(usize::MAX);
        world.kubernetes();
        world.finish_work(false);
        world.observed.now += SignedDuration::from_secs(30);
    }
    world.says("ReadyToMove", "NoFinalSnapshot", "BackupReady");
    assert!(
        world.observed.etcd_pods.is_empty() && world.observed.restore.snapshots.len() > 4 && !world.moves()
    );
}

#[test]
fn a_move_needs_its_secrets_and_keeps_the_volumes_of_its_source() {
    let mut world = World::new(&format!("{ETCD}\nstorage: {{etcd: {{autoDeletePVCs: true}}}}"));
    world.observed.restore.unmovable = Some(vec!["key".into()]);
    world.hibernate(true);
    world.says("ReadyToMove", "NotPrepared", "kubectl label secret -n ns key");
    assert!(!world.moves() && retention::kept(&world.observed).count() == 0);
    world
        .observed
        .metadata
        .annotations
        .insert(cluster_api::names::ANNOTATION_DELETE_FOR_MOVE.into(), String::new());
    assert_eq!(retention::kept(&world.observed).count(), 3);
    (world.observed.spec.hibernate, world.observed.restore.is_paused) = (None, true);
    assert_eq!(effects(&plan(&world.observed)), [""; 0]);
}
