//! The manager: it decides on its caches and again on live reads, and may crash between two writes.

use k0s::Liveness;

use super::invariants::Broken;
use super::planted_bugs::Bug;
use super::shown::time;
use super::world::{Machine, Object, World};
use crate::{Attempt, Facts, JoinRecord, Remediation, Step, decide};

#[derive(Default)]
pub struct Manager {
    pub bug: Option<Bug>,
    /// What caches show that are behind.
    pub stale: Option<Facts>,
    /// The manager crashes in its next step, after so many writes.
    pub crash: Option<u8>,
    /// The manager has just started, and has not seen any lease change.
    pub started: bool,
    /// The members that it has ever asked to leave. Only a planted bug looks at them.
    pub asked: Vec<String>,
}

impl Manager {
    fn decide(&self, mut facts: Facts) -> Step {
        if self.started {
            for lease in facts.workload.iter_mut().flat_map(|shown| &mut shown.leases) {
                lease.liveness = Liveness::Unknown;
            }
        }
        match self.bug {
            Some(bug) => bug.decide(facts, self),
            None => decide(&facts),
        }
    }

    /// Reconciles until there is nothing to do, and returns the last decision.
    pub fn reconcile(&mut self, world: &mut World) -> Result<Step, Broken> {
        for _ in 0..30 {
            let live = world.facts();
            let informed =
                live.workload.is_some() && !self.started && self.stale.is_none() && !world.deleting;
            let mut step = self.decide(live);
            if let Some(stale) = &self.stale
                && !self.bug.is_some_and(Bug::sees_current_machines)
            {
                let cached = self.decide(Facts { now: time(world.now), ..stale.clone() });
                if cached != step && !self.bug.is_some_and(|bug| bug.trusts_caches(&cached)) {
                    return Ok(cached);
                }
                step = cached;
            }
            if matches!(step, Step::Wait(_) | Step::Settled) {
                self.started = false;
                if informed && step == Step::Settled {
                    world.hides_no_member()?;
                }
                return if informed { world.has_no_unsafe_request().map(|()| step) } else { Ok(step) };
            }
            world.allows(&step)?;
            let crash = self.crash.take();
            self.carry_out(world, &step, crash.unwrap_or(u8::MAX));
            self.started |= crash.is_some();
            if crash.is_some() || self.stale.is_some() || world.gone {
                return Ok(step);
            }
        }
        Err(Broken::Progress)
    }

    fn carry_out(&mut self, world: &mut World, step: &Step, writes: u8) {
        let now = world.now;
        if let Step::AskToLeave(name) = step {
            self.asked.push(name.clone());
        }
        match step {
            _ if writes == 0 => {}
            Step::Create(name) => {
                let name = name.clone().unwrap_or_else(|| world.new_name());
                world.creating = Some((name.clone(), world.generation));
                match writes {
                    1 => {}
                    2 => world.parts.push(name),
                    _ => {
                        world.parts.retain(|part| *part != name);
                        world.add(name, JoinRecord::None);
                    }
                }
            }
            Step::AbandonCreation(name) => {
                world.parts.retain(|part| part != name);
                world.creating.take_if(|_| writes > 1);
            }
            Step::EndCreation | Step::EndRemediation if self.bug == Some(Bug::RemediationRecordStays) => {
                world.creating = None;
            }
            Step::EndCreation => (world.creating, world.remediation) = (None, None),
            Step::EndRemediation => world.remediation = None,
            Step::ReleaseInitLock => world.init_lock = None,
            Step::RecordJoining(name) => {
                machine(world, name, |it| it.record = JoinRecord::Joining(time(now)));
            }
            Step::RecordJoined(name) => {
                world.initialized = true;
                machine(world, name, |it| it.record = JoinRecord::Joined(time(now)));
            }
            Step::RecordLeft(name) => machine(world, name, |it| it.record = JoinRecord::Left),
            Step::RevokeToken(name) => {
                world.node(name).into_iter().for_each(|node| node.join.attempt = Attempt::Revoked);
            }
            Step::RemoveStray(peer) => world.nodes[usize::try_from(peer.id).unwrap()].remove_from_etcd(),
            Step::RecordDangling(name) => world.dangling.push(name.clone()),
            Step::ClearDangling => (world.dangling, world.retry_join) = (Vec::new(), false),
            Step::RecordUnhealthy(name) => machine(world, name, |it| it.unhealthy_since = Some(now)),
            Step::RecordHealthy(name) => machine(world, name, |it| it.unhealthy_since = None),
            Step::RecordVersion(name) | Step::RecordDownload(name) => {
                let version = world.node(name).and_then(|node| node.control_node).unwrap();
                machine(world, name, |it| it.version = version);
            }
            Step::Delete(name) | Step::Replace(name) => machine(world, name, |it| it.deleted = Some(now)),
            Step::Remediate(name, retries) => {
                world.remediation = Some(Remediation { at: time(now), retries: *retries });
                machine(world, name, |it| it.deleted = (writes > 1).then_some(now));
            }
            Step::StartUpdate(attempt) => {
                world.now += 1;
                world.plan = (writes > 1).then(|| world.new_plan(true, *attempt));
            }
            Step::CancelUpdate => world.plan = None,
            Step::AskToLeave(name) | Step::RemoveMember(name) => object(world, name, |it| it.leave = true),
            Step::WithdrawLeave(name, _) => object(world, name, |it| it.leave = false),
            Step::CleanUp(name) | Step::Forget(name) => {
                if let Some(node) = world.node(name) {
                    node.object = None;
                    node.renewed.take_if(|_| writes > 1);
                    node.control_node.take_if(|_| writes > 2);
                }
                machine(world, name, |it| it.hook = writes <= 3);
            }
            Step::Release(name) => machine(world, name, |it| it.hook = false),
            Step::DeleteAll => {
                for machine in
                    world.nodes.iter_mut().filter_map(|node| node.machine.as_mut()).take(writes.into())
                {
                    (machine.deleted, machine.hook) = (Some(now), false);
                }
            }
            Step::RemoveFinalizer => world.gone = true,
            Step::Settled
            | Step::Wait(_)
            | Step::Restart(..)
            | Step::RestartByLogin(_)
            | Step::SignalLeave(_)
            | Step::DeleteControlNode(_)
            | Step::DeleteLease(_) => {
                unreachable!("{step:?}")
            }
        }
    }
}

fn machine(world: &mut World, name: &str, change: impl FnOnce(&mut Machine)) {
    world.node(name).and_then(|node| node.machine.as_mut()).map(change);
}

fn object(world: &mut World, name: &str, change: impl FnOnce(&mut Object)) {
    world.node(name).and_then(|node| node.object.as_mut()).map(change);
}
