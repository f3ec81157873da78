//! Hosted clusters with the shape that the Go implementation gives them, for tests and benchmarks.
//!
//! Names, labels, owners and field managers are those of release 2.1. Scripts and manifests are our own placeholders, so
//! the pods can only be simulated. The crate does not use the rules in `takeover`, which it is there to test.

mod objects;
mod secrets;
mod send;
mod sets;
mod stored;

use anyhow::Result;
use jiff::Timestamp;
use serde_json::{Value, json};

/// A `k0smotron.io` Cluster as its user wrote it.
#[derive(Clone, Debug)]
pub struct GoCluster {
    pub namespace: String,
    /// The cluster's name, which must be short enough to need no hash.
    pub name: String,
    /// The cluster's v1beta2 spec, without Go's additions.
    pub spec: Value,
    labels: Value,
    etcd_members: u64,
    issued: Timestamp,
    is_under_control_plane: bool,
    is_on_delete: bool,
    cluster_ip: Option<String>,
}

impl GoCluster {
    /// A cluster that was created just now. A spec without a version gets a current one.
    pub fn new(namespace: &str, name: &str, mut spec: Value) -> Self {
        if spec["version"].is_null() {
            spec["version"] = "v1.36.3-k0s.2".into();
        }
        Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            spec,
            labels: json!({}),
            etcd_members: 1,
            issued: secrets::now(),
            is_under_control_plane: false,
            is_on_delete: false,
            cluster_ip: None,
        }
    }

    /// With the user's labels, which Go puts into the selectors.
    #[must_use]
    pub fn labels(self, labels: Value) -> Self {
        Self { labels: merged(self.labels, labels), ..self }
    }

    /// Once scaled to this size. Go never shrinks etcd.
    #[must_use]
    pub fn etcd_members(self, etcd_members: u64) -> Self {
        Self { etcd_members, ..self }
    }

    /// With certificates and a kubeconfig from this time.
    #[must_use]
    pub fn issued(self, issued: Timestamp) -> Self {
        Self { issued, ..self }
    }

    /// Created for the K0smotronControlPlane of the same name. If that exists, it owns the Cluster and the CAs.
    #[must_use]
    pub fn under_control_plane(self) -> Self {
        let labels = json!({"cluster.x-k8s.io/cluster-name": self.name});
        Self { is_under_control_plane: true, ..self.labels(labels) }
    }

    /// The Cluster as Go stores it, and then its objects, with made-up uids and settled StatefulSets.
    pub fn objects(&self) -> Result<Vec<Value>> {
        let with_uid = |mut object: Value| {
            let uid = format!("{}-{}", text(&object["kind"]), text(&object["metadata"]["name"]));
            object["metadata"]["uid"] = uid.into();
            object
        };
        let cluster = with_uid(self.cluster(&self.stored_spec()));
        let owners = owned_by(&cluster);
        let parts = self.generated(&owners).into_iter().map(sets::settled);
        let parts = parts.chain(self.secrets(&owners, &owners)?).chain([self.kubeconfig(&owners)?]);
        Ok([cluster].into_iter().chain(parts.map(with_uid)).collect())
    }

    fn named(&self, suffix: &str) -> String {
        format!("kmc-{}{suffix}", self.name)
    }

    fn storage(&self) -> &str {
        self.spec["storage"]["type"].as_str().unwrap_or("etcd")
    }

    fn replicas(&self) -> u64 {
        self.spec["replicas"].as_u64().unwrap_or(1)
    }
}

/// One cluster for each way in which a careless manager would do harm. Remote hosting needs [`GoCluster::send_to`].
pub fn rows(namespace: &str) -> Vec<GoCluster> {
    let new = |name, spec| GoCluster::new(namespace, name, spec);
    let sql = json!({"type": "kine", "kine": {"dataSourceURL": "postgres://k0s:secret@db.test/k0s"}});
    let own = json!([{"name": "own", "configMap": {"name": "own"}}]);
    vec![
        new("plain", json!({})),
        new("sql", json!({"storage": sql})),
        new("labelled", json!({})).labels(json!({"app": "shop"})),
        new("scaled", json!({})).etcd_members(3),
        new("nats", json!({"replicas": 3, "storage": {"type": "nats"}})),
        new("address", json!({"externalAddress": "127.0.0.1"})),
        new("ingress", json!({"ingress": {"apiHost": "api.test", "konnectivityHost": "konnectivity.test"}})),
        GoCluster { is_on_delete: true, ..new("on-delete", json!({"storage": {"type": "kine"}})) },
        new("hcp", json!({"manifests": own})).under_control_plane(),
        new("defrag", json!({"storage": {"etcd": {"defragJob": {"enabled": true}}}})),
    ]
}

#[expect(clippy::needless_pass_by_value, reason = "callers build both values in place")]
fn merged(mut base: Value, patch: Value) -> Value {
    json_patch::merge(&mut base, &patch);
    base
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn owned_by(owner: &Value) -> Value {
    json!([{
        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"],
        "uid": owner["metadata"]["uid"], "controller": true, "blockOwnerDeletion": true,
    }])
}
