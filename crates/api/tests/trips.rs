//! Every object that a schema accepts can be decoded with its type, and loses nothing when it is encoded again.
//!
//! Random objects are generated from the schemas of the CRDs. So a field that is in the schema but not in the type,
//! or that has another type there, is found without being listed here.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

use std::sync::LazyLock;

use api::kinds::{KINDS, Version};
use proptest::prelude::*;
use serde_json::{Value, json};
use testbed::dice::Dice;

mod losses;

/// A random object of the kind with this index.
fn object(index: usize, seed: u64, density: u64) -> Value {
    static SCHEMAS: LazyLock<Vec<Value>> =
        LazyLock::new(|| KINDS.iter().map(|kind| api::crd::schema(kind, Version::V1Beta2)).collect());
    let kind = &KINDS[index];
    Dice::new(seed, density).whole(&kind.api_version(Version::V1Beta2), kind.kind, &SCHEMAS[index])
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    #[test]
    fn no_object_loses_anything_when_it_is_decoded_and_encoded(index in 0..KINDS.len(), seed: u64, density in 1..40_u64) {
        let object = object(index, seed, density);
        let written = losses::decode_and_encode(&object);
        prop_assert!(written.is_ok(), "{object}\n{written:?}");
        let lost = losses::lost(&object, &written.unwrap(), "");
        prop_assert!(lost.is_none(), "{object}\n{lost:?} is lost");
    }
}

#[test]
fn every_kind_can_be_decoded_without_spec_and_status() {
    for kind in KINDS {
        let bare = json!({"apiVersion": format!("{}/v1beta2", kind.group), "kind": kind.kind, "metadata": {"name": "x"}});
        // Templates require `spec.template`.
        assert!(losses::decode_and_encode(&bare).is_ok() || kind.template, "{}", kind.kind);
    }
}

#[test]
fn what_older_releases_wrote_can_be_read() {
    for text in [
        r#"{"kind": "RemoteMachine", "spec": {"sshKeyRef": {"name": ""}, "port": 0}, "status": {}}"#,
        r#"{"kind": "RemoteCluster", "spec": {"controlPlaneEndpoint": {}}, "status": {"initialization": {}}}"#,
        r#"{"kind": "Cluster", "spec": {"storage": {"type": ""}, "service": {"type": ""}, "persistence": {"type": ""}}}"#,
        r#"{"kind": "Cluster", "spec": {"storage": {"etcd": {"image": "", "persistence": {"size": "0", "storageClass": ""},
            "defragJob": {"enabled": false, "schedule": "", "rule": "", "image": ""}}}}}"#,
        r#"{"kind": "K0smotronControlPlane", "status": {"version": "", "initialization": {"controlPlaneInitialized": false},
            "conditions": [{"type": "Available", "status": "Unknown", "reason": "ControlPlaneDoesNotExist",
            "message": "Waiting", "lastTransitionTime": "1970-01-01T00:00:00Z"}]}}"#,
    ] {
        let object: Value = serde_json::from_str(text).unwrap();
        losses::decode_and_encode(&object).unwrap_or_else(|error| panic!("{text}: {error}"));
    }
}
