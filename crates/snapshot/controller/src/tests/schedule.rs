use std::collections::BTreeSet;

use reconcile::{Effect, Requeue};
use snapshot_client::{backup_ready, request};

use super::*;
use crate::gauges;
use crate::schedule::{Observed, due, plan};

fn observed(snapshots: Vec<Snapshot>, minute: i64) -> Observed {
    Observed { subject: subject(), snapshots, now: at(minute) }
}

#[test]
fn the_first_snapshot_is_taken_at_once_whatever_a_former_cluster_has_left() {
    let first = Effect::create(request("team", "shop-20260601-0002", "shop", SCHEDULED));
    assert_eq!(plan(&observed(vec![stored(-1)], 2)).effects, [first]);
}

#[test]
fn clusters_with_one_schedule_are_spread_over_five_minutes() {
    let of = |number: i32| Subject { cluster: number.to_string(), ..subject() };
    let times = (0..50).map(|it| due(&Observed { subject: of(it), ..observed(vec![stored(2)], 3) }).unwrap());
    let times: BTreeSet<_> = times.collect();
    assert!(times.len() > 40 && times.iter().all(|it| at(60) < *it && *it <= at(65)), "{times:?}");
}

#[test]
fn s_5_one_snapshot_makes_up_for_a_missed_day() {
    assert_eq!(plan(&observed(vec![stored(2)], 1450)).effects.len(), 1);
    assert_eq!(due(&observed(vec![stored(2), pending(1450)], 2000)), None);
    let after = plan(&observed(vec![stored(2), stored(1450)], 1451));
    assert!(
        after.effects.is_empty() && matches!(after.requeue, Requeue::In(time) if time.as_secs() > 49 * 60)
    );
}

#[test]
fn failures_are_retried_with_growing_pauses() {
    let after = |failures| due(&observed((1..=failures).map(failed).collect(), 5)).unwrap();
    assert_eq!([1, 2, 3, 4].map(after), [2, 7, 33, 34].map(at));
}

#[test]
fn s_5_nothing_is_scheduled_unless_the_cluster_serves() {
    fn add(cluster: &mut HostedCluster, type_: &str) {
        cluster.status.as_mut().unwrap().conditions.push(from_value(condition(type_)).unwrap());
    }
    let changes: [fn(&mut HostedCluster); _] = [
        |it| it.spec.hibernate = Some(true),
        |it| add(it, "Restoring"),
        |it| add(it, "Paused"),
        |it| it.status = None,
        |it| it.spec.backup.as_mut().unwrap().schedule = Some(String::new()),
        |it| it.spec.storage = from_value(json!({"type": "nats"})).unwrap(),
    ];
    for change in changes {
        let mut cluster = cluster();
        change(&mut cluster);
        assert_eq!(
            due(&Observed { subject: Subject::of(&cluster), ..observed(Vec::new(), 1) }),
            None,
            "{cluster:?}"
        );
    }
}

#[test]
fn a_backup_is_due_even_if_it_never_succeeded_but_not_in_hibernation() {
    let mut cluster = cluster();
    assert_eq!([None, Some(at(61))].map(|last| gauges::due(&cluster, last)), [Some(at(60)), Some(at(120))]);
    cluster.spec.hibernate = Some(true);
    assert_eq!(gauges::due(&cluster, None), None);
}

#[test]
fn s_2_backup_ready_follows_the_latest_finished_snapshot() {
    let says = |cluster: &HostedCluster, all: Result<&[Snapshot], &str>| {
        backup_ready(cluster, None, all).map(|it| format!("{:?}/{}: {}", it.status, it.reason, it.message))
    };
    let mut cluster = cluster();
    for (all, expected) in [
        (vec![stored(-1), pending(1)], "Unknown/NoSnapshotYet"),
        (
            vec![failed(1), stored(2), pending(3)],
            "True/BackedUp: Snapshot s2 was taken at 2026-06-01T00:02:00Z",
        ),
        (vec![stored(1), failed(2), pending(3)], "False/JobFailed: Snapshot s2 failed: the bucket is full"),
    ] {
        assert!(says(&cluster, Ok(&all)).unwrap().starts_with(expected), "{expected}");
    }
    assert_eq!(says(&cluster, Err("no CRD")).unwrap(), "False/SnapshotsUnavailable: no CRD");
    cluster.spec.storage = from_value(json!({"type": "kine"})).unwrap();
    assert!(!says(&cluster, Ok(&[])).unwrap().starts_with("False/UnsupportedStorage"));
    cluster.metadata.annotations = Some([(api::records::DATA_VOLUME.into(), "emptyDir".into())].into());
    assert!(says(&cluster, Ok(&[])).unwrap().starts_with("False/UnsupportedStorage"));
    cluster.spec.backup = None;
    assert_eq!(says(&cluster, Ok(&[])), None);
}

#[test]
fn backup_ready_counts_the_snapshots_that_came_along_in_a_move() {
    let is_backed_up = |cluster: &HostedCluster, data_id: &str| {
        let all = [stored(-2), failed(-1)];
        backup_ready(cluster, Some(data_id), Ok(all.as_slice())).unwrap().message.contains("s-2 was taken")
    };
    let mut moved = cluster();
    assert!(is_backed_up(&moved, "d"));
    assert!(!is_backed_up(&moved, "another"));
    moved.spec.backup.as_mut().unwrap().s3.bucket = "untried".into();
    assert!(!is_backed_up(&moved, "d"));
}

#[test]
fn a_snapshot_from_the_future_does_not_make_one_due_every_minute() {
    let mut misdated = stored(9000);
    misdated.metadata.creation_timestamp = stored(2).metadata.creation_timestamp;
    assert!(due(&observed(vec![stored(65), misdated], 66)).unwrap() > at(120));
}

#[test]
fn changed_settings_are_tried_at_once_and_only_once() {
    let changed =
        |all| Observed { subject: Subject { untried_since: Some(at(9)), ..subject() }, ..observed(all, 10) };
    let trial = Effect::create(request("team", "shop-20260601-0010", "shop", api::snapshot::SETTINGS));
    assert_eq!(plan(&changed(vec![stored(2)])).effects, [trial]);
    assert_eq!(plan(&changed(vec![stored(2), stored(9)])).effects, []);
}

#[test]
fn h160_without_a_schedule_there_is_a_snapshot_each_day() {
    for (zone, midnight) in [(None, 1440), (Some("Europe/Oslo"), 1320), (Some("CEST"), 1440)] {
        let mut subject = subject();
        let backup = subject.backup.as_mut().unwrap();
        (backup.schedule, backup.time_zone) = (None, zone.map(str::to_owned));
        let after = |all| due(&Observed { subject: subject.clone(), ..observed(all, 3) }).unwrap();
        assert_eq!(after(Vec::new()), at(3));
        assert!((at(midnight)..=at(midnight + 5)).contains(&after(vec![stored(2)])), "{zone:?}");
    }
}
