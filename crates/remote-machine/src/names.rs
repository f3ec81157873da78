//! Names that users and other tools see: the finalizer and the annotations.

pub(crate) use api::records::KEY_IN_USE;
pub(crate) use api::records::LOAN;
pub(crate) use api::records::SKIP_ETCD_LEAVE;
pub(crate) use api::records::USED_BY;

/// The finalizer of a RemoteMachine. It stays until the host is clean.
pub(crate) const FINALIZER: &str = "remotemachine.k0smotron.io/finalizer";
/// Annotation on a RemoteMachine and its PooledRemoteMachine: the fingerprint of the SSH host key that the host has
/// shown first.
pub(crate) const SSH_HOST_KEY: &str = "k0smotron.io/ssh-host-key";
/// Annotation of a RemoteMachine and its PooledRemoteMachine: the fingerprint of the SSH host key that the jump host
/// has shown first.
pub(crate) const JUMP_HOST_KEY: &str = "k0smotron.io/jump-host-key";
/// Annotation on a RemoteMachine: what is needed to clean its host, see [`crate::facts::CleanUpFacts`].
pub(crate) const CLEAN_UP: &str = "k0smotron.io/clean-up";
/// Annotation on a RemoteMachine: the owner that is recorded on its host, see [`crate::owner::Owner`]. `clusterctl
/// move` copies it to the other management cluster.
pub(crate) const HOST_OWNER: &str = "k0smotron.io/host-owner";
/// Annotation of a RemoteMachine, by users: `true` accepts that the host has another SSH host key.
pub(crate) const ACCEPT_NEW_HOST_KEY: &str = "k0smotron.io/accept-new-host-key";
/// Annotation of a RemoteMachine, by users: `true` accepts that the jump host has another SSH host key.
pub(crate) const ACCEPT_NEW_JUMP_HOST_KEY: &str = "k0smotron.io/accept-new-jump-host-key";
/// Annotation of a RemoteMachine, by users: with `true`, it is deleted without cleaning its host.
pub(crate) const SKIP_CLEAN_UP: &str = "k0smotron.io/skip-clean-up";
/// Annotation of a RemoteMachine, by users: with `true`, try again at once.
pub(crate) const RETRY_PROVISION: &str = "k0smotron.io/retry-provision";
/// Annotation of a RemoteMachine, by users: with `true`, use the host whatever is on it. An existing k0s is reset
/// first, with all its data. The value is then replaced by the present owner of the host, so that a RemoteMachine that
/// gets the host later keeps it.
pub(crate) const FORCE_PROVISION: &str = "k0smotron.io/force-provision";
/// Annotation on a RemoteMachine: the name of the PooledRemoteMachine from which it has its host.
pub(crate) const POOLED_MACHINE: &str = "k0smotron.io/pooled-machine";
/// Annotation on a PooledRemoteMachine: why its host stays out of the pool. In the status this would not survive
/// `clusterctl move` or the restore of a backup.
pub(crate) const NOT_CLEAN: &str = "k0smotron.io/not-clean";
/// Annotation on a PooledRemoteMachine: the RemoteMachine whose bootstrap nothing has undone. The host stays in the
/// pool, because the bootstrap data of its next user may reset it.
pub(crate) const NOT_UNDONE: &str = "k0smotron.io/bootstrap-not-undone";
/// Annotation on a PooledRemoteMachine: the cleanup that its last RemoteMachine gave up, see
/// [`crate::pool::late::Pending`].
pub(crate) const PENDING_CLEAN_UP: &str = "k0smotron.io/pending-clean-up";
/// Annotation of a PooledRemoteMachine, by users: `true` says that the host is clean again.
pub(crate) const MARK_CLEAN: &str = "k0smotron.io/mark-clean";
/// Annotation on a PooledRemoteMachine: when a RemoteMachine that could not log in there was deleted. Other hosts are
/// preferred until one has been bootstrapped there.
pub(crate) const LAST_FAILURE: &str = "k0smotron.io/last-failure";
/// Annotation on a RemoteMachine: a copy of `status.addresses`. Controllers join through them, also after the status
/// was lost.
pub(crate) const REPORTED_ADDRESSES: &str = "k0smotron.io/reported-addresses";
/// Annotation on a PooledRemoteMachine: the namespace that was last root on the host; `(own)` is that of the pool.
pub(crate) const LAST_NAMESPACE: &str = "k0smotron.io/last-namespace";
/// Annotation of a PooledRemoteMachine, by users: `true` says that nothing of its former users is left on the host.
pub(crate) const MARK_REINSTALLED: &str = "k0smotron.io/mark-reinstalled";
/// Annotation on a PoolGrant: the reservations that may be under way, as `<host>@<its resourceVersion>`, with blanks
/// between them.
pub(crate) const CLAIMS: &str = "k0smotron.io/claims";
