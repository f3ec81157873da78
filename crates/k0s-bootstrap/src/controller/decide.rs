//! What to do about the bootstrap data of a controller: the rules, in their order.

use cluster_api::ValidationError;
use k0s::Storage;
use k0s::names::{FRONT_PROXY_KEY_PAIR, KEY_PAIRS};

use super::address;
use super::observe::{Observed, Peer};
use crate::host::decide::{HostStep, answered, has_content, needs_data, ready_cluster};
use crate::host::observe::OwnerFacts;

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// A step that workers have too.
    Host(HostStep),
    /// No data can be made now.
    Wait(Wait),
    /// Create the init lock for this Machine. Of several that try it, one succeeds.
    TakeLock(String),
    /// Create the data.
    MakeData(Start),
}

/// What a controller does when it first starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// The controller initializes a new cluster.
    Initialize,
    /// The controller joins the cluster.
    Join,
}

impl Start {
    /// The key pairs that are written to the host. Without that of the front proxy, which the join API does not hand out, k0s
    /// makes its own, and the API server adds it to those that aggregated API servers trust (I-49).
    pub fn key_pairs(
        self,
        joins_without_keys: bool,
    ) -> &'static [(&'static str, &'static str, &'static str)] {
        match self {
            Self::Initialize => &KEY_PAIRS,
            Self::Join if joins_without_keys => &[],
            Self::Join => &[FRONT_PROXY_KEY_PAIR],
        }
    }
}

/// What only a controller waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Wait {
    /// The end of its Machine.
    Deletion,
    /// The controller waits for these Secrets with keys of the Cluster.
    Keys(Vec<String>),
    /// The manifest of the tunnel client.
    Tunnel,
    /// This Machine, which initializes the cluster.
    FirstController(String),
    /// The removal of the init lock, which names this Machine that is gone.
    AbandonedLock(String),
    /// A controller that has joined.
    Member,
    /// An address of the join API.
    Address,
}

/// The rules, in order:
///
/// 1. The config is being deleted: do nothing.
/// 2. No Machine owns it: wait, and write nothing (K-8).
/// 3. The data exists: it never changes (C-30). Its token is extended until the controller has joined, also while the
///    control plane holds a deleted Machine, because a join that is cut off can cost etcd its quorum. Then it is
///    removed, because it gives access to the key of the CA (C-34).
/// 4. The data does not exist, but the controller has joined: it needs none.
/// 5. The Machine is being deleted: it gets no data. The control plane relies on this when it lets such a Machine go.
/// 6. The spec is invalid: report the errors.
/// 7. Cluster, infrastructure or endpoint are missing: wait.
/// 8. Keys of the Cluster, the manifest of its tunnel, or content that the config refers to, are missing: wait.
/// 9. The cluster was never initialized: wait if another controller has data or the init lock. Otherwise take the
///    lock, and then make data that initializes the cluster (C-4).
/// 10. The storage cannot be shared with another controller, or no K0sControlPlane holds the Machine, so that nobody
///     would protect the quorum or record the join: report that.
/// 11. No controller has joined, the workload cluster does not answer, or there is no address to join at: wait.
/// 12. Make data that joins the cluster.
pub fn decide(observed: &Observed) -> Step {
    match before_reads(observed) {
        Ok(owner) => after_reads(observed, owner).unwrap_or_else(Step::Host),
        Err(step) => step,
    }
}

/// Rules 1 to 7, which depend only on what is watched. The rest is read only if they lead to no step.
pub fn before_reads(observed: &Observed) -> Result<&OwnerFacts, Step> {
    let host = &observed.host;
    let owner = needs_data(host).map_err(Step::Host)?;
    if owner.deleting {
        return Err(Step::Wait(Wait::Deletion));
    }
    ready_cluster(host, owner, errors(observed, owner)).map_err(Step::Host)?;
    Ok(owner)
}

/// The errors of rule 6 that depend on the owner.
fn errors(observed: &Observed, owner: &OwnerFacts) -> Vec<ValidationError> {
    let spec = &observed.host.config.spec;
    let mut errors = Vec::new();
    if spec.version.as_deref().is_none_or(str::is_empty) {
        errors = spec.config.errors("spec", owner.version.as_deref());
    }
    if owner.pool {
        let remedy = "a MachinePool gives the same data to all its hosts, so each would initialize a cluster; use a \
                      K0sControlPlane";
        errors.push(ValidationError::new("metadata.ownerReferences", &owner.name, remedy));
    }
    errors.extend(spec.config.error_on_remote_machine("spec").filter(|_| owner.remote));
    errors
}

/// Any sign that the cluster has ever run is enough to rule out its initialization (C-4). Only a restore starts it
/// again, when no other controller is left (I-31).
pub fn start(observed: &Observed) -> Start {
    let cluster = observed.host.cluster.as_ref();
    let has_run = cluster.is_none_or(|cluster| cluster.control_plane_initialized || cluster.id.is_some())
        || observed.peers.iter().any(|peer| peer.joined_at.is_some());
    let restores = observed.restores_from.is_some() && observed.peers.is_empty();
    if has_run && !restores { Start::Join } else { Start::Initialize }
}

/// Rules 8 to 12.
fn after_reads(observed: &Observed, owner: &OwnerFacts) -> Result<Step, HostStep> {
    if !observed.missing_keys.is_empty() {
        return Ok(Step::Wait(Wait::Keys(observed.missing_keys.clone())));
    }
    if observed.lacks_tunnel {
        return Ok(Step::Wait(Wait::Tunnel));
    }
    has_content(&observed.host)?;
    match start(observed) {
        Start::Initialize => Ok(initialize(observed, &owner.name)),
        Start::Join => join(observed, owner),
    }
}

/// Rule 9. Another controller has data without the lock if the Go implementation made it, or the lock was deleted.
fn initialize(observed: &Observed, machine: &str) -> Step {
    let is_first = |peer: &&Peer| peer.has_data || observed.lock.as_ref() == Some(&peer.name);
    match (observed.peers.iter().find(is_first), &observed.lock) {
        (Some(first), _) => Step::Wait(Wait::FirstController(first.name.clone())),
        (None, None) => Step::TakeLock(machine.to_owned()),
        (None, Some(holder)) if holder == machine => Step::MakeData(Start::Initialize),
        (None, Some(holder)) => Step::Wait(Wait::AbandonedLock(holder.clone())),
    }
}

/// Rules 10 to 12.
fn join(observed: &Observed, owner: &OwnerFacts) -> Result<Step, HostStep> {
    let spec = &observed.host.config.spec.config;
    let alone = match spec.cluster_config().map(|config| Storage::of(&config, &spec.words())) {
        Ok(Storage::Single) => Some(("spec.args", "--single")),
        Ok(Storage::Local) => Some(("spec.k0s.spec.storage.type", "kine")),
        _ => None,
    };
    if let Some((field, value)) = alone {
        let remedy = "keeps the data on one host, so this controller cannot join the cluster, which is initialized \
                      already; create a new cluster";
        return Err(HostStep::Reject(vec![ValidationError::new(field, value, remedy)]));
    }
    if !owner.held {
        let remedy = "this Machine belongs to no K0sControlPlane, so it cannot join the cluster, which is initialized \
                      already; raise spec.replicas of the K0sControlPlane instead";
        return Err(HostStep::Reject(vec![ValidationError::new(
            "metadata.ownerReferences",
            &owner.name,
            remedy,
        )]));
    }
    if !observed.peers.iter().any(Peer::is_member) {
        return Ok(Step::Wait(Wait::Member));
    }
    answered(observed.workload.as_ref())?;
    Ok(address::choose(observed).map_or(Step::Wait(Wait::Address), |_| Step::MakeData(Start::Join)))
}
