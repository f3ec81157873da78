use std::collections::BTreeMap;

use api::health::HealthStatus;
use jiff::{SignedDuration, Timestamp};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use crate::Component::{ControllerManager, Scheduler};
use crate::*;

fn at(second: i64) -> Timestamp {
    Timestamp::UNIX_EPOCH + SignedDuration::from_secs(second)
}

/// The findings after each round, with its second. `runs` tells about the controller manager of a replica at a second.
fn watch(replicas: i64, seconds: i64, runs: impl Fn(i64, i64) -> Option<bool>) -> Vec<(i64, Findings)> {
    let (mut history, mut second, mut all) = (History::default(), 0, Vec::new());
    let names: Vec<_> = (0..replicas).map(|it| (it.to_string(), String::new())).collect();
    history.follow(at(0), "config", &names, &[ControllerManager]);
    while second < seconds {
        let answer =
            |replica| Some((format!("{replica}"), [(ControllerManager, runs(replica, second)?)].into()));
        history.record(at(second), &(0..replicas).filter_map(answer).collect());
        all.push((second, history.findings(at(second))));
        second += history.pause(at(second)).as_secs();
    }
    all
}

fn first_failure(rounds: &[(i64, Findings)]) -> Option<i64> {
    rounds.iter().find(|(_, findings)| findings.first_failure().is_some()).map(|(second, _)| *second)
}

#[test]
fn h_105_a_restart_with_new_settings_is_no_failure_and_then_there_is_one_question_a_minute() {
    let rounds = watch(3, 600, |replica, second| Some(!(3 + 6 * replica..30 + replica).contains(&second)));
    assert_eq!((first_failure(&rounds), rounds.last().unwrap().1.trial), (None, Trial::Passed));
    assert_eq!(rounds.iter().filter(|(second, _)| *second >= 300).count(), 5);
}

#[test]
fn h_105_a_component_that_stays_down_fails_within_two_minutes_whenever_that_begins() {
    for start in [0, 3, 100, 161, 219] {
        let rounds = watch(1, 400, |_, second| Some(second < start));
        assert!(first_failure(&rounds).unwrap() < start + 110, "{start}");
        assert_eq!(rounds.last().unwrap().1.trial, Trial::Failed(ControllerManager, Failure::Down));
    }
}

#[test]
fn h_105_a_component_that_exits_after_taking_its_lease_never_passes() {
    for replicas in [1, 3] {
        let rounds = watch(replicas, 600, |replica, second| {
            Some(second % 22 < 16 || second / 22 % replicas != replica)
        });
        let since = first_failure(&rounds).unwrap();
        assert!(since < 90 && rounds.iter().all(|(_, findings)| findings.trial != Trial::Passed));
        let failed = Trial::Failed(ControllerManager, Failure::Exits);
        assert!(rounds.iter().all(|(second, findings)| *second < since || findings.trial == failed));
    }
}

#[test]
fn h_105_exits_beside_a_failing_database_are_no_failure() {
    let rounds =
        watch(1, 600, |_, second| (second % 40 >= 10).then_some(second % 40 >= 30 || second % 40 < 15));
    assert_eq!(first_failure(&rounds), None);
}

#[test]
fn h_105_a_new_replica_does_not_delay_the_verdict_on_an_old_one() {
    let mut history = History::default();
    for second in (0..=48).step_by(4) {
        let names = if second < 32 { &["old"][..] } else { &["old", "new"] };
        let replicas: Vec<_> = names.iter().map(|it| ((*it).to_owned(), String::new())).collect();
        history.follow(at(second), "config", &replicas, &[Scheduler]);
        history.record(at(second), &[("old".to_owned(), [(Scheduler, second == 0)].into())].into());
    }
    assert_eq!(history.findings(at(48)).state(Scheduler, "old"), State::Failing(Failure::Down));
}

#[test]
fn h_105_a_new_replica_gets_its_extra_time_only_until_the_other_component_runs() {
    for (other_starts, verdict) in [(0, 40), (20, 52), (100, 60)] {
        let mut history = History::default();
        history.follow(at(0), "config", &[("new".to_owned(), String::new())], &Component::ALL);
        let found = (0..100).step_by(4).find(|second| {
            let answer = [(Scheduler, false), (ControllerManager, *second >= other_starts)].into();
            history.record(at(*second), &[("new".to_owned(), answer)].into());
            history.findings(at(*second)).state(Scheduler, "new") == State::Failing(Failure::Down)
        });
        assert_eq!(found, Some(verdict));
    }
}

#[test]
fn h_105_a_repaired_component_recovers() {
    let rounds = watch(1, 300, |_, second| Some(second > 100));
    let (_, last) = rounds.last().unwrap();
    assert!(
        first_failure(&rounds).is_some() && last.first_failure().is_none() && last.trial == Trial::Passed
    );
}

#[test]
fn h_106_a_replica_that_does_not_answer_holds_up_nothing() {
    let rounds = watch(2, 100, |replica, _| (replica == 0).then_some(true));
    assert!(
        rounds
            .iter()
            .all(|(second, it)| it.halt(&["0"], &["1"]).is_none() == (*second >= 12) && !it.is_silent)
    );
    let late = watch(2, 100, |replica, second| (replica == 0 || second > 4).then_some(replica == 0));
    assert!(late.iter().all(|(_, it)| it.halt(&["0"], &["1"]).is_some()), "one missed answer lifts no halt");
    assert!(watch(1, 200, |_, _| None).last().unwrap().1.is_silent);
}

#[test]
fn h_106_replicas_that_answer_only_at_the_clusters_address_hold_up_nothing() {
    let mut history = History::default();
    history.follow(at(0), "config", &["old", "new"].map(|it| (it.to_owned(), String::new())), &[Scheduler]);
    history.record(at(0), &[(ANY_REPLICA.to_owned(), [(Scheduler, true)].into())].into());
    assert_eq!(history.findings(at(0)).halt(&["old"], &["new"]), None);
}

#[test]
fn h_106_a_failure_of_one_new_replica_halts_the_rollout_and_blames_no_setting() {
    let rounds = watch(3, 200, |replica, _| Some(replica != 2));
    let halt = |round: &(i64, Findings)| round.1.halt(&["0", "1"], &["2"]);
    assert!(matches!(halt(&rounds[0]), Some(Halt::Starting(_))));
    let last = rounds.last().unwrap();
    assert!(matches!(halt(last), Some(Halt::Regression(_))) && last.1.trial == Trial::Open);
    assert_eq!(last.1.halt(&["2"], &["0", "1"]), None, "the change can be taken back");
}

#[test]
fn components_that_are_disabled_or_listen_elsewhere_are_not_probed() {
    let probed = |arguments: &[&str], spec: Value| {
        Component::probed(arguments, &k0s::ClusterConfig::from_user(Some(&json!({"spec": spec}))).unwrap())
    };
    assert_eq!(probed(&[], json!({"scheduler": {"extraArgs": {"bind-address": "0.0.0.0"}}})), Component::ALL);
    assert_eq!(probed(&["--disable-components=kube-scheduler"], json!({})), [ControllerManager]);
    assert_eq!(probed(&[], json!({"scheduler": {"rawArgs": ["--secure-port=1"]}})), [ControllerManager]);
    assert_eq!(
        probed(&["--kube-controller-manager-extra-args=--v=1 --bind-address=10.0.0.1"], json!({})),
        [Scheduler]
    );
}

/// A control plane whose spec and status change.
#[derive(Default)]
struct Plane {
    desired: Value,
    revisions: Vec<String>,
    record: Option<HealthStatus>,
}

impl Plane {
    fn config(&self) -> Config<'_> {
        Config {
            desired: self.desired.clone(),
            revisions: self.revisions.iter().cloned().collect(),
            record: self.record.as_ref(),
        }
    }

    /// Applies the configuration, and returns what is in force after this outcome.
    fn applies(&mut self, desired: Value, trial: Trial, acceptance: Option<Acceptance>) -> Value {
        self.desired = desired;
        let config = k0s::digest(&self.config().in_force());
        let state = if let Trial::Failed(_, how) = trial { State::Failing(how) } else { State::Working };
        let states = BTreeMap::from([((Scheduler, "a".to_owned()), state)]);
        let findings = Findings { states, config, trial, acceptance, ..Findings::default() };
        self.record = self.config().next_record(Some(&findings.config), Some(&findings), at(0));
        self.config().in_force()
    }
}

const FAILED: Trial = Trial::Failed(Scheduler, Failure::Down);

fn flag(name: &str) -> Value {
    json!({"scheduler": {"extraArgs": {name: "1"}}})
}

#[test]
fn h_106_only_the_settings_of_components_are_taken_back_until_they_change_or_a_new_revision_runs() {
    let mut plane = Plane { revisions: vec!["a".to_owned(); 2], ..Plane::default() };
    plane.applies(flag("v"), Trial::Open, None);
    let with_chart = |mut part: Value| {
        part["extensions"] = json!({"helm": {"charts": [{"name": "new"}]}});
        part
    };
    assert_eq!(plane.applies(with_chart(flag("typo")), FAILED, None), with_chart(flag("v")));
    for trial in [Trial::Passed, FAILED] {
        assert_eq!(plane.applies(flag("typo"), trial, None), flag("v"));
    }
    plane.revisions.pop();
    assert_eq!(plane.config().in_force(), flag("v"));
    plane.revisions.push("b".to_owned());
    assert_eq!(plane.applies(flag("typo"), Trial::Passed, None), flag("typo"));
    assert_eq!(plane.record.unwrap().rolled_back, None);
}

#[test]
fn h_106_settings_that_failed_during_a_rollout_are_tried_once_more_after_it() {
    let mut plane = Plane { revisions: vec!["a".into(), "b".into()], ..Plane::default() };
    plane.applies(flag("v"), Trial::Passed, None);
    assert_eq!(plane.applies(flag("new"), FAILED, None), flag("v"));
    plane.revisions.remove(0);
    assert_eq!(plane.config().in_force(), flag("new"));
    for trial in [FAILED, Trial::Passed] {
        assert_eq!(plane.applies(flag("new"), trial, None), flag("v"));
    }
}

#[test]
fn h_106_the_settings_of_the_other_component_stay_unless_it_fails_too() {
    let mut plane = Plane::default();
    plane.applies(flag("v"), Trial::Passed, None);
    let with_manager = |mut part: Value| {
        part["controllerManager"] = json!({"extraArgs": {"new": "1"}});
        part
    };
    let desired = with_manager(flag("typo"));
    assert_eq!(plane.applies(desired.clone(), FAILED, None), with_manager(flag("v")));
    assert_eq!(plane.applies(desired, Trial::Failed(ControllerManager, Failure::Down), None), flag("v"));
}

#[test]
fn h_106_no_attempt_to_repair_a_broken_cluster_is_taken_back() {
    let mut plane = Plane::default();
    for (name, trial) in [("a", Trial::Passed), ("a", FAILED), ("b", FAILED), ("c", Trial::Passed)] {
        assert_eq!(plane.applies(flag(name), trial, None), flag(name));
    }
    assert_eq!(plane.applies(flag("d"), FAILED, None), flag("c"));
}

#[test]
fn h_106_a_rollback_that_does_not_help_ends_and_a_restart_makes_no_failing_settings_good() {
    let mut plane = Plane::default();
    plane.applies(flag("a"), Trial::Passed, None);
    assert_eq!(plane.applies(flag("b"), FAILED, None), flag("a"));
    assert_eq!(plane.applies(flag("b"), FAILED, None), flag("b"));
    plane.applies(flag("b"), Trial::Open, None);
    assert_eq!(plane.applies(flag("c"), FAILED, None), flag("c"));
}

#[test]
fn an_ignored_configuration_is_remembered_and_proves_nothing() {
    let mut plane = Plane::default();
    plane.applies(flag("a"), Trial::Passed, None);
    plane.applies(flag("b"), Trial::Passed, Some(Acceptance::Ignored("bad profile".to_owned())));
    plane.applies(flag("b"), Trial::Passed, None);
    let words = Place { field: "spec.k0sConfig", log: "" };
    let report = Report { findings: None, config: &plane.config(), former: &[], place: words };
    assert!(
        report.config("ConfigApplied").unwrap().message.contains("bad profile")
            && !plane.config().is_proven()
    );
    assert_eq!(plane.applies(flag("c"), FAILED, None), flag("a"));
}

#[test]
fn h_107_only_an_address_that_has_answered_is_lost() {
    let mut plane = Plane::default();
    let mut reason = |address: &str, contact| {
        let findings =
            Findings { endpoint: Some((address.to_owned(), Some(contact))), ..Findings::default() };
        plane.record = plane.config().next_record(None, Some(&findings), at(0));
        let report = Report {
            findings: Some(&findings),
            config: &plane.config(),
            former: &[],
            place: Place { field: "", log: "" },
        };
        report.endpoint().unwrap().reason
    };
    assert_eq!(reason("a:1", Contact::Nobody), "EndpointUnreachable");
    assert_eq!(reason("a:1", Contact::Own), "Reachable");
    assert_eq!([reason("a:1", Contact::Nobody), reason("a:1", Contact::Foreign)], ["EndpointLost"; 2]);
    assert_eq!(reason("b:1", Contact::Foreign), "EndpointForeign");
}

#[test]
fn h_22_a_new_manager_keeps_the_condition_of_a_cluster_with_only_konnectivity_until_it_has_a_verdict() {
    let stored = json!([{"type": "ControlPlaneComponentsHealthy", "status": "True", "reason": "Healthy", "message": "",
        "lastTransitionTime": at(0)}]);
    let former: Vec<_> = serde_json::from_value(stored).unwrap();
    for has_konnectivity in [true, false] {
        let findings = Findings { has_konnectivity, ..Findings::default() };
        let place = Place { field: "", log: "" };
        let report = Report { findings: Some(&findings), config: &Config::default(), former: &former, place };
        assert_eq!(report.components().is_some(), has_konnectivity);
    }
}

fn line(component: &str, message: &str) -> String {
    format!("time=\"2026-01-01 00:00:00\" level=info msg=\"{message}\" component={component} stream=stderr\n")
}

#[test]
fn the_error_before_the_last_exit_is_found_without_its_time() {
    let log = [
        line("kube-scheduler", "Error: unknown flag: --leader-elekt"),
        line("kube-scheduler", "Process terminated unexpectedly: exit status 1"),
        line(
            "kube-controller-manager",
            r#"E0101 00:00:00.1 7 run.go:72] \"command failed\" err=\"too big\""#,
        ),
        line("kube-controller-manager", "Process terminated unexpectedly: exit status 1"),
        line("kube-controller-manager", "E0101 00:00:06.1 9 leaderelection.go:1] a passing error"),
        line("kube-apiserver", "Error: other"),
    ];
    let errors = Component::ALL.map(|component| log::last_error(&log.concat(), component).unwrap());
    assert_eq!(errors, ["'command failed' err='too big'", "unknown flag: --leader-elekt"]);
}

#[test]
fn a_lost_lease_gives_way_to_the_error_just_before_it() {
    let with_lines_between = |count| {
        let mut messages = vec!["E0101 00:00:01.1 9 a.go:1] mask too small"];
        messages.extend(["I0101 00:00:02.1 9 a.go:2] synced"].repeat(count));
        messages.push("E0101 00:00:03.1 9 a.go:3] leaderelection lost/stopped");
        log::last_error(&messages.iter().map(|it| line("kube-scheduler", it)).collect::<String>(), Scheduler)
    };
    assert_eq!(with_lines_between(0).unwrap(), "mask too small");
    assert_eq!(with_lines_between(9).unwrap(), "leaderelection lost/stopped");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_log_gives_at_most_one_short_line(message in "(E0|F|Error: |panic: |é)?(\\PC|\"|\\] |\u{1b}){0,600}") {
        let error = log::last_error(&line("kube-scheduler", &message), Scheduler).unwrap_or_default();
        prop_assert!(error.chars().count() <= 410 && !error.contains(char::is_control));
    }
}
