//! Restores of a Snapshot.

use crate::encryption::tests as security;
use api::backup::REINITIALIZE;
use api::records::CLUSTER_ID;
use api::records::founder::RESTORES_FROM;
use api::snapshot::{Database, Stored};
use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK as HOOK;
use snapshot_client::JobState;
use snapshot_format::{Cause, Failure, Report};
use snapshot_jobs::Outcome;
use workload::keys::{self, Purpose};

use super::stored::{self, Action, Phase, RECORD, RestoreRecord};
use crate::observed::patch;
use crate::tests::*;
use crate::{action, restore};

/// A control plane with so many controllers names Snapshot s. One without any is new.
fn asking(controllers: usize) -> Observed {
    let mut observed = with_controllers(controllers);
    edit(&mut observed, json!({"restore": {"snapshot": "s"}}));
    let stored = Stored { version: "v1.36.3+k0s.0".into(), ..Stored::default() };
    let snapshot = json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot", "metadata": {"name": "s"},
        "spec": {"clusterName": "c", "stored": stored},
    });
    observed.restore.named = Some(from_value(snapshot).unwrap());
    if controllers == 0 {
        observed.restore.lacks_keys = true;
        observed.keys.action = Some(keys::Action::GenerateCas(Purpose::ALL.into()));
    } else {
        observed.cluster.as_mut().unwrap().annotations_mut().insert(CLUSTER_ID.into(), "id".into());
    }
    observed
}

fn annotate(observed: &mut Observed, key: &str, value: &str) {
    Arc::make_mut(&mut observed.object).annotations_mut().insert(key.into(), value.into());
}

fn restoring(observed: &Observed) -> (String, String) {
    let found = plan(observed).conditions.into_iter().find(|it| it.type_ == "Restoring").unwrap();
    (found.reason, found.message)
}

fn confirm(observed: &mut Observed) {
    let (_, message) = restoring(observed);
    annotate(observed, REINITIALIZE, message.rsplit_once('=').unwrap().1);
}

/// Stores the record until that stays the same, and returns the actions on the way.
fn advance(observed: &mut Observed) -> Vec<Action> {
    let (plan, before) = (plan(observed), observed.restore.record.clone());
    let mut actions = Vec::new();
    for effect in plan.effects.iter().chain(&plan.independent) {
        match effect {
            Effect::Patch { patch, .. }
                if let Some(text) = patch["metadata"]["annotations"][RECORD].as_str() =>
            {
                annotate(observed, RECORD, text);
            }
            Effect::Act(action::Action::Restore(action)) => actions.push(*action),
            _ => {}
        }
    }
    observed.restore.record = RestoreRecord::of(&observed.object).unwrap();
    if observed.restore.record != before {
        actions.extend(advance(observed));
    }
    actions
}

fn job(observed: &Observed, outcome: Outcome) -> JobState {
    JobState { uid: "j".into(), created: observed.now, outcome }
}

fn copy(observed: &mut Observed, outcome: Outcome) {
    assert_eq!(advance(observed), [Action::StartCopy]);
    observed.restore.copy = Some(job(observed, outcome));
    assert_eq!(advance(observed), [Action::RemoveCopyJob]);
    observed.restore.copy = None;
}

fn checked() -> Observed {
    let mut observed = asking(3);
    confirm(&mut observed);
    copy(&mut observed, Outcome::Done(Report::default()));
    observed
}

fn delete(observed: &mut Observed, count: usize) {
    for at in 0..count {
        machine(observed, at).metadata.deletion_timestamp = Some(Time(observed.now));
    }
}

fn founding() -> Observed {
    let mut observed = checked();
    observed.machines.clear();
    assert_eq!(advance(&mut observed), [Action::HandOver]);
    observed
}

#[test]
fn i31_backup_and_an_unconfirmed_restore_change_nothing() {
    let mut observed = asking(3);
    edit(
        &mut observed,
        json!({"backup": {"encryptionSecretName": "k", "s3": {"bucket": "b", "secretName": "s"}}}),
    );
    annotate(&mut observed, REINITIALIZE, "true");
    assert_eq!(advance(&mut observed), []);
    assert_eq!(
        (plan(&observed).step, plan(&observed).requeue),
        ("Settled", plan(&with_controllers(3)).requeue)
    );
    assert_eq!(restoring(&observed).0, "ConfirmationNeeded");
}

#[test]
fn i31_a_new_cluster_never_starts_empty_and_gets_its_keys_after_the_check() {
    let mut observed = asking(0);
    let named = observed.restore.named.take();
    assert_eq!((&*restoring(&observed).0, plan(&observed).effects.len()), ("WaitingForSnapshot", 0));
    (observed.restore.named, observed.restore.has_original) = (named, true);
    assert_eq!((&*restoring(&observed).0, plan(&observed).effects.len()), ("ConfirmationNeeded", 0));
    observed.restore.has_original = false;
    copy(&mut observed, Outcome::Done(Report::default()));
    assert_eq!(advance(&mut observed), [Action::RestoreKeys]);
    (observed.restore.lacks_keys, observed.keys.action) = (false, None);
    assert_eq!(advance(&mut observed), [Action::HandOver]);
}

#[test]
fn a_snapshot_that_does_not_fit_is_refused_before_it_is_confirmed() {
    for (stored, text) in [
        (Stored { version: "v1.37.0+k0s.0".into(), ..Stored::default() }, "spec.version"),
        (Stored { storage: Database::Sqlite, ..Stored::default() }, "sqlite"),
        (Stored { etcd_prefix: Some("c".into()), ..Stored::default() }, "hosted"),
    ] {
        let mut observed = asking(3);
        observed.restore.named.as_mut().unwrap().spec.stored = Some(stored);
        let (reason, message) = restoring(&observed);
        assert!(reason == "Refused" && message.contains(text), "{message}");
    }
}

#[test]
fn i31_a_failed_check_releases_no_machine_and_is_repeated() {
    let mut observed = asking(3);
    confirm(&mut observed);
    delete(&mut observed, 3);
    observed.workload = Reach::No("down".into());
    copy(&mut observed, Outcome::Failed(Failure::new(Cause::Damaged, "a bit has flipped")));
    assert!(advance(&mut observed).is_empty() && plan(&observed).effects.is_empty());
    assert!(restoring(&observed).1.contains("a bit has flipped"));
    observed.now += jiff::SignedDuration::from_mins(2);
    assert_eq!(advance(&mut observed), [Action::StartCopy]);
}

#[test]
fn i31_machines_are_released_only_when_all_are_deleted_and_a_new_one_can_follow() {
    let mut observed = checked();
    delete(&mut observed, 2);
    assert!(plan(&observed).effects.is_empty() && restoring(&observed).1.contains("kubectl delete machines"));
    delete(&mut observed, 3);
    assert!(plan(&Observed { template: Err("no template".into()), ..observed.clone() }).effects.is_empty());
    let mut cancelled = observed.clone();
    annotate(&mut cancelled, REINITIALIZE, "");
    advance(&mut cancelled);
    assert!(cancelled.restore.record.run_in(Phase::Discarding).is_some());

    advance(&mut observed);
    annotate(&mut observed, REINITIALIZE, "");
    let releases = observed.machines.iter().map(|it| patch::annotate(&it.object, &json!({HOOK: null})));
    assert_eq!((plan(&observed).effects, plan(&observed).disruptive), (releases.collect(), true));
}

#[test]
fn i31_only_the_first_controller_restores_and_only_once() {
    let mut observed = founding();
    let restores = |observed: &Observed| {
        resources::of_machine(observed, &observed.facts(), "m").unwrap()[2]
            .annotations()
            .contains_key(RESTORES_FROM)
    };
    assert!(restores(&observed));
    assert_eq!(json!(plan(&observed).status)["initialization"]["controlPlaneInitialized"], true);
    observed.machines = with_controllers(1).machines;
    assert!(!restores(&observed));
    assert_eq!(advance(&mut observed), [Action::Tidy, Action::StartDiscard]);

    observed.restore.discard = Some(job(&observed, Outcome::Failed(Failure::new(Cause::AccessDenied, "no"))));
    assert!(plan(&observed).events.iter().any(|it| it.reason == "TemporaryCopyLeft"));
    assert_eq!(advance(&mut observed), [Action::RemoveRemains]);

    (observed.machines, observed.workload) = (Vec::new(), Reach::No("down".into()));
    assert_eq!((&*restoring(&observed).0, plan(&observed).step), ("Restored", "AllControllersLost"));
    confirm(&mut observed);
    assert_eq!(advance(&mut observed), [Action::StartCopy]);
}

#[test]
fn a_former_controller_at_the_endpoint_is_not_taken_for_the_founder() {
    let mut observed = founding();
    observed.machines = with_controllers(1).machines;
    machine(&mut observed, 0).annotations_mut().remove(JOINED_AT);
    restore::hide_strangers(&mut observed);
    shown(&mut observed).members.as_mut().unwrap().remove(0);
    restore::hide_strangers(&mut observed);
    assert!(plan(&observed).message.contains("stop k0s on the former hosts"));
}

#[test]
fn a_restore_whose_founder_fails_can_start_over() {
    let mut observed = founding();
    confirm(&mut observed);
    assert_eq!(advance(&mut observed), [Action::StartDiscard]);
    observed.restore.discard = Some(job(&observed, Outcome::Done(Report::default())));
    assert_eq!(advance(&mut observed), [Action::RemoveRemains, Action::StartCopy]);
}

#[test]
fn a_short_outage_of_the_sts_leaves_no_copy_and_a_long_one_ends_the_restore() {
    let mut observed = founding();
    confirm(&mut observed);
    (observed.restore.inaccessible, observed.restore.lacks_session) = (Some("no answer".into()), true);
    assert!(advance(&mut observed).is_empty());
    let mut answered = observed.clone();
    (answered.restore.inaccessible, answered.restore.lacks_session) = (None, false);
    assert_eq!(advance(&mut answered), [Action::StartDiscard]);
    observed.now += jiff::SignedDuration::from_mins(2);
    assert!(plan(&observed).events.iter().any(|it| it.reason == "TemporaryCopyLeft"));
    assert_eq!(advance(&mut observed), [Action::RemoveRemains]);
}

#[test]
fn lost_controllers_name_the_newest_snapshot() {
    let mut observed = asking(3);
    (observed.restore.newest, observed.workload) = (observed.restore.named.clone(), Reach::No("down".into()));
    for step in ["ConnectionDown", "AllControllersLost"] {
        let plan = plan(&observed);
        assert!(plan.step == step && plan.message.contains("restore c -n ns --from s"), "{}", plan.message);
        observed.machines.clear();
    }
}

#[test]
fn a_damaged_record_does_not_revive_an_old_confirmation() {
    for text in ["{", r#"{"run":{"snapshot":"../s","id":"a"}}"#] {
        let mut observed = founding();
        annotate(&mut observed, RECORD, text);
        observed.restore =
            stored::Facts { named: observed.restore.named, ..stored::Facts::of(&observed.object) };
        assert_eq!(restoring(&observed).0, "Refused");
    }
}

fn seal(observed: &mut Observed) {
    observed.restore.sealed =
        Some(pki::KeyringFact { names: vec!["sealed".into()], ..pki::KeyringFact::default() });
}

#[test]
fn the_keyring_gets_the_sealed_keys_while_no_machine_exists_even_if_it_was_lost() {
    for is_lost in [false, true] {
        let (mut observed, running) = (checked(), security::encrypted(3, "old", json!({})));
        edit(&mut observed, security::generation(1));
        (observed.machines, observed.keyring.secret) =
            (running.machines, running.keyring.secret.filter(|_| !is_lost));
        seal(&mut observed);
        delete(&mut observed, 3);
        assert!(
            advance(&mut observed).is_empty() && observed.restore.record.run_in(Phase::Releasing).is_some()
        );
        observed.machines.clear();
        assert_eq!(advance(&mut observed), [Action::RestoreKeyring]);
        security::set_ring(&mut observed, "old,sealed");
        assert_eq!(advance(&mut observed), [Action::HandOver]);
    }
}

#[test]
fn a_new_cluster_needs_the_field_for_an_encrypted_snapshot_and_generates_no_key() {
    let mut observed = asking(0);
    seal(&mut observed);
    assert!(advance(&mut observed).is_empty() && restoring(&observed).1.contains("keyGeneration: 1"));
    edit(&mut observed, security::generation(1));
    copy(&mut observed, Outcome::Done(Report::default()));
    (observed.restore.lacks_keys, observed.keys.action) = (false, None);
    assert_eq!(advance(&mut observed), [Action::RestoreKeyring]);
}

#[test]
fn a_restore_warns_about_the_users_own_keys_before_anything_is_deleted() {
    for mut observed in [asking(3), checked()] {
        let (_, usual) = restoring(&observed);
        edit(&mut observed, security::own_flag());
        assert!(restoring(&observed).1.strip_suffix(&usual).unwrap().contains("encryption-provider-config"));
    }
}
