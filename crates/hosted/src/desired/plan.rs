//! What the spec waits for.

use api::reasons::cluster::reconciled::DATA_SOURCE_MISSING;

use crate::proposal::Proposal;
use crate::situation::Situation;

pub(crate) fn propose<'a>(Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    (observed.source.missing())
        .map_or_default(|message| Proposal::wait(DATA_SOURCE_MISSING.name, message))
        .again_at(observed, observed.spec_retry())
}
