//! The user of a lived-in hosted cluster, who keeps the first kubeconfig and has a pod that must never stop.

use anyhow::{Context, Result, ensure};
use e2e::lived_in::Census;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::json;
use tempfile::NamedTempFile;
use testbed::machine::Machine;

use super::{SHOP, ask};
use crate::support::{TestRun, answer, kubectl};

pub struct Tenant<'a> {
    run: &'a TestRun,
    host: &'a Machine,
    node: &'a str,
    kubeconfig: NamedTempFile,
    process: String,
    census: Census,
}

impl<'a> Tenant<'a> {
    /// The cluster must be furnished, and `host` must be joining it as `node`.
    pub async fn moves_in(run: &'a TestRun, host: &'a Machine, node: &'a str) -> Result<Self> {
        let kubeconfig = current_kubeconfig(run).await?;
        runs_a_pod(&kubeconfig, node, "resident").await?;
        let census = Census::after_moving_in(client(&kubeconfig).await?, &run.bed.k0s).await?;
        Ok(Self { run, host, node, kubeconfig, process: process(host).await?, census })
    }

    /// Runs kubectl with the first kubeconfig.
    pub async fn ask(&self, args: &[&str]) -> Result<String> {
        kubectl(self.kubeconfig.path(), &[&["--request-timeout=20s"], args].concat()).await
    }

    /// A Node that runs a new pod follows the API, and so would have stopped the old pod by now.
    pub async fn can_use(&self, node: &str) -> Result<()> {
        runs_a_pod(&self.kubeconfig, node, "visitor").await?;
        kubectl(self.kubeconfig.path(), &["delete", "pod", "visitor", "--timeout=2m"]).await?;
        let now = process(self.host).await?;
        ensure!(now == self.process, "the process of the old pod was {} and is {now}", self.process);
        Ok(())
    }

    /// For a change that restarts no k0s.
    pub async fn notices_nothing(&self, after: &str) -> Result<()> {
        let compared = self.census.compare(&client(&self.kubeconfig).await?, &[]).await?;
        self.goes_on(compared, after).await
    }

    /// For a change that does.
    pub async fn finds_all_again(&self, after: &str) -> Result<()> {
        self.finds_all_again_except(&[], after).await
    }

    /// The same, but what begins like one of `changed` may differ.
    pub async fn finds_all_again_except(&self, changed: &[&str], after: &str) -> Result<()> {
        let compared = self.census.compare_after_restart(|| client(&self.kubeconfig), changed).await?;
        self.goes_on(compared, after).await
    }

    async fn goes_on(&self, compared: usize, after: &str) -> Result<()> {
        self.can_use(self.node).await?;
        self.run.log(&format!(
            "after {after}, the first kubeconfig finds all {compared} objects the same, and the worker runs its old \
             pod and a new one"
        ));
        Ok(())
    }
}

pub async fn current_kubeconfig(run: &TestRun) -> Result<NamedTempFile> {
    let (file, secret) = (NamedTempFile::new()?, format!("{SHOP}-kubeconfig"));
    let text = ask(run, &["get", "secret", &secret, "-o=go-template={{base64decode .data.value}}"]).await?;
    std::fs::write(&file, text).context("cannot save the kubeconfig")?;
    Ok(file)
}

async fn client(kubeconfig: &NamedTempFile) -> Result<Client> {
    let kubeconfig = Kubeconfig::read_from(kubeconfig)?;
    Ok(Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?.try_into()?)
}

/// Its log comes through konnectivity, whose agent has a service account token of its own.
async fn runs_a_pod(kubeconfig: &NamedTempFile, node: &str, name: &str) -> Result<()> {
    let script = format!("echo hello; exec busybox httpd -f -p 8080 -r {name}");
    let container = json!({
        "name": name, "image": testbed::image::BUSYBOX, "imagePullPolicy": "Never",
        "command": ["/bin/sh", "-c", script],
    });
    let pod = [json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "default"},
        "spec": {
            "nodeSelector": {"kubernetes.io/hostname": node}, "terminationGracePeriodSeconds": 1,
            "containers": [container],
        },
    })];
    answer(&format!("{node} runs the pod {name}"), || async {
        testbed::control_plane::apply(&client(kubeconfig).await?, &pod).await?;
        let log = kubectl(kubeconfig.path(), &["logs", name, "--request-timeout=20s"]).await?;
        ensure!(log.contains("hello"), "it has no log");
        Ok(())
    })
    .await
}

/// It is read on the host, because a kept or restored API would repeat what it knew before.
async fn process(host: &Machine) -> Result<String> {
    let found = host.exec("grep -las 'http[d].*resident' /proc/[0-9]*/cmdline || true").await?;
    ensure!(found.lines().count() == 1, "the worker does not run the old pod once: {found}");
    Ok(found)
}
