//! What is granted, refused and printed.

use clap::Parser as _;
use pki::{Credentials, Kubeconfig, SecretBytes};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::file;
use super::grant::{ACCOUNTS, EXPIRES, Grant, holder, is_issued, seconds, table};

fn grant(role: &str, namespace: Option<&str>) -> Grant {
    Grant { role: role.into(), namespace: namespace.map(str::to_owned) }
}

/// The table on 1 January 2026, of accounts with these names and expiries.
fn listed(accounts: &[(&str, &str)], bindings: &[Value]) -> String {
    let account = |(name, expires): &(&str, &str)| json!({"metadata": {"name": name, "annotations": {EXPIRES: expires}}});
    table(
        &accounts.iter().map(account).collect::<Vec<_>>(),
        bindings,
        "2026-01-01T00:00:00Z".parse().unwrap(),
    )
}

#[test]
fn a_forgotten_or_empty_flag_never_gives_more_than_was_meant() {
    let parse = |flags: &str| {
        crate::Arguments::try_parse_from(format!("k kubeconfig shop {flags}").split_whitespace())
    };
    for flags in ["--role view", "--in a", "--ttl 1h", "--for=", "--for a --in=", "--for a --in b,c"] {
        assert!(parse(flags).is_err(), "{flags}");
    }
    assert!(parse("").is_ok());
    assert!(matches!(
        parse("--for alice -n lab").unwrap().command,
        crate::Command::Kubeconfig { personal: it, .. } if it.role == "view" && it.within.is_none() && it.ttl == 3600
    ));
}

#[test]
fn a_token_lasts_as_long_as_kubernetes_allows() {
    let parsed = ["10m", "9m59s", "0", "1200000h", "30d", "1d12h", "1.5d", "d", "1h1d", "-1d", "4294967295d"]
        .map(|it| seconds(it).ok());
    assert_eq!(
        parsed,
        [Some(600), None, None, None, Some(2_592_000), Some(129_600), None, None, None, None, None]
    );
}

#[test]
fn edit_and_admin_reach_neither_the_accounts_of_the_system_nor_those_of_other_people() {
    for namespace in [None, Some("kube-system"), Some(ACCOUNTS)] {
        let allowed =
            ["view", "edit", "admin", "cluster-admin"].map(|it| grant(it, namespace).check().is_ok());
        assert_eq!(allowed, [true, false, false, true]);
    }
    grant("admin", Some("team-a")).check().unwrap();
}

#[test]
fn only_pod_security_keeps_an_editor_off_the_nodes() {
    let namespaces = [None, Some("privileged"), Some("baseline"), Some("restricted")]
        .map(|level| json!({"metadata": {"labels": {"pod-security.kubernetes.io/enforce": level}}}));
    assert!(!grant("view", Some("a")).reaches_nodes(&namespaces[0]));
    assert_eq!(namespaces.map(|it| grant("edit", Some("a")).reaches_nodes(&it)), [true, true, false, false]);
}

#[test]
fn a_stored_account_is_renewed_only_with_its_own_role() {
    for (own, stored) in
        [(grant("edit", Some("a")), "edit in a"), (grant("view", None), "view in all namespaces")]
    {
        let account = json!({"metadata": {"name": "alice", "annotations": {"k0smotron.io/access": stored}}});
        let mut new = account.clone();
        new["metadata"]["annotations"]["k0smotron.io/access-expires"] = json!("1970-01-01T00:00:00Z");
        assert_eq!(own.account("alice"), new);
        own.check_account(&account, "").unwrap();
        assert!(own.check_account(&json!({}), "").is_err());
        for other in [grant("edit", Some("b")), grant("view", Some("a"))] {
            let error = other.check_account(&account, "--revoke alice").unwrap_err().to_string();
            assert!(error.contains(stored) && error.contains("--revoke alice"), "{error}");
        }
    }
}

#[test]
fn bindings_of_others_are_listed_but_not_revoked() {
    let by_hand = |subject| json!({"roleRef": {"name": "debug"}, "subjects": [subject]});
    let bindings = [
        grant("edit", Some("a")).binding("alice"),
        by_hand(json!({"kind": "User", "name": "system:serviceaccount:k0smotron-access:alice"})),
        by_hand(json!({"kind": "ServiceAccount", "namespace": "other", "name": "bob"})),
        grant("view", None).binding("carol"),
    ];
    assert_eq!(
        listed(&[("alice", "2026-01-31T00:00:00Z"), ("bob", "2025-12-31T00:00:00Z")], &bindings),
        "\
NAME    ROLES                                EXPIRES
alice   edit in a, debug in all namespaces   2026-01-31T00:00:00Z
bob     <none>                               expired
"
    );
    assert_eq!(bindings.map(|it| is_issued(&it, "alice")), [true, false, false, false]);
}

#[test]
fn the_name_of_a_role_cannot_forge_a_row() {
    let bindings = [grant("view\nbob\r", None).binding("alice")];
    let expected =
        "NAME    ROLES                         EXPIRES\nalice   view bob  in all namespaces   <unknown>\n";
    assert_eq!(listed(&[("alice", "")], &bindings), expected);
}

#[test]
fn the_file_has_the_route_of_the_administrator_but_not_the_key() {
    let admin = Kubeconfig {
        cluster: "shop-k0s".into(),
        user: "shop-admin".into(),
        context: "shop-admin@shop-k0s".into(),
        server: "https://shop:6443".into(),
        ca: vec![7; 900],
        proxy_url: Some("http://tunnel:31443".into()),
        server_name: Some("kubernetes".into()),
        credentials: Credentials::Certificate { certificate: vec![1], key: SecretBytes::new("key") },
    };
    let named = |name| {
        file(&admin, "shop", "alice", &grant("edit", Some("no")), SecretBytes::new("t"), name).unwrap()
    };
    let (text, live) = (named(None), Kubeconfig::parse(named(Some("live")).as_bytes()).unwrap());
    assert_eq!([live.cluster, live.user, live.context], ["live"; 3]);
    assert!(!text.contains("client-") && text.contains("namespace: \"no\""), "{text}");
    let (user, credentials) = ("alice@shop".to_owned(), Credentials::Token(SecretBytes::new("t")));
    let expected = Kubeconfig { context: user.clone(), user, credentials, ..admin };
    assert_eq!(Kubeconfig::parse(text.as_bytes()).unwrap(), expected);
}

#[test]
fn a_mail_address_gets_a_similar_name_as_its_remedy() {
    assert!(holder("Alice@example.com").unwrap_err().ends_with("such as alice.example.com"));
    assert!(holder("default").is_err() && holder(&"a".repeat(64)).is_err());
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn a_name_is_safe_in_a_url_or_its_remedy_works(name in "[a-c1A@._/?,ä -]{0,5}") {
        match holder(&name) {
            Ok(same) => prop_assert!(same == name && !name.starts_with(['.', '-']) && !name.contains(['/', '?', ',', ' '])),
            Err(remedy) => prop_assert!(holder(remedy.rsplit(' ').next().unwrap()).is_ok()),
        }
    }
}
