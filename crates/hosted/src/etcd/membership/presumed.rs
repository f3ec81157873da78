//! The record of an etcd that has data, but neither a record nor a quorum, as on too few kept PVCs (H-124).
//!
//! It rests on what one member last knew, which may be outdated. That does no harm: members change only on the list of a
//! quorum, which also corrects the record, and a recovery needs the user's consent.

use super::Membership;
use crate::observed::members_record::{MOST_RECORDED, MembersRecord, NO_CLAIM, Phase, RecordedMember};
use crate::observed::names::ordinal;

impl Membership {
    /// The presumed record, unless a quorum may still form in time and list the members itself.
    pub(crate) fn presumed_record(&self) -> Option<MembersRecord> {
        // A member that is still reading its log does not list itself yet.
        let (_, view) = self.views.iter().find(|(pod, view)| view.iter().any(|it| it.name == **pod))?;
        let voters = view.iter().filter(|it| !it.learner).map(|it| (&it.name, it.id.clone()));
        // These may have joined later, so a recovery must show them before it gives them up.
        let unlisted =
            self.claims.iter().filter(|claim| !claim.is_blank && view.iter().all(|it| it.name != claim.pod));
        let member = |(name, id): (&String, String)| {
            let claim = match self.claims.iter().find(|claim| claim.pod == *name) {
                Some(claim) if self.views.contains_key(name) => claim.uid.clone(),
                // Without a quorum, the volume that it will get may have the only copy of the last writes.
                Some(claim) if claim.is_unbound => String::new(),
                None if ordinal(name) < self.replicas => String::new(),
                _ => self.unproven_claim(name),
            };
            RecordedMember { name: name.clone(), id, claim, ..RecordedMember::default() }
        };
        let mut members: Vec<_> =
            voters.chain(unlisted.map(|claim| (&claim.pod, String::new()))).map(member).collect();
        members.sort_by_key(|member| ordinal(&member.name));
        let fits = (1..=MOST_RECORDED).contains(&members.len());
        let record = MembersRecord { phase: Phase::Running, members, ..MembersRecord::default() };
        (fits && (self.is_overdue || record.has_too_few_claims())).then_some(record)
    }

    /// What the first record says of the PVC of a member that does not run: nothing, unless its data is known to be gone.
    pub(crate) fn unproven_claim(&self, name: &str) -> String {
        let may_have_data = self.claims.iter().any(|claim| claim.pod == name && !claim.is_blank);
        if may_have_data { String::new() } else { NO_CLAIM.to_owned() }
    }
}
