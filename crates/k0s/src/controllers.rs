//! What a cluster shows of its controllers: EtcdMembers, ControlNodes, leases and the Plan of autopilot.

use crate::{PlanFact, Signal};

/// The lease of each controller has this prefix and the name of its node.
pub const CONTROLLER_LEASE_PREFIX: &str = "k0s-ctrl-";
/// The lease of the controller that leads k0s, and so carries out requests to leave.
pub const LEADER_LEASE: &str = "k0s-endpoint-reconciler";

/// Complete lists, each sorted by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Controllers {
    /// The EtcdMembers; `None` if the cluster does not serve that kind. A member gets one only once its API server runs,
    /// although it votes before that.
    pub members: Option<Vec<MemberFact>>,
    /// The ControlNodes; empty if the cluster does not serve that kind.
    pub control_nodes: Vec<ControlNodeFact>,
    /// The leases of the controllers, and [`LEADER_LEASE`].
    pub leases: Vec<LeaseFact>,
    /// The Plan of autopilot.
    pub plan: Option<PlanFact>,
}

/// What matters of an EtcdMember.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberFact {
    pub name: String,
    pub uid: String,
    /// The IP address for other members.
    pub peer_address: String,
    /// The status of the condition `Joined`; `None` while it is not reported.
    pub joined: Option<bool>,
    /// The member is asked to leave. k0s resets this at each start.
    pub leave: bool,
    /// The leader has told the controller to stop (label `k0s.k0sproject.io/shutdown`).
    pub stopping: bool,
    /// The name of its lease (label `k0s.k0sproject.io/controller-lease`).
    pub lease: Option<String>,
    /// The holder of its lease (label `k0s.k0sproject.io/shutdown-on-leave`).
    pub holder: Option<String>,
    /// What k0s says about a request to leave (`status.message`).
    pub message: String,
}

/// A member in etcd's own list.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PeerFact {
    pub id: u64,
    /// The member's name; empty if it has never started.
    pub name: String,
    /// The host in its peer URL.
    pub address: String,
    /// The member has no vote yet.
    pub is_learner: bool,
}

/// What matters of a ControlNode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ControlNodeFact {
    pub name: String,
    pub uid: String,
    /// The ControlNode's IP addresses and its host name.
    pub addresses: Vec<String>,
    /// The version of k0s that runs; empty if it is not reported.
    pub version: String,
    /// The ControlNode has the annotation that makes its host leave etcd at shutdown.
    pub leave: bool,
    /// The last update that autopilot has asked of it.
    pub signal: Option<Signal>,
}

/// What matters of a lease.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaseFact {
    pub name: String,
    pub uid: String,
    /// The lease's holder; empty if it was released.
    pub holder: String,
    /// Whether the lease is being renewed.
    pub liveness: Liveness,
}

/// Whether a lease is being renewed, which k0s does every five seconds. The clocks of hosts may be wrong, so only
/// changes count, and they are timed with the clock of the observer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Liveness {
    /// The lease has a holder, and has changed or appeared within the last 20 seconds.
    Fresh,
    /// The lease was last seen to change between 20 and 60 seconds ago.
    Late,
    /// The lease was never seen to change, although two renewals were due.
    Silent,
    /// The lease was released, or has not changed for 60 seconds.
    Stale,
    /// The lease has not been observed long enough.
    #[default]
    Unknown,
}
