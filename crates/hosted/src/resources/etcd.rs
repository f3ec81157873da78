//! The objects of etcd: two Services, the ConfigMap with the record of its members, and the StatefulSet.

use api::Image;
use api::hosted::CertificateType;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::control_plane::{FORMER_SERVICE_ACCOUNT, affinity, is_not_empty, set_of, sized_claim, spread};
use super::template::Template;
use super::{container, owner_check, restricted, service};
use crate::desired::{Desired, canonical};
use crate::observed::labels::{self, Component, clean};
use crate::observed::members_record::MembersRecord;

/// A member with data on its volume starts with that. One without waits until the ConfigMap has a file for it, which
/// says how to start. As it never starts without that file, it cannot create a second cluster (H-30).
///
/// Whether there is data depends on the write-ahead log, as it does for etcd itself: a start that failed leaves the
/// directory `member` without a log. If etcd were then started without the state `existing`, it would create a new
/// cluster.
const SCRIPT: &str = r#"if ls /var/lib/k0s/etcd/member/wal/*.wal > /dev/null 2>&1; then
  set -- --initial-cluster-state=existing "$@"
else
  until [ -s "/etc/k0smotron/etcd/$POD_NAME" ]; do sleep 1; done
  { read -r state; read -r members; } < "/etc/k0smotron/etcd/$POD_NAME"
  set -- "--initial-cluster-state=$state" "--initial-cluster=$members" "$@"
fi
exec etcd "--name=$POD_NAME" "--initial-advertise-peer-urls=https://$POD_NAME.$PEERS:2380" "--advertise-client-urls=https://$POD_NAME.$PEERS:2379" "$@"
"#;

/// The directory with the certificates of a member.
const PKI: &str = "/var/lib/k0s/pki/etcd";
/// The group that the image of etcd uses for the data.
const GROUP: i64 = 1001;
/// Readable by that group only.
const MODE_KEY: u32 = 0o640;

/// The headless Service, for members: they must find each other before they are Ready.
pub fn peer_service(desired: &Desired<'_>) -> DynamicObject {
    let body = service::headless(&desired.metadata.etcd_selector(), &[("client", 2379), ("peer", 2380)]);
    desired.metadata.object(("v1", "Service"), &desired.names.etcd_peers(), Component::Etcd, body)
}

/// The Service for API servers. Its requests reach Ready pods only, so neither a member that is down nor a learner.
pub fn client_service(desired: &Desired<'_>) -> DynamicObject {
    let body = json!({"spec": {
        "type": "ClusterIP",
        "selector": desired.metadata.etcd_selector(),
        "ports": [{"name": "client", "port": 2379, "protocol": "TCP", "targetPort": 2379}],
    }});
    desired.metadata.object(("v1", "Service"), &desired.names.etcd_clients(), Component::Etcd, body)
}

/// The ConfigMap with the record of the members and the file of each member that may start without data.
pub fn members(desired: &Desired<'_>, record: &MembersRecord) -> DynamicObject {
    members_as(desired, record, record.text())
}

/// The ConfigMap of the members with this text in `members.json`.
pub(crate) fn members_as(desired: &Desired<'_>, record: &MembersRecord, text: String) -> DynamicObject {
    let mut data = record.files(&peers(desired));
    data.insert("members.json".to_owned(), text);
    desired.metadata.config_map(&desired.names.etcd_members(), Component::Etcd, &json!(data))
}

/// The domain under which members find each other.
pub fn peers(desired: &Desired<'_>) -> String {
    desired.names.etcd_peers()
}

/// The domain of the members in their certificates.
pub fn domain(desired: &Desired<'_>) -> String {
    format!("{}.{}.svc", desired.names.etcd_peers(), desired.metadata.namespace)
}

/// The claim templates of a new StatefulSet.
pub fn claims(desired: &Desired<'_>) -> Vec<Value> {
    vec![sized_claim("etcd-data", desired.spec.etcd_volume())]
}

/// The StatefulSet with these claim templates and this pod template.
pub fn stateful_set(
    desired: &Desired<'_>,
    replicas: i32,
    claims: &[Value],
    template: &Template,
) -> DynamicObject {
    set_of(desired, Component::Etcd, replicas, claims, template)
}

/// The pod template. It does not depend on the number of members, because scaling must not restart pods (H-28).
pub fn template(desired: &Desired<'_>) -> Value {
    let from_go = desired.metadata.go.as_ref().and(desired.spec.etcd());
    // The kubelet expands variables in it, as it does in Go's script.
    let prologue = from_go.map(|etcd| takeover::hosted::etcd_prologue(&etcd.args, &arguments(desired)));
    let check = restricted::check_access(desired, "/var/lib/k0s/etcd /var/lib/k0s/etcd/member");
    // A member talks only to other members.
    let script = container::without_proxy("*")
        + &check
        + &owner_check::in_etcd()
        + &prologue.unwrap_or_default()
        + SCRIPT;
    let mut args = vec![json!("/bin/sh"), json!("-ec"), json!(script), json!("etcd")];
    args.extend(arguments(desired).into_iter().map(Value::from));
    let health = json!({"command": [
        "etcdctl", "--endpoints=https://127.0.0.1:2379", format!("--cacert={PKI}/ca.crt"),
        format!("--cert={PKI}/server.crt"), format!("--key={PKI}/server.key"), "endpoint", "health",
    ]});
    let pair = |purpose: CertificateType, name: &str| {
        json!({"secret": {"name": desired.certificate_secret(purpose), "items": [
            {"key": "tls.crt", "path": format!("{name}.crt")},
            {"key": "tls.key", "path": format!("{name}.key"), "mode": MODE_KEY},
        ]}})
    };
    let [owner_volume, owner_mount] = owner_check::volume_of_etcd(desired);
    let (_, restart_at) = desired.restart_at();
    let resources = desired.spec.etcd().and_then(|etcd| etcd.resources.as_ref());
    let mut template = clean(json!({
        "metadata": {
            "labels": desired.metadata.etcd_pod(),
            "annotations": restart_at.map(|value| json!({(labels::RESTART_AT): value})),
        },
        "spec": {
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "serviceAccountName": desired.spec.desired_service_account(),
            FORMER_SERVICE_ACCOUNT: desired.spec.desired_service_account(),
            "imagePullSecrets": desired.spec.etcd_pull_secrets().filter(|secrets| **secrets != json!([])),
            "securityContext": {"fsGroup": GROUP, "seccompProfile": {"type": "RuntimeDefault"}},
            "affinity": affinity(&json!(desired.metadata.etcd_selector())),
            "topologySpreadConstraints": spread(desired, &json!(desired.metadata.etcd_selector())),
            "containers": [{
                "name": "etcd",
                "image": desired.etcd_image,
                "terminationMessagePolicy": container::FROM_LOG,
                "imagePullPolicy": "IfNotPresent",
                "command": args,
                "env": [
                    {"name": "POD_NAME", "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.name"}}},
                    {"name": "PEERS", "value": peers(desired)},
                ],
                "ports": [
                    {"name": "client", "containerPort": 2379, "protocol": "TCP"},
                    {"name": "peer", "containerPort": 2380, "protocol": "TCP"},
                ],
                "resources": resources.map(|resources| canonical(json!(resources))).filter(is_not_empty),
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
                "startupProbe": {"exec": health, "periodSeconds": 1, "timeoutSeconds": 5, "failureThreshold": 300},
                "readinessProbe": {"exec": health, "periodSeconds": 10, "timeoutSeconds": 5, "failureThreshold": 3},
                "livenessProbe": {"tcpSocket": {"port": 2379}, "periodSeconds": 20, "timeoutSeconds": 5, "failureThreshold": 6},
                "volumeMounts": [
                    {"name": "etcd-data", "mountPath": "/var/lib/k0s/etcd"},
                    {"name": "certs", "mountPath": PKI, "readOnly": true},
                    {"name": "members", "mountPath": "/etc/k0smotron/etcd", "readOnly": true},
                    owner_mount,
                ],
            }],
            "volumes": [
                {"name": "certs", "projected": {"sources": [
                    {"secret": {"name": desired.certificate_secret(CertificateType::Etcd), "items": [{"key": "tls.crt", "path": "ca.crt"}]}},
                    pair(CertificateType::EtcdServer, "server"),
                    pair(CertificateType::EtcdPeer, "peer"),
                ]}},
                // Members with data must start although the ConfigMap may have been deleted (H-30).
                {"name": "members", "configMap": {"name": desired.names.etcd_members(), "optional": true}},
                owner_volume,
            ],
        },
    }));
    restricted::apply(&mut template, desired);
    template
}

/// Arguments of etcd that are the same for every member. The data directory comes last, so that the arguments of the
/// user cannot change it.
fn arguments(desired: &Desired<'_>) -> Vec<String> {
    let mut args: Vec<String> = [
        "--listen-peer-urls=https://0.0.0.0:2380",
        "--listen-client-urls=https://0.0.0.0:2379",
        "--client-cert-auth=true",
        "--peer-client-cert-auth=true",
        "--tls-min-version=TLS1.2",
        "--auto-compaction-mode=periodic",
        "--auto-compaction-retention=5m",
    ]
    .map(ToOwned::to_owned)
    .into();
    args.extend([
        format!("--initial-cluster-token={}", desired.metadata.uid),
        format!("--trusted-ca-file={PKI}/ca.crt"),
        format!("--cert-file={PKI}/server.crt"),
        format!("--key-file={PKI}/server.key"),
        format!("--peer-trusted-ca-file={PKI}/ca.crt"),
        format!("--peer-cert-file={PKI}/peer.crt"),
        format!("--peer-key-file={PKI}/peer.key"),
    ]);
    if minor(&desired.etcd_image).is_some_and(|version| version < (3, 6)) {
        // From version 3.6 on this is the default.
        args.push("--snapshot-count=10000".to_owned());
    }
    args.extend(desired.spec.etcd().into_iter().flat_map(|etcd| etcd.args.iter().cloned()));
    args.push("--data-dir=/var/lib/k0s/etcd".to_owned());
    args
}

/// Makes etcd 3.6 leave the raft log of 3.5 behind at once. A replay of that log can cost 3.6 a voter, and crashes 3.7 (K0S-35).
/// The argument comes before those of the user, and goes with the next change of the template.
pub(crate) fn snapshot_early(template: &mut Value) {
    const AFTER_SCRIPT: usize = 4;
    if let Some(command) = template["spec"]["containers"][0]["command"].as_array_mut() {
        command.insert(AFTER_SCRIPT, "--snapshot-count=100".into());
    }
}

/// Major and minor version in the tag of an image.
pub fn minor(image: &str) -> Option<(u32, u32)> {
    Some((number(image, 0)?, number(image, 1)?))
}

/// The patch version in that tag.
pub fn patch(image: &str) -> Option<u32> {
    number(image, 2)
}

fn number(image: &str, place: usize) -> Option<u32> {
    Image::of(image).tag?.trim_start_matches('v').split(['.', '-']).nth(place)?.parse().ok()
}

/// A Service of etcd that leads only to the survivor. The StatefulSet also starts the pods with lower ordinals, which may
/// have their former data. Without names they cannot find each other, and no API server reaches them (H-125).
pub fn isolate(mut service: DynamicObject, survivor: Option<String>) -> DynamicObject {
    if let Some(survivor) = survivor {
        service.data["spec"]["selector"]["statefulset.kubernetes.io/pod-name"] = survivor.into();
    }
    service
}

#[cfg(test)]
mod tests {
    use super::minor;

    #[test]
    fn the_version_of_etcd_is_read_from_its_tag() {
        assert_eq!(minor("quay.io/k0sproject/etcd:v3.5.13"), Some((3, 5)));
        assert_eq!(minor("host:5000/etcd:3.6.0-k0s.0"), Some((3, 6)));
        assert_eq!(minor("host:5000/etcd"), None);
        assert_eq!(minor("etcd:v3.5.13@sha256:12"), Some((3, 5)));
    }
}
