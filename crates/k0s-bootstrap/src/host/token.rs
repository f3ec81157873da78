//! How long a join token is valid, and how it is found again.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k0s::Role;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

pub use api::records::JOIN_TOKEN_ID as ID_ANNOTATION;

/// How long a token is valid if it is not extended: long enough for a slow cloud to boot a host, and short enough that
/// a token that somebody finds later is useless (C-34).
pub const VALIDITY: SignedDuration = SignedDuration::from_hours(1);

/// A token is extended when this much of its validity is left. So it stays valid even if the workload cluster cannot be
/// reached for half an hour.
pub const EXTEND_BELOW: SignedDuration = SignedDuration::from_mins(30);

/// How long the token of a MachinePool outlasts its data. The AWS provider reads that data only every ten minutes, and a
/// host that it launches just before must still boot.
pub const OVERLAP: SignedDuration = SignedDuration::from_mins(30);

/// Annotation on the Secret with the data: when the token expires (RFC 3339), or [`REMOVED`].
pub const EXPIRES_ANNOTATION: &str = "k0smotron.io/join-token-expires";

/// The value when the token was deleted, because the Machine has joined.
pub const REMOVED: &str = "removed";

/// What the annotations of the Secret record about the token in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TokenRecord {
    pub id: String,
    /// When it expires; `None` if it was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires: Option<Timestamp>,
}

impl TokenRecord {
    /// Reads the annotations. A time that cannot be read counts as passed, so that the token is extended.
    pub fn from_annotations(annotations: Option<&BTreeMap<String, String>>) -> Option<Self> {
        let annotations = annotations?;
        let id = annotations.get(ID_ANNOTATION)?.clone();
        let expires = annotations.get(EXPIRES_ANNOTATION).map_or_default(String::as_str);
        let expires = (expires != REMOVED).then(|| expires.parse().unwrap_or(Timestamp::UNIX_EPOCH));
        Some(Self { id, expires })
    }

    pub fn annotations(&self) -> BTreeMap<String, String> {
        let expires = self.expires.map_or_else(|| REMOVED.to_owned(), |at| at.to_string());
        BTreeMap::from([
            (ID_ANNOTATION.to_owned(), self.id.clone()),
            (EXPIRES_ANNOTATION.to_owned(), expires),
        ])
    }
}

/// When a token expires that is created or extended now, in whole seconds.
pub fn expiry(now: Timestamp) -> Timestamp {
    let end = now.saturating_add(VALIDITY).unwrap_or(Timestamp::MAX);
    Timestamp::from_second(end.as_second()).unwrap_or(end)
}

const ALPHABET: &[u8; 36] = b"abcdefghijklmnopqrstuvwxyz0123456789";

/// The id of the token of a config. It is derived from the uid and, in a MachinePool, the id of the token before it, so
/// that after a crash the token is found in the workload cluster and used again. Each `attempt` gives another id, in case that somebody else uses the first. Ids
/// need not be secret.
pub fn derived_id(origin: &str, attempt: u32) -> String {
    let digest = Sha256::digest(format!("k0smotron join token\n{origin}\n{attempt}"));
    let letter = |pair: &[u8; 2]| {
        char::from(ALPHABET[usize::from(u16::from_be_bytes([pair[0], pair[1]])) % ALPHABET.len()])
    };
    digest.as_chunks::<2>().0.iter().take(6).map(letter).collect()
}

/// The description of the token in the workload cluster. It tells people, and this controller, whose token it is.
pub fn description(role: Role, namespace: &str, name: &str, uid: &str) -> String {
    let role = match role {
        Role::Worker => "Worker",
        Role::Controller => "Controller",
    };
    format!("{role} bootstrap token of K0s{role}Config {namespace}/{name} ({uid})")
}

/// Whether a token with this description belongs to the config with this uid.
pub fn is_of(description: &str, uid: &str) -> bool {
    description.ends_with(&format!("({uid})"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c34_the_id_is_derived_from_the_uid_so_that_a_retry_uses_the_same_token() {
        assert_eq!(derived_id("u1", 0), derived_id("u1", 0));
        assert_ne!(derived_id("u1", 0), derived_id("u1", 1));
        assert_ne!(derived_id("u1", 0), derived_id("u2", 0));
        assert!(k0s::BootstrapToken::new(&derived_id("u1", 0), "0123456789abcdef").is_ok());
    }

    #[test]
    fn annotations_are_read_back() {
        for expires in [Some("2026-01-02T03:04:05Z".parse().unwrap()), None] {
            let record = TokenRecord { id: "abcdef".to_owned(), expires };
            assert_eq!(TokenRecord::from_annotations(Some(&record.annotations())), Some(record));
        }
        assert_eq!(
            TokenRecord::from_annotations(Some(&BTreeMap::new())),
            None,
            "a Secret of the Go implementation has none"
        );
    }
}
