//! What users commonly add to the template, and the proof that each addition has its effect.

use anyhow::{Result, ensure};
use e2e::host_images::HostImages;
use serde_json::{Value, json};

use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, REMOTE_MACHINE, eventually, kubectl, name, workload_client};

/// Not the default. The load balancer passes on no other join port.
pub const JOIN_PORT: u16 = 9444;
/// A label of each PooledRemoteMachine, whose value is its name.
const RACK: &str = "example.com/rack";

pub fn customize(mut objects: Vec<Value>) -> Vec<Value> {
    let files = format!("{NAME}-files");
    let source = |key: &str| json!({"name": files, "key": key});
    for (index, object) in objects.iter_mut().enumerate() {
        if object["kind"] == "PooledRemoteMachine" {
            object["metadata"]["labels"] = json!({RACK: name(object)});
            object["spec"]["machine"]["commandsAsScript"] = json!(index.is_multiple_of(2));
        }
        if object["kind"] == "K0sControlPlane" {
            let spec = &mut object["spec"]["k0sConfigSpec"];
            spec["k0s"]["spec"]["api"] = json!({"k0sApiPort": JOIN_PORT, "extraArgs": {"event-ttl": "41m"}});
            spec["files"] = json!([
                {"path": "/etc/from-secret", "contentFrom": {"secretRef": source("file")}},
                {"path": "/etc/from-config-map", "contentFrom": {"configMapRef": source("file")}},
            ]);
            spec["provisioner"] = json!({"customUserDataRef": {"configMapRef": source("user-data")}});
            spec["preK0sCommands"] = json!([
                r#"sed -i 's/"event-ttl":"41m"/"event-ttl":"42m"/' /etc/k0s.yaml"#,
                "export EARLIER=kept"
            ]);
            spec["postK0sCommands"] = json!([r#"echo "after $EARLIER" > /run/after-k0s"#]);
        }
    }
    let metadata = json!({"name": files, "namespace": "default"});
    let sources = vec![
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"file": "a $ecret\n"}}),
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata,
            "data": {"file": "a setting\n", "user-data": "runcmd:\n- echo custom > /run/from-user-data\n"}}),
    ];
    [sources, objects].concat()
}

impl OnMachines<'_> {
    pub(super) async fn the_configuration_has_reached_the_hosts(&self) -> Result<()> {
        for machine in self.controllers().await? {
            let host = self.host_of(&machine).await?;
            let pooled = self.pooled(host).await?;
            ensure!(machine["metadata"]["labels"][RACK] == name(&pooled), "{} lacks {RACK}", name(&machine));
            // The bootstrap script and the command of the user data are two steps, unless they run as one script.
            let steps = if pooled["spec"]["machine"]["commandsAsScript"] == true { 1 } else { 2 };
            let ran = &self.run.get(REMOTE_MACHINE, name(&machine)).await?["status"]["run"];
            ensure!(ran["steps"] == steps, "{} did not run {steps} steps: {ran}", name(&machine));
            let desired = "a $ecret\na setting\ncustom\nafter kept\n";
            let files = host
                .exec("cat /etc/from-secret /etc/from-config-map /run/from-user-data /run/after-k0s")
                .await?;
            ensure!(files == desired, "{} has {files:?} instead of {desired:?}", host.name());
            host.exec("grep -q -e --event-ttl=42m /proc/$(cat /run/k0s/kube-apiserver.pid)/cmdline").await?;
        }
        self.log("files, user data, commands and the labels of the hosts have had their effect");
        Ok(())
    }

    pub(super) async fn manifests_in_v1beta2_replace_no_machine(&self) -> Result<()> {
        let mut objects = customize(self.pool.cluster(&self.run.bed, &self.demo)?);
        objects.truncate(objects.len() - self.spare.len());
        self.no_machine_is_replaced_by(async { self.demo.apply_objects(&self.run.bed, &objects).map(drop) })
            .await?;
        self.log("the manifests have changed from v1beta1 to v1beta2, and no Machine was replaced");
        Ok(())
    }

    /// Checks that three controllers and a worker are the same after a change.
    pub(super) async fn no_machine_is_replaced_by(
        &self,
        change: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let (created, worker) = (self.created_machines()?, self.until_worker().await?);
        change.await?;
        self.until_controllers(3).await?;
        ensure!(self.created_machines()? == created, "a controller was replaced");
        ensure!(name(&self.until_worker().await?) == name(&worker), "the worker was replaced");
        Ok(())
    }

    /// The pods tolerate no taint of controllers.
    pub(super) async fn pods_run_on_all_nodes(&self) -> Result<()> {
        let labels = json!({"app": "everywhere"});
        let pods = json!({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "everywhere", "namespace": "default"},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {
                "terminationGracePeriodSeconds": 1,
                "containers": [{"name": "sleep", "image": testbed::image::BUSYBOX, "imagePullPolicy": "Never",
                    "command": ["busybox", "sleep", "86400"]}]}}}});
        testbed::control_plane::apply(&workload_client(self.run, NAME).await?, &[pods]).await?;
        eventually("a pod is Ready on each of the four Nodes", || async {
            let sets = self.items("/apis/apps/v1/namespaces/default/daemonsets").await?;
            Ok(sets.iter().any(|set| set["status"]["numberReady"] == 4))
        })
        .await?;
        self.log("pods run on the three controllers and on the worker");
        Ok(())
    }

    pub(super) async fn a_changed_mtu_reaches_the_cluster(&self) -> Result<()> {
        let k0s = json!({"spec": {"network": {"kuberouter": {"mtu": 1380}}}});
        self.run.patch(CONTROL_PLANE, NAME, json!({"spec": {"k0sConfigSpec": {"k0s": k0s}}})).await?;
        eventually("the ClusterConfig has the MTU", || async {
            let configs = self.items("/apis/k0s.k0sproject.io/v1beta1/clusterconfigs").await?;
            Ok(configs.iter().any(|config| config["spec"]["network"]["kuberouter"]["mtu"] == 1380))
        })
        .await?;
        if HostImages::of(&self.run.bed.k0s)? == HostImages::Included {
            let kubeconfig = self.demo.kubeconfig(&self.run.bed.cluster)?;
            let get = ["get", "-n", "kube-system", "daemonset", "kube-router", "-o", "json"];
            eventually("the pod network has the MTU", || async {
                Ok(kubectl(&kubeconfig, &get).await?.contains("--mtu=1380"))
            })
            .await?;
        }
        self.log("a changed MTU has reached the running cluster");
        // All Machines are still up to date.
        self.until_controllers(3).await
    }
}
