//! The objects that the rules read for a hosted control plane.

use api::HostedControlPlaneSpec;
use api::defaults::Backend;
use api::hosted::CertificateType;
use serde::Deserialize as _;
use serde_json::Value;

use super::GRANT;
use crate::preflight::inventory::{annotation, name, namespace, text};
use crate::preflight::{Inventory, Key};

pub(super) fn set_keys(cluster: &Value) -> [Key; 2] {
    ["", "-etcd"].map(|end| Key::beside(cluster, "StatefulSet", &format!("kmc-{}{end}", name(cluster))))
}

pub(super) fn pod_keys(cluster: &Value, spec: &HostedControlPlaneSpec) -> Vec<Key> {
    let numbers = 0..spec.effective_replicas().min(api::defaults::MOST_REPLICAS);
    numbers.map(|it| Key::beside(cluster, "Pod", &format!("kmc-{}-{it}", name(cluster)))).collect()
}

pub(super) fn certificate(cluster: &Value, spec: &HostedControlPlaneSpec, purpose: CertificateType) -> Key {
    Key::beside(cluster, "Secret", &spec.certificate_secret(name(cluster), purpose))
}

pub(super) fn cas(cluster: &Value, spec: &HostedControlPlaneSpec) -> Vec<Key> {
    let etcd = (spec.backend() == Backend::Members).then_some(CertificateType::Etcd);
    let all = [CertificateType::Ca, CertificateType::Proxy, CertificateType::Sa].into_iter().chain(etcd);
    all.map(|it| certificate(cluster, spec, it)).collect()
}

pub(super) fn start_config(cluster: &Value) -> Key {
    Key::beside(cluster, "ConfigMap", &format!("kmc-{}-config", name(cluster)))
}

pub(super) fn data_source(cluster: &Value) -> Option<Key> {
    let storage = &cluster["spec"]["storage"];
    let secret = text(&storage["kine"]["dataSourceSecretName"]);
    (storage["type"] == "kine" && !secret.is_empty()).then(|| Key::beside(cluster, "Secret", secret))
}

pub(super) fn proxy_certificate(cluster: &Value) -> Key {
    Key::beside(cluster, "Secret", &crate::hosts::proxy_secret(name(cluster)))
}

/// What the rules read in the cluster where the pods run.
pub fn needed_in_hosting_cluster(cluster: &Value) -> Vec<Key> {
    let Ok(spec) = HostedControlPlaneSpec::deserialize(&cluster["spec"]) else { return Vec::new() };
    let mut all = [cas(cluster, &spec), pod_keys(cluster, &spec), set_keys(cluster).into()].concat();
    all.extend(
        (spec.backend() == Backend::Members)
            .then(|| certificate(cluster, &spec, CertificateType::ApiserverEtcdClient)),
    );
    all.push(start_config(cluster));
    all.extend(spec.routing().map(|_| proxy_certificate(cluster)));
    all
}

pub(crate) fn needed(cluster: &Value) -> Vec<Key> {
    let mut all = kubeconfig(cluster).map_or_else(|| needed_in_hosting_cluster(cluster), |it| vec![it.0]);
    all.retain(|it| matches!(&*it.kind, "Secret" | "ConfigMap"));
    all.extend(data_source(cluster));
    all
}

pub(super) fn kubeconfig(cluster: &Value) -> Option<(Key, &str)> {
    let reference = &cluster["spec"]["remoteHostCluster"]["kubeconfigRef"];
    let key = reference["key"].as_str().filter(|it| !it.is_empty()).unwrap_or("value");
    Some((Key::new("Secret", text(&reference["namespace"]), reference["name"].as_str()?), key))
}

/// The Secret and key with the kubeconfig of a Cluster's hosting cluster, if it has one and may use it.
pub fn hosting_secret<'a>(observed: &Inventory, cluster: &'a Value) -> Option<(Key, &'a str)> {
    let guest = namespace(cluster);
    kubeconfig(cluster).filter(|(secret, _)| {
        observed.grants_are_off
            || secret.namespace == guest
            || annotation(&observed.get(secret), GRANT)
                .is_some_and(|all| all.split(',').any(|it| it.trim() == guest))
    })
}
