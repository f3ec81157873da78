//! The Cluster, and what Go writes into its spec.

use serde_json::{Value, json};

use crate::{GoCluster, merged, text};

const PLACEHOLDER: &str = "__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__";
pub(crate) const ETCD_CERTIFICATES: [&str; 3] = ["apiserver-etcd-client", "etcd-server", "etcd-peer"];

impl GoCluster {
    pub(crate) fn cluster(&self, spec: &Value) -> Value {
        json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "spec": spec,
            "metadata": {
                "name": self.name, "namespace": self.namespace, "labels": self.labels,
                "annotations": self.annotations(),
            },
        })
    }

    pub(crate) fn annotations(&self) -> Value {
        if self.is_under_control_plane {
            json!({"k0smotron.io/cluster-spec-hash": "7b9d4f"})
        } else {
            json!({})
        }
    }

    pub(crate) fn with_defaults(&self) -> Value {
        let volume = json!({"size": "0", "storageClass": ""});
        let etcd = json!({
            "image": "quay.io/k0sproject/etcd:v3.7.1", "persistence": volume, "autoDeletePVCs": false, "resources": {},
            "defragJob": {"enabled": false, "image": "", "rule": "", "schedule": ""},
        });
        let mut defaults = json!({
            "replicas": 1, "image": "quay.io/k0sproject/k0s", "persistence": {"type": "", "autoDeletePVCs": false},
            "monitoring": {"enabled": false, "prometheusImage": "", "proxyImage": ""}, "resources": {},
            "service": {"type": "ClusterIP", "apiPort": 30443, "konnectivityPort": 30132},
            "storage": {"type": "etcd", "etcd": etcd, "kine": {}, "nats": {"persistence": volume}},
        });
        if self.spec["ingress"].is_object() {
            defaults["ingress"] = json!({"port": 443, "deploy": true});
        }
        merged(defaults, self.spec.clone())
    }

    /// The ConfigMaps that Go appends to `manifests`, with their components.
    pub(crate) fn added_manifests(&self) -> Vec<(String, &'static str)> {
        let has_ingress = self.spec["ingress"].is_object();
        let has_endpoint = self.spec["externalAddress"].is_string();
        let endpoint = has_endpoint.then(|| (self.named("-endpoint"), "control-plane"));
        endpoint.into_iter().chain(has_ingress.then(|| (self.named("-ingress"), "ingress"))).collect()
    }

    pub(crate) fn stored_spec(&self) -> Value {
        let mut spec = self.with_defaults();
        let mut manifests = spec["manifests"].as_array().cloned().unwrap_or_default();
        let added = self.added_manifests();
        manifests.extend(added.iter().map(|(name, _)| json!({"name": name, "configMap": {"name": name}})));
        if !manifests.is_empty() {
            spec["manifests"] = manifests.into();
        }
        if spec["k0sConfig"].is_object() {
            spec["k0sConfig"] = merged(self.k0s_config(), json!({"spec": {"storage": null}}));
        }
        if spec["storage"]["kine"]["dataSourceSecretName"].is_string() {
            spec["storage"]["kine"]["dataSourceURL"] = PLACEHOLDER.into();
        }
        let client = (self.storage() == "etcd").then_some(ETCD_CERTIFICATES[0]);
        let types = ["ca", "proxy", "sa", "etcd"].into_iter().chain(client);
        spec["certificateRefs"] =
            types.map(|it| json!({"type": it, "name": format!("{}-{it}", self.name)})).collect();
        spec
    }

    pub(crate) fn service_name(&self) -> String {
        self.named(match text(&self.spec["service"]["type"]) {
            "NodePort" => "-nodeport",
            "LoadBalancer" => "-lb",
            _ => "",
        })
    }

    pub(crate) fn k0s_config(&self) -> Value {
        let (spec, service, namespace) = (self.with_defaults(), self.service_name(), &self.namespace);
        let mut sans = spec["k0sConfig"]["spec"]["api"]["sans"].as_array().cloned().unwrap_or_default();
        sans.extend(spec.get("externalAddress").cloned());
        sans.push(json!(service));
        sans.extend(self.cluster_ip.as_ref().map(|it| json!(it)));
        sans.extend(
            ["", ".svc", ".svc.cluster.local"].map(|end| json!(format!("{service}.{namespace}{end}"))),
        );
        let mut api = json!({"port": spec["service"]["apiPort"], "externalAddress": spec["externalAddress"]});
        let mut konnectivity = json!({"agentPort": spec["service"]["konnectivityPort"]});
        if let Some(ingress) = spec.get("ingress") {
            let address = |host: &str| json!(format!("{}:{}", text(&ingress[host]), ingress["port"]));
            api["externalAddress"] = address("apiHost");
            api["extraArgs"] = json!({"endpoint-reconciler-type": "none"});
            konnectivity["externalAddress"] = address("konnectivityHost");
            sans.extend(["127.0.0.1", "localhost"].map(Value::from));
            sans.extend(["apiHost", "konnectivityHost"].map(|host| ingress[host].clone()));
        }
        api["sans"] = sans.into();
        let generated = json!({
            "apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig",
            "metadata": {"name": "k0s", "namespace": "kube-system"},
            "spec": {"api": api, "konnectivity": konnectivity, "storage": self.k0s_storage()},
        });
        merged(spec["k0sConfig"].clone(), generated)
    }

    fn k0s_storage(&self) -> Value {
        if self.storage() == "etcd" {
            return json!({"type": "etcd", "etcd": {"externalCluster": {
                "endpoints": [format!("https://{}:2379", self.named("-etcd"))], "etcdPrefix": self.name,
                "caFile": "/var/lib/k0s/pki/etcd-ca.crt",
                "clientCertFile": "/var/lib/k0s/pki/apiserver-etcd-client.crt",
                "clientKeyFile": "/var/lib/k0s/pki/apiserver-etcd-client.key",
            }}});
        }
        let kine = &self.spec["storage"]["kine"];
        let source = if self.storage() == "nats" {
            "nats://?serverConfig=/etc/nats/nats.conf"
        } else if kine["dataSourceSecretName"].is_string() {
            PLACEHOLDER
        } else {
            text(&kine["dataSourceURL"])
        };
        json!({"type": "kine", "kine": {"dataSource": source}})
    }
}
