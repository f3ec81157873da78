//! The steps for the encryption keys, and for the CAs that stay with the data as they do. They go along with a plan that
//! only declares objects, and pods follow new keys by ordinary rollouts.

use std::time::Duration;

use api::reasons::cluster::{events as event, secrets_encrypted};
use encryption::{Change, Next as Rotation};
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Event, Guard, ObjectId, Requeue};
use serde_json::json;

use super::action::Action;
use super::{ClusterPlan, remove, until};
use crate::cluster::decide::Step;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::storage::Location;
use crate::cluster::objects::secrets;
use crate::cluster::rules::etcd::membership::MemberStep;
use crate::cluster::rules::rotation::{has_lasting_data, outlives_cluster};
use crate::cluster::rules::storage::kept_cas;
use crate::cluster::situation::Situation;

pub(super) fn accompany(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
    let observed = situation.observed;
    // The cache may still show the PVCs that a user has deleted in order to start empty.
    plan.disruptive |= plan.effects.iter().any(|effect| {
        matches!(effect, Effect::Act(Action::MakeKeys { cas, .. }) if cas.iter().any(|ca| kept_cas::is_reused(observed, *ca)))
    });
    if !matches!(
        step,
        Step::Wait(..) | Step::Settled | Step::Membership(MemberStep::Record(_) | MemberStep::Resize(_))
    ) {
        return;
    }
    // At its deletion the spec may name another storage, which was never followed.
    plan.independent.extend(mark(observed).filter(|_| has_lasting_data(observed)));
    // The copy keeps the CAs that workers trust, whatever has taken their place.
    plan.independent.extend(keep_cas(observed).filter(|_| !situation.certificates.distrusted));
    match &situation.rotation {
        Rotation::Write(change) => {
            plan.effects.push(Effect::Act(Action::ChangeKeyring(*change)));
            plan.disruptive = true;
            if matches!(change, Change::Create(..) | Change::Add(_))
                && observed.storage().location() == Location::External
            {
                let name = encryption::secret_name(&observed.metadata.name);
                let message = format!(
                    "back up Secret {name}: the database needs its new key, which no earlier backup has"
                );
                plan.events.push(Event::warning(secrets_encrypted::ADDING_KEY, message));
            }
        }
        Rotation::Rewrite(pass, _) => {
            plan.independent.push(Effect::Act(Action::RewriteSecrets(pass.clone())));
            plan.requeue = Requeue::In(Duration::ZERO);
        }
        Rotation::Wait(.., Some(at)) => plan.requeue = plan.requeue.or_sooner(until(observed, *at)),
        _ => {}
    }
}

fn mark(observed: &Observed) -> Option<Effect<Action>> {
    let secret = observed
        .keyring()
        .and(observed.key_secret())
        .filter(|it| it.annotation(encryption::KEEP).is_none())?;
    Some(encryption::keep(&observed.metadata.namespace, &observed.metadata.name, &secret.uid))
}

/// Brings the copy of the CAs up to date.
pub(super) fn keep_cas(observed: &Observed) -> Option<Effect<Action>> {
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

pub(super) fn cas_kept(observed: &Observed) -> Option<Event> {
    let copy = kept_cas::copy(observed).filter(|_| kept_cas::data_stays(observed))?;
    let message = format!("Secret {} keeps the CAs until the PVCs with the database are deleted", copy.name);
    Some(Event::normal(event::DATA_KEPT, message))
}

/// Deletes the keys with the cluster. If data stays, no later cluster of this name may delete them either.
pub(super) fn removal(observed: &Observed) -> Option<Effect<Action>> {
    let secret = observed.keyring().and(observed.key_secret())?;
    if outlives_cluster(observed) {
        mark(observed)
    } else {
        Some(remove::<Secret>(observed, &secret.name, &secret.uid))
    }
}

pub(super) fn kept(observed: &Observed) -> Option<Event> {
    let secret = observed.keyring().and(observed.key_secret()).filter(|_| outlives_cluster(observed))?;
    Some(Event::normal(
        event::DATA_KEPT,
        format!("Secret {} stays, because it decrypts the data that stays", secret.name),
    ))
}
