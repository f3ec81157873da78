//! How a change of `k0s.spec.api` reaches the controllers.

use api::records::restart::{ANSWER, Answer, Outcome, Request};
use k8s_openapi::api::core::v1::Secret;

use crate::observed::annotations::NODE_LOCAL_CONFIG;
use crate::tests::*;
use crate::{action, upkeep};

fn with_api(api: &Value) -> Value {
    json!({"k0sConfigSpec": {"k0s": {"spec": {"api": api}}}})
}

fn set_flags(observed: &mut Observed, flags: &Value) {
    Arc::make_mut(&mut observed.object).spec.k0s_config_spec.k0s = None;
    edit(observed, with_api(&json!({"extraArgs": flags})));
}

fn on_hosts(count: usize) -> Observed {
    let mut observed = with_spec(count, json!({"replicas": count}));
    give_logins(&mut observed);
    observed
}

/// Carries out the next request, and whatever follows a success. Returns the patch that the host has got.
pub fn restart(observed: &mut Observed, outcome: &Outcome) -> Value {
    let asked = plan(observed);
    assert!(asked.disruptive && asked.message.starts_with("restarting k0s"), "{}", asked.message);
    patch_machines(observed, &asked.effects);
    let waiting = plan(observed);
    assert_eq!((waiting.step, waiting.effects.len()), ("WaitingForRestart", 0));
    assert!(
        waiting.events.iter().all(|it| !it.message.contains("has not reached")),
        "an edit is no cause for a warning"
    );

    let at = observed.machines.iter().position(|it| matches!(it.restart(), Some((_, None)))).unwrap();
    let request = Request::of(observed.machines[at].object.annotations()).unwrap();
    observed.applied_change = asked.effects.iter().find_map(|effect| match effect {
        Effect::Apply(secret) => request.change(&from_value::<Secret>(json!(secret)).unwrap().data?),
        _ => None,
    });
    let answer = Answer { requested: request.at, outcome: outcome.clone() };
    machine(observed, at).annotations_mut().insert(ANSWER.into(), json!(answer).to_string());
    let patch = observed.applied_change.clone().map_or_default(|it| it.patch);
    if *outcome == Outcome::Restarted {
        let effects = plan(observed).effects;
        patch_machines(observed, &effects);
        let stored = &mut Arc::make_mut(observed.machines[at].config.as_mut().unwrap()).fact.k0s;
        let mut spec = stored.as_ref().unwrap().spec();
        for effect in &effects {
            let Effect::Patch { patch, .. } = effect else { continue };
            k0s::apply_config_patch(
                &mut spec,
                &patch["spec"]["k0s"]["spec"].as_object().cloned().unwrap_or_default(),
            );
        }
        *stored = k0s::ClusterConfig::from_user(Some(&json!({"spec": spec}))).ok();
    }
    patch.into()
}

#[test]
fn i47_an_added_and_a_removed_flag_reach_each_controller_without_a_new_machine() {
    for count in [1, 3] {
        let mut observed = on_hosts(count);
        for (flags, value) in [(json!({"oidc-client-id": "a"}), json!("a")), (json!({}), Value::Null)] {
            set_flags(&mut observed, &flags);
            for _ in 0..count {
                let patch = restart(&mut observed, &Outcome::Restarted);
                assert_eq!(patch, json!({"api": {"extraArgs": {"oidc-client-id": value}}}));
            }
            assert_eq!(plan(&observed).step, "Settled");
        }
    }
}

#[test]
fn i47_a_flag_that_was_taken_back_reaches_no_other_controller_until_it_is_corrected() {
    let mut observed = on_hosts(3);
    set_flags(&mut observed, &json!({"oidc-clint-id": "a"}));
    restart(&mut observed, &Outcome::TakenBack("unknown flag".into()));
    let held = plan(&observed);
    assert!(
        held.step == "ConfigTakenBack" && held.effects.is_empty() && held.message.contains("unknown flag")
    );
    set_flags(&mut observed, &json!({"oidc-client-id": "a"}));
    assert_eq!(
        restart(&mut observed, &Outcome::Restarted),
        json!({"api": {"extraArgs": {"oidc-client-id": "a"}}})
    );
}

#[test]
fn i47_a_flag_that_only_the_next_version_has_is_tried_again_after_the_update() {
    let mut observed = on_hosts(1);
    shown(&mut observed).control_nodes = vec![control_node(0, "v1.36.3+k0s.0")];
    edit(&mut observed, json!({"version": "v1.36.4"}));
    set_flags(&mut observed, &json!({"new": "true"}));
    restart(&mut observed, &Outcome::TakenBack("unknown flag".into()));
    assert_eq!(plan(&observed).effects, [Effect::Act(action::Action::StartUpdate(0))]);
    shown(&mut observed).control_nodes[0].version = "v1.36.4+k0s.0".into();
    machine(&mut observed, 0).spec.version = Some("v1.36.4+k0s.0".into());
    restart(&mut observed, &Outcome::Restarted);
}

#[test]
fn i47_an_edit_that_does_not_work_lets_no_certificate_expire() {
    for outcome in [Outcome::TakenBack("unknown flag".into()), Outcome::Failed("no login".into())] {
        let mut observed = on_hosts(1);
        shown(&mut observed).control_nodes = vec![control_node(0, "v1.36.3+k0s.0")];
        observed.now = "2026-11-10T00:00:00Z".parse().unwrap();
        set_flags(&mut observed, &json!({"typo": "true"}));
        restart(&mut observed, &outcome);
        assert_eq!(plan(&observed).effects, [Effect::Act(action::Action::Restart("m0".into(), 0))]);
    }
}

#[test]
fn i47_the_only_host_drops_an_issuer_although_it_lacks_the_file_for_the_health_paths() {
    let mut spec = with_api(&json!({"extraArgs": {"oidc-issuer-url": "https://issuer"}}));
    (spec["replicas"], spec["version"]) = (json!(1), json!("v1.36.4"));
    let mut observed = with_spec(1, spec);
    give_logins(&mut observed);
    set_flags(&mut observed, &json!({}));
    assert_eq!(
        restart(&mut observed, &Outcome::Restarted),
        json!({"api": {"extraArgs": {"oidc-issuer-url": null}}})
    );
    assert_eq!(plan(&observed).step, "Settled");
    set_flags(&mut observed, &json!({"etcd-prefix": "/other"}));
    assert_eq!(plan(&observed).step, "ChangeRefused");
}

#[test]
fn i47_a_failed_login_is_reported_and_tried_again() {
    let mut observed = on_hosts(1);
    set_flags(&mut observed, &json!({"v": "2"}));
    restart(&mut observed, &Outcome::Failed("connection refused".into()));
    assert!(
        plan(&observed).step == "RestartFailed" && plan(&observed).message.contains("connection refused")
    );
    observed.now += jiff::SignedDuration::from_mins(5);
    restart(&mut observed, &Outcome::Restarted);
}

#[test]
fn i47_without_a_login_or_for_an_address_the_machines_are_replaced() {
    let flag = with_api(&json!({"extraArgs": {"v": "2"}}));
    let address = with_api(&json!({"externalAddress": "api.example.com"}));
    for (has_login, strategy, change) in
        [(false, "InPlace", &flag), (true, "Recreate", &flag), (true, "InPlace", &address)]
    {
        let mut observed = if has_login { on_hosts(3) } else { with_controllers(3) };
        edit(&mut observed, json!({"updateStrategy": strategy}));
        edit(&mut observed, change.clone());
        assert!(plan(&observed).message.starts_with("creating Machine"), "{}", plan(&observed).message);
        edit(&mut observed, json!({"rollout": {"includeNodeLocalConfig": false}}));
        assert_eq!(plan(&observed).step, "Settled");
    }
}

#[test]
fn i47_a_difference_from_before_the_upgrade_is_reported_and_goes_with_the_next_edit() {
    let mut observed = on_hosts(3);
    set_flags(&mut observed, &json!({"v": "2"}));
    for at in 0..3 {
        machine(&mut observed, at).annotations_mut().remove(NODE_LOCAL_CONFIG);
    }
    let first = plan(&observed);
    patch_machines(&mut observed, &first.independent);
    observed.push.applied = upkeep::config_digest(&observed);
    let second = plan(&observed);
    assert_eq!((first.step, second.step), ("Settled", "Settled"));
    assert!(second.conditions.iter().any(|it| it.reason == "NodeLocalDrift"));
    set_flags(&mut observed, &json!({"v": "2", "profiling": "false"}));
    assert_eq!(
        restart(&mut observed, &Outcome::Restarted)["api"]["extraArgs"],
        json!({"v": "2", "profiling": "false"})
    );
}
