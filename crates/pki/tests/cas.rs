//! CAs that are generated, and CAs that users provide.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

use aws_lc_rs::encoding::{AsDer, EcPrivateKeyRfc5915Der};
use aws_lc_rs::signature::{ECDSA_P384_SHA384_ASN1_SIGNING, EcdsaKeyPair};
use jiff::{SignedDuration, Timestamp};
use pki::{
    Ca, CaKind, KeyKind, PemPair, PkiError, ca_digest, certificates_digest, check_service_account,
    cluster_admin, generate_ca, generate_service_account,
};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair};
use x509_parser::prelude::{FromDer, X509Certificate};

fn now() -> Timestamp {
    "2026-03-01T12:00:00Z".parse().unwrap()
}

fn der(pem: &str) -> Vec<u8> {
    pem::parse(pem).unwrap().into_contents()
}

fn admin() -> pki::CertificateTemplate {
    cluster_admin("kubernetes-admin", &["system:masters".to_owned()], 365)
}

#[test]
fn a_generated_ca_has_the_names_usages_and_lifetime_that_k0s_and_kubernetes_expect() {
    for (kind, name) in [
        (CaKind::Cluster, "CN=kubernetes-ca"),
        (CaKind::FrontProxy, "CN=kubernetes-front-proxy-ca"),
        (CaKind::Etcd, "CN=etcd-ca"),
    ] {
        let pair = generate_ca(kind, KeyKind::Rsa2048, now()).unwrap();
        let der = der(&pair.certificate);
        let (_, found) = X509Certificate::from_der(&der).unwrap();
        assert_eq!(found.subject().to_string(), name);
        assert_eq!(found.issuer().as_raw(), found.subject().as_raw());
        found.verify_signature(None).unwrap();
        let constraints = found.basic_constraints().unwrap().unwrap().value;
        assert!(constraints.ca);
        assert_eq!(constraints.path_len_constraint, Some(0));
        let usage = found.key_usage().unwrap().unwrap().value;
        assert!(usage.key_encipherment() && usage.digital_signature() && usage.key_cert_sign());
        assert_eq!(found.validity().not_before.timestamp(), now().as_second() - 300);
        assert_eq!(found.validity().not_after.timestamp(), now().as_second() + 3650 * 86_400);
        assert!(found.serial > 0_u32.into());
        assert!(pair.key.expose_str().unwrap().starts_with("-----BEGIN RSA PRIVATE KEY-----\n"));
        assert_eq!(Ca::from_pair(&pair).unwrap().issued_key_kind(), KeyKind::Rsa2048);
    }
}

#[test]
fn a_ca_with_an_ecdsa_key_issues_such_keys_and_is_not_for_encryption() {
    let pair = generate_ca(CaKind::Etcd, KeyKind::EcdsaP256, now()).unwrap();
    let der = der(&pair.certificate);
    let (_, found) = X509Certificate::from_der(&der).unwrap();
    found.verify_signature(None).unwrap();
    let usage = found.key_usage().unwrap().unwrap().value;
    assert!(!usage.key_encipherment() && usage.digital_signature() && usage.key_cert_sign());
    assert_eq!(Ca::from_pair(&pair).unwrap().issued_key_kind(), KeyKind::EcdsaP256);
}

#[test]
fn each_ca_has_another_serial_number() {
    let serial = || {
        let pair = generate_ca(CaKind::Cluster, KeyKind::Rsa2048, now()).unwrap();
        X509Certificate::from_der(&der(&pair.certificate)).unwrap().1.serial.clone()
    };
    assert_ne!(serial(), serial());
}

#[test]
fn a_service_account_has_a_public_key_and_a_private_rsa_key() {
    let pair = generate_service_account().unwrap();
    assert!(pair.certificate.starts_with("-----BEGIN PUBLIC KEY-----\n"));
    assert!(pair.key.expose_str().unwrap().starts_with("-----BEGIN RSA PRIVATE KEY-----\n"));
    check_service_account(pair.certificate.as_bytes(), pair.key.expose()).unwrap();
    let other = generate_service_account().unwrap();
    assert!(matches!(
        check_service_account(pair.certificate.as_bytes(), other.key.expose()),
        Err(PkiError::KeyMismatch { .. })
    ));
}

/// Any type and format of the key, a chain in any order, any subject.
#[test]
fn h9_a_ca_that_a_user_provides_can_sign_whatever_its_format() {
    let ec = EcdsaKeyPair::generate(&ECDSA_P384_SHA384_ASN1_SIGNING).unwrap();
    let sec1: EcPrivateKeyRfc5915Der<'_> = ec.private_key().as_der().unwrap();
    let pkcs8 = ec.to_pkcs8v1().unwrap();
    let pair = KeyPair::try_from(pkcs8.as_ref()).unwrap();
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name = rcgen::DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, "Example, Inc.");
    params.distinguished_name.push(DnType::OrganizationalUnitName, "platform");
    params.distinguished_name.push(DnType::CommonName, "Rötlich CA");
    let certificate = params.self_signed(&pair).unwrap().pem();
    let stranger = generate_ca(CaKind::Cluster, KeyKind::Rsa2048, now()).unwrap().certificate;
    let chain = format!("# our root\n{stranger}\n{certificate}");
    for key in [
        pem::encode(&pem::Pem::new("EC PRIVATE KEY", sec1.as_ref())),
        pem::encode(&pem::Pem::new("PRIVATE KEY", pkcs8.as_ref())),
        format!(
            "{}{}",
            pem::encode(&pem::Pem::new("EC PARAMETERS", vec![6, 1, 0])),
            pem::encode(&pem::Pem::new("EC PRIVATE KEY", sec1.as_ref()))
        ),
    ] {
        let ca = Ca::parse(chain.as_bytes(), Some(key.as_bytes())).unwrap();
        let der = der(&ca.issue(&admin(), now()).unwrap().certificate);
        let (_, certificate) = X509Certificate::from_der(&der).unwrap();
        let (_, issuer) = X509Certificate::from_der(ca.certificate_der()).unwrap();
        certificate.verify_signature(Some(issuer.public_key())).unwrap();
        assert_eq!(certificate.issuer().as_raw(), issuer.subject().as_raw());
        assert_eq!(ca.issued_key_kind(), KeyKind::EcdsaP256);
    }
}

#[test]
fn a_ca_that_cannot_sign_is_refused_with_the_reason() {
    let pair = generate_ca(CaKind::Cluster, KeyKind::Rsa2048, now()).unwrap();
    let other = generate_ca(CaKind::Cluster, KeyKind::Rsa2048, now()).unwrap();
    let certificate = pair.certificate.as_bytes();

    let mismatch = Ca::parse(certificate, Some(other.key.expose())).unwrap_err();
    assert!(mismatch.to_string().contains("does not belong"), "{mismatch}");

    let unsigned = Ca::parse(certificate, None).unwrap().issue(&admin(), now()).unwrap_err();
    assert!(
        matches!(&unsigned, PkiError::SigningKeyMissing { desired, .. } if desired == "kubernetes-admin")
    );

    let issued = Ca::from_pair(&pair).unwrap().issue(&admin(), now()).unwrap();
    let not_a_ca = Ca::from_pair(&issued).unwrap_err();
    assert!(matches!(not_a_ca, PkiError::NotACa { .. }));

    let late = now() + SignedDuration::from_hours(3651 * 24);
    let expired = Ca::from_pair(&pair).unwrap().issue(&admin(), late).unwrap_err();
    assert!(matches!(expired, PkiError::CaExpired { .. }));

    let encrypted = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
    assert_eq!(Ca::parse(certificate, Some(encrypted.as_bytes())).unwrap_err(), PkiError::Encrypted);
    assert!(matches!(Ca::parse(b"", None), Err(PkiError::Missing { .. })));
}

#[test]
fn digests_depend_on_certificates_and_not_on_blank_lines_order_or_private_keys() {
    let ca = generate_ca(CaKind::Cluster, KeyKind::Rsa2048, now()).unwrap();
    let sa = generate_service_account().unwrap();
    let spaced = format!("\n# comment\n{}\n{}\n", ca.certificate, ca.key.expose_str().unwrap());
    assert_eq!(
        certificates_digest(ca.certificate.as_bytes()).unwrap(),
        certificates_digest(spaced.as_bytes()).unwrap()
    );
    let set = |pairs: [(&'static str, &PemPair); 2]| {
        ca_digest(pairs.map(|(name, pair)| (name, pair.certificate.as_bytes()))).unwrap()
    };
    assert_eq!(set([("ca", &ca), ("sa", &sa)]), set([("sa", &sa), ("ca", &ca)]));
    assert_ne!(set([("ca", &ca), ("sa", &sa)]), set([("proxy", &ca), ("sa", &sa)]));
}
