//! Workload clusters that the Go implementation has set up.

use k8s_openapi::api::apps::v1::DaemonSet;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use reconcile::{Cache, FieldManager, Key};
use serde_json::{Value, json};
use takeover::hosts::{CONFIG_MANAGERS, PROXY, PROXY_CERTIFICATES};
use takeover::tunnel::Kept;

use crate::{Reach, SecretFact, WorkloadCluster};

/// Go's tunnel to a cluster, if it has been taken over.
pub fn kept_tunnel(secrets: &Cache<SecretFact>, cluster: &Key) -> Option<Kept> {
    let token = secrets.get(&Key::new(&*cluster.namespace, format!("{}-frp-token", cluster.name)))?;
    Kept::read(token.annotation(takeover::tunnel::KEPT))
}

/// Ends Go's share in the fields that we have applied, or they would outlive their removal from the spec (T-25).
pub(crate) async fn take_fields(
    api: &Api<DynamicObject>,
    mut live: DynamicObject,
    applied: &DynamicObject,
) -> kube::Result<()> {
    let all = live.metadata.managed_fields.take().unwrap_or_default();
    let (concerned, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|entry| {
        entry
            .manager
            .as_deref()
            .is_some_and(|it| CONFIG_MANAGERS.contains(&it) || it == FieldManager::OPERATOR.name())
    });
    live.metadata.managed_fields = Some(concerned);
    let Some(mut fields) = reconcile::taken_back(&live, applied, FieldManager::OPERATOR) else {
        return Ok(());
    };
    for entry in fields.iter_mut().filter(|entry| entry["operation"] == "Update") {
        entry["fieldsV1"].get_mut("f:spec").into_iter().for_each(own_maps);
    }
    fields.extend(others.iter().map(|entry| json!(entry)));
    let patch = json!({"metadata": {"resourceVersion": live.resource_version(), "managedFields": fields}});
    api.patch(&live.name_any(), &PatchParams::default(), &Patch::Merge(patch)).await.map(drop)
}

/// A map without a schema is removed with its last owner, whoever owns the fields in it.
fn own_maps(fields: &mut Value) {
    if let Some(map) = fields.as_object_mut().filter(|map| !map.is_empty()) {
        map.values_mut().for_each(own_maps);
        map.insert(".".to_owned(), json!({}));
    }
}

impl WorkloadCluster {
    /// Whether the proxy on its workers is Go's, which reads its certificate from the host.
    pub async fn proxy_reads_from_hosts(&self) -> Reach<bool> {
        let found = self.ask("read the proxy of the workers", |client| async move {
            Api::<DaemonSet>::namespaced(client, PROXY.0).get_opt(PROXY.1).await
        });
        found.await.map(|found| {
            let volumes = found.and_then(|it| it.spec?.template.spec?.volumes).unwrap_or_default();
            volumes
                .into_iter()
                .filter_map(|it| it.host_path)
                .any(|it| it.path.starts_with(PROXY_CERTIFICATES))
        })
    }
}
