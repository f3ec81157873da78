//! What released managers have stored. Clusters keep it for years, so these samples are never edited or regenerated: a new
//! format gets an additional one.

use api::hosted::CertificateType::{Ca, Etcd, Proxy, Sa};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, from_str, from_value, json};

use super::settled::{ETCD, condition, settled};
use super::world::{applied, exposed, with_keys, with_spec};
use crate::certificates::kept_cas;
use crate::desired::accepted;
use crate::hosting_cluster::handover;
use crate::observed::facts::{Object, SecretFact, StatefulSetFact, config_secret};
use crate::observed::members_record::MembersRecord;
use crate::observed::survivor::Stage;
use crate::reconcile::plan;
use crate::resources::script::restarts_itself;

/// Other values would restart all pods. The image is a default of the CRD, so it is in stored specs.
#[test]
fn h28_annotations_and_selectors_of_statefulsets() {
    let observed = exposed(with_keys(with_spec(
        "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {etcd: {image: 'quay.io/k0sproject/etcd:v3.7.1', args: [--quota-backend-bytes=1]}}",
    )));
    let [set, etcd] = ["kmc-one", "kmc-one-etcd"].map(|name| applied(&observed, ("StatefulSet", name)));
    for (set, key, value) in [
        (&etcd, "template-inputs", "v1:b2853e705f538b568f5f76499dd4a642c6377e8336a8e0aadff2ee1fc309e244"),
        (&etcd, "template-endpoint", ""),
        (&set, "template-inputs", "v1:280d00bde9b1160e99619a5999b891d63948615f572cdf88d1dfadd9e6f05f06"),
        (&set, "template-endpoint", "3a2df843d1fb3cce"),
        (&set, "template-layout", "1"),
        (&set, "authorities", "baec50f7334d32cec5128dbf2cc36ccf12f9f6c17e702c7341295ec9aff1b1a7"),
        (
            &set,
            "network",
            r#"{"podCIDR":"10.244.0.0/16","serviceCIDR":"10.96.0.0/12","provider":"kuberouter"}"#,
        ),
    ] {
        assert_eq!(set["metadata"]["annotations"][format!("k0smotron.io/{key}")], value, "{key}");
    }
    assert_eq!(
        etcd["spec"]["selector"]["matchLabels"],
        json!({"app": "k0smotron", "cluster": "one", "component": "etcd"})
    );
    assert_eq!(
        set["spec"]["selector"]["matchLabels"],
        json!({"app": "k0smotron", "cluster": "one", "component": "cluster", "cluster.x-k8s.io/control-plane": "true"})
    );
}

#[test]
fn pod_templates() {
    for command in [r#"["/bin/sh","-ec","exec timeout 26352000 k0s"]"#, r#"["timeout","26352000","/bin/sh"]"#]
    {
        let template = format!(r#"{{"spec":{{"containers":[{{"command":{command}}}]}}}}"#);
        assert!(restarts_itself(&Object {
            fact: StatefulSetFact { template, ..StatefulSetFact::default() },
            ..Object::default()
        }));
    }
    let pod = json!({"volumes": [{"name": "k0s-config", "secret": {"secretName": "revision"}}]});
    assert_eq!(config_secret(&pod).as_deref(), Some("revision"));
}

#[test]
fn members_of_etcd_and_their_start_files() {
    let text = r#"{"phase":"Running","cluster":"c1","members":[{"name":"e-0","id":"a0","claim":"u0","startsWith":["e-0"]}],
        "joining":{"name":"e-1","id":"a1","since":"2026-06-01T12:00:00Z","claim":"u1","formerPod":"p1"},
        "retired":["u2"],"replaced":"a2"}"#;
    let record = MembersRecord::parse(text).unwrap();
    assert_loses_nothing(text, &json!(record));
    assert_eq!(
        json!(record.files("e")),
        json!({"e-0": "new\ne-0=https://e-0.e:2380\n", "e-1": "existing\ne-0=https://e-0.e:2380,e-1=https://e-1.e:2380\n"})
    );
    assert_eq!(
        MembersRecord::parse(r#"{"phase":"Bootstrapping","members":[{"name":"e-0"}]}"#),
        Some(MembersRecord::of_new_cluster("e", 1))
    );
}

#[test]
fn the_last_valid_spec() {
    let text = br#"{"replicas":2,"storage":{"type":"kine"},"version":"v1.36.3+k0s.2"}"#;
    let secret = from_value(json!({"data": {"spec.json": ByteString(text.to_vec())}})).unwrap();
    assert_eq!(accepted::digest(&accepted::read(&secret).unwrap()), "5cbc061c7117a427161962f172a00eee");
}

#[test]
fn a_statefulset_that_is_being_replaced() {
    let text = r#"{"name":"kmc-one","uid":"s","version":"","created":"2026-06-01T12:00:00Z","deleting":false,
        "labels":{"cluster":"one"},"annotations":{"k0smotron.io/template-layout":"1"},
        "owners":[{"apiVersion":"k0smotron.io/v1beta2","controller":true,"kind":"Cluster","name":"one","uid":"u"}],
        "controller":"u","controllerName":"Cluster one","cluster":"one","replicas":3,"template":"{\"spec\":{}}",
        "claims":"[]","current":false,"updateRevision":"kmc-one-5d","deletesClaims":true,"recorded":true}"#;
    assert_loses_nothing(text, &json!(from_str::<Object<StatefulSetFact>>(text).unwrap()));
}

#[test]
fn the_handover_in_a_hosting_cluster() {
    for (storage, spec) in [
        ("etcd", "{}"),
        ("kine with sqlite", "{type: kine}"),
        ("kine with a data source", "{type: kine, kine: {dataSourceSecretName: db}}"),
        ("NATS with 1 replicas", "{type: nats}"),
        ("an external etcd with prefix ns/one", "{etcd: {external: {endpoints: []}}}"),
    ] {
        let text = r#"{"endpoint":{"host":"b","port":30443},"formerExternalAddresses":["a"],"version":"v1.35.5+k0s.0",
            "highestVersion":"v1.36.3+k0s.2","storage":"STORAGE","etcdEndpoints":[]}"#.replace("STORAGE", storage);
        let mut observed = with_spec(&format!("storage: {spec}"));
        let annotations = [("k0smotron.io/handover".into(), text.clone())].into();
        observed.config_maps.push(Object { name: "one-root-owner".into(), annotations, ..Object::default() });
        handover::inherit(&mut observed);
        assert_loses_nothing(&text, &from_str(&handover::text(&observed).unwrap()).unwrap());
    }
}

#[test]
fn the_status() {
    let text = r#"{"version":"v1.35.5+k0s.0","highestVersion":"v1.36.3+k0s.2","externalAddress":"b",
        "endpoint":{"host":"b","port":30443,"node":"n"},"formerExternalAddresses":["a"],
        "etcd":{"replicas":3,"shrinkingSince":"2026-06-01T12:00:00Z","lastDefragmentation":"2026-06-01T11:00:00Z"},
        "dynamicConfig":{"digest":"d","childUID":"w"},"volumeResize":{"claim":"data","step":"s","recordDigest":"r"}}"#;
    assert_loses_nothing(text, &json!(from_str::<api::hosted::HostedClusterStatus>(text).unwrap()));
}

#[test]
fn the_cas_of_kept_data() {
    let mut observed = with_spec(ETCD);
    observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    observed.claims = settled(ETCD).claims;
    let secret: Secret = from_value(json!({"data": {
        "ca.crt": "YQ==", "ca.key": "YQ==", "proxy.crt": "YQ==", "proxy.key": "YQ==",
        "sa.crt": "YQ==", "sa.key": "YQ==", "etcd.crt": "YQ==", "etcd.key": "YQ==",
    }}))
    .unwrap();
    let owner = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "name": "any", "uid": observed.claims[0].uid});
    observed.secrets.push(Object {
        name: "etcd-data-kmc-one-etcd-cas".into(),
        labels: [("k0smotron.io/cluster-uid".into(), "former".into())].into(),
        owners: vec![from_value(owner).unwrap()],
        fact: SecretFact::from(&secret),
        ..Object::default()
    });
    assert_eq!([Ca, Proxy, Sa, Etcd].map(|ca| kept_cas::is_reused(&observed, ca)), [true; 4]);
}

#[test]
fn the_recovery_of_a_quorum() {
    for (name, stage) in
        [("Checking", Stage::Checking), ("Rewriting", Stage::Rewriting), ("Starting", Stage::Starting)]
    {
        let sample =
            json!({"stage": name, "survivor": "e-2", "claim": "u2", "confirmation": "0a1b", "bump": 7});
        let mut observed = settled(ETCD);
        let text = observed.config_maps.iter_mut().find_map(|it| it.fact.members.as_mut()).unwrap();
        *text = json!({"phase": "Running", "members": [{"name": "e-2"}], "recovery": sample}).to_string();
        let read = observed.quorum_recovery().unwrap();
        assert_eq!((read.stage, json!(read)), (stage, sample));
    }
}

#[test]
fn a_template_that_was_rolled_back() {
    for sample in
        [r#"{"digest":"d","cause":"it crashed"}"#, r#"{"digest":"d","cause":"it crashed","restart":"1"}"#]
    {
        let mut observed = settled(ETCD);
        let set = observed.control_plane.as_mut().unwrap();
        set.annotations.insert("k0smotron.io/failed-template".into(), sample.into());
        assert!(
            condition(&plan(&observed), "ControlPlaneUpToDate")
                .message
                .starts_with("it crashed; rolled back")
        );
    }
}

#[track_caller]
fn assert_loses_nothing(sample: &str, read: &Value) {
    for (key, value) in from_str::<Value>(sample).unwrap().as_object().unwrap() {
        assert_eq!(read[key], *value, "{key}");
    }
}
