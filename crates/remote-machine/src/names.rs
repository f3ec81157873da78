//! Names that users and other tools see: the finalizer and the annotations.

pub(crate) use api::records::KEY_IN_USE;
pub(crate) use api::records::SKIP_ETCD_LEAVE;
pub(crate) use api::records::USED_BY;

/// The finalizer of a RemoteMachine. It stays until the host is clean.
pub(crate) const FINALIZER: &str = "remotemachine.k0smotron.io/finalizer";
/// On a RemoteMachine and its PooledRemoteMachine: the fingerprint of the SSH host key that the host has shown first.
pub(crate) const SSH_HOST_KEY: &str = "k0smotron.io/ssh-host-key";
/// The same for its jump host.
pub(crate) const JUMP_HOST_KEY: &str = "k0smotron.io/jump-host-key";
/// On a RemoteMachine: what is needed to clean its host, see [`crate::facts::CleanUpFacts`].
pub(crate) const CLEAN_UP: &str = "k0smotron.io/clean-up";
/// On a RemoteMachine: the owner that is recorded on its host, see [`crate::owner::Owner`]. `clusterctl move` copies it
/// to the other management cluster.
pub(crate) const HOST_OWNER: &str = "k0smotron.io/host-owner";
/// Set to `true` by the user: the host has another SSH host key now, accept it.
pub(crate) const ACCEPT_NEW_HOST_KEY: &str = "k0smotron.io/accept-new-host-key";
/// The same for its jump host.
pub(crate) const ACCEPT_NEW_JUMP_HOST_KEY: &str = "k0smotron.io/accept-new-jump-host-key";
/// Set to `true` by the user: delete the RemoteMachine without cleaning its host.
pub(crate) const SKIP_CLEAN_UP: &str = "k0smotron.io/skip-clean-up";
/// Set to `true` by the user: try again now.
pub(crate) const RETRY_PROVISION: &str = "k0smotron.io/retry-provision";
/// Set to `true` by the user: use the host whatever is on it. An existing k0s is reset first, with all its data. The
/// value is then replaced by the present owner of the host, so that a RemoteMachine that gets the host later keeps it.
pub(crate) const FORCE_PROVISION: &str = "k0smotron.io/force-provision";
/// On a RemoteMachine: the name of the PooledRemoteMachine from which it has its host.
pub(crate) const POOLED_MACHINE: &str = "k0smotron.io/pooled-machine";
/// On a PooledRemoteMachine: why its host stays out of the pool. In the status this would not survive `clusterctl move`
/// or the restore of a backup.
pub(crate) const NOT_CLEAN: &str = "k0smotron.io/not-clean";
/// On a PooledRemoteMachine: the RemoteMachine whose bootstrap nothing has undone. The host stays in the pool, because
/// the bootstrap data of its next user may reset it.
pub(crate) const NOT_UNDONE: &str = "k0smotron.io/bootstrap-not-undone";
/// On a PooledRemoteMachine: the cleanup that its last RemoteMachine gave up, see [`crate::pool::late::Pending`].
pub(crate) const PENDING_CLEAN_UP: &str = "k0smotron.io/pending-clean-up";
/// Set to `true` by the user on a PooledRemoteMachine: the host is clean again.
pub(crate) const MARK_CLEAN: &str = "k0smotron.io/mark-clean";
/// On a PooledRemoteMachine: when a RemoteMachine that could not log in there was deleted. Other hosts are preferred
/// until one has been bootstrapped there.
pub(crate) const LAST_FAILURE: &str = "k0smotron.io/last-failure";
/// On a RemoteMachine: a copy of `status.addresses`. Controllers join through them, also after the status was lost.
pub(crate) const REPORTED_ADDRESSES: &str = "k0smotron.io/reported-addresses";
