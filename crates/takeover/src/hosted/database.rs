//! Whether our pods would use the database that Go's pods use (T-2).

use api::HostedControlPlaneSpec;
use api::defaults::{Backend, KINE_PLACEHOLDER, KineSource};
use serde_json::{Value, json};

/// Cause and remedy if not. `data` is that of the ConfigMap `kmc-<cluster>-config`, or null if there is none. Under Go
/// a patch can choose any database, while we follow `spec.storage` alone, so the cluster would be empty after its
/// conversion.
pub fn other_database(spec: &HostedControlPlaneSpec, cluster: &str, data: &Value) -> Option<String> {
    let Some(config) = data["K0SMOTRON_K0S_YAML"].as_str().and_then(|text| api::read_yaml(text).ok()) else {
        return Some(format!(
            "ConfigMap kmc-{cluster}-config is missing or has no k0s configuration; let the Go implementation write it"
        ));
    };
    let storage = &config["spec"]["storage"];
    let (etcd, source) =
        (&storage["etcd"]["externalCluster"], storage["kine"]["dataSource"].as_str().unwrap_or_default());
    let fits = match (spec.backend(), spec.kine_source()) {
        (Backend::Members, _) => {
            storage["type"] != "kine"
                && etcd["etcdPrefix"] == cluster
                && etcd["endpoints"] == json!([format!("https://kmc-{cluster}-etcd:2379")])
        }
        _ if storage["type"] != "kine" => false,
        (Backend::Nats, _) => source.starts_with("nats://?"),
        (_, KineSource::Sqlite) => source.is_empty(),
        (_, KineSource::Inline(url)) => url.0 == source,
        (_, KineSource::Secret(_)) => source == KINE_PLACEHOLDER,
    };
    (!fits).then(|| {
        format!("ConfigMap kmc-{cluster}-config names another database than spec.storage; name it in spec.storage, and not in spec.k0sConfig or a patch")
    })
}
