//! One controller: a Machine with its EtcdMember, ControlNode and lease, which may all have different names.

use jiff::{SignedDuration, Timestamp};
use k0s::{
    CONTROLLER_LEASE_PREFIX, ControlNodeFact, Controllers, LeaseFact, LeaveLevel, Liveness, MemberFact,
    Signal,
};

use crate::facts::{Facts, JoinRecord, MachineFact, Storage};
use crate::step::Cause;

/// The default time for a host to boot, download k0s and join. If it is deleted while it joins, a member may remain that
/// never answers, so this is generous.
pub const JOIN_TIMEOUT: SignedDuration = SignedDuration::from_mins(20);

/// How long the host of a released Machine may take to stop. After that it is taken for destroyed.
const SHUTDOWN: SignedDuration = SignedDuration::from_mins(10);

/// The part that a controller has in its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The controller has not joined. Its member may exist and even vote, because k0s promotes that before the API
    /// server starts.
    Joiner,
    /// The controller has joined and not left, whether it works or not.
    Voter,
    /// The controller has left, or was released without having joined.
    Former,
}

/// A Machine, and what its cluster shows of it.
#[derive(Clone, Copy, Debug)]
pub struct Controller<'a> {
    pub machine: &'a MachineFact,
    pub role: Role,
    pub member: Option<&'a MemberFact>,
    pub control_node: Option<&'a ControlNodeFact>,
    pub lease: Option<&'a LeaseFact>,
    /// Whether the controller's k0s runs; `None` if it has no lease.
    pub liveness: Option<Liveness>,
    /// The controller may restart at any moment, by autopilot or over a login.
    pub updating: bool,
    /// The controller's update has had its time, and autopilot is still draining its Node.
    pub drain_is_blocked: bool,
}

impl<'a> Controller<'a> {
    pub(crate) fn new(machine: &'a MachineFact, facts: &'a Facts, shown: &'a Controllers) -> Self {
        let control_node = shown.control_nodes.iter().find(|node| node.name == machine.name);
        let has_address = |address: &str| {
            let mut all =
                machine.addresses.iter().chain(control_node.iter().flat_map(|node| &node.addresses));
            all.any(|known| known.eq_ignore_ascii_case(address))
        };
        let member = member_of(machine, facts, shown.members.as_deref().unwrap_or_default(), has_address);
        let lease = lease_of(&machine.name, member, &shown.leases, has_address);
        let liveness = match facts.storage {
            // The only controller has no lease, but its API server has answered.
            Storage::Local => machine.can_join.then_some(Liveness::Fresh),
            _ => lease.map(|lease| lease.liveness),
        };
        #[allow(clippy::match_same_arms, reason = "the order matters")]
        let role = match (member, machine.record) {
            (Some(member), _) if has_left(member, machine) => Role::Former,
            (Some(_), _) => Role::Voter,
            (None, _) if machine.may_join_until().is_some_and(|until| facts.now < until) => Role::Joiner,
            (None, _) if machine.deletion.is_some() && !machine.hook => Role::Former,
            (None, JoinRecord::Left) => Role::Former,
            (None, JoinRecord::Joined(_)) => Role::Voter,
            (None, _) if facts.storage != Storage::Etcd && liveness == Some(Liveness::Fresh) => Role::Voter,
            (None, _) => Role::Joiner,
        };
        let signal = control_node.and_then(|node| node.signal.as_ref());
        let in_time = signal.and_then(Signal::restarts_until).is_some_and(|until| facts.now < until);
        let drain_is_blocked =
            !in_time && signal.is_some_and(Signal::is_draining) && liveness == Some(Liveness::Fresh);
        let updating = in_time || drain_is_blocked || machine.restarting;
        Self { machine, role, member, control_node, lease, liveness, updating, drain_is_blocked }
    }

    /// The name of its Machine.
    pub fn name(&self) -> String {
        self.machine.name.clone()
    }

    pub fn is_deleting(&self) -> bool {
        self.machine.deletion.is_some()
    }

    /// Whether the controller votes and is known to work.
    pub fn is_alive(&self) -> bool {
        self.role == Role::Voter
            && self.liveness == Some(Liveness::Fresh)
            && self.member.is_none_or(|member| member.joined == Some(true))
    }

    /// Whether the controller's k0s is known not to run. Its etcd may run nevertheless, and it keeps its vote.
    pub fn is_dead(&self) -> bool {
        self.liveness == Some(Liveness::Stale)
    }

    /// Whether the controller votes and was asked to leave.
    pub fn is_leaving(&self) -> bool {
        self.role == Role::Voter && self.member.is_some_and(|member| member.leave || member.stopping)
    }

    /// Whether the controller is alive and nothing is about to end that.
    pub(crate) fn is_reliable(&self) -> bool {
        let unprotected = self.is_deleting() && (!self.machine.hook || self.machine.skip_leave);
        self.is_alive() && !self.is_leaving() && !self.updating && !unprotected
    }

    /// Why a voter is not reliable.
    pub(crate) fn problem(&self) -> Cause {
        match self.member {
            Some(member) if self.is_deleting() && self.machine.skip_leave => {
                Cause::WithoutMachine(member.name.clone())
            }
            _ if self.is_leaving() => Cause::Leaving(self.name()),
            _ if self.drain_is_blocked => Cause::UpdateCannotDrain(self.name()),
            _ if self.updating => Cause::Updating(self.name()),
            _ if self.liveness == Some(Liveness::Unknown) => Cause::Unobserved(self.name()),
            Some(member) if member.joined.is_none() => Cause::CannotBeAsked(self.name()),
            _ => Cause::Unhealthy(self.name()),
        }
    }
}

impl MachineFact {
    /// Whether a Machine that has not joined may have asked to.
    pub(crate) fn may_have_asked(&self) -> bool {
        self.can_join || self.record != JoinRecord::None
    }

    /// Whether the Machine has been dead or without its host for this long.
    pub(crate) fn is_unhealthy_for(&self, time: SignedDuration, now: Timestamp) -> bool {
        self.unhealthy_since.is_some_and(|since| now.duration_since(since) >= time)
    }

    /// Whether the Machine has had its time to join.
    pub fn is_overdue(&self, now: Timestamp) -> bool {
        matches!(self.record, JoinRecord::Joining(since) if now.duration_since(since) >= self.join_timeout)
    }

    /// Whether the Machine's host has given up the join, or it has had its time.
    pub(crate) fn has_failed_to_join(&self, now: Timestamp) -> bool {
        self.attempt.has_failed() || self.is_overdue(now)
    }

    /// A Machine that was released without having joined goes on trying until its host is stopped.
    pub(crate) fn may_join_until(&self) -> Option<Timestamp> {
        let (JoinRecord::Joining(since), false) = (self.record, self.hook) else { return None };
        self.deletion?.since.max(since.checked_add(self.join_timeout).ok()?).checked_add(SHUTDOWN).ok()
    }

    /// What others wait for while it has not joined.
    pub fn joining(&self, now: Timestamp) -> Cause {
        let name = self.name.clone();
        if !self.hook {
            Cause::Deleting(name)
        } else if self.attempt.has_failed() {
            Cause::JoinFailed(name)
        } else if self.is_overdue(now) {
            Cause::NeverJoined(name)
        } else {
            Cause::Joining(name)
        }
    }
}

fn member_of<'a>(
    machine: &MachineFact,
    facts: &Facts,
    members: &'a [MemberFact],
    has_address: impl Fn(&str) -> bool,
) -> Option<&'a MemberFact> {
    // Hosts and addresses are used again. So a member that has left is not that of a new Machine, and one that votes is
    // not that of a Machine that has left.
    let fits = |member: &&MemberFact| match machine.record {
        JoinRecord::None | JoinRecord::Joining(_) => member.joined != Some(false) && machine.hook,
        JoinRecord::Joined(_) => true,
        JoinRecord::Left => member.joined == Some(false),
    };
    members.iter().find(|member| member.name == machine.name).or_else(|| {
        // A member that we did not name has the name of its host.
        let of_host = |member: &&MemberFact| {
            has_address(&member.peer_address) && (member.joined != Some(false) || has_address(&member.name))
        };
        let unclaimed = |member: &&MemberFact| facts.machines.iter().all(|other| other.name != member.name);
        let candidates = members.iter().filter(of_host).filter(unclaimed).filter(fits);
        candidates.min_by_key(|member| member.joined == Some(false))
    })
}

pub(crate) fn lease_of<'a>(
    name: &str,
    member: Option<&MemberFact>,
    leases: &'a [LeaseFact],
    has_address: impl Fn(&str) -> bool,
) -> Option<&'a LeaseFact> {
    if let Some(name) = member.and_then(|member| member.lease.as_ref()) {
        return leases.iter().find(|lease| lease.name == *name);
    }
    let all =
        || leases.iter().filter_map(|lease| Some((lease.name.strip_prefix(CONTROLLER_LEASE_PREFIX)?, lease)));
    let holder = member.and_then(|member| member.holder.as_ref());
    all()
        .find(|(_, lease)| Some(&lease.holder) == holder)
        .or_else(|| all().find(|(node, _)| *node == name))
        .or_else(|| all().find(|(node, _)| has_address(node)))
        .map(|(_, lease)| lease)
}

/// Older versions look a member up by the name of its object, which is in lower case. If the name of the host is not,
/// they report that the member has left although it is still there.
fn has_left(member: &MemberFact, machine: &MachineFact) -> bool {
    member.joined == Some(false)
        && (member.name == machine.name
            || machine.level == LeaveLevel::L3
            || machine.record == JoinRecord::Left
            || member.message == "Member removed from cluster")
}
