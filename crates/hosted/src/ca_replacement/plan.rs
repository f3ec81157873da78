//! The writes that replace the CAs.

use api::reasons::cluster::events::CAS_REPLACED;
use reconcile::{Effect, Event};
use serde_json::json;

use super::CaStep;
use crate::action::Action;
use crate::plan::annotate;
use crate::proposal::{Proposal, Step, Writes};
use crate::resources::inventory::Kind;
use crate::resources::template::{EACH_CA, TRUSTED_CAS};
use crate::situation::Situation;
use crate::{ca_replacement, restore};

/// The proposal, if the CAs are being replaced.
pub(crate) fn propose<'a>(situation: &'a Situation<'a>) -> Option<Proposal<'a>> {
    let Situation { observed, desired, certificates, .. } = situation;
    let step = ca_replacement::next(observed, desired, certificates)?;
    let (message, mut writes) = (format!("{step:?}"), Writes::default());
    match step {
        CaStep::Wait => return Some(Proposal::default()),
        CaStep::Record(record) => writes.effects.extend(restore::plan::change(observed, &record)),
        CaStep::GenerateCas => writes.effects.push(Effect::Act(Action::ReplaceCas)),
        CaStep::TrustCas(digest) => {
            for set in observed.sets().filter(|set| set.annotation(TRUSTED_CAS) != Some(&digest)) {
                let what = Kind::StatefulSet.id(&observed.metadata.namespace, &set.name);
                writes.effects.push(annotate(what, &set.uid, &json!({TRUSTED_CAS: digest})));
            }
            let message = "the cluster has new CAs; wake it, and replace its workers or join them again";
            writes.events.push(Event::normal(CAS_REPLACED, message));
        }
    }
    Some(Proposal::step(Step::offline(message, |plan, _| writes.add_to(plan))))
}

/// Records each CA before the user replaces any.
pub(crate) fn record_cas<'a>(
    Situation { observed, desired, certificates, .. }: &Situation<'_>,
) -> Proposal<'a> {
    let due =
        observed.control_plane.as_ref().zip(ca_replacement::digests_due(observed, desired, certificates));
    due.map_or_default(|(set, digests)| {
        let what = Kind::StatefulSet.id(&observed.metadata.namespace, &set.name);
        let effects = vec![annotate(what, &set.uid, &json!({EACH_CA: digests}))];
        Proposal::default().along(|_, _| true, Writes { effects, ..Writes::default() })
    })
}
