//! The commands and manifests of the manual.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use testbed::manual::Page;
use testbed::tools::{self, Tool};

use super::{NAME, OnMachines, WORKER, machine};
use crate::support::{CONTROL_PLANE, kubectl};

pub const CLUSTER: &str = "Describe the cluster";
pub const HOST: &str = "Describe each host";
const PAUSED: &str = "cluster.x-k8s.io/paused";

fn block(heading: &str, kind: &str) -> Result<String> {
    let mut all = Page::read("docs/machines/adoption.md")?.blocks.into_iter();
    Ok(all
        .find(|it| it.heading == heading && it.kind == kind)
        .with_context(|| format!("no {kind} under {heading:?}"))?
        .text)
}

impl OnMachines<'_> {
    /// The objects under a heading, for this host.
    pub(super) fn of_guide(&self, heading: &str, at: usize) -> Result<Vec<Value>> {
        let (version, address) = (self.run.version(), self.pool.hosts[at].address().to_string());
        let text = block(heading, "yaml")?
            .replace("192.0.2.10", &self.pool.balancer.address().to_string())
            .replace("192.0.2.11", &address)
            .replace("v1.36.3+k0s.0", version)
            .replace("v1.36.3", version.split('+').next().unwrap_or_default())
            .replace(&machine(0), &machine(at));
        let lines: Vec<_> =
            text.lines().filter(|it| at != WORKER || !it.ends_with("controllers only")).collect();
        let mut objects = testbed::yaml::objects(&lines.join("\n"))?;
        for object in &mut objects {
            object["metadata"]["namespace"] = json!(self.run.namespace);
        }
        Ok(objects)
    }

    pub(super) fn apply_guide(&self, heading: &str, at: usize) -> Result<()> {
        self.demo.apply_objects(&self.run.bed, &self.of_guide(heading, at)?)
    }

    /// Adds a host to the pool that the guide's template names.
    pub(super) async fn add_spare(&self, at: usize) -> Result<()> {
        let host = json!({"address": self.pool.hosts[at].address(), "sshKeyRef": {"name": "metal-ssh"}});
        let spare = json!({
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PooledRemoteMachine",
            "metadata": {"name": machine(at), "namespace": self.run.namespace},
            "spec": {"pool": "spare", "machine": host},
        });
        self.run.apply(&[spare]).await
    }

    pub(super) async fn run_guide(&self, heading: &str) -> Result<String> {
        let script = format!("kubectl() {{ \"$KUBECTL\" \"$@\"; }}\n{}", block(heading, "sh run")?);
        let mut shell = tokio::process::Command::new("sh");
        shell
            .args(["-ec", &script])
            .current_dir(self.run.folder(&self.run.namespace)?)
            .env("SSH_KEY", &self.pool.key);
        shell.env("KUBECONFIG", self.run.kubeconfig()).env("KUBECTL", tools::path(Tool::Kubectl)?);
        let output = shell.output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    }

    pub(super) async fn import_keys(&self) -> Result<()> {
        self.run.folder(&format!("{}/pki/etcd", self.run.namespace))?;
        let folder = self.run.folder(&format!("{}/pki", self.run.namespace))?;
        for file in
            "ca.crt ca.key etcd/ca.crt etcd/ca.key front-proxy-ca.crt front-proxy-ca.key sa.pub sa.key"
                .split(' ')
        {
            std::fs::write(
                folder.join(file),
                self.pool.hosts[0].read_file(&format!("/var/lib/k0s/pki/{file}")).await?,
            )?;
        }
        self.run_guide("Import the keys").await.map(drop)
    }

    /// The same objects in the form that users of the Go implementation have: paused, with their own kubeconfig, and
    /// without our annotations.
    pub(super) async fn apply_as_for_go(&self) -> Result<()> {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "type": "cluster.x-k8s.io/secret",
            "metadata": {"name": format!("{NAME}-kubeconfig"), "namespace": self.run.namespace},
            "stringData": {"value": self.pool.hosts[0].exec("k0s kubeconfig admin").await?},
        });
        self.run.apply(&[secret]).await?;
        for (heading, at) in [(CLUSTER, 0)].into_iter().chain((0..=WORKER).map(|at| (HOST, at))) {
            let (mut objects, owner) =
                (self.of_guide(heading, at)?, self.run.get(CONTROL_PLANE, NAME).await?);
            for object in &mut objects {
                self.as_for_go(object, at, &owner);
            }
            self.demo.apply_objects(&self.run.bed, &objects)?;
        }
        Ok(())
    }

    fn as_for_go(&self, object: &mut Value, at: usize, owner: &Value) {
        let kind = object["kind"].as_str().unwrap_or_default().to_owned();
        if kind.starts_with("Remote") {
            object["apiVersion"] = json!("infrastructure.cluster.x-k8s.io/v1beta1");
        }
        let mut annotations = json!({PAUSED: "true"});
        match &*kind {
            "RemoteMachineTemplate" => return,
            "Cluster" => {
                object["spec"]["clusterNetwork"] = json!({"pods": {"cidrBlocks": ["10.244.0.0/16"]}});
            }
            "K0sControlPlane" => {
                object["spec"]["machineTemplate"] = object["spec"]["machineTemplate"]["spec"].take();
            }
            "Machine" => {
                object["spec"]["providerID"] =
                    json!(format!("remote-machine://{}:22", self.pool.hosts[at].address()));
                if at != WORKER {
                    object["metadata"]["ownerReferences"] = json!([{
                        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": NAME,
                        "uid": owner["metadata"]["uid"], "controller": true, "blockOwnerDeletion": true,
                    }]);
                }
            }
            "RemoteMachine" if at != WORKER => {
                annotations["cluster.x-k8s.io/cloned-from-name"] = json!(NAME);
                annotations["cluster.x-k8s.io/cloned-from-groupkind"] =
                    json!("RemoteMachineTemplate.infrastructure.cluster.x-k8s.io");
            }
            _ => {}
        }
        object["metadata"]["annotations"] = annotations;
    }

    pub(super) async fn unpause_all(&self) -> Result<()> {
        for kind in
            ["clusters.cluster.x-k8s.io", "k0scontrolplane", "remotecluster", "machine", "remotemachine"]
        {
            kubectl(&self.run.kubeconfig(), &["annotate", kind, "--all", &format!("{PAUSED}-")]).await?;
        }
        Ok(())
    }
}
