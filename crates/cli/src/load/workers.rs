//! The workers in pods of a cluster.

use anyhow::{Context as _, Result, ensure};
use api::records::CLUSTER_UID;
use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;

use super::{exec, images};
use crate::management::{Management, kind};
use crate::object::{WORKER, containers, is_deleting, label, name, uid};

/// With `--local`, containerd 1.7 and 2 behave alike, and `ctr` stops reading at the end of the archive. The platform has
/// been chosen before.
const IMPORT: [&str; 7] = ["k0s", "ctr", "images", "import", "--local", "--all-platforms", "-"];

pub struct Worker {
    pod: String,
    pub platform: String,
}

impl Worker {
    pub async fn import(&self, management: &Management, archive: exec::Frames) -> Result<()> {
        let imported = exec::run(management, &self.pod, &IMPORT, Some(archive)).await;
        imported.map(drop).with_context(|| format!("the import failed on worker {}", self.pod))
    }
}

pub fn none(cluster: &str) -> String {
    format!(
        "cluster {cluster} has no workers in pods; create a cluster with `kubectl k0smotron up --workers 1`, or push the \
         image to a registry"
    )
}

pub async fn of(management: &Management, hosted: &Value) -> Result<Vec<Worker>> {
    let (cluster, sets, pods) = (name(hosted), kind::<StatefulSet>(), kind::<Pod>());
    let labels = format!("app={WORKER},cluster={cluster}");
    let (sets, pods) = tokio::try_join!(management.list(&sets, &labels), management.list(&pods, &labels))?;
    let names = running(hosted, &sets, &pods, &management.command("describe", cluster))?;
    try_join_all(names.into_iter().map(|pod| async move {
        // The role `edit` cannot read the Node.
        let machine = exec::run(management, &pod, &["uname", "-m"], None).await;
        let machine = machine.with_context(|| format!("cannot run a command in worker {pod}"))?;
        Ok(Worker { pod, platform: images::platform("linux", &machine) })
    }))
    .await
}

/// The names of all pods that should exist. One that started later would lack the images.
pub fn running(hosted: &Value, sets: &[Value], pods: &[Value], describe: &str) -> Result<Vec<String>> {
    let mut names = Vec::new();
    // Workers from `up --dry-run` do not know the uid.
    let is_ours = |it: &Value| label(it, CLUSTER_UID).is_none_or(|it| it == uid(hosted));
    for set in sets.iter().filter(|it| is_ours(&it["spec"]["template"])) {
        for number in 0..set["spec"]["replicas"].as_u64().unwrap_or_default() {
            let desired = format!("{}-{number}", name(set));
            let found = pods.iter().filter(|it| name(it) == desired && is_ours(it) && !is_deleting(it));
            ensure!(
                found
                    .flat_map(containers)
                    .any(|it| it["name"] == exec::CONTAINER && it["state"]["running"].is_object()),
                "worker {desired} is not running; `{describe}` shows why"
            );
            names.push(desired);
        }
    }
    ensure!(!names.is_empty(), none(name(hosted)));
    Ok(names)
}
