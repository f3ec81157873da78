//! The next step. The rules, in order:
//!
//! 1. The keys are lost, damaged, or not those of the API servers: change nothing.
//! 2. There are none yet: create the first.
//! 3. The data may be older than the last rewrite: record that another one is due.
//! 4. All Secrets have the key of the desired generation: nothing to do.
//! 5. An API server has another keyring or is not ready, or the control plane is busy: wait.
//! 6. A Snapshot is being taken, which a rollout could interrupt: wait.
//! 7. A new key only reads: let it write.
//! 8. A higher generation is desired: add its key.
//! 9. Rewrite all Secrets, and record that.

use api::reasons::cluster::secrets_encrypted as reasons;
use cluster_api::{Reason, ValidationError};
use jiff::Timestamp;
use pki::{Keyring, KeyringFact};
use reconcile::Condition;
use workload::SecretFact;

use crate::{Change, Progress, Start, secret_name};

const FIELD: &str = "spec.secretsEncryption.keyGeneration";
/// No rotation begins with so many keys, so that there is room for those of a Snapshot of another cluster.
const FULL: usize = Keyring::MOST_KEYS / 2;

/// The key Secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Found<'a> {
    /// The Secret does not exist.
    Nothing,
    /// The Secret has no keyring of ours.
    Other,
    /// The Secret has this keyring.
    Keys(&'a KeyringFact),
}

impl<'a> From<Option<&'a SecretFact>> for Found<'a> {
    fn from(secret: Option<&'a SecretFact>) -> Self {
        secret.map_or(Self::Nothing, |it| it.keyring.as_deref().map_or(Self::Other, Self::Keys))
    }
}

/// An API server that may run now or later, also one that is starting, ending or unreachable; or a template for such.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Server {
    /// The API server's kind and name.
    pub name: String,
    pub uid: String,
    /// The API server's [`KeyringFact::fingerprint`], or [`Keyring::PLAIN`].
    pub fingerprint: String,
    /// The API server serves, and is not being deleted.
    pub is_ready: bool,
}

/// All that the next step depends on.
#[derive(Clone, Debug)]
pub struct Facts<'a> {
    /// The name of the cluster.
    pub cluster: &'a str,
    /// The `keyGeneration` of the spec that is followed.
    pub desired: Option<i32>,
    /// The key Secret.
    pub found: Found<'a>,
    /// Something besides `servers` shows that the cluster has had keys.
    pub had_keys: bool,
    /// What a first key would meet; `None` while the keys are to come from a Snapshot.
    pub start: Option<Start>,
    pub servers: Vec<Server>,
    /// What the control plane waits for, such as the end of a restore.
    pub busy: Option<&'a str>,
    /// A copy of unknown age is about to serve, such as kept volumes or the last member of an etcd.
    pub data_may_be_old: bool,
    /// A Snapshot that is being taken.
    pub snapshot: Option<&'a str>,
    /// The rewrite that this process has begun last.
    pub progress: &'a Progress,
    pub now: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// The cluster is not encrypted.
    Off,
    /// The user must bring the keys back.
    Unusable(String),
    /// The keys come with a restore.
    AwaitRestore,
    /// Write the key Secret, if live reads confirm it.
    Write(Change),
    /// Go on with this pass of [`crate::Rewrites::step`], and look again at once. With the cause of the last failure.
    Rewrite(String, Option<String>),
    /// Wait, at most until then.
    Wait(Reason, String, Option<Timestamp>),
    /// Nothing is to do for this generation.
    Done(i32),
}

pub fn next(facts: &Facts<'_>) -> Next {
    let Found::Keys(ring) = facts.found else { return without_keys(facts) };
    if let Some(Server { name, fingerprint, .. }) =
        facts.servers.iter().find(|it| !ring.agrees_with(&it.fingerprint))
    {
        let (ours, theirs) = (brief(&ring.fingerprint()), brief(fingerprint));
        return unusable(facts, &format!("has the keys {ours}, but the API server of {name} uses {theirs}"));
    }
    if facts.data_may_be_old && ring.rewritten && ring.names.len() > 1 {
        return Next::Write(Change::Reopen);
    }
    // A Secret that a user has created again may not say that its key has yet to write.
    let raised =
        facts.desired.filter(|desired| *desired > ring.generation || ring.writer() == Keyring::PLAIN);
    if ring.rewritten && raised.is_none() {
        return Next::Done(ring.generation);
    }
    if let Some(awaited) = awaited(facts, &ring.fingerprint()) {
        let adds = ring.incoming.is_some() || ring.rewritten;
        let reason = if adds { reasons::ADDING_KEY } else { reasons::SWITCHING_KEY };
        return Next::Wait(reason, format!("waiting for {awaited}"), None);
    }
    if let Some(snapshot) = facts.snapshot {
        return Next::Wait(
            reasons::WAITING_FOR_SNAPSHOT,
            format!("Snapshot {snapshot} is being taken"),
            None,
        );
    }
    if ring.incoming.is_some() {
        return Next::Write(Change::Switch);
    }
    match raised {
        Some(generation) => Next::Write(Change::Add(generation)),
        None => rewrite(facts, ring).unwrap_or(Next::Write(Change::Finish)),
    }
}

/// A fingerprint for a message. It grows with each rotation.
fn brief(fingerprint: &str) -> String {
    let names: Vec<_> = fingerprint.split(',').collect();
    match names.split_at_checked(3) {
        Some((first, rest)) if !rest.is_empty() => format!("{} and {} more", first.join(","), rest.len()),
        _ => fingerprint.to_owned(),
    }
}

fn without_keys(facts: &Facts<'_>) -> Next {
    let had_keys = facts.had_keys || facts.servers.iter().any(|it| it.fingerprint != Keyring::PLAIN);
    match (facts.found, facts.desired, facts.start) {
        (Found::Other, ..) if had_keys => {
            unusable(facts, &format!("is damaged, or has more than {} keys", Keyring::MOST_KEYS))
        }
        (Found::Nothing, Some(_), None) => Next::AwaitRestore,
        _ if had_keys => unusable(facts, "is missing"),
        (_, None, _) => Next::Off,
        (Found::Nothing, Some(desired), Some(start)) => Next::Write(Change::Create(start, desired)),
        _ => Next::Unusable(in_the_way(facts.cluster)),
    }
}

fn unusable(facts: &Facts<'_>, what: &str) -> Next {
    Next::Unusable(format!(
        "Secret {} (spec.secretsEncryption) {what}; restore it from a backup or from an API server's {}, because no other \
         keys can read the cluster's Secrets (see \"Lost keys\" in the manual)",
        secret_name(facts.cluster),
        Keyring::CONFIG
    ))
}

fn in_the_way(cluster: &str) -> String {
    format!(
        "Secret {} has the name that spec.secretsEncryption needs, but holds no usable keyring; move its \
         content to another Secret and delete it, or undo the change",
        secret_name(cluster)
    )
}

fn awaited(facts: &Facts<'_>, fingerprint: &str) -> Option<String> {
    let outdated = facts.servers.iter().find(|it| it.fingerprint != fingerprint);
    let unready = facts.servers.iter().find(|it| !it.is_ready);
    (facts.busy.map(str::to_owned))
        .or(outdated.map(|it| format!("{} to get the keys {}", it.name, brief(fingerprint))))
        .or(unready.map(|it| format!("{} to be ready", it.name)))
        .or(facts.servers.is_empty().then(|| "an API server".to_owned()))
        .or(facts.data_may_be_old.then(|| "the end of the recovery".to_owned()))
}

/// What is left of rule 9. Other API servers may serve other data, so they need another pass.
fn rewrite(facts: &Facts<'_>, ring: &KeyringFact) -> Option<Next> {
    ring.names.get(1)?;
    let mut uids: Vec<_> = facts.servers.iter().map(|it| it.uid.as_str()).collect();
    uids.sort_unstable();
    let pass = format!("{} {}", ring.fingerprint(), uids.join(","));
    let Some(progress) = Some(facts.progress).filter(|it| it.pass == pass) else {
        return Some(Next::Rewrite(pass, None));
    };
    match &progress.failure {
        _ if progress.is_complete => None,
        Some(failure) if failure.again > facts.now => {
            Some(Next::Wait(reasons::REWRITE_FAILED, failure.message.clone(), Some(failure.again)))
        }
        failure => Some(Next::Rewrite(pass, failure.as_ref().map(|it| it.message.clone()))),
    }
}

impl Next {
    /// Whether the keyring for a new API server is not known.
    pub fn holds_servers(&self) -> bool {
        matches!(self, Self::Unusable(_) | Self::AwaitRestore | Self::Write(Change::Create(..)))
    }

    /// The condition `SecretsEncrypted`.
    pub fn condition(&self) -> Option<Condition> {
        let (reason, message) = match self {
            Self::Off => return None,
            Self::Done(generation) => {
                let message = format!("all Secrets have the key of generation {generation}");
                return Some(Condition::new(reasons::TYPE, true, reasons::ENCRYPTED, message));
            }
            Self::Unusable(why) => (reasons::KEYS_UNUSABLE, why.as_str()),
            Self::Wait(reason, why, _) => (*reason, why.as_str()),
            Self::Rewrite(_, Some(why)) => (reasons::REWRITE_FAILED, why.as_str()),
            Self::Rewrite(..) | Self::Write(Change::Finish | Change::Reopen) => {
                (reasons::REWRITING, "all Secrets are being rewritten")
            }
            Self::AwaitRestore => (reasons::ADDING_KEY, "the keys come with the restore"),
            Self::Write(Change::Create(..) | Change::Add(_)) => (reasons::ADDING_KEY, "a key is being added"),
            Self::Write(Change::Switch) => (reasons::SWITCHING_KEY, "all API servers have the new key"),
        };
        Some(Condition::new(reasons::TYPE, false, reason, message))
    }
}

/// The error of a spec that does not fit the keyring. `loses_data`: a rollout would delete the database, so a
/// keyring that has lost its generation passes for any.
pub fn errors(
    cluster: &str,
    desired: Option<i32>,
    ring: Option<&KeyringFact>,
    loses_data: bool,
) -> Option<ValidationError> {
    let present = ring.map(|it| it.generation);
    let remedy = if desired < present {
        format!(
            "cannot be lowered or removed; set it to {}, as in Secret {}, or delete that Secret if it is left from a \
             former cluster whose data is no longer needed",
            present?.max(1),
            secret_name(cluster)
        )
    } else if desired > present && loses_data && present != Some(0) {
        "can be set only at creation, because a rollout would delete this sqlite database; undo the change"
            .to_owned()
    } else if desired > present && ring.is_some_and(|it| it.names.len() >= FULL) {
        format!(
            "cannot be raised, because Secret {} has reached the limit of {FULL} keys; remove the oldest ones as \
             \"Removing old keys\" in the manual describes",
            secret_name(cluster)
        )
    } else {
        return None;
    };
    Some(ValidationError::new(FIELD, desired.map_or_default(|it| it.to_string()), remedy))
}

/// Why a Snapshot with the keys `sealed` cannot be restored.
pub fn misfit(
    cluster: &str,
    desired: Option<i32>,
    found: Found<'_>,
    sealed: Option<&KeyringFact>,
) -> Option<String> {
    match (desired, sealed) {
        (None, Some(sealed)) => {
            Some(format!("its Secrets are encrypted; set {FIELD}: {}", sealed.generation.max(1)))
        }
        _ => (desired.is_some() && found == Found::Other).then(|| in_the_way(cluster)),
    }
}
