//! Nodes with local volumes that are drained and replaced while other things happen (H-155).

use std::collections::BTreeMap;

use super::kubernetes::NODES;
use super::story::{Budget, Event, Shape, Story};
use super::world::World;
use crate::nodes::only_copy;
use crate::observed::Observed;
use crate::observed::facts::{NodeFact, Object, PodFact};
use crate::tests::simulation;

#[derive(Clone, Default)]
pub struct Drains {
    /// The volumes are on the disks of their nodes.
    are_local: bool,
    /// The cordoned node.
    pub node: Option<i32>,
    /// The nodes of the volumes, by the uids of their PVCs.
    homes: BTreeMap<String, i32>,
    pub finished: u32,
}

/// This draws nothing, so that the stories of the other seeds stay as they are.
pub fn add_to(seed: u64, members: i32, events: &mut Vec<(Event, i64)>) {
    if seed % 6 == 2 && members == 1 && !simulation::REGRESSIONS.contains(&seed) {
        let pause = [10, 35, 60, 150][usize::try_from(seed / 24 % 4).unwrap()];
        events.insert(usize::try_from(seed / 6 % 4).unwrap(), (Event::Drain, pause));
    }
}

impl World {
    /// Cordons the node of the first member.
    pub fn drain(&mut self) {
        self.drains.are_local = true;
        self.changed();
        // The volumes have been local all along, so the manager has had time to notice.
        self.pass(10);
        self.drains.node = self.api.etcd_pods.first().and_then(|pod| self.processes[&pod.uid].node);
        self.changed();
    }

    pub fn uncordon(&mut self) {
        if self.drains.node.take().is_some() {
            self.changed();
        }
    }

    /// The only node on which a pod with a PVC can run. A new volume avoids the cordoned one.
    pub fn home_of(&mut self, pod: &Object<PodFact>) -> i32 {
        let usual = pod.ordinal().unwrap() % NODES;
        let Some(claim) = self.claim_of(&pod.name).cloned() else { return usual };
        let avoids = claim.fact.phase == "Pending" && self.drains.node == Some(usual);
        *self.drains.homes.entry(claim.uid).or_insert((usual + i32::from(avoids)) % NODES)
    }

    pub fn read_local_data(&self, observed: &mut Observed) {
        let node = |node: i32| Object {
            name: node.to_string(),
            fact: NodeFact {
                schedulable: self.drains.node != Some(node),
                ready: !self.dead_nodes.contains_key(&node),
                ..NodeFact::default()
            },
            ..Object::default()
        };
        let nodes: Vec<_> = (0..NODES).map(node).collect();
        let local =
            only_copy::claims(observed).filter(|_| self.drains.are_local).filter_map(|(pod, claim)| {
                let tie = ("metadata.name".to_owned(), self.drains.homes.get(&claim.uid)?.to_string());
                Some((pod.to_owned(), only_copy::local_data(&tie, &nodes)?))
            });
        observed.placement.local_data = local.collect();
    }

    /// Evicts what the budgets allow, and replaces the node once it is empty. The user gives up when no pod could protect the data.
    pub fn run_drain(&mut self) {
        let Some(node) = self.drains.node else { return };
        let has_data_there = |pod: &str| {
            self.voters().any(|it| it.name == pod)
                && self.claim_of(pod).is_some_and(|it| self.drains.homes.get(&it.uid) == Some(&node))
        };
        let there: Vec<_> = self.pods().filter(|pod| self.processes[&pod.uid].node == Some(node)).collect();
        let is_exposed = self.voters().any(|it| {
            has_data_there(&it.name) && there.iter().all(|pod| pod.name != it.name || pod.deleting)
        });
        let is_stopping =
            self.api.spec.hibernates() || self.user.restore.is_some() || self.api.etcd.is_none();
        let is_damaged =
            self.api.claims.iter().any(|it| it.deleting && has_data_there(&it.name["etcd-data-".len()..]));
        if is_exposed || is_stopping || is_damaged || self.api.spec.etcd_replicas() > 1 {
            return self.uncordon();
        }
        if there.is_empty() {
            self.drains.finished += 1;
            return self.uncordon();
        }
        let budget = self.applied.get(&("PodDisruptionBudget".to_owned(), "kmc-one-etcd".to_owned()));
        let ready =
            self.api.etcd_pods.iter().filter(|pod| pod.fact.ready_since.is_some() && !pod.deleting).count();
        let is_refused = budget.is_some_and(|it| {
            it["spec"]["maxUnavailable"] == 0
                || it["spec"]["minAvailable"].as_u64() >= u64::try_from(ready).ok()
        });
        let spared =
            budget.and_then(|it| it["spec"]["selector"]["matchExpressions"][0]["values"][0].as_str());
        let is_covered = |pod: &Object<PodFact>| pod.stem() == "kmc-one-etcd" && spared != Some(&pod.name);
        let evicted: Vec<_> = there.iter().filter(|pod| !(is_refused && is_covered(pod))).collect();
        let costs_data = self.voters().count() < 3 && evicted.iter().any(|pod| has_data_there(&pod.name));
        let uids: Vec<_> = evicted.iter().map(|pod| pod.uid.clone()).collect();
        self.require(!costs_data, "a drain evicts a member that etcd cannot spare");
        for uid in uids {
            self.delete(&uid);
        }
    }
}

#[test]
fn h155_each_drain_ends_by_itself_and_no_write_is_lost() {
    use Event::*;
    let others =
        [Snapshot, EtcdMemory(96), CloseWindow, KillManager(2), StaleCaches, PatchUpgrade, GrowVolumes];
    for (seed, other) in (0..).zip(others) {
        // The next drain begins during the move, while etcd shrinks again, or afterwards.
        for pause in simulation::variants(seed, &[0, 30, 300]) {
            let shape = Shape { replicas: 1, members: 1 };
            let mut world =
                World::before(&Story { seed, shape, budget: Budget::Unlimited, events: Vec::new() });
            for round in 1..=3 {
                world.happens(Drain);
                world.happens(other);
                for _ in 0..200 {
                    world.pass(if world.drains.node.is_some() { 5 } else { 0 });
                }
                assert_eq!((&world.violation, world.drains.finished), (&None, round), "{other:?} {pause}");
                world.pass(pause);
            }
            world.settle();
            assert_eq!((&world.violation, world.voters().count()), (&None, 1), "{other:?} {pause}");
            assert!(world.safety().has_durable_data && world.serves(), "{other:?} {pause}");
        }
    }
}
