//! Applies objects.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::core::{GroupVersionKind, TypeMeta};
use kube::discovery::{Scope, pinned_kind};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

/// How long to wait until a CRD is established. On an idle computer that takes milliseconds.
const TIMEOUT_MINUTES: u64 = 1;

/// Applies objects with server-side apply, in order. Their kinds must be served already.
pub async fn apply(client: &Client, objects: &[Value]) -> Result<()> {
    for value in objects {
        let object: DynamicObject =
            serde_json::from_value(value.clone()).context("not a Kubernetes object")?;
        let types =
            object.types.clone().unwrap_or(TypeMeta { api_version: String::new(), kind: String::new() });
        let what = format!("{} {}", types.kind, object.name_any());
        let kind = GroupVersionKind::try_from(&types).with_context(|| what.clone())?;
        let (resource, capabilities) = pinned_kind(client, &kind).await.with_context(|| what.clone())?;
        let api: Api<DynamicObject> = match (capabilities.scope, object.namespace()) {
            (Scope::Cluster, _) => Api::all_with(client.clone(), &resource),
            (Scope::Namespaced, Some(namespace)) => {
                Api::namespaced_with(client.clone(), &namespace, &resource)
            }
            (Scope::Namespaced, None) => Api::default_namespaced_with(client.clone(), &resource),
        };
        let params = PatchParams::apply("testbed").force();
        api.patch(&object.name_any(), &params, &Patch::Apply(&object))
            .await
            .with_context(|| format!("apply {what}"))?;
    }
    Ok(())
}

/// Applies those of the objects that are CRDs with server-side apply, and waits until clients can discover them. One that
/// needs a webhook gets only its storage version, because the API server would try to convert its objects every second.
pub async fn apply_crds(client: &Client, objects: &[Value]) -> Result<()> {
    let is_stored = |version: &Value| version["storage"] == true;
    let without_webhook = |crd: &Value| {
        if crd["spec"]["conversion"]["strategy"] == "Webhook" {
            with_one_version(crd, is_stored)
        } else {
            crd.clone()
        }
    };
    apply_whole_crds(client, &objects.iter().map(without_webhook).collect::<Vec<_>>()).await
}

/// Descriptions are most of a CRD, which the API server encodes again for each change and each OpenAPI document.
pub(super) fn remove_descriptions(crd: &mut Value) {
    match crd {
        Value::Object(fields) => {
            fields.retain(|name, value| name != "description" || !value.is_string());
            fields.values_mut().for_each(remove_descriptions);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_descriptions),
        _ => {}
    }
}

/// A CRD that serves and stores only the version that is chosen.
pub fn with_one_version(crd: &Value, chosen: impl Fn(&Value) -> bool) -> Value {
    let mut crd = crd.clone();
    if let Some(versions) = crd["spec"]["versions"].as_array_mut() {
        versions.retain(chosen);
    }
    crd["spec"]["versions"][0]["storage"] = true.into();
    crd["spec"]["conversion"] = json!({"strategy": "None"});
    crd
}

/// Applies a bundle without its Deployment, for a manager that serves its webhooks at this port of the loopback interface.
pub async fn install_with_local_webhooks(client: &Client, bundle: &[Value], port: u16) -> Result<()> {
    let (crds, others): (Vec<_>, Vec<_>) = with_local_webhooks(bundle, port)
        .into_iter()
        .partition(|object| object["kind"] == "CustomResourceDefinition");
    apply_whole_crds(client, &crds).await?;
    apply(client, &others).await
}

/// The objects that [`install_with_local_webhooks`] applies. Names and certificates work as with a pod.
pub fn with_local_webhooks(bundle: &[Value], port: u16) -> Vec<Value> {
    let mut all: Vec<_> = bundle.iter().filter(|object| object["kind"] != "Deployment").cloned().collect();
    for object in &mut all {
        if object["kind"] == "Service" && object["spec"]["ports"][0]["port"] == 443 {
            object["spec"] = json!({"type": "ExternalName", "externalName": "localhost"});
        }
        if let Some(service) = object.pointer_mut("/spec/conversion/webhook/clientConfig/service") {
            service["port"] = port.into();
        }
        for webhook in object.get_mut("webhooks").and_then(Value::as_array_mut).into_iter().flatten() {
            webhook["clientConfig"]["service"]["port"] = port.into();
            // After its time limit the API server admits an object, and a busy machine may need that long.
            webhook["timeoutSeconds"] = 30.into();
        }
    }
    all
}

async fn apply_whole_crds(client: &Client, objects: &[Value]) -> Result<()> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let params = PatchParams::apply("testbed").force();
    let mut crds = Vec::new();
    for crd in objects.iter().filter(|object| object["kind"] == "CustomResourceDefinition") {
        let name = crd["metadata"]["name"].as_str().context("a CustomResourceDefinition without a name")?;
        let written = api.patch(name, &params, &Patch::Apply(crd)).await;
        crds.push(written.with_context(|| format!("apply {name}"))?);
    }
    let start = Instant::now();
    for CustomResourceDefinition { spec, metadata, .. } in crds {
        for version in spec.versions.iter().filter(|version| version.served) {
            let group_version = format!("{}/{}", spec.group, version.name);
            let known = async || {
                let listed = client.list_api_group_resources(&group_version).await;
                listed.is_ok_and(|listed| listed.resources.iter().any(|one| one.name == spec.names.plural))
            };
            while !known().await {
                if start.elapsed() > crate::timeout::minutes(TIMEOUT_MINUTES) {
                    let crd = api.get_status(&metadata.name.unwrap_or_default()).await?;
                    bail!(
                        "{group_version} has no {} after {:.0?}: {:?}",
                        spec.names.plural,
                        start.elapsed(),
                        crd.status
                    );
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
    }
    Ok(())
}
