//! Labels, selectors, annotations and owners of the generated objects.

use std::collections::BTreeMap;

use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::tracking::is_tracking;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::names::Names;

pub use api::records::CLUSTER_UID;
pub(crate) use api::records::HOSTED_FINALIZER as FINALIZER;

/// Annotation of a Cluster, by users, and of its pod templates: any text, whose change restarts the pods.
pub(crate) const RESTART_AT: &str = "k0smotron.io/restart-at";

/// Annotation of a Cluster, by users: the id or the name of the etcd member to replace.
pub(crate) const REPLACE_MEMBER: &str = "k0smotron.io/replace-etcd-member";

/// The prefix of all labels and annotations of k0smotron.
pub(crate) const OURS: &str = "k0smotron.io/";
/// Label: what an object is for.
pub(crate) const COMPONENT: &str = "app.kubernetes.io/component";
/// Selects every object of hosted control planes. Users cannot override this label.
pub(crate) const WATCHED: &str = "component in (cluster,etcd)";

/// The value of [`COMPONENT`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Component {
    /// Keys and certificates.
    Certificates,
    /// The k0s configuration.
    ClusterConfig,
    /// StatefulSet, Service, endpoint.
    ControlPlane,
    /// The script that starts k0s.
    Entrypoint,
    /// Everything of etcd.
    Etcd,
    /// Routes, and what workers behind them need.
    Ingress,
    /// The kubeconfig.
    Kubeconfig,
    /// The configuration of the sidecars for metrics.
    Monitoring,
    /// Everything of NATS.
    Nats,
    /// The telemetry manifest.
    Telemetry,
}

impl Component {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Certificates => "certificates",
            Self::ClusterConfig => "cluster-config",
            Self::ControlPlane => "control-plane",
            Self::Entrypoint => "entrypoint",
            Self::Etcd => "etcd",
            Self::Ingress => "ingress",
            Self::Kubeconfig => "kubeconfig",
            Self::Monitoring => "monitoring",
            Self::Nats => "nats",
            Self::Telemetry => "telemetry",
        }
    }
}

/// The metadata of the cluster that its objects are built from.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ClusterMetadata {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    #[serde(default)]
    pub annotations: BTreeMap<String, String>,
    /// The uid of the ConfigMap that owns its objects in a hosting cluster (H-50).
    #[serde(default)]
    pub root_owner: Option<String>,
    /// The Go implementation has created the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub go: Option<Box<FromGo>>,
}

/// What a cluster has from Go. Selectors cannot change, so they take the place of ours.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct FromGo {
    /// The selector of the control plane.
    pub control_plane: Option<BTreeMap<String, String>>,
    /// The selector of etcd.
    pub etcd: Option<BTreeMap<String, String>>,
    /// The digest of the CAs at the take-over.
    pub authorities: Option<String>,
}

impl ClusterMetadata {
    /// The labels of an object. Those of the user are copied first, so that they cannot replace ours.
    pub fn labels(&self, component: Component) -> BTreeMap<String, String> {
        let mut labels = self.labels.clone();
        labels.retain(|key, _| !key.starts_with(OURS) && !is_tracking(key));
        // The older label `component` has only these two values.
        labels.extend(self.selector(if component == Component::Etcd { "etcd" } else { "cluster" }));
        labels.insert(COMPONENT.to_owned(), component.as_str().to_owned());
        labels.insert(CLUSTER_UID.to_owned(), self.uid.clone());
        labels
    }

    fn selector(&self, side: &str) -> BTreeMap<String, String> {
        [("app", "k0smotron"), ("cluster", &*self.name), ("component", side)]
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into()
    }

    /// Selects control plane pods. It contains no label of the user, because a change of that would restart pods (H-5).
    pub(crate) fn control_plane_selector(&self) -> BTreeMap<String, String> {
        if let Some(selector) = self.go.as_ref().and_then(|go| go.control_plane.clone()) {
            return selector;
        }
        let mut labels = self.selector("cluster");
        labels.insert("cluster.x-k8s.io/control-plane".to_owned(), "true".to_owned());
        labels
    }

    /// Labels of control plane pods.
    pub(crate) fn control_plane_pod(&self) -> BTreeMap<String, String> {
        let mut labels = self.control_plane_selector();
        labels.entry(COMPONENT.to_owned()).or_insert_with(|| "control-plane".to_owned());
        labels.entry(LABEL_CLUSTER_NAME.to_owned()).or_insert_with(|| self.name.clone());
        labels
    }

    /// Selects etcd pods.
    pub(crate) fn etcd_selector(&self) -> BTreeMap<String, String> {
        self.go.as_ref().and_then(|go| go.etcd.clone()).unwrap_or_else(|| self.selector("etcd"))
    }

    /// Labels of etcd pods.
    pub(crate) fn etcd_pod(&self) -> BTreeMap<String, String> {
        let mut labels = self.etcd_selector();
        labels.entry(COMPONENT.to_owned()).or_insert_with(|| "etcd".to_owned());
        labels
    }

    /// The annotations of the cluster that are copied to its Service and its Ingress, where they configure load
    /// balancers (H-6).
    pub(crate) fn service_annotations(&self) -> BTreeMap<String, String> {
        const NOT_COPIED: [&str; 2] = [OURS, "cluster.x-k8s.io/"];
        let mut copied = self.annotations.clone();
        copied.retain(|key, _| !NOT_COPIED.iter().any(|prefix| key.starts_with(prefix)) && !is_tracking(key));
        copied
    }

    /// Whether this is the uid of the cluster or of its root owner.
    pub fn is(&self, uid: &str) -> bool {
        uid == self.uid || self.root_owner.as_deref() == Some(uid)
    }

    /// The owner reference that makes the cluster the controller of the object of this name (H-7).
    pub(crate) fn owner(&self, object: &str) -> OwnerReference {
        let names = Names::new(&self.name);
        let root = self.root_owner.as_ref().filter(|_| !names.is_in_management_cluster(object));
        let (api_version, kind, name) = match root {
            Some(_) => ("v1", "ConfigMap", names.root_owner()),
            None => ("k0smotron.io/v1beta2", "Cluster", self.name.clone()),
        };
        OwnerReference {
            api_version: api_version.to_owned(),
            kind: kind.to_owned(),
            name,
            uid: root.unwrap_or(&self.uid).clone(),
            controller: Some(true),
            // In a hosting cluster it would need another right, and nothing waits for the root owner.
            block_owner_deletion: root.is_none().then_some(true),
        }
    }

    /// A generated object: metadata, and the members of `body` beside it.
    pub fn object(&self, kind: (&str, &str), name: &str, component: Component, body: Value) -> DynamicObject {
        self.object_with(kind, name, self.labels(component), BTreeMap::new(), body)
    }

    /// A generated ConfigMap.
    pub(crate) fn config_map(&self, name: &str, component: Component, data: &Value) -> DynamicObject {
        self.object(("v1", "ConfigMap"), name, component, json!({"data": data}))
    }

    /// A generated Secret, with the label that the watch selects.
    pub fn secret(
        &self,
        name: &str,
        component: Component,
        annotations: BTreeMap<String, String>,
        body: Value,
    ) -> DynamicObject {
        let mut labels = self.labels(component);
        labels.insert(LABEL_CLUSTER_NAME.to_owned(), self.name.clone());
        self.object_with(("v1", "Secret"), name, labels, annotations, body)
    }

    /// A generated object with these labels and annotations.
    pub(crate) fn object_with(
        &self,
        (api_version, kind): (&str, &str),
        name: &str,
        labels: BTreeMap<String, String>,
        annotations: BTreeMap<String, String>,
        body: Value,
    ) -> DynamicObject {
        let metadata = ObjectMeta {
            name: Some(name.to_owned()),
            namespace: Some(self.namespace.clone()),
            labels: Some(labels),
            annotations: Some(annotations).filter(|all| !all.is_empty()),
            owner_references: Some(vec![self.owner(name)]),
            ..ObjectMeta::default()
        };
        DynamicObject {
            types: Some(kube::api::TypeMeta { api_version: api_version.to_owned(), kind: kind.to_owned() }),
            metadata,
            data: clean(body),
        }
    }
}

/// A value without null members. An apply leaves a field to others only if it is absent.
pub fn clean(mut value: Value) -> Value {
    fn in_place(value: &mut Value) {
        match value {
            Value::Object(members) => members.retain(|_, member| {
                in_place(member);
                !member.is_null()
            }),
            Value::Array(items) => items.iter_mut().for_each(in_place),
            _ => {}
        }
    }
    in_place(&mut value);
    value
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn metadata(labels: BTreeMap<String, String>) -> ClusterMetadata {
        ClusterMetadata {
            name: "one".into(),
            namespace: "ns".into(),
            uid: "u".into(),
            labels,
            ..ClusterMetadata::default()
        }
    }

    proptest! {
        /// H-5.
        #[test]
        fn no_label_of_the_user_enters_a_selector_or_a_pod(labels in proptest::collection::btree_map("[a-z./]{1,20}", "[a-z]{0,5}", 0..5)) {
            let (plain, labelled) = (metadata(BTreeMap::new()), metadata(labels));
            prop_assert_eq!(plain.control_plane_selector(), labelled.control_plane_selector());
            prop_assert_eq!(plain.control_plane_pod(), labelled.control_plane_pod());
            prop_assert_eq!(plain.etcd_selector(), labelled.etcd_selector());
            prop_assert_eq!(plain.etcd_pod(), labelled.etcd_pod());
        }
    }

    #[test]
    fn the_users_labels_reach_metadata_and_never_replace_ours() {
        let user = [("app", "y"), ("team", "z"), ("k0smotron.io/x", "no"), (COMPONENT, "x")];
        let labels = metadata(user.map(|(k, v)| (k.to_owned(), v.to_owned())).into()).labels(Component::Etcd);
        assert_eq!(labels["app"], "k0smotron");
        assert_eq!(labels["team"], "z");
        assert_eq!(labels[COMPONENT], "etcd");
        assert!(!labels.contains_key("k0smotron.io/x"));
    }

    /// H-6.
    #[test]
    fn annotations_that_configure_load_balancers_reach_the_service() {
        let mut metadata = metadata(BTreeMap::new());
        for key in [
            "service.beta.kubernetes.io/x",
            "kubectl.kubernetes.io/last-applied-configuration",
            "k0smotron.io/restart-at",
            "cluster.x-k8s.io/paused",
        ] {
            metadata.annotations.insert(key.to_owned(), "v".to_owned());
        }
        assert_eq!(
            metadata.service_annotations().into_keys().collect::<Vec<_>>(),
            ["service.beta.kubernetes.io/x"]
        );
    }
}
