//! The simulation's rules for StatefulSets and PVCs, beside the real kube-controller-manager. Both get the same events, and
//! must come to rest in the same state after each.

#[path = "../../../src/tests/simulation/controller_manager.rs"]
mod controller_manager;
mod real;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use controller_manager::{Move, Replica, protects_claim, sync};
use futures::future::try_join_all;
use real::{Caches, Set};

use crate::world::World;

/// Only a difference that lasts this long counts, because the controllers may be slow.
const TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Clone, Copy, Debug)]
enum Event {
    Scale(i32),
    /// Whether admission refuses new pods.
    Refuse(bool),
    /// The pod gets a node, and becomes Ready.
    Start(i32),
    Ready(i32, bool),
    Delete(i32),
    /// The pod is gone.
    End(i32),
    DeleteClaim(i32),
    /// Whether another finalizer holds the PVC, which prolongs the moment between the end of its pod and its own.
    HoldClaim(i32, bool),
}

/// Each has a name, the values of `is_ordered` to try, and its events.
fn stories() -> [(&'static str, &'static [bool], Vec<Event>); 6] {
    use Event::{Delete, DeleteClaim, End, HoldClaim, Ready, Refuse, Scale, Start};
    let running = |pods: i32, then: &[Event]| -> Vec<Event> {
        std::iter::once(Scale(pods)).chain((0..pods).map(Start)).chain(then.iter().copied()).collect()
    };
    let claim = DeleteClaim(0);
    [
        (
            "missing",
            &[true, false],
            running(2, &[Delete(0), End(1), End(0), Start(0), Ready(0, false), Scale(1)]),
        ),
        (
            "unready",
            &[true, false],
            running(3, &[Ready(1, false), Ready(2, false), Scale(1), Ready(1, true), End(2)]),
        ),
        ("refused", &[true, false], running(2, &[Refuse(true), End(0), Scale(1), Refuse(false), Start(0)])),
        ("surplus", &[true], running(3, &[Ready(1, false), Scale(0), End(2), End(1)])),
        ("held", &[false], running(2, &[HoldClaim(0, true), claim, End(0), Scale(1), HoldClaim(0, false)])),
        (
            "claims",
            &[true],
            vec![Scale(1), claim, Start(0), Ready(0, false), claim, Delete(0), End(0), Scale(0), claim],
        ),
    ]
}

#[derive(Debug, Default, PartialEq, Eq)]
struct State {
    pods: Vec<Replica>,
    /// By ordinal: whether the PVC is Terminating.
    claims: BTreeMap<i32, bool>,
}

#[derive(Default)]
struct Model {
    state: State,
    is_ordered: bool,
    replicas: i32,
    refuses: bool,
    held_claim: Option<i32>,
}

impl Model {
    fn change(&mut self, ordinal: i32, change: impl FnMut(&mut Replica)) {
        self.state.pods.iter_mut().filter(|pod| pod.ordinal == ordinal).for_each(change);
    }

    fn apply(&mut self, event: Event) {
        match event {
            Event::Scale(replicas) => self.replicas = replicas,
            Event::Refuse(refuses) => self.refuses = refuses,
            Event::Start(ordinal) => {
                self.change(ordinal, |pod| (pod.is_scheduled, pod.is_ready) = (true, true));
            }
            Event::Ready(ordinal, is_ready) => self.change(ordinal, |pod| pod.is_ready = is_ready),
            Event::Delete(ordinal) => {
                self.change(ordinal, |pod| pod.is_terminating = true);
                // Without a node, the API server waits for no kubelet.
                self.state.pods.retain(|pod| pod.is_scheduled || !pod.is_terminating);
            }
            Event::End(ordinal) => self.state.pods.retain(|pod| pod.ordinal != ordinal),
            Event::DeleteClaim(ordinal) => _ = self.state.claims.insert(ordinal, true),
            Event::HoldClaim(ordinal, holds) => self.held_claim = holds.then_some(ordinal),
        }
    }

    /// Runs both controllers once. Returns whether a pod was created or deleted.
    fn step(&mut self) -> bool {
        let before = self.state.pods.clone();
        self.state.claims.retain(|ordinal, is_deleted| {
            !*is_deleted || protects_claim(*ordinal, &before) || self.held_claim == Some(*ordinal)
        });
        // `sync` has no move for this: a Pending pod gets its missing PVC again.
        for pod in before.iter().filter(|pod| !pod.is_scheduled && pod.ordinal < self.replicas) {
            self.state.claims.entry(pod.ordinal).or_default();
        }
        for next in sync(self.replicas, self.is_ordered, &before) {
            match next {
                Move::Create(ordinal) => {
                    if *self.state.claims.entry(ordinal).or_default() || self.refuses {
                        break;
                    }
                    self.state.pods.push(Replica {
                        ordinal,
                        is_scheduled: false,
                        is_ready: false,
                        is_terminating: false,
                    });
                }
                Move::Delete(ordinal) => self.apply(Event::Delete(ordinal)),
            }
        }
        self.state.pods.sort_by_key(|pod| pod.ordinal);
        self.state.pods != before
    }
}

#[tokio::test]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_the_simulated_controller_manager_acts_like_the_real_one() -> Result<()> {
    // Other tests would see the Node, and share the rate limit of the StatefulSet controller.
    let world = World::alone().await?;
    let mut caches = Caches::watch(&world).await?;
    let mut all = Vec::new();
    for (name, policies, events) in stories() {
        for &is_ordered in policies {
            let model = Model { is_ordered, ..Model::default() };
            all.push((Set::create(&world, name, is_ordered).await?, model, events.clone()));
        }
    }
    // The stories advance together, so that they share each wait for the caches.
    let mut index = 0;
    while !all.is_empty() {
        for (set, model, events) in &mut all {
            set.apply(events[index]).await?;
            model.apply(events[index]);
            while model.step() {}
        }
        caches.catch_up().await?;
        try_join_all(all.iter().map(|(set, model, events)| agree(set, &model.state, &events[..=index])))
            .await?;
        index += 1;
        all.retain(|(.., events)| index < events.len());
    }
    Ok(())
}

async fn agree(set: &Set<'_>, simulated: &State, events: &[Event]) -> Result<()> {
    let began = Instant::now();
    loop {
        set.sync().await?;
        let real = set.state().await?;
        if real == *simulated {
            return Ok(());
        }
        ensure!(
            began.elapsed() < TIMEOUT,
            "{} after {events:?}:\nreal:      {real:?}\nsimulated: {simulated:?}",
            set.name
        );
    }
}
