//! An invalid spec does not end the maintenance of a running cluster.

use api::hosted::ServiceType;
use cluster_api::ValidationError;
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Secret;
use reconcile::ConditionStatus;

use crate::desired::validation::errors;
use crate::desired::{Desired, Running, accepted};
use crate::observed::Observed;
use crate::reconcile::plan;
use crate::tests::settled::{condition, settled};
use crate::tests::world::{effects, follow, with_spec};

const VALID: &str = "version: v1.36.3+k0s.2\nreplicas: 3";

/// The user adds a field that k0s does not know.
fn with_an_invalid_spec() -> Observed {
    let mut observed = settled(VALID);
    let accepted = observed.spec.clone();
    observed.spec = with_spec(&format!("{VALID}\nk0sConfig: {{spec: {{netwrok: {{}}}}}}")).spec;
    let errors = errors(&observed);
    follow(&mut observed, accepted, errors);
    observed
}

#[test]
fn an_invalid_spec_is_reported_and_the_last_valid_one_is_followed() {
    let mut observed = with_an_invalid_spec();
    let next = plan(&observed);
    assert_eq!(next.step, "Settled", "{}", next.message);
    let reconciled = condition(&next, "Reconciled");
    assert_eq!((reconciled.status, reconciled.reason.as_str()), (ConditionStatus::False, "InvalidSpec"));
    let message = &reconciled.message;
    assert!(message.contains("netwrok") && message.contains("last valid spec"), "{message}");
    assert_eq!(condition(&next, "Available").status, ConditionStatus::True);

    observed.control_plane = None;
    let next = effects(&plan(&observed));
    assert!(next.contains(&"apply StatefulSet kmc-one".to_owned()), "{next:?}");
    assert!(!next.contains(&"RecordSpec".to_owned()), "an invalid spec is not recorded: {next:?}");
}

#[test]
fn an_invalid_spec_removes_no_replicas() {
    let mut observed = settled(VALID);
    let errors = vec![ValidationError::new("spec", "", "the API server refuses it")];
    // The record is older than the scaling, because no spec is recorded while templates are held back.
    follow(&mut observed, with_spec("version: v1.36.3+k0s.2").spec, errors);
    assert_eq!((observed.spec.effective_replicas(), observed.spec.etcd_replicas()), (3, 3));
}

#[test]
fn certificates_are_renewed_while_the_spec_is_invalid() {
    let mut observed = with_an_invalid_spec();
    observed.now = observed.now.checked_add(SignedDuration::from_hours(24 * 300)).unwrap();
    let next = effects(&plan(&observed));
    assert!(next.iter().any(|effect| effect.starts_with("MakeKeys")), "{next:?}");
}

#[test]
fn a_lost_quorum_is_reported_while_the_spec_is_invalid() {
    let mut observed = with_an_invalid_spec();
    assert_eq!(condition(&plan(&observed), "EtcdHealthy").status, ConditionStatus::True);
    for pod in &mut observed.etcd_pods[1..] {
        pod.fact.ready_since = None;
    }
    assert_eq!(condition(&plan(&observed), "EtcdHealthy").reason, "QuorumLost");
}

#[test]
fn a_spec_is_recorded_once_replicas_are_ready_and_whenever_it_changes() {
    let records = |observed: &Observed| effects(&plan(observed)).contains(&"RecordSpec".to_owned());
    assert!(!records(&with_spec(VALID)));
    let mut observed = settled(VALID);
    assert!(!records(&observed), "it is recorded already");
    observed.spec.replicas = Some(5);
    assert!(records(&observed));
    // Without an address there is no new StatefulSet yet, which the API server may refuse.
    observed.spec.service.get_or_insert_default().type_ = Some(ServiceType::LoadBalancer);
    assert!(!records(&observed));
}

#[test]
fn a_recorded_spec_is_read_back_unchanged() {
    let observed = with_spec(
        "replicas: 2\nstorage: {type: kine, kine: {dataSourceURL: \"postgres://a:b|c&d@e/f\"}}\n\
         resources: {limits: {memory: 1.5Gi}}\nmounts: [{path: /a, emptyDir: {sizeLimit: 1Gi}}]\n\
         k0sConfig: {spec: {network: {kuberouter: {mtu: 1400}}}}",
    );
    let desired =
        Desired::of(observed.metadata.clone(), &observed.spec, &Running::default(), &observed.operator)
            .unwrap();
    let secret: Secret = reconcile::typed(accepted::record(&desired)).unwrap();
    assert_eq!(accepted::read(&secret).as_ref(), Some(&observed.spec));
    assert_eq!(workload::SecretFact::from(&secret).digest, accepted::digest(&observed.spec));
}
