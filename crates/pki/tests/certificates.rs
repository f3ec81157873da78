//! The content of certificates.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

use jiff::Timestamp;
use pki::{
    Ca, CaKind, CertificateTemplate, EtcdNames, KeyKind, San, cluster_admin, etcd_certificate, generate_ca,
    ingress_haproxy, operator_etcd_client,
};
use x509_parser::prelude::{FromDer, X509Certificate};

fn now() -> Timestamp {
    "2026-03-01T12:00:00Z".parse().unwrap()
}

fn etcd_ca() -> Ca {
    Ca::from_pair(&generate_ca(CaKind::Etcd, KeyKind::Rsa2048, now()).unwrap()).unwrap()
}

const NAMES: EtcdNames<'_> =
    EtcdNames { headless: "kmc-a-etcd", client: None, namespace: "team", domain: "cluster.local" };

fn texts(sans: &[San]) -> Vec<String> {
    sans.iter().map(ToString::to_string).collect()
}

#[test]
fn certificates_of_etcd_have_all_names_of_its_services_and_pods() {
    let all = EtcdNames { client: Some("kmc-a-etcd-client"), ..NAMES }.sans();
    assert_eq!(
        texts(&all),
        [
            "127.0.0.1",
            "localhost",
            "kmc-a-etcd",
            "kmc-a-etcd.team.svc",
            "kmc-a-etcd.team.svc.cluster.local",
            "*.kmc-a-etcd",
            "*.kmc-a-etcd.team.svc",
            "*.kmc-a-etcd.team.svc.cluster.local",
            "kmc-a-etcd-client",
            "kmc-a-etcd-client.team.svc",
            "kmc-a-etcd-client.team.svc.cluster.local",
        ]
    );
}

#[test]
fn a_certificate_has_its_names_and_usages_and_is_valid_for_a_year() {
    let ca = etcd_ca();
    let pair = ca.issue(&etcd_certificate("etcd-peer", &NAMES), now()).unwrap();
    let der = pem::parse(&pair.certificate).unwrap().into_contents();
    let (_, certificate) = X509Certificate::from_der(&der).unwrap();
    assert_eq!(certificate.subject().to_string(), "O=etcd-peer, CN=etcd-peer");
    assert_eq!(certificate.issuer().to_string(), "CN=etcd-ca");
    assert_eq!(certificate.subject_alternative_name().unwrap().unwrap().value.general_names.len(), 8);
    let usage = certificate.extended_key_usage().unwrap().unwrap().value;
    assert!(usage.client_auth && usage.server_auth);
    assert_eq!(certificate.validity().not_before.timestamp(), now().as_second() - 300);
    assert_eq!(certificate.validity().not_after.timestamp(), now().as_second() + 365 * 86_400);
    assert!(!certificate.is_ca());

    let pair = ca.issue(&operator_etcd_client(), now()).unwrap();
    let der = pem::parse(&pair.certificate).unwrap().into_contents();
    let (_, certificate) = X509Certificate::from_der(&der).unwrap();
    let usage = certificate.extended_key_usage().unwrap().unwrap().value;
    assert!(usage.client_auth && !usage.server_auth);
    assert_eq!(operator_etcd_client().key, Some(KeyKind::EcdsaP256), "also with an RSA CA");
}

#[test]
fn each_group_of_a_user_is_an_organization() {
    let groups = ["a", "b", "c"].map(String::from);
    let template =
        CertificateTemplate { key: Some(KeyKind::EcdsaP256), ..cluster_admin("jane", &groups, 30) };
    let pair = etcd_ca().issue(&template, now()).unwrap();
    let der = pem::parse(&pair.certificate).unwrap().into_contents();
    let (_, found) = X509Certificate::from_der(&der).unwrap();
    assert_eq!(found.subject().to_string(), "O=a, O=b, O=c, CN=jane");
    assert!(pair.key.expose_str().unwrap().starts_with("-----BEGIN PRIVATE KEY-----\n"));
}

#[test]
fn the_message_about_an_invalid_host_name_contains_it() {
    let template = CertificateTemplate { sans: vec![San::Dns("übel".into())], ..operator_etcd_client() };
    let refusal = etcd_ca().issue(&template, now()).unwrap_err();
    assert!(refusal.to_string().contains("\"übel\""), "{refusal}");
}

#[test]
fn the_proxy_on_workers_has_the_names_of_the_api_server() {
    let template = ingress_haproxy("workload.local", "10.96.0.1".parse().unwrap());
    assert!(texts(&template.sans).contains(&"kubernetes.default.svc.workload.local".to_owned()));
    assert!(texts(&template.sans).contains(&"10.96.0.1".to_owned()));
    assert_eq!(San::new("[fd00::1]"), San::Ip("fd00::1".parse().unwrap()));
}
