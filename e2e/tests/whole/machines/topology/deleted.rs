//! The classes `k0s-remote` and `k0smotron-remote`, which users have applied from adbdf4fc.
//!
//! Scenarios `k0s-remote`, `k0smotron-remote`: a cluster of that class, which comes from the git history, is upgraded
//! and moved to the successor.

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use e2e::topology::{ON_MACHINES, set_variable};
use serde_json::{Value, json};

use crate::machines::downloads::Downloads;
use crate::machines::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, HOSTED_CONTROL_PLANE, POD, TestRun, eventually, name};

/// `run` has the first of the two versions.
pub async fn a_cluster_of_a_deleted_class_is_upgraded_and_moved(
    run: &TestRun,
    class: &str,
    versions: &[K0s],
) -> Result<()> {
    let (next, programs) = (&versions[1], Vec::from_iter(versions));
    let flavor = if class == "k0s-remote" { ON_MACHINES } else { "hcp-topology" };
    for k0s in versions {
        e2e::images::import_k0s(&run.bed.cluster, k0s)?;
    }
    let pool = OnMachines::pool_with_images(run, 1 + usize::from(flavor == ON_MACHINES), &programs).await?;
    let downloads = Downloads::of(run, &pool, &programs).await?;
    OnMachines::demo(run).apply_objects(&run.bed, &stored_class(class, &run.namespace)?)?;
    let this = OnMachines::of_class(run, pool, flavor, 1, |cluster| {
        set_variable(cluster, "k0s", downloads.variable());
        cluster["spec"]["topology"]["version"] = json!(run.version());
        cluster["spec"]["topology"]["classRef"]["name"] = json!(class);
    })?;
    let steps = async {
        this.until_available(1).await?;
        let control_plane_runs_it = async || {
            let kind = if flavor == ON_MACHINES { CONTROL_PLANE } else { HOSTED_CONTROL_PLANE };
            let runs = run.get(kind, NAME).await?["status"]["version"].take();
            ensure!(runs == *next.version, "the control plane runs {runs}");
            Ok(())
        };
        Box::pin(this.is_upgraded(&next.version, control_plane_runs_it)).await?;

        let (worker, before) = (this.workers().await?.swap_remove(0), this.control_plane_uids().await?);
        this.edit_topology(json!({"classRef": {"name": format!("{class}-2")}})).await?;
        eventually("the worker is replaced", || async {
            Ok(this.workers().await?.iter().all(|it| name(it) != name(&worker)))
        })
        .await?;
        this.until_available(1).await?;
        let after = this.control_plane_uids().await?;
        ensure!(!before.is_empty() && after == before, "the control plane had {before:?}, and has {after:?}");
        this.log("the move to the successor has replaced only the worker");
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

fn stored_class(class: &str, namespace: &str) -> Result<Vec<Value>> {
    let (root, file) = (e2e::repo::root(), format!("adbdf4fc:templates/clusterclass-{class}.yaml"));
    let mut objects =
        testbed::yaml::objects(&testbed::run::run("git", &["-C", &root.to_string_lossy(), "show", &file])?)?;
    for object in &mut objects {
        object["metadata"]["namespace"] = json!(namespace);
    }
    Ok(objects)
}

impl OnMachines<'_> {
    /// The UIDs of the controllers' Machines, or of the pods of a hosted control plane.
    async fn control_plane_uids(&self) -> Result<Vec<Value>> {
        let all = [self.controllers().await?, self.run.list(POD, &format!("cluster={NAME}")).await?].concat();
        Ok(all.into_iter().map(|mut it| it["metadata"]["uid"].take()).collect())
    }
}
