//! Volumes that grow by themselves while other things happen (H-127 to H-129).

use serde_json::json;

use super::kubernetes::mebibytes;
use super::story::{Budget, Event, Shape, Story};
use super::world::World;
use crate::storage::self_growth::GROWN_SIZE;
use crate::tests::simulation;

impl World {
    pub fn allow_growth(&mut self) {
        if self.has_etcd() {
            self.edit(&json!({"storage": {"etcd": {"persistence": {"maxSize": "4Gi"}}}}));
        }
    }

    /// Fills three quarters of a derived quota.
    pub fn fill_mostly(&mut self) {
        let is_derived = self.processes.values().any(|it| it.derives_quota);
        let quota = self.quota().filter(|_| self.has_etcd() && is_derived && !self.etcd.has_alarm);
        quota.inspect(|quota| self.write(|data| (data.objects, data.history) = (quota * 3 / 4, 0)));
    }

    /// The MiB to which the manager says that the volumes have grown.
    pub fn grown_size(&self) -> u64 {
        self.api.metadata.annotations.get(GROWN_SIZE).map_or(0, |size| mebibytes(size))
    }
}

fn story(seed: u64, members: i32, events: &[(Event, i64)]) -> Story {
    let events = [&[(Event::AllowGrowth, 10)], events].concat();
    Story { seed, shape: Shape { replicas: 1, members }, budget: Budget::Unlimited, events }
}

fn sizes(world: &World) -> Vec<u64> {
    world.api.claims.iter().map(|claim| mebibytes(&claim.fact.capacity)).collect()
}

#[test]
fn h129_the_quota_follows_before_writes_stop_and_without_a_user() {
    use Event::*;
    for (seed, members) in (0..6).zip([1, 3].into_iter().cycle()) {
        for before in simulation::variants(seed, &[CloseWindow, MistypeFlag, KillManager(2), StaleCaches]) {
            let story = story(
                seed,
                members,
                &[(before, 150), (FillMostly, 300), (FillMostly, 300), (FillMostly, 300)],
            );
            let mut world = World::before(&story);
            for (event, pause) in &story.events {
                world.happens(*event);
                world.pass(*pause);
            }
            assert_eq!((&world.violation, world.quota()), (&None, Some(1280)), "{story:?}");
            assert!(!world.etcd.has_alarm && sizes(&world).iter().all(|size| *size == 4096), "{story:?}");
            assert!(world.reads("raise spec.storage.etcd.persistence.maxSize"), "{story:?}");
        }
    }
}

#[test]
fn h128_the_grown_size_outlasts_other_operations() {
    use Event::*;
    let others =
        [ReplaceMember(0), Members(5), Hibernate, RestoreNewest, Move, DeleteStatefulSets, DeletePvc(2)];
    for (seed, other) in (0..).zip(others) {
        // The other operation begins during the growth, or after it.
        for pause in simulation::variants(seed, &[65, 75, 90, 400]) {
            let story = story(seed, 3, &[(FillMostly, pause), (other, 60)]);
            let world = simulation::run(&story, None, false);
            assert_eq!(world.violation, None, "{story:?}");
            assert!(sizes(&world).iter().all(|size| *size == 2048), "{story:?}: {:?}", sizes(&world));
        }
    }
}
