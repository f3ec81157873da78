//! Starts containerd, kubelet, kube-proxy and DNS on this computer, each with its own files and sockets.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use super::network::{BRIDGE, NODE_IP, NODE_IPV6, POD_SUBNET, POD_SUBNET_V6, per_family};
use super::{NODE, cgroups};
use crate::image::PAUSE;
use crate::process::{Lifetime, Process, Program};
use crate::run::run;
use crate::tools::{Tool, ToolPaths};
use crate::{debian, timeout};

/// The socket of containerd. The path of a Unix socket can have 107 bytes at most, so it is short.
pub fn socket(dir: &Path) -> String {
    dir.join("containerd.sock").display().to_string()
}

/// The folder that says at which address containerd finds a registry. It is read at each pull.
pub fn registries(dir: &Path) -> PathBuf {
    dir.join("registries")
}

pub fn containerd(dir: &Path) -> Result<Process> {
    let quoted = |path: &Path| json!(path.display().to_string()).to_string();
    let cni = dir.join("cni");
    fs::create_dir_all(&cni)?;
    let network = json!({
        "cniVersion": "0.4.0", "name": "k0smotron-testbed",
        "plugins": [{
            "type": "bridge", "bridge": BRIDGE, "isGateway": true, "hairpinMode": true,
            "ipam": {
                "type": "host-local", "dataDir": dir.join("addresses"),
                "ranges": per_family(
                    json!([{"subnet": POD_SUBNET, "rangeStart": "10.210.0.10", "gateway": NODE_IP}]),
                    json!([{"subnet": POD_SUBNET_V6, "gateway": NODE_IPV6}]),
                ),
                "routes": per_family(json!({"dst": "0.0.0.0/0"}), json!({"dst": "::/0"})),
            },
        }],
    });
    fs::write(cni.join("10-testbed.conflist"), network.to_string())?;
    // restrict_oom_score_adj: without it runc would reject all pods if root lacks CAP_SYS_RESOURCE.
    // opt and nri: by default they use the same folder and socket as the user's containerd.
    let config = format!(
        r#"version = 2
root = {root}
state = {state}
[grpc]
  address = {socket}
[plugins."io.containerd.internal.v1.opt"]
  path = {opt}
[plugins."io.containerd.nri.v1.nri"]
  disable = true
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{PAUSE}"
  restrict_oom_score_adj = true
  netns_mounts_under_state_dir = true
  stream_server_address = "127.0.0.1"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
      Root = {runc}
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = {cni}
  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = {registries}
"#,
        registries = quoted(&registries(dir)),
        opt = quoted(&dir.join("containerd-opt")),
        root = quoted(&dir.join("containerd")),
        state = quoted(&dir.join("containerd-run")),
        socket = json!(socket(dir)),
        runc = quoted(&dir.join("runc")),
        cni = quoted(&cni),
    );
    let path = dir.join("containerd.toml");
    fs::write(&path, config)?;
    // It looks for its shim and for runc in PATH, which may have Docker's.
    let binaries = debian::private_binaries()?;
    Program::new("containerd", &binaries.join("containerd"), Lifetime::Independent)
        .env("PATH", format!("{}:{}", binaries.display(), std::env::var("PATH").unwrap_or_default()))
        .args([Path::new("--config"), &path])
        .start(dir)
}

/// Runs ctr in the kubelet's namespace.
pub fn ctr(dir: &Path, args: &[&str]) -> Result<String> {
    run(debian::private_binary("ctr")?, &[&["-a", &socket(dir), "-n", "k8s.io"], args].concat())
}

/// Waits until containerd answers.
pub async fn containerd_answers(dir: &Path, containerd: &Process) -> Result<()> {
    let start = Instant::now();
    while ctr(dir, &["version"]).is_err() {
        containerd.check()?;
        if start.elapsed() > timeout::minutes(1) {
            bail!("containerd does not answer");
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// Imports an image file.
pub fn import(dir: &Path, image: &Path) -> Result<()> {
    let image = image.to_str().context("the path of the image is not valid UTF-8")?;
    ctr(dir, &["images", "import", image]).map(drop)
}

pub fn kubelet_config(dir: &Path) -> Value {
    json!({
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
        "address": NODE_IP, "healthzPort": 0, "readOnlyPort": 0,
        "failCgroupV1": false, "cgroupDriver": "cgroupfs", "cgroupRoot": format!("/{}", cgroups::GROUP),
        "failSwapOn": false,
        "containerRuntimeEndpoint": format!("unix://{}", socket(dir)),
        "authentication": {
            "anonymous": {"enabled": false}, "webhook": {"enabled": true},
            "x509": {"clientCAFile": dir.join("pki/ca.crt")},
        },
        "authorization": {"mode": "Webhook"},
        "clusterDNS": [NODE_IP], "clusterDomain": "cluster.local",
        // The test bed may use all that is left of disk and memory. Images must not be deleted, because they are
        // imported and not pulled.
        "evictionHard": {
            "memory.available": "50Mi", "nodefs.available": "1%", "nodefs.inodesFree": "1%",
            "imagefs.available": "1%", "imagefs.inodesFree": "1%",
        },
        "imageGCHighThresholdPercent": 100,
        // The nftables table of the test bed translates addresses, and kube-proxy does not need the chains of the
        // kubelet.
        "makeIPTablesUtilChains": false,
        "podLogsDir": dir.join("pod-logs"),
        "volumePluginDir": dir.join("volume-plugins"),
        "maxPods": 230,
        "serializeImagePulls": false,
        "registryPullQPS": 0, "eventRecordQPS": 0,
        "kubeAPIQPS": 100, "kubeAPIBurst": 200,
        "syncFrequency": "10s", "nodeStatusUpdateFrequency": "5s",
    })
}

pub fn kubelet(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    let path = dir.join("kubelet.json");
    fs::write(&path, kubelet_config(dir).to_string())?;
    Program::new("kubelet", tools.get(Tool::Kubelet)?, Lifetime::Independent)
        .args([
            format!("--config={}", path.display()),
            format!("--kubeconfig={}", dir.join("kubelet.kubeconfig").display()),
            format!("--root-dir={}", dir.join("kubelet").display()),
            format!("--cert-dir={}", dir.join("kubelet-pki").display()),
            format!("--node-ip={}", per_family(NODE_IP, NODE_IPV6).join(",")),
            format!("--hostname-override={NODE}"),
        ])
        .start(dir)
}

pub fn kube_proxy_config(dir: &Path, node: &str, address: &str, pods: &str) -> Value {
    json!({
        "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration",
        "mode": "nftables", "clusterCIDR": per_family(pods, POD_SUBNET_V6).join(","), "hostnameOverride": node,
        "bindAddress": address, "nodePortAddresses": per_family(format!("{address}/32"), format!("{NODE_IPV6}/128")),
        "clientConnection": {"kubeconfig": dir.join("kube-proxy.kubeconfig")},
        "healthzBindAddress": format!("{address}:10256"), "metricsBindAddress": format!("{address}:10249"),
        // The settings of this computer stay unchanged.
        "conntrack": {"maxPerCore": 0, "min": 0, "tcpEstablishedTimeout": "0s", "tcpCloseWaitTimeout": "0s"},
        "nftables": {"syncPeriod": "30s", "minSyncPeriod": "100ms"},
    })
}

pub fn kube_proxy(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    let config = kube_proxy_config(dir, NODE, NODE_IP, POD_SUBNET);
    let path = dir.join("kube-proxy.json");
    fs::write(&path, config.to_string())?;
    // At its start it cleans up after its other modes. With modprobe in PATH, that would flush the user's IPVS table.
    let binaries = dir.join("kube-proxy-path");
    fs::create_dir_all(&binaries)?;
    let link = r#"ln -sf "$(command -v nft)" "$(command -v setsid)" "$0""#;
    run("sh", &["-c", link, &binaries.to_string_lossy()])?;
    Program::new("kube-proxy", tools.get(Tool::KubeProxy)?, Lifetime::Independent)
        .env("PATH", binaries)
        .args([format!("--config={}", path.display())])
        .start(dir)
}

pub fn coredns(dir: &Path, tools: &ToolPaths) -> Result<Process> {
    let path = dir.join("Corefile");
    let kubeconfig = dir.join("coredns.kubeconfig");
    let corefile = format!(
        ".:53 {{\n  bind {NODE_IP}\n  errors\n  ready {NODE_IP}:8181\n  cache 5\n  kubernetes cluster.local in-addr.arpa \
         {{\n    kubeconfig {}\n  }}\n}}\n",
        kubeconfig.display()
    );
    fs::write(&path, corefile)?;
    Program::new("coredns", tools.get(Tool::Coredns)?, Lifetime::Independent)
        .args([Path::new("-conf"), &path])
        .start(dir)
}
