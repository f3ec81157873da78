//! The pod templates while a change waits for the trial of its image, for its Snapshot, or for a lasting volume.

use cluster_api::ValidationError;

use super::Situation;
use crate::cluster::rules::from_go::conversion::Conversion;
use crate::cluster::rules::permits::StatefulSetRole;
use crate::cluster::rules::pods::image_check::{self, State};
use crate::cluster::rules::recovery::before;
use crate::cluster::rules::storage::data_volume;

impl Situation<'_> {
    /// If the chosen templates would begin such a change, chooses them again with its blocker. The image comes first, or
    /// the Snapshot would grow old while the image is missing.
    pub(super) fn hold_until_prepared(&mut self) -> Result<(), ValidationError> {
        self.keeps_pod = data_volume::needs_new_pod(self.observed, self.template.as_ref());
        if self.keeps_pod {
            return self.choose_templates();
        }
        self.image_check =
            self.template.as_ref().and_then(|it| image_check::of(self.observed, &self.desired, it));
        if !self.image_is_unproven() {
            let chosen = [
                (StatefulSetRole::ControlPlane, self.template.as_ref()),
                (StatefulSetRole::Etcd, self.etcd_template.as_ref()),
            ];
            self.held_upgrade = before::upgrade(self.observed, chosen);
            if self.held_upgrade.is_none() {
                return Ok(());
            }
        }
        self.conversion = Conversion::Done;
        self.choose_templates()
    }

    pub(super) fn image_is_unproven(&self) -> bool {
        self.image_check.as_ref().is_some_and(|check| check.state != State::Over)
    }
}
