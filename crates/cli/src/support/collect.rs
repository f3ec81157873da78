//! All reads of a support bundle.

use std::collections::HashSet;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::records::SNAPSHOT_JOB;
use cluster_api::names::LABEL_CLUSTER_NAME;
use futures::{StreamExt as _, future, stream};
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod, Secret, Service};
use kube::Api;
use kube::api::{ApiResource, ListParams, LogParams};
use serde_json::Value;

use crate::management::{Management, kind, our_kind};
use crate::object::{WORKER, containers, label, name, text, uid};
use crate::output;

const LINES_OF_A_LOG: i64 = 10_000;
const LOGS_AT_ONCE: usize = 8;

#[derive(Default)]
pub struct Collected {
    /// What goes into the bundle.
    pub objects: Vec<Value>,
    /// The other objects of the namespace. Their passwords must not be in the logs either.
    pub of_others: Vec<Value>,
    /// Name and text.
    pub logs: Vec<(String, String)>,
    /// Why something is missing.
    pub unreadable: Vec<String>,
}

/// Logs that have not arrived within `timeout` are left out.
pub async fn collect(
    management: &Management,
    cluster: Option<&str>,
    manager_namespace: Option<&str>,
    timeout: Duration,
) -> Collected {
    let mut unreadable = Vec::new();
    let mut or_note =
        |read: Result<Vec<Value>>| read.map_err(|it| unreadable.push(output::cause(&it))).unwrap_or_default();
    let foreign = [
        kind::<cluster_api::Cluster>(),
        kind::<cluster_api::MachineDeployment>(),
        kind::<cluster_api::MachineSet>(),
        kind::<cluster_api::MachinePool>(),
        kind::<cluster_api::Machine>(),
        kind::<StatefulSet>(),
        kind::<Deployment>(),
        kind::<Job>(),
        kind::<Pod>(),
        kind::<Service>(),
        kind::<PersistentVolumeClaim>(),
        kind::<Secret>(),
        kind::<Event>(),
    ];
    let kinds: Vec<_> = api::kinds::KINDS.iter().map(our_kind).chain(foreign).collect();
    let lists = future::join_all(kinds.iter().map(|kind| management.list(kind, ""))).await;
    let has_passwords = |kind: &ApiResource| {
        kind.kind == "Secret" || api::kinds::KINDS.iter().any(|it| it.group == kind.group)
    };
    let knows_passwords = kinds.iter().zip(&lists).all(|(kind, list)| list.is_ok() || !has_passwords(kind));
    let (mut objects, mut of_others): (Vec<_>, Vec<_>) =
        lists.into_iter().flat_map(&mut or_note).partition(|it| belongs(it, cluster));
    if !knows_passwords {
        objects.iter_mut().filter_map(|it| it.get_mut("status")).for_each(remove_messages);
        unreadable.push(
            "messages in the status of objects, events and logs, because passwords that are not known cannot be removed from them".to_owned(),
        );
        return Collected { objects, of_others, logs: Vec::new(), unreadable };
    }
    let uids: HashSet<_> = objects.iter().map(|it| uid(it).to_owned()).collect();
    objects.extend(
        of_others
            .extract_if(.., |it| it["kind"] == "Event" && uids.contains(text(it, "/involvedObject/uid"))),
    );

    objects.extend(or_note(managers(management, manager_namespace).await));
    let pods = objects.iter().filter(|it| it["kind"] == "Pod");
    let reads = pods.flat_map(|pod| {
        runs(pod).map(move |(container, previous)| log(management, pod, container, previous))
    });
    let mut logs = Vec::new();
    let all = async {
        let mut reads = stream::iter(reads).buffer_unordered(LOGS_AT_ONCE);
        while let Some(read) = reads.next().await {
            match read {
                Ok(log) => logs.push(log),
                Err(error) => unreadable.push(output::cause(&error)),
            }
        }
    };
    if tokio::time::timeout(timeout, all).await.is_err() {
        unreadable.push(format!("logs that did not arrive within {} s", timeout.as_secs()));
    }
    Collected { objects, of_others, logs, unreadable }
}

/// The pods of k0smotron's managers. Those of other providers can share their namespace and their label (P-51).
async fn managers(management: &Management, namespace: Option<&str>) -> Result<Vec<Value>> {
    const LABEL: &str = "control-plane=controller-manager";
    let namespace = if let Some(given) = namespace {
        given.to_owned()
    } else {
        let ours = ListParams::default().labels(&format!("{LABEL},app.kubernetes.io/part-of=k0smotron"));
        // A user who may not look at all namespaces may still read the usual one.
        let found = Api::<Deployment>::all(management.client.clone()).list_metadata(&ours).await.ok();
        let first = found.and_then(|all| all.items.into_iter().next()?.metadata.namespace);
        first.unwrap_or_else(|| api::crd::NAMESPACE.to_owned())
    };
    let mut pods = Management { namespace, ..management.clone() }.list(&kind::<Pod>(), LABEL).await?;
    pods.retain(|pod| {
        name(pod).contains("k0smotron") || text(pod, "/metadata/namespace") == api::crd::NAMESPACE
    });
    Ok(pods)
}

/// Whether an object is a part of this cluster, or of any. Other workloads of the namespace are none of our business.
pub fn belongs(object: &Value, cluster: Option<&str>) -> bool {
    let is_of_a_provider =
        ["k0smotron.io/", "cluster.x-k8s.io/"].iter().any(|it| text(object, "/apiVersion").contains(it));
    let of = label(object, LABEL_CLUSTER_NAME)
        .or(label(object, "cluster").filter(|_| matches!(label(object, "app"), Some("k0smotron" | WORKER))))
        .or(object["spec"]["clusterName"].as_str())
        .or((object["kind"] == "Cluster").then(|| name(object)));
    // Templates and the hosts of pools may serve any cluster.
    of.map_or(is_of_a_provider || label(object, SNAPSHOT_JOB).is_some(), |of| {
        cluster.is_none_or(|cluster| cluster == of)
    })
}

/// The audit log says who did what, and may have the bodies of requests, which no scrubbing could recognize.
pub fn is_audit(pod: &Value, container: &Value) -> bool {
    label(pod, "app") == Some("k0smotron") && container["name"] == "audit"
}

/// The containers that have a log to save, and whether it is that of their former run.
pub fn runs(pod: &Value) -> impl Iterator<Item = (&str, bool)> {
    containers(pod).filter(|it| !is_audit(pod, it)).flat_map(|container| {
        let now = container["state"]["waiting"].is_null().then_some(false);
        let former = container["lastState"]["terminated"].is_object().then_some(true);
        now.into_iter().chain(former).map(|previous| (text(container, "/name"), previous))
    })
}

async fn log(
    management: &Management,
    pod: &Value,
    container: &str,
    previous: bool,
) -> Result<(String, String)> {
    let pods = Api::<Pod>::namespaced(management.client.clone(), text(pod, "/metadata/namespace"));
    let which = LogParams {
        container: Some(container.to_owned()),
        previous,
        tail_lines: Some(LINES_OF_A_LOG),
        timestamps: true,
        ..LogParams::default()
    };
    let file = format!("{}/{container}{}", name(pod), if previous { ".previous" } else { "" });
    let text = pods.logs(name(pod), &which).await.with_context(|| format!("cannot read the log {file}"))?;
    Ok((file, text))
}

/// Containers and the deprecated conditions of Cluster API have messages too.
pub fn remove_messages(status: &mut Value) {
    match status {
        Value::Array(items) => items.iter_mut().for_each(remove_messages),
        Value::Object(fields) => {
            fields.retain(|key, _| key != "message" && key != "failureMessage");
            fields.values_mut().for_each(remove_messages);
        }
        _ => {}
    }
}
