//! What the status says about the size of the database, and about volumes that grow.

use api::hosted::VolumeResizeStatus;

use super::growth::Growth;
use super::replacement;
use crate::observed::Observed;
use crate::situation::Situation;

/// The database of an idle cluster stays below this size, so that measuring it causes no write (H-22).
const SMALLEST_REPORTED: i64 = 32 << 20;

/// The last value stays while it is about right, and while nothing is measured, as in a hibernation.
pub(crate) fn database_size(observed: &Observed) -> Option<i64> {
    let last = observed.status.database_size;
    let Some(size) = observed.space.usage.and_then(|it| i64::try_from(it.size).ok()) else { return last };
    let is_about_right = |last: &i64| size.abs_diff(*last) <= size.unsigned_abs() / 10;
    last.filter(is_about_right).or((size >= SMALLEST_REPORTED).then_some(size))
}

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
