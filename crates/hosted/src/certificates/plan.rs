//! The writes for new CAs, and for the copy of the CAs that stays with kept data.

use api::reasons::cluster::events as event;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Guard, ObjectId};
use serde_json::json;

use super::{kept_cas, new_cas};
use crate::action::Action;
use crate::observed::Observed;
use crate::plan::{annotate, remove};
use crate::resources::inventory::Kind;
use crate::resources::secrets;
use crate::resources::template::EACH_CA;
use crate::situation::Situation;

/// Brings the copy of the CAs up to date.
pub(crate) fn keep_cas(observed: &Observed) -> Option<Effect<Action>> {
    // Garbage collection may have deleted some of them already.
    if observed.deleting && observed.other_finalizers.iter().any(|it| it == "foregroundDeletion") {
        return None;
    }
    let Some(due) = kept_cas::due(observed) else {
        let copy = kept_cas::lacking_an_owner(observed)?;
        let owners: Vec<_> = kept_cas::owners(observed).map(secrets::as_owner).collect();
        return Some(Effect::Patch {
            what: ObjectId::of::<Secret>(&observed.metadata.namespace, &copy.name),
            guard: Guard::Uid(copy.uid.clone()),
            patch: json!({"metadata": {"ownerReferences": owners}}),
        });
    };
    if due.is_empty() {
        return kept_cas::copy(observed).map(|copy| remove::<Secret>(observed, &copy.name, &copy.uid));
    }
    Some(Effect::Act(Action::KeepCas))
}

pub(crate) fn cas_kept(observed: &Observed) -> Option<Event> {
    let copy = kept_cas::copy(observed).filter(|_| kept_cas::data_stays(observed))?;
    let message = format!("Secret {} keeps the CAs until the PVCs with the database are deleted", copy.name);
    Some(Event::normal(event::DATA_KEPT, message))
}

/// Records each CA before the user replaces any.
pub(crate) fn record_cas(
    Situation { observed, desired, certificates, .. }: &Situation<'_>,
) -> Option<Effect<Action>> {
    let set = observed.control_plane.as_ref()?;
    let digests = new_cas::digests_due(observed, desired, certificates)?;
    let what = Kind::StatefulSet.id(&observed.metadata.namespace, &set.name);
    Some(annotate(what, &set.uid, &json!({EACH_CA: digests})))
}
