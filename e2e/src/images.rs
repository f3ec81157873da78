//! Builds the images for pods of the test bed, and imports them.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
pub use testbed::cluster_api::{MANAGER_IMAGE as MANAGER, manager_image as manager};
use testbed::image::ImageBuilder;
use testbed::tools::{self, Tool};
use testbed::{Cluster, debian, machine};

use crate::host_images::HostImages;
use crate::k0s::K0s;
pub use crate::unpacked::{K0S_UNPACKED, k0s_unpacked, with_k0s_unpacked};
use crate::{run, stand_in, unpacked};

/// The default etcd image of hosted control planes.
pub const ETCD: &str = "quay.io/k0sproject/etcd:v3.7.1";
/// The default image of Prometheus.
pub const PROMETHEUS: &str = "quay.io/k0sproject/prometheus:v2.44.0";
/// An image with curl and a shell.
pub const CURL: &str = "testbed.local/curl:1";
/// The default k0s image of hosted control planes, without its tag.
pub(crate) const K0S: &str = "quay.io/k0sproject/k0s";

/// The users in the genuine image, with their IDs. k0s runs each component as a separate user.
pub(crate) const USERS: &str = "root:x:0:0:root:/root:/bin/sh\n\
    etcd:x:100:65533::/var/lib/k0s:/sbin/nologin\n\
    kube-apiserver:x:101:65533::/var/lib/k0s:/sbin/nologin\n\
    kube-scheduler:x:102:65533::/var/lib/k0s:/sbin/nologin\n\
    konnectivity-server:x:103:65533::/var/lib/k0s:/sbin/nologin\n";

/// The name of the image of hosted control planes with this version of k0s.
pub fn k0s_name(version: &str) -> String {
    format!("{K0S}:{}", version.replace("+k0s", "-k0s"))
}

/// Imports the image of hosted control planes: the archive in `K0S_IMAGE`, or one that is built from the program.
/// If the managers use the image with shared binaries, that is imported too.
pub fn import_k0s(cluster: &Cluster, k0s: &K0s) -> Result<()> {
    if unpacked::is_selected() {
        cluster.import(&k0s_unpacked(k0s)?)?;
    }
    let Some(archive) = &k0s.image else { return cluster.import(&self::k0s(k0s)?) };
    let before = cluster.images()?;
    cluster.import(archive).with_context(|| format!("K0S_IMAGE={}", archive.display()))?;
    let desired = k0s_name(&k0s.version);
    let after = cluster.images()?;
    let new: Vec<_> =
        after.iter().filter(|name| !before.contains(name) && !name.starts_with("sha256:")).collect();
    match new[..] {
        // The archive may contain it under another name (docker.io/k0sproject/k0s, or a mirror).
        [name] if *name != desired => cluster.tag(name, &desired),
        _ if after.contains(&desired) => Ok(()),
        _ => bail!("K0S_IMAGE={} contains {new:?}; expected one image, {desired}", archive.display()),
    }
}

/// Builds the image of hosted control planes from the program.
pub fn k0s(k0s: &K0s) -> Result<PathBuf> {
    with_k0s(k0s)?.build_cached()
}

/// Begins that image.
pub fn with_k0s(k0s: &K0s) -> Result<ImageBuilder> {
    with_k0s_as(k0s, &k0s_name(&k0s.version))
}

/// The same under another name.
pub(crate) fn with_k0s_as(k0s: &K0s, name: &str) -> Result<ImageBuilder> {
    let mut image = with_busybox(name)?
        .text("/etc/passwd", USERS, 0o644)
        .text("/etc/group", "root:x:0:\nnogroup:x:65533:\n", 0o644)
        // In the genuine image too, tini is process 1, and the entrypoint executes its arguments.
        .file(Path::new("/usr/bin/tini-static"), "/sbin/tini", 0o755)
        .text("/entrypoint.sh", "#!/bin/sh\nexec \"$@\"\n", 0o755)
        .entrypoint(["/sbin/tini", "--", "/entrypoint.sh"])
        .env("KUBECONFIG", "/var/lib/k0s/pki/admin.conf")
        .command(["k0s", "controller", "--enable-worker"])
        .env("GOGC", testbed::process::GOGC)
        .directory("/run", 0o755)
        .directory("/var/lib/k0s", 0o755)
        .directory("/etc/k0s", 0o755);
    match &k0s.bundle {
        None => image = image.file(&k0s.binary, "/usr/local/bin/k0s", 0o755),
        Some(bundle) => {
            for (source, target) in stand_in::pod_files(bundle)? {
                image = image.file(&source, &target, 0o755);
            }
        }
    }
    Ok(image)
}

/// Builds an image with which k0s can also be a worker in a pod. What the genuine one has from Alpine, and what a k0s that
/// was built without its programs lacks, comes from the root file system of hosts.
pub async fn k0s_for_workers(k0s: &K0s, repository: &str) -> Result<PathBuf> {
    const ENTRYPOINT: &str = "#!/bin/sh\n\
        if [ -e /images ] && [ -e /etc/k0s-token ]; then\n\
          mkdir -p /var/lib/k0s/bin && cp -r /images /var/lib/k0s && ln -sf /usr/sbin/xtables-*-multi /var/lib/k0s/bin\n\
        fi\n\
        exec /usr/bin/tini -- \"$@\"\n";
    let mut image = ImageBuilder::new(&k0s_name(&k0s.version).replace(K0S, repository))
        .based_on(&machine::rootfs::ensure().await?)
        .file(&k0s.binary, "/usr/local/bin/k0s", 0o755)
        .file(Path::new("/usr/bin/tini-static"), "/usr/bin/tini", 0o755)
        .text("/etc/passwd", USERS, 0o644)
        .text("/entrypoint.sh", ENTRYPOINT, 0o755)
        .entrypoint(["/entrypoint.sh"])
        .env("CONTAINERD_ADDRESS", "/run/k0s/containerd.sock");
    if k0s.genuine() {
        image = image
            .text("/etc/k0s/containerd.toml", &machine::containerd(testbed::image::PAUSE), 0o644)
            .file(&testbed::image::pause()?, "/images/pause.tar", 0o644);
    }
    if !HostImages::of(k0s)?.bring_a_pod_network() {
        image = image
            .text("/etc/cni/net.d/10-bridge.conflist", &machine::conflist("10.242.0.0/24"), 0o644)
            .file(&stand_in::host_images(&k0s.version)?, "/images/substitutes.tar", 0o644);
    }
    image.file(&testbed::image::busybox()?, "/images/busybox.tar", 0o644).build_cached()
}

/// Builds the image of etcd pods, with a shell, etcd, etcdctl, etcdutl and the user of the real image.
pub fn etcd() -> Result<PathBuf> {
    with_etcd()?.build_cached()
}

/// Begins that image.
pub fn with_etcd() -> Result<ImageBuilder> {
    Ok(with_busybox(ETCD)?
        .file(&tools::path(Tool::HostedEtcd)?, "/usr/local/bin/etcd", 0o755)
        .file(&tools::path(Tool::HostedEtcdctl)?, "/usr/local/bin/etcdctl", 0o755)
        .file(&tools::path(Tool::HostedEtcdutl)?, "/usr/local/bin/etcdutl", 0o755)
        .user("1001:1001"))
}

/// Builds an image with the HAProxy of Debian, under the name that workers behind an ingress use by default.
pub fn haproxy() -> Result<PathBuf> {
    let program = machine::haproxy()?;
    // The user is that of the official image. Two proxies can share a port only if they have the same.
    with_busybox("docker.io/library/haproxy:2.8")?
        .program(program, "/usr/local/sbin/haproxy")
        .entrypoint(["haproxy"])
        .user("99:99")
        .build_cached()
}

/// Builds images with the Prometheus and the nginx of Debian, under the names that the sidecars for metrics use by default.
pub fn sidecars() -> Result<[PathBuf; 2]> {
    debian::ensure(&["libpcre2-8-0", "libssl3", "zlib1g"])?;
    let (prometheus, nginx) =
        (debian::unpacked("prometheus", "usr/bin/prometheus")?, debian::unpacked("nginx", "usr/sbin/nginx")?);
    Ok([
        with_busybox(PROMETHEUS)?.program(&prometheus, "/bin/prometheus").build_cached()?,
        with_busybox("docker.io/library/nginx:1.19.10")?.program(&nginx, "/usr/sbin/nginx").build_cached()?,
    ])
}

/// Builds the image [`CURL`].
pub fn curl() -> Result<PathBuf> {
    with_busybox(CURL)?.program(Path::new("/usr/bin/curl"), "/usr/bin/curl").build_cached()
}

/// Builds the image of tunnel servers.
pub fn tunnel_server() -> Result<PathBuf> {
    of_frp(Tool::Frps)
}

/// Builds the image of tunnel clients.
pub fn tunnel_client() -> Result<PathBuf> {
    of_frp(Tool::Frpc)
}

/// It has the name of the official image of the version that was built, which must be the default of the manager.
fn of_frp(tool: Tool) -> Result<PathBuf> {
    ImageBuilder::new(&format!("docker.io/fatedier/{}:{}", tool.name(), tools::version(tool)?))
        .file(&tools::path(tool)?, &format!("/usr/bin/{}", tool.name()), 0o755)
        .build_cached()
}

/// Begins an image that has a shell and the usual commands.
pub fn with_busybox(name: &str) -> Result<ImageBuilder> {
    let program = &debian::private_binary("busybox")?;
    let mut image = ImageBuilder::new(name).file(program, "/bin/busybox", 0o755);
    for applet in
        run::output(&program.to_string_lossy(), &["--list"])?.lines().filter(|applet| *applet != "busybox")
    {
        image = image.symlink("/bin/busybox", &format!("/bin/{applet}"));
    }
    Ok(image.directory("/tmp", 0o1777).text("/etc/passwd", "root:x:0:0:root:/root:/bin/sh\n", 0o644))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_etcd_image_has_the_name_and_the_version_of_the_default() -> Result<()> {
        assert_eq!(ETCD, api::defaults::ETCD_IMAGE);
        for tool in [Tool::HostedEtcd, Tool::HostedEtcdctl, Tool::HostedEtcdutl] {
            let version = tools::version(tool)?;
            assert!(ETCD.ends_with(&format!(":{version}")), "e2e/tools/hosted-etcd has {version}");
        }
        Ok(())
    }
}
