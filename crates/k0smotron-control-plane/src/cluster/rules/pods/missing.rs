//! Pods that a StatefulSet should have created (H-78), or must create after a restart (H-104).

use jiff::SignedDuration;
use kube::api::DynamicObject;
use serde_json::json;

use super::{rollback, switch};
use crate::cluster::model::facts::{Seen, SetFact};
use crate::cluster::model::observed::{MissingPods, Observed, RefusedSuccessor};
use crate::cluster::model::quota::Shortage;
use crate::cluster::objects::restricted;
use crate::cluster::objects::template::INPUTS;
use crate::cluster::rules::spec::preview;

/// An ordinary start or restart costs no request.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_secs(15);
/// Quotas and policies are not watched.
const RETRY: SignedDuration = SignedDuration::from_mins(1);

/// The next pod of a StatefulSet.
pub struct Missing<'a> {
    pub set: &'a Seen<SetFact>,
    pub name: String,
}

/// At most one for each StatefulSet. The control plane creates its next pod only when the others are Ready.
pub fn pods(seen: &Observed) -> Vec<Missing<'_>> {
    let waits = !seen.storage().runs_nats() && seen.pods.iter().any(|pod| pod.fact.ready_since.is_none());
    let sets =
        [(seen.etcd.as_ref(), &seen.etcd_pods), (seen.control_plane.as_ref().filter(|_| !waits), &seen.pods)];
    let missing = sets.into_iter().filter_map(|(set, pods)| {
        let set = set.filter(|set| !set.fact.recorded && !set.deleting)?;
        let mut names = (0..set.fact.replicas).map(|ordinal| format!("{}-{ordinal}", set.name));
        let name = names.find(|name| pods.iter().all(|pod| pod.name != *name))?;
        Some(Missing { set, name })
    });
    missing.collect()
}

/// What is still known about missing pods, and the pods to try in a dry run now.
pub fn track(seen: &Observed, known: Option<MissingPods>) -> Option<(MissingPods, Vec<Missing<'_>>)> {
    let missing = Some(pods(seen)).filter(|all| !all.is_empty())?;
    let names: Vec<_> = missing.iter().map(|pod| pod.name.clone()).collect();
    let inputs = seen.sets().filter_map(|set| set.annotations.get(INPUTS).cloned());
    let subject = (inputs.collect(), seen.pods.len() + seen.etcd_pods.len());
    let known = known.filter(|known| known.names == names && known.subject == subject);
    let until = |delay| MissingPods { names, subject, again: seen.now + delay, ..MissingPods::default() };
    Some(match known {
        None => (until(GRACE_PERIOD), Vec::new()),
        Some(known) if known.again > seen.now => (known, Vec::new()),
        Some(_) => (until(RETRY), missing),
    })
}

impl Missing<'_> {
    /// The pod as its StatefulSet would create it.
    pub fn object(&self, seen: &Observed) -> Option<DynamicObject> {
        let set = json!({
            "metadata": {"name": self.set.name, "namespace": seen.origin.namespace},
            "spec": {"template": self.set.fact.template(), "volumeClaimTemplates": self.set.fact.claim_templates()},
        });
        let mut pod = preview::pod_of(&serde_json::from_value(set).ok()?)?;
        pod.metadata.name = Some(self.name.clone());
        Some(pod)
    }

    /// Records what the API server has against [`Missing::object`].
    pub fn note(&self, seen: &Observed, refusal: Option<&str>, state: &mut MissingPods) {
        state.refusals.extend(self.explain(seen, refusal));
        state.answers.extend(of_pod(refusal).map(|why| (self.set.name.clone(), reconcile::redact(why, &[]))));
    }

    /// Cause and remedy of such a refusal.
    pub fn explain(&self, seen: &Observed, refusal: Option<&str>) -> Option<String> {
        let Some(why) = of_pod(refusal) else {
            return self.without_claim(seen);
        };
        let remedy = self.security_remedy(seen, why).or_else(|| self.remedy(seen, why));
        let remedy = remedy.unwrap_or_else(|| {
            format!("make it comply in {}.podTemplate, or change the policy", self.path(seen))
        });
        Some(format!("pod {} is refused: {}; {remedy}", self.name, reconcile::redact(why, &[])))
    }

    /// The refusal of this pod as the successor of one that still runs, if it would outlast that one.
    pub fn lasting_refusal(&self, seen: &Observed, why: &str) -> Option<RefusedSuccessor> {
        let message = format!(
            "pod {} is not restarted, because its replacement would be refused: {}; {}",
            self.name,
            reconcile::redact(why, &[]),
            self.remedy(seen, of_pod(Some(why))?)?
        );
        let revision = self.set.fact.update_revision.clone();
        Shortage::parse(why)
            .is_none_or(|shortage| shortage.is_hopeless() || !rollback::frees_enough(self.set, shortage))
            .then_some(RefusedSuccessor { revision, message, again: seen.now + RETRY })
    }

    /// The remedy for Kubernetes' own checks. Other policies may treat a StatefulSet's pod differently from the manager's.
    fn remedy(&self, seen: &Observed, why: &str) -> Option<String> {
        if why.contains("PodSecurity") {
            return self.security_remedy(seen, why);
        }
        let is_limit = why.contains("quota") || why.contains("usage per") || why.contains("ratio per");
        is_limit.then(|| format!("set {}.resources, or raise the limits of the namespace", self.path(seen)))
    }

    /// Where the spec has the fields for this pod.
    fn path(&self, seen: &Observed) -> &'static str {
        if self.set.name == seen.names().etcd() { "spec.storage.etcd" } else { "spec" }
    }

    fn security_remedy(&self, seen: &Observed, why: &str) -> Option<String> {
        switch::remedy(seen, restricted::is_in(self.set), why).map(str::to_owned)
    }

    /// A StatefulSet creates the PVCs first. The manager may not create any, not even in a dry run.
    fn without_claim(&self, seen: &Observed) -> Option<String> {
        let templates = self.set.fact.claim_templates();
        let mut names = templates
            .iter()
            .filter_map(|it| Some(format!("{}-{}", it["metadata"]["name"].as_str()?, self.name)));
        let claim =
            names.find(|name| self.set.fact.current && seen.claims.iter().all(|it| it.name != *name))?;
        Some(format!(
            "pod {} lacks its PVC {claim}; check the storage quota of the namespace, and the events of StatefulSet {}",
            self.name, self.set.name
        ))
    }
}

/// The StatefulSet does not depend on the permissions of the manager.
fn of_pod(refusal: Option<&str>) -> Option<&str> {
    refusal.filter(|why| !why.contains("cannot create resource"))
}
