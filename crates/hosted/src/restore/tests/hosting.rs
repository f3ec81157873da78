//! Backups and restores in a hosting cluster.

use api::snapshot::FINAL;
use reconcile::{Effect, Requeue};

use super::world::World;
use crate::controller::stays_in_management_cluster;
use crate::hosting_cluster::facts::{Hosting, Problem};
use crate::observed::data_record::DataPhase;
use crate::reconcile::plan;
use crate::restore::request;
use crate::tests::settled::ETCD;

#[test]
fn h130_without_the_rights_for_jobs_a_hibernation_waits_for_no_snapshot() {
    let mut world = World::new(ETCD);
    world.observed.restore.jobs_are_forbidden = true;
    assert_eq!(plan(&world.observed()).requeue, Requeue::In(std::time::Duration::from_secs(30)));
    world.observed.spec.hibernate = Some(true);
    world.rounds(8);
    assert!(world.observed.pods.is_empty() && world.observed.etcd_pods.is_empty());
    assert_eq!(
        (world.observed.data_phase(), world.observed.restore.snapshots.len()),
        (DataPhase::Serving, 1)
    );
}

#[test]
fn s12_a_snapshot_is_requested_in_the_management_cluster_and_the_record_of_the_data_is_not() {
    let mut world = World::new(ETCD);
    world.observed.config_maps.retain(|map| map.fact.data.is_none());
    let record = plan(&world.observed()).independent.pop().unwrap();
    world.observed.hosting = Hosting::Reached;
    let request = Effect::create(snapshot_client::request("ns", "last", "one", FINAL));
    assert_eq!([request, record].map(|it| stays_in_management_cluster(&world.observed, &it)), [true, false]);
}

#[test]
fn a_cluster_whose_hosting_cluster_does_not_answer_may_be_the_original_of_its_snapshots() {
    let mut snapshot = World::new(ETCD).observed.restore.snapshots.remove("old").unwrap();
    snapshot.spec.cluster_name = "one".into();
    for (name, uid, data_id, expected) in [
        ("one", "moved", None, true),
        ("two", "uid-1", None, true),
        ("two", "moved", Some("uid-1"), true),
        ("two", "moved", None, false),
        ("one", "uid-1", Some("other"), false),
    ] {
        let mut cluster = api::HostedCluster::new(name, api::HostedControlPlaneSpec::default());
        cluster.metadata.uid = Some(uid.into());
        assert_eq!(request::may_have_data_of(&cluster, data_id, &snapshot), expected, "{name} {uid}");
    }
}

/// Retention keeps for good what was taken before the last change of `Restoring`.
#[test]
fn s12_an_outage_keeps_the_condition_of_a_restore() {
    let mut world = World::new(ETCD);
    world.restore("old");
    world.rounds(20);
    let before = plan(&world.observed()).conditions;
    let stored = reconcile::stored_conditions(&before, &serde_json::json!({}), None, world.observed.now);
    world.observed.status.conditions = serde_json::from_value(stored).unwrap();
    world.observed.hosting = Hosting::Unusable(Problem::Unreachable, String::new());
    world.says("Restoring", "Restored", "Snapshot old");
}
