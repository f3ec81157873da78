//! The way back from a new minor version of etcd (H-27).

use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{changed, effects, exposed, reconciled, running, with_keys, with_spec};

#[test]
fn it_is_open_until_the_new_image_has_started() {
    let spec = |version| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:v{version}'}}}}");
    for has_started in [false, true] {
        let mut observed = running(changed(settled(&spec("3.5.26")), &spec("3.6.1")));
        if has_started {
            observed = reconciled(observed);
        }
        for Object { fact, .. } in &mut observed.etcd_pods {
            (fact.ready_since, fact.running_since, fact.problem) = (None, None, Some("ErrImagePull".into()));
        }
        let observed = changed(reconciled(observed), &spec("3.5.26"));
        assert_eq!(
            condition(&plan(&observed), "ControlPlaneUpToDate").reason == "UpgradeBlocked",
            has_started
        );
        assert_eq!(effects(&plan(&observed))[0].starts_with("delete Pod kmc-one-etcd"), !has_started);
    }
}

#[test]
fn k0s_34_several_members_reach_3_6_only_from_a_patch_that_repairs_their_list() {
    let spec = |version| format!("{ETCD}\nstorage: {{etcd: {{replicas: 3, image: 'etcd:v{version}'}}}}");
    for (from, to, allowed, is_held) in [
        ("3.5.13", "3.6.14", "", true),
        ("3.5.25", "3.6.14", "v3.6.1", true),
        ("3.5.13", "3.6.14", "v3.6.14", false),
        ("3.5.13", "3.5.26", "", false),
        ("3.5.26", "3.6.14", "", false),
    ] {
        let mut observed = changed(settled(&spec(from)), &spec(to));
        observed.metadata.annotations.insert(api::records::ALLOW_UNSAFE_UPDATE.into(), allowed.into());
        let plan = plan(&observed);
        let found = condition(&plan, "ControlPlaneUpToDate");
        assert_eq!(found.reason == "UpgradeBlocked", is_held, "{from} to {to}: {}", found.message);
        assert_eq!(found.message.contains("3.5.26 or"), is_held);
    }
}

#[test]
fn k0s35_only_the_template_that_follows_3_5_takes_early_raft_snapshots() {
    let spec = |version| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:v{version}'}}}}");
    let mut observed = settled(&spec("3.5.33"));
    for (version, is_early) in [("3.6.14", true), ("3.6.14", true), ("3.6.14", true), ("3.7.1", false)] {
        observed = running(changed(observed, &spec(version)));
        assert_eq!(
            observed.etcd.as_ref().unwrap().fact.template.contains("--snapshot-count=100\""),
            is_early
        );
    }
    assert!(!settled(&spec("3.6.14")).etcd.unwrap().fact.template.contains("--snapshot-count=100"));
}

/// Why the spec is not followed. Then the StatefulSet must have kept its image.
fn hold(observed: &Observed) -> Option<String> {
    let plan = plan(observed);
    let found = condition(&plan, "ControlPlaneUpToDate");
    let is_held = found.reason == "UpgradeBlocked";
    let image = observed.etcd.as_ref().and_then(|set| set.fact.image());
    assert_eq!(image.as_deref() != observed.spec.own_etcd_image(), is_held, "{}", found.message);
    is_held.then(|| found.message.clone())
}

#[test]
fn h165_a_flag_that_3_7_lacks_holds_it_back_until_it_is_replaced() {
    let spec =
        |version, args| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:v{version}', args: [{args}]}}}}");
    for args in ["--experimental-corrupt-check-time=1h", "-experimental-corrupt-check-time, 1h"] {
        let before = settled(&spec("3.6.14", args));
        assert_eq!(hold(&before), None);
        let held = changed(before, &spec("3.7.1", args));
        assert!(hold(&held).unwrap().ends_with("with --corrupt-check-time"));
        assert_eq!(hold(&changed(held, &spec("3.7.1", "--corrupt-check-time=1h"))), None);

        let new = reconciled(exposed(with_keys(with_spec(&spec("3.7.1", args)))));
        assert!(hold(&new).unwrap().starts_with("spec.storage.etcd.args"));
    }
}

#[test]
fn h165_the_way_back_stays_open_if_the_new_image_exits_on_a_flag() {
    let spec = |version| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:v{version}'}}}}");
    for (error, is_open) in [("flag provided but not defined: -enable-v2", true), ("panic: bad log", false)] {
        let mut observed = running(changed(settled(&spec("3.5.26")), &spec("3.6.1")));
        for Object { fact, .. } in &mut observed.etcd_pods {
            (fact.ready_since, fact.running_since) = (None, None);
            fact.problem = Some(format!("Error (exit code 2): {error}").into());
        }
        assert_eq!(hold(&changed(reconciled(observed), &spec("3.5.26"))).is_none(), is_open);
    }
}

#[test]
fn h165_3_7_needs_3_6_11() {
    let spec = |version| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:v{version}'}}}}");
    assert_eq!(hold(&changed(settled(&spec("3.6.11")), &spec("3.7.1"))), None);
    let mut observed = changed(settled(&spec("3.6.10")), &spec("3.7.1"));
    assert!(hold(&observed).unwrap().contains("to 3.6.11 or a later 3.6 first"));
    observed.metadata.annotations.insert(api::records::ALLOW_UNSAFE_UPDATE.into(), "v3.7.1".into());
    assert_eq!(hold(&reconciled(observed)), None);
}
