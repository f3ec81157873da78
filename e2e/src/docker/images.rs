//! The node image and the load balancer image. The provider pulls no image that the engine already has.

use std::fs;
use std::path::PathBuf;

use anyhow::Result;
use testbed::image::{ImageBuilder, PAUSE};
use testbed::machine;

use super::Engine;
use crate::host_images::HostImages;
use crate::k0s::K0s;
use crate::{images, machines};

/// The node image, for `customImage`.
pub const NODE: &str = "testbed.local/node:1";
/// The provider's default.
const BALANCER: &str = "kindest/haproxy:v20230606-42a2262b";

pub(super) async fn load(engine: &Engine, k0s: &K0s, other: Option<&K0s>) -> Result<()> {
    let (record, sources) = (engine.shared.join("images-from"), format!("{k0s:?} {other:?}"));
    if fs::read_to_string(&record).is_ok_and(|recorded| recorded == sources) {
        return Ok(());
    }
    for k0s in [k0s].into_iter().chain(other) {
        machines::import_images(&engine.host, k0s).await?;
    }
    engine.host.import_image(&images::tunnel_client()?).await?;
    let export =
        "ctr -n k8s.io images export /shared/pods.tar $(ctr -n k8s.io images ls -q | grep -v ^sha256:)";
    engine.host.exec(export).await?;
    for image in [balancer()?, node(engine, k0s).await?] {
        engine.docker(&["load", "--input", &image.to_string_lossy()]).await?;
    }
    Ok(fs::write(record, sources)?)
}

async fn node(engine: &Engine, k0s: &K0s) -> Result<PathBuf> {
    const UNITS: &str = "/etc/systemd/system";
    let import =
        "[Service]\nTimeoutStartSec=300\nExecStartPost=ctr -n k8s.io images import --no-unpack /pods.tar\n";
    let environment = format!("[Manager]\nDefaultEnvironment=GOGC={}\n", testbed::process::GOGC);
    let mut image = ImageBuilder::new(NODE)
        .based_on(&machine::rootfs::ensure().await?)
        .file(&k0s.binary, machines::K0S, 0o755)
        .file(&engine.shared.join("pods.tar"), "/pods.tar", 0o644)
        .text("/etc/resolv.host", &engine.host.read_file("/etc/resolv.conf").await?, 0o644)
        .text("/etc/systemd/system.conf.d/go.conf", &environment, 0o644)
        .text("/etc/containerd/config.toml", &machine::containerd(PAUSE), 0o644)
        .text(&format!("{UNITS}/containerd.service.d/images.conf"), import, 0o644)
        .symlink(
            "/lib/systemd/system/containerd.service",
            &format!("{UNITS}/multi-user.target.wants/containerd.service"),
        )
        .symlink("/dev/null", &format!("{UNITS}/ssh.service"))
        // The provider interprets the bootstrap data itself.
        .text("/etc/cloud/cloud-init.disabled", "", 0o644)
        // It runs `crictl ps` only to see whether containerd answers, and Debian has no crictl.
        .text("/usr/local/bin/crictl", "#!/bin/sh\nexec ctr version\n", 0o755)
        .text("/entrypoint.sh", include_str!("node.sh"), 0o755)
        .entrypoint(["/entrypoint.sh"])
        .env("container", "docker");
    // A k0s that was built without these binaries looks for them in its own folder.
    for binary in ["xtables-legacy-multi", "xtables-nft-multi"] {
        image = image.symlink(&format!("/usr/sbin/{binary}"), &format!("/var/lib/k0s/bin/{binary}"));
    }
    if !HostImages::of(k0s)?.bring_a_pod_network() {
        image =
            image.text("/etc/cni/net.d/10-bridge.conflist", &machine::conflist("10.242.NODE.0/24"), 0o644);
    }
    image.build_cached()
}

fn balancer() -> Result<PathBuf> {
    images::with_busybox(BALANCER)?
        .program(machine::haproxy()?, "/usr/sbin/haproxy")
        // The provider's configuration asks for 200,000 file descriptors, and a test bed host allows 20,000.
        .text("/usr/local/sbin/haproxy", "#!/bin/sh\nexec /usr/sbin/haproxy -n 2000 \"$@\"\n", 0o755)
        .text("/usr/local/etc/haproxy/haproxy.cfg", "frontend unconfigured\n  bind :6443\n", 0o644)
        .build_cached()
}
