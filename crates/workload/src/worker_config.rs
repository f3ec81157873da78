//! For which minor versions and worker profiles a workload cluster has a configuration. Without it a worker cannot join
//! (K0S-21).

use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use kube::api::ListParams;

use crate::cluster::WorkloadCluster;
use crate::reach::Reach;
use crate::tokens::KUBE_SYSTEM;

impl WorkloadCluster {
    /// The names of the ConfigMaps `worker-config-<profile>-<minor>`, without that prefix: `default-1.34`.
    pub async fn worker_configs(&self) -> Reach<Vec<String>> {
        let found = self.ask("list the worker configurations", |client| async move {
            let api: Api<ConfigMap> = Api::namespaced(client, KUBE_SYSTEM);
            let list = api.list_metadata(&ListParams::default()).await?;
            let names = list
                .items
                .iter()
                .filter_map(|map| map.metadata.name.as_deref()?.strip_prefix("worker-config-"));
            Ok(names.map(str::to_owned).collect())
        });
        found.await
    }

    /// Whether one of these configurations has the kubelet register its Node with taints.
    pub async fn worker_config_has_taints(&self, name: &str) -> Reach<bool> {
        let found = self.ask("read a worker configuration", |client| async move {
            let api: Api<ConfigMap> = Api::namespaced(client, KUBE_SYSTEM);
            let data = api.get(&format!("worker-config-{name}")).await?.data.unwrap_or_default();
            // k0s omits the field when it is empty.
            Ok(data.get("kubeletConfiguration").is_some_and(|text| text.contains("registerWithTaints")))
        });
        found.await
    }
}
