//! What a decision can be. Texts are names of Machines, unless a comment says otherwise.

use jiff::Timestamp;
use k0s::PeerFact;

/// What is done next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Nothing: there are as many controllers as desired.
    Settled,
    /// Create a Machine, under the name that was recorded before, or else under a new one.
    Create(Option<String>),
    /// The Machine exists, so remove the record of its creation.
    EndCreation,
    /// Delete what exists of this Machine, and then the record of its creation.
    AbandonCreation(String),
    /// Delete the init lock, so that another Machine can found the cluster.
    ReleaseInitLock,
    /// Record that it can join from now on.
    RecordJoining(String),
    /// Record that it has joined.
    RecordJoined(String),
    /// Record that it has left.
    RecordLeft(String),
    /// Revoke its join token, so that it cannot ask to join any more.
    RevokeToken(String),
    /// Remove this member, which has no EtcdMember, by its ID.
    RemoveStray(PeerFact),
    /// Record that it may have left a member in etcd.
    RecordDangling(String),
    /// Record that there are no such members.
    ClearDangling,
    /// Record that it is dead or without its host from now on.
    RecordUnhealthy(String),
    /// Remove that record.
    RecordHealthy(String),
    /// Record the version that it runs after an update in place.
    RecordVersion(String),
    /// Record the download with which it will be updated in place.
    RecordDownload(String),
    /// Delete it, because there are too many.
    Delete(String),
    /// Delete it to make room for its replacement, because it is outdated.
    Replace(String),
    /// Record a remediation with so many retries, and delete it.
    Remediate(String, u32),
    /// Remove the record of a remediation that needs no replacement.
    EndRemediation,
    /// Ask this dead member to leave, which no Machine holds.
    RemoveMember(String),
    /// Delete the EtcdMember, lease and ControlNode of this former controller.
    Forget(String),
    /// Create a Plan for all controllers, in place of our former one. So many attempts have failed before.
    StartUpdate(u32),
    /// Create a Plan that only restarts it. So many attempts have failed before.
    Restart(String, u32),
    /// Ask its infrastructure provider to restart its k0s.
    RestartByLogin(String),
    /// Delete our Plan.
    CancelUpdate,
    /// Ask its member to leave.
    AskToLeave(String),
    /// Withdraw that request, for this reason.
    WithdrawLeave(String, Cause),
    /// Tell its host to leave etcd when it shuts down.
    SignalLeave(String),
    /// Delete its EtcdMember, lease and ControlNode, and remove our hook.
    CleanUp(String),
    /// Only remove our hook.
    Release(String),
    /// Delete this ControlNode, whose Machine is gone.
    DeleteControlNode(String),
    /// Delete this lease, which has expired and belongs to no Machine.
    DeleteLease(String),
    /// Delete all Machines and remove our hooks.
    DeleteAll,
    /// Remove the finalizer of the control plane.
    RemoveFinalizer,
    Wait(Cause),
}

impl Step {
    /// Whether the step requires that a Machine can be created, now or in the next step (I-11).
    pub fn needs_new_machine(&self) -> bool {
        matches!(self, Self::Create(_) | Self::Replace(_) | Self::Remediate(..))
    }
}

/// Why something is not done now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The Cluster still has workers.
    Workers,
    /// Cluster API is deleting this Machine.
    Deleting(String),
    /// The spec cannot be followed.
    NoSpec,
    /// The workload cluster does not answer.
    Unreachable,
    /// The cluster was founded, and none of its controllers is left.
    AllLost,
    /// The Machine has not joined yet.
    Joining(String),
    /// The Machine has not joined in time.
    NeverJoined(String),
    /// The Machine's host has reported that its controller cannot start.
    JoinFailed(String),
    /// The Machine is deleted and has not joined, but the quorum may depend on its member.
    MayVote(String),
    /// Failed joins may have left members in etcd.
    Dangling,
    /// etcd has this member, which has no EtcdMember and cannot be removed now.
    Stray(PeerFact),
    /// This Machine, or member without a Machine, is leaving.
    Leaving(String),
    /// Cluster API drains its Node, or waits for other hooks.
    Draining(String),
    /// The Machine is paused.
    Paused(String),
    /// The Machine works, and is annotated to go without leaving etcd. Only a user deletes such a Machine.
    SkipsLeave(String),
    /// The Machine's host is the endpoint, and no user has chosen it for deletion.
    IsEndpoint(String),
    /// The Machine's lease has not been observed long enough.
    Unobserved(String),
    /// The Machine votes, and is not known to work.
    Unhealthy(String),
    /// This member votes, and has no Machine that will stay or leave.
    WithoutMachine(String),
    /// The Machine has joined, but there is no object through which it could be asked to leave.
    CannotBeAsked(String),
    /// Too few healthy members would remain.
    Quorum {
        /// How many healthy members would remain.
        remaining: usize,
        /// How many are needed.
        needed: usize,
    },
    /// The k0s of this Machine stops a member before it is removed, so the last one would have no quorum.
    NeedsSurvivingQuorum(String),
    /// A replacement has to join first.
    Replacement,
    /// The Machine has the only copy of the data.
    OnlyCopy(String),
    /// The Machine is deleted and annotated to go without leaving etcd, but no other controller would stay.
    LastController(String),
    /// No controller leads k0s.
    NoLeader,
    /// The Machine has just joined, and no Machine is deleted before this time.
    JustJoined(String, Timestamp),
    /// The desired version stops a member before it is removed, so it cannot replace the only controller.
    NewVersionNeedsSurvivingQuorum,
    /// A user has paused rollouts.
    RolloutPaused,
    /// The Machine was made from the present spec and is outdated all the same, so its replacement would be, too.
    RolloutLoop(String),
    /// The running cluster cannot be changed as the spec says.
    ChangeRefused,
    /// The Machine is up to date, and its Node is not Ready.
    NodeNotReady(String),
    /// The Machine is unhealthy, and no other controller could keep the data while it is replaced.
    OnlyController(String),
    /// The Machine is a replacement that has failed, and no more are allowed.
    RetriesExhausted(String),
    /// The Machine is a replacement that has failed, and the next one is not created before this time.
    RetryPeriod(String, Timestamp),
    /// The Machine is being updated or restarted.
    Updating(String),
    /// Our Plan is running.
    PlanRuns,
    /// Our Plan has failed, and the next one is not created before this time.
    UpdateFailed(Timestamp),
    /// The Machine's update has not ended in time, so the same one is not tried again.
    UpdateStuck(String),
    /// The Machine's update has not ended in time, because autopilot cannot drain its Node.
    UpdateCannotDrain(String),
    /// There is a Plan of somebody else.
    ForeignPlan,
    /// The Machine has no ControlNode, so autopilot cannot update it.
    NoControlNode(String),
}
