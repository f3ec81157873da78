//! What differs between the clusters of the two managers.

use std::fmt;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use serde_json::{Value, json};

use super::bed::{Bed, retry};
use super::chart::SYSTEM;
use super::store;
use crate::density::clusters::Shape;
use crate::ready::bed::NAMESPACE;
use crate::ready::{moments, probe};

/// Kamaji's default for the port of the API.
const KAMAJI_PORT: u16 = 6443;

/// A column of the tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Side {
    /// Our defaults.
    Ours,
    /// Ours with Go's default garbage collector.
    Equal,
    Kamaji,
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ours => "ours",
            Self::Equal => "ours, GOGC=100",
            Self::Kamaji => "Kamaji",
        })
    }
}

impl Side {
    /// The name of one of its clusters.
    pub fn name(self, suffix: impl fmt::Display) -> String {
        format!("{self:?}-{suffix}").to_lowercase()
    }

    /// One replica behind a load balancer, with the add-ons that k0s always has.
    pub fn cluster(self, bed: &Bed, name: &str) -> Value {
        if self != Self::Kamaji {
            let gogc = (self == Self::Equal).then_some(100);
            let shape = Shape { image: bed.image, storage: bed.storage, gogc };
            return shape.cluster(name, &bed.k0s.version, &json!({"type": "LoadBalancer"}));
        }
        let (registry, version) = (bed.images.prefix(), &bed.images.version);
        let konnectivity =
            json!({"image": format!("{registry}/konnectivity-server"), "version": version, "port": 8132});
        json!({
            "apiVersion": "kamaji.clastix.io/v1alpha1", "kind": "TenantControlPlane",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {
                "controlPlane": {
                    "deployment": {"replicas": 1, "registrySettings": {"registry": registry}},
                    "service": {"serviceType": "LoadBalancer"},
                },
                "kubernetes": {"version": version, "kubelet": {}},
                "networkProfile": {"port": KAMAJI_PORT},
                "addons": {"coreDNS": {}, "kubeProxy": {}, "konnectivity": {"server": konnectivity}},
            },
        })
    }

    /// The port on which the API server listens in its pod.
    pub fn port(self) -> u16 {
        if self == Self::Kamaji { KAMAJI_PORT } else { probe::PORT }
    }

    /// The name of the Secret with the administrator's kubeconfig, and its key.
    pub fn kubeconfig(self, name: &str) -> (String, &'static str) {
        match self {
            Self::Kamaji => (format!("{name}-admin-kubeconfig"), "admin.conf"),
            Self::Ours | Self::Equal => (format!("{name}-kubeconfig"), "value"),
        }
    }

    /// Whether the pod belongs to this cluster.
    pub fn owns(self, name: &str, pod: &Pod) -> bool {
        let prefix = if self == Self::Kamaji { "" } else { "kmc-" };
        pod.name_any().starts_with(&format!("{prefix}{name}-"))
    }

    /// The pods of a cluster once it has no others. Kamaji replaces the first ones while they start.
    pub async fn final_pods(self, bed: &Bed, name: &str) -> Result<Vec<Pod>> {
        let expected = if self == Self::Kamaji { 1 } else { bed.storage.pods() };
        retry(async || {
            let mut pods = bed.pods(NAMESPACE).await?;
            pods.retain(|pod| self.owns(name, pod));
            let is_final = pods.len() == expected && pods.iter().all(moments::is_ready);
            ensure!(is_final, "{name} has {} pods; expected {expected}, all of them Ready", pods.len());
            Ok(pods)
        })
        .await
    }

    /// The pod of the database that all its clusters share.
    pub async fn shared_store(self, bed: &Bed) -> Result<Option<Pod>> {
        if self == Self::Kamaji { pod(bed, SYSTEM, store::POD).await.map(Some) } else { Ok(None) }
    }

    /// The pod of its manager.
    pub async fn manager(self, bed: &Bed) -> Result<Pod> {
        let (namespace, deployment) =
            if self == Self::Kamaji { (SYSTEM, "kamaji") } else { (e2e::bed::NAMESPACE, bed.manager) };
        pod(bed, namespace, deployment).await
    }
}

async fn pod(bed: &Bed, namespace: &str, prefix: &str) -> Result<Pod> {
    let mut pods = bed.pods(namespace).await?.into_iter();
    let found = pods.find(|pod| pod.name_any().starts_with(prefix) && moments::is_ready(pod));
    found.with_context(|| format!("{namespace} has no Ready pod of {prefix}"))
}
