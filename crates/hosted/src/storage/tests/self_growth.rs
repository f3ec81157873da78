//! Volumes that grow by themselves (H-127 to H-129).

use api::DatabaseSize;
use jiff::SignedDuration;
use reconcile::{ConditionStatus, Effect};
use serde_json::json;

use crate::observed::facts::PvcFact;
use crate::observed::space::{Database, Usage};
use crate::observed::{Observed, RefusedExpansion};
use crate::reconcile::plan;
use crate::restore::new_volume;
use crate::storage::self_growth::{self, GROWN_SIZE};
use crate::storage::space;
use crate::tests::settled::{ETCD, KINE, condition, settled};
use crate::tests::world::{applied, changed, desired, effects, named, with_spec};

const CLOSED: &str = "rollout: {window: {schedule: '0 2 29 2 *', durationMinutes: 60}}";

fn of_etcd(persistence: &str) -> String {
    format!("{ETCD}\nstorage: {{etcd: {{persistence: {{{persistence}}}}}}}")
}

fn of_sqlite(max: &str) -> String {
    let claim = "{spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}";
    format!("{KINE}\npersistence: {{type: pvc, maxSize: {max}, persistentVolumeClaim: {claim}}}")
}

/// A settled cluster whose PVCs ask for and have these sizes.
fn with_claims(spec: &str, requested: &str, capacity: &str) -> Observed {
    let mut observed = settled(spec);
    if observed.etcd.is_none() {
        let fact = PvcFact { phase: "Bound".into(), ..PvcFact::default() };
        observed.claims.push(named(&observed, "kmc-one-kmc-one-0", fact));
    }
    for claim in &mut observed.claims {
        (claim.fact.requested, claim.fact.capacity) = (requested.into(), capacity.into());
    }
    if let Some(set) = &mut observed.etcd {
        set.created = observed.etcd_pods[0].created;
    }
    observed
}

/// Three members on volumes of this size, with a database of these MiB.
fn etcd(persistence: &str, volume: &str, sizes: [u64; 3]) -> Observed {
    measured(with_claims(&of_etcd(persistence), volume, volume), sizes)
}

fn measured(mut observed: Observed, [total, in_use, quota]: [u64; 3]) -> Observed {
    let size = DatabaseSize { total: total << 20, in_use: in_use << 20, quota: quota << 20 };
    let member = Database { pod: "kmc-one-etcd-0".into(), size, leader: false, full: false };
    observed.space.usage = space::of_etcd(&observed, &[member]);
    observed
}

fn with_sqlite(mut observed: Observed, size: u64) -> Observed {
    let limit = space::sqlite_limit(&observed).unwrap();
    observed.space.usage = Some(Usage { size: size << 20, limit, ..Usage::default() });
    observed
}

/// The distinct values that the plan patches in at this path.
fn patched(observed: &Observed, path: &str) -> String {
    let next = plan(observed);
    let mut all: Vec<_> = next
        .all_effects()
        .filter_map(|effect| match effect {
            Effect::Patch { patch, .. } => patch.pointer(path)?.as_str(),
            _ => None,
        })
        .collect();
    all.dedup();
    all.join(" ")
}

fn requests(observed: &Observed) -> String {
    patched(observed, "/spec/resources/requests/storage")
}

fn records(observed: &Observed) -> String {
    patched(observed, "/metadata/annotations/k0smotron.io~1grown-size")
}

fn restarts(observed: &Observed) -> bool {
    effects(&plan(observed)).iter().any(|effect| effect.starts_with("delete Pod"))
}

/// The volumes have grown from 1Gi to 2Gi, and the StatefulSet was replaced a moment ago.
fn grown(more: &str) -> Observed {
    let mut observed = with_claims(&format!("{}\n{more}", of_etcd("size: 2Gi")), "2Gi", "2Gi");
    observed.spec.storage = with_spec(&of_etcd("size: 1Gi, maxSize: 8Gi")).spec.storage;
    observed.metadata.annotations.insert(GROWN_SIZE.into(), "2Gi".into());
    observed.etcd.as_mut().unwrap().created = Some(observed.now);
    observed
}

#[test]
fn h127_volumes_double_when_etcd_has_used_half_of_its_space() {
    for (persistence, volume, sizes, expected, why) in [
        ("size: 1Gi", "1Gi", [130, 130, 239], "2Gi", "the default"),
        ("maxSize: 0", "1Gi", [230, 230, 239], "2Gi", "0 means unset"),
        ("maxSize: 1Gi", "1Gi", [230, 230, 239], "", "the user has opted out"),
        ("maxSize: 8Gi", "1Gi", [110, 110, 239], "", "there is room"),
        ("maxSize: 8Gi", "1Gi", [130, 130, 239], "2Gi", "half is used"),
        ("maxSize: 8Gi", "1Gi", [160, 60, 239], "", "a defragmentation gives it back"),
        ("maxSize: 8Gi", "1Gi", [400, 400, 2048], "", "the provisioner has ignored the size"),
        ("maxSize: 8Gi", "2Gi", [230, 230, 239], "", "only the quota lags"),
        ("maxSize: 8Gi", "2Gi", [590, 590, 597], "4Gi", "the next step"),
        ("maxSize: 1500M", "1Gi", [130, 130, 239], "1500M", "the maximum"),
        ("maxSize: 1Ti", "4Gi", [900, 900, 1280], "7Gi", "the quota follows no further"),
        ("maxSize: 1Ti", "7Gi", [2000, 2000, 2048], "", "the quota is the limit"),
        ("size: 3Gi, maxSize: 2Gi", "3Gi", [900, 900, 938], "", "the size wins"),
    ] {
        assert_eq!(requests(&etcd(persistence, volume, sizes)), expected, "{why}");
    }
    let rounded_up = with_claims(&of_etcd("maxSize: 8Gi"), "1Gi", "3Gi");
    assert_eq!(requests(&measured(rounded_up, [500, 500, 938])), "6Gi");
}

#[test]
fn h128_a_replaced_manifest_keeps_the_size_to_which_volumes_have_grown_by_default() {
    let mut observed = measured(grown(""), [200, 200, 597]);
    observed.spec.storage = with_spec(&of_etcd("size: 1100Mi")).spec.storage;
    observed.metadata.annotations.remove(GROWN_SIZE);
    assert_eq!(condition(&plan(&observed), "Reconciled").status, ConditionStatus::True);
    assert_eq!(records(&observed), "2Gi");
}

#[test]
fn h127_the_volume_of_sqlite_doubles_up_to_its_maximum() {
    for (volume, size, expected) in
        [("1Gi", 200, ""), ("1Gi", 230, "2Gi"), ("16Gi", 9000, "20Gi"), ("20Gi", 19_000, "")]
    {
        assert_eq!(requests(&with_sqlite(with_claims(&of_sqlite("20Gi"), volume, volume), size)), expected);
    }
}

#[test]
fn h127_a_maximum_restarts_no_pod() {
    let before = settled(ETCD);
    let after = changed(before.clone(), &of_etcd("maxSize: 8Gi"));
    assert!(before.sets().zip(after.sets()).all(|(old, new)| old.fact.template == new.fact.template));
}

#[test]
fn h127_a_database_that_may_grow_is_measured_before_it_can_fill_up() {
    let seconds = |max, volume| {
        let observed = with_sqlite(with_claims(&of_sqlite(max), volume, volume), 48);
        space::next_measurement(&observed, observed.space.usage)
            .unwrap()
            .duration_since(observed.now)
            .as_secs()
    };
    assert_eq!([seconds("8Gi", "1Gi"), seconds("8Gi", "4Gi"), seconds("1Gi", "1Gi")], [100, 300, 300]);
}

#[test]
fn h127_a_refusal_and_the_maximum_are_reported_with_their_remedies() {
    let message = |observed: &Observed| condition(&plan(observed), "StorageAvailable").message.clone();
    let mut observed = etcd("maxSize: 8Gi", "1Gi", [170, 170, 239]);
    assert!(message(&observed).contains("it is getting more space"));
    observed.refused_expansions.push(RefusedExpansion {
        set: "kmc-one-etcd".into(),
        field: "spec.storage.etcd.persistence.size".into(),
        message: "the class forbids it".into(),
    });
    assert!(requests(&observed).is_empty() && message(&observed).contains("its volumes cannot grow"));
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "ExpansionNotAllowed");
    let at_the_end = etcd("maxSize: 2Gi", "2Gi", [450, 450, 597]);
    assert!(message(&at_the_end).contains("raise spec.storage.etcd.persistence.maxSize"));
    assert!(self_growth::to_record(&at_the_end).unwrap().1.contains("cannot grow further unless you raise"));
    assert!(
        message(&etcd("maxSize: 1Ti", "7Gi", [1500, 1500, 2048])).contains("raise --quota-backend-bytes")
    );
}

#[test]
fn h128_a_step_goes_on_without_a_measurement_and_is_recorded_when_all_volumes_have_taken_it() {
    let mut observed = with_claims(&of_etcd("maxSize: 8Gi"), "1Gi", "1Gi");
    (observed.claims[0].fact.requested, observed.claims[0].fact.capacity) = ("2Gi".into(), "2Gi".into());
    assert_eq!((requests(&observed), records(&observed)), ("2Gi".into(), String::new()));
    let mut observed = with_claims(&of_etcd("maxSize: 8Gi"), "2Gi", "2Gi");
    assert_eq!((records(&observed), plan(&observed).step), ("2Gi".into(), "ReplaceStatefulSet"));
    observed.metadata.annotations.insert(GROWN_SIZE.into(), "2Gi".into());
    assert_eq!(records(&observed), "");
}

#[test]
fn h128_no_later_setting_shrinks_grown_volumes() {
    for (persistence, expected) in [
        ("size: 1Gi, maxSize: 1500Mi", ""),
        ("size: 1Gi", ""),
        ("size: 512Mi, maxSize: 8Gi", ""),
        ("size: 1536Mi", ""),
        ("size: 3Gi, maxSize: 8Gi", "3Gi"),
        ("size: 10Gi, maxSize: 8Gi", "10Gi"),
    ] {
        let mut observed = grown("");
        observed.spec = with_spec(&of_etcd(persistence)).spec;
        let next = plan(&observed);
        let reconciled = condition(&next, "Reconciled");
        assert_eq!((reconciled.status, &*reconciled.message), (ConditionStatus::True, ""), "{persistence}");
        assert_eq!(requests(&observed), expected, "{persistence}");
        assert_eq!(next.step == "Settled", expected.is_empty(), "{persistence}");
    }
}

#[test]
fn h128_a_lower_maximum_takes_back_a_request_that_the_provider_has_not_met() {
    assert_eq!(requests(&with_claims(&of_etcd("maxSize: 1536Mi"), "2Gi", "1Gi")), "1536Mi");
}

#[test]
fn h128_new_volumes_get_the_size_of_the_annotation_or_of_kept_pvcs() {
    let size = |observed: &Observed| new_volume::capacity(observed, &desired(observed)).unwrap() >> 30;
    for spec in [of_etcd("maxSize: 8Gi"), of_sqlite("8Gi")] {
        let kept = Observed { etcd: None, control_plane: None, ..with_claims(&spec, "4Gi", "4Gi") };
        assert_eq!(size(&kept), 4);
        let mut moved = Observed { claims: Vec::new(), ..kept };
        assert_eq!(size(&moved), 1);
        moved.metadata.annotations.insert(GROWN_SIZE.into(), "2Gi".into());
        assert_eq!(size(&moved), 2);
    }
    let set = applied(&Observed { etcd: None, ..grown("") }, ("StatefulSet", "kmc-one-etcd"));
    assert_eq!(set["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"], "2Gi");
}

#[test]
fn h128_a_new_cluster_gets_a_volume_that_fits_its_snapshot() {
    let stored = json!({
        "format": 1, "s3": {"bucket": "b", "secretName": "s"}, "encryptionSecretName": "k", "path": "p", "sha256": "",
        "size": 600 << 20, "storage": "etcd", "version": "v1.36.3+k0s.2", "dataID": "d", "sealedKeys": "",
    });
    for (max, expected) in [("8Gi", 4), ("2Gi", 2), ("1Gi", 1), ("0", 4)] {
        let mut observed =
            with_spec(&format!("{}\nrestore: {{snapshot: old}}", of_etcd(&format!("maxSize: {max}"))));
        let spec = serde_json::from_value(json!({"clusterName": "other", "stored": stored})).unwrap();
        observed.restore.snapshots.insert("old".into(), api::Snapshot::new("old", spec));
        assert_eq!(new_volume::capacity(&observed, &desired(&observed)), Some(expected << 30));
    }
}

#[test]
fn h129_members_restart_for_their_quota_at_once_and_outside_the_window_before_etcd_is_full() {
    assert!(restarts(&measured(grown(""), [130, 130, 239])));
    assert!(!restarts(&measured(grown(""), [130, 130, 597])), "they have the quota");
    assert!(!restarts(&measured(grown(CLOSED), [130, 130, 239])));
    assert!(restarts(&measured(grown(CLOSED), [170, 170, 239])));
    let mut degraded = measured(grown(CLOSED), [170, 170, 239]);
    (degraded.etcd_pods[0].created, degraded.etcd_pods[0].fact.ready_since) = (Some(degraded.now), None);
    assert!(!restarts(&degraded));
}

#[test]
fn h129_a_member_whose_probe_fails_is_not_restarted_for_space_while_another_one_starts() {
    let mut pending = with_claims(&of_etcd("maxSize: 8Gi"), "2Gi", "1Gi");
    pending.claims[0].fact.file_system_pending = Some(pending.now);
    for observed in [grown(""), pending] {
        let mut observed = measured(observed, [170, 170, 239]);
        (observed.etcd_pods[2].created, observed.etcd_pods[2].fact.ready_since) = (Some(observed.now), None);
        observed.etcd_pods[0].fact.ready_since = None;
        assert!(!restarts(&observed));
    }
}

#[test]
fn h129_a_database_at_its_maximum_keeps_to_the_window() {
    let mut observed = measured(
        with_claims(&format!("{}\n{CLOSED}", of_etcd("maxSize: 1Gi")), "1Gi", "1Gi"),
        [200, 200, 239],
    );
    observed.etcd.as_mut().unwrap().fact.update_revision = "next".into();
    assert!(!restarts(&observed));
}

#[test]
fn h129_a_file_system_that_grows_only_when_mounted_does_not_wait_for_the_window() {
    let pending = |spec: String, minutes| {
        let mut observed = with_claims(&format!("{spec}\n{CLOSED}"), "2Gi", "1Gi");
        let since = observed.now;
        observed.claims.iter_mut().for_each(|claim| claim.fact.file_system_pending = Some(since));
        observed.now += SignedDuration::from_mins(minutes);
        observed
    };
    assert!(restarts(&measured(pending(of_etcd("maxSize: 8Gi"), 0), [170, 170, 239])));
    assert!(!restarts(&measured(pending(of_etcd("maxSize: 8Gi"), 3), [130, 130, 239])));
    assert!(restarts(&with_sqlite(pending(of_sqlite("8Gi"), 3), 320)));
    assert!(!restarts(&with_sqlite(pending(of_sqlite("8Gi"), 2), 320)), "the kubelet may still do it");
    assert!(!restarts(&with_sqlite(pending(of_sqlite("8Gi"), 3), 230)));
}

#[test]
fn h157_the_default_growth_restarts_no_pod_and_is_no_error_until_space_is_short() {
    for (size, is_short) in [(130, false), (180, true)] {
        let mut observed = etcd("size: 1Gi", "1Gi", [size, size, 239]);
        let field = "spec.storage.etcd.persistence.size".to_owned();
        observed.refused_expansions.push(RefusedExpansion {
            set: "kmc-one-etcd".into(),
            field,
            message: "no".into(),
        });
        assert_eq!(condition(&plan(&observed), "Reconciled").reason == "ExpansionNotAllowed", is_short);

        let mut observed = etcd("size: 1Gi", "2Gi", [size, size, 239]);
        observed.etcd.as_mut().unwrap().created = Some(observed.now);
        assert_eq!(space::restarts(&observed).count() > 0, is_short);
    }
}

#[test]
fn h157_the_default_leaves_volumes_alone_that_a_user_has_enlarged() {
    let observed = measured(with_claims(ETCD, "10Gi", "1Gi"), [20, 20, 239]);
    assert_eq!((self_growth::size(&observed), self_growth::to_record(&observed)), (None, None));
}
