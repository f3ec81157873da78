//! The rules for each single Secret, which all kinds of control planes follow.

use cluster_api::names::SECRET_KEY_PRIVATE_KEY;
use jiff::{SignedDuration, Timestamp};

use crate::SecretFact;

/// Annotation: what a generated certificate or kubeconfig was issued for, and a digest of the data that was written.
/// The metadata then show whether it is up to date and whether somebody has changed it.
pub const ISSUED_FOR: &str = "k0smotron.io/issued-for";

/// The value of [`ISSUED_FOR`].
pub fn issued(purpose: &str, data_digest: &str) -> String {
    format!("{purpose}:{data_digest}")
}

/// A CA of a cluster, or its key pair for service accounts, which has the same rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The CA of the cluster.
    Ca,
    /// The CA of the front proxy.
    Proxy,
    /// The key pair that signs tokens of service accounts.
    Sa,
    /// The CA of etcd.
    Etcd,
}

impl Purpose {
    pub const ALL: [Self; 4] = [Self::Ca, Self::Proxy, Self::Sa, Self::Etcd];

    /// The name that Cluster API gives its Secret.
    pub fn secret(self, cluster: &str) -> String {
        cluster_api::names::ca_secret(cluster, self.suffix())
    }

    /// The end of that name.
    pub fn suffix(self) -> &'static str {
        match self {
            Self::Ca => "ca",
            Self::Proxy => "proxy",
            Self::Sa => "sa",
            Self::Etcd => "etcd",
        }
    }
}

/// The state of the Secret of a CA. The texts name the Secret and the remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CaState {
    /// The CA is used as it is, whoever has created it.
    Usable,
    /// The CA must be generated.
    Missing,
    /// The CA is missing, and must not be generated again.
    Lost(String),
    /// The CA has no certificate.
    NoCertificate(String),
    /// The CA has no private key.
    NoKey(String),
}

/// Checks the Secret of a CA. `in_use`: something may trust the CAs already, so none is generated any more (H-9).
pub fn check_ca(name: &str, found: Option<&SecretFact>, in_use: bool) -> CaState {
    match found {
        None if in_use => CaState::Lost(format!(
            "Secret {name} is missing; restore it, because a new CA would not be trusted"
        )),
        None => CaState::Missing,
        // Pods mount the Secret itself, so it would not help to read it leniently here.
        Some(found) if found.marked && (!in_use || found.certificate.is_none()) => {
            CaState::NoCertificate(format!(
                "tls.crt or tls.key of Secret {name} begins with a byte order mark, which k0s cannot read; save both as ASCII"
            ))
        }
        Some(found) if found.certificate.is_none() => CaState::NoCertificate(format!(
            "Secret {name} has no certificate or public key in tls.crt; add it"
        )),
        Some(found) if !found.digests.contains_key(SECRET_KEY_PRIVATE_KEY) => CaState::NoKey(format!(
            "Secret {name} has no tls.key, so nothing can be signed with it; add the key"
        )),
        Some(_) => CaState::Usable,
    }
}

/// Adds a CA that expires within months to the message `expiring` (H-13). Returns when the message changes next.
pub fn check_expiry(
    name: &str,
    ca: &SecretFact,
    now: Timestamp,
    expiring: &mut Option<String>,
) -> Option<Timestamp> {
    const REPORTED: SignedDuration = SignedDuration::from_hours(180 * 24);
    const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);
    let (_, until) = ca.validity?;
    let left = until.duration_since(now);
    if left >= REPORTED {
        return until.checked_sub(REPORTED).ok();
    }
    let weeks = left.as_secs().max(0) / WEEK.as_secs();
    let message = format!(
        "the CA in Secret {name} expires on {}, in {weeks} weeks; it is not renewed automatically, so replace it before then",
        until.strftime("%F"),
    );
    *expiring = Some(expiring.take().map_or(message.clone(), |others| format!("{others}; {message}")));
    until.checked_sub(SignedDuration::from_secs(weeks * WEEK.as_secs())).ok().filter(|_| left.is_positive())
}

/// The state of the kubeconfig (H-14).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KubeconfigState {
    /// The kubeconfig is up to date, and must be renewed then.
    UpToDate(Option<Timestamp>),
    /// The kubeconfig must be written.
    Due,
    /// Somebody else has created a Secret of that name.
    NotOurs,
}

impl KubeconfigState {
    /// The state of a kubeconfig of ours whose Secret has `annotation` as [`ISSUED_FOR`]. It is due if it was issued for
    /// something else than `purpose`, if somebody has changed it, or by its age.
    pub fn of(found: &SecretFact, annotation: Option<&str>, purpose: &str, now: Timestamp) -> Self {
        if annotation == Some(&issued(purpose, &found.digest)) { Self::by_age(found, now) } else { Self::Due }
    }

    /// A kubeconfig is renewed when half of the lifetime of its certificate is left.
    pub fn by_age(found: &SecretFact, now: Timestamp) -> Self {
        let Some((from, until)) = found.validity else { return Self::Due };
        match until.checked_sub(until.duration_since(from) / 2) {
            Ok(half) if half > now => Self::UpToDate(Some(half)),
            _ => Self::Due,
        }
    }
}
