//! What a Job takes over from the StatefulSet of the database.

use api::auxiliary_pod::main_container;
use serde_json::{Value, json};

/// Where a pod may run, and as whom. A new PVC binds where its first pod runs, so that must suit the database.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// The StatefulSet of the database. A control plane on machines has only labels to pass on.
    pub(crate) model: Value,
    /// Fields of the pod spec that not every auxiliary pod takes over.
    pub(crate) spec: Value,
}

impl Placement {
    /// Like this StatefulSet.
    pub fn like(model: Value) -> Self {
        let pod = &model["spec"]["template"]["spec"];
        let (own, shared) = (&main_container(pod)["securityContext"], &pod["securityContext"]);
        let security = [
            "runAsUser",
            "runAsGroup",
            "fsGroup",
            "fsGroupChangePolicy",
            "supplementalGroups",
            "seLinuxOptions",
        ]
        .map(|field| (field, own.get(field).unwrap_or(&shared[field]).clone()));
        let spec = json!({
            "imagePullSecrets": pod["imagePullSecrets"],
            "serviceAccountName": pod["serviceAccountName"],
            "hostUsers": pod["hostUsers"],
            "securityContext": Value::from_iter(security),
        });
        Self { spec: without_nulls(spec), model }
    }

    /// The pod spec of the database; null if there is none.
    pub fn database(&self) -> &Value {
        &self.model["spec"]["template"]["spec"]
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
