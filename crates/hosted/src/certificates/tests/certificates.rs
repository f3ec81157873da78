//! CAs, certificates of etcd and the kubeconfig.

use jiff::SignedDuration;
use reconcile::{ConditionStatus, Effect};

use crate::observed::Observed;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE, condition, settled};
use crate::tests::world::{after, effects, exposed, kind, running, serving, with_keys, with_spec};

/// H-14.
#[test]
fn the_kubeconfig_is_written_when_the_first_replica_is_ready() {
    let observed = exposed(with_keys(with_spec(SQLITE)));
    let first = plan(&observed);
    assert!(!effects(&first).contains(&"WriteKubeconfig".to_owned()));
    let ready = plan(&running(after(observed, &first)));
    assert!(effects(&ready).contains(&"WriteKubeconfig".to_owned()), "{:?}", effects(&ready));
}

/// H-9.
#[test]
fn a_lost_ca_of_a_running_cluster_is_never_generated_again() {
    let mut observed = settled(SQLITE);
    observed.secrets.retain(|secret| secret.name != "one-ca");
    let plan = plan(&observed);
    assert_eq!(condition(&plan, "CertificatesAvailable").reason, "CALost");
    assert!(!effects(&plan).iter().any(|effect| effect.contains("MakeKeys")), "{:?}", effects(&plan));
    assert_eq!(condition(&plan, "Available").status, ConditionStatus::True);
}

/// H-9. With a SQL database there are no PVCs that would tell it.
#[test]
fn cas_are_not_generated_again_if_all_secrets_are_gone_while_no_pod_is_ready() {
    let mut observed = serving(SQLITE);
    observed.secrets.clear();
    observed.claims.clear();
    observed.pods[0].fact.ready_since = None;
    let mut without_statefulset = observed.clone();
    without_statefulset.control_plane = None;
    without_statefulset.pods.clear();
    without_statefulset.status.version = Some("v1.36.3+k0s.2".to_owned());
    for observed in [observed, without_statefulset] {
        let plan = plan(&observed);
        assert!(!effects(&plan).iter().any(|effect| effect.starts_with("MakeKeys")), "{:?}", effects(&plan));
        assert_eq!(condition(&plan, "CertificatesAvailable").reason, "CALost");
    }
}

/// H-9.
#[test]
fn an_altered_ca_is_refused_and_rolls_nothing_out() {
    let mut observed = settled(SQLITE);
    for secret in &mut observed.secrets {
        if secret.name == "one-ca" {
            secret.fact.certificate = Some("another".into());
        }
    }
    observed.spec.service_account = Some("other".into());
    let plan = plan(&observed);
    assert_eq!(condition(&plan, "CertificatesAvailable").reason, "InvalidCertificateRef");
    let live = observed.control_plane.as_ref().unwrap().fact.template();
    let applied = plan.all_effects().find_map(|effect| match effect {
        Effect::Apply(object) if kind(object) == "StatefulSet" => {
            Some(object.data["spec"]["template"].clone())
        }
        _ => None,
    });
    assert_eq!(applied, Some(live));
}

/// H-9.
#[test]
fn a_secret_that_the_user_names_is_waited_for() {
    let plan = plan(&exposed(with_spec(&format!("{SQLITE}\ncertificateRefs: [{{type: ca, name: mine}}]"))));
    assert_eq!(condition(&plan, "CertificatesAvailable").reason, "InvalidCertificateRef");
    assert!(effects(&plan).contains(&"MakeKeys { cas: [Proxy, Sa], certificates: [] }".to_owned()));
}

/// H-11.
#[test]
fn a_certificate_is_renewed_when_a_third_of_its_lifetime_is_left() {
    let mut observed = settled(ETCD);
    let third = SignedDuration::from_hours(365 * 16);
    observed.now = observed.now.checked_add(third - SignedDuration::from_hours(1)).unwrap();
    assert!(!effects(&plan(&observed)).iter().any(|effect| effect.contains("MakeKeys")));
    observed.now = observed.now.checked_add(SignedDuration::from_hours(2)).unwrap();
    assert!(
        effects(&plan(&observed)).iter().any(|effect| effect.contains("certificates: [ApiserverEtcdClient")),
        "{:?}",
        effects(&plan(&observed))
    );
}

#[test]
fn no_certificate_is_issued_by_a_ca_that_the_running_pods_do_not_trust() {
    for ca in ["one-etcd", "one-ca"] {
        let mut observed = settled(ETCD);
        let other = observed.secrets.iter_mut().find(|secret| secret.name == ca).unwrap();
        other.fact.certificate = Some("another".into());
        let next = plan(&observed);
        assert_eq!(condition(&next, "CertificatesAvailable").reason, "InvalidCertificateRef");
        let issued =
            |effect: &String| effect.starts_with("MakeKeys") || effect.starts_with("WriteKubeconfig");
        assert!(!effects(&next).iter().any(issued), "{ca}: {:?}", effects(&next));
    }
}

/// The clusters `one` and `one-apiserver` both need a Secret `one-apiserver-etcd-client`.
#[test]
fn a_certificate_of_another_cluster_is_not_replaced() {
    let mut observed = settled(ETCD);
    let mut others = observed.secrets.iter_mut().filter(|secret| secret.name == "one-etcd-client");
    let secret = others.next().unwrap();
    (secret.controller, secret.controller_name) = (Some("other".into()), Some("Cluster other".into()));
    secret.cluster = Some("other".into());
    secret.annotations.clear();
    let next = plan(&observed);
    assert!(!effects(&next).iter().any(|effect| effect.starts_with("MakeKeys")));
    let certificates = condition(&next, "CertificatesAvailable");
    assert_eq!(certificates.message, "Secret one-etcd-client belongs to Cluster other; rename this cluster");
    // Clusters may share those that the spec names.
    let shared = "version: v1.36.3+k0s.2\nreplicas: 3\ncertificateRefs: [{type: etcd-peer, name: shared}]";
    let mut observed = settled(shared);
    let mut peer = observed.secrets.iter().find(|secret| secret.name == "one-etcd-server").unwrap().clone();
    (peer.name, peer.controller) = ("shared".into(), Some("other".into()));
    observed.secrets.push(peer);
    assert_eq!(condition(&plan(&observed), "CertificatesAvailable").status, ConditionStatus::True);
}

/// Users may keep the key of a CA elsewhere. etcd stops if its certificates expire.
#[test]
fn certificates_of_etcd_are_renewed_although_another_ca_has_no_key() {
    let mut observed = settled(ETCD);
    observed.now = observed.now.checked_add(SignedDuration::from_hours(300 * 24)).unwrap();
    let renewed =
        |observed: &Observed| effects(&plan(observed)).iter().any(|effect| effect.starts_with("MakeKeys"));
    let without_key = |observed: &Observed, name: &str| {
        let mut observed = observed.clone();
        observed
            .secrets
            .iter_mut()
            .filter(|secret| secret.name == name)
            .for_each(|secret| secret.fact.digests = reconcile::Pairs::default());
        observed
    };
    assert!(renewed(&observed) && renewed(&without_key(&observed, "one-ca")));
    assert!(!renewed(&without_key(&observed, "one-etcd")));
}
