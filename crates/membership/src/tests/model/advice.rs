//! A user who does what the conditions say, if it is true, and nothing else.

use super::world::{Host, Node, World};
use crate::{Cause, Members, Role, Step};

pub fn follow_advice(world: &mut World, step: &Step) {
    if !world.dangling.is_empty() {
        // The condition about etcd says so, whatever the step is.
        follow(world, &Cause::Dangling);
    }
    let Step::Wait(cause) = step else { return };
    let mut causes = vec![cause.clone()];
    if matches!(cause, Cause::Unhealthy(_) | Cause::Quorum { .. } | Cause::WithoutMachine(_)) {
        // Each Machine says what is wrong with it, and why it is held.
        let facts = world.facts();
        if let Some(members) = Members::of(&facts) {
            for one in members.with_role(Role::Voter) {
                causes.extend(one.is_dead().then(|| Cause::Unhealthy(one.name())));
                causes.extend(members.may_leave(one).err().filter(|_| one.is_deleting()));
            }
        }
    }
    for cause in causes {
        follow(world, &cause);
    }
}

fn follow(world: &mut World, cause: &Cause) {
    let now = world.now;
    let repairs_itself = world.spec.replaces_lost_hosts && world.initialized;
    let rolls_out = world.count(|node| node.is_active() && world.is_outdated(node)) > 0;
    match cause {
        Cause::Unhealthy(name) | Cause::NeverJoined(name) if !repairs_itself => {
            if let Some(node) = world.node(name).filter(|node| !node.serves() || node.is_hidden()) {
                node.delete(now);
            }
        }
        Cause::RetriesExhausted(name) | Cause::OnlyController(name) => {
            world.node(name).into_iter().for_each(|node| node.delete(now));
        }
        Cause::CannotBeAsked(name) | Cause::NoControlNode(name) => match world.node(name) {
            Some(node) if node.serves() => node.restart(),
            Some(node) => {
                node.remove_from_etcd();
                node.machine.iter_mut().for_each(|machine| machine.skip_leave = true);
                node.delete(now);
            }
            None => {}
        },
        Cause::MayVote(name) => {
            let can_go =
                world.works() && world.nodes.iter().all(|node| node.name != *name || !world.needs(node));
            if let Some(node) = world.node(name).filter(|_| can_go) {
                node.remove_from_etcd();
                node.machine.iter_mut().for_each(|machine| machine.skip_leave = true);
            }
        }
        // Its host ended before it had a lease, so the manager cannot tell that it has stopped.
        Cause::WithoutMachine(name) => {
            let node = world.node(name).filter(|node| node.renewed.is_none());
            node.and_then(|node| node.object.as_mut()).into_iter().for_each(|object| object.leave = true);
        }
        Cause::Dangling | Cause::Stray(_) if world.works() => {
            let is_left = |node: &&mut Node| node.is_hidden() && node.machine.is_none_or(|it| !it.hook);
            world.nodes.iter_mut().filter(is_left).for_each(Node::remove_from_etcd);
            world.retry_join = true;
        }
        // In a running cluster only a rollout may depend on this.
        Cause::Deleting(name) if world.deleting || !world.initialized || rolls_out => {
            world.node(name).into_iter().for_each(|node| node.host = Host::Stopped);
        }
        Cause::LastController(name) => {
            world
                .node(name)
                .and_then(|node| node.machine.as_mut())
                .into_iter()
                .for_each(|it| it.skip_leave = false);
        }
        Cause::ForeignPlan => world.plan = None,
        Cause::UpdateFailed(_) => world.spec.url += world.spec.url % 2,
        _ => {}
    }
}
