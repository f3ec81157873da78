//! The digests of the Secrets and ConfigMaps that `k0sConfigSpec` refers to.

use api::K0sControlPlane;
use cluster_api::names::LABEL_CLUSTER_NAME;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{ApiResource, DynamicObject};
use reconcile::{Cache, Change, Context, Entry, Holder, Key, Pairs, Reconcile, Reference, Triggers};
use workload::{REFERENCED_CONTENT, SecretFact};

use super::content::{PENDING, path, references};
use crate::observed::{Content, OwnMachine};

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
    ) -> anyhow::Result<Content> {
        let mut facts = Content::default();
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
                "{}: {kind:?} {name} {problem}; changes to its content are not detected until you add what \
                 is missing",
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
