//! The recovery of a lost quorum (H-124 to H-126). The simulation runs it to its end.

use std::fs;
use std::process::Command;

use api::quorum::{RECOVER_ETCD, RecoveryOffer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::resources;
use crate::etcd::facts::Answer;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::observed::members_record::{MembersRecord, Phase};
use crate::observed::placement::Host;
use crate::observed::survivor::{QuorumRecovery, Stage};
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, condition, later, settled, three_members};
use crate::tests::world::{
    applied, desired, effects, exposed, named, noon, reconciled, running, with_keys, with_spec,
};

/// No pod is Ready, the status says so, and these members answer with these revisions.
fn without_quorum(spec: &str, revisions: &[(usize, i64)]) -> Observed {
    let mut observed = settled(spec);
    for pod in &mut observed.etcd_pods {
        (pod.fact.ready_since, pod.fact.unready_since) = (None, Some(observed.now));
    }
    observed.status.conditions.push(Condition {
        type_: "EtcdHealthy".into(),
        status: "False".into(),
        reason: "QuorumLost".into(),
        message: String::new(),
        last_transition_time: observed.now.into(),
        observed_generation: None,
    });
    let answer =
        |&(ordinal, revision)| (format!("kmc-one-etcd-{ordinal}"), Answer { revision, ..Answer::default() });
    observed.quorum.answers = Some(revisions.iter().map(answer).collect());
    observed
}

fn offer(observed: &Observed) -> RecoveryOffer {
    plan(observed).status.unwrap().etcd.unwrap().recovery.unwrap()
}

fn confirmed(mut observed: Observed) -> Observed {
    let value = offer(&observed).confirmation.unwrap();
    observed.metadata.annotations.insert(RECOVER_ETCD.into(), value);
    observed
}

fn stage(observed: &Observed) -> Option<Stage> {
    observed.quorum_recovery().map(|it| it.stage)
}

/// A recovery from the last member has begun, all pods have ended, and the pod with the check has this state.
fn checking(pod: PodFact) -> Observed {
    let mut observed = reconciled(confirmed(without_quorum(ETCD, &[(2, 70)])));
    observed.quorum.answers = None;
    observed = reconciled(observed);
    observed.pods.clear();
    observed = reconciled(observed);
    observed.etcd_pods.clear();
    observed.quorum.pods.push(named(&observed, "kmc-one-etcd-recovery-check", pod));
    observed
}

#[test]
fn h124_the_most_advanced_member_with_a_volume_is_offered_and_nothing_begins_unasked() {
    let mut observed = without_quorum(ETCD, &[(1, 90), (2, 70), (3, 80)]);
    let record = MembersRecord { phase: Phase::Running, ..MembersRecord::of_new_cluster("kmc-one-etcd", 7) };
    observed
        .config_maps
        .iter_mut()
        .find_map(|it| it.fact.members.as_mut())
        .unwrap()
        .clone_from(&record.text());
    let found = offer(&observed);
    assert_eq!(found.survivor.as_deref(), Some("kmc-one-etcd-1"));
    observed.quorum.answers.as_mut().unwrap().get_mut("kmc-one-etcd-2").unwrap().revision = 91;
    observed.quorum.answers.as_mut().unwrap().get_mut("kmc-one-etcd-3").unwrap().revision = 99;
    assert_eq!(offer(&observed).survivor.as_deref(), Some("kmc-one-etcd-2"), "the fourth has no PVC");
    let problem = |ordinal: usize| found.members[ordinal].problem.clone().unwrap_or_default();
    assert!(problem(0).contains("may have newer data") && problem(4) == "its volume is lost", "{found:?}");
    let next = plan(&observed);
    assert!(condition(&next, "EtcdHealthy").message.ends_with("kubectl k0smotron recover one -n ns"));
    assert!(!next.disruptive && stage(&reconciled(observed)).is_none());
}

#[test]
fn h124_a_confirmation_fits_only_the_data_that_was_shown() {
    let mut observed = confirmed(without_quorum(ETCD, &[(2, 70)]));
    assert!(plan(&observed).disruptive);
    assert_eq!(stage(&reconciled(observed.clone())), Some(Stage::Checking));
    observed.quorum.answers.as_mut().unwrap().get_mut("kmc-one-etcd-2").unwrap().revision = 71;
    let observed = reconciled(observed);
    assert_eq!((stage(&observed), observed.metadata.annotations.get(RECOVER_ETCD)), (None, None));
}

#[test]
fn h124_each_refusal_has_its_remedy_and_ends_a_confirmation() {
    fn answer(observed: &mut Observed) -> &mut Answer {
        observed.quorum.answers.as_mut().unwrap().entry("kmc-one-etcd-2".into()).or_default()
    }
    type Change = fn(&mut Observed);
    let cases: [(Change, &str); 7] = [
        (|observed| observed.quorum.answers = Some([].into()), "nothing to recover from"),
        (|observed| answer(observed).has_leader = true, "it has a quorum"),
        (|observed| answer(observed).has_corruption_alarm = true, "CORRUPT"),
        (|observed| observed.quorum = without_quorum(ETCD, &[(1, 1), (2, 70)]).quorum, "check the network"),
        (|observed| observed.claims[0].deleting = true, "deleted PVCs would end"),
        (|observed| observed.spec.hibernate = Some(true), "end that first"),
        (
            |observed| {
                observed.etcd_pods[0].fact.node = Some("a".into());
                observed
                    .placement
                    .hosts
                    .insert("a".into(), Host { down_since: Some(observed.now), ..Host::default() });
            },
            "node a, which is down",
        ),
    ];
    for (change, expected) in cases {
        let mut observed = confirmed(without_quorum(ETCD, &[(2, 70)]));
        change(&mut observed);
        let found = offer(&observed);
        assert!(found.refusal.as_ref().is_some_and(|it| it.contains(expected)), "{expected}: {found:?}");
        assert_eq!((found.confirmation, stage(&reconciled(observed))), (None, None), "{expected}");
    }
}

#[test]
fn h126_a_quorum_that_returns_in_time_cancels_the_recovery() {
    let mut observed = reconciled(confirmed(without_quorum(ETCD, &[(2, 70)])));
    observed.etcd_pods = settled(ETCD).etcd_pods;
    assert_eq!(stage(&reconciled(observed)), None);
}

#[test]
fn h126_a_check_that_fails_names_its_cause_and_can_be_cancelled() {
    let mut observed = checking(PodFact { problem: Some("no space left".into()), ..PodFact::default() });
    let next = plan(&observed);
    for (type_, reason) in [("EtcdHealthy", "Recovering"), ("Available", "Restoring")] {
        let found = condition(&next, type_);
        assert!(
            found.reason == reason && found.message.contains("no space left; no data has changed"),
            "{found:?}"
        );
    }
    observed.metadata.annotations.remove(RECOVER_ETCD);
    let mut observed = reconciled(observed);
    assert_eq!(effects(&plan(&observed))[1..], ["delete Pod kmc-one-etcd-recovery-check"]);
    observed.quorum.pods.clear();
    assert_eq!((observed.etcd_record(), stage(&observed)), (settled(ETCD).etcd_record(), None));
    assert_eq!(applied(&observed, ("StatefulSet", "kmc-one-etcd"))["spec"]["replicas"], 3);
}

#[test]
fn h126_after_the_check_there_is_no_way_back() {
    let mut observed = reconciled(checking(PodFact { ready_since: Some(noon()), ..PodFact::default() }));
    observed.metadata.annotations.remove(RECOVER_ETCD);
    observed.quorum.pods.clear();
    assert!(effects(&plan(&observed))[1].contains("kmc-one-etcd-recovery-rewrite"));
    assert_eq!(stage(&reconciled(observed)), Some(Stage::Rewriting));
}

#[test]
fn the_manager_reaches_the_peer_port_only_while_the_quorum_is_lost() {
    let spec = format!("{ETCD}\nnetworkPolicy: {{enabled: true}}");
    let admits = |mut observed: Observed| {
        observed.operator.namespace = Some("managers".into());
        applied(&observed, ("NetworkPolicy", "kmc-one-etcd"))["spec"]["ingress"][1]
            .to_string()
            .contains("managers")
    };
    assert_eq!([settled(&spec), without_quorum(&spec, &[])].map(admits), [false, true]);
}

/// A new cluster on these PVCs of a former one. Its pods run, and only the last of these members answers.
fn on_kept_claims(spec: &str, kept: &[usize]) -> Observed {
    let mut observed = later(exposed(with_keys(with_spec(spec))), 3600);
    observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    observed.claims = kept.iter().map(|ordinal| settled(ETCD).claims[*ordinal].clone()).collect();
    let mut observed = running(reconciled(observed));
    observed.pods.clear();
    for pod in &mut observed.etcd_pods {
        (pod.fact.ready_since, pod.created) = (None, Some(observed.now));
    }
    let last = format!("kmc-one-etcd-{}", kept.last().unwrap());
    observed.quorum.views = [(last, three_members().members)].into();
    observed
}

/// The problems of the members in the offer, once the last one has answered.
fn problems(observed: Observed) -> Vec<String> {
    let (mut observed, lost) = (reconciled(observed), without_quorum(ETCD, &[(2, 70)]));
    (observed.status.conditions, observed.quorum) = (lost.status.conditions, lost.quorum);
    let found = offer(&observed);
    assert_eq!(found.survivor.as_deref(), Some("kmc-one-etcd-2"));
    found.members.into_iter().filter_map(|it| it.problem).collect()
}

#[test]
fn h124_too_few_kept_pvcs_are_a_lost_quorum_at_once() {
    for kept in [0, 2] {
        let mut observed = reconciled(on_kept_claims(ETCD, &[kept]));
        observed.status.conditions = without_quorum(ETCD, &[]).status.conditions;
        observed.status.conditions[0].reason = "Scaling".into();
        let next = plan(&observed);
        let health = condition(&next, "EtcdHealthy");
        assert!(health.reason == "QuorumLost" && health.message.contains("k0smotron recover"), "{health:?}");
        assert!(observed.etcd_record().unwrap().files("peers").is_empty(), "a member may start without data");
    }
    assert_eq!(problems(on_kept_claims(ETCD, &[2])), ["its volume is lost"; 2]);
}

#[test]
fn h124_a_kept_pvc_that_does_not_answer_has_its_time_and_is_not_called_lost() {
    let mut rebound = on_kept_claims(ETCD, &[2]);
    rebound.claims.iter_mut().find(|it| it.name.ends_with("-1")).unwrap().fact.is_prefilled = true;
    let mut unbound = on_kept_claims(ETCD, &[2]);
    let claim = &mut unbound.claims.iter_mut().find(|it| it.name.ends_with("-1")).unwrap().fact;
    (claim.phase, claim.volume) = ("Pending".into(), String::new());
    let cases = vec![on_kept_claims(ETCD, &[1, 2]), rebound, unbound];
    for mut observed in cases {
        assert_eq!(condition(&plan(&observed), "EtcdHealthy").reason, "Inspecting");
        assert_eq!(reconciled(observed.clone()).etcd_record(), None);
        observed.status.conditions = without_quorum(ETCD, &[]).status.conditions;
        observed.status.conditions[0].reason = "MembershipUnknown".into();
        let found = problems(observed);
        assert!(found[0] == "its volume is lost" && found[1].contains("may have newer data"), "{found:?}");
    }
}

#[test]
fn h124_a_kept_pvc_that_the_survivor_does_not_know_is_shown_too() {
    let mut observed = on_kept_claims(ETCD, &[2]);
    let later_member = settled(ETCD).claims.remove(0);
    observed.claims.push(Object {
        name: "etcd-data-kmc-one-etcd-3".into(),
        uid: "later".into(),
        ..later_member
    });
    assert!(problems(observed)[2].contains("may have newer data"));
}

#[test]
fn the_manager_reaches_the_peer_port_while_it_has_no_record() {
    let mut observed = on_kept_claims(&format!("{ETCD}\nnetworkPolicy: {{enabled: true}}"), &[1, 2]);
    observed.operator.namespace = Some("managers".into());
    let policy = applied(&observed, ("NetworkPolicy", "kmc-one-etcd"));
    assert!(policy["spec"]["ingress"][1].to_string().contains("managers"), "{policy}");
}

/// Each command of the script in turn ends it, as a killed container would. The substitute for etcdutl appends a line.
#[test]
fn h126_the_script_changes_the_database_exactly_once_wherever_it_is_killed() {
    const TOOLS: &str = r#"step() { left=$((left - 1)); [ "$left" != 0 ] || kill -9 $$; "$@"; }
rm() { step command rm "$@"; }; mv() { step command mv "$@"; }; touch() { step command touch "$@"; }; sync() { step true; }
etcdutl() { [ "$2" = status ] || { mkdir -p recovery/member/snap; step true; { cat "$3"; echo new; } > "recovery/$3"; }; }
"#;
    let observed = settled(ETCD);
    let run = |folder: &str, stage, killed_at: u32| {
        let text = String::new;
        let recovery =
            QuorumRecovery { stage, survivor: text(), claim: text(), confirmation: "c".into(), bump: 1 };
        let pod =
            resources::pod(&desired(&observed), "pod", &observed.etcd.as_ref().unwrap().fact, &recovery);
        let mut words: Vec<String> =
            serde_json::from_value(pod.data["spec"]["containers"][0]["command"].clone()).unwrap();
        let script = words[2].replace("/var/lib/k0s/etcd", folder).replace("/run/recovery", folder);
        words[2] = format!("left={killed_at}\n{TOOLS}{}", script.replace("sleep 1", "false"));
        Command::new(&words[0]).args(&words[1..]).status().unwrap().success()
    };
    for killed_at in 1..12 {
        let folder = tempfile::tempdir().unwrap();
        let (path, database) = (folder.path().to_str().unwrap(), folder.path().join("member/snap/db"));
        fs::create_dir_all(database.parent().unwrap()).unwrap();
        fs::write(&database, "old\n").unwrap();
        for (stage, expected) in [(Stage::Checking, "old\n"), (Stage::Rewriting, "old\nnew\n")] {
            assert!(!run(path, stage, killed_at) || killed_at > 4);
            assert!(run(path, stage, 0) && run(path, stage, 0));
            assert_eq!(fs::read_to_string(&database).unwrap(), expected, "{stage:?}, {killed_at}");
            assert!(!folder.path().join("recovery").exists());
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(124), ..ProptestConfig::default() })]

    #[test]
    fn a_revision_is_read_from_a_status_and_from_a_hash(revision in 0..i64::MAX, leader: u64, other in ".*") {
        let status = json!({"header": {"revision": revision.to_string()}, "leader": leader.to_string()});
        let expected = Answer { revision, ..Answer::default() };
        prop_assert_eq!(Answer::read(&status).unwrap(), Answer { has_leader: leader != 0, ..expected });
        prop_assert_eq!(Answer::read(&json!({"header": {"revision": revision}})).unwrap(), expected);
        prop_assert!(Answer::read(&Value::from(other)).is_err());
    }
}
