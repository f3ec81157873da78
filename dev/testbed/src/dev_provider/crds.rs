//! The kinds of the provider. They have the names of those of the Docker provider, and accept any spec.

use anyhow::Result;
use kube::Client;
use kube::api::{ApiResource, GroupVersionKind};
use serde_json::{Value, json};

const GROUP: &str = "infrastructure.cluster.x-k8s.io";
const VERSION: &str = "v1beta2";

pub async fn install(client: &Client) -> Result<()> {
    let crds = ["DevCluster", "DevClusterTemplate", "DevMachine", "DevMachineTemplate"].map(crd);
    crate::control_plane::apply_crds(client, &crds).await
}

pub(super) fn resource(kind: &str) -> ApiResource {
    ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, VERSION, kind))
}

fn crd(kind: &str) -> Value {
    let plural = resource(kind).plural;
    let any = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{GROUP}"), "labels": {"cluster.x-k8s.io/v1beta2": VERSION}},
        "spec": {
            "group": GROUP, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{
                "name": VERSION, "served": true, "storage": true, "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": any, "status": any}}},
            }],
        },
    })
}
