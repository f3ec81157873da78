//! Everything that a decision looks at.

use jiff::{SignedDuration, Timestamp};
use k0s::{Controllers, LeaveLevel, PeerFact};

use crate::restart::Restarts;
use crate::step::Cause;

/// A control plane at one moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Facts {
    /// The moment that the facts describe.
    pub now: Timestamp,
    /// The desired number of controllers; `None` while the spec cannot be followed.
    pub replicas: Option<usize>,
    /// Where the controllers that exist keep their data.
    pub storage: Storage,
    /// The control plane is being deleted.
    pub deleting: bool,
    /// The number of worker Machines and MachinePools of its Cluster.
    pub workers: usize,
    /// The cluster was founded. Only the restore of a Snapshot resets this.
    pub initialized: bool,
    /// The Machine that may found the cluster.
    pub init_lock: Option<String>,
    /// The Machine whose creation has begun.
    pub creating: Option<Creating>,
    /// Deleted Machines that may have left a member in etcd, with a vote and without an EtcdMember.
    pub dangling: Vec<String>,
    /// A user has confirmed that there is no such member.
    pub retry_join: bool,
    /// How outdated Machines are replaced.
    pub strategy: Strategy,
    /// Why no Machine is replaced or updated for being outdated.
    pub hold: Option<Cause>,
    /// How the desired version of k0s lets a controller leave.
    pub new_level: Option<LeaveLevel>,
    /// The digest of the desired update in place; `None` if versions are not changed in place.
    pub update: Option<String>,
    /// `None` if controllers cannot be restarted for new certificates.
    pub restarts: Option<Restarts>,
    /// The Machines whose k0s is to be restarted over a login on their hosts, the most urgent one first.
    pub restarts_by_login: Vec<String>,
    /// The beginning of the ids of our Plans.
    pub plan_prefix: String,
    /// When unhealthy Machines are replaced.
    pub limits: Limits,
    /// The remediation whose replacement has not been created yet.
    pub remediation: Option<Remediation>,
    /// The EtcdMembers and ControlNodes without a Machine that have names such as we give. Others may be the user's own.
    pub former_names: Vec<String>,
    pub machines: Vec<MachineFact>,
    /// What the workload cluster shows; `None` if it does not answer.
    pub workload: Option<Controllers>,
    /// etcd's own list of members, read after each [`Attempt`]; `None` if it was not or cannot be read.
    pub peers: Option<Vec<PeerFact>>,
    /// The names in that list that are such as we give, and belong to no Machine.
    pub former_peers: Vec<String>,
    /// The workload cluster has not answered for longer than an election or a restart of the manager takes.
    pub lasting_outage: bool,
}

impl Facts {
    /// The Machines that are not being deleted.
    pub fn active(&self) -> impl Iterator<Item = &MachineFact> + Clone {
        self.machines.iter().filter(|machine| machine.deletion.is_none())
    }

    /// Whether a rollout deletes a Machine before it creates one. Fewer than three controllers cannot spare one.
    pub fn deletes_first(&self) -> bool {
        self.strategy == Strategy::DeleteFirst && self.replicas.is_some_and(|replicas| replicas >= 3)
    }
}

/// How an outdated Machine is replaced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// The outdated Machine is deleted when its replacement has joined.
    #[default]
    CreateFirst,
    /// The outdated Machine's replacement is created when it is gone.
    DeleteFirst,
}

/// When unhealthy Machines are replaced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// After this time a dead controller is replaced without a health check.
    pub lost_after: Option<SignedDuration>,
    /// How often a replacement that fails is replaced in turn.
    pub max_retry: Option<u32>,
    /// The time between such retries.
    pub retry_period: SignedDuration,
    /// A replacement that fails later than this is a new case.
    pub min_healthy: SignedDuration,
}

/// The replacement of an unhealthy Machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Remediation {
    /// When that was deleted.
    pub at: Timestamp,
    /// How many replacements had failed in a row by then.
    pub retries: u32,
}

/// Who wants a Machine to be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// A user.
    Forced,
    /// A MachineHealthCheck, since this time.
    Failed(Timestamp),
    /// The control plane, because the provider has refused the Machine a host until this time.
    WithoutHost(Timestamp),
}

/// Where controllers keep the data of their cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Storage {
    /// In the etcd of k0s.
    #[default]
    Etcd,
    /// In the etcd of a k0s that is too old to have EtcdMembers.
    EtcdWithoutMembers,
    /// In a database or an etcd that runs elsewhere.
    Shared,
    /// On the only controller.
    Local,
}

impl Storage {
    /// Whether the controllers are members of etcd.
    pub fn is_etcd(self) -> bool {
        matches!(self, Self::Etcd | Self::EtcdWithoutMembers)
    }
}

/// The record of a Machine whose creation has begun.
#[derive(Clone, Debug, PartialEq)]
pub struct Creating {
    /// The name of the Machine that is being created.
    pub name: String,
    /// The Machine cannot be completed, because the spec has changed or an object of that name cannot be used.
    pub obsolete: bool,
}

/// What matters of a Machine.
#[derive(Clone, Debug, PartialEq)]
pub struct MachineFact {
    pub name: String,
    /// When it was created.
    pub created: Timestamp,
    /// `Some` while the Machine is being deleted.
    pub deletion: Option<Deletion>,
    /// The Machine has our pre-terminate hook, so its host stays.
    pub hook: bool,
    /// What is recorded on it.
    pub record: JoinRecord,
    /// How long it may take to join.
    pub join_timeout: SignedDuration,
    /// The Machine has bootstrap data and may have a host, so it may ask to join at any moment.
    pub can_join: bool,
    /// Whether the Machine may still ask to join.
    pub attempt: Attempt,
    /// The addresses and names of its host and its Node.
    pub addresses: Vec<String>,
    /// How the k0s that it runs lets a controller leave.
    pub level: LeaveLevel,
    /// The Machine should have a Node that is Ready, and has none.
    pub node_unready: bool,
    /// The Machine differs from the spec in something that only a new Machine gets.
    pub outdated: bool,
    /// The Machine is outdated although it was created from the present spec.
    pub arrived_outdated: bool,
    /// The Machine needs an update in place.
    pub behind: bool,
    /// The version or the download of an update in place is not recorded on it yet.
    pub updated: bool,
    /// The Machine is behind although it has the desired version in its spec, so its download is recorded before the
    /// update.
    pub will_download: bool,
    /// The Machine's infrastructure machine is being deleted, or the API server has said that there is none.
    pub host_gone: bool,
    /// The Machine's provider then destroys the host without waiting for our hook.
    pub host_stops: bool,
    /// Since when it has been dead or without its host, as recorded on it.
    pub unhealthy_since: Option<Timestamp>,
    /// Who wants it to be replaced.
    pub mark: Option<Mark>,
    /// A user does not want it to be replaced for being unhealthy.
    pub skip_remediation: bool,
    /// The remediation for which it was created.
    pub replaces: Option<Remediation>,
    /// A user wants it to go first when the control plane is scaled down.
    pub delete_first: bool,
    /// Clients reach the cluster at the address of its host.
    pub is_endpoint: bool,
    /// A user wants it to go without leaving etcd.
    pub skip_leave: bool,
    /// A user wants that even if no other controller stays.
    pub discard: bool,
    /// The Machine's infrastructure provider may be restarting its k0s.
    pub restarting: bool,
    pub paused: bool,
    pub failure_domain: Option<String>,
}

/// What the token of a controller that has not joined says about its attempt to do so (I-44).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Attempt {
    /// The token is valid or was not read, so the controller may ask to join at any moment.
    #[default]
    Open,
    /// The token is no longer valid. The controller may have asked before.
    Revoked,
    /// The controller cannot start, and has revoked its token. It may still have a member.
    Failed,
    /// Like `Failed`, and the controller has removed its member or has never had one.
    Withdrawn,
}

impl Attempt {
    /// Whether the host has reported that its controller cannot start.
    pub fn has_failed(self) -> bool {
        matches!(self, Self::Failed | Self::Withdrawn)
    }
}

/// The deletion of a Machine.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Deletion {
    /// When the deletion began.
    pub since: Timestamp,
    /// The Machine's Node is drained, and Cluster API waits for no other hook than ours.
    pub at_hook: bool,
}

/// How far a controller has come, by our clock. Users may delete EtcdMembers, so their absence alone proves nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinRecord {
    /// Nothing is recorded.
    None,
    /// The controller has been able to join since this time.
    Joining(Timestamp),
    /// The controller was seen as a member at this time.
    Joined(Timestamp),
    /// The controller was seen to have left.
    Left,
}
