//! `spec.rollout.includeReferencedContent`: controllers are outdated when content that they were given changes (C-84).

use std::collections::BTreeMap;

use api::K0sControlPlane;
use api::reasons::k0s_control_plane::events;
use api::records::JOINED_AT;
use cluster_api::names::LABEL_CLUSTER_NAME;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use kube::api::{ApiResource, DynamicObject};
use reconcile::{
    Cache, Change, Context, Effect, Entry, Event, Holder, Key, Pairs, Reconcile, Reference, Triggers,
};
use serde_json::json;
use workload::{ContentDigests, REFERENCED_CONTENT, SecretFact};

use crate::act::Action;
use crate::observe::{Observed, OwnMachine};
use crate::plan;

/// The record of a new Machine. Its content may change before or after its bootstrap data is rendered.
pub const PENDING: &str = "pending";

/// Fields have their paths in a K0sControllerConfig.
#[derive(Clone, Default)]
pub struct Facts {
    /// The digest of each field's content.
    pub present: BTreeMap<String, String>,
    /// A message for each of the other fields.
    pub unwatched: Vec<String>,
    /// What the bootstrap Secrets record, by the name of the Machine.
    pub rendered: BTreeMap<String, ContentDigests>,
}

pub struct Watches {
    secrets: Cache<SecretFact>,
    config_maps: Cache<Pairs>,
}

impl Watches {
    pub fn new(context: &Context, all: &Cache<K0sControlPlane>, triggers: Triggers) -> (Self, Triggers) {
        let secrets = workload::secrets(context);
        let config_maps = context.cache(ApiResource::erase::<ConfigMap>(&()), LABEL_CLUSTER_NAME, digests);
        let triggers = triggers.by(&secrets, users(all.clone())).by(&config_maps, users(all.clone()));
        (Self { secrets, config_maps }, triggers)
    }

    pub async fn observe(
        &self,
        reconcile: &Reconcile<K0sControlPlane>,
        machines: &[OwnMachine],
    ) -> anyhow::Result<Facts> {
        let mut facts = Facts::default();
        for Reference { field, kind, name, key } in references(&reconcile.object) {
            let digests = match kind {
                Holder::Secret => reconcile
                    .get_here(&self.secrets, name)
                    .await?
                    .filter(|it| is_watched(it))
                    .map(|it| it.fact.digests.clone()),
                Holder::ConfigMap => reconcile
                    .get_here(&self.config_maps, name)
                    .await?
                    .filter(|it| is_watched(it))
                    .map(|it| it.fact.clone()),
            };
            if let Some(digest) = digests.as_ref().and_then(|it| it.get(key)) {
                facts.present.insert(field, digest.to_owned());
                continue;
            }
            let problem = match digests {
                Some(_) => format!("has no key {key:?}"),
                None => format!("is missing or lacks the label {LABEL_CLUSTER_NAME}"),
            };
            facts.unwatched.push(format!(
                "{}: {kind:?} {name} {problem}; no change is noticed until you add it",
                path(&field)
            ));
        }
        let rendered = machines
            .iter()
            .filter(|it| it.annotation(REFERENCED_CONTENT) == Some(PENDING))
            .filter_map(|it| {
                let secret =
                    self.secrets.get(&Key::new(&*reconcile.key.namespace, it.object.data_secret_name()?))?;
                Some((
                    it.name().to_owned(),
                    serde_json::from_str(secret.annotation(REFERENCED_CONTENT)?).ok()?,
                ))
            });
        facts.rendered = rendered.collect();
        Ok(facts)
    }
}

/// A live read also finds what the cache never has, and the two must lead to the same step.
fn is_watched<F>(entry: &Entry<F>) -> bool {
    entry.label(LABEL_CLUSTER_NAME).is_some()
}

fn digests(object: DynamicObject) -> anyhow::Result<Pairs> {
    let ConfigMap { data, binary_data, .. } = object.try_parse()?;
    let texts = data.into_iter().flatten().map(|(key, text)| (key, text.into_bytes()));
    let all = binary_data.into_iter().flatten().map(|(key, bytes)| (key, bytes.0)).chain(texts);
    Ok(all.map(|(key, bytes)| (key, workload::digest(&bytes))).collect())
}

fn users<F>(all: Cache<K0sControlPlane>) -> impl Fn(&Change<F>) -> Vec<Key> {
    move |Change { key, .. }| {
        crate::those(&all, &key.namespace, |it| references(&it.fact).iter().any(|it| it.name == key.name))
    }
}

/// The content that is followed.
pub fn references(object: &K0sControlPlane) -> Vec<Reference<'_>> {
    if object.spec.rollout.as_ref().and_then(|it| it.include_referenced_content) != Some(true) {
        return Vec::new();
    }
    let sources = object.spec.k0s_config_spec.host().sources("spec").into_iter();
    sources.filter_map(|(field, source)| Reference::new(field, source.keys())).collect()
}

fn path(field: &str) -> String {
    field.replacen("spec", "spec.k0sConfigSpec", 1)
}

fn recorded(machine: &OwnMachine) -> Option<ContentDigests> {
    serde_json::from_str(machine.annotation(REFERENCED_CONTENT)?).ok()
}

/// Why a Machine is outdated.
pub fn change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let known = recorded(machine)?;
    let (field, _) = observed.content.present.iter().find(|(field, digest)| known.differs(field, digest))?;
    Some(format!("the content of {} has changed", path(field)))
}

/// What a Machine has no record of gets the present digest. Turning the setting off removes the record, so that turning
/// it on never replaces a Machine.
pub fn record(observed: &Observed, machine: &OwnMachine) -> Option<Effect<Action>> {
    let stored = machine.annotation(REFERENCED_CONTENT);
    if machine.is_hand_made() || machine.object.is_deleting() {
        return None;
    }
    let wanted = match recorded(machine).or_else(|| observed.content.rendered.get(machine.name()).cloned()) {
        _ if references(&observed.object).is_empty() => None,
        None if stored == Some(PENDING) && !machine.has(JOINED_AT) => return None,
        known => {
            let mut all =
                known.unwrap_or_else(|| ContentDigests::new(machine.object.uid().unwrap_or_default()));
            for (field, digest) in &observed.content.present {
                all.add(field, digest);
            }
            Some(json!(all).to_string())
        }
    };
    (stored != wanted.as_deref())
        .then(|| plan::annotate(&machine.object, &json!({ REFERENCED_CONTENT: wanted })))
}

pub fn warnings(observed: &Observed) -> impl Iterator<Item = Event> {
    observed.content.unwatched.iter().map(|message| Event::warning(events::CONTENT_NOT_WATCHED, message))
}
