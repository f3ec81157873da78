//! Unless `spec.backup.before` is empty, no minor upgrade and no deletion begins without its Snapshot (H-121, H-122).

use api::Snapshot;
use api::backup::{Before, SKIP_SNAPSHOT, SKIPPED_SNAPSHOT};
use api::snapshot::{KEEP, SCHEDULED, TRIGGER};
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use reconcile::Effect;
use serde_json::{from_value, json};

use super::bugs::Bug;
use super::story::{Budget, Dice, Event, Shape, Story};
use super::survivor::Fate;
use super::world::{TICK, World};
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::resources::etcd::minor;
use crate::resources::template::ENDPOINT;
use crate::tests::simulation;

/// Turns it on in half of the stories in which it matters. These dice are its own, so the other events stay as they are.
pub fn add_to(seed: u64, events: &mut Vec<(Event, i64)>) {
    let mut dice = Dice(!seed);
    let upgrade = events.iter().position(|(it, _)| matches!(it, Event::MinorUpgrade | Event::EtcdUpgrade));
    let Some(at) = upgrade.or((seed % 16 == 15).then_some(events.len())) else { return };
    if dice.pick(&[true, false]) {
        let outage = dice.pick(&[None, Some(90), Some(900)]).map(Event::BucketOutage);
        events.splice(at..at, [Event::SnapshotsBefore].into_iter().chain(outage).map(|event| (event, 0)));
    }
}

impl World {
    /// Stories with an even seed leave the list to its default.
    pub fn ask_for_snapshots_before(&mut self) {
        let list = (self.seed % 2 == 1).then_some(["MinorUpgrade", "Deletion"]);
        self.edit(&json!({"backup": {"before": list}}));
    }

    fn asks_for_snapshots_before(&self) -> bool {
        self.api.spec.backup.as_ref().is_some_and(|it| it.may_wait_for(Before::Deletion))
    }

    /// By default a deletion goes on after failures, and if the database has no pod.
    fn may_give_up(&self) -> bool {
        let mut all = self.api.restore.snapshots.values();
        self.api.spec.backup.as_ref().is_some_and(|it| it.before.is_none())
            && (all.any(|it| it.name_any().contains("-before-deletion-") && it.failure().is_some())
                || self.database().0.is_some_and(|set| set.fact.replicas == 0))
    }

    pub fn create_snapshot(&mut self, request: &DynamicObject) -> bool {
        let is_new = self.request_snapshot(&request.name_any());
        self.api
            .restore
            .snapshots
            .get_mut(&request.name_any())
            .unwrap()
            .labels_mut()
            .clone_from(request.labels());
        is_new
    }

    pub fn report_ready(&self, snapshot: &mut Snapshot) {
        let ready = json!({"type": "Ready", "status": "True", "reason": "Stored", "message": "", "lastTransitionTime": self.api.now});
        snapshot.status = from_value(json!({"conditions": [ready]})).unwrap();
    }

    /// The versions in the Snapshots with this part of a name that were stored within so many seconds.
    fn saved(&self, part: &str, seconds: i64) -> Vec<(u32, u32)> {
        let all = self.api.restore.snapshots.values().filter(|it| it.name_any().contains(part));
        let recent = all.filter(|it| {
            it.status
                .as_ref()
                .is_some_and(|it| it.conditions[0].last_transition_time.0 >= self.after(-seconds))
        });
        recent.filter_map(|it| minor(&format!("k0s:{}", it.spec.stored.as_ref()?.version))).collect()
    }

    /// The invariant, for an effect that is about to be carried out.
    pub fn check_snapshot_before(&mut self, effect: &Effect<Action>, observed: &Observed) {
        let [skip, used] =
            [SKIP_SNAPSHOT, SKIPPED_SNAPSHOT].map(|key| self.api.metadata.annotations.get(key));
        let is_asked = self.asks_for_snapshots_before()
            && observed.followed.is_current()
            && self.api.data_phase() == DataPhase::Serving
            && (skip.is_none() || skip == used);
        match effect {
            Effect::Apply(object) if is_asked => {
                let to = object.data["spec"]["template"]["spec"]["containers"][0]["image"]
                    .as_str()
                    .and_then(minor);
                let live = self.api.sets().find(|set| set.name == object.name_any());
                let Some(from) =
                    live.and_then(|set| minor(&set.fact.image()?)).filter(|from| Some(*from) < to)
                else {
                    return;
                };
                let saved = self.saved("-before-", 600);
                let is_saved =
                    if object.name_any() == "kmc-one" { saved.contains(&from) } else { !saved.is_empty() };
                self.require(is_saved, "a minor upgrade begins without a recent Snapshot");
            }
            Effect::Delete { uid, .. } if is_asked && self.api.deleting && !self.may_give_up() => {
                let ends_database = self.database().0.is_some_and(|set| set.uid == *uid && !set.deleting);
                let is_saved = !self.saved("-before-deletion-", 3600).is_empty();
                self.require(!ends_database || is_saved, "a deletion ends the database without a Snapshot");
            }
            _ => {}
        }
    }

    /// Sets the annotation that a condition offers.
    pub fn skip_snapshot(&mut self) {
        let offer =
            |text: &str| Some(text.split_once(&format!("{SKIP_SNAPSHOT}="))?.1.split(';').next()?.to_owned());
        let value = self.api.status.conditions.iter().find_map(|it| offer(&it.message));
        self.annotate(SKIP_SNAPSHOT, &value.unwrap());
    }

    /// The user of a deleted cluster gives its Snapshot an hour.
    pub fn await_last_snapshot(&mut self) {
        let says = |world: &Self, text| {
            world.api.status.conditions.iter().any(|it| it.type_ == "Deleting" && it.reason.contains(text))
        };
        let deadline = self.after(3600);
        let is_asked = self.asks_for_snapshots_before();
        self.pass(if is_asked { 60 } else { 0 });
        while says(self, "Snapshot") && self.api.now < deadline && self.violation.is_none() {
            self.pass(TICK);
        }
        if says(self, "SnapshotFailed") {
            self.skip_snapshot();
        }
    }
}

const SHAPES: [(i32, i32); 3] = [(1, 0), (1, 1), (3, 3)];

fn after(shape: (i32, i32), bug: Option<Bug>, events: &[(Event, i64)]) -> World {
    let shape = Shape { replicas: shape.0, members: shape.1 };
    let mut world = World::before(&Story { seed: 1, shape, budget: Budget::Unlimited, events: Vec::new() });
    world.bug = bug;
    world.happens(Event::SnapshotsBefore);
    for (event, pause) in events {
        world.happens(*event);
        world.pass(*pause);
    }
    world
}

#[track_caller]
fn check(world: &World, version: &str, snapshots: usize) {
    assert_eq!(world.violation, None);
    let runs = world.api.pods.iter().all(|pod| pod.fact.image.contains(version));
    assert!(runs && world.serves(), "{}; {}", world.describe_pods(), world.manager.step);
    assert_eq!(world.saved("-before-", 1 << 30).len(), snapshots);
}

#[test]
fn h121_a_minor_upgrade_takes_one_snapshot_without_a_warning_and_a_patch_takes_none() {
    for shape in SHAPES {
        let world = after(shape, None, &[(Event::PatchUpgrade, 600), (Event::MinorUpgrade, 3600)]);
        check(&world, "v1.36", 1);
        assert_eq!((world.saved("-before-v1-36-", 3600), world.warnings.len()), (vec![(1, 35)], 0));
    }
    let world = after((3, 3), None, &[(Event::EtcdUpgrade, 3600)]);
    check(&world, "v1.35", 1);
    assert_eq!((world.saved("-before-etcd-3-8-", 3600).len(), world.unfinished()), (1, Vec::new()));
}

#[test]
fn h121_with_a_broken_store_the_cluster_is_repaired_and_waits_for_the_store_or_the_annotation() {
    use Event::*;
    let events = [(BucketOutage(3000), 0), (MinorUpgrade, 200), (DeletePod(0), 200), (ReplaceMember(2), 900)];
    let mut world = after((3, 3), None, &events);
    check(&world, "v1.35", 0);
    assert!(world.reads("SnapshotFailed") && world.reads("the bucket refuses"));
    assert!(
        world.unfinished().iter().all(|it| ["upgrade", "snapshot"].contains(it)),
        "{:?}",
        world.unfinished()
    );
    let mut impatient = world.clone();
    impatient.skip_snapshot();
    impatient.pass(600);
    check(&impatient, "v1.36", 0);
    world.pass(3600);
    check(&world, "v1.36", 1);
}

#[test]
fn h121_an_upgrade_that_is_repeated_right_after_a_restore_takes_a_new_snapshot() {
    let mut world = after((1, 1), None, &[(Event::MinorUpgrade, TICK)]);
    world.upgrade("v1.36", "v1.35");
    world.pass(60);
    world.happens(Event::RestoreNewest);
    world.pass(300);
    check(&world, "v1.35", 1);
    world.happens(Event::MinorUpgrade);
    world.pass(600);
    check(&world, "v1.36", 2);
}

#[test]
fn h121_an_upgrade_that_was_taken_back_takes_a_new_snapshot_later() {
    let mut world = after((1, 1), None, &[(Event::MinorUpgrade, TICK)]);
    world.upgrade("v1.36", "v1.35");
    world.pass(1800);
    check(&world, "v1.35", 1);
    world.happens(Event::MinorUpgrade);
    world.pass(600);
    check(&world, "v1.36", 2);
}

#[test]
fn h121_no_snapshot_is_taken_until_the_cluster_is_awake_and_the_window_opens() {
    use Event::*;
    for shape in SHAPES {
        check(&after(shape, None, &[(Hibernate, 600), (MinorUpgrade, 1800), (Wake, 1800)]), "v1.36", 1);
    }
    let mut world = after((1, 1), None, &[(CloseWindow, 0), (MinorUpgrade, 1800), (DeletePod(0), 300)]);
    check(&world, "v1.35", 0);
    assert!(world.reads("OutsideWindow"));
    let opening = world.after(1800).strftime("%M %H * * *").to_string();
    world.edit(&json!({"rollout": {"window": {"schedule": opening, "durationMinutes": 2}}}));
    world.pass(1700);
    check(&world, "v1.35", 1);
    world.pass(600);
    check(&world, "v1.36", 1);
}

#[test]
fn h121_the_snapshot_waits_for_a_member_that_is_down_but_not_for_the_window_if_the_address_is_lost() {
    use Event::*;
    let mut world = after((1, 3), None, &[(NodeDown(2), 60), (MinorUpgrade, 1800)]);
    check(&world, "v1.35", 0);
    world.happens(NodesUp);
    world.pass(900);
    check(&world, "v1.36", 1);

    let mut world = after((1, 1), None, &[(CloseWindow, 0), (MinorUpgrade, 600)]);
    world.api.control_plane.as_mut().unwrap().annotations.insert(ENDPOINT.into(), "former".into());
    world.changed();
    world.pass(600);
    check(&world, "v1.36", 1);
}

#[test]
fn h122_a_deletion_leaves_a_snapshot_unless_the_hibernation_has_or_the_user_gives_it_up() {
    for shape in SHAPES {
        for (event, snapshots, is_skipped) in [
            (Event::Reconfigure, 1, false),
            (Event::BucketOutage(900), 1, false),
            (Event::BucketOutage(9000), 0, true),
            (Event::Hibernate, 0, false),
        ] {
            let mut world = after(shape, None, &[(event, 300)]);
            world.delete_cluster();
            assert_eq!(world.violation, None, "{event:?}");
            let annotations = &world.api.metadata.annotations;
            let found =
                (world.saved("-before-deletion-", 1 << 30).len(), annotations.contains_key(SKIP_SNAPSHOT));
            assert_eq!(found, (snapshots, is_skipped), "{event:?}");
        }
    }
}

#[test]
fn h160_by_default_a_deletion_leaves_a_snapshot_and_ends_by_itself_without_one() {
    for shape in SHAPES {
        for (event, snapshots) in [(Event::BucketOutage(330), 1), (Event::BucketOutage(9000), 0)] {
            let mut world = after(shape, None, &[(event, 300)]);
            world.edit(&json!({"backup": {"before": null}}));
            world.delete_cluster();
            assert_eq!(world.violation, None, "{event:?}");
            assert_eq!(world.saved("-before-deletion-", 1 << 30).len(), snapshots, "{event:?}");
            assert!(!world.api.metadata.annotations.contains_key(SKIP_SNAPSHOT));
        }
    }
}

#[test]
fn h163_a_skip_does_not_count_for_the_same_upgrade_after_a_restore() {
    let mut world = after((1, 0), None, &[]);
    world.annotate(SKIP_SNAPSHOT, "v1.36");
    world.happens(Event::MinorUpgrade);
    world.pass(600);
    check(&world, "v1.36", 0);
    world.upgrade("v1.36", "v1.35");
    world.happens(Event::RestoreFirst);
    world.pass(900);
    check(&world, "v1.35", 0);
    world.happens(Event::MinorUpgrade);
    world.pass(600);
    check(&world, "v1.36", 1);
}

#[test]
fn h164_the_snapshots_from_before_a_recovery_are_kept() {
    let mut world = after((1, 3), None, &[]);
    for snapshot in world.api.restore.snapshots.values_mut() {
        snapshot.labels_mut().insert(TRIGGER.into(), SCHEDULED.into());
    }
    let kept = |world: &World| {
        world.api.restore.snapshots.values().filter(|it| it.annotations().contains_key(KEEP)).count()
    };
    world.pass(60);
    assert_eq!(kept(&world), 0);
    world.happens(Event::LoseQuorum(2, Fate::Destroyed));
    world.pass(3600);
    assert_eq!((&world.violation, world.survival.recoveries, kept(&world)), (&None, 1, 1));
}

#[test]
fn a_manager_that_takes_no_snapshot_before_is_found() {
    let bug = Some(Bug::TakesNoSnapshotBefore);
    let upgraded = after((1, 1), bug, &[(Event::MinorUpgrade, 600)]);
    assert!(upgraded.violation.unwrap().contains("without a recent Snapshot"));
    let mut deleted = after((1, 1), bug, &[]);
    deleted.delete_cluster();
    assert!(deleted.violation.unwrap().contains("without a Snapshot"));
}

/// Few of the first seeds have such a story. With `K0SMOTRON_SEED`, the search begins there.
#[test]
fn stories_with_snapshots_before_keep_the_invariants() {
    let stories = (simulation::setting("K0SMOTRON_SEED").unwrap_or_default()..).map(Story::of);
    for story in stories.filter(|it| it.events.contains(&(Event::SnapshotsBefore, 0))).take(10) {
        assert!(simulation::violation(&story, None).is_none(), "{}", simulation::explain(story, false));
    }
}
