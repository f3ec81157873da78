//! New clusters and copies that start from a Snapshot.

use super::world::World;
use crate::action;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE};
use crate::tests::world::{applied, exposed, with_spec};

impl World {
    /// Only the bucket is left, and a cluster of another name is created from it.
    fn anew(spec: &str) -> Self {
        let (mut world, mut observed) =
            (Self::new(ETCD), with_spec(&format!("{spec}\nrestore: {{snapshot: old}}")));
        (observed.metadata.name, observed.metadata.uid) = ("two".into(), "uid-2".into());
        observed.restore.snapshots = world.observed.restore.snapshots;
        world.observed = exposed(observed);
        world.acknowledged.clear();
        world
    }
}

#[test]
fn a_new_cluster_gets_keys_prefix_and_version_from_its_snapshot_and_a_copy_needs_a_confirmation() {
    for (has_twin, id) in [(false, "uid-1"), (true, "uid-2")] {
        let mut world = World::anew("replicas: 1");
        (world.observed.restore.has_twin, world.old().version) = (has_twin, "v1.34.1+k0s.0".into());
        world.old().endpoint = Some("api.example.com:443".into());
        if has_twin {
            world.rounds(4);
            world.says("Restoring", "ConfirmationNeeded", "still exists");
            world.restore("old");
        }
        world.rounds(16);
        world.says(
            "Restoring",
            "Restored",
            if has_twin { "its own CAs" } else { "use api.example.com:443, but" },
        );
        assert_eq!(world.observed.data_record().unwrap().id, id);
        assert!(world.observed.pods[0].fact.image.ends_with("v1.34.1-k0s.0"));
        world.observed.config_maps.retain(|map| map.fact.data.is_none());
        let config =
            applied(&world.observed, ("ConfigMap", "kmc-two-config")).to_string().replace(['\\', '"'], "");
        assert!(config.contains("etcdPrefix: one"), "{config}");
    }
}

#[test]
fn a_copy_that_waits_names_the_object_to_annotate_and_reports_no_outage_of_its_own() {
    let mut world = World::anew("replicas: 1");
    world.observed.restore.has_twin = true;
    world.rounds(4);
    world.says("Restoring", "ConfirmationNeeded", "annotate k0smotron.io Cluster two with");
    world.observed.restore.owner = Some("two-x7k2p".into());
    for (type_, reason) in [("Available", "Restoring"), ("KubeconfigSecretAvailable", "NoReadyReplicas")] {
        world.says(type_, reason, "annotate K0smotronControlPlane two-x7k2p with");
    }
}

/// `kubectl k0smotron clone` relies on this.
#[test]
fn h170_a_cluster_that_is_created_as_a_copy_gets_its_own_cas_even_without_an_original() {
    for has_twin in [false, true] {
        let mut world = World::anew("replicas: 1");
        let data = world.old().data_id.clone();
        world.observed.metadata.annotations.insert(api::records::COPIED_DATA.to_owned(), data);
        world.observed.restore.has_twin = has_twin;
        if has_twin {
            world.rounds(4);
            world.restore("old");
        }
        world.rounds(20);
        world.says("Restoring", "Restored", "its own CAs");
        assert_ne!(
            world.observed.secret("two-ca").unwrap().fact.certificate.as_deref(),
            Some("digest of one-ca")
        );
        assert_eq!(world.observed.data_record().unwrap().id, "uid-2");
    }
}

#[test]
fn h170_a_copy_gets_its_own_cas_and_a_migration_keeps_those_of_the_original() {
    for keeps_identity in [false, true] {
        let mut world = World::anew("replicas: 1");
        world.observed.restore.has_twin = true;
        world.rounds(4);
        let offered = plan(&world.observed()).status.unwrap().restore.unwrap();
        world.restore("old");
        if keeps_identity {
            let value = offered.confirmation_to_keep_identity.unwrap();
            world.observed.metadata.annotations.insert(api::backup::REINITIALIZE.to_owned(), value);
        }
        let mut was_separated = false;
        for _ in 0..16 {
            let next = plan(&world.observed());
            if next.independent.contains(&reconcile::Effect::Act(action::Action::SeparateCopy)) {
                was_separated = true;
                assert!(next.conditions.iter().all(|it| it.reason != "Restored"), "it serves too early");
            }
            world.rounds(1);
        }
        world.says("Restoring", "Restored", "");
        let ca = world.observed.secret("two-ca").unwrap().fact.certificate.clone().unwrap();
        assert_eq!((ca == "digest of one-ca", was_separated), (keeps_identity, !keeps_identity), "{ca}");
    }
}

#[test]
fn a_copy_of_a_former_volume_does_not_let_a_new_cluster_start_empty() {
    for (name, reuse) in [("etcd-data-kmc-two-etcd-0-copy", true), ("copy-of-kmc-two-etcd-0", false)] {
        let mut world = World::anew("replicas: 1");
        let copy = world.new_claim(name);
        world.observed.claims.push(copy);
        world.observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), reuse.to_string());
        world.rounds(16);
        world.says("Restoring", "Restored", "");
    }
}

#[test]
fn a_new_cluster_that_cannot_be_restored_does_not_start_empty() {
    for (spec, reason) in [(SQLITE, "Refused"), (ETCD, "WaitingForSnapshot")] {
        let mut world = World::anew(spec);
        world.observed.restore.snapshots.clear();
        world.rounds(4);
        world.says("Restoring", reason, "");
        assert_eq!(world.observed.sets().count(), 0);
    }
}
