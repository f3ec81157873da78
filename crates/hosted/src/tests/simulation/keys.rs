//! Rotations with lists that lack objects, and with copies of the data that are old (H-102).

use super::bugs::Bug;
use super::story::{Budget, Event, Shape, Story};
use super::survivor::Fate;
use super::world::World;
use crate::resources::keyring::KEYS;

/// Enough for two rollouts and a rewrite.
const ROTATION_SECONDS: i64 = 900;

impl World {
    /// Invariant 9.
    pub fn check_keyring(&mut self) {
        let Some(ring) = &self.keyring else { return };
        let volumes = self.api.claims.iter().filter_map(|claim| self.volumes.get(&claim.uid));
        let reads = volumes.flat_map(|it| &it.data.keys).all(|key| ring.fact().names.contains(key));
        self.require(reads, "a volume needs a dropped key");
    }

    fn rotate(&mut self) {
        self.happens(Event::RotateKeys);
        for _ in 0..6 {
            self.pass(ROTATION_SECONDS / 6);
            // No rollout begins while a member is down, but a pod that is deleted gets the new keys.
            let fingerprint = self.keyring.as_ref().unwrap().fact().fingerprint();
            if !self.dead_nodes.is_empty()
                && self.api.pods.iter().any(|pod| pod.annotation(KEYS) != Some(&fingerprint))
            {
                self.happens(Event::DeletePod(0));
            }
        }
        assert_eq!(self.violation, None);
        let ring = self.keyring.as_ref().unwrap().fact();
        assert_eq!((Some(ring.generation), ring.rewritten), (self.api.spec.key_generation(), true));
    }
}

fn encrypted(bug: Option<Bug>) -> World {
    let shape = Shape { replicas: 1, members: 3 };
    let mut world = World::before(&Story { seed: 1, shape, budget: Budget::Unlimited, events: Vec::new() });
    world.rotate();
    world.bug = bug;
    world
}

#[test]
fn h102_secrets_that_the_lists_lack_stay_readable() {
    let mut world = encrypted(Some(Bug::SkipsTheRewrite));
    for _ in 0..3 {
        world.rotate();
    }
    assert!(world.serves() && world.data().unwrap().keys.len() == 4);
}

#[test]
fn h102_a_member_that_has_missed_two_rotations_can_be_the_survivor() {
    let mut world = encrypted(None);
    let first = world.keyring.as_ref().unwrap().fact().writer().to_owned();
    world.happens(Event::NodeDown(2));
    world.rotate();
    world.rotate();
    assert!(world.volumes.values().any(|volume| volume.data.keys.contains(&first)));
    world.happens(Event::LoseQuorum(2, Fate::Destroyed));
    world.happens(Event::NodesUp);
    world.settle();
    assert_eq!((&world.violation, world.serves(), world.unfinished()), (&None, true, Vec::new()));
}

#[test]
fn h102_a_snapshot_brings_back_the_keys_that_a_user_has_removed() {
    for (bug, violation) in [(None, false), (Some(Bug::RestoresNoKeys), true)] {
        let mut world = encrypted(bug);
        world.happens(Event::Snapshot);
        world.pass(120);
        world.rotate();
        world.put_keyring(|ring, _| {
            let mut ring = ring.unwrap();
            ring.drop_former();
            ring
        });
        world.changed();
        world.pass(ROTATION_SECONDS);
        world.happens(Event::RestoreNewest);
        world.settle();
        assert_eq!(world.violation.is_some(), violation, "{:?}", world.violation);
        assert!(world.violation.is_none_or(|it| it.contains("key")));
    }
}
