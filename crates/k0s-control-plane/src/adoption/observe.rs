//! What only an adoption reads.

use std::collections::BTreeMap;

use api::records::adoption::ADOPT;
use cluster_api::names::{SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::api::ObjectMeta;
use kube::{Api, ResourceExt};
use reconcile::Key;
use workload::keys::Purpose;
use workload::{KUBE_SYSTEM, Reach};

use super::REPORT;
use crate::observe::{Observed, OwnMachine};
use crate::{ControlPlanes, annotations, refused};

/// The suffix of that Secret.
pub const KUBECONFIG: &str = "kubeconfig";
/// The ConfigMap in which the API server publishes the CAs that it trusts.
const TRUSTED: &str = "extension-apiserver-authentication";

#[derive(Clone, Default)]
pub struct Facts {
    /// The Secrets with keys and the kubeconfig, by their suffix.
    pub secrets: BTreeMap<&'static str, UsersSecret>,
    /// The digest of the CA that the API server trusts. It is read only if no host has shown its own.
    pub trusted: Option<Reach<Option<String>>>,
    /// The names of ControlNodes by those of their Machines, where they differ.
    pub control_nodes: BTreeMap<String, String>,
}

#[derive(Clone)]
pub struct UsersSecret {
    pub meta: ObjectMeta,
    /// The digest of its certificate, or why it holds no key pair.
    pub digest: Result<String, String>,
}

impl UsersSecret {
    pub fn of(suffix: &str, secret: Secret) -> Self {
        let data = secret.data.unwrap_or_default();
        let [public, private] = [SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY]
            .map(|key| data.get(key).map(|it| &*it.0).unwrap_or_default());
        let checked = if suffix == Purpose::Sa.suffix() {
            pki::check_service_account(public, private)
        } else {
            pki::Ca::parse(public, Some(private)).map(drop)
        };
        let digest = checked.and_then(|()| pki::certificates_digest(public));
        Self { meta: secret.metadata, digest: digest.map_err(|error| error.to_string()) }
    }
}

impl Observed {
    pub fn is_adopting(&self) -> bool {
        let is_on = |key| annotations::is_on(self.object.annotations(), key);
        let awaits_machines = self.machines.is_empty() && !self.is_initialized();
        self.candidates().next().is_some() || (awaits_machines && (is_on(ADOPT) || is_on(REPORT)))
    }

    pub(super) fn candidates(&self) -> impl Iterator<Item = &OwnMachine> {
        self.machines.iter().filter(|it| it.awaits_adoption())
    }
}

/// k0s creates a CA for etcd only if it runs etcd itself.
pub fn needed_keys(observed: &Observed) -> &'static [Purpose] {
    let is_adopted = annotations::is_on(observed.object.annotations(), ADOPT);
    let storage = || {
        observed
            .machines
            .iter()
            .find_map(refused::storage_of)
            .unwrap_or_else(|| observed.object.spec.storage())
    };
    if is_adopted && storage() != k0s::Storage::OwnEtcd {
        &[Purpose::Ca, Purpose::Proxy, Purpose::Sa]
    } else {
        &Purpose::ALL
    }
}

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

fn digest(trusted: &ConfigMap) -> Option<String> {
    pki::certificates_digest(trusted.data.as_ref()?.get("client-ca-file")?.as_bytes()).ok()
}
