//! In the middle of a restore from a backup (K-38).

use crate::action::Action;
use crate::tests::*;
use crate::tunnel;

#[test]
fn neither_a_cluster_nor_credentials_are_made_before_the_machines_are_back() {
    let mut observed =
        with_spec(0, json!({"k0sConfigSpec": {"args": ["--enable-worker"], "tunneling": {"enabled": true}}}));
    observed.cluster.as_mut().unwrap().annotations_mut().insert(api::records::CLUSTER_ID.into(), "id".into());
    let plan = plan(&observed);
    assert_eq!((plan.step, plan.effects.len()), ("AllControllersLost", 0));
    assert!(!plan.message.contains("delete"), "{}", plan.message);
    assert!(!plan.independent.iter().any(|it| matches!(it, Effect::Act(Action::Tunnel(_)))));
    assert!(tunnel::blocker(&observed).unwrap().ends_with("restore it"));
}

#[test]
fn a_running_controller_on_a_database_is_not_replaced_before_its_machine_is_back() {
    let kine = json!({"storage": {"type": "kine", "kine": {"dataSource": "postgres://db"}}});
    let mut observed = with_spec(2, json!({"k0sConfigSpec": {"k0s": {"spec": kine}}}));
    shown(&mut observed).members = None;
    assert_eq!(plan(&observed).effects.len(), 4);
    let shown = shown(&mut observed);
    shown.control_nodes.push(ControlNodeFact { name: "cp-ccccc".into(), ..ControlNodeFact::default() });
    shown.leases.push(LeaseFact {
        name: "k0s-ctrl-cp-ccccc".into(),
        liveness: Liveness::Fresh,
        ..LeaseFact::default()
    });
    let plan = plan(&observed);
    assert_eq!((plan.step, plan.effects.len()), ("MemberWithoutMachine", 0));
}

#[test]
fn an_infrastructure_machine_that_is_not_back_yet_is_not_gone() {
    let mut observed = with_controllers(3);
    observed.machines[0].infrastructure = None;
    machine(&mut observed, 0).spec.provider_id = Some("id".into());
    assert!(!observed.facts().machines[0].host_gone);
    machine(&mut observed, 0).status =
        from_value(json!({"initialization": {"infrastructureProvisioned": true}})).unwrap();
    assert!(observed.facts().machines[0].host_gone);
}
