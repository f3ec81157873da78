//! Tests of the management cluster: it runs pods and Cluster API, and leaves nothing behind. They need root.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use serde_json::json;
use testbed::cluster::{self, ClusterOptions};
use testbed::cluster_api::{Provider, ProviderKind};
use testbed::control_plane::apply;
use testbed::{Cluster, cluster_api, debian};

/// Only one cluster can run at a time, and one of these tests keeps its own.
static ONE: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

const METADATA: &str = "apiVersion: clusterctl.cluster.x-k8s.io/v1alpha3
kind: Metadata
releaseSeries:
- {major: 1, minor: 0, contract: v1beta2}
";

const COMPONENTS: &str = "apiVersion: v1
kind: Namespace
metadata: {name: example-system}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: installed, namespace: example-system}
";

fn output(program: &str, args: &[&str]) -> Result<String> {
    let out = Command::new(program).args(args).output().with_context(|| format!("run {program}"))?;
    Ok(String::from_utf8_lossy(&out.stdout).into_owned())
}

/// What a cluster could leave on this computer. It is found by other means than those that the test bed uses for its
/// own check.
fn traces(state: &Path) -> Result<BTreeSet<String>> {
    // On a new computer this runs before the first cluster has installed `nft`.
    debian::ensure(&debian::PACKAGES)?;
    let mut observed = BTreeSet::new();
    for (of, text) in [
        ("mount", fs::read_to_string("/proc/mounts")?),
        ("link", output("ip", &["-o", "link"])?),
        ("address", output("ip", &["-o", "address"])?),
        ("route", output("ip", &["route", "show", "table", "all"])?),
        ("netns", output("ip", &["netns", "list"])?),
        ("nft", output("nft", &["list", "tables"])?),
        ("process", output("pgrep", &["-fa", &state.to_string_lossy()])?),
    ] {
        // Machines of other tests may start and end at the same time. What belongs to the cluster contains one of
        // these texts.
        let ours = |line: &&str| {
            ["k0stestbed", "k0smotron-testbed", "kube-proxy", "10.210.", "10.211.", "10.212.", "cni-"]
                .iter()
                .any(|mark| line.contains(mark))
                || line.contains(&*state.to_string_lossy())
        };
        observed.extend(text.lines().filter(ours).map(|line| format!("{of}: {line}")));
    }
    // Kubelets in machines change kernel settings, too. So only the record of who needs them is compared.
    let held = fs::read_to_string("/run/k0smotron-testbed/sysctls.json").unwrap_or_default();
    if held.contains("management-cluster") {
        observed.insert(format!("settings: {held}"));
    }
    for folder in ["/var/lib/kubelet", "/var/lib/cni", "/var/log/pods", "/var/log/containers"] {
        if Path::new(folder).exists() {
            observed.insert(folder.to_owned());
        }
    }
    Ok(observed)
}

fn eventually<T>(what: &str, mut ask: impl FnMut() -> Result<Option<T>>) -> Result<T> {
    let start = Instant::now();
    loop {
        match ask() {
            Ok(Some(answer)) => return Ok(answer),
            other if start.elapsed() > Duration::from_mins(1) => {
                bail!("timed out, {what}: {:?}", other.err())
            }
            _ => std::thread::sleep(Duration::from_millis(200)),
        }
    }
}

fn web() -> Vec<serde_json::Value> {
    let labels = json!({"app": "web"});
    vec![
        json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Mi"}}},
        }),
        json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "labels": labels},
            "spec": {
                "containers": [{
                    "name": "web", "image": testbed::image::BUSYBOX,
                    "command": ["sh", "-c", "echo served > /data/index.html; echo logged; exec httpd -f -p 8080 -h /data"],
                    "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                }],
                "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
            },
        }),
        json!({
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
            "spec": {
                "type": "LoadBalancer", "selector": labels,
                "ports": [{"port": 80, "targetPort": 8080, "nodePort": 30080}],
            },
        }),
    ]
}

#[tokio::test]
async fn a_pod_with_a_pvc_can_be_reached_in_all_ways_and_leaves_nothing_behind() -> Result<()> {
    let _one = ONE.lock().await;
    let dir = tempfile::tempdir()?;
    let state = dir.path().join("state");
    let before = traces(&state)?;
    let bed = Cluster::start(ClusterOptions { state: state.clone(), ..Default::default() }).await?;
    let node_port = format!("{}:30080", cluster::network::NODE_IP);
    let from_one_port = || output("curl", &["-s", "-m", "2", "--local-port", "29500", &node_port]);
    let service: Vec<_> = web().into_iter().filter(|it| it["kind"] == "Service").collect();
    apply(&bed.client().await?, &service).await?;
    eventually("waiting for kube-proxy to know the node port", || {
        Ok(output("nft", &["list", "table", "ip", "kube-proxy"])?.contains("30080").then_some(()))
    })?;
    assert_eq!(from_one_port()?, "");
    apply(&bed.client().await?, &web()).await?;
    bed.kubectl(&["wait", "--for=condition=Ready", "pod/web", "--timeout=60s"])?;
    assert_eq!(bed.kubectl(&["logs", "web"])?, "logged\n");
    assert_eq!(
        output("ip", &["route", "get", "10.213.255.1"])?,
        "",
        "there is no route to a machine that is gone"
    );

    let path = "jsonpath={.spec.clusterIP} {.status.loadBalancer.ingress[0].ip}";
    let addresses = eventually("waiting for an address of the load balancer", || {
        let found = bed.kubectl(&["get", "service", "web", "-o", path])?;
        Ok(found
            .split_once(' ')
            .filter(|(_, balancer)| !balancer.is_empty())
            .map(|it| (it.0.to_owned(), it.1.to_owned())))
    })?;
    for url in [&addresses.0, &addresses.1, &node_port] {
        eventually("waiting for an answer of the Service", || {
            Ok((output("curl", &["-s", "-m", "2", url])? == "served\n").then_some(()))
        })?;
    }
    assert_eq!(from_one_port()?, "served\n", "a refusal outlasts the outage");
    for name in ["web.default.svc.cluster.local", addresses.1.as_str()] {
        let url = format!("http://{name}");
        let fetched = bed.kubectl(&["exec", "web", "--", "wget", "-q", "-O", "-", &url])?;
        assert_eq!(fetched, "served\n", "a pod reaches {name}");
    }
    let volumes = bed.dir().join("volumes");
    assert_eq!(fs::read_dir(&volumes)?.count(), 1);
    bed.kubectl(&["delete", "pod/web", "pvc/data", "--grace-period=1"])?;
    eventually("waiting for the deletion of the volume", || {
        Ok((fs::read_dir(&volumes)?.count() == 0).then_some(()))
    })?;

    // `down` must end pods that nobody has deleted.
    apply(&bed.client().await?, &web()).await?;
    bed.kubectl(&["wait", "--for=condition=Ready", "pod/web", "--timeout=60s"])?;
    bed.down()?;
    assert_eq!(cluster::left(&state), Vec::<String>::new());
    assert_eq!(traces(&state)?, before);
    Ok(())
}

#[tokio::test]
async fn what_a_killed_run_has_left_is_removed_by_the_next_one() -> Result<()> {
    let _one = ONE.lock().await;
    let dir = tempfile::tempdir()?;
    let state = dir.path().join("state");
    let before = traces(&state)?;
    let mut up = Command::new(env!("CARGO_BIN_EXE_testbed")).arg("up").arg("--state").arg(&state).spawn()?;
    eventually("waiting for the kubelet", || Ok(state.join("cluster/pids/kubelet").exists().then_some(())))?;
    up.kill()?;
    up.wait()?;
    assert_ne!(traces(&state)?, before, "the killed run has left nothing, so this test proves nothing");

    let bed = Cluster::start(ClusterOptions { state: state.clone(), ..Default::default() }).await?;
    bed.kubectl(&["get", "nodes"])?;
    drop(bed);
    assert_eq!(cluster::left(&state), Vec::<String>::new());
    assert_eq!(traces(&state)?, before);
    Ok(())
}

/// A kept cluster, which is removed even if its test fails, because the next test needs its addresses.
struct Kept<'a>(&'a Path);

impl Kept<'_> {
    fn down(&self) -> Result<bool> {
        let mut down = Command::new(env!("CARGO_BIN_EXE_testbed"));
        Ok(down.arg("down").arg("--state").arg(self.0).status()?.success())
    }
}

impl Drop for Kept<'_> {
    fn drop(&mut self) {
        // This does no harm if the cluster was removed before.
        let _ = self.down();
    }
}

#[tokio::test]
async fn clusterctl_installs_the_core_provider_and_finds_it_in_a_kept_cluster() -> Result<()> {
    let _one = ONE.lock().await;
    let dir = tempfile::tempdir()?;
    let state = dir.path().join("state");
    let keep = Some(env!("CARGO_BIN_EXE_testbed").into());
    let kept = Kept(&state);
    drop(Cluster::start(ClusterOptions { state: state.clone(), keep }).await?);

    let bed = Cluster::attach(&state)?;
    cluster_api::install(&bed, &[]).await?;
    // Another provider is installed from files, in addition to the core provider.
    let files = dir.path().join("provider");
    fs::create_dir(&files)?;
    fs::write(files.join("metadata.yaml"), METADATA)?;
    fs::write(files.join("infrastructure-components.yaml"), COMPONENTS)?;
    let provider = Provider {
        name: "example".to_owned(),
        kind: ProviderKind::Infrastructure,
        version: "v1.0.0".to_owned(),
        dir: files,
    };
    cluster_api::install(&bed, &[provider]).await?;
    assert_eq!(
        bed.kubectl(&["get", "configmap", "-n", "example-system", "installed", "-o", "name"])?,
        "configmap/installed\n"
    );

    // The webhook of Cluster API works only if the API server has the CA of the signer.
    let object = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster",
        "metadata": {"name": "refused", "namespace": "default"},
        "spec": {"clusterNetwork": {"pods": {"cidrBlocks": ["nonsense"]}}},
    });
    let refused = apply(&bed.client().await?, &[object])
        .await
        .err()
        .context("the webhook did not reject the object")?;
    assert!(format!("{refused:#}").contains("cidrBlocks"), "{refused:#}");
    assert!(
        Cluster::start(ClusterOptions { state: state.clone(), keep: None }).await.is_err(),
        "a cluster is already running in this folder"
    );

    assert!(kept.down()?);
    assert_eq!(cluster::left(&state), Vec::<String>::new());
    Ok(())
}
