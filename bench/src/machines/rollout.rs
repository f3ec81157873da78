//! The replacement of all controllers by a K0sControlPlane.

use anyhow::{Context, Result, ensure};
use api::records::JOINED_AT;
use cluster_api::Machine;
use e2e::bed::Bed;
use jiff::{SignedDuration, Timestamp};
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::moments::until_complete;
use super::{CONTROLLERS, retry};

/// Adds an argument, and waits until all controllers have it. The minute after each join in which no controller is
/// removed is skipped, by moving the recorded time of the join into the past.
pub async fn run(bed: &Bed, name: &str, workload: &Client) -> Result<()> {
    let machines: Api<Machine> = Api::namespaced(bed.cluster.client().await?, "default");
    let controllers = ListParams::default().labels("cluster.x-k8s.io/control-plane");
    let names = async || -> Result<Vec<String>> {
        Ok(machines.list(&controllers).await?.iter().map(Machine::name_any).collect())
    };
    let mut known = names().await?;
    let argument =
        r#"[{"op": "add", "path": "/spec/k0sConfigSpec/args/-", "value": "--labels=generation=2"}]"#;
    bed.cluster.kubectl(&["patch", "k0scontrolplane", name, "--type=json", "-p", argument])?;
    for _ in 0..CONTROLLERS {
        let (new, joined) = retry(async || {
            let mut new =
                machines.list(&controllers).await?.into_iter().filter(|one| !known.contains(&one.name_any()));
            let joined = new.find_map(|one| {
                Some((one.name_any(), one.annotations().get(JOINED_AT)?.parse::<Timestamp>()))
            });
            joined.context("no new controller has joined")
        })
        .await?;
        let earlier =
            json!({"metadata": {"annotations": {JOINED_AT: joined? - SignedDuration::from_hours(1)}}});
        machines.patch(&new, &PatchParams::default(), &Patch::Merge(earlier)).await?;
        known.push(new);
    }
    retry(async || {
        ensure!(names().await?.len() == CONTROLLERS, "an old Machine is left");
        Ok(())
    })
    .await?;
    until_complete(workload, std::time::Instant::now()).await.map(drop)
}
