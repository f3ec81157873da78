//! Which fields of a status we have written. While no host declares a capacity or a failure domain, users may patch these
//! in, so only our own are cleared.

use anyhow::Context as _;
use kube::{Api, Client, ResourceExt as _};
use reconcile::{FieldManager, Key, Primary};
use serde_json::{Value, json};

/// In the format FieldsV1. This takes a request, because caches drop managed fields.
pub async fn fields<K: Primary>(client: &Client, key: &Key) -> anyhow::Result<Value> {
    let found = Api::<K>::namespaced(client.clone(), &key.namespace).get_metadata_opt(&key.name).await;
    let found = found.with_context(|| format!("cannot read {} {key}", K::kind(&())))?;
    let entries = found.as_ref().map_or(&[][..], |it| it.managed_fields());
    let ours = entries.iter().filter(|it| it.manager.as_deref() == Some(FieldManager::OPERATOR.name()));
    let mut all = json!({});
    for fields in ours.filter_map(|it| it.fields_v1.as_ref()?.0.get("f:status")?.as_object()) {
        for (name, below) in fields {
            all[name] = below.clone();
        }
    }
    Ok(all)
}
