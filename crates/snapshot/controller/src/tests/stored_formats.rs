//! Samples of what managers store. Only add to them.

use super::*;
use crate::snapshot::record::{self, AttemptRecord};

const MANIFEST: &str = r#"
apiVersion: k0smotron.io/v1beta2
kind: Snapshot
metadata:
  name: s1
spec:
  clusterName: shop
  stored:
    format: 1
    s3: {bucket: b, prefix: /p/, secretName: s3}
    encryptionSecretName: key
    path: p/team/shop/s1-0123abcd.age
    sha256: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    size: 7
    takenAt: "2026-06-01T00:01:00Z"
    storage: etcd
    version: v1.36.3+k0s.0
    etcdVersion: 3.6.0
    etcdPrefix: former
    endpoint: "[fd00::1]:443"
    dataID: d
    sealedKeys: ""
"#;

const RECORD: &str = r#"{"stage":"TakeOnNode","draft":{"format":1,"s3":{"bucket":"b","secretName":"s3"},
"encryptionSecretName":"key","path":"team/shop/s1-0123abcd.age","sha256":"","size":0,"takenAt":"2026-06-01T00:01:00Z",
"storage":"sqlite","version":"v1.36.3+k0s.0","dataID":"kube-system:1","sealedKeys":""}}"#;

#[test]
fn the_manifest_of_format_1_is_read_and_written() {
    let snapshot = stored(1);
    assert_eq!(serde_saphyr::from_str::<Snapshot>(MANIFEST).unwrap().spec, snapshot.spec);
    let written = record::manifest(&snapshot, snapshot.spec.stored.as_ref().unwrap()).unwrap();
    assert_eq!(
        serde_saphyr::from_str::<Value>(&written).unwrap(),
        serde_saphyr::from_str::<Value>(MANIFEST).unwrap()
    );
    assert_eq!(u32::try_from(api::snapshot::FORMAT), Ok(snapshot_format::FORMAT));
}

#[test]
fn a_snapshot_under_way_is_found_again_and_cached_without_its_keys() {
    let (snapshot, sample) = (pending(1), serde_json::from_str::<AttemptRecord>(RECORD).unwrap());
    let secret = sample.secret(&snapshot, "sealed".into());
    assert_eq!([secret.name_any(), sample.stage.job(&snapshot)], ["s1-0123abcd-record", "s1-0123abcd-take"]);
    assert_eq!(secret.data["data"]["sealedKeys"], "c2VhbGVk");
    assert_eq!(record::read(secret).unwrap(), sample);
}

#[test]
fn a_failure_has_a_valid_reason_whatever_its_annotation_says() {
    for (text, expected) in
        [("NoKubelet: a: b", ("NoKubelet", "a: b")), ("by me: a", ("JobFailed", "by me: a"))]
    {
        let mut snapshot = pending(1);
        snapshot.annotations_mut().insert("k0smotron.io/snapshot-failed".into(), text.into());
        assert_eq!(snapshot.failure(), Some(expected));
    }
}

#[test]
fn the_manifests_and_keys_that_5146e430_stored_open_whole() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../agent/tests/buckets/format-1/5146e430");
    let read = |name: &str| std::fs::read_to_string(format!("{folder}/{name}")).unwrap();
    let identities = snapshot_format::Identities::parse(read("identity.txt").as_bytes()).unwrap();
    for manifest in ["etcd.yaml", "sqlite.yaml"].map(read) {
        let spec = serde_saphyr::from_str::<Snapshot>(&manifest).unwrap().spec;
        assert_eq!(json!(spec), serde_saphyr::from_str::<Value>(&manifest).unwrap()["spec"]);
        assert_eq!(cluster_api::Validate::errors(&spec), []);
        let stored = spec.stored.unwrap();
        let keys = identities.open(&stored.sealed_keys, &stored.sha256).unwrap();
        for purpose in ["ca", "etcd", "proxy", "sa"] {
            assert_eq!(keys.cluster[purpose].public, format!("public {purpose}\n"));
            assert_eq!(keys.cluster[purpose].private.expose(), format!("private {purpose}\n"));
        }
    }
}

#[test]
fn a_stored_manifest_of_format_2_opens_with_its_keyring() {
    let identity = include_bytes!("../../../agent/tests/buckets/format-2/identity.txt");
    let identities = snapshot_format::Identities::parse(identity).unwrap();
    let manifest = include_str!("../../../agent/tests/buckets/format-2/etcd.yaml");
    let snapshot: Snapshot = serde_saphyr::from_str(manifest).unwrap();
    assert!(snapshot_client::is_ready(&snapshot));
    let (keys, ring) = snapshot_client::unseal(&identities, "etcd", &snapshot.spec.stored.unwrap()).unwrap();
    assert_eq!(keys.cluster["sa"].private.expose(), "private sa\n");
    let fact = ring.unwrap().fact().clone();
    assert_eq!(fact.names, ["72cd6e8422c4", "75877bb41d39"]);
    assert_eq!((fact.generation, fact.incoming.as_ref(), fact.rewritten), (2, fact.names.last(), false));
}
