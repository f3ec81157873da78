//! Kubeconfigs that are written and read (H-14).

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

use jiff::Timestamp;
use pki::{Ca, CaKind, ClientKubeconfig, Credentials, Kubeconfig, SecretBytes, cluster_admin, generate_ca};
use proptest::prelude::*;

fn now() -> Timestamp {
    "2026-03-01T12:00:00Z".parse().unwrap()
}

fn ca() -> Ca {
    Ca::from_pair(&generate_ca(CaKind::Cluster, pki::KeyKind::Rsa2048, now()).unwrap()).unwrap()
}

fn admin() -> ClientKubeconfig {
    ClientKubeconfig {
        cluster: "a-k0s".into(),
        user: "a-admin".into(),
        server: "https://10.0.0.1:30443".into(),
        proxy_url: None,
        server_name: None,
        certificate: cluster_admin("kubernetes-admin", &["system:masters".into()], 365),
    }
}

#[test]
fn a_kubeconfig_has_the_given_names_and_server() {
    let yaml = admin().issue(&ca(), now()).unwrap();
    let text = yaml.expose_str().unwrap();
    let found = Kubeconfig::parse(yaml.expose()).unwrap();
    assert_eq!((found.cluster.as_str(), found.user.as_str()), ("a-k0s", "a-admin"));
    assert_eq!(found.context, "a-admin@a-k0s");
    assert_eq!(found.server, "https://10.0.0.1:30443");
    assert!(text.contains("current-context: a-admin@a-k0s\n"), "{text}");
    assert!(text.contains("apiVersion: v1\nkind: Config\n"), "{text}");
    let Credentials::Certificate { key, .. } = &found.credentials else { panic!("no certificate") };
    assert!(key.expose_str().unwrap().starts_with("-----BEGIN PRIVATE KEY-----\n"), "P-256, not RSA");
}

/// The Go client library writes other keys too, in another order, or JSON.
#[test]
fn kubeconfigs_of_other_tools_are_read() {
    let found = Kubeconfig::parse(
        br#"{"preferences":{},"users":[{"name":"u","user":{"token":"abc","extra":1}}],
            "contexts":[{"name":"c","context":{"user":"u","cluster":"k","namespace":"n"}}],
            "clusters":[{"name":"k","cluster":{"server":"https://h","insecure-skip-tls-verify":true}}]}"#,
    )
    .unwrap();
    assert_eq!(found.credentials, Credentials::Token("abc".to_owned().into()));
    assert_eq!(found.server, "https://h");
    let refusal = Kubeconfig::parse(b"current-context: x\ncontexts: []\n").unwrap_err();
    assert!(refusal.to_string().contains("there is no context \"x\""), "{refusal}");
}

#[test]
fn what_kubectl_reads_is_read() {
    let plain = "current-context: c\ncontexts: [{name: c, context: {cluster: k, user: u}}]\n\
                 clusters: [{name: k, cluster: {server: 'https://h', certificate-authority-data: YWJjZGVm}}]\n\
                 users: [{name: u, user: {token: t}}]\n";
    for (from, to) in [
        ("current-context: c", "current-context: old\ncurrent-context: c"),
        ("YWJjZGVm", "\"YWJj\\nZGVm\\n\""),
        ("token: t", "token: t, client-certificate-data: '', client-key-data: ''"),
        ("users: [", "users: [{user: null}, "),
    ] {
        let found = Kubeconfig::parse(plain.replace(from, to).as_bytes()).unwrap();
        assert_eq!(found, Kubeconfig::parse(plain.as_bytes()).unwrap(), "{to}");
    }
}

#[test]
fn a_no_break_space_at_the_end_of_the_file_belongs_to_the_name() {
    let yaml = ClientKubeconfig { cluster: "a\u{a0}".into(), ..admin() }.issue(&ca(), now()).unwrap();
    assert_eq!(Kubeconfig::parse(yaml.expose()).unwrap().context, "a-admin@a\u{a0}");
}

proptest! {
    #[test]
    fn what_is_written_is_read_back(
        names in prop::array::uniform4("[^\\x00-\\x08\\x0b-\\x1f\\x7f]{1,20}"),
        token in "[a-z0-9]{6}\\.[a-z0-9]{16}",
        ca in prop::collection::vec(any::<u8>(), 0..100),
    ) {
        let [cluster, user, context, server] = names;
        let credentials = Credentials::Token(SecretBytes::from(token));
        let written = Kubeconfig { cluster, user, context, server, ca, proxy_url: None, server_name: None, credentials };
        let yaml = written.to_yaml().unwrap();
        prop_assert_eq!(Kubeconfig::parse(yaml.expose()).unwrap(), written);
    }
}
