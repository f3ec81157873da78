//! The settings that a controller must share with the cluster that it joins.

use serde_json::{Value, json};

use crate::{ClusterConfig, Storage};

/// What must be the same for all controllers of a cluster.
pub fn fixed(storage: Storage, config: &ClusterConfig) -> Value {
    json!({
        "storage": storage, "database": crate::digest(&database(config)), "network": config.network(),
        "joinPort": config.join_port(),
    })
}

/// What tells one shared database from another. Credentials may change.
fn database(config: &ClusterConfig) -> Value {
    if config.text("storage.type") == Some("kine") {
        let (_, source) = crate::kine_source(config);
        // A password for MySQL is not escaped. Its driver takes the last `@` before the last `/` for its end.
        let password = source.rsplit_once('/').and_then(|(before, _)| before.rfind('@'));
        let source = &source[password.filter(|_| source.starts_with("mysql://")).unwrap_or(0)..];
        let (address, query) = source.split_once('?').unwrap_or((source, ""));
        let locates = |pair: &&str| {
            matches!(pair.split('=').next(), Some("host" | "port" | "dbname" | "search_path" | "bucket"))
        };
        return json!([address.rsplit('@').next(), query.split('&').filter(locates).collect::<Vec<_>>()]);
    }
    json!(
        ["endpoints", "etcdPrefix"].map(|field| config.get(&format!("storage.etcd.externalCluster.{field}")))
    )
}
