//! NATS in the pods, and an external etcd.

use k8s_openapi::ByteString;
use serde_json::json;

use super::settled::{condition, settled};
use super::world::{applied, changed, effects, running, with_spec};
use crate::cluster::facts::{ClaimFact, Seen};
use crate::cluster::objects::config::{Credentials, config_secret};
use crate::cluster::observe::Source;
use crate::cluster::plan::plan;
use crate::cluster::situation::Situation;

const NATS: &str = "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {type: nats}\n\
    persistence: {type: pvc, persistentVolumeClaim: {spec: {resources: {requests: {storage: 1Gi}}}}}";
const EXTERNAL: &str =
    "version: v1.36.3+k0s.2\nstorage: {etcd: {external: {endpoints: ['https://e:2379'], secretName: e}}}";

#[test]
fn the_service_of_nats_is_not_taken_for_one_of_a_former_type() {
    let mut seen = settled(NATS);
    seen.services.push(Seen { name: "kmc-one-nats".into(), ..seen.services[0].clone() });
    seen.now = "2026-06-02T00:00:00Z".parse().unwrap();
    assert!(effects(&plan(&seen)).iter().all(|effect| !effect.starts_with("delete")));
    assert_eq!(applied(&seen, ("StatefulSet", "kmc-one"))["spec"]["serviceName"], "kmc-one-nats");
}

#[test]
fn h35_the_volumes_of_nats_grow_apart_from_the_data_volumes() {
    let mut seen = settled(NATS);
    let fact = ClaimFact {
        phase: "Bound".into(),
        requested: "1Gi".into(),
        capacity: "1Gi".into(),
        ..ClaimFact::default()
    };
    for name in ["nats-data-kmc-one-0", "kmc-one-kmc-one-0"] {
        seen.claims.push(Seen { name: name.into(), fact: fact.clone(), ..Seen::default() });
    }
    let seen = changed(seen, &NATS.replace("type: nats", "type: nats, nats: {persistence: {size: 2Gi}}"));
    let patched: Vec<_> =
        effects(&plan(&seen)).into_iter().filter(|effect| effect.starts_with("Patch")).collect();
    assert!(
        matches!(&patched[..], [one] if one.contains("nats-data-kmc-one-0") && one.contains("2Gi")),
        "{patched:?}"
    );
}

#[test]
fn h36_volumes_that_a_former_cluster_with_nats_has_left_are_not_used() {
    let mut seen = with_spec(NATS);
    seen.claims.push(Seen { name: "nats-data-kmc-one-0".into(), ..Seen::default() });
    assert_eq!(condition(&plan(&seen), "Reconciled").reason, "VolumesOfFormerCluster");
}

#[test]
fn an_external_etcd_gets_a_prefix_with_the_namespace_and_no_pods() {
    let seen = settled(EXTERNAL);
    assert!(effects(&plan(&seen)).iter().all(|effect| !effect.contains("etcd")));
    let situation = Situation::of(&seen).unwrap();
    let files = Credentials::Etcd(["ca", "certificate", "key"].map(|text| ByteString(text.into())).into());
    let secret =
        config_secret(&situation.wanted, "c", &situation.discovered().unwrap(), Some(&files)).unwrap();
    assert_eq!(secret.data["data"]["etcd-tls.key"], json!(ByteString("key".into())));
    assert!(secret.data["stringData"]["k0s.yaml"].as_str().unwrap().contains("ns/one"));
}

#[test]
fn other_credentials_restart_the_pods_and_missing_ones_do_not() {
    let mut seen = settled(EXTERNAL);
    seen.source = Source::Missing("it is missing".into());
    assert!(!plan(&changed(seen.clone(), EXTERNAL)).disruptive);
    seen.source = Source::Known("renewed".into());
    assert_eq!(effects(&plan(&changed(seen, EXTERNAL))), ["delete Pod kmc-one-0"]);
}

#[test]
fn a_data_source_without_a_server_is_known_to_be_in_the_pod() {
    for (source, in_pod) in
        [("sqlite:///a", true), ("nats://a", true), ("nats://a?noEmbed", false), ("mysql://a", false)]
    {
        let source = Source::of(Some(&Credentials::DataSource(source.into())));
        assert_eq!(matches!(source, Source::InPod(_)), in_pod, "{source:?}");
    }
}

#[test]
fn h36_volumes_of_nats_are_reused_only_by_as_many_replicas() {
    let mut seen = with_spec(NATS);
    seen.origin.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    for (ordinal, reason) in ["VolumesOfFormerCluster", "Reconciled"].into_iter().enumerate() {
        seen.claims = (0..=ordinal * 2)
            .map(|n| Seen { name: format!("nats-data-kmc-one-{n}"), ..Seen::default() })
            .collect();
        assert_eq!(condition(&plan(&seen), "Reconciled").reason, reason);
    }
}

#[test]
fn a_lost_certificate_of_nats_is_replaced_only_when_no_replica_runs() {
    let mut seen = settled(NATS);
    seen.secrets.retain(|secret| secret.name != "one-nats");
    let is_written = |seen: &_| effects(&plan(seen)).iter().any(|effect| effect.starts_with("WriteNats"));
    assert!(
        !is_written(&seen) && condition(&plan(&seen), "CertificatesAvailable").message.contains("one-nats")
    );
    seen.pods.clear();
    assert!(is_written(&seen));
}

#[test]
fn h12_a_pod_whose_data_source_is_inside_it_is_not_deleted_for_its_certificates() {
    const SPEC: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}";
    let mut seen = settled(SPEC);
    seen.source = Source::InPod("digest".into());
    seen = running(changed(seen, SPEC));
    seen.pods[0].fact.running_since = Some(seen.now - jiff::SignedDuration::from_hours(306 * 24));
    assert!(!plan(&seen).disruptive);
    assert!(applied(&seen, ("StatefulSet", "kmc-one")).to_string().contains("exec timeout"));
    seen.source = Source::Missing(String::new());
    assert!(!plan(&seen).disruptive);
}
