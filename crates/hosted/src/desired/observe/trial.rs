//! A changed spec is tried before it is followed.
//!
//! The API server finds errors that the manager cannot: a taken node port, requests above limits, a quota, a policy. If
//! the objects were applied one after the other until one is refused, only a part of the new spec would take effect,
//! such as an address that leads to no pod.

use std::collections::BTreeSet;

use api::hosted::former_service_annotations;
use cluster_api::ValidationError;
use jiff::SignedDuration;
use kube::core::{DynamicObject, Status};
use reconcile::Key;
use serde_json::Value;

use crate::clients::hosted::Hosted;
use crate::clients::{Revision, Trial};
use crate::desired::validation::desired;
use crate::desired::{pod_security, preview};
use crate::observe::Reader;
use crate::observed::Observed;
use crate::resources::customise::{self, Customised};

/// A refused spec is tried again after this time, because a quota or a policy may have changed, which is not watched.
const RETRY: SignedDuration = SignedDuration::from_mins(5);
/// The shorter time until the next trial if the cause often ends soon: a taken node port, a missing pull secret, or a
/// webhook that does not answer.
const RETRY_SOON: SignedDuration = SignedDuration::from_mins(1);

fn revision(observed: &Observed) -> Revision {
    let mut annotations = observed.metadata.service_annotations();
    annotations.extend(former_service_annotations(&observed.metadata.annotations));
    (observed.generation, annotations)
}

impl Reader<'_> {
    /// Tries a spec, unless the last answer still counts.
    pub(crate) async fn try_spec(&self, observed: &Observed) -> anyhow::Result<Option<Trial>> {
        let known = self.remember(|memory| memory.trial.clone());
        if let Some(known) =
            known.filter(|known| known.of == revision(observed) && known.until > observed.now)
        {
            return Ok(Some(known));
        }
        let Ok(desired) = desired(observed) else { return Ok(None) };
        if let Some(error) =
            Box::pin(self.volume_against_switch(observed, pod_security::claims_to_hand_over(observed)))
                .await?
        {
            return Ok(Some(self.hosted.remember_trial(observed, Some(error), RETRY)));
        }
        for Customised { object, .. } in preview::objects(observed, &desired).unwrap_or_default() {
            let sources = customise::sources(&desired, &object);
            let mut refusal = self.reconcile.refusal(&object).await?;
            let is_at_risk = sources.is_some() || preview::replaces_pods(observed, &desired, &object);
            if let Some(pod) = preview::pod_of(&object).filter(|_| is_at_risk && refusal.is_none()) {
                let answer = self.reconcile.refusal_of_creation(&pod).await?;
                refusal = answer.filter(|it| preview::is_lasting(observed, &desired, &object, &it.message));
            }
            if let Some(status) = refusal {
                return Ok(Some(self.hosted.remember_refusal(observed, &status, sources).await));
            }
            if let Some(error) = self.missing_pull_secret(observed, &object, sources.as_deref()).await? {
                return Ok(Some(self.hosted.remember_trial(observed, Some(error), RETRY_SOON)));
            }
        }
        Ok(Some(self.hosted.remember_trial(observed, None, RETRY)))
    }

    /// The API server accepts pods whose pull secret is missing, but they may not start after the former ones have stopped.
    async fn missing_pull_secret(
        &self,
        observed: &Observed,
        object: &DynamicObject,
        sources: Option<&str>,
    ) -> anyhow::Result<Option<ValidationError>> {
        let Some(live) = observed.sets().find(|set| Some(&set.name) == object.metadata.name.as_ref()) else {
            return Ok(None);
        };
        let (namespace, live) = (&observed.metadata.namespace, live.fact.template());
        let [new, known] =
            [&object.data["spec"]["template"], &live].map(|pod| names(&pod["spec"]["imagePullSecrets"]));
        for name in new.difference(&known) {
            if self.hosted.read_secret(namespace, name).await?.is_none() {
                let place = if self.hosted.remote.is_some() { " of the hosting cluster" } else { "" };
                let remedy = format!(
                    "the pull secret {name} does not exist; create it in namespace {namespace}{place}"
                );
                return Ok(Some(ValidationError::new(
                    field_with_pull_secret(observed, name).or(sources).unwrap_or("spec"),
                    "",
                    remedy,
                )));
            }
        }
        Ok(None)
    }
}

impl Hosted {
    /// Remembers that the API server has refused an object that follows from the spec. `sources` are the patches
    /// that change it.
    pub(crate) async fn remember_refusal(
        &self,
        observed: &Observed,
        status: &Status,
        sources: Option<String>,
    ) -> Trial {
        let metadata = &observed.metadata;
        let port = workload::taken_node_port(&status.message);
        let delay = if port.is_none() && is_refusal(status) { RETRY } else { RETRY_SOON };
        let error = if let Some(port) = port {
            let holder = workload::node_port_holder(self.context.client(), &metadata.namespace, port).await;
            let message = format!("{port} is held by {holder}; choose another port, or portAllocation: Auto");
            ValidationError::new("spec.service", "", message)
        } else {
            let remedy = pod_security::remedy(observed, observed.spec.is_restricted(), &status.message);
            let of_label = "set a required label in metadata.labels, and for pods in the podTemplate";
            let is_of_label = status.message.contains("denied") && status.message.contains("label");
            let remedy = remedy.as_deref().or(is_of_label.then_some(of_label));
            let remedy = remedy.map_or_default(|remedy| format!("; {remedy}"));
            let message =
                format!("the API server refuses an object generated from it: {}{remedy}", status.message);
            ValidationError::new(sources.as_deref().unwrap_or("spec"), "", message)
        };
        self.remember_trial(observed, Some(error), delay)
    }

    fn remember_trial(
        &self,
        observed: &Observed,
        refusal: Option<ValidationError>,
        delay: SignedDuration,
    ) -> Trial {
        let until = observed.now.checked_add(delay).unwrap_or(observed.now);
        let trial = Trial { of: revision(observed), refusal, until };
        let key = Key::new(&*observed.metadata.namespace, &*observed.metadata.name);
        self.remember(&key, |memory| memory.trial = Some(trial.clone()));
        trial
    }
}

/// The field that names a pull secret, unless only a patch does.
fn field_with_pull_secret(observed: &Observed, name: &str) -> Option<&'static str> {
    let fields = [
        ("spec.podTemplate.spec.imagePullSecrets", observed.spec.pull_secrets()),
        ("spec.storage.etcd.podTemplate.spec.imagePullSecrets", observed.spec.etcd_pull_secrets()),
    ];
    fields.into_iter().find_map(|(field, secrets)| names(secrets?).contains(name).then_some(field))
}

fn names(pull_secrets: &Value) -> BTreeSet<&str> {
    let all = pull_secrets.as_array().into_iter().flatten();
    all.filter_map(|secret| secret["name"].as_str()).filter(|name| !name.is_empty()).collect()
}

/// Whether the API server, a quota or a policy refuses an object because of its content.
pub fn is_refusal(status: &Status) -> bool {
    // An apply with an unknown field is answered with an internal error.
    [400, 403, 422].contains(&status.code) || status.message.contains("failed to create typed patch object")
}
