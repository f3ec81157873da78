use api::snapshot::{PURGE, Stored, TAKEN_WITH};
use api::time_to_live::DELETION_PROTECTION;
use snapshot_format::{Cause, Failure, Report};

use super::*;
use crate::snapshot::decide::{Action, Step, decide};
use crate::snapshot::plan::plan;
use crate::subject::State;

const DELETE_FILES: Step = Step::Act(Action::StartJob(Stage::DeleteFiles));

/// Its cluster is gone.
fn requested(mut snapshot: Snapshot, change: impl FnOnce(&mut Snapshot)) -> Observed {
    snapshot.annotations_mut().insert(PURGE.into(), "0123abcd-ffff".into());
    change(&mut snapshot);
    Observed { subject: None, ..observed(vec![snapshot]) }
}

fn file(snapshot: &mut Snapshot) -> &mut Stored {
    snapshot.spec.stored.as_mut().unwrap()
}

fn refusal(observed: &Observed) -> String {
    match decide(observed) {
        Step::Act(Action::Fail(refusal)) => refusal.1,
        other => panic!("{other:?}"),
    }
}

#[test]
fn s_4_a_purge_needs_no_cluster_and_deletes_the_files_first() {
    for is_filtered in [false, true] {
        let mut observed = Observed { is_filtered, ..requested(stored(1), |_| ()) };
        assert_eq!((decide(&observed), plan(&observed).disruptive), (DELETE_FILES, true));
        set_job(&mut observed, Stage::DeleteFiles, running());
        assert_eq!(plan(&observed).effects, []);
        set_job(
            &mut observed,
            Stage::DeleteFiles,
            Outcome::Failed(Failure::new(Cause::AccessDenied, "no deletions")),
        );
        assert!(refusal(&observed).contains("no deletions"));
        set_job(&mut observed, Stage::DeleteFiles, Outcome::Done(Report::default()));
        assert_eq!(decide(&observed), Step::Delete);
    }
}

#[test]
fn s_4_only_the_uid_of_the_snapshot_asks_for_a_purge() {
    for value in ["true", "", "0123abcd-eeee", "NotDeleted: the store has refused"] {
        let observed =
            requested(stored(1), |it| drop(it.annotations_mut().insert(PURGE.into(), value.into())));
        assert_eq!(decide(&observed), Step::Settled, "{value}");
    }
}

#[test]
fn s_6_a_purge_deletes_no_file_of_another_namespace_cluster_or_snapshot() {
    for path in [
        "p/other/shop/s1-0123abcd.age",
        "p/team/other/s1-0123abcd.age",
        "p/team/shop/s3-0123abcd.age",
        "p/team/shop/s1-b-0123abcd.age",
        "p/team/shop/s1-.age",
        "p/team/shop/s1-/../../a.age",
    ] {
        let observed = requested(stored(1), |it| {
            it.annotations_mut().insert(TAKEN_WITH.into(), String::new());
            file(it).path = path.into();
        });
        assert!(refusal(&observed).contains("not stored by this Snapshot"), "{path}");
    }
}

#[test]
fn s_6_a_moved_snapshot_owns_its_file_and_one_from_the_bucket_does_not() {
    let former_uid = |it: &mut Snapshot| file(it).path = "p/team/shop/s1-99999999.age".into();
    assert!(refusal(&requested(stored(1), former_uid)).contains("not stored by this Snapshot"));
    let moved = requested(stored(1), |it| {
        former_uid(it);
        it.annotations_mut().insert(TAKEN_WITH.into(), String::new());
    });
    assert_eq!(decide(&moved), DELETE_FILES);
}

#[test]
fn a_snapshot_that_is_protected_or_being_restored_keeps_its_files() {
    let protected =
        requested(stored(1), |it| drop(it.labels_mut().insert(DELETION_PROTECTION.into(), "true".into())));
    assert!(refusal(&protected).contains("protected"));
    let mut observed = requested(stored(1), |_| ());
    observed.neighbours.push(Subject { restore: Some("s1".into()), ..subject() });
    assert_eq!(decide(&observed), DELETE_FILES);
    observed.neighbours[0].state = State::Restoring;
    assert!(refusal(&observed).contains("being restored"));
}

#[test]
fn a_snapshot_that_is_under_way_is_purged_only_after_its_end() {
    assert!(matches!(decide(&requested(pending(1), |_| ())), Step::Wait(_)));
    assert_eq!(decide(&requested(failed(1), |_| ())), Step::Delete);
}
