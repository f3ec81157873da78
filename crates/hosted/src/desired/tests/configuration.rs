//! The k0s configuration, and errors in a spec.

use std::time::Duration;

use cluster_api::ValidationError;
use hosted_storage::Source;
use jiff::SignedDuration;
use reconcile::{Effect, Requeue};
use workload::{PushFailure, Reach};

use crate::action::Action;
use crate::health::dynamic_config::{Extent, extent};
use crate::observed::{Observed, WorkloadFacts, data_record};
use crate::reconcile::plan;
use crate::resources::template::NETWORK;
use crate::tests;
use crate::tests::settled::{SQLITE, condition, disposable, settled};
use crate::tests::world::{after, desired, effects, exposed, with_keys, with_spec};

#[test]
fn a_version_may_be_written_without_v() {
    let image = |spec| settled(spec).control_plane.unwrap().fact.image().unwrap();
    assert!(image("version: 1.36.3\nstorage: {type: kine}").ends_with("k0s:v1.36.3-k0s.0"));
    let own = "version: 1.36.3\nimage: registry.local/mine\nstorage: {type: kine}";
    assert_eq!(image(own), "registry.local/mine:1.36.3-k0s.0");
}

/// H-34.
#[test]
fn a_missing_data_source_is_named_and_the_pods_stay() {
    let mut observed = with_spec("storage: {type: kine, kine: {dataSourceSecretName: db}}");
    observed.source = Source::Missing("Secret db does not exist".into());
    let plan = plan(&exposed(with_keys(observed)));
    assert_eq!(condition(&plan, "Reconciled").reason, "DataSourceMissing");
    assert!(!effects(&plan).iter().any(|effect| effect.contains("StatefulSet")));
}

/// H-16.
#[test]
fn a_dynamic_change_is_applied_in_the_workload_cluster_and_restarts_nothing() {
    let mut observed = settled(SQLITE);
    let template = observed.control_plane.clone().unwrap().fact.template;
    observed.spec.k0s_config =
        serde_json::from_value(serde_json::json!({"spec": {"network": {"kuberouter": {"mtu": 1400}}}}))
            .unwrap();
    observed.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets: Vec::new() }));
    let next = plan(&observed);
    assert!(matches!(next.effects.last(), Some(Effect::Act(Action::PushConfig(_)))), "{:?}", effects(&next));
    // The last valid spec, which is followed instead, may be older than what the workload cluster has.
    let refused = Observed {
        followed: tests::settled::last_valid(vec![ValidationError::new("spec", "", "refused")]),
        ..observed.clone()
    };
    assert!(!effects(&plan(&refused)).iter().any(|effect| effect.starts_with("PushConfig")));
    assert_eq!(after(observed, &next).control_plane.unwrap().fact.template, template);
}

#[test]
fn h16_konnectivity_agents_get_the_chosen_node_port_and_lose_it_with_fixed_ports() {
    for (allocation, before, port) in
        [("Auto", None, Some(32529)), ("Auto", Some(31000), Some(32529)), ("Fixed", Some(32529), None)]
    {
        let mut observed = settled(&format!(
            "storage: {{type: kine}}\nexternalAddress: a.test\nservice: {{type: NodePort, portAllocation: {allocation}}}"
        ));
        observed.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets: Vec::new() }));
        observed.pushed.as_mut().unwrap().agent_port = before;
        let next = plan(&observed);
        let Some(Effect::Act(Action::PushConfig(config))) = next.effects.last() else {
            panic!("{:?}", effects(&next));
        };
        assert_eq!(config.agent_port, port);
        assert_eq!(extent(&observed, &desired(&observed), config), Extent::Konnectivity);
        assert_eq!(condition(&next, "ConfigApplied").reason == "Applied", before.is_none());
        // An older manager compares only the digest.
        assert_eq!(config.digest, settled(SQLITE).pushed.unwrap().digest);
        observed.pushed = Some(config.clone());
        assert!(!effects(&plan(&observed)).iter().any(|effect| effect.starts_with("PushConfig")));
        assert_eq!(condition(&plan(&observed), "ConfigApplied").reason, "Applied");
    }
}

#[test]
fn h16_a_copy_without_settings_keeps_those_of_its_snapshot() {
    let settings = "k0sConfig: {spec: {scheduler: {extraArgs: {v: '2'}}}}";
    for (config, is_new, is_restored, expected) in [
        ("", true, false, Extent::Nothing),
        ("", true, true, Extent::Konnectivity),
        ("", false, true, Extent::All),
        (settings, true, true, Extent::All),
    ] {
        let mut observed = settled(&format!("{SQLITE}\n{config}"));
        let mut next = observed.pushed.clone().unwrap();
        if is_new {
            (observed.pushed, observed.status.dynamic_config) = (None, None);
        }
        if is_restored {
            observed.metadata.annotations.insert(data_record::RESTORES.into(), "1".into());
            next.digest = "restored".into();
        }
        assert_eq!(extent(&observed, &desired(&observed), &next), expected);
    }
}

#[test]
fn a_failed_attempt_is_repeated_even_if_the_status_has_that_configuration() {
    let mut observed = settled(SQLITE);
    let known = observed.known_config().unwrap();
    let uid = known.workload_uid.unwrap();
    observed.workload = Some(Reach::Yes(WorkloadFacts { uid, kubelets: Vec::new() }));
    let pushes =
        |observed: &Observed| effects(&plan(observed)).iter().any(|effect| effect.starts_with("PushConfig"));
    assert!(!pushes(&observed));
    let failure = PushFailure::after(None, &known.digest, false, "404".into(), observed.now);
    observed.push_failed = Some(PushFailure { again: observed.now, ..failure });
    assert!(pushes(&observed));
}

#[test]
fn a_refused_dynamic_configuration_is_tried_again_later_and_forgotten_when_it_is_reverted() {
    let mut observed = settled(SQLITE);
    let applied = observed.spec.k0s_config.clone();
    let other = serde_json::json!({"spec": {"network": {"kuberouter": {"mtu": 1400}}}});
    observed.spec.k0s_config = serde_json::from_value(other).unwrap();
    observed.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets: Vec::new() }));
    let next = plan(&observed);
    let Some(Effect::Act(Action::PushConfig(config))) = next.effects.last() else {
        panic!("{:?}", effects(&next));
    };
    observed.push_failed = Some(PushFailure {
        digest: config.digest.clone(),
        refused: true,
        message: "no".into(),
        times: 1,
        again: observed.now.checked_add(SignedDuration::from_secs(2)).unwrap(),
    });
    let pushes =
        |observed: &Observed| effects(&plan(observed)).iter().any(|effect| effect.starts_with("PushConfig"));
    assert!(!pushes(&observed));
    assert_eq!(condition(&plan(&observed), "ConfigApplied").reason, "Rejected");
    assert!(matches!(plan(&observed).requeue, Requeue::In(soon) if soon <= Duration::from_secs(2)));
    let later = Observed { now: observed.push_failed.as_ref().unwrap().again, ..observed.clone() };
    assert!(pushes(&later));
    observed.spec.k0s_config = applied;
    assert_eq!(condition(&plan(&observed), "ConfigApplied").reason, "Applied");
}

/// If k0s does not start with a dynamic setting, the workload cluster is not there to receive a correction.
#[test]
fn a_restart_that_the_user_asks_for_brings_the_current_configuration() {
    let mut observed = disposable(SQLITE);
    assert!(!effects(&plan(&observed)).iter().any(|effect| effect.starts_with("WriteConfig")));
    observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    let next = effects(&plan(&observed));
    assert!(next.iter().any(|effect| effect.starts_with("WriteConfig")), "{next:?}");
}

#[test]
fn an_invalid_field_is_named_with_its_path_and_nothing_is_written() {
    let plan = plan(&with_spec("version: nonsense\nstorage: {type: kine}"));
    let reconciled = condition(&plan, "Reconciled");
    assert_eq!((reconciled.reason.as_str(), plan.effects.len()), ("InvalidSpec", 0));
    assert!(reconciled.message.contains("spec.version"), "{}", reconciled.message);
}

/// K0S-7.
#[test]
fn an_unknown_field_of_the_k0s_configuration_is_named() {
    let plan = plan(&with_spec(&format!("{SQLITE}\nk0sConfig: {{spec: {{netwrok: {{}}}}}}")));
    let reconciled = condition(&plan, "Reconciled");
    assert_eq!(reconciled.reason, "InvalidSpec");
    assert!(reconciled.message.contains("netwrok"), "{}", reconciled.message);
}

#[test]
fn a_change_of_the_network_of_a_cluster_that_exists_is_refused() {
    let config = "\nk0sConfig: {spec: {network: {podCIDR: 10.1.0.0/16}}}";
    let mut observed = settled(SQLITE);
    assert!(observed.control_plane.as_ref().unwrap().annotation(NETWORK).unwrap().contains("10.244.0.0/16"));
    observed.spec = with_spec(&format!("{SQLITE}{config}")).spec;
    let refused = plan(&observed);
    let reconciled = condition(&refused, "Reconciled");
    assert_eq!(reconciled.reason, "InvalidSpec");
    let beginning = "spec.k0sConfig.spec.network.podCIDR: cannot change from \"10.244.0.0/16\"";
    assert!(reconciled.message.starts_with(beginning), "{}", reconciled.message);
    assert!(refused.all_effects().next().is_none(), "{:?}", effects(&refused));
    // An older release did not record the network.
    observed.control_plane.as_mut().unwrap().annotations.remove(NETWORK);
    assert_ne!(condition(&plan(&observed), "Reconciled").reason, "InvalidSpec");
}
