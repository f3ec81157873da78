//! The images of k0s's pods and of the conformance tests, built under their official names.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use testbed::debian;
use testbed::image::ImageBuilder;
use testbed::run::run;
use testbed::tools::{self, Files, Tool};

use crate::images::{self, with_busybox};
use crate::k0s::K0s;

/// Whatever the pods of a cluster with this k0s pull.
pub fn of_k0s(k0s: &K0s) -> Result<Vec<PathBuf>> {
    let listed = run(&k0s.binary, &["airgap", "list-images"])?;
    let mut archives = vec![images::haproxy()?, images::curl()?];
    for name in listed.lines() {
        let alone = |tool| anyhow::Ok(running(ImageBuilder::new(name), tool)?.user("65534:65534"));
        let image = match short(name) {
            "pause" => alone(Tool::Pause)?,
            "coredns" => alone(Tool::WorkloadCoredns)?,
            "metrics-server" => alone(Tool::MetricsServer)?,
            "apiserver-network-proxy-agent" => alone(Tool::KonnectivityAgent)?,
            "kube-proxy" => running(with_network_tools(name)?, Tool::KubeProxy)?,
            "kube-router" => running(with_network_tools(name)?, Tool::WorkloadKubeRouter)?,
            "cni-node" => cni_installer(name)?,
            _ => continue,
        };
        archives.push(image.build_cached()?);
    }
    Ok(archives)
}

/// Whatever the conformance tests pull.
pub fn of_tests() -> Result<Vec<PathBuf>> {
    debian::ensure(&["bind9-dnsutils", "netcat-openbsd"])?;
    let data = tools::files(Files::TestImages)?.join("test/images");
    let listed = run(tools::path(Tool::KubernetesTests)?, &["--list-images"])?;
    let mut archives = Vec::new();
    for name in listed.lines().filter(|name| name.starts_with("registry.k8s.io/")) {
        let image = match short(name) {
            "agnhost" => with_folder(agnhost(name)?, &data.join("agnhost/porter"), "")?.command(["pause"]),
            "nautilus" => {
                with_folder(agnhost(name)?, &data.join("nautilus/html"), "")?.command(["test-webserver"])
            }
            // One test compares an error message from `/bin/sh` with busybox's, so only the `sh` on PATH is bash.
            "busybox" => with_bash(with_busybox(name)?, "/usr/local/bin/sh").command(["sh"]),
            "nonewprivs" => ImageBuilder::new(name)
                .file(&tools::path(Tool::Agnhost)?, "/agnhost", 0o4755)
                .command(["/agnhost", "nonewprivs"]),
            "glibc-dns-testing" => with_clients(name)?,
            "pause" => running(ImageBuilder::new(name), Tool::Pause)?.user("65535:65535"),
            "etcd" => running(ImageBuilder::new(name), Tool::Etcd)?,
            "sample-apiserver" => running(ImageBuilder::new(name), Tool::SampleApiserver)?,
            "nginx" => nginx(name)?,
            _ => continue,
        };
        // Tests update pods from one tag to another, which must be another image.
        archives.push(image.env("IMAGE", name).build_cached()?);
    }
    Ok(archives)
}

/// The name without registry, folder and tag.
fn short(name: &str) -> &str {
    name.rsplit(['/', ':']).nth(1).unwrap_or_default()
}

fn running(image: ImageBuilder, tool: Tool) -> Result<ImageBuilder> {
    let (path, link) = (format!("/{}", tool.name()), format!("/usr/local/bin/{}", tool.name()));
    Ok(image.file(&tools::path(tool)?, &path, 0o755).symlink(&path, &link).entrypoint([path]))
}

fn with_folder(mut image: ImageBuilder, folder: &Path, target: &str) -> Result<ImageBuilder> {
    for entry in folder.read_dir().with_context(|| folder.display().to_string())? {
        let entry = entry?;
        image = image.file(&entry.path(), &format!("{target}/{}", entry.file_name().display()), 0o755);
    }
    Ok(image)
}

/// Busybox, and these programs of this computer.
fn with_programs(name: &str, paths: &[&str]) -> Result<ImageBuilder> {
    Ok(paths.iter().fold(with_busybox(name)?, |image, path| image.program(Path::new(path), path)))
}

fn with_network_tools(name: &str) -> Result<ImageBuilder> {
    with_iptables(with_programs(
        name,
        &["/usr/sbin/ipset", "/usr/sbin/conntrack", "/sbin/ip", "/sbin/bridge"],
    )?)
}

pub(crate) fn with_iptables(image: ImageBuilder) -> Result<ImageBuilder> {
    const IPTABLES: &str = "/usr/sbin/xtables-nft-multi";
    let mut image = image.program(Path::new(IPTABLES), IPTABLES);
    for family in ["iptables", "ip6tables"] {
        for verb in ["", "-save", "-restore"] {
            image = image.symlink(IPTABLES, &format!("/usr/sbin/{family}{verb}"));
        }
    }
    let extensions = format!("/usr/lib/{}-linux-gnu/xtables", std::env::consts::ARCH);
    Ok(with_folder(image, Path::new(&extensions), &extensions)?
        .with_shared_libs(&Path::new(&extensions).join("libxt_statistic.so"))
        .file(Path::new("/etc/protocols"), "/etc/protocols", 0o644)
        .text("/etc/iproute2/rt_tables", "", 0o644))
}

fn cni_installer(name: &str) -> Result<ImageBuilder> {
    let plugins = ["bridge", "host-local", "loopback", "portmap"].map(|it| format!("/usr/lib/cni/{it}"));
    let image = with_programs(name, &plugins.each_ref().map(String::as_str))?;
    Ok(image.entrypoint(["sh", "-c", "cp -f /usr/lib/cni/* /host/opt/cni/bin/"]))
}

fn with_clients(name: &str) -> Result<ImageBuilder> {
    let clients =
        ["/usr/bin/curl", "/usr/bin/dig", "/usr/bin/nslookup", "/usr/bin/getent", "/bin/ss", "/bin/ip"];
    Ok(with_bash(with_programs(name, &clients)?, "/bin/sh")
        .program(Path::new("/bin/nc.openbsd"), "/bin/nc")
        .text("/etc/nsswitch.conf", "hosts: files dns\n", 0o644))
}

/// The shell of Debian's busybox ignores `PATH` for its applets, and drops variables with names such as `data-1`.
fn with_bash(image: ImageBuilder, link: &str) -> ImageBuilder {
    image.program(Path::new("/bin/bash"), "/bin/bash").symlink("/bin/bash", link)
}

fn agnhost(name: &str) -> Result<ImageBuilder> {
    Ok(running(with_clients(name)?, Tool::Agnhost)?
        .symlink("agnhost", "/agnhost-2")
        .directory("/uploads", 0o755))
}

/// A web server under this name.
pub fn nginx(name: &str) -> Result<ImageBuilder> {
    Ok(with_busybox(name)?
        .program(&debian::unpacked("nginx", "usr/sbin/nginx")?, "/usr/sbin/nginx")
        .text("/etc/group", "root:x:0:\n", 0o644)
        .text(
            "/etc/nginx/nginx.conf",
            "user root; pid /tmp/pid; events {} http { access_log off; server {} }",
            0o644,
        )
        .text("/usr/share/nginx/html/index.html", "Welcome to nginx!\n", 0o644)
        .directory("/var/lib/nginx", 0o755)
        .command(["nginx", "-g", "daemon off;"]))
}
