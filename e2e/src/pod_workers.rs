//! What whole workers in pods need on the test bed: an image like the official one, and a registry mirror.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use testbed::cluster::network::{BRIDGE, NODE_IP, TABLE};
use testbed::image::ImageBuilder;
use testbed::registry::Registry;
use testbed::{Cluster, debian};

use crate::images::{K0S, USERS, k0s_name, with_busybox};
use crate::k0s::K0s;
use crate::mirrored;

/// The value for `kubectl k0smotron up --image`.
pub const IMAGE: &str = "testbed.local/k0s-with-mirror";
/// The same with shared binaries.
pub const RECOMMENDED: &str = "testbed.local/k0s-unpacked-with-mirror";

/// This computer may lack `CAP_SYS_RESOURCE`, without which containers cannot lower their OOM score.
const CONTAINERD: &str = r#"version = 3
[plugins."io.containerd.cri.v1.images".registry]
config_path = "/etc/k0s/certs.d"
[plugins."io.containerd.cri.v1.runtime"]
restrict_oom_score_adj = true
"#;

/// Imports [`IMAGE`], and starts the mirror from which its workers pull k0s's images and busybox.
pub async fn serve(cluster: &Cluster, k0s: &K0s) -> Result<Registry> {
    ensure!(k0s.genuine(), "whole workers cannot use {}; set K0S_BINARY", k0s.describe());
    cluster.import(&image(k0s, IMAGE)?.build_cached()?)?;
    // Workers send what they cannot route to their gateway, and it must not leave this computer.
    let rule = format!("iifname {BRIDGE} oifname != {BRIDGE} ip daddr 10.242.0.0/15 drop");
    let chain =
        format!("table ip {TABLE} {{ chain workers {{ type filter hook forward priority 0; {rule}; }}; }}");
    testbed::run::run("nft", &[&chain])?;
    let folder = cluster.dir().join("mirror");
    std::fs::create_dir_all(&folder)?;
    let registry = Registry::at(NODE_IP.parse()?, &folder).await?;
    mirrored::of_k0s(k0s)?
        .iter()
        .chain([&testbed::image::busybox()?])
        .try_for_each(|it| registry.mirror(it))?;
    // With a Service, the image does not depend on the registry's port.
    let port: u16 = registry.address().rsplit_once(':').context("the registry has no port")?.1.parse()?;
    let metadata = json!({"name": "mirror", "namespace": "kube-system", "labels": {"kubernetes.io/service-name": "mirror"}});
    let objects = [
        json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"ports": [{"port": 80}]}}),
        json!({
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata, "addressType": "IPv4",
            "endpoints": [{"addresses": [NODE_IP]}], "ports": [{"port": port}],
        }),
    ];
    testbed::control_plane::apply(&cluster.client().await?, &objects).await?;
    Ok(registry)
}

/// Imports [`RECOMMENDED`] with this version of k0s.
pub fn import_recommended(cluster: &Cluster, k0s: &K0s) -> Result<()> {
    cluster.import(&crate::unpacked::add_to(image(k0s, RECOMMENDED)?, k0s)?.build_cached()?)
}

/// Makes the managers give new clusters an image of this repository, as `hack/install` does.
pub fn recommend(cluster: &Cluster, repository: &str) -> Result<()> {
    let kubectl = |args: &[&str]| cluster.kubectl(&[args, &["--namespace", crate::bed::NAMESPACE]].concat());
    let names = kubectl(&["get", "deployments", "--output=name"])?;
    for name in names.lines().filter(|it| it.ends_with("-manager") || it.ends_with("-control-plane")) {
        kubectl(&["set", "env", name, &format!("K0SMOTRON_UNPACKED_K0S_IMAGE={repository}")])?;
        kubectl(&["rollout", "status", name, "--timeout=3m"])?;
    }
    Ok(())
}

/// Like the official image it has busybox, iptables, tini and k0s. A local build of k0s also needs shared libraries.
fn image(k0s: &K0s, repository: &str) -> Result<ImageBuilder> {
    Ok(mirrored::with_iptables(with_busybox(&k0s_name(&k0s.version).replace(K0S, repository))?)?
        .with_shared_libs(&debian::private_binary("runc")?)
        .with_shared_libs(Path::new("/usr/sbin/xtables-legacy-multi"))
        .file(&k0s.binary, "/usr/local/bin/k0s", 0o755)
        .file(Path::new("/usr/bin/tini-static"), "/sbin/tini", 0o755)
        .text("/etc/passwd", USERS, 0o644)
        .text("/etc/group", "root:x:0:\nnogroup:x:65533:\n", 0o644)
        .text("/etc/k0s/containerd.d/test-bed.toml", CONTAINERD, 0o644)
        .text("/etc/k0s/certs.d/_default/hosts.toml", "server = \"http://mirror.kube-system.svc\"\n", 0o644)
        .directory("/run", 0o755)
        .symlink("../run", "/var/run")
        .entrypoint(["/sbin/tini", "--"]))
}
