//! Programs that are published as releases with a checksum.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::download::{Downloader, Outcome, Published};
use crate::{Tool, architecture, cache_dir, version};

/// A file of a release: a program, or an archive with several programs.
pub struct Release {
    pub file: Published,
    /// For an archive: the folder in it with the programs, with a slash at the end; empty if they are not in a
    /// folder.
    pub archive: Option<String>,
}

/// The release that contains a tool; `None` if the project publishes only images.
pub fn release(tool: Tool, version: &str) -> Option<Release> {
    let arch = architecture();
    match tool {
        Tool::KubeApiserver
        | Tool::KubeControllerManager
        | Tool::KubeScheduler
        | Tool::Kubectl
        | Tool::Kubelet
        | Tool::KubeProxy => {
            let url = format!("https://dl.k8s.io/{version}/bin/linux/{arch}/{}", tool.name());
            let sums = Some(format!("{url}.sha256"));
            Some(Release { file: Published { url, sums }, archive: None })
        }
        Tool::Etcd
        | Tool::Etcdctl
        | Tool::Etcdutl
        | Tool::HostedEtcd
        | Tool::HostedEtcdctl
        | Tool::HostedEtcdutl => {
            let base = format!("https://github.com/etcd-io/etcd/releases/download/{version}");
            let folder = format!("etcd-{version}-linux-{arch}");
            let file = Published {
                url: format!("{base}/{folder}.tar.gz"),
                sums: Some(format!("{base}/SHA256SUMS")),
            };
            Some(Release { file, archive: Some(folder + "/") })
        }
        Tool::Coredns => {
            let number = version.trim_start_matches('v');
            let url = format!(
                "https://github.com/coredns/coredns/releases/download/{version}/coredns_{number}_linux_{arch}.tgz"
            );
            let sums = Some(format!("{url}.sha256"));
            Some(Release { file: Published { url, sums }, archive: Some(String::new()) })
        }
        // Cluster API publishes no checksums, so clusterctl is downloaded only if its checksum is pinned.
        Tool::Clusterctl => {
            let url = format!(
                "https://github.com/kubernetes-sigs/cluster-api/releases/download/{version}/clusterctl-linux-{arch}"
            );
            Some(Release { file: Published { url, sums: None }, archive: None })
        }
        Tool::ClusterApiManager
        | Tool::Kine
        | Tool::KonnectivityServer
        | Tool::KonnectivityAgent
        | Tool::Frps
        | Tool::Frpc
        | Tool::IgnitionCompare
        | Tool::Ignition
        | Tool::Kwok
        | Tool::Traefik
        | Tool::NatsServer
        | Tool::MetricsServer
        | Tool::KubeRouter
        | Tool::Helm
        | Tool::Actionlint
        | Tool::AwsProvider
        | Tool::KubeVirtProvider
        | Tool::VSphereProvider
        | Tool::Vcenter
        | Tool::WorkloadCoredns
        | Tool::WorkloadKubeRouter
        | Tool::KubernetesTests
        | Tool::Ginkgo
        | Tool::Agnhost
        | Tool::SourceController
        | Tool::KustomizeController
        | Tool::Velero
        | Tool::VeleroPluginForAws
        | Tool::ClusterApiOperator
        | Tool::CertManager
        | Tool::SampleApiserver
        | Tool::Pause => None,
    }
}

/// The path of a downloaded tool, whether it exists or not.
pub fn path(tool: Tool) -> Result<PathBuf> {
    Ok(folder(&version(tool)?)?.join(tool.name()))
}

/// The folder of downloaded tools with this version.
pub fn folder(version: &str) -> Result<PathBuf> {
    Ok(cache_dir()?.join(format!("releases-{}", architecture())).join(version))
}

/// Downloads those of the tools that are published with a checksum, if their servers can be reached. Reports why
/// others are built.
pub fn download(tools: &[Tool], downloader: &Downloader) -> Result<()> {
    let mut files: BTreeMap<String, (Release, PathBuf, Vec<Tool>)> = BTreeMap::new();
    for &tool in tools {
        let version = version(tool)?;
        if let Some(release) = release(tool, &version) {
            let folder = folder(&version)?;
            let entry = files.entry(release.file.url.clone()).or_insert((release, folder, Vec::new()));
            entry.2.push(tool);
        }
    }
    // The files are downloaded at the same time, because the servers are slower than most networks.
    std::thread::scope(|scope| {
        let running: Vec<_> = files
            .values()
            .map(|(release, folder, tools)| scope.spawn(|| one(release, folder, tools, downloader)))
            .collect();
        running.into_iter().try_for_each(|thread| {
            thread.join().unwrap_or_else(|_| Err(anyhow::anyhow!("a download panicked")))
        })
    })
}

fn one(release: &Release, folder: &Path, tools: &[Tool], downloader: &Downloader) -> Result<()> {
    let name = release.file.url.rsplit('/').next().unwrap_or_default();
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let lock = File::create(folder.join(format!(".{name}.lock")))?;
    lock.lock()?;
    if tools.iter().all(|tool| folder.join(tool.name()).exists()) {
        return Ok(());
    }
    match downloader.get(&release.file, &folder.join(name))? {
        Outcome::Done => eprintln!("tools: downloaded {name}"),
        Outcome::Unavailable(why) => {
            let names: Vec<_> = tools.iter().map(|tool| tool.name()).collect();
            eprintln!("tools: {} will be built: {why}", names.join(", "));
            return Ok(());
        }
    }
    let Some(inner) = &release.archive else { return Ok(()) };
    let unpacked = folder.join(format!(".{name}.unpacked"));
    fs::create_dir_all(&unpacked)?;
    let members = tools.iter().map(|tool| format!("{inner}{}", tool.name()));
    let out = Command::new("tar")
        .args(["--extract", "--gzip", "--file"])
        .arg(folder.join(name))
        .arg("--directory")
        .arg(&unpacked)
        .args(members)
        .output()
        .context("cannot run tar")?;
    ensure!(out.status.success(), "{name}: {}", String::from_utf8_lossy(&out.stderr).trim());
    for tool in tools {
        fs::rename(unpacked.join(inner).join(tool.name()), folder.join(tool.name()))?;
    }
    fs::remove_dir_all(&unpacked)?;
    Ok(())
}
