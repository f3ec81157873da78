//! Controllers in containers.

use std::time::Duration;

use anyhow::{Result, ensure};
use api::defaults::K0S_VERSION;
use e2e::demo::{Demo, adapt_to_test_bed};
use e2e::docker::NODE_IMAGE;
use e2e::writer::Writer;
use serde_json::{Value, json};
use testbed::cluster_api::clusterctl_with_variables;
use testbed::yaml;

use super::{OnDocker, a_pod_reaches_the_api, replicas, spec_of};
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, MACHINE, answer, eventually, kubectl, workload_client};

/// k0s removes a dead etcd member only after this time.
const DEAD_MEMBER_STAYS: Duration = Duration::from_mins(5);

impl OnDocker<'_> {
    pub async fn controllers_without_a_version_scale_and_heal(&self) -> Result<()> {
        self.apply(&self.lab()?)?;
        let containers = self.until_controllers(3).await?;
        ensure!(self.run.get(CONTROL_PLANE, self.name).await?["spec"]["version"] == K0S_VERSION);
        for container in &containers {
            ensure!(self.k0s_version(container).await? == K0S_VERSION);
        }
        let writer = Writer::start(workload_client(self.run, self.name).await?);
        for count in [5, 3] {
            self.run.patch(CONTROL_PLANE, self.name, replicas(count)).await?;
            self.until_controllers(count).await?;
        }
        // The provider reports a removed container like a stopped one, so replacing it takes the user's consent.
        let consent = json!({"spec": {"remediation": {"lostNodeTimeoutSeconds": 30}}});
        self.run.patch(CONTROL_PLANE, self.name, consent).await?;
        let removed = self.containers().await?.remove(0);
        self.engine.docker(&["rm", "--force", "--volumes", &removed]).await?;
        tokio::time::sleep(DEAD_MEMBER_STAYS).await;
        self.run.until_deleted(MACHINE, &removed).await?;
        self.until_controllers(3).await?;
        let (stored, gap) = writer.stop(workload_client(self.run, self.name).await?).await?;
        self.log(&format!(
            "a removed container is replaced; {stored} writes, none lost, longest gap {gap:.1} s"
        ));
        Ok(())
    }

    pub async fn controllers_run_pods_and_answer_through_both_tunnels(&self) -> Result<()> {
        let bed = &self.run.bed;
        bed.cluster.import(&e2e::images::tunnel_server()?)?;
        let mut objects = self.lab()?;
        let spec = &mut spec_of(&mut objects, "K0sControlPlane")["k0sConfigSpec"];
        spec["args"] = json!(["--enable-worker", "--no-taints"]);
        spec["tunneling"] = json!({"enabled": true});
        // Without `anonymous-auth`, the load balancer depends on the health paths that we open.
        spec["k0s"]["spec"] = json!({});
        objects.iter_mut().try_for_each(|object| adapt_to_test_bed(object, &bed.k0s))?;
        self.downloads.instead_of_installed(&mut spec_of(&mut objects, "K0sControlPlane")["k0sConfigSpec"]);
        self.apply(&objects)?;
        let containers = self.until_controllers(3).await?;
        for (path, expected) in [("healthz", "200"), ("readyz", "200"), ("version", "401"), ("api", "401")] {
            let url = format!("https://localhost:6443/{path}");
            let curl = ["exec", &containers[0], "curl", "-sko/dev/null", "-w%{http_code}", &url];
            let code = self.engine.docker(&curl).await?;
            ensure!(code == expected, "an anonymous request for /{path} gets {code}");
        }
        a_pod_reaches_the_api(&self.kubeconfig()?).await?;
        for (mode, secret) in [("tunnel", "tunneled"), ("proxy", "proxied")] {
            let patch = json!({"spec": {"k0sConfigSpec": {"tunneling": {"mode": mode}}}});
            self.run.patch(CONTROL_PLANE, self.name, patch).await?;
            let user = Demo { name: format!("{}-{secret}", self.name), ..self.demo() };
            let get = ["get", "nodes", "-o", "name", "--request-timeout=5s"];
            let nodes =
                answer(mode, || async { kubectl(&user.kubeconfig(&bed.cluster)?, &get).await }).await?;
            ensure!(nodes.lines().count() == 3, "kubectl lists {nodes}");
        }
        self.log("a pod runs on a controller, and both tunnelling kubeconfigs work");
        Ok(())
    }

    pub async fn the_template_serves_kubectl_and_pods_on_port_443(&self) -> Result<()> {
        let bed = &self.run.bed;
        let args =
            ["generate", "cluster", self.name, "--flavor=docker-machines", "--infrastructure=k0smotron"];
        let variables = [
            ("KUBERNETES_VERSION", e2e::topology::kubernetes(&bed.k0s).into()),
            ("WORKER_MACHINE_COUNT", "1".into()),
            ("CONTROL_PLANE_ENDPOINT_PORT", "443".into()),
            ("NODE_IMAGE", NODE_IMAGE.into()),
        ];
        let mut objects = yaml::objects(&clusterctl_with_variables(&bed.cluster, &args, &variables)?)?;
        objects.iter_mut().try_for_each(|object| adapt_to_test_bed(object, &bed.k0s))?;
        self.apply(&objects)?;
        self.run.until_true(CAPI_CLUSTER, self.name, "WorkerMachinesReady").await?;
        self.run.until_true(CAPI_CLUSTER, self.name, "Available").await?;
        let kubeconfig = self.kubeconfig()?;
        ensure!(std::fs::read_to_string(&kubeconfig)?.contains(":443"), "the kubeconfig has another port");
        a_pod_reaches_the_api(&kubeconfig).await?;
        let log = answer("konnectivity works", || kubectl(&kubeconfig, &["logs", "probe"])).await?;
        ensure!(log.contains("400 Bad Request"), "the pod's log is {log:?}");
        self.log("port 443 serves kubectl and pods");
        Ok(())
    }

    /// `lab.yaml` with nothing added but the node image and the source of k0s.
    fn lab(&self) -> Result<Vec<Value>> {
        let text = include_str!("lab.yaml").replace("name: lab", &format!("name: {}", self.name));
        let mut objects = yaml::objects(&text)?;
        spec_of(&mut objects, "DockerMachineTemplate")["template"]["spec"]["customImage"] = json!(NODE_IMAGE);
        self.downloads.instead_of_installed(&mut spec_of(&mut objects, "K0sControlPlane")["k0sConfigSpec"]);
        Ok(objects)
    }

    /// Waits until the status, the engine and etcd agree on this many controllers, and returns their containers.
    async fn until_controllers(&self, count: usize) -> Result<Vec<String>> {
        // Controllers join one by one, and each has the full time limit.
        for ready in 1..=count as u64 {
            let has_joined = |it: &Value| it["status"]["readyReplicas"].as_u64() >= Some(ready);
            self.run.until(CONTROL_PLANE, self.name, "another controller is ready", has_joined).await?;
        }
        let is_settled =
            |it: &Value| it["status"]["replicas"] == count && it["status"]["readyReplicas"] == count;
        self.run.until(CONTROL_PLANE, self.name, "it has its size", is_settled).await?;
        let containers = self.containers().await?;
        ensure!(containers.len() == count, "the engine has {containers:?}");
        eventually("etcd has one member per container", || async {
            let list = ["exec", &containers[0], "timeout", "20", "k0s", "etcd", "member-list"];
            let list: Value = serde_json::from_str(&self.engine.docker(&list).await?)?;
            Ok(list["members"].as_object().is_some_and(|members| members.len() == count))
        })
        .await?;
        self.log(&format!("{count} controllers are ready"));
        Ok(containers)
    }
}
