//! The record that follows from a member list of etcd.

use super::{Claim, Membership};
use crate::etcd::facts::{Member, MemberList};
use crate::observed::members_record::{MembersRecord, Phase, RecordedLearner, RecordedMember};
use crate::observed::names::ordinal;

impl Membership {
    /// The record after a look at the member list. What the former record knows of a member that still exists is kept.
    pub(crate) fn new_record(
        &self,
        live: &MemberList,
        before: Option<&MembersRecord>,
        joining: Option<RecordedLearner>,
    ) -> MembersRecord {
        let mut voters: Vec<_> = live.members.iter().filter(|member| !member.learner).collect();
        voters.sort_by_key(|member| ordinal(&member.name));
        let bootstrapping = before.filter(|before| before.phase == Phase::Bootstrapping);
        let same = |member: &Member| {
            let known = before?.members.iter().find(|known| known.name == member.name)?;
            (known.id.is_empty() || known.id == member.id).then_some(known)
        };
        let known = |member: &Member| Some(same(member)?.claim.clone()).filter(|claim| !claim.is_empty());
        let as_learner = |member: &Member| {
            let joining = before?.joining.as_ref().filter(|joining| joining.id == member.id)?;
            (!joining.claim.is_empty()).then(|| joining.claim.clone())
        };
        // The present PVC of that name has the data of a member only if the member runs. An initial member that has
        // started had no other PVC before.
        let present = |member: &Member| {
            let runs = self.ready(&member.name) || (bootstrapping.is_some() && member.started);
            if !runs && before.is_none() && !self.is_kept {
                return self.unproven_claim(&member.name);
            }
            let claim = self.claims.iter().find(|claim| runs && claim.pod == member.name && !claim.lost);
            claim.map_or_default(|claim| claim.uid.clone())
        };
        let starts_with = |member: &Member| match (bootstrapping, same(member)) {
            _ if member.started || self.ready(&member.name) => Vec::new(),
            (Some(before), _) => before.members.iter().map(|initial| initial.name.clone()).collect(),
            (None, known) => known.map_or_default(|known| known.starts_with.clone()),
        };
        let members: Vec<_> = voters
            .iter()
            .map(|m| RecordedMember {
                name: m.name.clone(),
                id: m.id.clone(),
                claim: known(m).or_else(|| as_learner(m)).unwrap_or_else(|| present(m)),
                starts_with: starts_with(m),
            })
            .collect();
        let removed = before
            .into_iter()
            .flat_map(|before| &before.members)
            .filter(|old| !old.id.is_empty() && live.members.iter().all(|member| member.id != old.id));
        let removed: Vec<_> = removed.collect();
        let removed_learner = before
            .and_then(|before| before.joining.as_ref())
            .filter(|old| live.members.iter().all(|member| member.id != old.id));
        let former = removed.iter().map(|old| (&old.name, &old.claim));
        let former: Vec<_> = former.chain(removed_learner.map(|old| (&old.name, &old.claim))).collect();
        // The PVC of a member that was never Ready is not known. The one of that name may have its data.
        let of_former = |claim: &Claim| {
            former.iter().any(|(name, known)| {
                let unknown = known.is_empty() && live.members.iter().all(|member| member.name != **name);
                **known == claim.uid || (unknown && **name == claim.pod)
            })
        };
        // A user who restores a backup or replaces a member by hand gets new ids on the same PVCs. So the PVC of a voter
        // is never retired, whatever member it belonged to before.
        let retired = |claim: &&Claim| {
            voters.iter().all(|voter| voter.name != claim.pod)
                && (before.is_some_and(|before| before.retired.contains(&claim.uid)) || of_former(claim))
        };
        let retired = self.claims.iter().filter(retired).map(|claim| claim.uid.clone()).collect();
        let done = |name: &String| removed.iter().any(|old| old.name == *name);
        let replaced = self
            .replace
            .clone()
            .filter(|name| done(name) || before.is_some_and(|before| before.replaced.as_ref() == Some(name)));
        MembersRecord {
            phase: Phase::Running,
            cluster: live.cluster.clone(),
            members,
            joining,
            retired,
            replaced,
        }
    }
}
