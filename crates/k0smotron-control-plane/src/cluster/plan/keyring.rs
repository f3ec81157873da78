//! The steps for the encryption keys, and for the CAs that stay with the data as they do. They go along with a plan that
//! only declares objects, and pods follow new keys by ordinary rollouts.

use std::time::Duration;

use api::reasons::cluster::{events as event, secrets_encrypted};
use encryption::{Change, Next as Rotation};
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Event, Guard, Next, ObjectId};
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
    let seen = situation.seen;
    // The cache may still show the PVCs that a user has deleted in order to start empty.
    plan.disruptive |= plan.effects.iter().any(|effect| {
        matches!(effect, Effect::Act(Action::MakeKeys { cas, .. }) if cas.iter().any(|ca| kept_cas::is_reused(seen, *ca)))
    });
    if !matches!(
        step,
        Step::Wait(..) | Step::Settled | Step::Membership(MemberStep::Record(_) | MemberStep::Resize(_))
    ) {
        return;
    }
    // At its deletion the spec may name another storage, which was never followed.
    plan.independent.extend(mark(seen).filter(|_| has_lasting_data(seen)));
    // The copy keeps the CAs that workers trust, whatever has taken their place.
    plan.independent.extend(keep_cas(seen).filter(|_| !situation.certificates.distrusted));
    match &situation.rotation {
        Rotation::Write(change) => {
            plan.effects.push(Effect::Act(Action::ChangeKeyring(*change)));
            plan.disruptive = true;
            if matches!(change, Change::Create(..) | Change::Add(_))
                && seen.storage().location() == Location::External
            {
                let name = encryption::secret_name(&seen.origin.name);
                let message = format!(
                    "back up Secret {name}: the database needs its new key, which no earlier backup has"
                );
                plan.events.push(Event::warning(secrets_encrypted::ADDING_KEY, message));
            }
        }
        Rotation::Rewrite(pass, _) => {
            plan.independent.push(Effect::Act(Action::RewriteSecrets(pass.clone())));
            plan.next = Next::In(Duration::ZERO);
        }
        Rotation::Wait(.., Some(at)) => plan.next = plan.next.or_sooner(until(seen, *at)),
        _ => {}
    }
}

fn mark(seen: &Observed) -> Option<Effect<Action>> {
    let secret =
        seen.keyring().and(seen.key_secret()).filter(|it| it.annotation(encryption::KEEP).is_none())?;
    Some(encryption::keep(&seen.origin.namespace, &seen.origin.name, &secret.uid))
}

/// Brings the copy of the CAs up to date.
pub(super) fn keep_cas(seen: &Observed) -> Option<Effect<Action>> {
    // Garbage collection may have deleted some of them already.
    if seen.deleting && seen.other_finalizers.iter().any(|it| it == "foregroundDeletion") {
        return None;
    }
    let Some(due) = kept_cas::due(seen) else {
        let copy = kept_cas::lacking_an_owner(seen)?;
        let owners: Vec<_> = kept_cas::owners(seen).map(secrets::as_owner).collect();
        return Some(Effect::Patch {
            what: ObjectId::of::<Secret>(&seen.origin.namespace, &copy.name),
            guard: Guard::Uid(copy.uid.clone()),
            patch: json!({"metadata": {"ownerReferences": owners}}),
        });
    };
    if due.is_empty() {
        return kept_cas::copy(seen).map(|copy| remove::<Secret>(seen, &copy.name, &copy.uid));
    }
    Some(Effect::Act(Action::KeepCas))
}

pub(super) fn cas_kept(seen: &Observed) -> Option<Event> {
    let copy = kept_cas::copy(seen).filter(|_| kept_cas::data_stays(seen))?;
    let message = format!("Secret {} keeps the CAs until the PVCs with the database are deleted", copy.name);
    Some(Event::normal(event::DATA_KEPT, message))
}

/// Deletes the keys with the cluster. If data stays, no later cluster of this name may delete them either.
pub(super) fn removal(seen: &Observed) -> Option<Effect<Action>> {
    let secret = seen.keyring().and(seen.key_secret())?;
    if outlives_cluster(seen) { mark(seen) } else { Some(remove::<Secret>(seen, &secret.name, &secret.uid)) }
}

pub(super) fn kept(seen: &Observed) -> Option<Event> {
    let secret = seen.keyring().and(seen.key_secret()).filter(|_| outlives_cluster(seen))?;
    Some(Event::normal(
        event::DATA_KEPT,
        format!("Secret {} stays, because it decrypts the data that stays", secret.name),
    ))
}
