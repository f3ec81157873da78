//! What no change by a user may touch (H-41): what identifies an object, what the controller reads back, and what has
//! rules of its own, such as the number of etcd's members and the version of k0s.

use std::path::Path;

use api::security::{AUDIT_POLICY_FILE, KEYRING_IN_POD};
use serde_json::{Map, Value, json};

use crate::observed::facts::list;
use crate::observed::labels::{COMPONENT, OURS};
use crate::observed::names::SQLITE_DATA;
use crate::resources::{audit, nats};

/// The labels by which objects are found.
const LABELS: [&str; 6] = [
    "app",
    "cluster",
    "component",
    COMPONENT,
    "cluster.x-k8s.io/cluster-name",
    "cluster.x-k8s.io/control-plane",
];
/// The fields of the spec of a StatefulSet.
const OF_SETS: [&str; 8] = [
    "replicas",
    "selector",
    "serviceName",
    "updateStrategy",
    "podManagementPolicy",
    "ordinals",
    "volumeClaimTemplates",
    "persistentVolumeClaimRetentionPolicy",
];

/// Restores all that in `changed`, and returns the fields that differed. It is an error if pods would lose their data
/// or their configuration.
pub(crate) fn restore(changed: &mut Value, original: &Value) -> Result<Vec<String>, String> {
    let mut guard = Guard { changed, original, restored: Vec::new() };
    guard.members("", |name| ["apiVersion", "kind", "status", "immutable"].contains(&name))?;
    guard.metadata("/metadata")?;
    match original["kind"].as_str().unwrap_or_default() {
        "StatefulSet" => {
            guard.members("/spec", |name| OF_SETS.contains(&name))?;
            guard.metadata("/spec/template/metadata")?;
            guard.members("/spec/template/spec/containers/0", |name| name == "image")?;
            let mounts = list(&original["spec"]["template"]["spec"]["containers"][0]["volumeMounts"]);
            let with_data = mounts.filter(|mount| mount["mountPath"].as_str().is_some_and(has_data));
            let mut needed = vec!["k0s-config", "members"];
            needed.extend(with_data.filter_map(|mount| mount["name"].as_str()));
            guard.volumes(&needed)?;
            guard.nothing_hides_the_data()?;
            guard.audit_and_encryption()?;
        }
        "Service" => {
            // The members of etcd find each other by the headless one.
            let is_headless = original["spec"]["clusterIP"] == "None";
            let of_headless = |name: &str| ["type", "clusterIP", "publishNotReadyAddresses"].contains(&name);
            let is_exposed = original["spec"]["type"].as_str().is_some_and(|type_| type_ != "ClusterIP");
            guard.members("/spec", |name| {
                name == "selector" || (is_headless && of_headless(name)) || (is_exposed && name == "type")
            })?;
            guard.ports()?;
        }
        // Other host names would get around the check that each belongs to one cluster (H-40).
        "Ingress" => {
            let routes = |ingress: &Value| -> Value {
                let route = |rule: &Value| {
                    json!([
                        rule["host"],
                        list(&rule["http"]["paths"]).map(|path| &path["backend"]).collect::<Vec<_>>()
                    ])
                };
                list(&ingress["spec"]["rules"]).map(route).collect()
            };
            let differ = routes(guard.changed) != routes(original);
            guard.members("/spec", |name| {
                ["defaultBackend", "tls"].contains(&name) || (name == "rules" && differ)
            })?;
        }
        // Its numbers follow those of the pods.
        "PodDisruptionBudget" => guard.members("/spec", |_| true)?,
        // Policies add up, so a rule for egress would lift the limits that an administrator has set for the namespace.
        "NetworkPolicy" => guard.members("/spec", |name| name != "ingress")?,
        "TLSRoute" => guard.members("/spec", |name| ["hostnames", "parentRefs", "rules"].contains(&name))?,
        _ => {}
    }
    Ok(guard.restored)
}

/// The controller and JSON patches find it by its index, while a strategic merge puts new containers before it.
pub(crate) fn main_container_first(changed: &mut Value, original: &Value) -> Result<(), String> {
    let Some(name) = original.pointer("/spec/template/spec/containers/0/name") else { return Ok(()) };
    let containers = changed.pointer_mut("/spec/template/spec/containers").and_then(Value::as_array_mut);
    let found = containers.and_then(|all| Some((all.iter().position(|one| one["name"] == *name)?, all)));
    let (index, containers) = found.ok_or_else(|| format!("the container {name} must stay"))?;
    containers[..=index].rotate_right(1);
    Ok(())
}

struct Guard<'a> {
    changed: &'a mut Value,
    original: &'a Value,
    restored: Vec<String>,
}

impl Guard<'_> {
    /// Restores those members of the map at this JSON pointer whose names are guarded.
    fn members(&mut self, pointer: &str, is_guarded: impl Fn(&str) -> bool) -> Result<(), String> {
        let none = Map::new();
        let original = self.original.pointer(pointer).and_then(Value::as_object).unwrap_or(&none);
        if original.is_empty() && self.changed.pointer(pointer).is_none() {
            return Ok(());
        }
        let place = pointer.split('/').skip(1).try_fold(&mut *self.changed, |place, name| match place {
            Value::Array(items) => name.parse().ok().and_then(|index: usize| items.get_mut(index)),
            Value::Object(members) => Some(members.entry(name).or_insert_with(|| json!({}))),
            _ => None,
        });
        let changed = place
            .and_then(Value::as_object_mut)
            .ok_or_else(|| format!("{} must stay a map", field(pointer)))?;
        let names: Vec<_> =
            original.keys().chain(changed.keys()).filter(|name| is_guarded(name)).cloned().collect();
        for name in names {
            let before = match original.get(&name) {
                Some(value) => changed.insert(name.clone(), value.clone()),
                None => changed.swap_remove(&name),
            };
            if before.as_ref() != original.get(&name) {
                self.restored.push(format!("{}.{name}", field(pointer)).trim_start_matches('.').to_owned());
            }
        }
        Ok(())
    }

    /// Only the labels and annotations of users may change.
    fn metadata(&mut self, metadata: &str) -> Result<(), String> {
        self.members(metadata, |name| !["labels", "annotations"].contains(&name))?;
        self.members(&format!("{metadata}/labels"), |name| name.starts_with(OURS) || LABELS.contains(&name))?;
        self.members(&format!("{metadata}/annotations"), |name| name.starts_with(OURS))
    }

    /// A merge patch that is meant to add a port replaces all of them.
    fn ports(&self) -> Result<(), String> {
        let stays = |port: &Value| {
            let same = |other: &Value| {
                ["name", "port", "targetPort"].iter().all(|field| other[field] == port[field])
                    && port.get("nodePort").is_none_or(|number| other["nodePort"] == *number)
            };
            list(&self.changed["spec"]["ports"]).any(same)
        };
        let lost = list(&self.original["spec"]["ports"]).find(|port| !stays(port));
        lost.map_or(Ok(()), |port| Err(format!("the port {} must stay as it is", port["name"])))
    }

    /// What is written to another volume would not be where the controller expects it, and keeps it.
    fn nothing_hides_the_data(&self) -> Result<(), String> {
        let [changed, original] = [&*self.changed, self.original]
            .map(|set| &set["spec"]["template"]["spec"]["containers"][0]["volumeMounts"]);
        let mut added = list(changed).filter(|mount| !list(original).any(|known| known == *mount));
        let hidden = added.find_map(|mount| mount["mountPath"].as_str().filter(|path| has_data(path)));
        hidden.map_or(Ok(()), |path| Err(format!("a mount at {path} would hide the data of the cluster")))
    }

    /// Both depend on the generated configuration. And a pod cannot have two containers with the sidecar's name.
    fn audit_and_encryption(&self) -> Result<(), String> {
        let [changed, original] = [&*self.changed, self.original].map(|set| &set["spec"]["template"]["spec"]);
        let has_file = |path: &str| {
            list(&original["containers"][0]["volumeMounts"])
                .any(|it| it["name"] == "k0s-config" && it["mountPath"] == path)
        };
        let config = |pod: &Value| {
            let words = ["command", "args"].into_iter().flat_map(|field| list(&pod["containers"][0][field]));
            k0s::config_file(&words.filter_map(Value::as_str).collect::<Vec<_>>()).map(str::to_owned)
        };
        if (has_file(AUDIT_POLICY_FILE) || has_file(KEYRING_IN_POD)) && config(changed) != config(original) {
            return Err(
                "--config must stay as it is, or spec.audit and spec.secretsEncryption would have no effect"
                    .to_owned(),
            );
        }
        let has_name = |pod: &Value, field: &str| list(&pod[field]).any(|it| it["name"] == audit::CONTAINER);
        if has_file(AUDIT_POLICY_FILE)
            && has_name(changed, "initContainers")
            && has_name(changed, "containers")
        {
            return Err(
                "spec.audit adds the container audit; change it under initContainers, or rename yours"
                    .to_owned(),
            );
        }
        Ok(())
    }

    /// These volumes, and their mounts in the main container, must be as they were.
    fn volumes(&self, names: &[&str]) -> Result<(), String> {
        let pods = [&*self.changed, self.original].map(|set| &set["spec"]["template"]["spec"]);
        for pointer in ["/volumes", "/containers/0/volumeMounts"] {
            let [changed, original] = pods.map(|pod| pod.pointer(pointer).unwrap_or(&Value::Null));
            let mut needed = list(original).filter(|one| names.iter().any(|name| one["name"] == *name));
            if let Some(lost) = needed.find(|one| !list(changed).any(|other| other == *one)) {
                return Err(format!("the volume {} and its mount must stay as they are", lost["name"]));
            }
        }
        Ok(())
    }
}

/// Whether data of the cluster would be on a volume that is mounted at this path.
fn has_data(path: &str) -> bool {
    let path = Path::new("/").join(path);
    path == Path::new("/var/lib/k0s")
        || ["/var/lib/k0s/etcd", SQLITE_DATA, nats::DATA].iter().any(|data| path.starts_with(data))
}

fn field(pointer: &str) -> String {
    pointer.trim_start_matches('/').replace('/', ".")
}
