//! The writes for the encryption keys. They go along with a step that only declares objects, and pods follow new keys by
//! ordinary rollouts.

use std::time::Duration;

use api::reasons::cluster::{events as event, secrets_encrypted};
use encryption::{Change, Next as Rotation};
use hosted_storage::Location;
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Event, Requeue};

use super::rotation::outlives_cluster;
use crate::action::Action;
use crate::observed::Observed;
use crate::plan::{remove, until};
use crate::proposal::{Kind, Proposal, Writes};
use crate::situation::Situation;
use crate::storage::retention::has_lasting_data;

/// Marks the keys to be kept while the data is lasting. At its deletion the spec may name another storage, which was never
/// followed.
pub(crate) fn keep_keys<'a>(Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    let writes = Writes::independent(mark(observed).filter(|_| has_lasting_data(observed)));
    Proposal::default().along(|step, _| *step == Kind::Declaration, writes)
}

pub(crate) fn rotate<'a>(Situation { observed, rotation, .. }: &Situation<'_>) -> Proposal<'a> {
    let mut writes = Writes::default();
    match rotation {
        Rotation::Write(change) => {
            writes.effects.push(Effect::Act(Action::ChangeKeyring(*change)));
            writes.disruptive = true;
            if matches!(change, Change::Create(..) | Change::Add(_))
                && observed.storage().location() == Location::External
            {
                let name = encryption::secret_name(&observed.metadata.name);
                let message = format!(
                    "back up Secret {name}: the database needs its new key, which no earlier backup has"
                );
                writes.events.push(Event::warning(secrets_encrypted::ADDING_KEY, message));
            }
        }
        Rotation::Rewrite(pass, _) => {
            writes.independent.push(Effect::Act(Action::RewriteSecrets(pass.clone())));
            writes.requeue = Requeue::In(Duration::ZERO);
        }
        Rotation::Wait(.., Some(at)) => writes.requeue = until(observed, *at),
        _ => {}
    }
    Proposal::default().along(|step, _| *step == Kind::Declaration, writes)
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
