//! Clusters whose hosts get their data at their first boot: with cloud-config or Ignition, from the Docker class, and
//! behind a NAT.

mod docker;
mod edge;
mod intruders;
mod rollout;
mod speed;

use std::path::Path;

use anyhow::{Context, Result, ensure};
use e2e::demo::{Demo, WORKER_ARGS, condition};
use e2e::site::Site;
use futures::future::LocalBoxFuture;
use serde_json::{Value, json};
use testbed::Cluster;
use testbed::cluster_api::clusterctl;

use crate::machines::{Typo, remove_objects};
use crate::support::{CAPI_CLUSTER, MACHINE, TestRun, answer, kubectl, name};

/// The scenarios of the long run. Each has a namespace of its name.
pub const LONG: [&str; 2] = ["docker", "tunnel"];

/// The file that the `additionalConfig` of workers with Ignition writes.
const GREETING: &str = "/etc/greeting";

/// A cluster on the hosts of a site.
pub struct OnSite<'a> {
    run: &'a TestRun,
    site: Site,
}

pub async fn long_scenario(shared: &TestRun, name: &str) -> Result<()> {
    let run = &shared.within(name, shared.bed.k0s.clone())?;
    if name == "docker" {
        return Box::pin(docker::the_docker_class_makes_a_cluster_and_workers_join_at_their_first_boot(run))
            .await;
    }
    Box::pin(rollout::a_cluster_behind_a_nat_grows_and_moves_to_another_port_while_its_manager_is_killed(run))
        .await
}

pub async fn a_typo_is_corrected_without_ssh(run: &TestRun, cluster: &str) -> Result<()> {
    let (this, typo) = (OnSite::start(run, cluster).await?, Typo::UnknownFlag);
    this.apply_template(1, |spec| typo.prepare(spec, 1))?;
    let steps = typo.is_named_and_corrected(run, 1, async |it: &Value| this.site.host(name(it)));
    if let Err(error) = this.serve(steps).await {
        // The managers of a test bed that is kept would go on connecting to addresses that are no longer local.
        return remove_objects(run).await.and(Err(error));
    }
    this.delete().await
}

impl<'a> OnSite<'a> {
    async fn start(run: &'a TestRun, name: &str) -> Result<Self> {
        let _ = kubectl(&run.kubeconfig(), &["create", "namespace", &run.namespace]).await;
        let demo = Demo { name: name.into(), namespace: run.namespace.clone() };
        Ok(Self { run, site: Site::start(&run.bed, demo).await? })
    }

    fn name(&self) -> &str {
        &self.site.demo.name
    }

    /// Applies the shipped template with our provider for tests, after `edit` has changed the spec of the control plane.
    fn apply_template(&self, controllers: usize, edit: impl Fn(&mut Value)) -> Result<()> {
        let unused = ["SSH_PRIVATE_KEY", "POOLED_REMOTE_MACHINE_ADDRESS", "CONTROL_PLANE_ENDPOINT_HOST"];
        let mut variables = Vec::from(unused.map(|name| (name, "unused".to_owned())));
        variables.push(("CONTROL_PLANE_MACHINE_COUNT", controllers.to_string()));
        let (bed, demo) = (&self.run.bed, &self.site.demo);
        let mut objects = demo.generate(bed, "cluster-template.yaml", Path::new("/dev/null"), &variables)?;
        objects.retain(|one| name(one) == self.name());
        for one in &mut objects {
            *one = serde_json::from_str(&one.to_string().replace("\"Remote", "\"Dev"))?;
            match one["kind"].as_str() {
                Some("DevCluster") => one["spec"] = json!({}),
                Some("K0sControlPlane") => edit(&mut one["spec"]),
                _ => {}
            }
        }
        demo.apply_objects(bed, &objects)
    }

    fn log(&self, text: &str) {
        self.run.log(&format!("{}/{}: {text}", self.run.namespace, self.name()));
    }

    /// Provides hosts while these steps run.
    fn serve<'b>(&'b self, steps: impl Future<Output = Result<()>> + 'b) -> LocalBoxFuture<'b, Result<()>> {
        Box::pin(self.explain_failure(Box::pin(self.site.serve(&self.run.bed, steps))))
    }

    /// Prints what is removed afterwards.
    async fn explain_failure(&self, steps: LocalBoxFuture<'_, Result<()>>) -> Result<()> {
        const LOG: &str = "tail -n 20 /var/log/cloud-init-output.log; journalctl -o cat -n 40 -u k0s-bootstrap; \
                           journalctl -o cat -n 30 -u k0scontroller -u k0sworker | cut -c1-300; \
                           tail -n 10 /var/log/pods/kube-system_frpc*/*/*.log; true";
        let Err(error) = steps.await else { return Ok(()) };
        for host in self.site.hosts()? {
            eprintln!("--- {}\n{}", host.name(), host.exec(LOG).await.unwrap_or_default());
        }
        eprintln!("{}", self.describe(&["--show-conditions=all"]).await.unwrap_or_default());
        Err(error)
    }

    async fn describe(&self, more: &'static [&str]) -> Result<String> {
        let (state, demo) = (self.run.bed.cluster.state().to_owned(), self.site.demo.clone());
        tokio::task::spawn_blocking(move || {
            let args = ["describe", "cluster", &demo.name, "-n", &demo.namespace, "--grouping=false"];
            clusterctl(&Cluster::attach(&state)?, &[&args, more].concat())
        })
        .await?
    }

    async fn machines(&self) -> Result<Vec<Value>> {
        self.run.list(MACHINE, &format!("cluster.x-k8s.io/cluster-name={}", self.name())).await
    }

    /// Waits until there are so many Machines, each with its Node, and users see that all is well.
    async fn until_healthy(&self, count: usize) -> Result<()> {
        answer(&format!("{count} Machines have Ready Nodes"), || async {
            let machines = self.machines().await?;
            ensure!(machines.len() == count, "there are {}", machines.len());
            for machine in &machines {
                let has_node = machine["status"]["nodeRef"]["name"] == name(machine);
                ensure!(has_node && condition(machine, "Available"), "{} is not Available", name(machine));
            }
            let tree = self.describe(&[]).await?;
            // No provider reports on a DevCluster that the control plane manages.
            let is_reported = |line: &&str| !line.contains("DevCluster ") || line.contains("Ready");
            let objects: Vec<_> =
                tree.lines().filter(|line| line.contains('/')).filter(is_reported).collect();
            ensure!(objects.len() > count && objects.iter().all(|line| line.contains(" True ")), "{tree}");
            Ok(())
        })
        .await
    }

    /// Adds a Machine whose host reads Ignition that was translated from this variant and version of Butane.
    async fn add_ignition_worker(&self, variant: &str, version: &str) -> Result<String> {
        let name = format!("{}-{variant}-{}", self.name(), version.replace('.', "-"));
        let additional = format!(
            "variant: {variant}\nversion: {version}\nstorage:\n  files:\n  - path: {GREETING}\n    mode: 0640\n    \
             contents:\n      inline: hello\n"
        );
        let object = |group: &str, kind: &str, spec: Value| {
            let metadata = json!({"name": name, "namespace": self.run.namespace});
            json!({"apiVersion": format!("{group}cluster.x-k8s.io/v1beta2"), "kind": kind, "metadata": metadata, "spec": spec})
        };
        let ignition = json!({"variant": variant, "version": version, "additionalConfig": additional});
        let mut config = json!({
            "provisioner": {"type": "ignition", "ignition": ignition}, "preInstalledK0s": true, "args": WORKER_ARGS,
        });
        if variant == "flatcar" {
            // Its /usr is read-only, so k0s is expected elsewhere.
            config["preK0sCommands"] = json!(["mkdir -p /opt/bin && ln -sf /usr/local/bin/k0s /opt/bin/k0s"]);
        }
        let machine = json!({
            "clusterName": self.name(), "version": e2e::topology::version(&self.run.bed.k0s),
            "bootstrap": {"configRef": {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": "K0sWorkerConfig", "name": name}},
            "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "DevMachine", "name": name},
        });
        let objects = [
            object("bootstrap.", "K0sWorkerConfig", config),
            object("infrastructure.", "DevMachine", json!({})),
            object("", "Machine", machine),
        ];
        self.run.apply(&objects).await?;
        Ok(name)
    }

    async fn has_run_ignition(&self, worker: &str) -> Result<()> {
        let found = self.site.host(worker)?.exec(&format!("stat -c %a {GREETING}; cat {GREETING}")).await?;
        ensure!(found == "640\nhello", "mode and content of the file of additionalConfig are {found:?}");
        Ok(())
    }

    /// Nobody has ever logged in to the worker, and after a reboot its kubelet is Ready without another installation.
    async fn survives_a_reboot(&self, worker: &str, kubeconfig: &Path) -> Result<()> {
        const INSTALLED: &str =
            "stat -c '%y %i' /etc/systemd/system/k0sworker.service /var/lib/k0smotron/bootstrap.done";
        let host = self.site.host(worker)?;
        let logins = host.exec("journalctl -u ssh -o cat | grep -c Accepted; true").await?;
        ensure!(logins.trim() == "0", "somebody has logged in to {worker}");
        let before = host.exec(INSTALLED).await?;
        host.power_off().await?;
        let stopped = reconcile::clock::now();
        host.start_again().await?;
        answer(&format!("{worker} is Ready after a reboot"), || async {
            let path = r#"jsonpath={.status.conditions[?(@.type=="Ready")]}"#;
            let ready: Value =
                serde_json::from_str(&kubectl(kubeconfig, &["get", "node", worker, "-o", path]).await?)?;
            let reported: jiff::Timestamp =
                ready["lastHeartbeatTime"].as_str().context("no heartbeat")?.parse()?;
            ensure!(ready["status"] == "True" && reported > stopped, "{ready}");
            Ok(())
        })
        .await?;
        host.exec("timeout 120 systemctl is-system-running --wait; true").await?;
        ensure!(host.exec(INSTALLED).await? == before, "{worker} has installed k0s again");
        self.log(&format!(
            "{worker} has joined without a login, and is Ready after a reboot that installed nothing"
        ));
        Ok(())
    }

    async fn delete(self) -> Result<()> {
        self.serve(self.run.delete(CAPI_CLUSTER, self.name())).await?;
        ensure!(self.site.hosts()?.is_empty(), "hosts are left");
        let is_left = async |expected: &[String]| {
            let label = format!("cluster.x-k8s.io/cluster-name={}", self.name());
            let list = ["get", "secrets,services,deployments", "-o", "name", "-l", &label];
            let left = kubectl(&self.run.kubeconfig(), &list).await?;
            ensure!(left.lines().eq(expected), "{left}");
            Ok(())
        };
        // The PVCs of a hosted control plane stay, and own a copy of its CAs (H-9).
        let label = "app=k0smotron";
        let claims =
            self.run.list(("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims"), label).await?;
        let copies: Vec<_> = claims
            .iter()
            .filter_map(|it| Some(format!("secret/{}-cas", name(it).strip_suffix("-0")?)))
            .collect();
        answer("only the CAs of kept data are left", || is_left(&copies)).await?;
        kubectl(&self.run.kubeconfig(), &["delete", "pvc", "-l", label]).await?;
        answer("nothing is left of the cluster", || is_left(&[])).await?;
        self.log("the cluster is deleted, with its hosts");
        Ok(())
    }
}
