//! The files and mounts that make a machine a node.

use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use anyhow::Result;
use serde_json::{Value, json};

use super::{ZONE_LABEL, images, settings};
use crate::cluster::{Cluster, node};
use crate::image::PAUSE;
use crate::machine::{self, MachineFile, MachineOptions, Mount};
use crate::tools::{self, Tool};

/// The command that imports new images.
pub const IMPORT: &str = "/usr/local/bin/import-images";
/// The folder for the settings of kubelet and kube-proxy.
const ETC: &str = "/etc/node";

pub fn options(cluster: &Cluster, name: &str, zone: &str, address: Ipv4Addr) -> Result<MachineOptions> {
    let (dir, subnet) = (cluster.dir(), machine::pod_subnet(address));
    let (own, volumes) = (settings(&dir).join(name), dir.join("volumes").join(name));
    fs::create_dir_all(own.join("pki"))?;
    fs::create_dir_all(&volumes)?;
    for file in ["pki/ca.crt", "kube-proxy.kubeconfig"] {
        fs::copy(dir.join(file), own.join(file))?;
    }
    cluster
        .access(&format!("system:node:{name}"), &["system:nodes"])?
        .write(&own.join("kubelet.kubeconfig"))?;

    let mut kubelet = node::kubelet_config(Path::new(ETC));
    kubelet["address"] = json!(address);
    kubelet["cgroupRoot"] = json!("/");
    kubelet["containerRuntimeEndpoint"] = json!("unix:///run/containerd/containerd.sock");
    kubelet["podLogsDir"] = json!("/var/log/pods");
    kubelet["volumePluginDir"] = json!("/opt/volume-plugins");
    kubelet["maxPods"] = json!(60);
    fs::write(own.join("kubelet.json"), kubelet.to_string())?;
    let proxy = node::kube_proxy_config(Path::new(ETC), name, &address.to_string(), &subnet);
    fs::write(own.join("kube-proxy.json"), proxy.to_string())?;

    let mut pods: Value = serde_json::from_str(&machine::conflist(&subnet))?;
    pods["plugins"][0]["ipMasq"] = false.into();
    let containerd = machine::containerd(PAUSE)
        + "[plugins.\"io.containerd.grpc.v1.cri\".registry]\nconfig_path = \"/etc/registries\"\n";
    // /var/lib/k0s is no overlay, so the kubelet can measure it.
    let kubelet = format!(
        "ExecStartPre={IMPORT}\nExecStart=/usr/local/bin/kubelet --config={ETC}/kubelet.json \
         --kubeconfig={ETC}/kubelet.kubeconfig --root-dir=/var/lib/k0s/kubelet --node-ip={address} \
         --node-labels={ZONE_LABEL}={zone}"
    );
    let proxy = format!("ExecStart=/usr/local/bin/kube-proxy --config={ETC}/kube-proxy.json");
    let file =
        |path: &str, content: &str, mode| MachineFile { path: path.into(), content: content.into(), mode };
    let mount = |source: PathBuf, target: &str| Mount { source, target: target.into(), read_only: true };
    Ok(MachineOptions {
        name: name.into(),
        ip: Some(address),
        worker: true,
        pod_network: true,
        files: vec![
            file("/etc/cloud/cloud-init.disabled", "", 0o644),
            file("/etc/cni/net.d/10-bridge.conflist", &pods.to_string(), 0o644),
            file("/etc/containerd/config.toml", &containerd, 0o644),
            file("/etc/systemd/system/kubelet.service", &unit(&kubelet), 0o644),
            file("/etc/systemd/system/kube-proxy.service", &unit(&proxy), 0o644),
            file("/opt/volume-plugins/testbed~disk/disk", include_str!("disk.sh"), 0o755),
            file(IMPORT, include_str!("import-images.sh"), 0o755),
        ],
        mounts: vec![
            mount(tools::path(Tool::Kubelet)?, "/usr/local/bin/kubelet"),
            mount(tools::path(Tool::KubeProxy)?, "/usr/local/bin/kube-proxy"),
            mount(own, ETC),
            mount(node::registries(&dir), "/etc/registries"),
            mount(images(&dir), "/images"),
            Mount { read_only: false, ..mount(volumes, "/disks") },
        ],
        ..MachineOptions::default()
    })
}

fn unit(commands: &str) -> String {
    format!(
        "[Unit]\nAfter=containerd.service\n[Service]\n{commands}\nRestart=always\nRestartSec=3\nTimeoutStartSec=600\n\
         [Install]\nWantedBy=multi-user.target\n"
    )
}
