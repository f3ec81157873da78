//! Workers report the notation of their Machines, and their kubelets start with any k0s (C-89, C-90).
//!
//! Scenario `notations`.

use anyhow::{Context, Result, ensure};
use e2e::demo::{WORKER_ARGS, condition};
use e2e::k0s::K0s;
use e2e::topology::kubernetes;
use serde_json::{Value, json};

use super::holds::Blocker;
use crate::machines::downloads::{Downloads, INSTALL_DIR};
use crate::machines::{NAME, OnMachines};
use crate::support::{
    Extension, HOSTED_CONTROL_PLANE, MACHINE, MACHINE_DEPLOYMENT, TestRun, WORKER_CONFIG, answer, name,
    workload_client,
};

/// `run` has the minor version before `next`.
pub async fn every_kubelet_runs_whatever_k0s_its_host_gets(run: &TestRun, next: &K0s) -> Result<()> {
    let (first, other_build) = (&run.bed.k0s, e2e::machines::next_version(next)?);
    ensure!(first.genuine() && first.version != next.version, "this scenario needs K0S_BINARY_PREVIOUS");
    e2e::images::import_k0s(&run.bed.cluster, first)?;
    let pool = OnMachines::pool_with_images(run, 3, &[first, next]).await?;
    let downloads = Downloads::of(run, &pool, &[first, next]).await?;
    let (minor, _) = kubernetes(first).rsplit_once('.').context("no patch version")?;
    let workers = [
        ("in-place", kubernetes(first).to_owned()),
        ("by-hand", first.version.clone()),
        ("installed", format!("{minor}.0+k0s.0")),
    ];
    let mut objects = pool.cluster(&run.bed, &OnMachines::demo(run))?;
    let of_workers: Vec<_> = objects.extract_if(.., |it| name(it).ends_with("-workers")).collect();
    objects.retain(|it| ["Secret", "PooledRemoteMachine"].contains(&it["kind"].as_str().unwrap()));
    let address = [("REMOTE_MACHINE_ADDRESS", pool.hosts[0].address().to_string())];
    let mut hosted =
        OnMachines::demo(run).generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &address)?;
    hosted.retain(|it| name(it) == NAME);
    for (role, version) in &workers {
        let text =
            json!(of_workers).to_string().replace(&format!("{NAME}-workers"), &format!("{NAME}-{role}"));
        for mut object in serde_json::from_str::<Vec<Value>>(&text)? {
            if object["kind"] == "MachineDeployment" {
                object["spec"]["template"]["spec"]["version"] = json!(version);
            } else if object["kind"] == "K0sWorkerConfigTemplate" && *role != "installed" {
                let spec = &mut object["spec"]["template"]["spec"];
                downloads.instead_of_installed(spec);
                spec["args"] =
                    json!([WORKER_ARGS[0], WORKER_ARGS[1], "--kubelet-extra-args='--v=1 --max-pods=77'"]);
            }
            hosted.push(object);
        }
    }
    let extension = Extension::install(run).await?;
    let this = OnMachines::with_objects(run, pool, [hosted, objects].concat())?;
    let steps = async {
        let updated = this.until_kubelet("in-place", kubernetes(first)).await?;
        let replaced = this.until_kubelet("by-hand", &first.version).await?;
        let installed = this.until_kubelet("installed", &first.version).await?;
        let config = installed["spec"]["bootstrap"]["configRef"]["name"].as_str().context("no config")?;
        let parts = [first.version.as_str(), &workers[2].1];
        this.log(
            &run.until_condition(WORKER_CONFIG, config, "VersionMatches", "KubeletDiffers", &parts).await?,
        );

        run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": {"version": kubernetes(next)}})).await?;
        answer("the control plane is upgraded", || async {
            let served = workload_client(run, NAME).await?.apiserver_version().await?.git_version;
            ensure!(served.starts_with(kubernetes(next)), "it serves {served}");
            Ok(())
        })
        .await?;
        this.is_updated_in_place_after_a_hold(&updated, next).await?;

        let host = this.host_of(&replaced).await?;
        let by_hand = Downloads::of(run, &this.pool, &[&other_build]).await?;
        let url =
            format!("{}/k0s-{}-{}", by_hand.server, other_build.version, testbed::tools::architecture());
        host.exec(&format!(
            "curl -fsS -o {INSTALL_DIR}/new {url} && chmod +x {INSTALL_DIR}/new && mv {INSTALL_DIR}/new {INSTALL_DIR}/k0s \
             && systemctl restart k0sworker"
        ))
        .await?;
        this.until_kubelet("by-hand", &other_build.version).await?;

        let nodes = this.items("/api/v1/nodes").await?;
        let with_own_flags = nodes.iter().filter(|it| it["status"]["capacity"]["pods"] == "77").count();
        ensure!(with_own_flags == 2, "the user's kubelet arguments reach {with_own_flags} Nodes");
        ensure!(nodes.iter().filter(|it| condition(it, "Ready")).count() == 3, "a Node is not Ready");
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await?;
    extension.remove().await
}

impl OnMachines<'_> {
    /// Waits until the only Machine of this MachineDeployment is Ready with a kubelet that reports this text.
    async fn until_kubelet(&self, role: &str, version: &str) -> Result<Value> {
        let machine = answer(&format!("the kubelet of {role} reports {version}"), || async {
            let mut all =
                self.run.list(MACHINE, &format!("cluster.x-k8s.io/deployment-name={NAME}-{role}")).await?;
            ensure!(all.len() == 1, "there are {} Machines", all.len());
            let kubelet = &all[0]["status"]["nodeInfo"]["kubeletVersion"];
            ensure!(
                *kubelet == version && condition(&all[0], "Ready"),
                "it reports {kubelet}, or is not Ready"
            );
            Ok(all.remove(0))
        })
        .await?;
        self.log(&format!("the kubelet of {role} reports {version}"));
        Ok(machine)
    }

    async fn is_updated_in_place_after_a_hold(&self, machine: &Value, next: &K0s) -> Result<()> {
        let blocker = Blocker::put_on(self.host_of(machine).await?, &self.run.bed.k0s, next).await?;
        let patch = json!({"spec": {"template": {"spec": {"version": kubernetes(next)}}}});
        self.run.patch(MACHINE_DEPLOYMENT, &format!("{NAME}-in-place"), patch).await?;
        if let Some(blocker) = blocker {
            let parts = [blocker.text, api::records::ALLOW_UNSAFE_UPDATE];
            self.log(
                &self
                    .run
                    .until_condition(MACHINE, name(machine), "Updating", "InPlaceUpdating", &parts)
                    .await?,
            );
            blocker.remove().await?;
        }
        let updated = self.until_kubelet("in-place", kubernetes(next)).await?;
        ensure!(name(&updated) == name(machine), "the Machine was replaced");
        self.run.until_true(MACHINE, name(machine), "UpToDate").await.map(drop)
    }
}
