//! Clusters that still run on deleted PVCs (H-98).

use api::backup::REINITIALIZE;

use super::world::{ON_CLAIM, World};
use crate::reconcile::plan;
use crate::tests::settled::ETCD;
use crate::tests::world::effects;

#[test]
fn h98_deleted_volumes_are_reported_while_their_data_can_be_saved() {
    for spec in [ETCD, ON_CLAIM] {
        let mut world = World::new(spec);
        for index in 0..=world.observed.claims.len() / 2 {
            let advice = world
                .condition("Resilient")
                .map(|it| it.message.ends_with("kubectl delete pod -n ns kmc-one-etcd-0"));
            assert_eq!(advice, (index > 0).then_some(true));
            world.observed.claims[index].deleting = true;
        }
        world.says("Resilient", "VolumesDeleted", &world.observed.claims[0].name);
        let event =
            plan(&world.observed()).events.into_iter().find(|it| it.message.contains("Retain")).unwrap();
        assert!(event.warning);
        assert_eq!(event.message.contains("Snapshot"), spec == ETCD);
        assert_eq!(event.message.contains("bind new PVCs"), spec == ON_CLAIM);
        for pod in world.observed.pods.iter_mut().chain(&mut world.observed.etcd_pods) {
            pod.fact.unready_since = pod.fact.ready_since.take();
        }
        world.says("Resilient", "VolumesDeleted", &world.observed.claims[0].name);
    }
}

#[test]
fn h98_a_rollout_spares_the_pods_that_keep_deleted_volumes_alive() {
    for spec in [ETCD, ON_CLAIM] {
        for is_deleted in [false, true] {
            let mut world = World::new(spec);
            for claim in &mut world.observed.claims {
                claim.deleting = is_deleted;
            }
            let pods = if spec == ETCD { &mut world.observed.etcd_pods } else { &mut world.observed.pods };
            pods[0].fact.revision = "outdated".into();
            let next = effects(&plan(&world.observed()));
            assert_eq!(next.iter().any(|it| it.starts_with("delete Pod")), !is_deleted, "{next:?}");
        }
    }
}

#[test]
fn h98_a_cluster_on_deleted_volumes_stays_awake() {
    for spec in [ETCD, ON_CLAIM] {
        let mut world = World::new(spec);
        for claim in &mut world.observed.claims {
            claim.deleting = true;
        }
        let awake = effects(&plan(&world.observed()));
        world.observed.spec.hibernate = Some(true);
        assert_eq!(effects(&plan(&world.observed())), awake);
        world.says("Reconciled", "InvalidSpec", "PVCs have been deleted");
    }
}

#[test]
fn h98_a_restore_first_saves_the_etcd_that_runs_on_deleted_volumes() {
    for is_cancelled in [false, true] {
        let mut world = World::new(ETCD);
        let present = world.acknowledged.clone();
        for claim in &mut world.observed.claims {
            claim.deleting = true;
        }
        world.restore("old");
        for _ in 0..20 {
            world.rounds(usize::from(!world.observed.etcd_pods.is_empty()));
        }
        assert!(world.observed.etcd_pods.is_empty());
        assert!(world.bucket.values().any(|saved| *saved == present), "{:?}", world.bucket);

        world.lose_volumes();
        if is_cancelled {
            world.observed.metadata.annotations.remove(REINITIALIZE);
        }
        world.rounds(20);
        assert!(world.observed.ready() > 0);
        assert_eq!((world.acknowledged == present, world.violation), (is_cancelled, None));
    }
}

#[test]
fn h91_without_a_final_snapshot_only_the_user_ends_the_pods_on_deleted_volumes() {
    for spec in [ETCD, ON_CLAIM] {
        let mut world = World::new(spec);
        world.observed.claims.iter_mut().for_each(|claim| claim.deleting = true);
        world.is_bucket_full = true;
        world.restore("old");
        world.rounds(20);
        let awaited = plan(&world.observed()).status.unwrap().restore.unwrap().awaited_deletions;
        let pods = if spec == ETCD { &world.observed.etcd_pods } else { &world.observed.pods };
        assert!(!pods.is_empty() && pods.iter().map(|it| &it.uid).eq(awaited.iter().map(|it| &it.uid)));
    }
}
