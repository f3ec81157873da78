//! Verdicts about the Secrets that the actions write.

use std::sync::LazyLock;

use cluster_api::ApiEndpoint;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::ObjectMeta;

use super::*;

const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);
static CA: LazyLock<pki::PemPair> =
    LazyLock::new(|| pki::generate_ca(pki::CaKind::Cluster, pki::KeyKind::EcdsaP256, NOW).unwrap());

fn after(days: i64) -> Timestamp {
    NOW + SignedDuration::from_hours(24 * days)
}

fn settled() -> (DesiredKeys, KeyFacts) {
    let desired = DesiredKeys {
        cluster: "c".into(),
        cluster_uid: "1".into(),
        in_use: true,
        endpoint: Some(ApiEndpoint { host: "fd00::1".into(), port: 6443 }),
        labels: [("team".into(), "a".into()), ("cluster.x-k8s.io/cluster-name".into(), "other".into())]
            .into(),
        annotations: [("note".into(), "b".into())].into(),
        ..DesiredKeys::default()
    };
    let certificate = CA.certificate.as_bytes();
    let ca = pki::Ca::parse(certificate, Some(CA.key.expose())).unwrap();
    let text = desired.kubeconfig().unwrap().issue(&ca, NOW).unwrap();
    let mut objects = Purpose::ALL.map(|purpose| desired.ca_secret(&purpose.secret("c"), &CA)).to_vec();
    objects.push(desired.kubeconfig_secret(
        &desired.kubeconfig_secrets()[0],
        &text,
        &pki::certificates_digest(certificate).unwrap(),
    ));
    let secrets = objects.into_iter().map(|object| object.try_parse::<Secret>().unwrap());
    let facts =
        secrets.map(|secret| (secret.name_any(), (secret.metadata.clone(), SecretFact::from(&secret))));
    (desired, KeyFacts(facts.collect()))
}

/// The action after a change of what is desired, or of the Secret of the kubeconfig.
fn action(now: Timestamp, change: fn(&mut DesiredKeys, &mut ObjectMeta, &mut SecretFact)) -> Option<Action> {
    let (mut desired, mut facts) = settled();
    let (meta, fact) = facts.0.get_mut("c-kubeconfig").unwrap();
    change(&mut desired, meta, fact);
    check(&Purpose::ALL, &desired, &facts, now).action
}

#[test]
fn nothing_is_due_until_half_of_the_kubeconfigs_year_has_passed() {
    let (desired, facts) = settled();
    let (meta, kubeconfig) = &facts.0["c-kubeconfig"];
    assert_eq!(cluster_api::cluster_name_label(meta), Some("c"));
    assert_eq!(kubeconfig.server.as_deref(), Some("https://[fd00::1]:6443"));
    let verdict = check(&Purpose::ALL, &desired, &facts, NOW);
    let timer = verdict.timer.unwrap();
    assert_eq!(verdict, Verdict { available: true, timer: Some(timer), ..Verdict::default() });
    assert!((after(182)..after(183)).contains(&timer));
    assert_eq!(
        check(&Purpose::ALL, &desired, &facts, timer).action,
        Some(Action::WriteKubeconfig(desired.kubeconfig_secrets()))
    );
}

#[test]
fn h9_a_missing_ca_is_generated_only_before_the_cas_are_in_use() {
    let (mut desired, mut facts) = settled();
    facts.0.remove("c-etcd");
    let lost = check(&Purpose::ALL, &desired, &facts, NOW);
    assert_eq!((lost.available, lost.action), (false, None));
    assert!(lost.problem.unwrap().starts_with("Secret c-etcd is missing; restore it"));
    assert_eq!(
        check(&Purpose::ALL, &desired, &facts, after(200)).action,
        Some(Action::WriteKubeconfig(desired.kubeconfig_secrets()))
    );
    desired.in_use = false;
    let new = check(&Purpose::ALL, &desired, &facts, NOW);
    assert_eq!((new.available, new.action), (false, Some(Action::GenerateCas(vec![Purpose::Etcd]))));
}

#[test]
fn a_ca_of_the_user_needs_no_label_but_its_key() {
    let (mut desired, mut facts) = settled();
    desired.in_use = false;
    facts.0.get_mut("c-ca").unwrap().0 = ObjectMeta::default();
    assert!(check(&Purpose::ALL, &desired, &facts, NOW).available);
    facts.0.get_mut("c-ca").unwrap().1.digests = reconcile::Pairs::default();
    let verdict = check(&Purpose::ALL, &desired, &facts, after(200));
    assert_eq!((verdict.available, verdict.action), (false, None));
}

#[test]
fn a_new_cluster_does_not_use_the_cas_of_a_deleted_control_plane() {
    let (mut desired, facts) = settled();
    (desired.in_use, desired.owner.uid) = (false, "new".into());
    let verdict = check(&Purpose::ALL, &desired, &facts, NOW);
    assert_eq!((verdict.available, verdict.action), (false, None));
}

#[test]
fn the_kubeconfig_follows_endpoint_and_metadata_and_is_repaired() {
    let due = Some(Action::WriteKubeconfig(vec!["c-kubeconfig".into()]));
    assert_eq!(action(NOW, |desired, _, _| desired.endpoint.as_mut().unwrap().port = 443), due);
    assert_eq!(action(NOW, |desired, _, _| desired.labels.clear()), due);
    assert_eq!(action(NOW, |desired, _, _| desired.annotations.clear()), due);
    assert_eq!(action(NOW, |_, meta, _| meta.labels = None), due);
    assert_eq!(action(NOW, |_, _, fact| (fact.digest, fact.validity) = ("edited".into(), None)), due);
    assert_eq!(action(NOW, |desired, _, _| desired.endpoint = None), None);
}

#[test]
fn a_foreign_kubeconfig_is_never_written_and_that_of_the_go_implementation_only_for_renewal() {
    assert_eq!(
        action(after(400), |_, meta, _| (meta.owner_references, meta.annotations) = (None, None)),
        None
    );
    assert_eq!(
        action(after(400), |_, meta, fact| (meta.owner_references, fact.digest) = (None, "theirs".into())),
        None
    );
    assert_eq!(action(after(400), |_, _, fact| fact.type_ = "Opaque".into()), None);
    for (days, due) in [(0, false), (200, true)] {
        let action =
            action(after(days), |_, meta, _| drop(meta.annotations.as_mut().unwrap().remove(ISSUED_FOR)));
        assert_eq!(action.is_some(), due);
    }
}

#[test]
fn k38_a_ca_of_an_earlier_release_is_marked_and_one_of_the_user_with_the_same_labels_is_not_written() {
    let (mut desired, mut facts) = settled();
    desired.owner.controller = Some(true);
    facts.0.retain(|name, _| name == "c-ca");
    let plain = facts.0["c-ca"].0.owner_references.clone();
    for (owners, patches) in [(Some(vec![desired.owner.clone()]), 1), (plain, 0), (None, 0)] {
        let (meta, _) = facts.0.get_mut("c-ca").unwrap();
        (meta.annotations, meta.owner_references) = (None, owners);
        assert_eq!(take_back_cas::<()>(&desired, &facts).len(), patches);
    }
}

#[test]
fn k38_a_ca_that_was_kept_for_a_new_cluster_outlives_that_one_too() {
    let (mut desired, mut facts) = settled();
    facts.0.retain(|name, _| name == "c-ca");
    facts.0.get_mut("c-ca").unwrap().0.owner_references = None;
    for (in_use, patched) in [(true, "ownerReferences"), (false, "annotations")] {
        desired.in_use = in_use;
        let [reconcile::Effect::Patch { patch, .. }] = &take_back_cas::<()>(&desired, &facts)[..] else {
            panic!()
        };
        assert_eq!(patch["metadata"].as_object().unwrap().keys().collect::<Vec<_>>(), [patched]);
    }
}

#[test]
fn a_ca_may_have_the_line_ends_of_windows_but_a_new_one_no_byte_order_mark() {
    use super::rules::{CaState, check_ca};
    let pair = pki::generate_service_account().unwrap();
    let state = |text: String, in_use| {
        let bytes = k8s_openapi::ByteString(text.into_bytes());
        let secret = serde_json::json!({"metadata": {}, "data": {"tls.crt": bytes, "tls.key": ""}});
        let secret: k8s_openapi::api::core::v1::Secret = serde_json::from_value(secret).unwrap();
        check_ca("ca", Some(&(&secret).into()), in_use)
    };
    assert_eq!(state(pair.certificate.replace('\n', "\r\n"), false), CaState::Usable);
    let marked = format!("\u{feff}{}", pair.certificate);
    assert!(
        matches!(state(marked.clone(), false), CaState::NoCertificate(why) if why.contains("byte order mark"))
    );
    assert_eq!(state(marked, true), CaState::Usable);
}
