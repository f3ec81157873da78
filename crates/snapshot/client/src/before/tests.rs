use api::snapshot::{FAILED, Stored};
use serde_json::{from_value, json};

use super::*;

const UPGRADE: Occasion = Occasion::K0s(1, 36);

fn at(minute: i64) -> Timestamp {
    "2026-06-01T00:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_mins(minute)
}

/// The cluster `team/shop`, which was created at minute 0.
struct Shop {
    backup: Backup,
    annotations: BTreeMap<String, String>,
    facts: Facts,
}

impl Shop {
    fn new() -> Self {
        let backup =
            Backup { before: Some(vec![Before::MinorUpgrade, Before::Deletion]), ..Backup::default() };
        Self { backup, annotations: BTreeMap::new(), facts: Facts::default() }
    }

    fn by_default() -> Self {
        Self { backup: Backup::default(), ..Self::new() }
    }

    fn at(&self, minute: i64) -> Gate<'_> {
        let Self { backup, annotations, facts } = self;
        let (created, now) = (Some(at(0)), at(minute));
        Gate {
            namespace: "team",
            cluster: "shop",
            backup: Some(backup),
            is_covered: true,
            annotations,
            created,
            conditions: &[],
            facts,
            now,
        }
    }

    fn wait(&self, occasion: Occasion, minute: i64) -> Option<Wait> {
        let gate = self.at(minute);
        if occasion == Occasion::Deletion { gate.deletion() } else { gate.upgrade(occasion, RECENT) }
    }

    fn requests(&mut self, occasion: Occasion, minute: i64) -> &mut Snapshot {
        let mut snapshot: Snapshot =
            from_value(json!(self.wait(occasion, minute).unwrap().request.unwrap())).unwrap();
        snapshot.metadata.creation_timestamp = Some(at(minute).into());
        self.facts.snapshots.push(snapshot);
        self.facts.snapshots.last_mut().unwrap()
    }
}

fn store(snapshot: &mut Snapshot, minute: i64) {
    let ready = json!({"type": "Ready", "status": "True", "reason": "Stored", "message": "", "lastTransitionTime": at(minute)});
    snapshot.spec.stored = Some(Stored::default());
    snapshot.status = from_value(json!({"conditions": [ready]})).unwrap();
}

fn fail(snapshot: &mut Snapshot) {
    snapshot.annotations_mut().insert(FAILED.into(), "JobFailed: the bucket is full".into());
}

#[test]
fn s_9_one_snapshot_is_requested_and_awaited() {
    let mut shop = Shop::new();
    let snapshot = shop.requests(UPGRADE, 5);
    assert_eq!(snapshot.name_any(), "shop-before-v1-36-20260601-0005");
    assert_eq!((snapshot.trigger(), snapshot.owner_references()), (Some("before-v1.36"), &[][..]));
    let wait = shop.wait(UPGRADE, 50).unwrap();
    assert_eq!((wait.request, wait.has_failed), (None, false));
    store(&mut shop.facts.snapshots[0], 55);
    assert_eq!(shop.wait(UPGRADE, 56), None, "a slow Snapshot counts from its end");
}

#[test]
fn s_9_a_snapshot_counts_only_for_its_occasion_its_cluster_and_its_time() {
    let mut shop = Shop::new();
    store(shop.requests(UPGRADE, 5), 6);
    assert_eq!(shop.wait(UPGRADE, 15), None);
    for (occasion, minute) in
        [(UPGRADE, 16), (Occasion::K0s(1, 37), 7), (Occasion::Etcd(1, 36), 7), (Occasion::Deletion, 7)]
    {
        assert!(shop.wait(occasion, minute).unwrap().request.is_some(), "{occasion}");
    }
    assert!(Gate { created: Some(at(6)), ..shop.at(7) }.upgrade(UPGRADE, RECENT).is_some());
    store(&mut shop.facts.snapshots[0], 500);
    assert!(shop.wait(UPGRADE, 500).is_some(), "it was applied from the bucket just now");
}

#[test]
fn s_9_failures_are_reported_and_retried_at_growing_intervals() {
    let mut shop = Shop::new();
    for (minute, next) in [(5, 6), (6, 8), (8, 18), (18, 28)] {
        fail(shop.requests(UPGRADE, minute));
        let wait = shop.wait(UPGRADE, minute).unwrap();
        assert_eq!((wait.request, wait.again, wait.has_failed), (None, Some(at(next)), true));
        assert!(wait.message.contains("the bucket is full") && wait.message.ends_with("skip-snapshot=v1.36"));
    }
    assert!(!shop.wait(UPGRADE, 1000).unwrap().has_failed, "that attempt was taken back");
    shop.requests(UPGRADE, 28);
    assert!(shop.wait(UPGRADE, 29).unwrap().has_failed, "the reason stays during a retry");
}

#[test]
fn s_9_the_annotation_skips_one_occasion_and_the_list_chooses_the_kinds() {
    let all = [UPGRADE, Occasion::K0s(1, 37), Occasion::Etcd(3, 7), Occasion::Deletion];
    let waits = |shop: &Shop| all.map(|occasion| shop.wait(occasion, 1).is_some());
    let mut shop = Shop::new();
    for (value, expected) in [
        ("v1.36", [false, true, true, true]),
        ("etcd-3.7", [true, true, false, true]),
        ("deletion", [true, true, true, false]),
        ("true", [true; 4]),
    ] {
        shop.annotations.insert(SKIP_SNAPSHOT.into(), value.into());
        assert_eq!(waits(&shop), expected, "{value}");
    }
    shop.backup.before = Some(vec![Before::Deletion]);
    assert_eq!(waits(&shop), [false, false, false, true]);
    shop.backup.before = Some(Vec::new());
    assert_eq!(waits(&shop), [false; 4]);
}

#[test]
fn s_11_a_deletion_waits_neither_in_a_namespace_that_ends_nor_in_a_move() {
    let mut shop = Shop::new();
    shop.facts.namespace_ends = true;
    assert_eq!(shop.at(1).deletion(), None);
    let mut shop = Shop::new();
    shop.annotations.insert(ANNOTATION_DELETE_FOR_MOVE.into(), String::new());
    assert_eq!(shop.at(1).deletion(), None);
    let mut shop = Shop::new();
    store(shop.requests(Occasion::Deletion, 1), 2);
    assert_eq!(shop.at(1000).deletion(), None, "a slow deletion needs no second Snapshot");
}

#[test]
fn s_9_without_the_crd_nothing_goes_on_and_nothing_is_requested() {
    let mut shop = Shop::new();
    shop.facts.unavailable = Some("The CRD is missing".into());
    let wait = shop.wait(UPGRADE, 1).unwrap();
    assert!(wait.has_failed && wait.request.is_none() && wait.message.contains("The CRD is missing"));
}

#[test]
fn h160_by_default_both_wait_unless_the_cluster_is_disposable_or_cannot_be_backed_up() {
    for (mut shop, is_set) in [(Shop::by_default(), false), (Shop::new(), true)] {
        let waits = |gate: Gate<'_>| [gate.upgrade(UPGRADE, RECENT).is_some(), gate.deletion().is_some()];
        assert_eq!(waits(shop.at(1)), [true; 2]);
        assert_eq!(waits(Gate { is_covered: false, ..shop.at(1) }), [is_set; 2]);
        shop.facts.is_refused = true;
        assert_eq!(waits(shop.at(1)), [true, is_set]);
        shop.facts = Facts { is_disposable: true, ..Facts::default() };
        assert_eq!(waits(shop.at(1)), [is_set; 2]);
    }
}

#[test]
fn h160_only_a_deletion_that_waits_by_default_gives_up() {
    for (shop, is_set) in [(Shop::by_default as fn() -> Shop, false), (Shop::new, true)] {
        let mut broken_store = shop();
        for minute in [1, 2, 4] {
            fail(broken_store.requests(Occasion::Deletion, minute));
            fail(broken_store.requests(UPGRADE, minute));
        }
        for minute in [4, 1000] {
            assert_eq!(broken_store.at(minute).deletion().is_some(), is_set);
            assert!(broken_store.at(minute).lacking_at_deletion().is_some());
            assert!(broken_store.wait(UPGRADE, minute).is_some());
        }

        let mut slow = shop();
        slow.requests(Occasion::Deletion, 1);
        assert_eq!(slow.at(60).deletion().unwrap().again, (!is_set).then(|| at(81)));
        assert_eq!(slow.at(81).deletion().is_some(), is_set);
        fail(&mut slow.facts.snapshots[0]);
        assert_eq!(slow.at(11).deletion().is_some(), is_set);
    }
    let late = Shop::by_default().at(5000).deletion();
    assert!(late.unwrap().request.is_some(), "the manager was away, or the workers took days");
}

#[test]
fn h163_a_skip_is_valid_once() {
    for (occasion, values) in [
        (UPGRADE, ["v1.36", "v1.36-2", "v1.36-3"]),
        (Occasion::Etcd(3, 7), ["etcd-3.7", "etcd-3.7-2", "etcd-3.7-3"]),
    ] {
        let mut shop = Shop::by_default();
        for value in values {
            assert!(shop.wait(occasion, 1).unwrap().message.ends_with(&format!("={value}")), "{value}");
            shop.annotations.insert(SKIP_SNAPSHOT.into(), value.into());
            assert_eq!(shop.wait(occasion, 1), None);
            assert_eq!(shop.at(1).used_skip(Some((1, 35)), Some((3, 6))), None);
            assert_eq!(shop.at(1).used_skip(Some((1, 36)), Some((3, 7))), Some(value));
            shop.annotations.insert(SKIPPED_SNAPSHOT.into(), value.into());
            assert_eq!(shop.at(1).used_skip(Some((1, 36)), Some((3, 7))), None);
        }
    }
}

#[test]
fn p_56_a_protected_control_plane_has_its_snapshots_although_its_cluster_has_a_time_to_live() {
    let hosted =
        |metadata| from_value::<api::HostedCluster>(json!({"metadata": metadata, "spec": {}})).unwrap();
    assert!(hosted(json!({"annotations": {"k0smotron.io/disposable": "true"}})).is_disposable(true));
    assert!(!hosted(json!({})).is_disposable(true));
    for (label, is_disposable) in [("true", false), ("false", true)] {
        let metadata = json!({"labels": {"k0smotron.io/deletion-protection": label}});
        let object = json!({"metadata": metadata, "spec": {"k0sConfigSpec": {}, "machineTemplate": {}}});
        assert_eq!(from_value::<api::K0sControlPlane>(object).unwrap().is_disposable(true), is_disposable);
    }
}
