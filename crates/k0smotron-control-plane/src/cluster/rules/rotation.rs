//! What the rules of [`encryption`] mean for pods (H-102).

use api::reasons::cluster::secrets_encrypted::ADDING_KEY;
use cluster_api::ValidationError;
use encryption::{Facts, Found, Next, Server, Start};
use pki::Keyring;
use serde_json::Value;

use super::pods::hibernation;
use super::recovery::request;
use super::storage::{database_in_pod, retention};
use crate::cluster::model::data_record::DataPhase;
use crate::cluster::model::observed::{Observed, count};
use crate::cluster::model::storage::Location;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::objects::inventory::is_config_revision;
use crate::cluster::objects::keyring::{KEYS, stamp};
use crate::cluster::rules::mode;

/// The wanted generation. The last valid spec may be older than the keys.
pub fn generation(seen: &Observed) -> Option<i32> {
    seen.spec.key_generation().max(seen.keyring().map(|ring| ring.generation))
}

/// Whether the cluster has keys, or should have.
pub fn applies(seen: &Observed) -> bool {
    generation(seen).is_some() || had_keys(seen)
}

fn had_keys(seen: &Observed) -> bool {
    seen.secrets.iter().any(|it| it.fact.keyring.is_some() && is_config_revision(it))
        || seen.control_plane.as_ref().is_some_and(|set| set.fact.template.contains(KEYS))
}

pub fn found(seen: &Observed) -> Found<'_> {
    seen.key_secret().map(|it| &it.fact).into()
}

/// The error of a spec that does not fit the keys.
pub fn error(seen: &Observed) -> Option<ValidationError> {
    if !had_keys(seen)
        && let Some(why) =
            encryption::misfit(&seen.origin.name, seen.spec.key_generation(), found(seen), None)
    {
        const FIELD: &str = "spec.secretsEncryption";
        return Some(ValidationError::new(FIELD, "", why.trim_start_matches(FIELD).trim()));
    }
    let are_lost = seen.keyring().is_none() && had_keys(seen);
    let loses_data = seen.storage().location() == Location::Pod && seen.control_plane.is_some() && !are_lost;
    encryption::errors(&seen.origin.name, seen.spec.key_generation(), seen.keyring(), loses_data)
}

pub fn next(seen: &Observed, wanted: &Wanted<'_>) -> Next {
    if !applies(seen) {
        return Next::Off;
    }
    let restores = request::target(seen).is_some() || request::is_for_new_cluster(seen);
    let is_fixed = wanted.loses_data_with_its_pod();
    let busy = [
        (restores || seen.data_phase() == DataPhase::Starting, "the end of the restore"),
        (mode::is_down(seen) || hibernation::is_stopped(seen), "the cluster to wake up"),
    ];
    let next = encryption::next(&Facts {
        cluster: &seen.origin.name,
        wanted: seen.keyring().filter(|_| is_fixed).map(|ring| ring.generation).or(generation(seen)),
        found: found(seen),
        had_keys: had_keys(seen),
        start: (!(restores && request::keeps_down(seen))).then(|| start(seen, wanted)),
        servers: servers(seen),
        busy: busy.into_iter().find_map(|(applies, what)| applies.then_some(what)),
        data_may_be_old: !seen.has_served() || seen.quorum_recovery().is_some(),
        snapshot: seen.recovery.pending.as_deref(),
        progress: &seen.rewrite,
        now: seen.now,
    });
    // Only an API server can show that the keys fit the data.
    if matches!(next, Next::Done(_) | Next::Wait(..)) && !seen.has_served() && seen.spec.restore.is_none() {
        let message = format!(
            "waiting for the first API server to start; if the database holds the data of an earlier \
             encrypted cluster, restore that cluster's latest Secret {}",
            encryption::secret_name(&seen.origin.name)
        );
        return Next::Wait(ADDING_KEY, message, None);
    }
    next
}

/// Users can bring their own volume or database for every storage but our etcd.
fn start(seen: &Observed, wanted: &Wanted<'_>) -> Start {
    if seen.control_plane.is_some() || !seen.pods.is_empty() {
        Start::Running
    } else if seen.is_new() && wanted.runs_etcd() {
        Start::Empty
    } else {
        Start::WithData
    }
}

fn servers(seen: &Observed) -> Vec<Server> {
    let set = seen.control_plane.as_ref().map(|set| Server {
        name: format!("StatefulSet {}", set.name),
        uid: set.uid.clone(),
        stamp: stamp(&set.fact.template()).to_owned(),
        is_ready: set.fact.current && count(seen.pods.len()) == set.fact.replicas,
    });
    // One without pods gets the present keys when it wakes up, and only tells which key has written the data.
    let is_history = |set: &Server| {
        let is_known = |ring: &pki::KeyringFact| ring.names.iter().any(|name| set.stamp.starts_with(name));
        let is_restored = matches!(seen.data_phase(), DataPhase::Replacing | DataPhase::Starting);
        hibernation::is_stopped(seen) && (is_restored || seen.keyring().is_some_and(is_known))
    };
    let pods = seen.pods.iter().map(|pod| Server {
        name: format!("pod {}", pod.name),
        uid: pod.uid.clone(),
        stamp: pod.annotation(KEYS).unwrap_or(Keyring::PLAIN).to_owned(),
        is_ready: pod.fact.ready_since.is_some() && !pod.deleting,
    });
    // A cluster that was created on encrypted data without its keys never serves, until the user brings them.
    let counts =
        |it: &Server| seen.has_served() || seen.keyring().is_none_or(|ring| ring.agrees_with(&it.stamp));
    pods.chain(set.filter(|set| !is_history(set))).filter(counts).collect()
}

/// Whether pods of this template can read all data, and write only what others can read.
pub fn allows(seen: &Observed, template: &Value) -> bool {
    match seen.keyring() {
        Some(ring) => ring.is_readable_with(stamp(template)) && ring.agrees_with(stamp(template)),
        None => seen
            .control_plane
            .as_ref()
            .is_none_or(|set| !had_keys(seen) || stamp(&set.fact.template()) == stamp(template)),
    }
}

/// Whether the keyring is not ready for the Snapshot that is being restored.
pub fn lacks_restored_keys(seen: &Observed) -> bool {
    generation(seen).is_some()
        && seen.keyring().is_none_or(|ring| !ring.is_ready_for(seen.recovery.keyring.as_ref()))
}

/// Whether no deletion of the cluster removes its data.
pub fn has_lasting_data(seen: &Observed) -> bool {
    !matches!(seen.storage().location(), Location::Pod | Location::Claims)
        || database_in_pod::is_on_another_volume(seen)
}

/// Whether the keys stay when the cluster is deleted, because data may stay that needs them.
pub fn outlives_cluster(seen: &Observed) -> bool {
    let deletes_claims = if seen.storage().runs_etcd() {
        seen.spec.auto_delete_etcd_claims()
    } else {
        seen.spec.auto_delete_claims()
    };
    seen.key_secret().is_some_and(|it| it.annotation(encryption::KEEP) == Some("true"))
        || has_lasting_data(seen)
        || (seen.storage().location() == Location::Claims && !deletes_claims)
        || seen.spec.key_generation().is_none()
        || retention::any_stays(seen)
}
