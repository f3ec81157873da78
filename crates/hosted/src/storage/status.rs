//! What the status says about volumes that grow.

use api::hosted::VolumeResizeStatus;

use super::growth::Growth;
use super::replacement;
use crate::situation::Situation;

pub(crate) fn volume_resize(situation: &Situation<'_>) -> Option<VolumeResizeStatus> {
    // A record is worthless without its digest, and the caches may not show yet that it is needed.
    let former =
        situation.observed.status.volume_resize.as_ref().filter(|former| former.record_digest.is_some());
    if former.is_some() && replacement::records(situation.observed).next().is_some() {
        return former.cloned();
    }
    situation.growths.first().map(of)
}

/// The status that vouches for the record of a StatefulSet which is about to be deleted.
pub(crate) fn of_replaced(growth: &Growth<'_>) -> VolumeResizeStatus {
    VolumeResizeStatus { record_digest: Some(replacement::digest(growth.set())), ..of(growth) }
}

fn of(growth: &Growth<'_>) -> VolumeResizeStatus {
    VolumeResizeStatus {
        claim: growth.size.template.clone(),
        step: format!("{:?}", growth.stage()),
        record_digest: None,
    }
}
