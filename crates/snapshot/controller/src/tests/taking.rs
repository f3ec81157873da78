use std::sync::Arc;

use api::snapshot::{Database, FINAL};
use reconcile::{ConditionStatus, Key, Requeue};
use snapshot_format::{Cause, Failure, Report};
use snapshot_jobs::Source;
use workload::Reach;

use super::*;
use crate::snapshot::decide::{Action, Step, decide};
use crate::snapshot::plan::plan;
use crate::snapshot::record::AttemptRecord;
use crate::snapshot::slots::Slots;
use crate::subject::State;

fn requested() -> Observed {
    Observed { database: Some(Ok(source::etcd())), ..observed(vec![pending(1)]) }
}

fn in_stage(stage: Stage) -> Observed {
    Observed {
        record: Some((
            AttemptRecord { stage, draft: stored(1).spec.stored.unwrap(), refused_job: None },
            "uid".into(),
        )),
        ..requested()
    }
}

/// Carries out actions until there is none, and returns the Jobs that ran. All succeed, except `failing`.
fn run(observed: &mut Observed, failing: Option<Stage>) -> Vec<Stage> {
    let mut ran = Vec::new();
    while let Step::Act(action) = decide(observed) {
        assert_eq!(
            plan(observed).conditions[0].status == ConditionStatus::Unknown,
            observed.snapshot.is_pending()
        );
        let snapshot = Arc::make_mut(&mut observed.snapshot);
        match action {
            Action::Begin(record) | Action::Advance(record) => {
                (observed.record, observed.node_job) = (Some((*record, "uid".into())), None);
            }
            Action::StartJob(stage) => {
                assert!(!ran.contains(&stage));
                ran.push(stage);
                let outcome = if failing == Some(stage) {
                    Outcome::Failed(Failure::new(Cause::BucketFull, "no room"))
                } else {
                    Outcome::Done(Report {
                        sha256: "a".repeat(64),
                        size: 7,
                        etcd_version: Some("3.6.0".into()),
                    })
                };
                match stage {
                    Stage::TakeOnNode => observed.node_job = Some(Reach::Yes(outcome)),
                    _ => observed
                        .jobs
                        .push((stage, JobState { uid: "job".into(), created: observed.now, outcome })),
                }
            }
            Action::Complete => {
                snapshot.spec.stored = observed.record.clone().map(|(record, _)| record.draft);
            }
            Action::Fail(why) => drop(snapshot.annotations_mut().insert(FAILED.into(), why.to_string())),
            Action::RemoveJob(stage) => observed.jobs.retain(|(of, _)| *of != stage),
            Action::RemoveRecord => observed.record = None,
            Action::Keep => panic!("nothing was restored"),
        }
    }
    assert_eq!(
        (observed.jobs.len(), &observed.record, plan(observed).requeue),
        (0, &None, Requeue::OnChange)
    );
    ran
}

fn failure(observed: &Observed) -> &'static str {
    if let Step::Act(Action::Fail(refusal)) = decide(observed) { refusal.0.name } else { "none" }
}

#[test]
fn s_1_a_snapshot_is_stored_after_its_manifest_and_leaves_nothing_behind() {
    let mut observed = requested();
    assert_eq!(run(&mut observed, None), [Stage::Take, Stage::StoreManifest]);
    assert_eq!(
        (&*observed.snapshot, plan(&observed).conditions[0].status),
        (&stored(1), ConditionStatus::True)
    );
}

#[test]
fn s_1_s_2_the_file_of_a_controller_is_read_back_here_and_any_failure_is_final() {
    let stages = [Stage::TakeOnNode, Stage::ReadBack, Stage::StoreManifest];
    for (number, stage) in stages.into_iter().enumerate() {
        let mut found = source::etcd();
        found.source = Source::NodeEtcd { node: "n".into(), data_dir: "/d".into() };
        let mut observed = Observed { database: Some(Ok(found)), ..requested() };
        assert_eq!(run(&mut observed, Some(stage)), stages[..=number]);
        let ready = &plan(&observed).conditions[0];
        assert_eq!((&observed.snapshot.spec.stored, ready.status), (&None, ConditionStatus::False));
        assert!(ready.message.contains("no room") && ready.message.contains(Cause::BucketFull.remedy()));
    }
}

#[test]
fn what_may_come_by_itself_is_waited_for_but_not_for_ever() {
    let of = |subject| Observed { subject: Some(subject), ..requested() };
    let on_node = |job| Observed { node_job: Some(job), ..in_stage(Stage::TakeOnNode) };
    for (mut observed, minutes, reason) in [
        (Observed { subject: None, ..requested() }, 1, "ClusterNotFound"),
        (of(Subject { backup: None, ..subject() }), 1, "NotConfigured"),
        (of(Subject { state: State::Hibernated, ..subject() }), 1, "DatabaseUnavailable"),
        (of(Subject { state: State::Restoring, ..subject() }), 10, "DatabaseUnavailable"),
        (Observed { database: Some(Err("no pod".into())), ..requested() }, 10, "DatabaseUnavailable"),
        (on_node(Reach::No("no answer".into())), 10, "DatabaseUnavailable"),
        (on_node(Reach::Yes(running())), 70, "JobFailed"),
    ] {
        observed.now = at(minutes);
        assert!(
            plan(&observed).effects.is_empty() && plan(&observed).requeue != Requeue::OnChange,
            "{reason}"
        );
        observed.now = at(minutes + 1);
        assert_eq!(failure(&observed), reason);
    }
}

#[test]
fn a_final_snapshot_is_taken_during_a_hibernation_or_a_restore() {
    for state in [State::Hibernated, State::Restoring] {
        let mut last = pending(1);
        last.labels_mut().insert(TRIGGER.into(), FINAL.into());
        let observed = Observed { subject: Some(Subject { state, ..subject() }), ..observed(vec![last]) };
        assert_eq!(decide(&observed), Step::Queue(Database::Etcd));
    }
}

#[test]
fn a_file_is_never_paired_with_other_keys() {
    let mut without_record = requested();
    set_job(&mut without_record, Stage::Take, running());
    assert_eq!(failure(&without_record), "JobFailed");
    let mut replaced = in_stage(Stage::Take);
    replaced.record.as_mut().unwrap().0.draft.data_id = "former".into();
    assert_eq!(failure(&replaced), "DatabaseUnavailable");
}

#[test]
fn the_snapshot_of_another_manager_is_left_alone() {
    let plan = plan(&Observed { is_filtered: true, subject: None, now: at(99), ..in_stage(Stage::ReadBack) });
    assert_eq!((plan.effects, plan.status, plan.requeue), (Vec::new(), None, Requeue::OnChange));
}

#[test]
fn a_manifest_from_a_bucket_is_ready_without_a_cluster_unless_its_format_is_newer() {
    for (format, reason) in [(1, "Stored"), (2, "Stored"), (3, "InvalidSpec")] {
        let mut snapshot = stored(1);
        snapshot.spec.stored.as_mut().unwrap().format = format;
        assert_eq!(
            plan(&Observed { subject: None, ..observed(vec![snapshot]) }).conditions[0].reason,
            reason
        );
    }
}

#[test]
fn slots_are_limited_in_all_and_to_one_for_each_cluster() {
    let slots = Slots::new(2);
    let claim =
        |name: &str, minute, force| slots.claim(&Key::new("team", name), &name[..1], at(minute), force);
    assert_eq!(
        ["a1", "a1", "a2", "b1", "c1"].map(|name| claim(name, 0, false)),
        [true, true, false, true, false]
    );
    slots.release(&Key::new("team", "a1"));
    assert!(claim("c1", 0, false) && claim("c2", 0, true));
    assert!(!claim("d1", 59, false) && claim("d1", 60, false));
}

#[test]
fn one_namespace_cannot_take_all_slots_even_by_force() {
    for force in [false, true] {
        let slots = Slots::new(10);
        let granted = |namespace: &str, force| {
            let names = (0..20).map(|it| it.to_string());
            names.filter(|name| slots.claim(&Key::new(namespace, &**name), name, at(0), force)).count()
        };
        assert_eq!([granted("a", force), granted("b", false)], [if force { 20 } else { 7 }, 3]);
    }
}

#[test]
fn s_7_an_upload_is_repeated_once_without_its_condition() {
    let refused = || Outcome::Failed(Failure::new(Cause::WrongCredentials, ""));
    let mut here = in_stage(Stage::Take);
    set_job(&mut here, Stage::Take, refused());
    assert_eq!(run(&mut here, None), [Stage::Take, Stage::StoreManifest]);
    assert!(here.snapshot.spec.stored.is_some());

    let mut there = Observed { node_job: Some(Reach::Yes(refused())), ..in_stage(Stage::TakeOnNode) };
    let Step::Act(Action::Advance(record)) = decide(&there) else { panic!("it is not repeated") };
    let mut again = in_stage(Stage::Take);
    again.record.as_mut().unwrap().0.refused_job = Some("earlier".into());
    set_job(&mut again, Stage::Take, refused());
    assert_eq!(failure(&again), "JobFailed");
    there.record = Some((*record, "uid".into()));
    assert_eq!(failure(&there), "JobFailed");
}

#[test]
fn s_3_a_job_with_keys_never_starts_in_a_workload_cluster() {
    let mut found = source::etcd();
    found.source = Source::RemoteEtcd { addresses: Vec::new() };
    assert_eq!(
        failure(&Observed { database: Some(Ok(found)), ..in_stage(Stage::TakeOnNode) }),
        "DatabaseUnavailable"
    );
}
