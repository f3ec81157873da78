//! What a CI job does in its new cluster: it runs a pod as soon as it can, and resolves a name in it.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::api::{ListParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Api, Client, Config};
use serde_json::{from_value, json};
use testbed::image::BUSYBOX;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use super::timeline::{Timeline, container_state, ready_since};
use super::{kubectl, output};

pub const ANSWERS: &str = "the API answers the job";
pub const RUNS: &str = "first pod: runs";
pub const RESOLVES: &str = "first pod: resolves a Service";

const POD: &str = "first";
const TIMEOUT: Duration = Duration::from_mins(2);
const OFTEN: Duration = Duration::from_millis(100);
/// Each start of kubectl takes CPU from the cluster.
pub const SELDOM: Duration = Duration::from_millis(500);

/// An `up` whose command lends its kubeconfig to this process, and ends with its standard input.
pub struct Lender(Child);

impl Lender {
    pub fn start(mut up: Command) -> Result<Self> {
        up.args(["--", "sh", "-c", "echo \"$KUBECONFIG\"; exec cat"]);
        Ok(Self(up.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?))
    }

    pub async fn kubeconfig(&mut self, timeline: &Timeline) -> Result<PathBuf> {
        let mut lines = BufReader::new(self.0.stdout.as_mut().context("up has no output")?).lines();
        let Some(path) = lines.next_line().await? else {
            let notes = self.0.stderr.as_mut().context("up has no output")?;
            tokio::io::copy(notes, &mut tokio::io::stderr()).await?;
            anyhow::bail!("up has not run its command");
        };
        timeline.mark("up runs its command");
        Ok(path.into())
    }

    /// Returns what `up` has said.
    pub async fn end(self) -> Result<String> {
        let ended = self.0.wait_with_output().await?;
        let notes = String::from_utf8(ended.stderr)?;
        ensure!(ended.status.success(), "up has failed: {notes}");
        Ok(notes)
    }
}

async fn client(kubeconfig: &Path) -> Result<Client> {
    let file = Kubeconfig::read_from(kubeconfig)?;
    Ok(Client::try_from(Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await?)?)
}

/// The job in a cluster without workers.
pub async fn ask(kubeconfig: &Path, timeline: &Timeline) -> Result<()> {
    Api::<Pod>::namespaced(client(kubeconfig).await?, "default").get_opt(POD).await?;
    timeline.mark(ANSWERS);
    Ok(())
}

pub async fn run(kubeconfig: &Path, timeline: &Timeline) -> Result<()> {
    let client = client(kubeconfig).await?;
    let result = first_pod(&client, kubeconfig, timeline).await;
    result.and(system(client, timeline).await)
}

async fn first_pod(client: &Client, kubeconfig: &Path, timeline: &Timeline) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), "default");
    let container = json!({"name": POD, "image": BUSYBOX, "command": ["/bin/sleep", "3600"]});
    let pod: Pod = from_value(json!({"metadata": {"name": POD}, "spec": {"containers": [container]}}))?;
    let runs = async || {
        let Some(pod) = pods.get_opt(POD).await? else {
            timeline.mark(ANSWERS);
            pods.create(&PostParams::default(), &pod).await?;
            timeline.mark("first pod: exists");
            anyhow::bail!("it has just been created");
        };
        let pod = json!(pod);
        if pod["spec"]["nodeName"].is_string() {
            timeline.mark("first pod: scheduled");
        }
        ensure!(container_state(&pod)["running"].is_object(), "{}", pod["status"]);
        Ok(())
    };
    retry(OFTEN, runs).await.context("the first pod does not run")?;
    timeline.mark(RUNS);
    let script = "timeout 2 nslookup -type=a kubernetes.default.svc.cluster.local; echo code=$?";
    let resolves = async || {
        let answer = output(kubectl(kubeconfig)?.args(["exec", POD, "--", "sh", "-c", script])).await?;
        timeline.mark("first pod: exec works");
        ensure!(answer.contains("code=0"), "{answer}");
        Ok(())
    };
    retry(SELDOM, resolves).await.context("the first pod resolves no name")?;
    timeline.mark(RESOLVES);
    Ok(())
}

/// Reads afterwards what happened before the job had a kubeconfig.
async fn system(client: Client, timeline: &Timeline) -> Result<()> {
    for node in Api::<Node>::all(client.clone()).list(&ListParams::default()).await? {
        let node = json!(node);
        timeline.mark_recorded("Node: exists", &node["metadata"]["creationTimestamp"]);
        timeline.mark_recorded("Node: Ready", ready_since(&node));
    }
    for pod in Api::<Pod>::namespaced(client, "kube-system").list(&ListParams::default()).await? {
        let pod = json!(pod);
        let name = pod["spec"]["containers"][0]["name"].as_str().unwrap_or_default();
        timeline.mark_recorded(&format!("{name}: exists"), &pod["metadata"]["creationTimestamp"]);
        timeline.mark_recorded(&format!("{name}: runs"), &container_state(&pod)["running"]["startedAt"]);
        timeline.mark_recorded(&format!("{name}: Ready"), ready_since(&pod));
    }
    Ok(())
}

/// Repeats a step until it succeeds, or returns its last error.
pub async fn retry<T>(pause: Duration, step: impl AsyncFn() -> Result<T>) -> Result<T> {
    let start = Instant::now();
    loop {
        match tokio::time::timeout(TIMEOUT, step()).await? {
            Err(_) if start.elapsed() < TIMEOUT => tokio::time::sleep(pause).await,
            result => return result,
        }
    }
}
