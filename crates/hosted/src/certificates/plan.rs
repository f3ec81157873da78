//! What certificates wait for, and the copy of the CAs that stays with kept data.

use api::reasons::cluster::events as event;
use api::reasons::cluster::kubeconfig_secret_available::NOT_OURS;
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Event, Guard, ObjectId};
use serde_json::json;
use workload::keys::KubeconfigState;

use super::kept_cas;
use crate::action::Action;
use crate::observed::Observed;
use crate::plan::remove;
use crate::proposal::{Kind, Progress, Proposal, Writes};
use crate::resources::secrets;
use crate::situation::Situation;

pub(crate) fn propose<'a>(Situation { observed, certificates, .. }: &Situation<'_>) -> Proposal<'a> {
    let progress = certificates.problem.as_ref().map(|problem| Progress {
        // A Secret that the user restores may lack the label by which Secrets are watched.
        until: observed.now.checked_add(SignedDuration::from_mins(1)).ok(),
        ..Progress::new(problem.reason.name, &problem.message)
    });
    // The copy keeps the CAs that workers trust, whatever has taken their place.
    let copy = Writes::independent(keep_cas(observed).filter(|_| !certificates.distrusted));
    Proposal { progress, ..Proposal::default() }
        .again_at(observed, certificates.timer)
        .along(|step, _| *step == Kind::Declaration, copy)
}

pub(crate) fn await_kubeconfig<'a>(Situation { observed, kubeconfig, .. }: &Situation<'_>) -> Proposal<'a> {
    match kubeconfig {
        Some(KubeconfigState::NotOurs) => {
            Proposal::wait(NOT_OURS.name, "somebody else has created the Secret for the kubeconfig")
        }
        Some(KubeconfigState::UpToDate(renewal)) => Proposal::default().again_at(observed, *renewal),
        _ => Proposal::default(),
    }
}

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
