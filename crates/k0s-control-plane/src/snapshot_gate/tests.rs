//! The Snapshots before a minor upgrade and before a deletion (C-94, C-95).

use api::backup::{SKIP_SNAPSHOT, SKIPPED_SNAPSHOT};
use api::snapshot::{FAILED, Stored};
use jiff::SignedDuration;

use crate::action::Action;
use crate::observed::Original;
use crate::observed::annotations::REPAIR_TO;
use crate::scaling::copy;
use crate::scaling::tests::repair::{created, repairing};
use crate::tests::*;

const OLD: &str = "v1.35.7+k0s.0";
const NEW: &str = "v1.36.3+k0s.0";
const STRATEGIES: [&str; 3] = ["InPlace", "Recreate", "RecreateDeleteFirst"];

fn protected(count: usize, strategy: &str) -> Observed {
    let s3 = json!({"bucket": "b", "secretName": "s3"});
    let backup = json!({"before": ["MinorUpgrade", "Deletion"], "encryptionSecretName": "key", "s3": s3});
    let mut observed =
        with_spec(count, json!({"version": OLD, "updateStrategy": strategy, "backup": backup}));
    shown(&mut observed).control_nodes = (0..count).map(|at| control_node(at, OLD)).collect();
    observed
}

fn upgrading(count: usize, strategy: &str) -> Observed {
    let mut observed = protected(count, strategy);
    edit(&mut observed, json!({"version": NEW}));
    observed
}

fn request(observed: &Observed) -> Option<api::Snapshot> {
    plan(observed).independent.iter().find_map(|effect| match effect {
        Effect::Create(object) if object.types.as_ref()?.kind == "Snapshot" => from_value(json!(object)).ok(),
        _ => None,
    })
}

/// Carries out the request, and ends the Snapshot in this way.
fn take(observed: &mut Observed, succeeds: bool) {
    let mut snapshot = request(observed).expect("no Snapshot is requested");
    snapshot.metadata.creation_timestamp = Some(Time(observed.now));
    if succeeds {
        let ready = json!({"type": "Ready", "status": "True", "reason": "Stored", "message": "", "lastTransitionTime": observed.now});
        snapshot.spec.stored = Some(Stored::default());
        snapshot.status = from_value(json!({"conditions": [ready]})).unwrap();
    } else {
        snapshot.annotations_mut().insert(FAILED.into(), "JobFailed: the bucket is full".into());
    }
    observed.before.snapshots.push(snapshot);
}

#[track_caller]
fn waits(observed: &Observed, reason: &str) {
    let plan = plan(observed);
    assert_eq!((plan.step, plan.effects.len()), (reason, 0), "{}", plan.message);
}

#[test]
fn c94_each_strategy_begins_only_after_a_recent_snapshot() {
    for strategy in STRATEGIES {
        let mut observed = upgrading(3, strategy);
        waits(&observed, "TakingSnapshot");
        take(&mut observed, false);
        waits(&observed, "SnapshotFailed");
        assert_eq!(request(&observed), None);
        observed.now += SignedDuration::from_mins(1);
        take(&mut observed, true);
        let begins = match &plan(&observed).effects[..] {
            [Effect::Act(Action::StartUpdate(0))] => "InPlace",
            [.., Effect::Create(_)] => "Recreate",
            [Effect::Delete { .. }] => "RecreateDeleteFirst",
            other => panic!("{other:?}"),
        };
        assert_eq!((begins, request(&observed)), (strategy, None));
        observed.now += SignedDuration::from_mins(11);
        assert!(request(&observed).is_some() && plan(&observed).effects.is_empty());
    }
}

#[test]
fn c94_no_snapshot_is_taken_for_an_upgrade_that_does_not_begin_or_has_begun() {
    let changes: [fn(&mut Observed); _] = [
        |observed| edit(observed, json!({"version": "v1.35.8"})),
        |observed| edit(observed, json!({"version": OLD})),
        |observed| edit(observed, json!({"version": "v1.37.0"})),
        |observed| {
            Arc::make_mut(&mut observed.object)
                .annotations_mut()
                .insert(SKIP_SNAPSHOT.into(), "v1.36".into());
        },
        |observed| {
            let annotations = Arc::make_mut(&mut observed.object).annotations_mut();
            annotations.insert("k0smotron.io/pause-rollout".into(), "true".into());
        },
        |observed| machine(observed, 0).spec.version = Some(NEW.into()),
    ];
    for (number, change) in changes.iter().enumerate() {
        for strategy in STRATEGIES {
            let mut observed = upgrading(3, strategy);
            change(&mut observed);
            assert!(
                request(&observed).is_none() && !plan(&observed).step.contains("Snapshot"),
                "case {number}"
            );
        }
    }
}

#[test]
fn c94_while_the_store_is_broken_a_lost_controller_is_replaced_with_the_former_version() {
    for strategy in STRATEGIES {
        let mut observed = protected(3, strategy);
        let config = observed.desired.as_ref().unwrap().spec_of(&observed.object.spec, "m1");
        edit(&mut observed, json!({"version": NEW}));
        take(&mut observed, false);
        machine(&mut observed, 2)
            .annotations_mut()
            .insert("cluster.x-k8s.io/remediate-machine".into(), String::new());
        assert!(format!("{:?}", plan(&observed).effects).contains(REPAIR_TO), "{}", plan(&observed).message);
        observed.machines.pop();
        let left = shown(&mut observed);
        left.leases.pop();
        left.control_nodes.pop();
        left.members.as_mut().unwrap().pop();
        let original = copy::original(&observed).unwrap();
        let asking = Box::new(copy::asking_for(&observed, original, config).unwrap());
        observed.original = Some(Ok(Original { machine: original.name().to_owned(), observed: asking }));
        assert_eq!(created(&repairing(observed))[2]["spec"]["version"], OLD);
    }
}

#[test]
fn c94_a_long_drain_does_not_undo_a_rollout_that_deletes_first() {
    let mut observed = upgrading(3, "RecreateDeleteFirst");
    take(&mut observed, true);
    observed.now += SignedDuration::from_hours(2);
    delete_first(&mut observed);
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::SetLeave("m0".into(), true))]);
}

#[test]
fn h163_a_skip_is_used_up_when_a_machine_has_the_new_version() {
    let records =
        |observed: &Observed| format!("{:?}", plan(observed).independent).contains(SKIPPED_SNAPSHOT);
    let annotate = |observed: &mut Observed, key: &str| {
        Arc::make_mut(&mut observed.object).annotations_mut().insert(key.into(), "v1.36".into());
    };
    let mut before = protected(3, "InPlace");
    annotate(&mut before, SKIP_SNAPSHOT);
    let mut after = with_spec(3, json!({"version": NEW}));
    annotate(&mut after, SKIP_SNAPSHOT);
    assert_eq!([&before, &after].map(records), [false, true]);

    let mut again = upgrading(3, "InPlace");
    annotate(&mut again, SKIP_SNAPSHOT);
    annotate(&mut again, SKIPPED_SNAPSHOT);
    waits(&again, "TakingSnapshot");
}

#[test]
fn h160_by_default_only_controllers_that_can_be_backed_up_wait() {
    for (args, is_held) in [(json!(["--enable-worker"]), true), (json!([]), false)] {
        let mut observed = deleted();
        edit(&mut observed, json!({"k0sConfigSpec": {"args": args}}));
        Arc::make_mut(&mut observed.object).spec.backup.as_mut().unwrap().before = None;
        assert_eq!((request(&observed).is_some(), plan(&observed).effects.is_empty()), (is_held, is_held));
    }
}

fn deleted() -> Observed {
    let mut observed = protected(3, "InPlace");
    Arc::make_mut(&mut observed.object).metadata.deletion_timestamp = Some(Time(observed.now));
    observed
}

#[test]
fn c95_the_controllers_go_after_the_snapshot() {
    let mut observed = deleted();
    observed.workers = 1;
    assert_eq!(request(&observed), None, "the workers may stay for days");
    observed.workers = 0;
    waits(&observed, "TakingSnapshot");
    take(&mut observed, false);
    waits(&observed, "SnapshotFailed");
    observed.now += SignedDuration::from_mins(1);
    take(&mut observed, true);
    assert_eq!(plan(&observed).effects.len(), 6);
}

#[test]
fn c95_the_snapshot_of_a_deleted_cluster_begins_before_its_workers_are_gone() {
    let mut observed = protected(3, "InPlace");
    observed.cluster.as_mut().unwrap().metadata.deletion_timestamp = Some(Time(observed.now));
    assert_eq!(request(&observed).unwrap().trigger(), Some("before-deletion"));
}

#[test]
fn c95_a_deletion_that_cannot_take_a_snapshot_ends_and_says_so() {
    let mut observed = deleted();
    observed.before.namespace_ends = true;
    assert_eq!(plan(&observed).effects.len(), 6);
    let mut observed = deleted();
    for at in 0..3 {
        machine(&mut observed, at).metadata.deletion_timestamp = Some(Time(observed.now));
    }
    assert_eq!(plan(&observed).effects.len(), 3);
    Arc::make_mut(&mut observed.object).status = plan(&observed).status;
    observed.machines.clear();
    let last = plan(&observed);
    assert_eq!(last.effects, [Effect::RemoveFinalizer]);
    assert!(last.events.iter().any(|it| it.reason == "DeletedWithoutSnapshot"));
}
