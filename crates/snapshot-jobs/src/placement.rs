//! What a Job takes over from the pod of the database.

use k8s_openapi::api::core::v1::PodSpec;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Where a pod may run, and as whom. A new PVC binds where its first pod runs, so that must suit the database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// Fields of a pod spec.
    pub(crate) spec: Value,
    /// A quota may demand limits, and those of the database are enough for its tools.
    pub(crate) limits: Value,
    /// What else decides whether the database fits on a node.
    #[serde(default)]
    pub(crate) room: Value,
}

impl Placement {
    /// Like this pod or template of a database.
    pub fn like(pod: &PodSpec) -> Self {
        let named = pod.containers.iter().find(|it| matches!(it.name.as_str(), "etcd" | "controller"));
        let container = json!(named.or(pod.containers.first()));
        let shared = json!(pod.security_context);
        let security = [
            "runAsUser",
            "runAsGroup",
            "fsGroup",
            "fsGroupChangePolicy",
            "supplementalGroups",
            "seLinuxOptions",
        ]
        .map(|field| (field, container["securityContext"].get(field).unwrap_or(&shared[field]).clone()));
        let spec = json!({
            "nodeSelector": pod.node_selector,
            "affinity": pod.affinity.as_ref().and_then(|it| it.node_affinity.as_ref()).map(|it| json!({"nodeAffinity": it})),
            "tolerations": pod.tolerations,
            "imagePullSecrets": pod.image_pull_secrets,
            // Admission writes this name into pods, and the tenant policy allows none in a template.
            "serviceAccountName": pod.service_account_name.as_ref().filter(|name| *name != "default"),
            "priorityClassName": pod.priority_class_name,
            "runtimeClassName": pod.runtime_class_name,
            "hostUsers": pod.host_users,
            "securityContext": Value::from_iter(security),
        });
        let limits =
            container["resources"].get("limits").map(|it| json!({"cpu": it["cpu"], "memory": it["memory"]}));
        let affinity = json!(pod.affinity);
        let room = json!({
            "requests": container["resources"]["requests"],
            "podAntiAffinity": affinity["podAntiAffinity"],
            "topologySpreadConstraints": pod.topology_spread_constraints,
        });
        Self { spec: without_nulls(spec), limits: json!(limits), room }
    }

    /// As this user and group, for a Job that has no database to take them from.
    #[must_use]
    pub fn with_user(mut self, user: i32, group: i32) -> Self {
        self.spec["securityContext"] = json!({"runAsUser": user, "fsGroup": group});
        self
    }

    /// With these pull secrets too.
    #[must_use]
    pub fn with_pull_secrets(mut self, names: &[String]) -> Self {
        for secret in names.iter().filter(|name| !name.is_empty()).map(|name| json!({"name": name})) {
            let all = &mut self.spec["imagePullSecrets"];
            if all.as_array().is_none_or(|all| !all.contains(&secret)) {
                crate::pod::push(all, secret);
            }
        }
        self
    }
}

pub(crate) fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .into_iter()
            .filter(|(_, it)| !it.is_null())
            .map(|(key, it)| (key, without_nulls(it)))
            .collect(),
        Value::Array(items) => items.into_iter().map(without_nulls).collect(),
        other => other,
    }
}
