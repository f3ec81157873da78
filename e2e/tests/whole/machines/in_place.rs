//! Workers of a pool without a free host are updated in place, by the runtime extension.
//!
//! Scenario `in-place`.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use e2e::demo::Demo;
use e2e::k0s::K0s;
use e2e::pool::{JOIN_PORT, Pool};
use e2e::topology;
use futures::TryStreamExt;
use k8s_openapi::api::core::v1::Node;
use kube::api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, PostParams};
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, Client, ResourceExt};
use serde_json::{Value, json};
use testbed::tools::architecture;

use super::downloads::{Downloads, INSTALL_DIR, variable_for};
use crate::support::{
    CAPI_CLUSTER, Extension, MACHINE, POOLED, REMOTE_MACHINE, SECRET, TestRun, answer, condition, eventually,
    kubectl, name, workload_client,
};

const NAME: &str = "kept";
const WORKERS: usize = 3;
/// A file in the directory of k0s, which the clean-up of a host removes.
const FILE: &str = "/var/lib/k0s/kept";

struct InPlace<'a> {
    run: &'a TestRun,
    pool: Pool,
    downloads: Downloads,
    workload: Client,
}

/// `run` has the older k0s.
pub async fn workers_of_a_full_pool_are_updated_in_place(run: &TestRun, next: &K0s) -> Result<()> {
    let (first, last) = (&run.bed.k0s, e2e::machines::next_version(next)?);
    ensure!(topology::version(first) != topology::version(next), "this scenario needs K0S_BINARY_PREVIOUS");
    e2e::images::import_k0s(&run.bed.cluster, first)?;
    let pool = Pool::start(&run.bed, &run.namespace, WORKERS, JOIN_PORT).await?;
    let downloads = Downloads::of(run, &pool, &[first, next, &last]).await?;
    let demo = Demo { name: NAME.into(), namespace: run.namespace.clone() };
    let mut objects = pool.cluster_of_class(&run.bed, &demo, "hcp-topology", 1, WORKERS)?;
    topology::set_variable(topology::cluster(&mut objects)?, "k0s", downloads.variable());
    for k0s in [first, next] {
        pool.import_images(k0s).await?;
    }
    demo.apply_objects(&run.bed, &objects)?;
    let extension = Extension::install(run).await?;
    let workload = answer("there is a kubeconfig", || workload_client(run, NAME)).await?;
    let this = InPlace { run, pool, downloads, workload };
    this.until_settled(first).await?;
    this.log(&format!("{WORKERS} workers run {}, and no host is free", first.describe()));
    this.calls_that_ask_for_nothing_change_nothing(&extension).await?;

    let before = this.identities().await?;
    for host in &this.pool.hosts {
        host.write_file(FILE, host.name()).await?;
    }
    let most_away = Cell::new(0);
    let took = tokio::select! {
        took = Box::pin(this.is_upgraded_after_a_wrong_url(next)) => took?,
        result = this.count_nodes_that_are_away(&most_away) => return result,
    };
    ensure!(most_away.get() == 1, "{} Nodes were away at a time", most_away.get());
    let after = this.identities().await?;
    ensure!(after == before, "objects were replaced or changed: {before:#?} became {after:#?}");
    for host in &this.pool.hosts {
        ensure!(host.read_file(FILE).await? == host.name(), "{} has lost its data", host.name());
        let version = host.exec(&format!("{INSTALL_DIR}/k0s version")).await?;
        ensure!(version.trim() == next.version, "{} has k0s {version}", host.name());
    }
    ensure!(this.plans().get_opt(k0s::PLAN_NAME).await?.is_none(), "a Plan is left");
    this.log(&format!("the same Machines run {}, after {took:.0?}, one at a time", next.version));

    let by_hand = this.is_updated_by_hand(&last).await?;
    let ratio = took.as_secs_f64() / by_hand.as_secs_f64();
    this.log(&format!(
        "the same Plans by hand took {by_hand:.0?}; we took {ratio:.2} times as long (target: 1.3)"
    ));
    run.delete(CAPI_CLUSTER, NAME).await?;
    extension.remove().await
}

fn is_away(node: &Node) -> bool {
    let conditions = node.status.iter().flat_map(|status| status.conditions.iter().flatten());
    node.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true))
        || !conditions.into_iter().any(|it| it.type_ == "Ready" && it.status == "True")
}

impl InPlace<'_> {
    fn log(&self, text: &str) {
        self.run.log(&format!("{}/{NAME}: {text}", self.run.namespace));
    }

    fn plans(&self) -> Api<DynamicObject> {
        let kind = GroupVersionKind::gvk("autopilot.k0sproject.io", "v1beta2", "Plan");
        Api::all_with(self.workload.clone(), &ApiResource::from_gvk(&kind))
    }

    async fn until_settled(&self, k0s: &K0s) -> Result<()> {
        let version = topology::version(k0s);
        answer("all workers are available and up to date", || async {
            let machines = self.run.list(MACHINE, "").await?;
            ensure!(machines.len() == WORKERS, "there are {} Machines", machines.len());
            for machine in &machines {
                for type_ in ["Available", "UpToDate"] {
                    let found = condition(machine, type_);
                    ensure!(
                        found.is_some_and(|it| it.0 == "True"),
                        "{}: {type_} is {found:?}",
                        name(machine)
                    );
                }
                let kubelet = &machine["status"]["nodeInfo"]["kubeletVersion"];
                ensure!(*kubelet == version, "{} has the kubelet {kubelet}", name(machine));
            }
            Ok(())
        })
        .await
    }

    /// What would be different after a replacement, new bootstrap data or a second bootstrap.
    async fn identities(&self) -> Result<BTreeMap<String, Value>> {
        let mut all = BTreeMap::new();
        for machine in self.run.list(MACHINE, "").await? {
            let data = self
                .run
                .get(SECRET, machine["spec"]["bootstrap"]["dataSecretName"].as_str().unwrap())
                .await?;
            let remote = self
                .run
                .get(REMOTE_MACHINE, machine["spec"]["infrastructureRef"]["name"].as_str().unwrap())
                .await?;
            let config = format!(
                "k0sworkerconfig/{}",
                machine["spec"]["bootstrap"]["configRef"]["name"].as_str().unwrap()
            );
            let conditions =
                "jsonpath={range .status.conditions[*]}{.type}={.status}@{.lastTransitionTime} {end}";
            let conditions = kubectl(&self.run.kubeconfig(), &["get", &config, "-o", conditions]).await?;
            let identity = json!({
                "uid": machine["metadata"]["uid"], "data": k0s::digest(&data["data"]), "config": conditions,
                "host": remote["spec"], "provisioned": remote["status"]["initialization"],
            });
            all.insert(name(&machine).to_owned(), identity);
        }
        for host in self.run.list(POOLED, "").await? {
            ensure!(host["status"]["reserved"] == true, "{} is free", name(&host));
        }
        for host in &self.pool.hosts {
            let sentinel = host.exec("stat -c %y /run/cluster-api/bootstrap-success.complete").await?;
            all.insert(host.name().to_owned(), sentinel.into());
        }
        Ok(all)
    }

    async fn calls_that_ask_for_nothing_change_nothing(&self, extension: &Extension<'_>) -> Result<()> {
        let machine = self.run.list(MACHINE, "").await?.pop().context("there is no Machine")?;
        let config = format!(
            "k0sworkerconfig/{}",
            machine["spec"]["bootstrap"]["configRef"]["name"].as_str().unwrap()
        );
        let config: Value =
            serde_json::from_str(&kubectl(&self.run.kubeconfig(), &["get", &config, "-o", "json"]).await?)?;
        let request = json!({"desired": {"machine": machine, "bootstrapConfig": config}});
        let refused = extension.call("updatemachine/update-machine", &request).await?;
        ensure!(refused["status"] == "Failure", "a Machine that does not wait got {refused}");
        ensure!(self.plans().get_opt(k0s::PLAN_NAME).await?.is_none(), "a refused call has made a Plan");

        let of_kubeadm = |version: &str| {
            let named = json!({"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": "KubeadmConfigTemplate", "name": "t"});
            json!({
                "machineSet": {"spec": {"template": {"spec": {"version": version, "bootstrap": {"configRef": named}}}}},
                "bootstrapConfigTemplate": {"spec": {"template": {"spec": {}}}},
            })
        };
        let request = json!({"current": of_kubeadm("v1.35.7"), "desired": of_kubeadm("v1.36.3")});
        let empty = extension.call("canupdatemachineset/can-update-machineset", &request).await?;
        ensure!(empty["status"] == "Success" && !empty.to_string().contains("Patch"), "kubeadm got {empty}");
        self.log("a Machine that does not wait is refused, and a MachineSet of kubeadm gets an empty answer");
        Ok(())
    }

    async fn edit(&self, k0s: &K0s, server: &str) -> Result<()> {
        let mut cluster = self.run.get(CAPI_CLUSTER, NAME).await?;
        topology::set_variable(&mut cluster, "k0s", variable_for(server));
        let changes =
            json!({"version": topology::version(k0s), "variables": cluster["spec"]["topology"]["variables"]});
        self.run.patch(CAPI_CLUSTER, NAME, json!({"spec": {"topology": changes}})).await
    }

    /// Returns the time from the correction until all workers are available.
    async fn is_upgraded_after_a_wrong_url(&self, next: &K0s) -> Result<Duration> {
        let wrong = format!("{}/wrong", self.downloads.server);
        self.edit(next, &wrong).await?;
        let named = format!("cannot download {wrong}/k0s-{}-{}", next.version, architecture());
        let message = answer("a Machine names the wrong URL", || async {
            let machines = self.run.list(MACHINE, "").await?;
            let all: Vec<_> = machines.iter().filter_map(|it| Some(condition(it, "Updating")?.2)).collect();
            let found = all.iter().find(|message| message.contains(&named));
            found.map(ToString::to_string).with_context(|| format!("their messages are {all:?}"))
        });
        self.log(&message.await?);
        // Until then the control plane and the pods of k0s are busy with their own upgrade.
        self.run.until_true(CAPI_CLUSTER, NAME, "ControlPlaneAvailable").await?;
        let began = Instant::now();
        self.edit(next, &self.downloads.server).await?;
        self.until_settled(next).await?;
        let took = began.elapsed();
        for type_ in ["TopologyReconciled", "WorkerMachinesUpToDate", "Available"] {
            self.run.until_true(CAPI_CLUSTER, NAME, type_).await?;
        }
        Ok(took)
    }

    /// Sees every change of a Node, and ends only with an error.
    async fn count_nodes_that_are_away(&self, most: &Cell<usize>) -> Result<()> {
        let nodes = watcher(Api::<Node>::all(self.workload.clone()), reconcile::watch_config());
        let (mut nodes, mut away) = (Box::pin(nodes.touched_objects()), BTreeMap::new());
        loop {
            match nodes.try_next().await {
                Ok(Some(node)) => drop(away.insert(node.name_any(), is_away(&node))),
                Ok(None) => bail!("the watch of the Nodes has ended"),
                // The control plane restarts.
                Err(_) => tokio::time::sleep(Duration::from_secs(1)).await,
            }
            most.set(most.get().max(away.values().filter(|is| **is).count()));
        }
    }

    /// One Plan for each Node, each as soon as the former has completed and its Node is back.
    async fn is_updated_by_hand(&self, k0s: &K0s) -> Result<Duration> {
        let url = format!("{}/k0s-{}-{}", self.downloads.server, k0s.version, architecture());
        let binaries = k0s::binaries(Some(&url), &k0s::Checksums::new(), &k0s.version.parse()?)?;
        let update = k0s::Update { version: k0s.version.clone(), binaries };
        let (plans, nodes, began) = (self.plans(), Api::<Node>::all(self.workload.clone()), Instant::now());
        for machine in self.run.list(MACHINE, "").await? {
            let plan = update.plan_for_workers(&[name(&machine).to_owned()], 0, reconcile::clock::now());
            plans.create(&PostParams::default(), &serde_json::from_value(plan)?).await?;
            eventually("the Plan has completed", || async {
                let is_completed = plans.get(k0s::PLAN_NAME).await?.data["status"]["state"] == "Completed";
                Ok(is_completed && !is_away(&nodes.get(name(&machine)).await?))
            })
            .await?;
            plans.delete(k0s::PLAN_NAME, &DeleteParams::default()).await?;
        }
        Ok(began.elapsed())
    }
}
