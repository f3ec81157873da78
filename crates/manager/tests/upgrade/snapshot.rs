//! The objects of the clusters, and how they change.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result};
use kube::Client;
use serde_json::{Value, json};

/// Plural, namespace and name.
pub type Id = (String, String, String);
pub type Snapshot = BTreeMap<Id, Value>;

/// The kinds in each cluster in which pods run.
pub const OF_KUBERNETES: &[(&str, &str)] = &[
    ("api/v1", "pods secrets configmaps services persistentvolumeclaims"),
    ("apis/apps/v1", "statefulsets deployments"),
    ("apis/policy/v1", "poddisruptionbudgets"),
    ("apis/networking.k8s.io/v1", "ingresses networkpolicies"),
];
/// The other kinds in the management cluster.
pub const OF_PROVIDERS: &[(&str, &str)] = &[
    ("apis/k0smotron.io/v1beta2", "clusters jointokenrequests"),
    ("apis/cluster.x-k8s.io/v1beta2", "machines machinepools"),
    ("apis/controlplane.cluster.x-k8s.io/v1beta2", "k0scontrolplanes k0smotroncontrolplanes"),
    ("apis/bootstrap.cluster.x-k8s.io/v1beta2", "k0sworkerconfigs k0scontrollerconfigs"),
    ("apis/infrastructure.cluster.x-k8s.io/v1beta2", "remotemachines pooledremotemachines remoteclusters"),
];

/// A field that has changed.
pub struct Change {
    pub object: Id,
    pub path: String,
    pub before: String,
    pub after: String,
}

pub async fn read(client: &Client, kinds: &[(&str, &str)]) -> Result<Snapshot> {
    let mut all = Snapshot::new();
    for (group, plurals) in kinds {
        for plural in plurals.split(' ') {
            let request = http::Request::get(format!("/{group}/{plural}")).body(Vec::new())?;
            let mut list: Value = client.request(request).await.with_context(|| format!("list {plural}"))?;
            for object in list["items"].as_array_mut().unwrap() {
                let text = |key: &str| object["metadata"][key].as_str().unwrap().to_owned();
                let id = (plural.to_owned(), text("namespace"), text("name"));
                all.insert(id, comparable(object.take()));
            }
        }
    }
    Ok(all)
}

/// The events of the manager. Each is a field with the name of its reason.
pub async fn events(client: &Client) -> Result<Snapshot> {
    let mut all = Snapshot::new();
    for (id, event) in read(client, &[("apis/events.k8s.io/v1", "events")]).await? {
        // Those of Kubernetes itself have the older form, without this time.
        if event["eventTime"].is_string() {
            all.insert(id, json!({event["reason"].as_str().unwrap(): event["note"]}));
        }
    }
    Ok(all)
}

/// Without what changes with each write, and with conditions by their types.
fn comparable(mut object: Value) -> Value {
    // A write can change nothing but this.
    object["nodePortsHaveAnOwner"] =
        object["metadata"]["managedFields"].to_string().contains("f:nodePort").into();
    for key in ["resourceVersion", "managedFields"] {
        object["metadata"][key].take();
    }
    if let Some(conditions) = object.pointer_mut("/status/conditions") {
        let all = conditions.as_array().into_iter().flatten();
        *conditions = all.map(|it| (it["type"].as_str().unwrap().to_owned(), it.clone())).collect();
    }
    object
}

pub fn changes(before: &Snapshot, after: &Snapshot) -> Vec<Change> {
    let mut found = Vec::new();
    for id in before.keys().chain(after.keys()).collect::<BTreeSet<_>>() {
        compare(
            id,
            String::new(),
            [before, after].map(|all| all.get(id).unwrap_or(&Value::Null)),
            &mut found,
        );
    }
    found
}

fn compare(id: &Id, path: String, [before, after]: [&Value; 2], found: &mut Vec<Change>) {
    if before == after {
        return;
    }
    let keys: BTreeSet<_> =
        [before, after].into_iter().filter_map(Value::as_object).flat_map(|it| it.keys()).collect();
    let is_new_or_gone = path.is_empty() && (before.is_null() || after.is_null());
    if keys.is_empty() || (is_new_or_gone && id.0 != "events") {
        found.push(Change { object: id.clone(), path, before: before.to_string(), after: after.to_string() });
    } else {
        for key in keys {
            compare(id, format!("{path}/{key}"), [&before[key], &after[key]], found);
        }
    }
}
