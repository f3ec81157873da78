//! The ClusterClass for the Docker provider, with the provider of the test bed in its place.
//!
//! Scenario `docker`: that class, and Ignition.

use anyhow::{Context, Result, ensure};
use e2e::topology;
use testbed::tools::{self, Tool};

use super::{OnSite, name};
use crate::support::{CAPI_CLUSTER, TestRun, answer, kubectl};

pub async fn the_docker_class_makes_a_cluster_and_workers_join_at_their_first_boot(
    run: &TestRun,
) -> Result<()> {
    // Its first build takes longer than a Machine may.
    tokio::task::spawn_blocking(|| tools::path(Tool::Ignition)).await??;
    let this = OnSite::start(run, "laptop").await?;
    let demo = &this.site.demo;
    let objects = topology::generate(&run.bed, demo, "docker", &[("WORKER_MACHINE_COUNT", "1".into())])?;
    demo.apply_objects(&run.bed, &objects)?;
    this.serve(async {
        run.until_true(CAPI_CLUSTER, this.name(), "Available").await?;
        this.until_healthy(1).await?;
        this.log("the Docker class has made a cluster");
        let (machines, kubeconfig) = (this.machines().await?, demo.kubeconfig(&run.bed.cluster)?);
        let worker = name(machines.first().context("no worker")?);
        this.site.host(worker)?.wait_for_cloud_init().await?;
        this.survives_a_reboot(worker, &kubeconfig).await?;
        // The class lets Kubernetes choose the port that the konnectivity agents dial.
        let kubelet = ["get", "--raw", &format!("/api/v1/nodes/{worker}/proxy/healthz")];
        answer("the API server reaches the kubelet", || kubectl(&kubeconfig, &kubelet)).await?;

        let mut workers = Vec::new();
        for (variant, version, specification) in [("flatcar", "1.1.0", "3.4.0"), ("fcos", "1.6.0", "3.5.0")] {
            workers.push((this.add_ignition_worker(variant, version).await?, specification));
        }
        this.until_healthy(3).await?;
        for (worker, specification) in workers {
            let data = this.secret(&worker, "value").await?;
            ensure!(
                data.contains(&format!(r#""version":"{specification}""#)),
                "{worker} got another version"
            );
            this.has_run_ignition(&worker).await?;
            this.survives_a_reboot(&worker, &kubeconfig).await?;
        }
        Ok(())
    })
    .await?;
    this.delete().await
}
