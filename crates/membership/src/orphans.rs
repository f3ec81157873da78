//! What is left of controllers whose Machines went without a leave, as after the recovery from a lost quorum (I-12).

use k0s::{ControlNodeFact, LeaseFact, Liveness, MemberFact};

use crate::controller::{Role, lease_of};
use crate::quorum::Members;
use crate::step::Step;

/// The objects of a controller without a Machine.
#[derive(Clone, Copy, Debug)]
pub struct Orphan<'a> {
    pub member: Option<&'a MemberFact>,
    pub control_node: Option<&'a ControlNodeFact>,
    /// The orphan's lease, unless a successor on its host has that now.
    pub lease: Option<&'a LeaseFact>,
}

impl<'a> Members<'a> {
    /// The objects of the controller that had the Machine of this name.
    pub fn orphan(&self, name: &str) -> Orphan<'a> {
        let member = self.shown.members.iter().flatten().find(|member| member.name == name);
        let control_node = self.shown.control_nodes.iter().find(|node| node.name == name);
        let has_address = |address: &str| {
            control_node
                .iter()
                .flat_map(|node| &node.addresses)
                .any(|known| known.eq_ignore_ascii_case(address))
        };
        let lease = lease_of(name, member, &self.shown.leases, has_address)
            .filter(|lease| self.controllers.iter().all(|one| one.lease != Some(lease)));
        Orphan { member, control_node, lease }
    }
}

/// The next step; `None` if there are no orphans, or they still run.
///
/// The quorum is not counted here. After a recovery the objects show members that etcd does not have any more, so a
/// count would never allow their removal. A lease that is renewed proves that there is a quorum, and etcd itself refuses
/// to remove a member that this quorum needs.
pub fn next(members: &Members) -> Option<Step> {
    if !members.has_live_voter() {
        return None;
    }
    let of_names = members.facts.former_names.iter().find_map(|name| {
        let Orphan { member, lease, .. } = members.orphan(name);
        let is_dead = lease.map(|lease| lease.liveness == Liveness::Stale);
        match member.map(|member| member.joined) {
            Some(Some(true)) if is_dead == Some(true) => Some(Step::RemoveMember(name.clone())),
            Some(Some(false)) | None if is_dead != Some(false) => Some(Step::Forget(name.clone())),
            _ => None,
        }
    });
    of_names.or_else(|| {
        // The clean-up of a destroyed host may never end, so its Machine may stay.
        let mut released =
            members.with_role(Role::Voter).filter(|one| one.is_deleting() && !one.machine.hook);
        let member =
            released.find_map(|one| one.member.filter(|it| it.joined == Some(true) && one.is_dead()))?;
        Some(Step::RemoveMember(member.name.clone()))
    })
}
