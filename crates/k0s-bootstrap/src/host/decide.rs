//! The rules that workers and controllers have in common. Each has them in its own list.

use std::time::Duration;

use cluster_api::ValidationError;
use reconcile::Requeue;
use workload::Reach;

use super::Spec;
use super::content::Missing;
use super::observe::{ClusterFacts, HostFacts, OwnerFacts};
use super::parts::Parts;
use super::token::EXTEND_BELOW;

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq)]
pub enum HostStep {
    /// The config is being deleted, and garbage collection deletes its Secret.
    Leave,
    /// No Machine or MachinePool owns the config yet.
    Ownerless,
    /// The data exists.
    Settled {
        /// When the token must be extended.
        requeue: Requeue,
    },
    /// The Machine has joined, so it does not need the data, which no longer exists.
    Joined,
    /// A Secret with the name of the config belongs to another object.
    Occupied,
    /// Something does not exist yet.
    Wait(Wait),
    /// The spec is invalid.
    Reject(Vec<ValidationError>),
    /// The Machine has not joined yet, and the token expires soon.
    ExtendToken,
    /// The Machine has joined, or never will: remove the token.
    RemoveToken,
}

/// What a config waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Wait {
    /// The Cluster of this name.
    Cluster(String),
    /// The infrastructure of the Cluster.
    Infrastructure,
    /// The endpoint of the Cluster.
    Endpoint,
    /// Content that the config refers to.
    Content(Vec<Missing>),
    /// Less of that content; the message says how much there is.
    LessContent(String),
    /// Texts for today's Jinja rules; the message names one that may not be.
    AdaptedJinja(String),
    /// The workload cluster does not answer, and why.
    WorkloadCluster(String),
}

/// The owner, if it needs data; otherwise the step.
pub fn needs_data<S: Spec>(facts: &HostFacts<S>) -> Result<&OwnerFacts, HostStep> {
    if facts.config.deleting {
        return Err(HostStep::Leave);
    }
    let owner = facts.owner.as_ref().ok_or(HostStep::Ownerless)?;
    match &facts.data {
        Some(data) if !data.ours => Err(HostStep::Occupied),
        Some(data) if data.complete => Err(care_for_token(facts, owner)),
        _ if owner.joined => Err(HostStep::Joined),
        _ => Ok(owner),
    }
}

/// The Cluster, if the spec is valid and the Cluster is ready for hosts; otherwise the step. `more` are the errors
/// that only one kind can have.
pub fn ready_cluster<'a, S: Spec>(
    facts: &'a HostFacts<S>,
    owner: &OwnerFacts,
    more: Vec<ValidationError>,
) -> Result<&'a ClusterFacts, HostStep> {
    let unreadable = Parts::of(facts, owner).err().unwrap_or_default();
    let errors = ValidationError::merge(ValidationError::merge(facts.errors.clone(), unreadable), more);
    if !errors.is_empty() {
        return Err(HostStep::Reject(errors));
    }
    match &facts.cluster {
        None => Err(HostStep::Wait(Wait::Cluster(owner.cluster.clone()))),
        Some(cluster) if !cluster.infrastructure_provisioned => Err(HostStep::Wait(Wait::Infrastructure)),
        Some(cluster) if cluster.endpoint.is_none() => Err(HostStep::Wait(Wait::Endpoint)),
        Some(cluster) => Ok(cluster),
    }
}

/// The step, unless all content that the config refers to is known to exist, and can be rendered as it is meant.
pub fn has_content<S: Spec>(facts: &HostFacts<S>) -> Result<(), HostStep> {
    if let Some(why) = &facts.too_large {
        return Err(HostStep::Wait(Wait::LessContent(why.clone())));
    }
    if let Some(why) = &facts.legacy_jinja {
        return Err(HostStep::Wait(Wait::AdaptedJinja(why.clone())));
    }
    match &facts.missing {
        Some(missing) if missing.is_empty() => Ok(()),
        missing => Err(HostStep::Wait(Wait::Content(missing.clone().unwrap_or_default()))),
    }
}

/// The answer of the workload cluster; otherwise the step.
pub fn answered<T>(answer: Option<&Reach<T>>) -> Result<&T, HostStep> {
    let why = match answer {
        Some(Reach::Yes(answer)) => return Ok(answer),
        Some(Reach::No(why)) => why,
        None => "it has not been asked yet",
    };
    Err(HostStep::Wait(Wait::WorkloadCluster(why.to_owned())))
}

/// A MachinePool never joins, so its token is always due again. The worker's rules then replace it if they can.
fn care_for_token<S: Spec>(facts: &HostFacts<S>, owner: &OwnerFacts) -> HostStep {
    let token = facts.data.as_ref().and_then(|data| data.token.as_ref());
    let Some(expires) = token.and_then(|token| token.expires) else {
        return HostStep::Settled { requeue: Requeue::OnChange };
    };
    if S::ROLE == k0s::Role::Worker && may_have_a_former_node(facts, owner) {
        // The host may still need the token. If the Node is its own after all, the token is removed when it expires.
        return match Duration::try_from(expires.duration_since(facts.now)) {
            Ok(left) if !left.is_zero() => HostStep::Settled { requeue: Requeue::In(left) },
            _ => HostStep::RemoveToken,
        };
    }
    let released = S::ROLE == k0s::Role::Controller && owner.deleting && !owner.held;
    if owner.joined || released {
        return HostStep::RemoveToken;
    }
    let left = expires.duration_since(facts.now);
    match Duration::try_from(left - EXTEND_BELOW) {
        Ok(wait) if !wait.is_zero() => HostStep::Settled { requeue: Requeue::In(wait) },
        _ => HostStep::ExtendToken,
    }
}

/// All Machines on a host have the same provider ID. After a restart of the API server, the cache of Cluster API can be
/// minutes behind, and it then gives a new Machine the deleted Node of the former one (C-51).
fn may_have_a_former_node<S: Spec>(facts: &HostFacts<S>, owner: &OwnerFacts) -> bool {
    let has_the_name_of_its_machine = !facts.config.spec.common().use_system_hostname;
    owner.remote && has_the_name_of_its_machine && owner.node.as_ref().is_some_and(|node| *node != owner.name)
}
