//! The pod templates while an upgrade waits for its Snapshot.

use cluster_api::ValidationError;

use super::Situation;
use crate::cluster::rules::from_go::conversion::Conversion;
use crate::cluster::rules::permits::Set;
use crate::cluster::rules::recovery::before;

impl Situation<'_> {
    /// If the chosen templates would begin such an upgrade, chooses them again with its blocker.
    pub(super) fn hold_for_snapshot(&mut self) -> Result<(), ValidationError> {
        let chosen = [(Set::ControlPlane, self.template.as_ref()), (Set::Etcd, self.etcd_template.as_ref())];
        self.held_upgrade = before::upgrade(self.seen, chosen);
        if self.held_upgrade.is_none() {
            return Ok(());
        }
        self.conversion = Conversion::Done;
        self.choose_templates()
    }
}
