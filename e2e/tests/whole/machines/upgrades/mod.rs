//! Upgrades across real Kubernetes versions, with somebody living in the cluster.

mod endpoint;
mod holds;
mod notations;
mod template;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::demo::condition;
use e2e::k0s::K0s;
use e2e::lived_in::Belongings;
use e2e::topology::kubernetes;
use e2e::writer::Writer;
use serde_json::Value;

use super::{NAME, OnMachines};
use crate::support::{MACHINE, answer, name, workload_client};
use crate::template::pods_logs_exec_and_services_work_through_the_hosted_control_plane as application_works;

pub use endpoint::a_rollout_ends_although_the_endpoint_stays_with_a_leaving_controller;
pub use holds::Blocker;
pub use notations::every_kubelet_runs_whatever_k0s_its_host_gets;
pub use template::the_default_template_goes_through_each_minor_version;

/// The longest acceptable time without an acknowledged write with three replicas, in seconds.
const LONGEST_GAP: f64 = 10.0;

/// An application behind a Service, and the other objects of its owner.
pub(super) struct Tenant<'a> {
    cluster: &'a OnMachines<'a>,
    belongings: Belongings,
    /// The Kubernetes versions that have served, by the digest of their API's schemas.
    served: RefCell<BTreeMap<String, String>>,
}

impl<'a> Tenant<'a> {
    pub(super) async fn moves_into(cluster: &'a OnMachines<'a>) -> Result<Self> {
        let run = cluster.run;
        ensure!(run.bed.k0s.genuine(), "the stand-in has one Kubernetes for all versions; set K0S_BINARY");
        application_works(run, &cluster.demo).await?;
        let belongings = Belongings::after_moving_in(&workload_client(run, NAME).await?).await?;
        let this = Self { cluster, belongings, served: RefCell::default() };
        this.is_served_by(&run.bed.k0s).await.map(|()| this)
    }

    /// Writes during an upgrade of so many replicas to this k0s, and checks the whole cluster afterwards.
    pub(super) async fn lives_through(
        &self,
        (next, replicas): (&K0s, usize),
        upgrade: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let (cluster, run) = (self.cluster, self.cluster.run);
        let writer = Writer::with_pause(workload_client(run, NAME).await?, Duration::from_millis(500));
        upgrade.await?;
        self.all_nodes_and_machines_run(next).await?;
        let (written, gap) = writer.stop(workload_client(run, NAME).await?).await?;
        self.is_served_by(next).await?;
        let compared = self.belongings.compare(&workload_client(run, NAME).await?).await?;
        application_works(run, &cluster.demo).await?;
        cluster.log(&format!(
            "upgraded {replicas} replicas to {}; {compared} objects are the same; {written} acknowledged writes, none \
             lost; longest gap {gap:.1} s",
            next.version
        ));
        ensure!(replicas < 3 || gap <= LONGEST_GAP, "{gap:.1} s without an acknowledged write");
        Ok(())
    }

    async fn all_nodes_and_machines_run(&self, k0s: &K0s) -> Result<()> {
        answer("all Nodes and Machines are up to date", || async {
            let machines = self.cluster.run.list(MACHINE, "").await?;
            for machine in &machines {
                ensure!(condition(machine, "UpToDate"), "Machine {} is not up to date", name(machine));
            }
            let nodes = self.cluster.items("/api/v1/nodes").await?;
            ensure!(nodes.len() == machines.len(), "{} Machines have {} Nodes", machines.len(), nodes.len());
            for node in &nodes {
                let kubelet = node["status"]["nodeInfo"]["kubeletVersion"].as_str().unwrap_or_default();
                let is_current = kubelet.split('+').next() == Some(kubernetes(k0s));
                ensure!(
                    is_current && condition(node, "Ready"),
                    "Node {} runs {kubelet}, or is not Ready",
                    name(node)
                );
            }
            Ok(())
        })
        .await
    }

    /// A linker flag can give a kube-apiserver any version, but not the schemas of another minor version.
    async fn is_served_by(&self, k0s: &K0s) -> Result<()> {
        let client = workload_client(self.cluster.run, NAME).await?;
        let version = client.apiserver_version().await?.git_version;
        ensure!(version == e2e::topology::version(k0s), "the API server is {version}");
        let api: Value = client.request(http::Request::get("/openapi/v3/api/v1").body(Vec::new())?).await?;
        let same = self.served.borrow_mut().insert(k0s::digest(&api["components"]), version.clone());
        ensure!(
            same.is_none(),
            "{same:?} and {version} are one kube-apiserver; use a k0s with its own Kubernetes"
        );
        Ok(())
    }
}
