//! The digest of everything that a user can change and that reaches the pods. Pods get a new template when it changes.
//!
//! It covers nothing that depends on the release of the manager, because an upgrade must not restart pods (H-28). What
//! is absent, empty or equal to the default is left out, so that a field which a later release adds changes no digest.

use api::HostedControlPlaneSpec;
use api::hosted::{CertificateType, ServiceType, StorageType};
use k0s::{sorted, without_empty};
use serde_json::{Value, json};

use super::customise::{self, CONFIG, CONTROL_PLANE, ENTRYPOINT, ETCD, MONITORING};
use super::restricted;
use crate::desired::{DataVolume, Desired, canonical};

/// The version of this list of inputs. Another one would restart the pods of all clusters.
const VERSION: &str = "v1";

/// Digest of the inputs for control plane pods. `source` is the digest of the credentials for a database of the user.
pub fn control_plane(desired: &Desired<'_>, source: Option<&str>) -> String {
    // Without `..`, so that a new field does not compile until it is known whether it reaches the pods.
    #[rustfmt::skip]
    let spec @ HostedControlPlaneSpec {
        manifests, mounts, control_plane_flags, topology_spread_constraints, resources, audit,
        // These are read below with their defaults.
        image: _, version: _, service_account: _, external_address: _, service: _, ingress: _, gateway: _, persistence: _,
        storage: _, k0s_config: _, certificate_refs: _, monitoring: _, patches: _, pod_template: _, secrets_encryption: _,
        pod_security: _,
        // These reach no pod.
        replicas: _, remote_host_cluster: _, kubeconfig_secret_metadata: _, pod_disruption_budget: _, network_policy: _,
        rollout: _, hibernate: _, backup: _, restore: _, join_token_requests: _, kubeconfig: _,
    } = desired.spec;
    let user = desired.config.cut(&k0s::STATIC).listed;
    let etcd_endpoints = spec.etcd().and_then(|etcd| Some(&etcd.external.as_ref()?.endpoints));
    digest(json!({
        "image": spec.own_image(),
        "version": spec.desired_version().map(k0s::image_tag),
        "serviceAccount": spec.desired_service_account(),
        "externalAddress": spec.pinned_address(),
        "routing": spec.routing().map(|it| json!([it.api_host, it.konnectivity_host, it.port])),
        "service": {
            "type": unless_default(spec.service_type(), ServiceType::ClusterIp),
            "apiPort": unless_default(spec.api_port(), api::defaults::API_PORT),
            "konnectivityPort": unless_default(spec.konnectivity_port(), api::defaults::KONNECTIVITY_PORT),
            "portAllocation": desired.node_ports_are_chosen().then_some("Auto"),
        },
        "persistence": match &desired.data {
            DataVolume::EmptyDir => Value::Null,
            DataVolume::HostPath(path) => json!({"hostPath": path}),
            // The spec of the PVC cannot change in a StatefulSet. Its name is that of the volume in the pod template.
            DataVolume::Claim(_) => json!({"claim": desired.data_name}),
        },
        "storage": {
            "type": unless_default(spec.storage_type(), StorageType::Etcd),
            "source": source,
            "endpoints": etcd_endpoints,
        },
        "k0sConfig": user,
        "certificates": certificates(desired, &[CertificateType::Ca, CertificateType::Sa, CertificateType::Proxy,
            CertificateType::Etcd, CertificateType::ApiserverEtcdClient]),
        "manifests": canonical(json!(manifests)),
        "mounts": canonical(json!(mounts)),
        "flags": control_plane_flags,
        "topologySpreadConstraints": canonical(json!(topology_spread_constraints)),
        "resources": resources.as_ref().map(|resources| canonical(json!(resources))),
        "podTemplate": {"spec": {"imagePullSecrets": spec.pull_secrets()}},
        "customised": customise::digest(desired, &[CONTROL_PLANE, CONFIG, ENTRYPOINT]),
        "monitoring": spec.monitoring_images().map(|[prometheus, proxy]| {
            json!({"enabled": true, "prometheus": prometheus, "proxy": proxy, "patches": customise::digest(desired, &[MONITORING])})
        }),
        "restartAt": desired.restart_at().0,
        // As text, because an empty value has a meaning in a rule.
        "audit": spec.audit_policy().and(audit.as_ref()).map(|audit| sorted(&json!(audit)).to_string()),
        "keys": desired.keys,
        "user": restricted::user(desired),
    }))
}

/// Digest of the inputs for etcd pods.
pub fn etcd(desired: &Desired<'_>) -> String {
    let spec = desired.spec;
    let etcd = spec.etcd();
    digest(json!({
        "image": spec.own_etcd_image(),
        "args": etcd.map(|etcd| &etcd.args),
        "serviceAccount": spec.desired_service_account(),
        "certificates": certificates(desired, &[CertificateType::Etcd, CertificateType::EtcdPeer, CertificateType::EtcdServer]),
        "topologySpreadConstraints": canonical(json!(spec.topology_spread_constraints)),
        "resources": etcd.and_then(|etcd| etcd.resources.as_ref()).map(|resources| canonical(json!(resources))),
        "podTemplate": {"spec": {"imagePullSecrets": spec.etcd_pull_secrets()}},
        "customised": customise::digest(desired, &[ETCD]),
        "restartAt": desired.restart_at().1,
        "user": restricted::user(desired),
    }))
}

fn certificates(desired: &Desired<'_>, purposes: &[CertificateType]) -> Value {
    let secrets = purposes.iter().map(|purpose| (purpose.as_str(), desired.certificate_secret(*purpose)));
    // Naming the Secret that is used by default changes nothing.
    secrets.filter(|(purpose, name)| *name != desired.names.secret(purpose)).collect()
}

#[allow(clippy::needless_pass_by_value)] // small constants
fn unless_default<T: PartialEq>(value: T, default: T) -> Option<T> {
    (value != default).then_some(value)
}

fn digest(inputs: Value) -> String {
    let text = sorted(&without_empty(inputs).unwrap_or_default()).to_string();
    format!("{VERSION}:{}", workload::digest(text.as_bytes()))
}
