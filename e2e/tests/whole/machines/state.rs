//! Reads the state of the cluster, waits for it, and prints it after a failure.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::demo::condition;
use serde_json::Value;
use testbed::machine::Machine;

use super::{NAME, OnMachines, members};
use crate::support::{
    CONTROL_PLANE, CONTROLLER_CONFIG, MACHINE, POOLED, PlugIn, REMOTE_MACHINE, TestRun, answer, kubectl,
    name, workload_client,
};

pub const JOINED_AT: &str = "k0smotron.io/joined-at";
pub const MEMBERS: &str = "/apis/etcd.k0sproject.io/v1beta1/etcdmembers";
pub const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
pub const CONTROL_NODES: &str = "/apis/autopilot.k0sproject.io/v1beta2/controlnodes";
const CONTROLLER_NODES: &str = "/api/v1/nodes?labelSelector=node.k0sproject.io/role=control-plane";

pub fn is_deleting(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

fn names(objects: &[Value]) -> BTreeSet<&str> {
    objects.iter().map(name).collect()
}

/// Whether the controllers of a control plane run etcd, and whether they have leases.
fn etcd_and_leases(control_plane: &Value) -> (bool, bool) {
    let spec = &control_plane["spec"]["k0sConfigSpec"];
    let single = spec["args"].as_array().is_some_and(|args| args.iter().any(|arg| arg == "--single"));
    let storage = &spec["k0s"]["spec"]["storage"];
    let sqlite = storage["type"] == "kine" && storage["kine"].is_null();
    (!single && storage["type"].is_null() && storage["etcd"]["externalCluster"].is_null(), !single && !sqlite)
}

/// The Machines of the controllers, oldest first.
pub async fn controllers(run: &TestRun) -> Result<Vec<Value>> {
    let mut all = run.list(MACHINE, &format!("cluster.x-k8s.io/control-plane-name={NAME}")).await?;
    all.sort_by_key(|machine| machine["metadata"]["creationTimestamp"].to_string());
    Ok(all)
}

/// The control plane and its Machines, if it has this many, and all are Ready and up to date.
pub async fn ready_controllers(run: &TestRun, count: usize) -> Result<(Value, Vec<Value>)> {
    let control_plane = run.get(CONTROL_PLANE, NAME).await?;
    let status = &control_plane["status"];
    ensure!(
        status["observedGeneration"] == control_plane["metadata"]["generation"],
        "the status is outdated"
    );
    for counter in ["replicas", "readyReplicas", "availableReplicas", "upToDateReplicas"] {
        ensure!(status[counter] == count, "{counter} is {}", status[counter]);
    }
    let machines = controllers(run).await?;
    let desired = names(&machines);
    ensure!(desired.len() == count && !machines.iter().any(is_deleting), "the Machines are {desired:?}");
    Ok((control_plane, machines))
}

impl OnMachines<'_> {
    pub(super) async fn controllers(&self) -> Result<Vec<Value>> {
        controllers(self.run).await
    }

    pub(super) async fn workers(&self) -> Result<Vec<Value>> {
        self.run
            .list(MACHINE, &format!("cluster.x-k8s.io/cluster-name={NAME},cluster.x-k8s.io/deployment-name"))
            .await
    }

    /// How many Machines the manager has created in this scenario, including any that are gone again.
    pub(super) fn created_machines(&self) -> Result<usize> {
        let mut all = self.run.bed.cluster.audit_since(self.audit_start)?;
        all.retain(|one| one.namespace == self.run.namespace && one.name.starts_with(NAME));
        Ok(all.iter().filter(|one| one.resource == "machines" && one.code == 201).count())
    }

    pub(super) async fn host_of(&self, machine: &Value) -> Result<&Machine> {
        let remote = machine["spec"]["infrastructureRef"]["name"].as_str().context("no infrastructure")?;
        let remote = self.run.get(REMOTE_MACHINE, remote).await?;
        let found =
            self.pool.hosts.iter().find(|host| remote["spec"]["address"] == host.address().to_string());
        found.with_context(|| format!("{} has no host of the pool", name(machine)))
    }

    pub(super) async fn pooled(&self, host: &Machine) -> Result<Value> {
        let mut all = self.run.list(POOLED, "").await?.into_iter();
        all.find(|one| one["spec"]["machine"]["address"] == host.address().to_string())
            .context("not in the pool")
    }

    /// Lists objects of the workload cluster. A request may reach a controller that is leaving, so it is repeated.
    pub(super) async fn items(&self, path: &str) -> Result<Vec<Value>> {
        answer(path, || async {
            let client = workload_client(self.run, NAME).await?;
            let request = client.request::<Value>(http::Request::get(path).body(Vec::new())?);
            let list = tokio::time::timeout(Duration::from_secs(10), request).await??;
            list["items"].as_array().cloned().context("no list")
        })
        .await
    }

    /// Waits until there are this many Ready controllers, and nothing is left of others.
    pub(super) async fn until_controllers(&self, count: usize) -> Result<()> {
        answer(&format!("{count} controllers are Ready"), || self.has_controllers(count)).await
    }

    pub(super) async fn has_controllers(&self, count: usize) -> Result<()> {
        let (control_plane, machines) = ready_controllers(self.run, count).await?;
        let desired = names(&machines);
        let own = format!("cluster.x-k8s.io/control-plane-name={NAME}");
        for kind in [REMOTE_MACHINE, CONTROLLER_CONFIG] {
            let found = self.run.list(kind, &own).await?;
            ensure!(
                names(&found) == desired,
                "the {}s are {:?} instead of {desired:?}",
                kind.2,
                names(&found)
            );
        }
        let kubelets = control_plane["status"]["externalManagedControlPlane"] == false;
        let (has_etcd, has_leases) = etcd_and_leases(&control_plane);
        let paths = [has_etcd.then_some(MEMBERS), Some(CONTROL_NODES), kubelets.then_some(CONTROLLER_NODES)];
        for path in paths.into_iter().flatten() {
            let found = self.items(path).await?;
            ensure!(names(&found) == desired, "{path} lists {:?} instead of {desired:?}", names(&found));
        }
        let leases = self.items(LEASES).await?;
        let leases: BTreeSet<_> =
            leases.iter().filter_map(|one| name(one).strip_prefix("k0s-ctrl-")).collect();
        ensure!(leases.len() == count || !has_leases, "there are leases of {leases:?} for {desired:?}");
        // The objects only describe etcd, so each member is asked, too.
        for machine in machines.iter().filter(|_| has_etcd) {
            let listed = self.host_of(machine).await?.exec("timeout 20 k0s etcd member-list").await?;
            let listed: Value = serde_json::from_str(&listed)?;
            let members = listed["members"].as_object().context("no members")?;
            let members: BTreeSet<_> = members.keys().map(String::as_str).collect();
            ensure!(members == desired, "etcd has the members {members:?} instead of {desired:?}");
        }
        ensure!(
            !has_etcd || condition(&control_plane, "EtcdClusterHealthy"),
            "EtcdClusterHealthy is not True"
        );
        Ok(())
    }

    /// Waits until the only worker is Ready, and returns its Machine.
    pub(super) async fn until_worker(&self) -> Result<Value> {
        answer("the worker is Ready", || async {
            let mut all = self.workers().await?;
            ensure!(all.len() == 1 && condition(&all[0], "Ready"), "the workers are {:?}", names(&all));
            Ok(all.remove(0))
        })
        .await
    }

    /// Prints conditions and logs if these steps fail, because objects and hosts are removed afterwards.
    pub async fn explain_failure(&self, steps: impl Future<Output = Result<()>>) -> Result<()> {
        const CONDITIONS: &str = r#"jsonpath={range .items[*]}{.kind} {.metadata.name}{"\n"}{range .status.conditions[*]}  {.type}={.status} {.reason} {.message}{"\n"}{end}{end}"#;
        // The components write much more than k0s itself, so only their last lines are shown.
        const LOG: &str = r"log() { journalctl -u k0scontroller -u k0sworker -o cat; }
            { log | grep -vE '^([IWE][0-9]{4} |[{[:space:]])| stream=std' | tail -n 40; echo ...; log | tail -n 20; } | cut -c1-300";
        let Err(error) = steps.await else { return Ok(()) };
        let print = |title: &str, text: Result<String>| {
            eprintln!("--- {title}\n{}", text.unwrap_or_else(|error| format!("{error:#}")));
        };
        for host in &self.pool.hosts {
            print(&format!("k0s on {}", host.address()), host.exec(LOG).await);
            print(&format!("etcd's members on {}", host.address()), members::listed_on(host).await);
            if let Ok(journal) =
                host.exec("journalctl -o short-iso; cat /var/log/k0smotron-bootstrap.log; true").await
            {
                let file = self.run.folder(&self.run.namespace)?.join(format!("{}.log", host.address()));
                std::fs::write(&file, journal)?;
                eprintln!("--- the whole journal is in {}", file.display());
            }
        }
        let kubeconfig = self.run.kubeconfig();
        for mode in ["bootstrap", "infrastructure", "control-plane"] {
            let manager = format!("deployment/k0smotron-controller-manager-{mode}");
            print(
                &manager,
                kubectl(&kubeconfig, &["logs", "-n", e2e::bed::NAMESPACE, &manager, "--tail=30"]).await,
            );
        }
        let kinds = "pooledremotemachine,k0scontrollerconfig,remotemachine,machine,k0scontrolplane,k0smotroncontrolplane,clusters.cluster.x-k8s.io";
        print("conditions", kubectl(&kubeconfig, &["get", kinds, "-o", CONDITIONS]).await);
        let events = [
            "get",
            "events",
            "--sort-by=.metadata.creationTimestamp",
            "--field-selector=reportingComponent=k0smotron",
        ];
        print("events", kubectl(&kubeconfig, &events).await);
        print("describe", PlugIn::of_administrator(self.run).output(&["describe", NAME]).await);
        // The managers of a test bed that is kept would go on connecting to addresses that are no longer local.
        if let Err(error) = super::deletion::remove_objects(self.run).await {
            eprintln!("{error:#}");
        }
        Err(error)
    }
}
