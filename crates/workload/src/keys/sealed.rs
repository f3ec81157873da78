//! The keys that a Snapshot brings along.

use pki::PemPair;
use reconcile::Reconcile;
use snapshot_format::Keys as Sealed;

use super::{DesiredKeys, KeyFacts, Keys, Purpose};

/// The CA or key pair for the Secret with this suffix.
pub fn sealed_pair(keys: &Sealed, suffix: &str) -> Option<PemPair> {
    let pair = keys.cluster.get(suffix)?;
    Some(PemPair { certificate: pair.public.clone(), key: pair.private.expose().to_owned().into() })
}

/// The digest of a sealed certificate, as in [`crate::SecretFact::certificate`].
pub fn sealed_digest(keys: &Sealed, suffix: &str) -> Option<String> {
    pki::certificates_digest(keys.cluster.get(suffix)?.public.as_bytes()).ok()
}

/// Why they do not fit the Secrets that a control plane on machines has already.
pub fn conflict(keys: &Sealed, cluster: &str, facts: &KeyFacts) -> Option<String> {
    Purpose::ALL.into_iter().find_map(|purpose| {
        let (name, theirs) = (purpose.secret(cluster), sealed_digest(keys, purpose.suffix())?);
        (facts.0.get(&name)?.1.certificate != Some(theirs)).then(|| other_keys(&name))
    })
}

/// The message for a Secret whose CA is not that of the Snapshot.
pub fn other_keys(secret: &str) -> String {
    format!(
        "its keys differ from those in Secret {secret}; choose a Snapshot of this cluster, or restore this one into a \
         new cluster"
    )
}

impl Keys {
    /// Creates those Secrets from a Snapshot that do not exist; `true` if there were any.
    pub async fn restore<K>(
        &self,
        reconcile: &Reconcile<K>,
        desired: &DesiredKeys,
        from: &Sealed,
    ) -> anyhow::Result<bool> {
        let mut changed = false;
        for purpose in Purpose::ALL {
            let Some(pair) = sealed_pair(from, purpose.suffix()) else { continue };
            let secret = desired.ca_secret(&purpose.secret(&desired.cluster), &pair);
            changed |= reconcile.create(&secret.within(&reconcile.key.namespace)).await?;
        }
        Ok(changed)
    }
}
