//! What a new manager must leave as it is, whichever release has created the clusters (H-28).

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

/// The uid and the content of each pod, StatefulSet and Secret.
pub struct Snapshot(BTreeMap<String, Value>);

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
            for object in api.list(&ListParams::default()).await? {
                let name =
                    format!("{} {}/{}", kind.kind, object.namespace().unwrap_or_default(), object.name_any());
                all.insert(name, json!([object.uid(), object.data[content]]));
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
