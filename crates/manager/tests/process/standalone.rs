//! The standalone bundle: installed by a plain apply, it works without Cluster API (P-14, P-19).

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result};
use kube::api::{ApiResource, DynamicObject, Patch, PatchParams};
use kube::core::GroupVersionKind;
use kube::discovery::{Scope, pinned_kind};
use kube::{Api, ResourceExt};
use manager::bundle::Bundle;
use serde_json::{Value, json};
use testbed::control_plane::{ControlPlaneOptions, with_local_webhooks};

use crate::bed::{Bed, account, eventually};

fn file() -> Result<Vec<Value>> {
    testbed::yaml::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(Bundle::Standalone.file()))
}

/// Applies objects as `kubectl apply --server-side` does. Returns names and resource versions of the stored objects.
async fn apply_all(bed: &Bed, objects: &[Value]) -> Result<BTreeMap<String, String>> {
    let mut stored = BTreeMap::new();
    for object in objects {
        let object: DynamicObject = serde_json::from_value(object.clone())?;
        let types = object.types.clone().context("no kind")?;
        let kind = GroupVersionKind::try_from(&types)?;
        let (resource, capabilities): (ApiResource, _) = pinned_kind(&bed.admin, &kind).await?;
        let api: Api<DynamicObject> = match (capabilities.scope, object.namespace()) {
            (Scope::Namespaced, Some(namespace)) => {
                Api::namespaced_with(bed.admin.clone(), &namespace, &resource)
            }
            _ => Api::all_with(bed.admin.clone(), &resource),
        };
        // With strict validation a field that the API server does not know is an error; otherwise it would be
        // dropped.
        let how = PatchParams {
            field_validation: Some(kube::api::ValidationDirective::Strict),
            ..PatchParams::apply("kubectl")
        };
        let written = api
            .patch(&object.name_any(), &how, &Patch::Apply(&object))
            .await
            .with_context(|| format!("{} {}", types.kind, object.name_any()))?;
        stored.insert(
            format!("{} {}", types.kind, object.name_any()),
            written.resource_version().unwrap_or_default(),
        );
    }
    Ok(stored)
}

async fn until_established(bed: &Bed) -> Result<()> {
    eventually("our kinds are served", || async {
        let hosted = bed.hosted("default").list(&kube::api::ListParams::default()).await;
        let requests = bed.api("k0smotron.io/v1beta2", "JoinTokenRequest", "jointokenrequests", "default");
        Ok(hosted.is_ok() && requests.list(&kube::api::ListParams::default()).await.is_ok())
    })
    .await
}

async fn exists(bed: &Bed, kind: (&str, &str, &str), name: &str) -> Result<bool> {
    let (version, kind, plural) = kind;
    Ok(bed.api(version, kind, plural, "alone").get_opt(name).await?.is_some())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_standalone_file_is_accepted_and_a_second_apply_changes_nothing() -> Result<()> {
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    let first = apply_all(&bed, &file()?).await?;
    until_established(&bed).await?;
    let settled = apply_all(&bed, &file()?).await?;
    let again = apply_all(&bed, &file()?).await?;
    assert_eq!(settled, again);
    // The API server adds conditions to the CRDs after the first apply; nothing else may change.
    let others = |all: &BTreeMap<String, String>| {
        let others = all.iter().filter(|(name, _)| !name.starts_with("CustomResourceDefinition"));
        others.map(|(name, version)| (name.clone(), version.clone())).collect::<BTreeMap<_, _>>()
    };
    assert_eq!(others(&first), others(&again));
    println!("{} objects", again.len());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_14_the_rights_of_the_standalone_bundle_suffice_to_create_and_delete_a_hosted_control_plane()
-> Result<()> {
    let options = ControlPlaneOptions { controller_manager: true, ..ControlPlaneOptions::default() };
    let bed = Bed::bare(options).await?;
    let reserved = testbed::Port::reserve()?;
    let port = reserved.number();
    apply_all(&bed, &with_local_webhooks(&file()?, port)).await?;
    until_established(&bed).await?;
    // The standalone manager must not use Cluster API, even if it is installed.
    bed.install_cluster_api().await?;
    let user = account(Bundle::Standalone);
    let args = ["--leader-elect", "--insecure-diagnostics", &format!("--webhook-port={port}")];
    let manager = bed.manager("alone", Bundle::Standalone, &args)?;
    manager.until_ready().await?;

    bed.namespace("alone").await?;
    bed.create_hosted("alone", "a", json!({})).await?;
    for (kind, name) in [
        (("v1", "Service", "services"), "kmc-a"),
        (("v1", "Secret", "secrets"), "a-ca"),
        (("v1", "ConfigMap", "configmaps"), "kmc-a-config"),
        (("apps/v1", "StatefulSet", "statefulsets"), "kmc-a"),
        (("v1", "Pod", "pods"), "kmc-a-0"),
    ] {
        eventually(&format!("{} {name}", kind.1), || exists(&bed, kind, name)).await?;
    }
    let available = || async { bed.condition(&bed.hosted("alone"), "a", "Available").await };
    eventually("its condition says what it waits for", || async {
        Ok(available().await?.is_some_and(|(status, _, message)| status == "False" && !message.is_empty()))
    })
    .await?;
    println!("Available: {:?}", available().await?);
    bed.apply(json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
        "metadata": {"name": "token", "namespace": "alone"}, "spec": {"clusterName": "a", "role": "worker"},
    }))
    .await?;
    let requests = bed.api("k0smotron.io/v1beta2", "JoinTokenRequest", "jointokenrequests", "alone");
    eventually("the request has conditions", || async {
        let object = requests.get("token").await?;
        Ok(object.data["status"]["conditions"]
            .as_array()
            .is_some_and(|all: &Vec<Value>| all.iter().any(|it| it["type"] == "JoinTokenSecretCreated")))
    })
    .await?;

    for api in [&requests, &bed.hosted("alone")] {
        for object in api.list(&kube::api::ListParams::default()).await? {
            api.delete(&object.name_any(), &kube::api::DeleteParams::default()).await?;
        }
    }
    // There is no kubelet, so the test has to remove the pods.
    let pods = bed.api("v1", "Pod", "pods", "alone");
    eventually("the hosted control plane is deleted", || async {
        if pods.get_opt("kmc-a-0").await?.is_some_and(|pod| pod.metadata.deletion_timestamp.is_some()) {
            let now = kube::api::DeleteParams { grace_period_seconds: Some(0), ..Default::default() };
            let _ = pods.delete("kmc-a-0", &now).await;
        }
        Ok(bed.hosted("alone").get_opt("a").await?.is_none())
    })
    .await?;
    assert_eq!(bed.forbidden(&user)?, Vec::<String>::new());
    let core =
        bed.server.audit()?.into_iter().filter(|e| e.user == user && e.group == "cluster.x-k8s.io").count();
    assert_eq!(core, 0, "there must be no request to Cluster API");
    Ok(())
}
