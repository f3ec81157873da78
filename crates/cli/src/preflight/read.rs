//! Reads the management cluster page by page, and keeps only what the rules need.

use anyhow::{Context as _, Result, ensure};
use api::kinds::{KINDS, Kind};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{ConfigMap, Pod, Secret};
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::{Api, Client, Resource as _};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use takeover::preflight::{Inventory, Key, WITHOUT_CONVERSION, needed, to_v1beta2};

use crate::management::{kind, our_kind};
use crate::object::text;

/// ConfigMaps that older Go releases have stored lack the second label.
const START_CONFIGS: &str =
    "component=cluster,app.kubernetes.io/component notin (entrypoint,telemetry,control-plane)";
/// A page of StatefulSets has about 2 MiB.
const PAGE: u32 = 200;
/// Enough to hide the latency of a distant API server.
pub const CONCURRENT: usize = 16;

pub async fn inventory(client: &Client, is_way_back: bool) -> Result<Inventory> {
    let mut observed = Inventory::default();
    observed.kubernetes =
        client.apiserver_version().await.context("cannot reach the management cluster")?.git_version;
    for group in client.list_api_groups().await.context("cannot list the API groups")?.groups {
        observed.groups.insert(group.name, group.versions.into_iter().map(|it| it.version).collect());
    }
    let mut is_installed = false;
    for ours in KINDS.iter().filter(|it| it.is_known_to_go()) {
        is_installed |= read_ours(client, ours, &mut observed, is_way_back).await?;
    }
    ensure!(is_installed, "this cluster has no k0smotron CRDs; see --context");
    let capi = |name| ApiResource::from_gvk(&GroupVersionKind::gvk("cluster.x-k8s.io", "v1beta2", name));
    let mut lists = vec![
        (capi("ClusterClass"), ""),
        (kind::<Deployment>(), ""),
        (kind::<StatefulSet>(), ""),
        (kind::<ConfigMap>(), START_CONFIGS),
        (kind::<Secret>(), cluster_api::names::LABEL_CLUSTER_NAME),
    ];
    if is_way_back {
        template_versions(client, &mut observed).await?;
        lists.push((capi("Machine"), cluster_api::names::LABEL_CONTROL_PLANE));
        lists.extend([(kind::<Secret>(), takeover::back::KEY_IN_USE), (kind::<Lease>(), "")]);
    } else {
        lists.push((kind::<Pod>(), "cluster.x-k8s.io/control-plane=true"));
        lists.extend(["Cluster", "Machine"].map(|it| (capi(it), "")));
    }
    for (kind, labels) in lists {
        // Leases come last, and must not seem to have expired while other objects were read.
        observed.now = reconcile::clock::now();
        list(client, &kind, labels, |it| add(&mut observed, it)).await?;
    }
    let mut named = stream::iter(needed(&observed))
        .map(|key| async move { get(client, &key).await })
        .buffered(CONCURRENT);
    while let Some(found) = named.try_next().await? {
        found.map(|it| add(&mut observed, it)).transpose()?;
    }
    Ok(observed)
}

/// Returns whether the kind is installed. Go 1.10 serves only v1beta1.
async fn read_ours(
    client: &Client,
    ours: &Kind,
    observed: &mut Inventory,
    is_way_back: bool,
) -> Result<bool> {
    let former = ApiResource::from_gvk_with_plural(
        &GroupVersionKind::gvk(ours.group, "v1beta1", ours.kind),
        ours.plural,
    );
    if !list(client, &our_kind(ours), "", |it| add(observed, it)).await? {
        return list(client, &former, "", |it| add(observed, to_v1beta2(it)?)).await;
    }
    if !is_way_back && WITHOUT_CONVERSION.contains(&ours.kind) && observed.all(ours.kind).next().is_some() {
        let keep = |it| {
            observed.former_specs.insert(Key::of(&it), to_v1beta2(it)?["spec"].take());
            Ok(())
        };
        list(client, &former, "", keep).await?;
    }
    Ok(true)
}

/// Providers share a group but not its versions, so the group's preferred version may lack a kind.
async fn template_versions(client: &Client, observed: &mut Inventory) -> Result<()> {
    let places = [
        "/spec/machineTemplate/spec/infrastructureRef/apiGroup",
        "/spec/machineTemplate/infrastructureRef/apiGroup",
    ];
    let used: Vec<_> = observed
        .all("K0sControlPlane")
        .flat_map(|it| places.map(|place| text(&it, place).to_owned()))
        .collect();
    for (group, versions) in observed.groups.iter().filter(|it| used.contains(it.0)) {
        for version in versions {
            for resource in client.list_api_group_resources(&format!("{group}/{version}")).await?.resources {
                observed.template_versions.entry(resource.kind).or_insert_with(|| version.clone());
            }
        }
    }
    Ok(())
}

pub fn add(observed: &mut Inventory, object: Value) -> Result<()> {
    match text(&object, "/kind") {
        "Secret" => {
            let secret = Secret { data: Deserialize::deserialize(&object["data"])?, ..Secret::default() };
            let data: Vec<_> = secret.data.iter().flatten().map(|(key, it)| (&**key, &*it.0)).collect();
            observed.add_data(&object, &data, workload::SecretFact::from(&secret).validity.map(|it| it.1));
        }
        "ConfigMap" => {
            let data = object["data"].as_object().into_iter().flatten();
            let data: Vec<_> = data.map(|(key, it)| (&**key, text(it, "").as_bytes())).collect();
            observed.add_data(&object, &data, None);
        }
        _ => observed.add(object),
    }
    Ok(())
}

pub fn api(client: &Client, key: &Key) -> Result<Api<DynamicObject>> {
    let built_in = [kind::<Secret>(), kind::<ConfigMap>(), kind::<StatefulSet>(), kind::<Pod>()];
    let resource = built_in.into_iter().chain(KINDS.iter().map(our_kind)).find(|it| it.kind == key.kind);
    Ok(Api::namespaced_with(
        client.clone(),
        &key.namespace,
        &resource.with_context(|| format!("unknown kind of {key}"))?,
    ))
}

pub async fn get(client: &Client, key: &Key) -> Result<Option<Value>> {
    // The names come from specs that nobody has validated, and become part of a URL.
    let is_name = |it: &str| {
        it.split('.')
            .all(|part| !part.is_empty() && part.chars().all(|it| it.is_ascii_alphanumeric() || it == '-'))
    };
    if !is_name(&key.name) || !is_name(&key.namespace) {
        return Ok(None);
    }
    let found = api(client, key)?.get_opt(&key.name).await.with_context(|| format!("cannot read {key}"))?;
    Ok(found.map(|it| json!(it)))
}

/// Visits the objects of all namespaces. Returns whether the kind is served.
async fn list(
    client: &Client,
    kind: &ApiResource,
    labels: &str,
    mut visit: impl FnMut(Value) -> Result<()>,
) -> Result<bool> {
    #[derive(Deserialize)]
    struct Page<'a> {
        metadata: Value,
        #[serde(borrow)]
        items: Option<Vec<&'a RawValue>>,
    }
    let request = kube::core::Request::new(DynamicObject::url_path(kind, None));
    let mut which = ListParams::default().labels(labels).limit(PAGE);
    loop {
        let body = match client.request_text(request.list(&which)?).await {
            Err(kube::Error::Api(status)) if status.code == 404 => return Ok(false),
            other => other.with_context(|| format!("cannot list {} of {}", kind.plural, kind.api_version))?,
        };
        let page: Page<'_> = serde_json::from_str(&body)?;
        for item in page.items.into_iter().flatten() {
            let mut object: Value = serde_json::from_str(item.get())?;
            // The items of built-in kinds do not say what they are.
            (object["apiVersion"], object["kind"]) = (json!(kind.api_version), json!(kind.kind));
            visit(object)?;
        }
        match text(&page.metadata, "/continue") {
            "" => return Ok(true),
            token => which = which.continue_token(token),
        }
    }
}
