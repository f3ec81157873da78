//! What a new manager must leave as it is, whichever release has created the clusters (H-28).

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;

/// A digest of the uid and the content of each pod, StatefulSet and Secret.
pub struct Snapshot(BTreeMap<String, u64>);

impl Snapshot {
    /// Reads them.
    pub async fn take(client: &Client) -> Result<Self> {
        let kinds = [
            (ApiResource::erase::<Pod>(&()), "spec"),
            (ApiResource::erase::<StatefulSet>(&()), "spec"),
            (ApiResource::erase::<Secret>(&()), "data"),
        ];
        let mut all = BTreeMap::new();
        for (kind, content) in kinds {
            let api = Api::<DynamicObject>::all_with(client.clone(), &kind);
            let mut params = ListParams::default().limit(500);
            loop {
                let page = api.list(&params).await?;
                for object in &page {
                    let namespace = object.namespace().unwrap_or_default();
                    let text = json!([object.uid(), object.data[content]]).to_string();
                    let digest = BuildHasherDefault::<DefaultHasher>::default().hash_one(text);
                    all.insert(format!("{} {namespace}/{}", kind.kind, object.name_any()), digest);
                }
                let Some(next) = page.metadata.continue_.filter(|it| !it.is_empty()) else { break };
                params = params.continue_token(&next);
            }
        }
        Ok(Self(all))
    }

    /// Fails if one of them has been changed, replaced or deleted since.
    pub async fn ensure_unchanged(self, client: &Client) -> Result<()> {
        let now = Self::take(client).await?.0;
        let changed: Vec<_> = self.0.keys().filter(|name| now.get(*name) != self.0.get(*name)).collect();
        ensure!(changed.is_empty(), "the next manager has changed {changed:#?}");
        eprintln!(
            "scale: the next manager has changed none of {} pods, StatefulSets and Secrets",
            self.0.len()
        );
        Ok(())
    }
}
