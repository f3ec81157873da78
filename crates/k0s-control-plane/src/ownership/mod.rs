//! After a restore from a backup: objects without owners, and Machines that have not come back yet (K-38). The adoption of
//! Machines is a step of its own, and Cluster API ties configs and infrastructure machines to them.

#[cfg(test)]
mod tests;

use k0s::Liveness;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Resource as _;
use membership::{Facts, Members};
use reconcile::{Effect, ObjectId};
use workload::keys;

use crate::action::Action;
use crate::observed::Observed;
use crate::{resources, tunnel};

/// Repairs the owners of what is created only once: the CAs, the init lock and kubeconfigs that were taken over.
pub fn effects(observed: &Observed) -> Vec<Effect<Action>> {
    let cluster =
        observed.cluster.as_ref().filter(|it| !it.paused() && it.metadata.deletion_timestamp.is_none());
    let Some(cluster) = cluster else { return Vec::new() };
    let mut effects = keys::take_back_cas(&resources::desired_keys(observed, cluster), &observed.secrets);
    let plain = resources::desired_keys(observed, cluster);
    for desired in tunnel::for_users(observed, plain.clone()).into_iter().chain([plain]) {
        effects.extend(keys::mend_kubeconfigs(&desired, &observed.secrets));
    }
    if let Some((lock, owner)) = observed.cached_lock.as_ref().zip(cluster.owner_ref(&())) {
        let what = ObjectId::of::<ConfigMap>(lock.namespace(), lock.name());
        effects.extend(reconcile::take_back(what, &lock.meta(), &owner));
    }
    effects
}

/// The message for a controller that runs without its Machine, and so needs no replacement. With a shared database there is
/// no member of etcd that would show it.
pub fn missing_machine(facts: &Facts) -> Option<String> {
    let members = Members::of(facts)?;
    let runs = |name: &&String| {
        let orphan = members.orphan(name);
        orphan.member.is_none() && orphan.lease.is_some_and(|lease| lease.liveness != Liveness::Stale)
    };
    let name = facts.former_names.iter().find(runs)?;
    Some(format!("controller {name} runs but has no Machine; restore that Machine, or stop k0s on its host"))
}
