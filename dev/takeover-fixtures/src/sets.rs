//! The two StatefulSets. Go sends no update strategy, so the API server fills in `RollingUpdate`.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use serde_json::{Value, json};

use crate::{GoCluster, merged, text};

/// Annotation of a StatefulSet, by the Go implementation: the digest of what it has applied last.
pub(crate) const HASH: &str = "k0smotron.io/statefulset-hash";
const SCRIPT: &str = "k0smotron-entrypoint.sh";

impl GoCluster {
    fn k0s_image(&self) -> String {
        format!("{}:{}", text(&self.with_defaults()["image"]), text(&self.spec["version"]).replace('+', "-"))
    }

    fn set(&self, suffix: &str, component: &str, spec: Value) -> Value {
        let labels = merged(self.labels_of(component), self.selector(component));
        let common = json!({
            "selector": {"matchLabels": self.selector(component)},
            "template": {"metadata": {"labels": labels}, "spec": {"automountServiceAccountToken": false}},
        });
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(spec["template"].to_string());
        let metadata = json!({"labels": labels, "annotations": {HASH: (component != "etcd").then(|| format!("{hash:x}"))}});
        let rest = json!({"metadata": metadata, "spec": merged(common, spec)});
        self.object(("apps/v1", "StatefulSet"), &self.named(suffix), component, rest)
    }

    /// Each item has the suffix of a Secret, and the file names of its certificate and key.
    fn certificates(&self, pairs: &[[&str; 3]]) -> Value {
        let source = |[suffix, certificate, key]: &[&str; 3]| {
            let items = json!([{"key": "tls.crt", "path": certificate}, {"key": "tls.key", "path": key}]);
            json!({"secret": {"name": format!("{}-{suffix}", self.name), "items": items}})
        };
        json!({"name": "certs", "projected": {"sources": pairs.iter().map(source).collect::<Vec<_>>()}})
    }

    pub(crate) fn control_plane_set(&self) -> Value {
        let (spec, data, telemetry) = (self.stored_spec(), self.named(""), self.named("-telemetry-config"));
        let pairs = [
            ["ca", "ca.crt", "ca.key"],
            ["proxy", "front-proxy-ca.crt", "front-proxy-ca.key"],
            ["sa", "sa.pub", "sa.key"],
            ["etcd", "etcd-ca.crt", "etcd-ca.key"],
            ["apiserver-etcd-client", "apiserver-etcd-client.crt", "apiserver-etcd-client.key"],
        ];
        let mut volumes = vec![
            json!({"name": self.entrypoint(), "configMap": {"name": self.entrypoint(), "defaultMode": 0o744}}),
            self.certificates(&pairs[..if self.storage() == "etcd" { 5 } else { 4 }]),
            json!({"name": telemetry, "configMap": {"name": telemetry}}),
        ];
        let mut mounts = vec![
            json!({"name": self.entrypoint(), "mountPath": format!("/{SCRIPT}"), "subPath": SCRIPT}),
            mount(&data, "/var/lib/k0s"),
            mount(&telemetry, "/var/lib/k0s/manifests/k0s-telemetry"),
        ];
        for manifest in spec["manifests"].as_array().into_iter().flatten() {
            let name = text(&manifest["name"]);
            mounts.push(mount(name, &format!("/var/lib/k0s/manifests/{name}")));
            volumes.push(manifest.clone());
        }
        let mut ports = vec![
            json!({"name": "api", "containerPort": spec["service"]["apiPort"]}),
            json!({"name": "konnectivity", "containerPort": spec["service"]["konnectivityPort"]}),
        ];
        let (mut claims, mut env, is_nats) = (Vec::new(), Vec::new(), self.storage() == "nats");
        if is_nats {
            claims.push(claim("nats-data", &spec["storage"]["nats"]["persistence"]));
            mounts.push(mount("nats-data", "/nats-data"));
            ports.push(json!({"name": "nats-cluster", "containerPort": 6222}));
            let token = json!({"secretKeyRef": {"name": self.named("-nats-token"), "key": "token"}});
            env.push(json!({"name": "K0SMOTRON_NATS_TOKEN", "valueFrom": token}));
        }
        let persistence = &spec["persistence"];
        match text(&persistence["type"]) {
            "pvc" => claims.push(
                json!({"metadata": {"name": data}, "spec": persistence["persistentVolumeClaim"]["spec"]}),
            ),
            "hostPath" => volumes.push(json!({"name": data, "hostPath": {"path": persistence["hostPath"]}})),
            _ => volumes.push(json!({"name": data, "emptyDir": {}})),
        }
        let mut env_from = vec![json!({"configMapRef": {"name": self.named("-config")}})];
        let source = spec["storage"]["kine"]["dataSourceSecretName"].as_str();
        env_from.extend(source.map(|name| json!({"secretRef": {"name": name}})));
        let controller = json!({
            "name": "controller", "image": self.k0s_image(), "args": [format!("/{SCRIPT}")], "ports": ports,
            "env": env, "envFrom": env_from, "volumeMounts": mounts, "resources": resources(&spec),
        });
        let init = json!({
            "name": "certs-init", "image": self.k0s_image(), "command": ["true"],
            "volumeMounts": [mount("certs", "/certs-init"), mount(&data, "/var/lib/k0s")],
        });
        let pod = json!({"initContainers": [init], "containers": [controller], "volumes": volumes});
        let spec = json!({
            "replicas": self.replicas(), "volumeClaimTemplates": claims,
            "serviceName": is_nats.then(|| self.named("-nats")), "podManagementPolicy": is_nats.then_some("Parallel"),
            "template": {"metadata": {"annotations": self.annotations()}, "spec": pod},
        });
        self.set("", "control-plane", spec)
    }

    pub(crate) fn etcd_set(&self) -> Value {
        let etcd = &self.with_defaults()["storage"]["etcd"];
        let certificates = self.certificates(&[
            ["etcd", "ca.crt", "ca.key"],
            ["etcd-server", "server.crt", "server.key"],
            ["etcd-peer", "peer.crt", "peer.key"],
        ]);
        let mounts = [mount("certs", "/var/lib/k0s/pki/etcd/"), mount("etcd-data", "/var/lib/k0s/etcd")];
        let container = json!({
            "name": "etcd", "image": etcd["image"], "command": ["sleep", "infinity"], "volumeMounts": mounts,
            "ports": [{"name": "client", "containerPort": 2379}, {"name": "peer", "containerPort": 2380}],
            "resources": resources(etcd),
        });
        let init = json!([
            {"name": "dns-check", "image": self.k0s_image(), "command": ["true"]},
            {"name": "init", "image": etcd["image"], "command": ["true"], "volumeMounts": mounts},
        ]);
        let pod = json!({
            "securityContext": {"fsGroup": 1001}, "initContainers": init, "containers": [container],
            "volumes": [certificates],
        });
        let spec = json!({
            "replicas": self.etcd_members.max(self.replicas() | 1), "serviceName": self.named("-etcd"),
            "podManagementPolicy": "Parallel", "template": {"spec": pod},
            "volumeClaimTemplates": [claim("etcd-data", &etcd["persistence"])],
        });
        self.set("-etcd", "etcd", spec)
    }
}

fn resources(parent: &Value) -> Value {
    parent.get("resources").cloned().unwrap_or_else(|| json!({}))
}

fn mount(name: &str, path: &str) -> Value {
    json!({"name": name, "mountPath": path})
}

fn claim(name: &str, persistence: &Value) -> Value {
    let spec = json!({
        "accessModes": ["ReadWriteOnce"], "storageClassName": persistence["storageClass"].as_str().filter(|it| !it.is_empty()),
        "resources": {"requests": {"storage": persistence["size"].as_str().filter(|it| *it != "0").unwrap_or("1Gi")}},
    });
    merged(json!({"metadata": {"name": name}}), json!({"spec": spec}))
}

/// Adds what Kubernetes writes into a StatefulSet whose pods are all ready.
pub(crate) fn settled(object: Value) -> Value {
    if object["kind"] != "StatefulSet" {
        return object;
    }
    let replicas = &object["spec"]["replicas"];
    let added = json!({
        "metadata": {"generation": 1},
        "spec": {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}},
        "status": {
            "observedGeneration": 1, "currentRevision": "go", "updateRevision": "go", "replicas": replicas,
            "readyReplicas": replicas, "currentReplicas": replicas, "updatedReplicas": replicas,
        },
    });
    merged(object, added)
}
