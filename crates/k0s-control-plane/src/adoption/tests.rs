//! Controllers that were installed by hand.

use api::records::adoption::{ADOPT, INSTALLATION, Installation};
use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK as HOOK;

use super::facts::{REPORT, UsersSecret, name_control_nodes};
use crate::action::Action;
use crate::tests::*;

const RUNS: &str = "v1.36.3+k0s.2";
const KEYS: [&str; 4] = ["ca", "etcd", "proxy", "sa"];

fn annotate(observed: &mut Observed, key: &str) {
    Arc::make_mut(&mut observed.object).annotations_mut().insert(key.into(), "true".into());
}

fn set_host(observed: &mut Observed, at: usize, address: usize, change: impl Fn(&mut Installation)) {
    let calico =
        k0s::ClusterConfig::from_user(Some(&json!({"spec": {"network": {"provider": "calico"}}}))).unwrap();
    let mut found = Installation {
        version: RUNS.into(),
        flags: ["--config", "--enable-dynamic-config", "--enable-metrics-scraper"].map(Into::into).into(),
        keys: KEYS.map(|it| (it.into(), it.into())).into(),
        config_file: Some("/etc/k0s/k0s.yaml".into()),
        fixed: Some(k0s::fixed(k0s::Storage::OwnEtcd, &calico)),
        ..Installation::default()
    };
    found.keys.extend((at > 0).then(|| ("proxy".into(), format!("its own {at}"))));
    change(&mut found);
    let meta = from_value(json!({"annotations": {INSTALLATION: json!(found).to_string()}})).unwrap();
    let addresses =
        from_value(json!([{"type": "InternalIP", "address": format!("10.0.0.{address}")}])).unwrap();
    observed.machines[at].infrastructure =
        Some(entry(&meta, kept::Infrastructure { addresses, ..Default::default() }));
}

/// Members, leases and ControlNodes have the names of their hosts, and the Machines' versions have no suffix.
fn hand_made() -> Observed {
    let mut observed = with_spec(3, json!({ "version": RUNS }));
    annotate(&mut observed, ADOPT);
    for at in 0..3 {
        let object = machine(&mut observed, at);
        (object.metadata.annotations, object.spec.version) = (None, Some("v1.36.3".into()));
        object.spec.bootstrap = from_value(json!({"dataSecretName": "c-kubeconfig"})).unwrap();
        observed.machines[at].config = None;
        set_host(&mut observed, at, at, |_| ());
        let (name, address, all) = (format!("host{at}"), format!("10.0.0.{at}"), shown(&mut observed));
        all.leases[at + 1].name = format!("k0s-ctrl-{name}");
        let member = &mut all.members.as_mut().unwrap()[at];
        (member.name, member.peer_address) = (name.clone(), address.clone());
        all.control_nodes.push(ControlNodeFact {
            addresses: vec![address, name.clone()],
            name,
            ..control_node(at, RUNS)
        });
    }
    for suffix in KEYS.into_iter().chain(["kubeconfig"]) {
        let meta = ObjectMeta { name: Some(format!("c-{suffix}")), ..ObjectMeta::default() };
        observed.adoption.secrets.insert(suffix, UsersSecret { meta, digest: Ok(suffix.into()) });
    }
    name_control_nodes(&mut observed);
    observed
}

/// Only the metadata is patched, as if the user had applied the Machines again.
fn adopted() -> Observed {
    let mut observed = hand_made();
    let effects = plan(&observed).effects;
    assert_eq!(effects.len(), 5 + 3, "each Secret is labelled, and each Machine recorded");
    patch_machines(&mut observed, &effects);
    observed
}

#[test]
fn c80_an_adopted_cluster_is_settled_under_each_strategy_and_keeps_its_configuration() {
    for strategy in ["InPlace", "Recreate"] {
        let mut observed = adopted();
        edit(&mut observed, json!({ "updateStrategy": strategy }));
        let plan = plan(&observed);
        assert_eq!(plan.step, "Settled", "{}", plan.message);
        assert!(!plan.independent.contains(&Effect::Act(Action::PushConfig)));
        assert!(observed.machines.iter().all(|it| it.has(HOOK)));
    }
}

#[test]
fn c80_an_interrupted_adoption_continues() {
    let mut observed = hand_made();
    let effects = plan(&observed).effects;
    patch_machines(&mut observed, &effects[..6]);
    assert_eq!(plan(&observed).effects[5..], effects[6..]);
}

#[test]
fn c80_no_ca_and_no_machine_is_created_while_the_machines_are_missing() {
    let mut observed = with_controllers(0);
    annotate(&mut observed, REPORT);
    assert!(resources::desired_keys(&observed, observed.cluster.as_ref().unwrap()).in_use);
    assert!(
        matches!(&plan(&observed).effects[..], [Effect::Patch { patch, .. }] if patch["metadata"]["annotations"][ADOPT] == "true")
    );
    annotate(&mut observed, ADOPT);
    assert_eq!((plan(&observed).step, plan(&observed).effects), ("WaitingForAdoption", vec![]));
}

#[test]
fn c81_what_does_not_match_is_named_and_nothing_is_changed() {
    let refused = |text: &str, change: fn(&mut Observed)| {
        let mut observed = hand_made();
        change(&mut observed);
        let plan = plan(&observed);
        assert!(plan.step == "AdoptionRefused" && plan.message.contains(text), "{text}: {}", plan.message);
        assert!(plan.effects.is_empty() && !plan.independent.iter().any(|it| matches!(it, Effect::Act(_))));
    };
    refused("Secret c-sa is missing; create it", |it| drop(it.adoption.secrets.remove("sa")));
    refused("Secret c-ca differs from what Machine m0 uses", |it| {
        it.adoption.secrets.get_mut("ca").unwrap().digest = Ok("other".into());
        it.workload = Reach::No("unknown issuer".into());
    });
    refused("Secret c-ca cannot be used", |it| {
        it.adoption.secrets.insert("ca", UsersSecret::of("ca", from_value(json!({})).unwrap()));
    });
    refused("Machine m1 has a pki/sa.pub that differs", |it| {
        set_host(it, 1, 1, |found| drop(found.keys.insert("sa".into(), "x".into())));
    });
    refused("etcd member host2 at 10.0.0.2 has no Machine", |it| it.machines.truncate(2));
    refused("Machine m2 matches no controller", |it| shown(it).members.as_mut().unwrap().truncate(2));
    refused("Machine m2 matches the same controller as Machine m1", |it| set_host(it, 2, 1, |_| ()));
    refused("spec.replicas: 1: controllers would be deleted", |it| edit(it, json!({"replicas": 1})));
    refused("Machine m2 runs v1.36.2", |it| shown(it).control_nodes[2].version = "v1.36.2+k0s.0".into());
    refused("has no Machine", |it| {
        it.machines.truncate(2);
        it.cluster
            .as_mut()
            .unwrap()
            .annotations_mut()
            .insert(api::records::CLUSTER_ID.into(), "known".into());
    });
    refused("Machine m0 runs v1.36.3+k0s.2", |it| edit(it, json!({"version": "v1.36.3"})));
    refused("would be replaced at once", |it| {
        edit(it, json!({"rollout": {"after": "2026-02-01T00:00:00Z"}}));
    });
}

#[test]
fn c82_no_controller_is_added_until_the_spec_fits_the_running_configuration() {
    let mut observed = adopted();
    edit(&mut observed, json!({"replicas": 5}));
    assert!(plan(&observed).message.contains("copy /etc/k0s/k0s.yaml there"));
    edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {}}}}));
    assert!(plan(&observed).message.contains(r#"provider: cannot change from "calico""#));
    edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"network": {"provider": "calico"}}}}}));
    assert!(plan(&observed).message.starts_with("creating Machine"));
}

#[test]
fn c83_the_report_names_the_risks_and_changes_nothing() {
    let mut observed = hand_made();
    annotate(&mut observed, REPORT);
    let plan = plan(&observed);
    assert_eq!((plan.step, plan.effects.len()), ("ReadyToAdopt", 0));
    for text in [
        "m1 is etcd member host1",
        "flags --enable-metrics-scraper,",
        "certificates is unknown",
        "resets its hosts",
    ] {
        assert!(plan.message.contains(text), "{}", plan.message);
        assert!(plan.events.iter().any(|it| it.reason == "AdoptionReport" && it.message.contains(text)));
    }
}

#[test]
fn controllers_are_updated_in_place_under_the_names_of_their_hosts() {
    let mut observed = adopted();
    edit(&mut observed, json!({"version": "v1.36.4"}));
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::StartUpdate(0))]);
    assert_eq!(observed.stored_control_node("m1").unwrap().name, "host1");
}

#[test]
fn c82_a_cluster_with_static_configuration_gets_only_such_controllers() {
    let (mut reported, mut observed) = (hand_made(), adopted());
    for it in [&mut reported, &mut observed] {
        set_host(it, 0, 0, |found| found.flags.clear());
    }
    annotate(&mut reported, REPORT);
    assert!(plan(&reported).message.contains("--enable-dynamic-config=false"));
    assert_eq!(plan(&observed).step, "Settled");
    edit(
        &mut observed,
        json!({"replicas": 5, "k0sConfigSpec": {"k0s": {"spec": {"network": {"provider": "calico"}}}}}),
    );
    let refused = plan(&observed);
    assert!(refused.step == "ChangeRefused" && refused.message.contains("add --enable-dynamic-config=false"));
    edit(&mut observed, json!({"k0sConfigSpec": {"args": ["--enable-dynamic-config=false"]}}));
    assert!(plan(&observed).message.starts_with("creating Machine"));
}

#[test]
fn c82_dynamic_configuration_returns_only_to_a_cluster_that_has_had_it() {
    let mut observed = with_spec(3, json!({"k0sConfigSpec": {"args": ["--enable-dynamic-config=false"]}}));
    edit(&mut observed, json!({"k0sConfigSpec": {"args": []}}));
    assert_eq!(plan(&observed).step, "ChangeRefused");
    observed.push.applied = Some("earlier".into());
    assert!(plan(&observed).message.starts_with("creating Machine"));
}

#[test]
fn c82_hosts_that_were_not_inspected_are_static_if_their_cluster_has_no_cluster_config() {
    let mut observed = adopted();
    for host in observed.machines.iter_mut().filter_map(|it| it.infrastructure.as_mut()) {
        *host = entry(&ObjectMeta::default(), host.fact.clone());
    }
    edit(
        &mut observed,
        json!({"replicas": 5, "k0sConfigSpec": {"k0s": {"spec": {"network": {"provider": "calico"}}}}}),
    );
    assert!(plan(&observed).message.starts_with("creating Machine"));
    observed.adoption.lacks_cluster_config = true;
    assert!(plan(&observed).message.contains("add --enable-dynamic-config=false"));
}

#[test]
fn i30_adopted_certificates_keep_their_age() {
    use cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY as EXPIRY;
    let mut observed = hand_made();
    let expiry = observed.now + jiff::SignedDuration::from_hours(20 * 24);
    for at in 0..3 {
        set_host(&mut observed, at, at, |it| it.certificates_expiry = Some(expiry));
    }
    machine(&mut observed, 2).annotations_mut().insert(EXPIRY.into(), "2099-01-01T00:00:00Z".into());
    let adoption = plan(&observed);
    assert!(!format!("{:?}", adoption.events).contains("count as new"));
    patch_machines(&mut observed, &adoption.effects);
    let events = format!("{:?}", plan(&observed).events);
    assert!(events.contains(&format!("of m0, m1 may expire as early as {expiry:.0}")), "{events}");
}

#[test]
fn i30_old_certificates_replace_an_adopted_machine_only_after_the_report_and_a_day() {
    let mut observed = hand_made();
    edit(&mut observed, json!({"rollout": {"before": {"certificatesExpiryDays": 90}}}));
    let expiry = observed.now + jiff::SignedDuration::from_hours(80 * 24);
    set_host(&mut observed, 0, 0, |it| it.certificates_expiry = Some(expiry));
    let adoption = plan(&observed);
    assert!(format!("{:?}", adoption.events).contains("certificatesExpiryDays replaces it 90 days before"));
    patch_machines(&mut observed, &adoption.effects);
    let outdated = |it: &Observed| it.facts().machines.iter().filter(|it| it.outdated).count();
    assert_eq!(outdated(&observed), 0);
    observed.now += jiff::SignedDuration::from_hours(25);
    assert_eq!(outdated(&observed), 1);
}
