//! All reads of `list`: one list of each kind, all at once, however many clusters there are. Most of an answer is managed fields,
//! configurations and sealed keys, which are skipped without being decoded.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, bail};
use api::{HostedCluster, K0sControlPlane, K0smotronControlPlane};
use cluster_api::{Machine, MachineDeployment, MachinePool};
use futures::future::join_all;
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::core::Request;
use kube::{Client, Resource as _};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};

use super::fleet::{Fleet, is_generated};
use crate::management::{kind, refusal};
use crate::object::text;

const PAGE: u32 = 500;

/// The fields that `describe` and a row look at.
const METADATA: &[&str] = &[
    "name",
    "namespace",
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "labels",
    "annotations",
    "ownerReferences",
];
const SPEC: &[&str] =
    &["version", "hibernate", "topology", "controlPlaneRef", "infrastructureRef", "bootstrap", "clusterName"];
const STATUS: &[&str] = &["conditions", "version", "nodeRef", "workers", "certificates", "databaseSize"];

type Fields<'a> = BTreeMap<&'a str, &'a RawValue>;

#[derive(Deserialize)]
struct Page<'a> {
    #[serde(borrow)]
    metadata: Fields<'a>,
    items: Vec<Item<'a>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Item<'a> {
    #[serde(borrow)]
    metadata: Fields<'a>,
    spec: Fields<'a>,
    status: Fields<'a>,
}

/// Also returns the kinds that the user may not list, if they matter.
pub async fn all(
    client: &Client,
    namespace: Option<&str>,
    selector: Option<&str>,
) -> Result<(Fleet, Vec<String>)> {
    let list = async |kind: ApiResource, selector: Option<&str>| {
        let name = format!("{}.{}", kind.plural, kind.group);
        let found =
            pages(client, &kind, namespace, selector).await.with_context(|| format!("cannot list {name}"));
        (name, found)
    };
    let parts = [
        kind::<K0smotronControlPlane>(),
        kind::<K0sControlPlane>(),
        kind::<api::RemoteCluster>(),
        kind::<MachineDeployment>(),
        kind::<MachinePool>(),
        kind::<Machine>(),
        kind::<api::RemoteMachine>(),
        kind::<api::K0sWorkerConfig>(),
        kind::<api::K0sControllerConfig>(),
    ];
    let (clusters, hosted, selected, snapshots, parts) = tokio::join!(
        list(kind::<cluster_api::Cluster>(), selector),
        // A generated one need not have the labels of its Cluster.
        list(kind::<HostedCluster>(), None),
        async { Some(list(kind::<HostedCluster>(), Some(selector?)).await) },
        list(kind::<api::Snapshot>(), None),
        join_all(parts.map(|it| list(it, None))),
    );
    let hides_clusters = clusters.1.as_ref().is_err_and(is_forbidden);
    if hides_clusters && hosted.1.as_ref().is_err_and(is_forbidden) {
        match namespace {
            Some(namespace) => bail!(
                "you may not list clusters in namespace {namespace}; see --namespace, or ask for the ClusterRole k0smotron-reader"
            ),
            None => {
                bail!("you may not list the clusters of all namespaces; name yours with --namespace instead")
            }
        }
    }
    let mut forbidden = Vec::new();
    let mut allowed = |(name, found): (String, Result<Vec<Value>>), matters: bool| match found {
        Err(error) if is_forbidden(&error) => {
            forbidden.extend(matters.then_some(name));
            Ok(Vec::new())
        }
        found => found,
    };
    let mut fleet = Fleet { hosted: allowed(hosted, true)?, hides_clusters, ..Fleet::default() };
    fleet.selected = selected.map(|it| allowed(it, false)).transpose()?;
    fleet.snapshots = allowed(snapshots, true)?;
    let is_control_plane = |it: &Value| text(it, "/kind").ends_with("ControlPlane");
    // The role `edit` has no rights on the kinds of Cluster API, which standalone clusters do not need.
    let uses_cluster_api = clusters.1.as_ref().is_ok_and(|all| !all.is_empty())
        || fleet.hosted.iter().any(is_generated)
        || parts.iter().flat_map(|(_, found)| found.iter().flatten()).any(is_control_plane);
    fleet.clusters = allowed(clusters, uses_cluster_api)?;
    for part in parts {
        fleet.parts.extend(allowed(part, !fleet.clusters.is_empty())?);
    }
    fleet.is_complete = forbidden.is_empty();
    Ok((fleet, forbidden))
}

fn is_forbidden(error: &anyhow::Error) -> bool {
    refusal(error) == Some(403)
}

/// There are no objects if the kind is not installed.
async fn pages(
    client: &Client,
    kind: &ApiResource,
    namespace: Option<&str>,
    selector: Option<&str>,
) -> Result<Vec<Value>> {
    let request = Request::new(DynamicObject::url_path(kind, namespace));
    let mut which =
        ListParams { label_selector: selector.map(str::to_owned), ..ListParams::default().limit(PAGE) };
    let mut all = Vec::new();
    loop {
        let answer = match client.request_text(request.list(&which)?).await {
            Err(kube::Error::Api(status)) if status.code == 404 => return Ok(all),
            answer => answer?,
        };
        which.continue_token = decode(&answer, kind, &mut all)?;
        if which.continue_token.is_none() {
            return Ok(all);
        }
    }
}

/// Adds the objects of a page, and returns the token of the next one.
pub fn decode(answer: &str, kind: &ApiResource, all: &mut Vec<Value>) -> Result<Option<String>> {
    let page: Page = serde_json::from_str(answer)?;
    for item in &page.items {
        let mut object = json!({"apiVersion": kind.api_version, "kind": kind.kind});
        object["metadata"] = only(&item.metadata, METADATA)?;
        object["spec"] = only(&item.spec, SPEC)?;
        if let Some(stored) = item.spec.get("stored") {
            object["spec"]["stored"] = only(&serde_json::from_str(stored.get())?, &["takenAt"])?;
        } else if kind.kind == "K0sControllerConfig" {
            object["spec"] = only(&item.spec, &["k0s"])?;
        }
        object["status"] = only(&item.status, STATUS)?;
        all.push(object);
    }
    let next = only(&page.metadata, &["continue"])?;
    Ok(next["continue"].as_str().filter(|it| !it.is_empty()).map(str::to_owned))
}

fn only(fields: &Fields, names: &[&str]) -> serde_json::Result<Value> {
    let wanted = fields.iter().filter(|(name, _)| names.contains(name));
    let decoded = wanted.map(|(name, raw)| Ok(((*name).to_owned(), serde_json::from_str(raw.get())?)));
    decoded.collect::<serde_json::Result<Map<_, _>>>().map(Value::Object)
}
