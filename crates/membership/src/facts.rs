//! Everything that a decision looks at.

use jiff::Timestamp;
use k0s::{Controllers, LeaveLevel};

/// A control plane at one moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Facts {
    /// That moment.
    pub now: Timestamp,
    /// The desired number of controllers; `None` while the spec cannot be followed.
    pub replicas: Option<usize>,
    /// Where the controllers that exist keep their data.
    pub storage: Storage,
    /// The control plane is being deleted.
    pub deleting: bool,
    /// The number of worker Machines and MachinePools of its Cluster.
    pub workers: usize,
    /// The cluster was founded. This is never reset.
    pub initialized: bool,
    /// The Machine that may found the cluster.
    pub init_lock: Option<String>,
    /// The Machine whose creation has begun.
    pub creating: Option<Creating>,
    /// Deleted Machines that may have left a member in etcd that never started. No API shows such a member.
    pub dangling: Vec<String>,
    /// A user has confirmed that there is no such member.
    pub retry_join: bool,
    /// Its Machines.
    pub machines: Vec<MachineFact>,
    /// What the workload cluster shows; `None` if it does not answer.
    pub workload: Option<Controllers>,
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
    /// Its name.
    pub name: String,
    /// It cannot be completed, because the spec has changed or an object of that name cannot be used.
    pub obsolete: bool,
}

/// What matters of a Machine.
#[derive(Clone, Debug, PartialEq)]
pub struct MachineFact {
    /// Its name.
    pub name: String,
    /// When it was created.
    pub created: Timestamp,
    /// It is being deleted.
    pub deletion: Option<Deletion>,
    /// It has our pre-terminate hook, so its host stays.
    pub hook: bool,
    /// What is recorded on it.
    pub record: Record,
    /// It has bootstrap data and may have a host, so it may ask to join at any moment.
    pub can_join: bool,
    /// The addresses and names of its host and its Node.
    pub addresses: Vec<String>,
    /// How the k0s that it runs lets a controller leave.
    pub level: LeaveLevel,
    /// It should have a Node that is Ready, and has none.
    pub node_unready: bool,
    /// It differs from the spec.
    pub outdated: bool,
    /// A user wants it to go first when the control plane is scaled down.
    pub delete_first: bool,
    /// A user wants it to go without leaving etcd.
    pub skip_leave: bool,
    /// It is paused.
    pub paused: bool,
    /// Its failure domain.
    pub failure_domain: Option<String>,
}

/// The deletion of a Machine.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Deletion {
    /// When it began.
    pub since: Timestamp,
    /// Its Node is drained, and Cluster API waits for no other hook than ours.
    pub at_hook: bool,
}

/// How far a controller has come, by our clock. Users may delete EtcdMembers, so their absence alone proves nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Record {
    /// Nothing is recorded.
    None,
    /// It has been able to join since this time.
    Joining(Timestamp),
    /// It was seen as a member at this time.
    Joined(Timestamp),
    /// It was seen to have left.
    Left,
}
