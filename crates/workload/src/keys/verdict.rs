//! What follows from the Secrets of a control plane on machines.

use std::collections::{BTreeMap, BTreeSet};

use cluster_api::names::SECRET_TYPE;
use jiff::{SignedDuration, Timestamp};
use kube::api::ObjectMeta;
use reconcile::Tie;
use serde::{Deserialize, Serialize};

use super::desired::DesiredKeys;
use super::rules::{CaState, ISSUED_FOR, KubeconfigState, Purpose, check_ca, check_expiry};
use crate::SecretFact;

/// The Secrets that exist, by name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KeyFacts(pub(super) BTreeMap<String, (ObjectMeta, SecretFact)>);

/// What [`super::Keys::act`] does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    GenerateCas(Vec<Purpose>),
    /// Issue the kubeconfig, and write it to these Secrets.
    WriteKubeconfig(Vec<String>),
}

/// The state of CAs and kubeconfig.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// All CAs can be used, so machines may be created.
    pub available: bool,
    /// What is wrong with the first CA that cannot be used, with the remedy.
    pub problem: Option<String>,
    /// A message about CAs that expire within months. It changes once a week.
    pub expiring: Option<String>,
    /// What must be done now.
    pub action: Option<Action>,
    /// When to check again although nothing has changed.
    pub timer: Option<Timestamp>,
}

impl Verdict {
    fn sooner(&mut self, at: Option<Timestamp>) {
        self.timer = [self.timer, at].into_iter().flatten().min();
    }
}

/// Checks the Secrets of a cluster that has these CAs. A problem with another CA does not keep the kubeconfig from being renewed.
pub fn check(purposes: &[Purpose], desired: &DesiredKeys, facts: &KeyFacts, now: Timestamp) -> Verdict {
    let mut verdict = Verdict::default();
    let (mut missing, mut cluster_ca) = (Vec::new(), None);
    for &purpose in purposes {
        let name = purpose.secret(&desired.cluster);
        let (meta, fact) = facts.0.get(&name).map(|(meta, fact)| (meta, fact)).unzip();
        if !desired.in_use && meta.is_some_and(|meta| is_left_over(desired, meta)) {
            let message =
                format!("Secret {name} is about to be deleted; a new one is generated when it is gone");
            verdict.problem.get_or_insert(message);
            continue;
        }
        match check_ca(&name, fact, desired.in_use) {
            CaState::Usable if purpose == Purpose::Ca => {
                cluster_ca = fact.and_then(|ca| ca.certificate.as_deref());
            }
            CaState::Usable => {}
            CaState::Missing => missing.push(purpose),
            CaState::Lost(message) | CaState::NoCertificate(message) | CaState::NoKey(message) => {
                verdict.problem.get_or_insert(message);
            }
        }
        let next = fact.and_then(|fact| check_expiry(&name, fact, now, &mut verdict.expiring));
        verdict.sooner(next);
    }
    if verdict.problem.is_some() {
        // A Secret that the user restores may lack the label by which Secrets are watched.
        verdict.sooner(now.checked_add(SignedDuration::from_mins(1)).ok());
    }
    verdict.available = missing.is_empty() && verdict.problem.is_none();
    if !missing.is_empty() {
        verdict.action = Some(Action::GenerateCas(missing));
    } else if let Some(ca) = cluster_ca.filter(|_| desired.endpoint.is_some()) {
        let (mut ours, mut is_due) = (Vec::new(), false);
        for name in desired.kubeconfig_secrets() {
            match kubeconfig(desired, facts.0.get(&name), ca, now) {
                KubeconfigState::Due => is_due = true,
                KubeconfigState::UpToDate(renewal) => verdict.sooner(renewal),
                KubeconfigState::NotOurs => continue,
            }
            ours.push(name);
        }
        // A write that was interrupted leaves them with different certificates.
        let contents: BTreeSet<_> =
            ours.iter().map(|name| facts.0.get(name).map(|(_, it)| &it.digest)).collect();
        verdict.action = (is_due || contents.len() > 1).then_some(Action::WriteKubeconfig(ours));
    }
    verdict
}

/// Whether a Secret is being deleted, or belongs to a deleted control plane of the same name. A new cluster that used it
/// would lose its CA to garbage collection.
fn is_left_over(desired: &DesiredKeys, meta: &ObjectMeta) -> bool {
    let ours = &desired.owner;
    meta.deletion_timestamp.is_some()
        || matches!(meta.owner_references.as_deref(), Some([owner])
            if owner.kind == ours.kind && owner.name == ours.name && owner.uid != ours.uid)
}

fn kubeconfig(
    desired: &DesiredKeys,
    found: Option<&(ObjectMeta, SecretFact)>,
    ca: &str,
    now: Timestamp,
) -> KubeconfigState {
    let Some((meta, found)) = found else {
        return KubeconfigState::Due;
    };
    let annotation = meta.annotations.as_ref().and_then(|all| all.get(ISSUED_FOR)).map(String::as_str);
    let tie = Tie::of(meta.owner_references.as_deref().unwrap_or_default(), &desired.kubeconfig_owner());
    // Whoever has removed the owner and also replaced the content wants to keep that.
    let is_restored = tie == Tie::Lost
        && cluster_api::cluster_name(meta) == Some(&desired.cluster)
        && annotation.is_some_and(|issued| issued.ends_with(&found.digest));
    let owned = tie.holds() || is_restored;
    if !owned || found.type_ != SECRET_TYPE || (annotation.is_none() && found.validity.is_none()) {
        return KubeconfigState::NotOurs;
    }
    // The Go implementation writes no annotation, and its kubeconfig stays while it works.
    if annotation.is_none() && found.server == desired.server() {
        return KubeconfigState::by_age(found, now);
    }
    let has = |found: Option<&BTreeMap<String, String>>, desired: &BTreeMap<String, String>| {
        desired
            .iter()
            .all(|(key, value)| key == ISSUED_FOR || found.and_then(|all| all.get(key)) == Some(value))
    };
    if tie != Tie::Current
        || !has(meta.labels.as_ref(), &desired.kubeconfig_labels())
        || !has(meta.annotations.as_ref(), &desired.annotations)
    {
        return KubeconfigState::Due;
    }
    KubeconfigState::of(found, annotation, &desired.issued_for(ca), now)
}
