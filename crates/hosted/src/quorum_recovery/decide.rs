//! What the recovery of a lost quorum means for the other rules.

use api::quorum::RecoveryOffer;

use super::{stages, survivor};
use crate::etcd::membership::MemberStep;
use crate::preflight::permits::Disruption;
use crate::situation::Situation;

impl Situation<'_> {
    /// How an etcd without a quorum can restart, once its members have been asked.
    pub(crate) fn recovery_offer(&self) -> Option<RecoveryOffer> {
        self.observed.quorum.answers.as_ref()?;
        survivor::offer(
            self.observed,
            self.membership.as_ref()?,
            self.permit(Disruption::RecoverQuorum).err(),
        )
    }

    /// The recovery comes before a restore or a final Snapshot, which would start etcd on the volume that it works on.
    pub(crate) fn derive_quorum_recovery(&mut self) {
        let Some(etcd) = &self.membership else { return };
        if let Some(next) = stages::next(self.observed, etcd, self.recovery_offer().as_ref()) {
            self.sooner(next.timer);
            self.recovery = next;
        }
        if stages::holds_members(self.observed) {
            self.member_step = MemberStep::Wait(
                "the other members' volumes are kept until the API is available again".to_owned(),
            );
        }
    }
}
