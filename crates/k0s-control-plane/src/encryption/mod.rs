//! `spec.secretsEncryption` on Machines. The steps are those of the crate `encryption`.

pub mod facts;
pub mod observe;
#[cfg(test)]
pub mod tests;

use std::time::Duration;

use api::reasons::cluster::secrets_encrypted::ADDING_KEY;
use api::reasons::k0s_control_plane::reconciled;
use api::security::ENCRYPTION_FLAG;
use cluster_api::names::FINALIZER_ORPHAN;
use cluster_api::{Reason, ValidationError};
use encryption::{Change, KEEP, Next, Server, Start};
use k0s::{ClusterConfig, Liveness, Storage};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use membership::{Facts, Members, Role};
use pki::Keyring;
use reconcile::{Effect, Event, ObjectId};
use serde_json::json;
use workload::keys::on_host::{ENCRYPTION_KEYS, KEYRING};

use crate::action::Action;
use crate::desired::{config, refused};
use crate::observed::{Observed, OwnMachine, patch};
use crate::ownership;
use crate::restore::stored::Phase;

/// A key Secret that a user brings back may lack the label by which it is watched.
const LOOK_FOR_KEYS: Duration = Duration::from_secs(15);

pub fn next(observed: &Observed, facts: &Facts) -> Next {
    let members = Members::of(facts);
    let has_strangers = !observed.others.is_empty()
        || members.as_ref().is_some_and(|it| !it.without_machine.is_empty())
        || ownership::missing_machine(facts).is_some();
    let awaited = [
        (!observed.errors.is_empty(), "a valid spec"),
        (phase(observed).is_some_and(|it| it != Phase::Discarding), "the end of the restore"),
        (has_strangers, "each controller to have a Machine of this control plane"),
    ];
    decide(observed, members.as_ref(), awaited.into_iter().find_map(|(waits, what)| waits.then_some(what)))
}

fn decide(observed: &Observed, members: Option<&Members>, busy: Option<&str>) -> Next {
    let own = &observed.keyring;
    let server = |machine: &OwnMachine| Server {
        name: format!("Machine {}", machine.name()),
        uid: machine.object.uid().unwrap_or_default(),
        fingerprint: own.fingerprint(machine).to_owned(),
        is_ready: !machine.object.is_deleting()
            && members
                .and_then(|it| it.named(machine.name()))
                .is_some_and(|it| it.role == Role::Voter && it.liveness == Some(Liveness::Fresh)),
    };
    encryption::next(&encryption::Facts {
        cluster: observed.cluster_name(),
        desired: own
            .ring()
            .filter(|_| loses_data(observed))
            .map(|it| it.generation)
            .or(observed.key_generation()),
        found: own.found(),
        had_keys: observed.had_keyring(),
        start: start(observed),
        servers: counted(observed).map(server).collect(),
        busy,
        data_may_be_old: start(observed) == Some(Start::WithData),
        snapshot: own.snapshot.as_deref(),
        progress: &own.progress,
        now: observed.now,
    })
}

/// Every Machine counts until it is gone, because its host may start an API server at any time. The exception is a first
/// controller on a database whose keys it lacks: it never serves, and is replaced when the user brings them.
fn counted(observed: &Observed) -> impl Iterator<Item = &OwnMachine> {
    let (own, is_first) = (&observed.keyring, observed.machines.len() == 1 && !observed.is_initialized());
    observed.machines.iter().filter(move |it| {
        !(is_first && has_external_data(it))
            || own.ring().is_none_or(|ring| ring.agrees_with(own.fingerprint(it)))
    })
}

/// Why a Machine is outdated. A keyring that does not fit all controllers is no reason to replace one.
pub fn change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let own = &observed.keyring;
    let ring = own.ring().filter(|ring| counted(observed).all(|it| ring.agrees_with(own.fingerprint(it))))?;
    (own.fingerprint(machine) != ring.fingerprint())
        .then(|| "the keys of spec.secretsEncryption have changed".to_owned())
}

/// Whether a rollout would delete the database.
fn loses_data(observed: &Observed) -> bool {
    !observed.machines.is_empty() && observed.storage() == membership::Storage::Local
}

fn phase(observed: &Observed) -> Option<Phase> {
    observed.restore.record.run.as_ref().map(|run| run.phase)
}

fn start(observed: &Observed) -> Option<Start> {
    if !observed.machines.is_empty() || observed.is_adopting() {
        return (!matches!(phase(observed), Some(Phase::Checked | Phase::Releasing)))
            .then_some(Start::Running);
    }
    // A cluster that has lost all controllers returns only by a restore.
    let restores = observed.is_initialized()
        || observed.awaits_founder()
        || observed.object.spec.snapshot_to_restore().is_some();
    (!restores).then(|| if may_have_external_data(observed) { Start::WithData } else { Start::Empty })
}

/// Why no Machine may be created or given up. A restore brings the keys that its data needs.
pub fn blocker(observed: &Observed) -> Option<(Reason, String)> {
    let next = decide(observed, None, None);
    let holds = next.holds_servers() && phase(observed) != Some(Phase::Checked);
    next.condition().filter(|_| holds).map(|it| (reconciled::REFERENCE_MISSING, it.message))
}

/// Adds the error of an otherwise valid spec that does not fit the keys, the controllers or the database.
pub fn validate(observed: &mut Observed) {
    if observed.errors.is_empty() {
        observed.errors = Vec::from_iter(error(observed).or_else(|| config::nats_error(observed)));
    }
}

fn error(observed: &Observed) -> Option<ValidationError> {
    let (own, cluster, desired) =
        (&observed.keyring, observed.cluster_name(), observed.object.spec.key_generation());
    if own.ring().is_none() {
        // Lost keys are no fault of the spec.
        desired.filter(|_| !observed.had_keyring())?;
        let why = encryption::misfit(cluster, desired, own.found(), None);
        if let Some(why) = why.or_else(|| observed.machines.iter().find_map(other_keys)) {
            const FIELD: &str = "spec.secretsEncryption";
            return Some(ValidationError::new(FIELD, "", why.trim_start_matches(FIELD).trim()));
        }
    }
    encryption::errors(cluster, desired, own.ring(), loses_data(observed))
}

/// Whether a controller has the user's own flag. It keeps that when the spec no longer has it.
pub fn has_own_flag(machine: &OwnMachine) -> bool {
    machine.k0s_config().is_some_and(|config| {
        KEYRING.path(config).is_none()
            && config.flags_of("api").any(|flag| flag.name.replace('_', "-") == ENCRYPTION_FLAG)
    })
}

/// Why a controller may have written Secrets that our keys cannot read.
fn other_keys(machine: &OwnMachine) -> Option<String> {
    let name = machine.name();
    if has_own_flag(machine) {
        return Some(format!(
            "Machine {name} runs with your own {ENCRYPTION_FLAG}, whose keys new controllers would lack; keep that \
             flag instead, or first decrypt all Secrets and replace the Machines without it"
        ));
    }
    let is_known = match &machine.config {
        Some(config) => config.fact.k0s.is_some() && !config.fact.has_own_file,
        None => machine.is_released() || machine.installation().is_some_and(|it| it.config_file.is_none()),
    };
    (!is_known && !machine.has(ENCRYPTION_KEYS)).then(|| {
        format!(
            "the k0s configuration of Machine {name} is not known; if its API server runs without {ENCRYPTION_FLAG}, \
             annotate the Machine with {ENCRYPTION_KEYS}={}",
            Keyring::PLAIN
        )
    })
}

/// Copies the fingerprint of the bootstrap data to the Machine, which outlives that.
pub fn record(observed: &Observed, machine: &OwnMachine) -> Option<Effect<Action>> {
    let fingerprint = observed.keyring.fingerprint(machine);
    (machine.annotation(ENCRYPTION_KEYS).unwrap_or(Keyring::PLAIN) != fingerprint)
        .then(|| patch::annotate(&machine.object, &json!({ ENCRYPTION_KEYS: fingerprint })))
}

pub fn requeue(observed: &Observed, next: &Next) -> reconcile::Requeue {
    reconcile::Requeue::In(match next {
        Next::Rewrite(..) => Duration::ZERO,
        Next::Wait(.., Some(until)) => until.duration_since(observed.now).unsigned_abs(),
        Next::Unusable(_) => LOOK_FOR_KEYS,
        _ => return reconcile::Requeue::OnChange,
    })
}

/// Without the arguments, because `--single` hides where the data is.
fn is_external(config: &ClusterConfig) -> bool {
    Storage::of::<&str>(config, &[]) == Storage::Shared
}

fn may_have_external_data(observed: &Observed) -> bool {
    observed.object.spec.k0s_config_spec.cluster_config().ok().is_none_or(|it| is_external(&it))
}

fn has_external_data(machine: &OwnMachine) -> bool {
    machine.k0s_config().is_some_and(is_external) || refused::storage_of(machine) == Some(Storage::Shared)
}

/// No Snapshot holds the keys of such data.
pub fn backup_warning(observed: &Observed, change: Change) -> Option<Event> {
    (matches!(change, Change::Create(..) | Change::Add(_)) && may_have_external_data(observed)).then(|| {
        let name = encryption::secret_name(observed.cluster_name());
        Event::warning(
            ADDING_KEY,
            format!("back up Secret {name}: the database needs its new key, which no earlier backup has"),
        )
    })
}

/// The uid of a key Secret that a control plane may delete.
fn unmarked(observed: &Observed) -> Option<&str> {
    let secret = observed.keyring.ring().and(observed.keyring.secret.as_ref())?;
    (secret.annotation(KEEP) != Some("true")).then(|| secret.uid())
}

/// Marks the keys of external data while Machines tell where that is. The spec may have an edit that was refused.
pub fn keep(observed: &Observed) -> Option<Effect<Action>> {
    let uid = unmarked(observed).filter(|_| observed.machines.iter().any(has_external_data))?;
    Some(encryption::keep(observed.namespace(), observed.cluster_name(), uid))
}

/// Precedes the removal of the finalizer. Keys that the spec does not ask for may be those of a former cluster. If they
/// stay, no later cluster of this name may delete them either.
pub fn deletion(observed: &Observed) -> Option<Effect<Action>> {
    let (namespace, cluster, uid) = (observed.namespace(), observed.cluster_name(), unmarked(observed)?);
    let stays = may_have_external_data(observed)
        || observed.object.spec.key_generation().is_none()
        || !observed.others.is_empty()
        || observed.object.finalizers().iter().any(|it| it == FINALIZER_ORPHAN);
    let what = ObjectId::of::<Secret>(namespace, &encryption::secret_name(cluster));
    Some(if stays {
        encryption::keep(namespace, cluster, uid)
    } else {
        Effect::Delete { what, uid: uid.to_owned() }
    })
}
