//! The objects that Go applies on every pass.

use serde_json::{Value, json};

use crate::{GoCluster, merged};

impl GoCluster {
    /// The user's labels win over `app` and `cluster`.
    fn base_labels(&self, component: &str) -> Value {
        let mut labels = merged(json!({"app": "k0smotron", "cluster": self.name}), self.labels.clone());
        labels["component"] = if component == "etcd" { "etcd" } else { "cluster" }.into();
        labels
    }

    pub(crate) fn selector(&self, component: &str) -> Value {
        let mark = (component != "etcd").then_some("true");
        merged(self.base_labels(component), json!({"cluster.x-k8s.io/control-plane": mark}))
    }

    pub(crate) fn labels_of(&self, component: &str) -> Value {
        let named = (component != "nats").then_some(component);
        let labels = if named.is_some() { self.base_labels(component) } else { self.selector(component) };
        merged(labels, json!({"app.kubernetes.io/component": named}))
    }

    pub(crate) fn object(
        &self,
        (version, kind): (&str, &str),
        name: &str,
        component: &str,
        rest: Value,
    ) -> Value {
        let metadata = json!({
            "name": name, "namespace": self.namespace, "labels": self.labels_of(component),
            "annotations": self.annotations(),
        });
        merged(json!({"apiVersion": version, "kind": kind, "metadata": metadata}), rest)
    }

    pub(crate) fn generated(&self, owners: &Value) -> Vec<Value> {
        let mut all = self.config_maps();
        all.push(self.service());
        if self.storage() == "etcd" {
            let ports = json!([port("client", &json!(2379)), port("peer", &json!(2380))]);
            all.extend([self.headless("-etcd", "etcd", &ports), self.etcd_set()]);
            all.extend(self.defragmentation());
        } else if self.storage() == "nats" {
            all.push(self.headless("-nats", "nats", &json!([port("cluster", &json!(6222))])));
        }
        all.extend(self.ingress());
        all.push(self.control_plane_set());
        for object in &mut all {
            object["metadata"]["ownerReferences"] = owners.clone();
        }
        all
    }

    pub(crate) fn entrypoint(&self) -> String {
        format!("kmc-entrypoint-{}-config", self.name)
    }

    fn config_maps(&self) -> Vec<Value> {
        let map = |name: &str, component, key: &str, content: &str| {
            self.object(("v1", "ConfigMap"), name, component, json!({"data": {key: content}}))
        };
        let mut all = vec![
            map(
                &self.named("-config"),
                "cluster-config",
                "K0SMOTRON_K0S_YAML",
                &self.k0s_config().to_string(),
            ),
            map(
                &self.entrypoint(),
                "entrypoint",
                "k0smotron-entrypoint.sh",
                "#!/bin/sh\nexec sleep infinity\n",
            ),
            map(&self.named("-telemetry-config"), "telemetry", "configmap.yaml", "# placeholder\n"),
        ];
        for (name, component) in self.added_manifests() {
            let key = if component == "ingress" { "2_haproxy-ds.yaml" } else { "endpoint.yaml" };
            all.push(map(&name, component, key, "# placeholder\n"));
        }
        all
    }

    pub(crate) fn service(&self) -> Value {
        let service = &self.with_defaults()["service"];
        let ports = [("api", "apiPort"), ("konnectivity", "konnectivityPort")].map(|(name, field)| {
            let node_port = (service["type"] == "NodePort").then_some(&service[field]);
            merged(port(name, &service[field]), json!({"nodePort": node_port}))
        });
        let spec =
            json!({"type": service["type"], "selector": self.base_labels("control-plane"), "ports": ports});
        self.object(("v1", "Service"), &self.service_name(), "control-plane", json!({"spec": spec}))
    }

    fn headless(&self, suffix: &str, component: &str, ports: &Value) -> Value {
        let spec = json!({
            "type": "ClusterIP", "clusterIP": "None", "publishNotReadyAddresses": true,
            "selector": self.selector(component), "ports": ports,
        });
        self.object(("v1", "Service"), &self.named(suffix), component, json!({"spec": spec}))
    }

    fn ingress(&self) -> Option<Value> {
        let spec = self.with_defaults();
        let ingress = spec.get("ingress").filter(|it| it["deploy"] == true)?;
        let rules = [("apiHost", "apiPort"), ("konnectivityHost", "konnectivityPort")].map(|(host, port)| {
            let backend = json!({"service": {"name": self.service_name(), "port": {"number": spec["service"][port]}}});
            json!({"host": ingress[host], "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}})
        });
        let rest = json!({"spec": {"ingressClassName": ingress["className"], "rules": rules}});
        Some(self.object(("networking.k8s.io/v1", "Ingress"), &self.named(""), "ingress", rest))
    }

    fn defragmentation(&self) -> Option<Value> {
        let container = json!({"name": "etcd-defrag", "image": "ghcr.io/ahrtr/etcd-defrag:v0.16.0"});
        let template = json!({
            "metadata": {"labels": self.labels_of("etcd")},
            "spec": {"restartPolicy": "OnFailure", "containers": [container]},
        });
        let spec = json!({"schedule": "0 12 * * *", "jobTemplate": {"spec": {"template": template}}});
        (self.spec["storage"]["etcd"]["defragJob"]["enabled"] == true).then(|| {
            self.object(("batch/v1", "CronJob"), &self.named("-defrag"), "etcd", json!({"spec": spec}))
        })
    }
}

fn port(name: &str, number: &Value) -> Value {
    json!({"name": name, "port": number, "targetPort": number})
}
