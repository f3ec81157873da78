//! Which RemoteMachines a change of another object concerns.

use api::{PoolGrant, PooledRemoteMachine, RemoteMachine};
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{Cluster, Machine};
use reconcile::{Cache, Change, Entry, Key, Triggers};

use super::RemoteMachines;
use super::observe::ClusterFacts;
use super::pooled::{goes_first, is_own, needs_host};
use crate::key::{HeldSecret, needed_by};
use crate::pool::inventory::{Endpoint, lender, reservation};
use crate::pool::versions;

type Remotes = Cache<RemoteMachine>;

pub(super) fn all(controller: &RemoteMachines) -> Triggers {
    let remotes = &controller.remotes;
    let all = remotes.clone();
    Triggers::new()
        .optional(&controller.grants.0, among(remotes.clone(), of_grant), move || {
            all.all().iter().filter(|entry| needs_host(&entry.fact)).map(|entry| entry.key()).collect()
        })
        .by(&controller.machines, of_machine)
        .by(&controller.clusters, among(remotes.clone(), of_cluster))
        .by(&controller.hosts, among(remotes.clone(), of_host))
        .by(&controller.all_remotes, among(remotes.clone(), of_other_remote))
        .by(&controller.held, among(remotes.clone(), of_secret))
}

fn among<K>(remotes: Remotes, keys: fn(&Remotes, &Change<K>) -> Vec<Key>) -> impl Fn(&Change<K>) -> Vec<Key> {
    move |change| keys(&remotes, change)
}

/// The RemoteMachine that a Machine refers to.
fn of_machine(change: &Change<Machine>) -> Vec<Key> {
    let Some(entry) = change.entry() else { return Vec::new() };
    let reference = &entry.fact.spec.infrastructure_ref;
    if reference.is_a("infrastructure.cluster.x-k8s.io", "RemoteMachine") {
        vec![Key::new(&*change.key.namespace, &*reference.name)]
    } else {
        Vec::new()
    }
}

/// The RemoteMachines with the label of a Cluster.
fn of_cluster(remotes: &Remotes, change: &Change<Cluster>) -> Vec<Key> {
    if !change.differs(|cluster| ClusterFacts::of(&cluster.fact)) {
        return Vec::new();
    }
    let label = [(LABEL_CLUSTER_NAME, change.key.name.as_str())];
    remotes.list(&change.key.namespace, &label).iter().map(|entry| entry.key()).collect()
}

/// The one that has a pooled host, and those that wait for one. The conditions of the host do not matter to them.
fn of_host(remotes: &Remotes, change: &Change<PooledRemoteMachine>) -> Vec<Key> {
    let matters = change.differs(|host| {
        (
            host.uid().to_owned(),
            host.generation(),
            host.annotations().clone(),
            reservation(&host.fact).cloned(),
        )
    });
    if !matters {
        return Vec::new();
    }
    let concerned =
        |remote: &RemoteMachine| needs_host(remote) || versions(change).any(|host| is_own(host, remote));
    of_pools_in(remotes, &change.key.namespace, concerned)
}

fn of_grant(remotes: &Remotes, change: &Change<PoolGrant>) -> Vec<Key> {
    of_pools_in(remotes, &change.key.namespace, needs_host)
}

/// Some of the RemoteMachines that may use the pools of a namespace.
fn of_pools_in(remotes: &Remotes, namespace: &str, concerned: impl Fn(&RemoteMachine) -> bool) -> Vec<Key> {
    let by_lender = |entry: &Entry<RemoteMachine>| Vec::from_iter(lender(&entry.fact).map(str::to_owned));
    let all = [remotes.list(namespace, &[]), remotes.find(by_lender, &[namespace])].concat();
    all.iter().filter(|entry| concerned(&entry.fact)).map(|entry| entry.key()).collect()
}

/// The RemoteMachines that wait for a host, when another RemoteMachine gives up an address or no longer goes first.
fn of_other_remote(remotes: &Remotes, change: &Change<RemoteMachine>) -> Vec<Key> {
    let claim = |other: &RemoteMachine| (Endpoint::of(&other.spec), goes_first(other));
    let had_claim = change.before.as_ref().is_some_and(|other| claim(&other.fact) != (None, false));
    if !had_claim || !change.differs(|other| claim(&other.fact)) {
        return Vec::new();
    }
    of_pools_in(remotes, &change.key.namespace, needs_host)
}

/// The RemoteMachines that need a Secret.
fn of_secret(remotes: &Remotes, change: &Change<HeldSecret>) -> Vec<Key> {
    let all = remotes.list(&change.key.namespace, &[]);
    all.iter()
        .filter(|entry| needed_by(&entry.fact).contains(&change.key.name))
        .map(|entry| entry.key())
        .collect()
}
