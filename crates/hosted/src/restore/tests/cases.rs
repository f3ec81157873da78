//! What users see and do, one story at a time.

use api::backup::{REINITIALIZE, REPLACE_CAS};
use api::snapshot::{Database, Stored};
use jiff::SignedDuration;
use serde_json::json;

use super::world::{BACKUP, ON_CLAIM, World};
use crate::desired::validation;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::labels::clean;
use crate::reconcile::plan;
use crate::resources::config::dynamic_part;
use crate::storage::retention;
use crate::tests::settled::{ETCD, SQLITE, settled};
use crate::tests::world::{applied, changed, effects, exposed, with_spec};
use crate::{action, observed};

impl World {
    fn hibernate(&mut self, yes: bool) {
        self.observed.spec.hibernate = Some(yes);
        self.rounds(14);
    }

    fn old(&mut self) -> &mut Stored {
        self.observed.restore.snapshots.get_mut("old").unwrap().spec.stored.as_mut().unwrap()
    }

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
fn a_new_cluster_that_cannot_be_restored_does_not_start_empty() {
    for (spec, reason) in [(SQLITE, "Refused"), (ETCD, "WaitingForSnapshot")] {
        let mut world = World::anew(spec);
        world.observed.restore.snapshots.clear();
        world.rounds(4);
        world.says("Restoring", reason, "");
        assert_eq!(world.observed.sets().count(), 0);
    }
}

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

#[test]
fn h94_new_cas_are_completed_once_and_get_a_final_snapshot_of_their_own() {
    for wakes_early in [false, true] {
        let mut world = World::new(ETCD);
        assert!(!world.confirm("CertificatesAvailable", REPLACE_CAS));
        world.hibernate(true);
        assert!(world.confirm("CertificatesAvailable", REPLACE_CAS));
        world.rounds(2);
        assert!(!world.moves());
        world.hibernate(!wakes_early);
        assert_eq!(world.bucket.len(), if wakes_early { 2 } else { 3 });
        world.hibernate(false);
        world.says("CertificatesAvailable", "Created", "");
        let value = world.observed.metadata.annotations.get(REPLACE_CAS);
        assert_eq!(
            world.observed.secrets.iter().filter(|it| it.fact.certificate.as_ref() == value).count(),
            4
        );
        world.restore("old");
        world.says("Restoring", "Refused", "into a new cluster");
    }
}

#[test]
fn h94_a_ca_of_the_user_is_never_overwritten() {
    let mut world = World::new(ETCD);
    (world.observed.secrets[0].controller, world.observed.secrets[0].labels) = (None, [].into());
    world.observed.secrets[0].fact.public_key = Some("leaked".into());
    world.hibernate(true);
    world.says("CertificatesAvailable", "Created", "your own Secrets one-ca");
    world.observed.secrets[0].fact.certificate = Some("theirs".into());
    assert!(!world.confirm("CertificatesAvailable", REPLACE_CAS), "a new certificate is not enough");
    world.observed.secrets[0].fact.public_key = Some("new".into());
    assert!(world.confirm("CertificatesAvailable", REPLACE_CAS));
    world.rounds(6);
    world.says("CertificatesAvailable", "Created", "");
    assert_eq!(world.observed.secrets[0].fact.certificate.as_deref(), Some("theirs"));
}

#[test]
fn h94_every_ca_of_the_user_must_be_new() {
    let mut world = World::new(ETCD);
    for secret in &mut world.observed.secrets[..2] {
        (secret.controller, secret.labels) = (None, [].into());
    }
    world.hibernate(true);
    world.observed.secrets[0].fact.certificate = Some("first".into());
    world.rounds(1);
    let unchanged = format!("your own Secrets {}", world.observed.secrets[1].name);
    assert!(world.condition("CertificatesAvailable").unwrap().message.contains(&unchanged));
    assert!(!world.confirm("CertificatesAvailable", REPLACE_CAS));
    world.observed.secrets[1].fact.certificate = Some("second".into());
    assert!(world.confirm("CertificatesAvailable", REPLACE_CAS));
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
