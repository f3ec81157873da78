//! The keys of a cluster: three CAs, the key pair for service accounts, and the kubeconfig of its administrator.
//!
//! Promises: a CA that may be trusted is never generated again (H-9). Secrets of users are used as they are, with or
//! without labels. A kubeconfig of ours is renewed and repaired.
//!
//! A control plane on machines calls [`Keys::observe`], [`check`] and [`Keys::act`]. Hosted control planes have more
//! Secrets and let users name them, so they call the functions for single Secrets of which these consist.

mod background;
mod desired;
mod issue;
pub mod on_host;
mod owners;
mod rules;
#[cfg(feature = "snapshots")]
mod sealed;
#[cfg(test)]
mod tests;
mod verdict;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Context as _;
use cluster_api::names::kubeconfig_secret;
use reconcile::{Cache, Context, Key, Reads, Reconcile, Triggers};

use crate::{References, SecretFact};

pub use background::in_background;
pub use desired::{DesiredKeys, Route};
pub use issue::{generate_cas, issue_kubeconfig, pair_data, read_ca, secret_body};
pub use owners::{mend_kubeconfigs, take_back_cas};
pub use rules::{CaState, ISSUED_FOR, KubeconfigState, Purpose, check_ca, check_expiry, issued};
#[cfg(feature = "snapshots")]
pub use sealed::{conflict, other_keys, sealed_digest, sealed_pair};
pub use verdict::{Action, KeyFacts, Verdict, check};

/// Reads and writes the Secrets for the control planes of one controller.
#[derive(Clone, Debug)]
pub struct Keys {
    context: Context,
    secrets: Cache<SecretFact>,
    unlabelled: References,
    /// The names of the Secrets of each control plane.
    followed: Arc<Mutex<HashMap<Key, Vec<String>>>>,
}

impl Keys {
    /// Adds to `triggers` that a control plane is reconciled when a Secret that it has observed changes.
    pub fn new(context: &Context, triggers: Triggers) -> (Self, Triggers) {
        let (unlabelled, changed) = References::new(context);
        let keys = Self {
            context: context.clone(),
            secrets: crate::secrets(context),
            unlabelled,
            followed: Arc::default(),
        };
        let shared = keys.clone();
        let triggers = triggers.signal(changed).by(&keys.secrets, move |change| {
            let (followed, Key { namespace, name }) = (shared.followed(), &change.key);
            let concerned =
                followed.iter().filter(|(who, names)| who.namespace == *namespace && names.contains(name));
            concerned.map(|(who, _)| who.clone()).collect()
        });
        (keys, triggers)
    }

    /// The Secrets of the Cluster of this name, and those with `further` kubeconfigs. Only those that the cache lacks cost
    /// a request.
    pub async fn observe<K>(
        &self,
        reconcile: &Reconcile<K>,
        cluster: &str,
        further: Vec<String>,
    ) -> anyhow::Result<KeyFacts> {
        let mut names = Purpose::ALL.map(|purpose| purpose.secret(cluster)).to_vec();
        names.push(kubeconfig_secret(cluster));
        names.extend(further);
        self.followed().insert(reconcile.key.clone(), names.clone());
        let (mut facts, mut unlabelled) = (KeyFacts::default(), Vec::new());
        for name in names {
            let key = Key::new(&*reconcile.key.namespace, &*name);
            let found = match self.secrets.get(&key) {
                Some(cached) if reconcile.reads == Reads::Cached => Some(cached),
                _ => self.secrets.get_live(&key).await?,
            };
            let Some(found) = found else { continue };
            if cluster_api::cluster_name_label(&found.meta()).is_none() {
                unlabelled.push(name.clone());
            }
            facts.0.insert(name, (found.meta(), found.fact.clone()));
        }
        self.unlabelled.follow(&reconcile.key, unlabelled);
        Ok(facts)
    }

    /// Carries out the action of a verdict; `true` if that changed something.
    pub async fn act<K>(
        &self,
        reconcile: &Reconcile<K>,
        desired: &DesiredKeys,
        action: &Action,
    ) -> anyhow::Result<bool> {
        let namespace = &reconcile.key.namespace;
        match action {
            Action::GenerateCas(purposes) => {
                // They are in the user data of the first controller, where RSA keys would take 6 KiB more.
                let pairs = generate_cas(purposes.clone(), pki::KeyKind::EcdsaP256, reconcile.now).await?;
                let mut changed = false;
                for (purpose, pair) in purposes.iter().zip(pairs) {
                    let secret = desired.ca_secret(&purpose.secret(&desired.cluster), &pair);
                    // Created and not applied, so that a CA which exists by now is not replaced.
                    changed |= reconcile.create(&secret.within(namespace)).await?;
                }
                Ok(changed)
            }
            Action::WriteKubeconfig(names) => {
                let kubeconfig = desired.kubeconfig().context("the Cluster has no endpoint")?;
                let ca = Purpose::Ca.secret(&desired.cluster);
                let (text, ca) = issue_kubeconfig(self.context.client(), reconcile, &ca, &kubeconfig).await?;
                let mut changed = false;
                for name in names {
                    changed |= reconcile
                        .apply(&desired.kubeconfig_secret(name, &text, &ca).within(namespace))
                        .await?;
                }
                Ok(changed)
            }
        }
    }

    /// The control plane is gone.
    pub fn forget(&self, who: &Key) {
        self.followed().remove(who);
        self.unlabelled.forget(who);
    }

    fn followed(&self) -> MutexGuard<'_, HashMap<Key, Vec<String>>> {
        self.followed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
