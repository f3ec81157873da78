//! Switches of `spec.podSecurity` while other things happen (H-131).

use serde_json::json;

use super::story::{Budget, Event, Shape, Story};
use super::world::World;
use crate::resources::restricted;
use crate::tests::simulation;

impl World {
    pub fn restrict(&mut self, is_restricted: bool) {
        self.api.operator.unpacked_k0s_image = Some("shared.test/k0s".to_owned());
        self.edit(&json!({"podSecurity": is_restricted.then_some("Restricted")}));
    }

    /// Whether all pods have a template of that level.
    fn runs_with(&self, is_restricted: bool) -> bool {
        let is_current = |revision: &str| self.api.sets().any(|set| set.fact.update_revision == revision);
        self.api.sets().all(|set| restricted::is_in(set) == is_restricted)
            && self.pods().all(|pod| is_current(&pod.fact.revision))
    }
}

/// This draws nothing, so that the stories of the other seeds stay as they are.
pub fn add_to(seed: u64, events: &mut Vec<(Event, i64)>) {
    if seed % 23 == 7 {
        let place = usize::try_from(seed / 23 % 4).unwrap();
        events.insert(place, (Event::Restrict(true), 10));
        events.insert(place + 2, (Event::Restrict(seed.is_multiple_of(2)), 35));
        events.insert(0, (Event::MinorUpgrade, 300));
    }
}

fn story(seed: u64, (replicas, members): (i32, i32), events: &[(Event, i64)]) -> Story {
    let events = [&[(Event::MinorUpgrade, 400)], events].concat();
    Story { seed, shape: Shape { replicas, members }, budget: Budget::Unlimited, events }
}

#[test]
fn h131_a_switch_and_the_way_back_finish_beside_other_operations() {
    use Event::*;
    for (seed, other) in
        (0..).zip([KillManager(2), StaleCaches, Hibernate, RestoreNewest, DeletePod(0), Move])
    {
        for shape in simulation::variants(seed, &[(1, 0), (1, 1), (3, 3)]) {
            let events = [(Restrict(true), 15), (other, 400), (Restrict(false), 15), (other, 60)];
            for (length, is_restricted) in [(2, true), (4, false)] {
                let story = story(seed, shape, &events[..length]);
                let world = simulation::run(&story, None, false);
                assert_eq!(world.violation, None, "{story:?}");
                assert!(
                    world.runs_with(is_restricted) && world.serves(),
                    "{story:?}: {}",
                    world.describe_pods()
                );
            }
        }
    }
}

#[test]
fn h134_the_only_replica_keeps_serving_while_its_restricted_successor_crashes() {
    let mut world = World::before(&story(0, (1, 3), &[]));
    world.happens(Event::MinorUpgrade);
    world.pass(400);
    let serving = world.api.pods[0].uid.clone();
    world.happens(Event::Restrict(true));
    world.happens(Event::MistypeFlag);
    world.pass(900);
    assert_eq!((&world.violation, &world.api.pods[0].uid), (&None, &serving));
    assert!(world.serves() && world.reads("unknown flag"), "{}", world.describe_pods());
}
