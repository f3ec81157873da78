//! Snapshots of a control plane whose hosting cluster cannot be used (S-12).

use api::reasons::snapshot::ready::{JOB_FAILED, NOT_CONFIGURED};

use super::*;
use crate::snapshot::Refusal;
use crate::snapshot::decide::{Action, Step, decide};
use crate::snapshot::record::AttemptRecord;
use crate::snapshot::source::Blocker;

const OUTAGE: Blocker = Blocker::NotYet("the hosting cluster cannot be used");

fn forbidden() -> Blocker {
    Blocker::Never(Refusal(JOB_FAILED, "may not list jobs".into()))
}

fn step(observed: &Observed, blocker: Blocker, minute: i64) -> Step {
    decide(&Observed { hosting: Some(Err(blocker)), now: at(minute), ..observed.clone() })
}

fn begun(stage: Stage) -> Observed {
    let record = AttemptRecord { stage, draft: stored(1).spec.stored.unwrap(), refused_job: None };
    Observed { record: Some((record, "uid".into())), ..observed(vec![pending(1)]) }
}

#[test]
fn s_12_an_outage_starts_no_job_and_is_waited_for_as_long_as_one_could_run() {
    let requested = observed(vec![pending(1)]);
    for (observed, last_minute) in
        [(requested, 10), (begun(Stage::Take), 70), (begun(Stage::StoreManifest), 70)]
    {
        assert!(
            matches!(step(&observed, OUTAGE, last_minute), Step::Wait(why) if why.contains("hosting cluster"))
        );
        assert!(matches!(step(&observed, OUTAGE, last_minute + 1), Step::Act(Action::Fail(_))));
    }
}

#[test]
fn h_130_a_missing_right_fails_a_snapshot_at_once() {
    for observed in [observed(vec![pending(1)]), begun(Stage::StoreManifest)] {
        assert!(
            matches!(step(&observed, forbidden(), 1), Step::Act(Action::Fail(it)) if it.1.contains("list jobs"))
        );
    }
}

#[test]
fn a_cluster_without_a_bucket_hears_of_that_and_not_of_its_hosting_cluster() {
    let observed =
        Observed { subject: Some(Subject { backup: None, ..subject() }), ..observed(vec![pending(1)]) };
    assert!(matches!(step(&observed, OUTAGE, 2), Step::Act(Action::Fail(it)) if it.0 == NOT_CONFIGURED));
}

#[test]
fn s_12_retention_runs_no_job_in_the_management_cluster_instead() {
    let expired = observed(vec![stored(1), stored(2), stored(3)]);
    assert_eq!(decide(&expired), Step::Act(Action::StartJob(Stage::DeleteFiles)));
    assert!(matches!(step(&expired, OUTAGE, 3), Step::Wait(_)));
    assert_eq!(step(&expired, forbidden(), 3), Step::NotDeleted("may not list jobs".into()));
}
