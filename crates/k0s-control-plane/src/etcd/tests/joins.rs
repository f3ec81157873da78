//! Controllers that cannot start, and the members that they leave (I-44, I-45).

use k0s::PeerFact;
use workload::TokenSecret;

use crate::action::Action;
use crate::etcd::facts::Token;
use crate::observed::LostQuorum;
use crate::observed::annotations::{DANGLING, JOINING_SINCE};
use crate::tests::*;

const ERROR: &str = "unknown flag: --oidc-isuer-url";

fn flags(flags: &Value) -> Value {
    json!({"k0sConfigSpec": {"k0s": {"spec": {"api": {"extraArgs": flags}}}}})
}

/// m0 is the only controller, and m1 has a mistyped flag. Its token is valid, revoked, or has the report of its host.
fn joining(change: impl FnOnce(&mut TokenSecret)) -> Observed {
    let mut observed = with_spec(2, flags(&json!({"oidc-isuer-url": "a"})));
    let now = observed.now.to_string();
    let joiner = machine(&mut observed, 1);
    joiner.annotations_mut().remove(JOINED_AT);
    joiner.annotations_mut().insert(JOINING_SINCE.into(), now);
    joiner.spec.bootstrap.data_secret_name = Some("m1".into());
    joiner.spec.provider_id = Some("host".into());
    shown(&mut observed).members.as_mut().unwrap().pop();
    shown(&mut observed).leases.pop();
    let of = |config: &str| TokenSecret {
        id: config.into(),
        description: format!("Controller bootstrap token of K0sControllerConfig ns/{config} (uid)"),
        usages: vec![k0s::CONTROLLER_USAGES[0].into()],
        ..TokenSecret::default()
    };
    let mut all = [of("m1"), of("m10")];
    change(&mut all[0]);
    observed.joins.tokens.insert("m1".into(), Token::of(&observed.machines[1], &all));
    observed
}

fn failed(is_withdrawn: bool) -> Observed {
    joining(|token| {
        (token.usages, token.join_error, token.is_withdrawn) = (Vec::new(), Some(ERROR.into()), is_withdrawn);
    })
}

fn overdue_and_deleted(mut observed: Observed) -> Observed {
    observed.now += membership::JOIN_TIMEOUT;
    machine(&mut observed, 1).metadata.deletion_timestamp = Some(Time(observed.now));
    observed
}

fn peer(name: &str) -> PeerFact {
    PeerFact { id: 1, name: name.into(), address: "192.0.2.9".into(), is_learner: false }
}

fn etcd(observed: &Observed) -> reconcile::Condition {
    plan(observed).conditions.into_iter().find(|it| it.type_ == "EtcdClusterHealthy").unwrap()
}

#[test]
fn i44_a_controller_that_cannot_start_is_named_with_its_error_and_replaced_once_the_spec_changes() {
    let mut observed = failed(true);
    let waiting = plan(&observed);
    assert!(waiting.step == "JoinFailed" && waiting.message.contains(ERROR), "{}", waiting.message);
    assert_eq!([etcd(&observed).reason, etcd(&failed(false)).reason], ["Healthy", "DanglingMemberSuspected"]);

    let mut starting = joining(|_| ());
    for observed in [&mut observed, &mut starting] {
        edit(observed, flags(&json!({"oidc-isuer-url": "b"})));
    }
    assert!(matches!(&plan(&observed).effects[..], [Effect::Delete { what, .. }] if what.name == "m1"));
    assert_eq!(plan(&starting).step, "WaitingForJoin");
}

#[test]
fn i45_the_second_of_two_possible_voters_keeps_its_host_until_it_is_known_to_have_no_member() {
    let revocation = Effect::Act(Action::RevokeToken("m1".into()));
    assert_eq!(plan(&overdue_and_deleted(joining(|_| ()))).effects, [revocation]);

    let mut observed = overdue_and_deleted(joining(|token| token.usages.clear()));
    let held = plan(&observed);
    assert!(held.effects.is_empty() && held.message.contains("quorum may depend on it"), "{}", held.message);
    observed.joins.peers = Some(vec![peer("m0"), peer("m1")]);
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::RemoveStray(peer("m1")))]);
    observed.joins.peers = Some(vec![peer("m0")]);
    for observed in [observed, overdue_and_deleted(failed(true))] {
        assert_eq!(plan(&observed).message, "Machine m1 has left");
    }
}

#[test]
fn i45_a_member_without_an_object_is_removed_if_it_was_ours_and_else_reported() {
    let mut observed = with_controllers(3);
    observed.joins.peers = Some(["m0", "m1", "m2", "cp-bbbbb"].map(peer).into());
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::RemoveStray(peer("cp-bbbbb")))]);
    observed.joins.peers = Some(["m0", "m1", "m2", "by-hand"].map(peer).into());
    assert_eq!(plan(&observed).effects, []);
    assert!(etcd(&observed).message.contains("k0s etcd leave --peer-address 192.0.2.9"));
}

#[test]
fn i45_a_dead_voter_of_a_failed_join_is_named_as_the_cause_of_a_lost_quorum() {
    let mut observed = with_controllers(1);
    Arc::make_mut(&mut observed.object).annotations_mut().insert(DANGLING.into(), "m1=192.0.2.9".into());
    observed.workload = Reach::No("refused".into());
    assert!(LostQuorum::of_lists(&[(&observed.machines[0], vec![peer("m0")])]).is_none());
    observed.lost_quorum = LostQuorum::of_lists(&[(&observed.machines[0], vec![peer("m0"), peer("m1")])]);
    let message = plan(&observed).message;
    assert!(
        message.contains("no answer from m1; surviving: m0") && !message.contains("restore"),
        "{message}"
    );
}

#[test]
fn nobody_is_advised_to_delete_the_only_controller() {
    let mut observed = with_spec(1, json!({"replicas": 1}));
    shown(&mut observed).leases[1].liveness = Liveness::Stale;
    let message = etcd(&observed).message;
    assert!(message.contains("only controller") && !message.contains("delete"), "{message}");
}

#[test]
fn a_learner_that_answers_does_not_hide_a_lost_quorum() {
    let observed = with_controllers(3);
    let list = vec![peer("m0"), peer("m1"), k0s::PeerFact { is_learner: true, ..peer("m2") }];
    assert!(LostQuorum::of_lists(&[0, 2].map(|at| (&observed.machines[at], list.clone()))).is_some());
}
