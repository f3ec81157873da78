//! CustomResourceDefinitions, made from the table of kinds.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use serde_json::{Map, Value, json};

use crate::{
    conversion,
    kinds::{Column, KINDS, Kind, Version},
    schema,
};

pub use crate::schema::KUBERNETES_TYPE;

/// The namespace of the Service that converts objects, unless an installation puts it elsewhere.
pub const NAMESPACE: &str = "k0smotron";
/// The name of that Service. Each provider has its own, whose name has a suffix.
pub const WEBHOOK_SERVICE: &str = "k0smotron-webhook-service";
/// The path at which it converts.
pub const CONVERSION_PATH: &str = "/convert";

/// The CRDs of all kinds.
pub fn crds() -> serde_json::Result<Vec<CustomResourceDefinition>> {
    KINDS.iter().map(crd).collect()
}

/// The CRD of a kind.
///
/// Fails only if the table describes something that is not a valid CRD; the tests of this crate rule that out.
pub fn crd(kind: &Kind) -> serde_json::Result<CustomResourceDefinition> {
    let singular = kind.kind.to_lowercase();
    let mut names = json!({
        "kind": kind.kind,
        "listKind": format!("{}List", kind.kind),
        "plural": kind.plural,
        "singular": singular,
        "categories": if kind.contract { json!(["cluster-api", "k0smotron"]) } else { json!(["k0smotron"]) },
    });
    if !kind.short_names.is_empty() {
        names["shortNames"] = json!(kind.short_names);
    }
    serde_json::from_value(json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": kind.crd_name(), "labels": labels(kind)},
        "spec": {
            "group": kind.group,
            "names": names,
            "scope": "Namespaced",
            "versions": Version::ALL.map(|version| crd_version(kind, version)),
            "conversion": {"strategy": "Webhook", "webhook": {
                "conversionReviewVersions": ["v1", "v1beta1"],
                "clientConfig": {"service": {"namespace": NAMESPACE, "name": WEBHOOK_SERVICE, "path": CONVERSION_PATH}},
            }},
        },
    }))
}

/// The labels by which Cluster API finds the version of a CRD that fulfils a version of its contract. Versions of
/// ours are named after the contract that they fulfil.
fn labels(kind: &Kind) -> Map<String, Value> {
    let mut labels = Map::new();
    labels.insert(cluster_api::names::LABEL_PROVIDER.to_owned(), "k0sproject-k0smotron".into());
    if kind.always_moved {
        labels.insert(cluster_api::names::LABEL_MOVE.to_owned(), "".into());
    }
    if kind.contract {
        for version in Version::ALL.map(Version::name) {
            labels.insert(format!("{}{version}", cluster_api::names::LABEL_CONTRACT_PREFIX), version.into());
        }
    }
    labels
}

fn crd_version(kind: &Kind, version: Version) -> Value {
    let mut schema = schema(kind, version);
    // The defaults of the storage version apply to every read.
    if version == Version::V1Beta2 {
        crate::kstatus::add_default(kind, &mut schema);
    }
    // With two copies of their descriptions, a CRD would not fit into the annotation that `kubectl apply` writes.
    schema::finish_kubernetes_types(&mut schema, version == Version::V1Beta2);
    let mut crd_version = json!({
        "name": version.name(),
        "served": true,
        "storage": version == Version::V1Beta2,
        "schema": {"openAPIV3Schema": schema},
        "additionalPrinterColumns": kind.columns(version).iter().map(|it| column(kind, version, it)).collect::<Vec<_>>(),
    });
    if version == Version::V1Beta1 {
        crd_version["deprecated"] = true.into();
        crd_version["deprecationWarning"] =
            format!("{} {} is deprecated; use v1beta2", kind.api_version(version), kind.kind).into();
    }
    let mut subresources = Map::new();
    if kind.status {
        subresources.insert("status".to_owned(), json!({}));
    }
    if kind.scale {
        subresources.insert(
            "scale".to_owned(),
            json!({
                "specReplicasPath": ".spec.replicas",
                "statusReplicasPath": ".status.replicas",
                "labelSelectorPath": ".status.selector",
            }),
        );
    }
    if !subresources.is_empty() {
        crd_version["subresources"] = subresources.into();
    }
    crd_version
}

fn column(kind: &Kind, version: Version, column: &Column) -> Value {
    let path = format!(".{}", conversion::with_names_of(version, kind, column.path.trim_start_matches('.')));
    let mut printed = json!({"name": column.name, "type": column.type_, "jsonPath": path});
    if column.priority != 0 {
        printed["priority"] = column.priority.into();
    }
    printed
}

/// The schema of the whole object. Where a type of Kubernetes begins, [`KUBERNETES_TYPE`] has its name.
pub fn schema(kind: &Kind, version: Version) -> Value {
    let mut root = hub_schema(kind);
    if version == Version::V1Beta1 {
        conversion::make_schema_of_v1beta1(kind, &mut root);
    }
    root
}

fn hub_schema(kind: &Kind) -> Value {
    let mut spec = (kind.hub.spec)();
    if kind.template {
        schema::without_transitions(&mut spec);
        // Cluster API applies all fields of a template to the control plane, and would undo each `kubectl scale` (K-27).
        let replicas = spec.pointer_mut("/properties/template/properties/spec/properties/replicas");
        if let Some(Value::Object(replicas)) = replicas {
            replicas.remove("default");
        }
    }
    if let Some(default) = kind.hub.spec_default {
        spec["default"] = default();
    }
    let mut properties = json!({
        "apiVersion": {"type": "string", "description": "The version of the schema of this object."},
        "kind": {"type": "string", "description": "The kind of this object."},
        "metadata": {"type": "object"},
        "spec": spec,
    });
    if let Some(status) = kind.hub.status {
        properties["status"] = status();
        if let Some(default) = kind.hub.status_default {
            properties["status"]["default"] = default();
        }
    }
    let mut root = json!({"type": "object", "description": kind.description, "properties": properties});
    if !kind.rules.is_empty() {
        root["x-kubernetes-validations"] = kind
            .rules
            .iter()
            .map(|(rule, message)| json!({"rule": rule, "message": message, "optionalOldSelf": true}))
            .collect();
    }
    crate::cel::key_generation(&mut root);
    root
}

/// The content of the file of a CRD.
pub fn yaml(crd: &CustomResourceDefinition) -> Result<String, YamlError> {
    let body = serde_saphyr::to_string(crd)?;
    Ok(format!(
        "# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds\n---\n{body}"
    ))
}

/// The error of a CRD that cannot be written as YAML.
pub type YamlError = serde_saphyr::ser::Error;
