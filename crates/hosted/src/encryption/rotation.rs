//! What the rules of [`encryption`] mean for pods (H-102).

use api::reasons::cluster::secrets_encrypted::ADDING_KEY;
use cluster_api::ValidationError;
use encryption::{Facts, Next, Server, Start};
use hosted_storage::Location;
use pki::Keyring;

use crate::desired::Desired;
use crate::hibernation;
use crate::observed::data_record::DataPhase;
use crate::observed::{Observed, count};
use crate::preflight::keys::{applies, found, generation, had_keys};
use crate::preflight::mode;
use crate::resources::keyring::{KEYS, fingerprint};
use crate::restore::request;
use crate::storage::retention::{self, has_lasting_data};

/// The error of a spec that does not fit the keys.
pub fn error(observed: &Observed) -> Option<ValidationError> {
    if !had_keys(observed)
        && let Some(why) =
            encryption::misfit(&observed.metadata.name, observed.spec.key_generation(), found(observed), None)
    {
        const FIELD: &str = "spec.secretsEncryption";
        return Some(ValidationError::new(FIELD, "", why.trim_start_matches(FIELD).trim()));
    }
    let are_lost = observed.keyring().is_none() && had_keys(observed);
    let loses_data =
        observed.storage().location() == Location::Pod && observed.control_plane.is_some() && !are_lost;
    encryption::errors(
        &observed.metadata.name,
        observed.spec.key_generation(),
        observed.keyring(),
        loses_data,
    )
}

pub fn next(observed: &Observed, desired: &Desired<'_>) -> Next {
    if !applies(observed) {
        return Next::Off;
    }
    let restores = request::target(observed).is_some() || request::is_for_new_cluster(observed);
    let is_fixed = desired.loses_data_with_its_pod();
    let busy = [
        (restores || observed.data_phase() == DataPhase::Starting, "the end of the restore"),
        (mode::is_down(observed) || hibernation::is_stopped(observed), "the cluster to wake up"),
    ];
    let next = encryption::next(&Facts {
        cluster: &observed.metadata.name,
        desired: observed.keyring().filter(|_| is_fixed).map(|ring| ring.generation).or(generation(observed)),
        found: found(observed),
        had_keys: had_keys(observed),
        start: (!(restores && request::keeps_down(observed))).then(|| start(observed, desired)),
        servers: servers(observed),
        busy: busy.into_iter().find_map(|(applies, what)| applies.then_some(what)),
        data_may_be_old: !observed.has_served() || observed.restarts_from_survivor(),
        snapshot: observed.restore.pending.as_deref(),
        progress: &observed.rewrite,
        now: observed.now,
    });
    // Only an API server can show that the keys fit the data.
    if matches!(next, Next::Done(_) | Next::Wait(..))
        && !observed.has_served()
        && observed.spec.restore.is_none()
    {
        let message = format!(
            "waiting for the first API server to start; if the database holds the data of an earlier \
             encrypted cluster, restore that cluster's latest Secret {}",
            encryption::secret_name(&observed.metadata.name)
        );
        return Next::Wait(ADDING_KEY, message, None);
    }
    next
}

/// Users can bring their own volume or database for every storage but our etcd.
fn start(observed: &Observed, desired: &Desired<'_>) -> Start {
    if observed.control_plane.is_some() || !observed.pods.is_empty() {
        Start::Running
    } else if observed.is_new() && desired.runs_etcd() {
        Start::Empty
    } else {
        Start::WithData
    }
}

fn servers(observed: &Observed) -> Vec<Server> {
    let set = observed.control_plane.as_ref().map(|set| Server {
        name: format!("StatefulSet {}", set.name),
        uid: set.uid.clone(),
        fingerprint: fingerprint(&set.fact.template()).to_owned(),
        is_ready: set.fact.current && count(observed.pods.len()) == set.fact.replicas,
    });
    // One without pods gets the present keys when it wakes up, and only tells which key has written the data.
    let is_history = |set: &Server| {
        let is_known =
            |ring: &pki::KeyringFact| ring.names.iter().any(|name| set.fingerprint.starts_with(name));
        let is_restored = matches!(observed.data_phase(), DataPhase::Replacing | DataPhase::Starting);
        hibernation::is_stopped(observed) && (is_restored || observed.keyring().is_some_and(is_known))
    };
    let pods = observed.pods.iter().map(|pod| Server {
        name: format!("pod {}", pod.name),
        uid: pod.uid.clone(),
        fingerprint: pod.annotation(KEYS).unwrap_or(Keyring::PLAIN).to_owned(),
        is_ready: pod.fact.ready_since.is_some() && !pod.deleting,
    });
    // A cluster that was created on encrypted data without its keys never serves, until the user brings them.
    let counts = |it: &Server| {
        observed.has_served() || observed.keyring().is_none_or(|ring| ring.agrees_with(&it.fingerprint))
    };
    pods.chain(set.filter(|set| !is_history(set))).filter(counts).collect()
}

/// Whether the keys stay when the cluster is deleted, because data may stay that needs them.
pub fn outlives_cluster(observed: &Observed) -> bool {
    let deletes_claims = if observed.storage().runs_etcd() {
        observed.spec.auto_delete_etcd_claims()
    } else {
        observed.spec.auto_delete_claims()
    };
    observed.key_secret().is_some_and(|it| it.annotation(encryption::KEEP) == Some("true"))
        || has_lasting_data(observed)
        || (observed.storage().location() == Location::Claims && !deletes_claims)
        || observed.spec.key_generation().is_none()
        || retention::any_stays(observed)
}
