//! What a plan can ask for beyond a write to the management cluster.

use workload::keys;

use crate::{restore, tunnel};

/// Objects of the workload cluster are given by the name of their Machine, and taken from the live observation.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Keys(keys::Action),
    Tunnel(tunnel::stored::Action),
    Restore(restore::stored::Action),
    WriteKeyring(encryption::Change),
    /// Go on with this pass.
    RewriteSecrets(String),
    PushConfig,
    RecordClusterId,
    /// Ask a member to leave, or withdraw the request.
    SetLeave(String, bool),
    SignalLeave(String),
    DeleteControlNode(String),
    /// This is the name of the lease.
    DeleteLease(String),
    /// Delete EtcdMember, lease and ControlNode.
    CleanUp(String),
    /// Delete the EtcdMember, lease and ControlNode of a controller whose Machine is gone.
    Forget(String),
    /// Ask the member of this name to leave.
    RemoveMember(String),
    RevokeToken(String),
    RemoveStray(k0s::PeerFact),
    /// Replace our Plan, if there is one, by a new one.
    StartUpdate(u32),
    /// Replace our Plan, if there is one, by one that restarts one controller.
    Restart(String, u32),
    CancelUpdate,
}
