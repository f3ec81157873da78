//! sqlite on an emptyDir, whose pod stays until `persist` has moved the database (H-153, H-154).

use api::defaults::FIXED_VOLUME_SIZE;
use api::records::{CLUSTER_UID, KEEPS_POD};
use reconcile::Effect;
use serde_json::json;

use super::bugs::Bug;
use super::kubernetes::bind;
use super::story::{Budget, Dice, Event, Shape, Story};
use super::world::{TICK, World};
use crate::tests::simulation;

pub const SHAPE: Shape = Shape { replicas: 1, members: -1 };
const POD: &str = "kmc-one-0";

/// Such a cluster has no Snapshots, so its stories lack them.
pub fn story(seed: u64) -> Story {
    use Event::*;
    let changes = [
        Restart,
        PatchUpgrade,
        MinorUpgrade,
        NewAddress,
        Reconfigure,
        Memory(1024),
        RotateKeys,
        LeaveOutPersistence,
    ];
    let mistakes =
        [MistypeFlag, MistypeImage, SkipMinorVersion, InvalidSpec, TakeBack, Hibernate, Wake, LoseCa];
    let faults = [
        KillManager(1),
        KillManager(2),
        StaleCaches,
        NodeDown(0),
        NodesUp,
        DeletePod(0),
        DeletePodUnobserved,
    ];
    let (mut dice, themes) = (Dice(seed), [&changes[..], &changes, &mistakes, &faults, &[Persist]]);
    let events = (0..dice.pick(&[4, 6, 9])).map(|_| {
        let theme = dice.pick(&themes);
        (dice.pick(theme), dice.pick(&[0, 5, 10, 35, 150]))
    });
    Story { seed, shape: SHAPE, budget: Budget::Unlimited, events: events.collect() }
}

impl World {
    /// What the admission policy does to the pods of the StatefulSet controller.
    pub fn refuses_a_successor(&self) -> bool {
        self.api.metadata.labels.contains_key(KEEPS_POD) && self.bug != Some(Bug::AdmitsAnySuccessor)
    }

    pub fn delete_pod_unobserved(&mut self) {
        self.delete_pod(POD);
        for _ in 0..20 {
            self.api.now = self.after(TICK);
            self.run_kubernetes();
        }
    }

    /// The steps of the command, between which the manager runs. It does nothing where the command refuses.
    pub fn persist(&mut self) {
        let is_on_empty_dir =
            self.api.control_plane.as_ref().is_some_and(|it| it.fact.claim_templates().is_empty());
        if !is_on_empty_dir
            || !self.api.metadata.labels.contains_key(KEEPS_POD)
            || self.reads("UpgradeBlocked")
        {
            return;
        }
        if let Some(pod) = self.api.pods.first().filter(|it| !it.deleting).cloned() {
            if !self.runs(&pod) {
                return;
            }
            let spec = json!({"resources": {"requests": {"storage": FIXED_VOLUME_SIZE}}});
            bind(&mut self.create_claim(format!("kmc-one-{POD}"), &spec).fact);
            self.pass(2 * TICK);
            self.api.claims[0].labels.insert(CLUSTER_UID.to_owned(), self.api.metadata.uid.clone());
            self.changed();
            self.pass(TICK);
            // kine has been stopped since the copy, so the copy is the database as it is now.
            let copy = self.volumes.remove(&pod.uid);
            self.volumes.extend(copy.map(|it| (self.api.claims[0].uid.clone(), it)));
        } else if self.api.claims.is_empty() {
            return;
        }
        // Its record of the last good image goes too, so from now on a correction names the image.
        self.user.image = Some("mirror.test/k0s");
        // A reconcile has waited for the API of the stopped kine, and writes only after the deletion.
        let (observed, late) = self.plan(false);
        self.delete_set("kmc-one");
        for effect in late.all_effects().filter(|it| matches!(it, Effect::Apply(_)) && !late.disruptive) {
            self.carry_out(effect, &observed);
        }
        self.require(self.api.control_plane.is_none(), "a late write brings the emptyDir back");
    }

    /// Invariant 10. A database that still exists reaches a PVC by the command alone, and then the waiting changes finish.
    pub fn leave_the_empty_dir(&mut self) {
        self.bring_back_ca();
        self.manager.life = None;
        for event in [Event::NodesUp, Event::Wake, Event::TakeBack] {
            self.happens(event);
        }
        self.pass(300);
        if self.voters().all(|it| self.volume_of(it).is_none()) {
            let stays_down = self.eventually(|it| it.api.pods.is_empty() && it.reads("DataMissing"));
            return self.require(stays_down, "a lost database is not reported");
        }
        self.happens(Event::Persist);
        self.settle();
        self.require(self.safety().has_durable_data && self.serves(), "the database does not reach its PVC");
    }
}

#[test]
fn h153_h154_a_database_on_an_empty_dir_is_kept_or_moved_and_never_replaced() {
    for story in (0..40).map(story) {
        assert!(simulation::violation(&story, None).is_none(), "{}", simulation::explain(story, true));
    }
    let unobserved = Story { events: vec![(Event::DeletePodUnobserved, 0)], ..story(0) };
    assert_eq!(simulation::violation(&unobserved, None), None);
    let found = simulation::violation(&unobserved, Some(Bug::AdmitsAnySuccessor));
    assert_eq!(found.as_deref(), Some("a second database is created"));
}
