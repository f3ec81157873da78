//! A cluster as `clusterctl generate cluster` prints it, plus `patch.yaml`.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use e2e::demo::{Demo, condition};
use e2e::repo;
use serde_json::{Value, json};
use testbed::run::output;
use tools::Tool;

use super::site::Site;
use crate::support::{CAPI_CLUSTER, MACHINE, TestRun, answer, kubectl, name};

pub struct Cluster<'a> {
    pub run: &'a TestRun,
    pub site: &'a Site,
    pub name: &'a str,
}

impl Cluster<'_> {
    /// The flavor `hcp`, whose worker is copied for each host.
    pub fn hosted(&self, variables: &[(&str, String)]) -> Result<Vec<Value>> {
        self.generate("cluster-template-hcp.yaml", "-worker-", variables)
    }

    /// The default flavor, with all hosts in its pool.
    pub fn on_machines(&self, controllers: usize, workers: usize) -> Result<Vec<Value>> {
        let variables = [
            ("CONTROL_PLANE_MACHINE_COUNT", controllers.to_string()),
            ("WORKER_MACHINE_COUNT", workers.to_string()),
            ("CONTROL_PLANE_ENDPOINT_HOST", self.site.balancer.address().to_string()),
        ];
        self.generate("cluster-template.yaml", "-host-", &variables)
    }

    /// Objects whose names contain `numbered` exist once for each host.
    fn generate(&self, template: &str, numbered: &str, variables: &[(&str, String)]) -> Result<Vec<Value>> {
        let mut objects = Vec::new();
        for (number, host) in self.site.hosts.iter().enumerate() {
            let text = output(
                Command::new(tools::path(Tool::Clusterctl)?)
                    .args(["generate", "cluster", self.name, "--target-namespace", &self.run.namespace])
                    .arg(format!("--kubernetes-version={}", e2e::topology::kubernetes(&self.run.bed.k0s)))
                    .arg("--from")
                    .arg(repo::root().join("templates").join(template))
                    .env("KUBECONFIG", self.run.kubeconfig())
                    .env("CLUSTERCTL_DISABLE_VERSIONCHECK", "true")
                    .env("XDG_CONFIG_HOME", self.run.bed.cluster.dir())
                    .env("SSH_PRIVATE_KEY", STANDARD.encode(std::fs::read(&self.site.key)?))
                    .env("REMOTE_MACHINE_ADDRESS", host.address().to_string())
                    .env("POOLED_REMOTE_MACHINE_ADDRESS", host.address().to_string())
                    .envs(variables.iter().cloned()),
            )?;
            let text = text.replace(&format!("{numbered}0"), &format!("{numbered}{number}"));
            let all: Vec<Value> = serde_saphyr::from_multiple(&text)?;
            objects.extend(all.into_iter().filter(|object| number == 0 || name(object).contains(numbered)));
        }
        Ok(objects)
    }

    /// Applies these objects with the patch.
    pub fn create(&self, mut objects: Vec<Value>) -> Result<()> {
        let patch = std::fs::read_to_string(repo::root().join("e2e/tests/whole/kubernetes/patch.yaml"))?
            .replace("$DOWNLOADS", &self.site.downloads)
            .replace("$REGISTRY", &self.site.registry.address());
        let patch: Value = serde_saphyr::from_str(&patch)?;
        for object in &mut objects {
            let added = match object["kind"].as_str() {
                Some("K0smotronControlPlane") => json!({"k0sConfig": patch["k0s"]}),
                Some("K0sControlPlane") => {
                    let mut spec = patch["host"].clone();
                    spec["k0s"] = patch["k0s"].clone();
                    json!({"k0sConfigSpec": spec})
                }
                Some("K0sWorkerConfig") => patch["host"].clone(),
                Some("K0sWorkerConfigTemplate") => json!({"template": {"spec": patch["host"]}}),
                _ => continue,
            };
            merge(&mut object["spec"], added);
        }
        self.demo().apply_objects(&self.run.bed, &objects)
    }

    /// Waits for so many Nodes with k0s's containerd, for all of k0s's pods, and for the metrics of each Node.
    pub async fn until_whole(&self, nodes: usize) -> Result<()> {
        for count in 1..=nodes {
            answer(&format!("{count} Machines of {} are Ready", self.name), || async {
                let machines = self.machines().await?;
                let ready = machines.iter().filter(|machine| condition(machine, "Ready")).count();
                ensure!(ready >= count, "{}", kubectl(&self.run.kubeconfig(), &["get", "machines"]).await?);
                Ok(())
            })
            .await?;
        }
        for workload in [
            "ds/kube-proxy",
            "ds/kube-router",
            "ds/konnectivity-agent",
            "deploy/coredns",
            "deploy/metrics-server",
        ] {
            let status = ["rollout", "status", "-n", "kube-system", workload, "--timeout=30s"];
            answer(workload, || self.kubectl(&status)).await?;
        }
        answer("each Node has metrics", || async {
            let top = self.kubectl(&["top", "nodes", "--no-headers"]).await?;
            ensure!(top.lines().count() == nodes && !top.contains("unknown"), "{top}");
            Ok(())
        })
        .await?;
        let runtimes = self.kubectl(&["get", "nodes", "-o", "jsonpath={..containerRuntimeVersion}"]).await?;
        ensure!(runtimes.split(' ').all(|it| it.starts_with("containerd://2.")), "Nodes run {runtimes}");
        self.run.until_true(CAPI_CLUSTER, self.name, "Available").await?;
        self.run.log(&format!("{} has {nodes} Nodes with all of k0s's pods", self.name));
        Ok(())
    }

    pub async fn machines(&self) -> Result<Vec<Value>> {
        self.run.list(MACHINE, &format!("cluster.x-k8s.io/cluster-name={}", self.name)).await
    }

    pub async fn kubectl(&self, args: &[&str]) -> Result<String> {
        kubectl(&self.demo().kubeconfig(&self.run.bed.cluster)?, args).await
    }

    /// The kubeconfig exactly as users get it.
    pub async fn kubeconfig(&self) -> Result<PathBuf> {
        let get = [
            "get",
            "secret",
            &format!("{}-kubeconfig", self.name),
            "-o",
            "go-template={{base64decode .data.value}}",
        ];
        let path = self.run.folder(&self.run.namespace)?.join("workload.kubeconfig");
        testbed::certificates::write_private(&path, &kubectl(&self.run.kubeconfig(), &get).await?)?;
        Ok(path)
    }

    pub async fn delete(&self) -> Result<()> {
        self.run.delete(CAPI_CLUSTER, self.name).await
    }

    fn demo(&self) -> Demo {
        Demo { name: self.name.into(), namespace: self.run.namespace.clone() }
    }
}

/// Merges maps, and extends lists.
pub fn merge(target: &mut Value, added: Value) {
    match (target, added) {
        (Value::Array(items), Value::Array(more)) => items.extend(more),
        (target @ Value::Object(_), Value::Object(fields)) => {
            for (key, value) in fields {
                merge(&mut target[key], value);
            }
        }
        (target, added) => *target = added,
    }
}
