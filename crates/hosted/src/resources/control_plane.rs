//! The StatefulSet of the control plane.

use api::defaults::MOST_REPLICAS;
use api::hosted::CertificateType;
use api::quantity;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::config::Discovered;
use super::template::Template;
use super::{
    audit, container, eviction, keyring, konnectivity, monitoring, nats, probes, restricted, script, storage,
};
use crate::desired::{DataVolume, Desired, canonical};
use crate::observed::labels::{self, Component, clean};

/// k0s gives files to the user of a component and then sets their mode (CHOWN, FOWNER), writes to files that belong to
/// other users (DAC_OVERRIDE), and starts and stops components as their own users (SETGID, SETUID, KILL).
const CAPABILITIES: [&str; 6] = ["CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETUID"];

/// The deprecated name of the field `serviceAccountName`. The API server fills in each from the other, so an account can be
/// removed again only if both were applied.
pub const FORMER_SERVICE_ACCOUNT: &str = "serviceAccount";

/// Readable by the unprivileged components of k0s.
pub(crate) const MODE_PUBLIC: u32 = 0o444;
/// The mode that k0s itself gives to certificates.
const MODE_CERTIFICATE: u32 = 0o644;
/// The mode that k0s itself gives to keys.
const MODE_KEY: u32 = 0o640;
/// The configuration may contain the password of a database, and k0s reads it as root.
const MODE_CONFIG: u32 = 0o600;

/// The claim templates of a new StatefulSet.
pub fn claims(desired: &Desired<'_>) -> Vec<Value> {
    let data = match &desired.data {
        DataVolume::Claim(spec) => Some(claim_template(&desired.data_name, spec.clone())),
        DataVolume::EmptyDir | DataVolume::HostPath(_) => None,
    };
    desired.runs_nats().then(|| nats::claim(desired)).into_iter().chain(data).collect()
}

/// The StatefulSet with these claim templates and this pod template.
pub fn stateful_set(
    desired: &Desired<'_>,
    replicas: i32,
    claims: &[Value],
    template: &Template,
) -> DynamicObject {
    set_of(desired, Component::ControlPlane, replicas, claims, template)
}

/// The StatefulSet of the control plane or of etcd.
pub(crate) fn set_of(
    desired: &Desired<'_>,
    component: Component,
    replicas: i32,
    claims: &[Value],
    template: &Template,
) -> DynamicObject {
    let Desired { metadata, names, spec, .. } = desired;
    let (name, selector, deletes_claims) = match component {
        Component::Etcd => (names.etcd(), metadata.etcd_selector(), spec.auto_delete_etcd_claims()),
        _ => (names.control_plane(), metadata.control_plane_selector(), spec.auto_delete_claims()),
    };
    let (service, policy) = match component {
        Component::Etcd => (names.etcd_peers(), "Parallel"),
        // No replica of NATS is Ready before most of them run.
        _ if desired.runs_nats() => (names.nats_peers(), "Parallel"),
        _ => (String::new(), "OrderedReady"),
    };
    let claims = (component == Component::Etcd || !claims.is_empty()).then_some(claims);
    // A stored StatefulSet may have `Delete` (H-74).
    let retention = (deletes_claims && claims.is_some()).then(|| json!({"whenDeleted": "Retain"}));
    let body = json!({"spec": {
        "replicas": replicas.min(MOST_REPLICAS),
        "selector": {"matchLabels": selector},
        "serviceName": service,
        "podManagementPolicy": policy,
        "updateStrategy": {"type": "OnDelete"},
        "persistentVolumeClaimRetentionPolicy": retention,
        "volumeClaimTemplates": claims,
        "template": template.body,
    }});
    let labels = metadata.labels(component);
    metadata.object_with(("apps/v1", "StatefulSet"), &name, labels, template.annotations.clone(), body)
}

/// A claim template as the API server stores it. An apply replaces the whole list, so the defaults must be in it.
fn claim_template(name: &str, mut spec: Value) -> Value {
    if spec.get("volumeMode").is_none() {
        spec["volumeMode"] = json!("Filesystem");
    }
    json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": spec,
        "status": {"phase": "Pending"},
    })
}

/// A claim template for one pod, with this size and storage class.
pub fn sized_claim(name: &str, (size, class): (Quantity, Option<&str>)) -> Value {
    let spec = json!({
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": class,
        "resources": {"requests": {"storage": quantity::canonical(&size.0)}},
    });
    claim_template(name, clean(spec))
}

/// The pod template. It follows from the spec and the static k0s configuration alone, so that nothing else restarts
/// pods (H-28).
pub fn template(desired: &Desired<'_>, discovered: &Discovered<'_>, config_secret: &str) -> Value {
    let (api, konnectivity) = discovered.ports;
    let mut args = script::command(desired);
    args.extend(["k0smotron", "controller"].map(str::to_owned));
    args.extend(desired.flags.iter().cloned());
    let mut mounts = vec![
        json!({"name": desired.data_name, "mountPath": "/var/lib/k0s"}),
        json!({"name": "certs", "mountPath": "/run/k0smotron/pki", "readOnly": true}),
        json!({"name": "k0s-config", "mountPath": "/etc/k0s/k0s.yaml", "subPath": "k0s.yaml", "readOnly": true}),
    ];
    if desired.probes_anonymously() {
        mounts.push(json!({"name": "k0s-config", "mountPath": "/etc/k0s/authentication.yaml", "subPath": "authentication.yaml", "readOnly": true}));
    }
    let storage = storage::attachment(desired, config_secret);
    mounts.extend(storage.mounts);
    let mut ports = vec![
        json!({"name": "api", "containerPort": api, "protocol": "TCP"}),
        json!({"name": "konnectivity", "containerPort": konnectivity, "protocol": "TCP"}),
    ];
    ports.extend(storage.port);
    mounts.push(json!({"name": desired.names.own_volume("telemetry"), "mountPath": "/var/lib/k0s/manifests/k0s-telemetry", "readOnly": true}));
    mounts.push(json!({"name": desired.names.own_volume("endpoint"), "mountPath": "/var/lib/k0s/manifests/k0smotron-endpoint", "readOnly": true}));
    if konnectivity::is_needed(desired) {
        mounts.push(json!({"name": desired.names.own_volume("konnectivity"), "mountPath": "/var/lib/k0s/manifests/konnectivity", "readOnly": true}));
    }
    for volume in &desired.volumes {
        mounts.push(json!({"name": volume.name, "mountPath": volume.path, "readOnly": volume.read_only.then_some(true)}));
    }
    let low_port = api.min(konnectivity) < 1024;
    let sysctls = low_port.then(|| json!([{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}]));
    let mut capabilities = CAPABILITIES.to_vec();
    // These versions pass it on to the API server, and fail if they lack it, whatever the sysctl allows.
    if api < 1024 && k0s::Feature::AnyEtcdCaName.in_version(&desired.version) {
        capabilities.push("NET_BIND_SERVICE");
    }
    let (restart_at, _) = desired.restart_at();
    let mut template = clean(json!({
        "metadata": {
            "labels": desired.metadata.control_plane_pod(),
            "annotations": restart_at.map(|value| json!({(labels::RESTART_AT): value})),
        },
        "spec": {
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "serviceAccountName": desired.spec.desired_service_account(),
            FORMER_SERVICE_ACCOUNT: desired.spec.desired_service_account(),
            "imagePullSecrets": desired.spec.pull_secrets().filter(|secrets| **secrets != json!([])),
            // k0s stops its controllers, the API server and kine, in that order. It waits five seconds
            // for an API server with watchers before 1.36, and from then on up to 20 for a followed log.
            "terminationGracePeriodSeconds": 60,
            "securityContext": {"seccompProfile": {"type": "RuntimeDefault"}, "sysctls": sysctls},
            "affinity": affinity(&json!(desired.metadata.control_plane_selector())),
            "topologySpreadConstraints": spread(desired, &json!(desired.metadata.control_plane_selector())),
            "containers": [{
                "name": "controller",
                "image": desired.image,
                "terminationMessagePolicy": container::FROM_LOG,
                "imagePullPolicy": "IfNotPresent",
                "args": args,
                "ports": ports,
                "resources": desired.spec.resources.as_ref().map(|resources| canonical(json!(resources))).filter(is_not_empty),
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "capabilities": {"drop": ["ALL"], "add": capabilities},
                },
                // Meanwhile the Service stops sending requests to the pod.
                "lifecycle": {"preStop": {"exec": {"command": ["sleep", "3"]}}},
                "startupProbe": probes::startup(desired, api),
                "readinessProbe": probes::readiness(desired, api),
                "livenessProbe": {"tcpSocket": {"port": api}, "periodSeconds": 20, "timeoutSeconds": 5, "failureThreshold": 6},
                "volumeMounts": mounts,
            }],
            "volumes": volumes(desired, config_secret, storage.volume),
        },
    }));
    monitoring::add_to(&mut template, desired);
    keyring::add_to(&mut template, desired);
    audit::add_to(&mut template, desired);
    restricted::add_to(&mut template, desired);
    eviction::add_to(&mut template, desired);
    template
}

/// An empty map in the spec means the same as none.
pub fn is_not_empty(value: &Value) -> bool {
    value.as_object().is_none_or(|members| !members.is_empty())
}

/// Prefers different zones, and then different nodes, for the pods of one cluster.
pub fn affinity(selector: &Value) -> Value {
    let term = |weight: i32, key: &str| json!({"weight": weight, "podAffinityTerm": {"labelSelector": {"matchLabels": selector}, "topologyKey": key}});
    json!({"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [
        term(100, "topology.kubernetes.io/zone"),
        term(50, "kubernetes.io/hostname"),
    ]}})
}

/// The topology spread constraints of the spec. One without a selector would match no pod, so it gets this one.
pub fn spread(desired: &Desired<'_>, selector: &Value) -> Option<Value> {
    let constraints = &desired.spec.topology_spread_constraints;
    let with_selector = constraints.iter().map(|constraint| {
        let mut value = canonical(json!(constraint));
        if constraint.label_selector.is_none() {
            value["labelSelector"] = json!({"matchLabels": selector});
        }
        value
    });
    (!constraints.is_empty()).then(|| with_selector.collect())
}

fn volumes(desired: &Desired<'_>, config_secret: &str, of_storage: Option<Value>) -> Vec<Value> {
    let mut volumes = Vec::new();
    match &desired.data {
        DataVolume::EmptyDir => volumes.push(json!({"name": desired.data_name, "emptyDir": {}})),
        DataVolume::HostPath(path) => volumes.push(
            json!({"name": desired.data_name, "hostPath": {"path": path, "type": "DirectoryOrCreate"}}),
        ),
        DataVolume::Claim(_) => {}
    }
    let source = |purpose: CertificateType, certificate: &str, key: &str| {
        json!({"secret": {"name": desired.certificate_secret(purpose), "items": [
            {"key": "tls.crt", "path": certificate, "mode": MODE_CERTIFICATE},
            {"key": "tls.key", "path": key, "mode": MODE_KEY},
        ]}})
    };
    volumes.push(json!({"name": "certs", "projected": {"sources": [
        source(CertificateType::Ca, "ca.crt", "ca.key"),
        source(CertificateType::Sa, "sa.pub", "sa.key"),
        source(CertificateType::Proxy, "front-proxy-ca.crt", "front-proxy-ca.key"),
    ]}}));
    let mut files = vec![json!({"key": "k0s.yaml", "path": "k0s.yaml", "mode": MODE_CONFIG})];
    if desired.probes_anonymously() {
        files.push(json!({"key": "authentication.yaml", "path": "authentication.yaml", "mode": MODE_PUBLIC}));
    }
    volumes.push(json!({"name": "k0s-config", "secret": {"secretName": config_secret, "items": files}}));
    volumes.extend(of_storage);
    volumes.push(json!({"name": desired.names.own_volume("telemetry"), "configMap": {"name": desired.names.telemetry()}}));
    // The address may become known when the pod already runs. The kubelet then adds the file to the volume.
    let endpoint = json!({"name": desired.names.endpoint(), "optional": true});
    let name = desired.names.own_volume("endpoint");
    // The proxy shares this folder with a manifest that every cluster has. So k0s removes it from the workload cluster when
    // it is no longer there, which it would not do for a folder that is missing at its start.
    volumes.push(match desired.spec.routing() {
        None => json!({"name": name, "configMap": endpoint}),
        Some(_) => json!({"name": name, "projected": {"defaultMode": MODE_KEY, "sources": [
            {"configMap": endpoint}, {"secret": {"name": desired.names.worker_proxy()}},
        ]}}),
    });
    if konnectivity::is_needed(desired) {
        volumes.push(json!({"name": desired.names.own_volume("konnectivity"), "configMap": {"name": desired.names.konnectivity()}}));
    }
    volumes.extend(desired.volumes.iter().map(|volume| volume.volume.clone()));
    volumes
}
