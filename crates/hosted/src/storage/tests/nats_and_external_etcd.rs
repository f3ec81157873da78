//! NATS in the pods, and an external etcd.

use cluster_api::Validate as _;
use hosted_storage::Source;
use k8s_openapi::ByteString;
use serde_json::json;

use crate::desired::validation;
use crate::observed::facts::{Object, PvcFact};
use crate::observed::{Observed, RefusedExpansion};
use crate::reconcile::plan;
use crate::resources::config::{Credentials, config_secret};
use crate::resources::nats;
use crate::situation::Situation;
use crate::tests;
use crate::tests::settled::{condition, settled};
use crate::tests::world::{applied, changed, effects, running, with_spec};

const NATS: &str = "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {type: nats}\n\
    persistence: {type: pvc, persistentVolumeClaim: {spec: {resources: {requests: {storage: 1Gi}}}}}";
const EXTERNAL: &str =
    "version: v1.36.3+k0s.2\nstorage: {etcd: {external: {endpoints: ['https://e:2379'], secretName: e}}}";

#[test]
fn the_service_of_nats_is_not_taken_for_one_of_a_former_type() {
    let mut observed = settled(NATS);
    observed.services.push(Object { name: "kmc-one-nats".into(), ..observed.services[0].clone() });
    observed.now = "2026-06-02T00:00:00Z".parse().unwrap();
    assert!(effects(&plan(&observed)).iter().all(|effect| !effect.starts_with("delete")));
    assert_eq!(applied(&observed, ("StatefulSet", "kmc-one"))["spec"]["serviceName"], "kmc-one-nats");
}

fn with_both_volumes() -> Observed {
    let mut observed = settled(NATS);
    let fact = PvcFact {
        phase: "Bound".into(),
        requested: "1Gi".into(),
        capacity: "1Gi".into(),
        ..PvcFact::default()
    };
    for name in ["nats-data-kmc-one-0", "kmc-one-kmc-one-0"] {
        observed.claims.push(Object { name: name.into(), fact: fact.clone(), ..Object::default() });
    }
    observed
}

#[test]
fn h35_a_stateful_set_is_replaced_only_when_both_its_volumes_have_grown() {
    let larger =
        NATS.replace("type: nats", "type: nats, nats: {persistence: {size: 1Gi}}").replace("1Gi", "2Gi");
    let mut observed = changed(with_both_volumes(), &larger);
    for index in 0..2 {
        let claim = &mut observed.claims[index].fact;
        (claim.requested, claim.capacity) = ("2Gi".into(), "2Gi".into());
        assert_eq!(plan(&observed).step == "ReplaceStatefulSet", index == 1);
    }
}

#[test]
fn h35_the_volumes_of_nats_grow_apart_from_the_data_volumes() {
    let observed = with_both_volumes();
    let larger = NATS.replace("type: nats", "type: nats, nats: {persistence: {size: 2Gi}}");
    let mut other_is_refused = changed(observed.clone(), &larger.replace("1Gi", "3Gi"));
    other_is_refused.refused_expansions.push(RefusedExpansion {
        set: "kmc-one".into(),
        field: "spec.persistence.persistentVolumeClaim.spec.resources.requests.storage".into(),
        message: "its class cannot grow".into(),
    });
    for observed in [changed(observed, &larger), other_is_refused] {
        let patched: Vec<_> =
            effects(&plan(&observed)).into_iter().filter(|effect| effect.starts_with("Patch")).collect();
        assert!(
            matches!(&patched[..], [one] if one.contains("nats-data-kmc-one-0") && one.contains("2Gi")),
            "{patched:?}"
        );
    }
}

#[test]
fn h36_volumes_that_a_former_cluster_with_nats_has_left_are_not_used() {
    let mut observed = with_spec(NATS);
    observed
        .claims
        .extend((0..3).map(|n| Object { name: format!("nats-data-kmc-one-{n}"), ..Object::default() }));
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "VolumesOfFormerCluster");
}

#[test]
fn an_external_etcd_gets_a_prefix_with_the_namespace_and_no_pods() {
    let observed = settled(EXTERNAL);
    assert!(effects(&plan(&observed)).iter().all(|effect| !effect.contains("etcd")));
    let situation = Situation::of(&observed).unwrap();
    let files = Credentials::Etcd(["ca", "certificate", "key"].map(|text| ByteString(text.into())).into());
    let secret =
        config_secret(&situation.desired, "c", &situation.discovered().unwrap(), Some(&files)).unwrap();
    assert_eq!(secret.data["data"]["etcd-tls.key"], json!(ByteString("key".into())));
    assert!(secret.data["stringData"]["k0s.yaml"].as_str().unwrap().contains("ns/one"));
}

#[test]
fn other_credentials_restart_the_pods_and_missing_ones_do_not() {
    let mut observed = settled(EXTERNAL);
    observed.source = Source::Missing("it is missing".into());
    assert!(!plan(&changed(observed.clone(), EXTERNAL)).disruptive);
    observed.source = Source::Known("renewed".into());
    assert_eq!(plan(&changed(observed.clone(), EXTERNAL)).step, "Surge");
    let in_place = changed(observed, &format!("{EXTERNAL}\nrollout: {{surge: false}}"));
    assert_eq!(effects(&plan(&in_place)), ["delete Pod kmc-one-0"]);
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
    let mut observed = with_spec(NATS);
    observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    for (ordinal, reason) in ["VolumesOfFormerCluster", "Reconciled"].into_iter().enumerate() {
        observed.claims = (0..=ordinal * 2)
            .map(|n| Object { name: format!("nats-data-kmc-one-{n}"), ..Object::default() })
            .collect();
        assert_eq!(condition(&plan(&observed), "Reconciled").reason, reason);
    }
}

#[test]
fn a_lost_certificate_of_nats_is_replaced_only_when_no_replica_runs() {
    let mut observed = settled(NATS);
    observed.secrets.retain(|secret| secret.name != "one-nats");
    let is_written =
        |observed: &_| effects(&plan(observed)).iter().any(|effect| effect.starts_with("WriteNats"));
    assert!(
        !is_written(&observed)
            && condition(&plan(&observed), "CertificatesAvailable").message.contains("one-nats")
    );
    observed
        .claims
        .extend((0..3).map(|n| Object { name: format!("nats-data-kmc-one-{n}"), ..Object::default() }));
    observed.pods.clear();
    assert!(is_written(&observed));
}

#[test]
fn h12_a_pod_whose_data_source_is_inside_it_is_not_deleted_for_its_certificates() {
    const SPEC: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}";
    let mut observed = Observed { is_disposable: true, ..settled(SPEC) };
    observed.source = Source::InPod("digest".into());
    observed = running(changed(observed, SPEC));
    observed.pods[0].fact.running_since = Some(observed.now - jiff::SignedDuration::from_hours(306 * 24));
    assert!(!plan(&observed).disruptive);
    assert!(applied(&observed, ("StatefulSet", "kmc-one")).to_string().contains("exec timeout"));
    observed.source = Source::Missing(String::new());
    assert!(!plan(&observed).disruptive);
}

#[test]
fn h12_no_value_of_the_user_is_taken_for_the_time_limit_of_the_container() {
    let mut observed = settled(&format!("{EXTERNAL}\nserviceAccount: team-26352000"));
    observed.pods[0].fact.running_since = Some(observed.now - jiff::SignedDuration::from_hours(306 * 24));
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);
}

#[test]
fn the_charts_of_a_k0s_before_1_36_are_held_at_its_start() {
    for (version, is_held) in [("v1.35.7", true), ("v1.36.3", false)] {
        let set = applied(&settled(&EXTERNAL.replace("v1.36.3", version)), ("StatefulSet", "kmc-one"));
        assert_eq!(set.to_string().contains("hold helm"), is_held, "{version}");
    }
}

#[test]
fn h12_a_container_that_nothing_restarts_is_named() {
    let mut observed =
        settled("version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: emptyDir}");
    let is_named =
        |observed: &_| condition(&plan(observed), "Reconciled").message.contains("restart the container");
    assert!(!is_named(&observed));
    let template = &mut observed.control_plane.as_mut().unwrap().fact.template;
    *template = template.replace("timeout 26352000 ", "");
    assert!(is_named(&observed));
}

#[test]
fn huge_numbers_of_replicas_are_refused_and_cost_no_memory() {
    let mut observed = settled(NATS);
    observed.spec.replicas = Some(100_000);
    assert!(observed.spec.errors().iter().any(|error| error.to_string().contains("at most 7")));
    // A recorded spec is followed without validation, and its owner can edit the record.
    assert!(nats::config(&validation::desired(&observed).unwrap()).len() < 2000);
    assert_eq!(with_spec("storage: {etcd: {replicas: 100000}}").spec.etcd_replicas(), 7);

    let mut observed = settled(EXTERNAL);
    observed.spec.replicas = Some(100_000);
    observed.followed = tests::settled::last_valid(observed.spec.errors());
    assert!(observed.spec.errors()[0].to_string().contains("at most 100"));
    assert_eq!(applied(&observed, ("StatefulSet", "kmc-one"))["spec"]["replicas"], 100);
}

#[test]
fn a_data_source_that_may_be_in_the_pod_gets_no_second_pod() {
    const SPEC: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}";
    let scaled = format!("{SPEC}\nreplicas: 2");
    let surging = format!("{SPEC}\nrollout: {{surge: true, after: '2026-06-01T11:59:59Z'}}");
    for spec in [scaled, surging] {
        let mut observed = settled(SPEC);
        observed.spec = with_spec(&spec).spec;
        let (in_pod, missing) = (Source::InPod(String::new()), Source::Missing(String::new()));
        for (source, replicas) in [(observed.source.clone(), 2), (missing, 1), (in_pod, 1)] {
            observed.source = source;
            assert_eq!(
                applied(&observed, ("StatefulSet", "kmc-one"))["spec"]["replicas"],
                replicas,
                "{spec}: {:?}",
                observed.source
            );
        }
    }
}
