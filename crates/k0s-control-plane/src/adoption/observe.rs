//! What only an adoption reads.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind};
use reconcile::Key;
use workload::KUBE_SYSTEM;
use workload::keys::Purpose;

use super::facts::{ADOPTED, KUBECONFIG, UsersSecret};
use crate::ControlPlanes;
use crate::observed::Observed;

/// The ConfigMap in which the API server publishes the CAs that it trusts.
const TRUSTED: &str = "extension-apiserver-authentication";

pub async fn observe(
    controller: &ControlPlanes,
    observed: &mut Observed,
    cluster: &Key,
) -> anyhow::Result<()> {
    if !observed.is_adopting() {
        return Ok(());
    }
    for suffix in Purpose::ALL.map(Purpose::suffix).into_iter().chain([KUBECONFIG]) {
        let name = format!("{}-{suffix}", cluster.name);
        let found = reconcile::read_secret(&controller.client, &cluster.namespace, &name).await?;
        observed.adoption.secrets.extend(found.map(|secret| (suffix, UsersSecret::of(suffix, secret))));
    }
    if observed.controllers().is_some() && observed.candidates().all(|it| it.installation().is_none()) {
        let workload = controller.workloads.of(cluster, false).await?.required()?;
        let found = workload.ask("read the CAs", |client| async move {
            Api::<ConfigMap>::namespaced(client, KUBE_SYSTEM).get(TRUSTED).await
        });
        observed.adoption.trusted = Some(found.await.map(|it| digest(&it)));
    }
    Ok(())
}

/// Without an inspection of the hosts, only this shows that their configuration is static (C-82).
pub async fn lacks_cluster_config(
    controller: &ControlPlanes,
    observed: &Observed,
    cluster: &Key,
) -> anyhow::Result<bool> {
    let is_unknown = observed.joined().any(|it| it.has(ADOPTED) && it.installation().is_none());
    if !is_unknown || observed.controllers().is_none() {
        return Ok(false);
    }
    let kind = ApiResource::from_gvk(&GroupVersionKind::gvk("k0s.k0sproject.io", "v1beta1", "ClusterConfig"));
    let workload = controller.workloads.of(cluster, false).await?.required()?;
    let lacks = workload.ask("read the k0s configuration", |client| async move {
        match Api::<DynamicObject>::namespaced_with(client, KUBE_SYSTEM, &kind).get("k0s").await {
            // Without the CRD the answer is plain text, which has no reason.
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(true),
            answer => answer.map(|_| false),
        }
    });
    lacks.await.required()
}

fn digest(trusted: &ConfigMap) -> Option<String> {
    pki::certificates_digest(trusted.data.as_ref()?.get("client-ca-file")?.as_bytes()).ok()
}
