use api::snapshot::Stored;
use proptest::prelude::*;
use snapshot_format::{Cause, Failure, Report};

use super::*;
use crate::retention::next_to_expire;
use crate::snapshot::decide::{Action, Step, decide};
use crate::snapshot::plan::plan;
use crate::subject::State;

const DELETE_FILES: Step = Step::Act(Action::StartJob(Stage::DeleteFiles));
const STOP: Step = Step::Act(Action::RemoveJob(Stage::DeleteFiles));

fn expired() -> Observed {
    observed(vec![stored(1), stored(2), stored(3)])
}

fn file(observed: &mut Observed) -> &mut Stored {
    observed.siblings[0].spec.stored.as_mut().unwrap()
}

fn names_it(observed: &mut Observed) {
    observed.neighbours.push(Subject { restore: Some("s1".into()), ..subject() });
}

#[test]
fn s_4_files_are_deleted_on_live_reads_and_before_their_snapshot() {
    let mut observed = expired();
    assert_eq!((decide(&observed), plan(&observed).disruptive), (DELETE_FILES, true));
    set_job(&mut observed, Stage::DeleteFiles, running());
    assert_eq!(plan(&observed).effects, []);
    set_job(&mut observed, Stage::DeleteFiles, Outcome::Done(Report::default()));
    assert_eq!(decide(&observed), Step::Delete);
}

#[test]
fn s_4_s_6_what_may_be_needed_or_is_not_ours_stays() {
    let changes: [fn(&mut Observed); _] = [
        names_it,
        |observed| observed.neighbours.push(Subject { state: State::Restoring, ..subject() }),
        |observed| observed.subject = None,
        |observed| observed.subject = Some(Subject { backup: None, ..subject() }),
        |observed| observed.subject = Some(Subject { state: State::Hibernated, ..subject() }),
        |observed| observed.subject = Some(Subject { created: at(4), ..subject() }),
        |observed| observed.siblings[0].labels_mut().clear(),
        |observed| observed.siblings[2] = failed(3),
        |observed| observed.siblings[2] = pending(3),
        |observed| file(observed).data_id = "former".into(),
        |observed| file(observed).format = 3,
        |observed| file(observed).s3.bucket = "other".into(),
        |observed| file(observed).s3.endpoint = Some("https://example.com".into()),
        |observed| file(observed).path = "p/other/shop/s1-0123abcd.age".into(),
        |observed| file(observed).path = "p/team/shop/s3-0123abcd.age".into(),
        |observed| file(observed).path = "p/team/shop/s1-by-hand-0123abcd.age".into(),
        |observed| file(observed).path = "p/team/shop/s1-/../../other/a.age".into(),
    ];
    for (number, change) in changes.iter().enumerate() {
        let mut observed = expired();
        change(&mut observed);
        assert_eq!(decide(&observed), Step::Settled, "case {number}");
    }
}

#[test]
fn s_4_another_spelling_of_the_endpoint_is_the_same_store() {
    for (spelling, step) in [
        ("https://s3.example.com/", DELETE_FILES),
        ("https://S3.example.com:443", DELETE_FILES),
        ("https://s3.example.com:9000", Step::Settled),
        ("https://s3.example.com/other", Step::Settled),
    ] {
        let mut observed = expired();
        for it in &mut observed.siblings {
            it.spec.stored.as_mut().unwrap().s3.endpoint = Some("https://s3.example.com".into());
        }
        observed.subject.as_mut().unwrap().backup.as_mut().unwrap().s3.endpoint = Some(spelling.into());
        assert_eq!(decide(&observed), step, "{spelling}");
    }
}

#[test]
fn s_4_retention_goes_on_when_the_bucket_moves_from_the_endpoint_to_the_prefix() {
    for (prefix, step) in [("b/p", DELETE_FILES), ("p", Step::Settled)] {
        let mut observed = expired();
        for it in &mut observed.siblings {
            it.spec.stored.as_mut().unwrap().s3.endpoint = Some("https://s3.example.com/b".into());
        }
        let (stored, backup) =
            (file(&mut observed).clone(), observed.subject.as_mut().unwrap().backup.as_mut().unwrap());
        (backup.s3.endpoint, backup.s3.prefix) = (Some("s3.example.com".into()), Some(prefix.into()));
        assert_eq!(crate::retention::present_path(backup, &stored).unwrap(), "b/p/team/shop/s1-0123abcd.age");
        assert_eq!(decide(&observed), step);
    }
}

#[test]
fn s_4_what_a_restore_has_undone_stays_until_the_user_releases_it() {
    let restored = Subject { restored_to: Some(at(1)), restored_at: Some(at(3)), ..subject() };
    let mut observed =
        Observed { subject: Some(restored.clone()), ..observed([2, 4, 5, 6].map(stored).into()) };
    let next = |subject: &Subject, all: &[Snapshot]| next_to_expire(subject, &[], all).unwrap().name_any();
    assert_eq!((decide(&observed), &*next(&restored, &observed.siblings)), (Step::Act(Action::Keep), "s4"));
    for (value, subject, expected) in [("true", subject(), "s4"), ("false", restored, "s2")] {
        observed.siblings[0].annotations_mut().insert(api::snapshot::KEEP.into(), value.into());
        assert_eq!(next(&subject, &observed.siblings), expected);
    }
}

#[test]
fn trials_of_new_settings_push_out_only_each_other() {
    let mut all = [1, 2, 3, 4].map(stored);
    for trial in &mut all[2..] {
        trial.labels_mut().insert(TRIGGER.into(), api::snapshot::SETTINGS.into());
    }
    assert_eq!([&all[..3], &all].map(|all| next_to_expire(&subject(), &[], all)), [None, Some(&all[2])]);
}

fn before(occasion: &str, mut snapshot: Snapshot) -> Snapshot {
    snapshot.labels_mut().insert(TRIGGER.into(), format!("before-{occasion}"));
    snapshot
}

#[test]
fn s_10_snapshots_before_an_upgrade_or_a_deletion_stay_until_they_are_released_or_repeated() {
    let next = |all: &[Snapshot]| next_to_expire(&subject(), &[], all).map(Snapshot::name_any);
    let mut all = vec![before("v1.35", stored(1)), stored(2), stored(3)];
    all.extend((4..8).map(|minute| before("deletion", stored(minute))));
    all.extend((8..11).map(|minute| before("v1.36", stored(minute))));
    assert_eq!(next(&all), None);
    all.push(before("v1.36", stored(11)));
    assert_eq!(next(&all).unwrap(), "s8");
    all[0].annotations_mut().insert(api::snapshot::KEEP.into(), "false".into());
    assert_eq!(next(&all).unwrap(), "s1");
}

#[test]
fn the_failures_of_a_deletion_that_waits_do_not_pile_up() {
    let all = (1..=4).map(|minute| before("deletion", failed(minute))).collect();
    let observed = Observed { subject: Some(Subject { state: State::Other, ..subject() }), ..observed(all) };
    assert_eq!(decide(&observed), Step::Delete);
}

#[test]
fn a_deletion_is_stopped_for_a_restore() {
    let mut observed = expired();
    set_job(&mut observed, Stage::DeleteFiles, running());
    names_it(&mut observed);
    assert_eq!(decide(&observed), STOP);
}

#[test]
fn a_refused_deletion_is_reported_and_repeated_after_the_next_success() {
    let mut observed = expired();
    set_job(&mut observed, Stage::DeleteFiles, Outcome::Failed(Failure::new(Cause::AccessDenied, "denied")));
    let plan = plan(&observed);
    assert_eq!(
        (&*plan.events[0].reason, plan.effects.len(), plan.requeue),
        ("NotDeleted", 0, reconcile::Requeue::OnChange)
    );
    observed.siblings.push(stored(4));
    assert_eq!(decide(&observed), STOP);
}

#[test]
fn three_failures_are_kept() {
    assert_eq!(decide(&observed((1..=3).map(failed).collect())), Step::Settled);
    assert_eq!(decide(&observed((1..=4).map(failed).collect())), Step::Delete);
}

proptest! {
    #[test]
    fn s_4_the_newest_successes_survive_any_history(successes in prop::collection::vec(any::<bool>(), 0..12)) {
        let (subject, mut all, mut good) = (subject(), Vec::new(), Vec::new());
        for (minute, success) in (1..).zip(successes) {
            all.push(if success { stored(minute) } else { failed(minute) });
            good.extend(success.then(|| at(minute)));
            while let Some(time) = next_to_expire(&subject, &[], &all).map(Snapshot::time) {
                all.retain(|it| it.time() != time);
            }
            let left: Vec<_> = all.iter().filter(|it| it.spec.stored.is_some()).map(Snapshot::time).collect();
            prop_assert_eq!(left, &good[good.len().saturating_sub(2)..]);
        }
    }
}
