//! Waits until the cluster works as it should, and prints its state after a failure.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::demo::{Demo, condition};
use e2e::k0s::K0s;
use e2e::topology;
use serde_json::Value;
use testbed::image::BUSYBOX;

use super::simulator::Instance;
use super::{InCloud, NAME};
use crate::machines::is_deleting;
use crate::support::{MACHINE, kubectl, name};

pub const CONTROLLERS: &str = "cluster.x-k8s.io/control-plane";
pub const WORKERS: &str = "!cluster.x-k8s.io/control-plane";

/// As `answer`, for what takes several replacements.
pub async fn within<T>(minutes: u64, what: &str, ask: impl AsyncFn() -> Result<T>) -> Result<T> {
    let began = Instant::now();
    loop {
        match ask().await {
            Err(_) if began.elapsed() < Duration::from_mins(minutes) => {}
            result => return result.with_context(|| format!("not within {minutes} minutes: {what}")),
        }
        tokio::time::sleep(Duration::from_secs(3)).await;
    }
}

impl InCloud<'_> {
    /// The Machines that are not being deleted, oldest first.
    pub(super) async fn machines(&self, selector: &str) -> Result<Vec<Value>> {
        let mut all = self.run.list(MACHINE, selector).await?;
        all.retain(|it| !is_deleting(it));
        all.sort_by_key(|it| it["metadata"]["creationTimestamp"].to_string());
        Ok(all)
    }

    pub(super) fn instance_of(&self, machine: &Value) -> Result<Instance> {
        let addresses = machine["status"]["addresses"].as_array().into_iter().flatten();
        let has = |it: &Instance| addresses.clone().any(|one| one["address"] == it.address.to_string());
        self.hosts
            .instances()
            .into_iter()
            .find(has)
            .with_context(|| format!("{} has no instance", name(machine)))
    }

    /// The zones in which the controllers really run, sorted.
    pub(super) async fn zones(&self) -> Result<Vec<String>> {
        let controllers = self.machines(CONTROLLERS).await?;
        let mut all =
            controllers.iter().map(|it| Ok(self.instance_of(it)?.zone)).collect::<Result<Vec<_>>>()?;
        all.sort();
        Ok(all)
    }

    /// Runs kubectl for the workload cluster.
    pub(super) async fn ask(&self, args: &[&str]) -> Result<String> {
        let file = self.run.folder(&self.run.namespace)?.join("workload.kubeconfig");
        if !file.exists() {
            let demo = Demo { name: NAME.into(), namespace: self.run.namespace.clone() };
            std::fs::rename(demo.kubeconfig(&self.run.bed.cluster)?, &file)?;
        }
        kubectl(&file, &[&["--request-timeout=10s"], args].concat()).await
    }

    pub(super) async fn items(&self, kind: &str) -> Result<Vec<Value>> {
        let list: Value = serde_json::from_str(&self.ask(&["get", kind, "-o=json"]).await?)?;
        list["items"].as_array().cloned().context("no list")
    }

    /// Waits until Machines, instances, Nodes and etcd members agree, all with this version, and a pod runs.
    pub(super) async fn until_it_works(&self, k0s: &K0s, controllers: usize, workers: usize) -> Result<()> {
        let what = format!("{controllers} controllers and {workers} workers run {}", k0s.version);
        within(20, &what, async || self.is_complete(k0s, controllers, workers).await).await?;
        self.a_pod_runs().await?;
        self.log(&what);
        Ok(())
    }

    async fn is_complete(&self, k0s: &K0s, controllers: usize, workers: usize) -> Result<()> {
        let on_machines = if self.is_hosted { 0 } else { controllers };
        let (own, others) = (self.machines(CONTROLLERS).await?, self.machines(WORKERS).await?);
        ensure!(
            (own.len(), others.len()) == (on_machines, workers),
            "{} and {} Machines",
            own.len(),
            others.len()
        );
        let mut node_names = BTreeSet::new();
        for machine in own.iter().chain(&others) {
            ensure!(condition(machine, "Ready"), "{} is not Ready", name(machine));
            self.instance_of(machine)?;
            node_names.insert(machine["status"]["nodeRef"]["name"].as_str().context("no Node")?);
        }
        let instances = self.hosts.instances().len();
        ensure!(instances == node_names.len(), "{instances} instances run");
        let (nodes, version) = (self.items("nodes").await?, topology::version(k0s));
        ensure!(
            nodes.iter().map(name).collect::<BTreeSet<_>>() == node_names,
            "the Nodes are not {node_names:?}"
        );
        for node in &nodes {
            let kubelet = &node["status"]["nodeInfo"]["kubeletVersion"];
            ensure!(*kubelet == version && condition(node, "Ready"), "Node {} with {kubelet}", name(node));
        }
        let server = self.ask(&["get", "--raw=/version"]).await?;
        ensure!(server.contains(&version), "the API server has {server}");
        if self.is_hosted {
            let control_plane = self.run.get(crate::support::HOSTED_CONTROL_PLANE, NAME).await?;
            let status = &control_plane["status"];
            let counts = ["replicas", "readyReplicas", "upToDateReplicas"].map(|it| &status[it]);
            ensure!(counts.iter().all(|it| **it == controllers), "the control plane has {counts:?} replicas");
        } else {
            let members = self.items("etcdmembers").await?;
            let members: BTreeSet<_> = members.iter().map(name).collect();
            ensure!(members == own.iter().map(name).collect(), "the etcd members are {members:?}");
            self.no_user_data_opens_the_cluster().await?;
        }
        Ok(())
    }

    /// I-49: the first controller has been replaced, and the tokens of the others are gone.
    async fn no_user_data_opens_the_cluster(&self) -> Result<()> {
        for instance in self.state().await?.instances {
            let keys =
                ["PRIVATE KEY", "pki/ca.key", "pki/sa.key", "pki/etcd/ca.key", "pki/front-proxy-ca.key"];
            let found = keys.iter().find(|it| instance.user_data.contains(**it));
            ensure!(found.is_none(), "the user data of {} has {found:?}", instance.name);
        }
        let tokens = self.ask(&["get", "secrets", "-n=kube-system", "-o=jsonpath={.items[*].data}"]).await?;
        ensure!(!tokens.contains("usage-controller-join"), "a controller's token is valid");
        Ok(())
    }

    /// Its log passes through the API server and the kubelet.
    async fn a_pod_runs(&self) -> Result<()> {
        let pod = format!("probe-{}", reconcile::clock::now().as_second());
        let spec = r#"--overrides={"spec": {"tolerations": [{"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}]}}"#;
        let create = ["run", &pod, "--restart=Never", "--image", BUSYBOX, spec, "--", "-c", "echo it runs"];
        within(5, "a pod runs and its log can be read", async || {
            let created = self.ask(&create).await;
            let log = self.ask(&["logs", &pod]).await.with_context(|| format!("after {created:?}"))?;
            ensure!(log.contains("it runs"), "its log is {log:?}");
            self.ask(&["delete", "pod", &pod, "--wait=false"]).await.map(drop)
        })
        .await
    }

    pub(super) async fn explain_failure(&self) {
        const CONDITIONS: &str = r#"-o=jsonpath={range .items[*]}{.kind} {.metadata.name}{"\n"}{range .status.conditions[?(@.message)]}  {.type}={.status} {.reason} {.message}{"\n"}{end}{end}"#;
        const LOG: &str = r"tail -n 10 /var/log/cloud-init-output.log
            journalctl -u k0scontroller -u k0sworker -o cat | grep -v ' stream=std' | tail -n 15 | cut -c1-300";
        let print = |title: &str, text: Result<String>| {
            eprintln!("--- {title}\n{}", text.unwrap_or_else(|error| format!("{error:#}")));
        };
        for instance in self.hosts.instances() {
            print(&instance.name, async { self.hosts.of(&instance)?.exec(LOG).await }.await);
        }
        let kubeconfig = self.run.kubeconfig();
        let provider = ["logs", "-n", self.cloud.namespace(), "-l=cluster.x-k8s.io/provider", "--tail=30"];
        print("the provider", kubectl(&kubeconfig, &provider).await);
        print("conditions", kubectl(&kubeconfig, &["get", "cluster-api", CONDITIONS]).await);
    }
}
