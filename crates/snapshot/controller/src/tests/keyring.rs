use api::snapshot::Stored;
use encryption::{Change, Start};
use pki::Keyring;
use snapshot_client::{seal, unseal};
use snapshot_format::{FileKey, Hidden, Identities, Keys};

use super::*;
use crate::snapshot::{keyring, record};

fn born(key: u8) -> Keyring {
    Change::Create(Start::Empty, 1).apply(None, [key; 32])
}

/// Of a cluster that may ask for encryption, and may have a condition with this reason.
fn observed(is_desired: bool, reason: Option<&str>) -> Observed {
    let mut cluster = json!(cluster());
    cluster["spec"]["secretsEncryption"] = json!(is_desired.then(|| json!({"keyGeneration": 1})));
    if let Some(reason) = reason {
        cluster["status"]["conditions"][1] =
            condition(if reason == "InvalidSpec" { "Reconciled" } else { "SecretsEncrypted" });
        cluster["status"]["conditions"][1]["reason"] = json!(reason);
    }
    let subject = Subject::of(&from_value::<HostedCluster>(cluster).unwrap());
    Observed { subject: Some(subject), ..super::observed(vec![pending(1)]) }
}

#[test]
fn no_snapshot_lacks_the_keys_of_its_secrets() {
    let (ring, other) = (born(1), born(2));
    let added = Change::Add(2).apply(Some(born(1)), [3; 32]);
    let first = Change::Create(Start::Running, 1).apply(None, [4; 32]);
    let cases = [
        (observed(false, None), None, None, true),
        (observed(true, Some("InvalidSpec")), None, None, true),
        (observed(true, None), None, Some(&first), true),
        (observed(true, Some("Encrypted")), Some(&ring), Some(&added), true),
        (observed(true, None), None, None, false),
        (observed(false, Some("Encrypted")), None, None, false),
        (observed(true, Some("KeysUnusable")), Some(&ring), Some(&ring), false),
        (observed(true, Some("Encrypted")), Some(&ring), Some(&other), false),
        (Observed { subject: None, ..observed(false, None) }, Some(&ring), None, false),
    ];
    for (case, (observed, before, now, is_good)) in cases.into_iter().enumerate() {
        assert_eq!(keyring::check(&observed, before, now).is_ok(), is_good, "case {case}");
    }
}

/// The Snapshot `s1` as its manifest has it.
fn from_the_bucket(ring: Option<&Keyring>) -> (Identities, Stored) {
    let identities = Identities::parse(Hidden::from(FileKey::generate()).expose().as_bytes()).unwrap();
    let keys = Keys { file: FileKey::generate(), cluster: [].into() };
    let mut draft = stored(1).spec.stored.unwrap();
    draft.taken_at.as_mut().unwrap().0 += SignedDuration::from_millis(999);
    draft.sealed_keys = seal(&identities, "s1", &mut draft, &keys, ring).unwrap().into();
    let manifest = record::manifest(&pending(1), &draft).unwrap();
    (identities, serde_saphyr::from_str::<Snapshot>(&manifest).unwrap().spec.stored.unwrap())
}

#[test]
fn a_snapshot_without_a_keyring_keeps_format_1_and_can_be_renamed() {
    let (identities, stored) = from_the_bucket(None);
    assert_eq!(stored.format, 1);
    let keys = identities.open(&stored.sealed_keys, &stored.sha256).unwrap();
    assert_eq!(unseal(&identities, "other", &stored).unwrap(), (keys, None));
    assert!(unseal(&identities, "s1", &Stored { format: 2, ..stored }).is_err());
}

#[test]
fn a_snapshot_of_format_2_can_move_but_not_pass_for_another() {
    let (identities, stored) = from_the_bucket(Some(&born(1)));
    let open = |name, field: &str, value: Value| {
        let mut edited = json!(stored);
        edited[field] = value;
        unseal(&identities, name, &from_value(edited).unwrap()).map(|it| it.1).map_err(|it| it.detail)
    };
    assert_eq!(open("s1", "path", json!("elsewhere.age")), Ok(Some(born(1))));
    assert_eq!(open("s2", "format", json!(2)).unwrap_err(), r#"metadata.name was changed from "s1""#);
    for (field, value) in
        [("format", json!(1)), ("takenAt", json!(at(2))), ("dataID", json!("e")), ("etcdPrefix", Value::Null)]
    {
        assert!(
            open("s1", field, value).unwrap_err().starts_with(&format!("spec.stored.{field} was changed"))
        );
    }
}
