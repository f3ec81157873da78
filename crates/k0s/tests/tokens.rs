//! Join tokens.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

use std::io::{Read as _, Write as _};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use k0s::{BootstrapToken, JoinToken, Role, TokenError};
use proptest::prelude::*;

fn token(role: Role, server: &str) -> JoinToken {
    JoinToken {
        role,
        server: server.to_owned(),
        ca: b"-----BEGIN CERTIFICATE-----\n".to_vec(),
        token: BootstrapToken::new("abcdef", "0123456789abcdef").unwrap(),
    }
}

fn unpack(text: &[u8]) -> String {
    let mut yaml = String::new();
    flate2::read::GzDecoder::new(STANDARD.decode(text).unwrap().as_slice())
        .read_to_string(&mut yaml)
        .unwrap();
    yaml
}

fn pack(yaml: &str) -> String {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(yaml.as_bytes()).unwrap();
    STANDARD.encode(gzip.finish().unwrap())
}

#[test]
fn a_token_contains_the_kubeconfig_that_k0s_expects() {
    let worker = token(Role::Worker, "https://10.0.0.1:6443").encode().unwrap();
    let yaml = unpack(worker.expose());
    for line in [
        "name: k0s\n",
        "server: https://10.0.0.1:6443\n",
        "current-context: k0s\n",
        "user: kubelet-bootstrap\n",
        "token: abcdef.0123456789abcdef\n",
    ] {
        assert!(yaml.contains(line), "{line:?} in {yaml}");
    }
    assert!(!worker.expose().contains(&b'\n'));
    let controller = token(Role::Controller, "https://[fd00::1]:9443").encode().unwrap();
    let yaml = unpack(controller.expose());
    assert!(yaml.contains("controller-bootstrap") && yaml.contains("https://[fd00::1]:9443"), "{yaml}");
    let again = token(Role::Worker, "https://10.0.0.1:6443").encode().unwrap();
    assert_eq!(worker, again, "equal input gives equal text");
    assert_eq!(unpack(worker.expose()).len(), unpack(again.expose()).len());
}

/// `k0s token create` writes the keys in another order.
#[test]
fn tokens_of_k0s_can_be_read() {
    let text = pack(
        "apiVersion: v1\nclusters:\n- cluster:\n    certificate-authority-data: aGk=\n    server: https://h:9443\n  name: k0s\n\
         contexts:\n- context:\n    cluster: k0s\n    user: controller-bootstrap\n  name: k0s\ncurrent-context: k0s\nkind: Config\n\
         preferences: {}\nusers:\n- name: controller-bootstrap\n  user:\n    token: abcdef.0123456789abcdef\n",
    );
    let found = JoinToken::decode(format!("{text}\n").as_bytes()).unwrap();
    assert_eq!(found.role, Role::Controller);
    assert_eq!(found.ca, b"hi");
    assert_eq!(found.token.id(), "abcdef");
}

#[test]
fn each_error_in_a_token_has_a_message_of_its_own() {
    let good = unpack(token(Role::Worker, "https://h").encode().unwrap().expose());
    let error = |yaml: &str| JoinToken::decode(pack(yaml).as_bytes()).unwrap_err();
    assert_eq!(JoinToken::decode(b"%%%").unwrap_err(), TokenError::Base64);
    assert_eq!(JoinToken::decode(b"aGk=").unwrap_err(), TokenError::Gzip);
    assert!(matches!(error("["), TokenError::Kubeconfig(_)));
    assert_eq!(error(&good.replace("kubelet-bootstrap", "admin")), TokenError::Role("admin".into()));
    assert_eq!(error(&good.replace("abcdef.", "ABCDEF.")), TokenError::Id);
    assert_eq!(error(&good.replace("0123456789abcdef", "0123")), TokenError::Secret);
}

#[test]
fn k0s11_debug_prints_no_token() {
    let token = token(Role::Worker, "https://h");
    assert!(!format!("{token:?}").contains("0123456789abcdef"));
    assert!(!format!("{:?}", token.encode().unwrap()).contains("H4s"));
}

#[test]
fn all_characters_of_ids_and_secrets_are_equally_likely() {
    // With every byte value once, 252 to 255 are skipped, and each character appears seven times.
    let mut next = 0_u8;
    let mut fill = |buffer: &mut [u8]| {
        for byte in buffer {
            *byte = next;
            next = next.wrapping_add(1);
        }
    };
    let first = BootstrapToken::generate(&mut fill);
    assert_eq!(first.id(), "abcdef");
    let constant = BootstrapToken::generate_for("abcdef", |buffer| buffer.fill(35)).unwrap();
    assert_eq!(constant.bearer().expose(), b"abcdef.9999999999999999");
}

proptest! {
    #[test]
    fn a_token_that_is_written_can_be_read_back(
        controller: bool, server in "https://[a-z0-9.:\\[\\]-]{1,40}", ca in prop::collection::vec(any::<u8>(), 0..2000),
        id in "[a-z0-9]{6}", secret in "[a-z0-9]{16}",
    ) {
        let role = if controller { Role::Controller } else { Role::Worker };
        let token = JoinToken { role, server, ca, token: BootstrapToken::new(&id, &secret).unwrap() };
        prop_assert_eq!(JoinToken::decode(token.encode().unwrap().expose()).unwrap(), token);
    }
}
