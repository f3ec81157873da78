//! Deletions whose Snapshot cannot be taken (H-122). The simulation has those that take one.

use reconcile::Effect;

use super::start_without_upgrade;
use crate::observed::Observed;
use crate::observed::facts::PvcFact;
use crate::reconcile::plan;
use crate::tests::world::{effects, named, serving, with_spec};

fn deleted() -> Observed {
    let spec = "backup: {encryptionSecretName: key, s3: {bucket: b, secretName: s3}}";
    Observed { deleting: true, ..serving(spec) }
}

#[test]
fn h122_a_deletion_waits_only_while_a_snapshot_is_possible_and_would_save_something() {
    let waiting = plan(&deleted());
    assert!(waiting.step == "TakingSnapshot" && waiting.effects.is_empty(), "{:?}", effects(&waiting));
    assert!(matches!(waiting.independent.last(), Some(Effect::Create(_))));
    let mut just_set = deleted();
    just_set.config_maps.retain(|it| it.name != "kmc-one-data");
    let applies_record = |it: &Effect<_>| matches!(it, Effect::Apply(map) if map.metadata.name.as_deref() == Some("kmc-one-data"));
    assert!(plan(&just_set).independent.iter().any(applies_record));
    let changes: [fn(&mut Observed); _] = [
        |observed| observed.restore.before.namespace_ends = true,
        |observed| observed.restore.before.is_disposable = true,
        |observed| observed.restore.before.is_refused = true,
        |observed| observed.etcd.as_mut().unwrap().deleting = true,
        |observed| observed.etcd.as_mut().unwrap().fact.replicas = 0,
        |observed| observed.spec.storage = serde_json::from_str(r#"{"type": "nats"}"#).unwrap(),
        |observed| observed.other_finalizers.push("orphan".into()),
        |observed| observed.etcd = None,
        |observed| observed.has_finalizer = false,
        |observed| observed.spec.backup.as_mut().unwrap().before = Some(Vec::new()),
        |observed| {
            (observed.pods, observed.secrets, observed.status.version) = (Vec::new(), Vec::new(), None);
            observed.metadata.annotations.clear();
        },
    ];
    for (number, change) in changes.iter().enumerate() {
        let mut observed = deleted();
        change(&mut observed);
        assert_eq!(plan(&observed).step, "Delete", "case {number}");
    }
}

#[test]
fn h122_a_deletion_that_has_missed_its_snapshot_says_so() {
    let warns =
        |observed: &Observed| plan(observed).events.iter().any(|it| it.reason == "DeletedWithoutSnapshot");
    let mut observed = Observed { control_plane: None, etcd: None, ..deleted() };
    assert!(warns(&observed));
    observed.metadata.annotations.insert(api::backup::SKIP_SNAPSHOT.into(), "deletion".into());
    assert!(!warns(&observed));
}

#[test]
fn h160_by_default_a_deletion_does_not_wait_for_sqlite_on_a_deleted_pvc() {
    let spec = "storage: {type: kine}\nbackup: {encryptionSecretName: key, s3: {bucket: b, secretName: s3}}";
    let mut observed = Observed { deleting: true, ..serving(spec) };
    let bound = PvcFact { phase: "Bound".into(), volume: "a".into(), ..PvcFact::default() };
    observed.claims = vec![named(&observed, "kmc-one-kmc-one-0", bound)];
    assert_eq!(plan(&observed).step, "TakingSnapshot");
    observed.claims[0].deleting = true;
    assert_eq!(plan(&observed).step, "Delete");
}

#[test]
fn h161_a_deletion_in_the_foreground_waits_too() {
    let observed = Observed { other_finalizers: vec!["foregroundDeletion".into()], ..deleted() };
    assert_eq!(plan(&observed).step, "TakingSnapshot");
}

#[test]
fn h122_a_deletion_that_asks_for_its_snapshot_waits_even_for_an_etcd_without_pods() {
    let mut observed = deleted();
    observed.etcd.as_mut().unwrap().fact.replicas = 0;
    observed.spec.backup.as_mut().unwrap().before = Some(vec![api::backup::Before::Deletion]);
    assert_eq!(plan(&observed).step, "TakingSnapshot");
}

#[test]
fn h154_sqlite_without_its_stateful_set_starts_with_its_version_and_is_upgraded_after_a_snapshot() {
    let spec = |version: &str, before: &str| {
        format!(
            "version: {version}\nstorage: {{type: kine}}\n\
             backup: {{encryptionSecretName: key, s3: {{bucket: b, secretName: s3}}{before}}}"
        )
    };
    for (before, expected) in [("", "v1.35.7+k0s.0"), (", before: []", "v1.36.3+k0s.0")] {
        let mut observed =
            Observed { control_plane: None, pods: Vec::new(), ..serving(&spec("v1.35.7+k0s.0", before)) };
        observed.status.version = Some("v1.35.7+k0s.0".into());
        observed.spec = with_spec(&spec("v1.36.3+k0s.0", before)).spec;
        start_without_upgrade(&mut observed);
        assert_eq!(observed.spec.desired_version(), Some(expected));
    }
}
