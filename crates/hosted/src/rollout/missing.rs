//! Pods that a StatefulSet should have created (H-78), or must create after a restart (H-104).

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use kube::api::{DynamicObject, TypeMeta};
use serde_json::json;

use super::rollback;
use crate::desired::{pod_security, preview};
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::labels::ClusterMetadata;
use crate::observed::quota::Shortage;
use crate::observed::{MissingPods, Observed, RefusedSuccessor};
use crate::resources::restricted;
use crate::resources::template::INPUTS;

/// An ordinary start or restart costs no request.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_secs(15);
/// Quotas and policies are not watched.
const RETRY: SignedDuration = SignedDuration::from_mins(1);

/// The next pod of a StatefulSet.
pub struct Missing<'a> {
    pub set: &'a Object<StatefulSetFact>,
    pub name: String,
}

/// At most one for each StatefulSet. The control plane creates its next pod only when the others are Ready.
pub fn pods(observed: &Observed) -> Vec<Missing<'_>> {
    let waits =
        !observed.storage().runs_nats() && observed.pods.iter().any(|pod| pod.fact.ready_since.is_none());
    let sets = [
        (observed.etcd.as_ref(), &observed.etcd_pods),
        (observed.control_plane.as_ref().filter(|_| !waits), &observed.pods),
    ];
    let missing = sets.into_iter().filter_map(|(set, pods)| {
        let set = set.filter(|set| !set.fact.recorded && !set.deleting)?;
        let mut names = (0..set.fact.replicas).map(|ordinal| format!("{}-{ordinal}", set.name));
        let name = names.find(|name| pods.iter().all(|pod| pod.name != *name))?;
        Some(Missing { set, name })
    });
    missing.collect()
}

/// What is still known about missing pods, and the pods to try in a dry run now.
pub fn track(observed: &Observed, known: Option<MissingPods>) -> Option<(MissingPods, Vec<Missing<'_>>)> {
    let missing = Some(pods(observed)).filter(|all| !all.is_empty())?;
    let names: Vec<_> = missing.iter().map(|pod| pod.name.clone()).collect();
    let inputs = observed.sets().filter_map(|set| set.annotations.get(INPUTS).cloned());
    let subject = (inputs.collect(), observed.pods.len() + observed.etcd_pods.len());
    let known = known.filter(|known| known.names == names && known.subject == subject);
    let until = |delay| MissingPods { names, subject, again: observed.now + delay, ..MissingPods::default() };
    Some(match known {
        None => (until(GRACE_PERIOD), Vec::new()),
        Some(known) if known.again > observed.now => (known, Vec::new()),
        Some(_) => (until(RETRY), missing),
    })
}

impl Missing<'_> {
    /// The pod as its StatefulSet would create it.
    pub fn object(&self, observed: &Observed) -> Option<DynamicObject> {
        let set = json!({
            "metadata": {"name": self.set.name, "namespace": observed.metadata.namespace},
            "spec": {"template": self.set.fact.template(), "volumeClaimTemplates": self.set.fact.claim_templates()},
        });
        let mut pod = preview::pod_of(&serde_json::from_value(set).ok()?)?;
        pod.metadata.name = Some(self.name.clone());
        Some(pod)
    }

    /// Records what the API server has against [`Missing::object`].
    pub fn note(&self, observed: &Observed, refusal: Option<&str>, state: &mut MissingPods) {
        state.refusals.extend(self.explain(observed, refusal));
        state.answers.extend(of_pod(refusal).map(|why| (self.set.name.clone(), reconcile::redact(why, &[]))));
    }

    /// Cause and remedy of such a refusal.
    pub fn explain(&self, observed: &Observed, refusal: Option<&str>) -> Option<String> {
        let Some(why) = of_pod(refusal) else {
            return self.explain_claim(observed, None);
        };
        let remedy = self.security_remedy(observed, why).or_else(|| self.remedy(observed, why));
        let remedy = remedy.unwrap_or_else(|| {
            format!("make it comply in {}.podTemplate, or change the policy", self.path(observed))
        });
        Some(format!("pod {} is refused: {}; {remedy}", self.name, reconcile::redact(why, &[])))
    }

    /// The refusal of this pod as the successor of one that still runs, if it would outlast that one.
    pub fn lasting_refusal(&self, observed: &Observed, why: &str) -> Option<RefusedSuccessor> {
        let message = format!(
            "pod {} is not restarted, because its replacement would be refused: {}; {}",
            self.name,
            reconcile::redact(why, &[]),
            self.remedy(observed, of_pod(Some(why))?)?
        );
        let revision = self.set.fact.update_revision.clone();
        Shortage::parse(why)
            .is_none_or(|shortage| shortage.is_hopeless() || !rollback::frees_enough(self.set, shortage))
            .then_some(RefusedSuccessor { revision, message, again: observed.now + RETRY })
    }

    /// The remedy for Kubernetes' own checks. Other policies may treat a StatefulSet's pod differently from the manager's.
    fn remedy(&self, observed: &Observed, why: &str) -> Option<String> {
        if why.contains("PodSecurity") {
            return self.security_remedy(observed, why);
        }
        let is_limit = why.contains("quota") || why.contains("usage per") || why.contains("ratio per");
        is_limit
            .then(|| format!("set {}.resources, or raise the limits of the namespace", self.path(observed)))
    }

    /// Where the spec has the fields for this pod.
    fn path(&self, observed: &Observed) -> &'static str {
        if self.is_of_etcd(observed) { "spec.storage.etcd" } else { "spec" }
    }

    fn is_of_etcd(&self, observed: &Observed) -> bool {
        self.set.name == observed.names().etcd()
    }

    fn security_remedy(&self, observed: &Observed, why: &str) -> Option<String> {
        pod_security::remedy(observed, restricted::is_in(self.set), why)
    }

    /// A PVC that the pod lacks, as its StatefulSet would create it before the pod.
    pub fn claim(&self, observed: &Observed) -> Option<DynamicObject> {
        let mut templates = self.set.fact.claim_templates().into_iter().filter(|_| self.set.fact.current);
        templates.find_map(|template| {
            let mut claim: DynamicObject = serde_json::from_value(template).ok()?;
            let name = format!("{}-{}", claim.name_any(), self.name);
            let selector = if self.is_of_etcd(observed) {
                ClusterMetadata::etcd_selector
            } else {
                ClusterMetadata::control_plane_selector
            };
            claim.labels_mut().extend(selector(&observed.metadata));
            claim.types = Some(TypeMeta::resource::<PersistentVolumeClaim>());
            claim.metadata.namespace = Some(observed.metadata.namespace.clone());
            claim.metadata.name = Some(name.clone());
            observed.claims.iter().all(|it| it.name != name).then_some(claim)
        })
    }

    /// Cause and remedy of the lack of that PVC, with the API server's refusal of it.
    pub fn explain_claim(&self, observed: &Observed, refusal: Option<&str>) -> Option<String> {
        let claim = self.claim(observed)?.name_any();
        let Some(why) = of_pod(refusal) else {
            return Some(format!(
                "pod {} lacks its PVC {claim}; if the events of its StatefulSet show a cause that is gone, run: kubectl -n {} \
                 annotate --overwrite statefulset {} retry=$(date +%s)",
                self.name, observed.metadata.namespace, self.set.name
            ));
        };
        let remedy = if why.contains("quota") || why.contains("usage per") {
            "ask for less storage, or raise the limits of the namespace".to_owned()
        } else {
            format!(
                "change the policy, or set a required label in both metadata and {}.podTemplate",
                self.path(observed)
            )
        };
        Some(format!("PVC {claim} is refused: {}; {remedy}", reconcile::redact(why, &[])))
    }
}

/// The StatefulSet does not depend on the permissions of the manager.
fn of_pod(refusal: Option<&str>) -> Option<&str> {
    refusal.filter(|why| !why.contains("cannot create resource"))
}
