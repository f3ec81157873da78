//! What runs in a worker's pod, and what it needs from the k0s configuration.

use api::defaults::K0S_VERSION;
use k0s::{Feature, Version};
use serde_json::{Value, json};

const START: &str = concat!(include_str!("overlay.sh"), include_str!("worker.sh"));
/// The probe waits instead of failing, because each new probe costs CPU that the start needs.
const IS_READY: &str = r#"set -e
exists() { for _ in $(seq 100); do ! ls $1 >/dev/null 2>&1 || return 0; sleep 0.2; done; echo "$2"; false; }
exists '/etc/cni/net.d/*' >/dev/null || true
exists /var/lib/k0s/kubelet.conf 'the worker has not joined yet'
k0s kubectl --kubeconfig /var/lib/k0s/kubelet.conf wait --for=condition=Ready --timeout=20s "node/$HOSTNAME" >/dev/null 2>&1 ||
  { echo "its Node is not Ready yet"; false; }
[ ! -e /etc/cni/net.d/10-kuberouter.conflist ] || exists /run/overlay/ready 'kube-router has not started yet'"#;

/// Leaves room for VXLAN inside a management network that is an encrypted overlay itself.
const MTU: u16 = 1280;
/// The controller manager works only after it has created an account for each of its controllers.
pub const CONTROLLER_BURST: &str = "200";
const HAS_ROUTER_ARGUMENTS: [u32; 3] = [1, 29, 0];

/// Workers reach their control plane and DNS through Services of the management cluster. So the new cluster cannot have the
/// ranges that are the default of k0s, kubeadm and kind. Workers see the disk of their node, whose own kubelet takes care
/// of it.
pub fn k0s_config(version: Option<&str>) -> Value {
    let kubelet = json!({
        "evictionHard": {"nodefs.available": "0%", "imagefs.available": "0%"}, "imageGCHighThresholdPercent": 100,
        "failCgroupV1": false, "serializeImagePulls": false,
    });
    let mut network = json!({
        "podCIDR": "10.242.0.0/16", "serviceCIDR": "10.243.0.0/16",
        "kuberouter": {"autoMTU": false, "mtu": MTU},
    });
    let version = Version::parse_lenient(version.unwrap_or(K0S_VERSION)).ok();
    // overlay.sh replaces kube-router's IP-in-IP tunnels, which management networks such as Calico drop.
    if version.as_ref().is_some_and(|it| it.numbers() >= HAS_ROUTER_ARGUMENTS) {
        network["kuberouter"]["extraArgs"] = json!({"enable-overlay": "false"});
    }
    if version.is_some_and(|it| Feature::Patches.in_version(&it)) {
        network["coreDNS"] = json!({"patches": [quick_dns()]});
    }
    json!({
        "apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig",
        "spec": {
            "network": network, "workerProfiles": [{"name": "default", "values": kubelet}],
            "controllerManager": {"extraArgs": {"kube-api-burst": CONTROLLER_BURST}},
        },
    })
}

/// k0s first probes CoreDNS after 30 s, and replaces its pod to add an affinity when the second Node joins.
fn quick_dns() -> Value {
    let container = json!({"name": "coredns", "readinessProbe": {"initialDelaySeconds": 0, "periodSeconds": 1, "timeoutSeconds": 5}});
    let content = json!({"spec": {"template": {"spec": {"affinity": null, "containers": [container]}}}});
    json!({
        "target": {"kind": "Deployment", "name": "coredns"},
        "patch": {"type": "StrategicMergePatch", "content": content.to_string()},
    })
}

pub fn spec(image: &str, secret: &str, memory: &str, starts_without_token: bool) -> Value {
    json!({
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "terminationGracePeriodSeconds": 5,
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "containers": [{
            "name": "worker", "image": image, "args": ["/bin/sh", "-c", START],
            "securityContext": {"privileged": true},
            // Without limits, a test could make the node kill or evict the control planes of other clusters.
            "resources": {
                "requests": {"cpu": "100m", "memory": "512Mi", "ephemeral-storage": "1Gi"},
                "limits": {"memory": memory, "ephemeral-storage": "20Gi"},
            },
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "startupProbe": {
                "exec": {"command": ["/bin/sh", "-c", IS_READY]},
                "periodSeconds": 1, "timeoutSeconds": 90, "failureThreshold": 600,
            },
            "volumeMounts": [
                // The root file system is an overlay, on which containerd cannot mount its own.
                {"name": "data", "mountPath": "/var/lib/k0s"},
                // They are needed most after the worker has run out of memory.
                {"name": "logs", "mountPath": "/var/log/pods"},
                {"name": "token", "mountPath": "/etc/k0s-token", "readOnly": true},
            ],
        }],
        "volumes": [
            {"name": "data", "emptyDir": {}},
            {"name": "logs", "emptyDir": {}},
            {"name": "token", "secret": {"secretName": secret, "defaultMode": 0o400, "optional": starts_without_token}},
        ],
    })
}
