//! The steps for the encryption keys, and for the CAs that stay with the data as they do. They go along with a plan that
//! only declares objects, and pods follow new keys by ordinary rollouts.

use std::time::Duration;

use api::reasons::cluster::{events as event, secrets_encrypted};
use encryption::{Change, Next as Rotation};
use hosted_storage::Location;
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Event, Requeue};

use super::rotation::outlives_cluster;
use crate::action::Action;
use crate::certificates::kept_cas;
use crate::certificates::plan::keep_cas;
use crate::decide::Step;
use crate::etcd::membership::MemberStep;
use crate::observed::Observed;
use crate::plan::{ClusterPlan, remove, until};
use crate::situation::Situation;
use crate::storage::retention::has_lasting_data;

pub(crate) fn accompany(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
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

/// Deletes the keys with the cluster. If data stays, no later cluster of this name may delete them either.
pub(crate) fn removal(observed: &Observed) -> Option<Effect<Action>> {
    let secret = observed.keyring().and(observed.key_secret())?;
    if outlives_cluster(observed) {
        mark(observed)
    } else {
        Some(remove::<Secret>(observed, &secret.name, &secret.uid))
    }
}

pub(crate) fn kept(observed: &Observed) -> Option<Event> {
    let secret = observed.keyring().and(observed.key_secret()).filter(|_| outlives_cluster(observed))?;
    Some(Event::normal(
        event::DATA_KEPT,
        format!("Secret {} stays, because it decrypts the data that stays", secret.name),
    ))
}
