//! The programs that tests and the quickstart run, such as etcd and Kubernetes. They are downloaded if their releases
//! can be reached, otherwise built from their Go modules, and then kept in a cache.
//!
//! The versions are defined in `e2e/tools/<group>/` (go.mod, go.sum). The cache is `~/.cache/k0smotron-rs/` or
//! `$K0SMOTRON_CACHE`. Programs in it are not checked again, because their folder is named after a hash of what they
//! were built from.
//!
//! This crate does not know what the programs are used for.

mod build;
mod cache;
mod conda;
pub mod download;
mod group;
mod oldest;
pub mod pages;
pub mod progress;
mod releases;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

pub use build::{COLLECTOR as GO_COLLECTOR, FLAGS as GO_FLAGS, TAGS as GO_TAGS};
pub use cache::{cache_dir, own_cache_dir};
pub use conda::{minio, powershell, seaweedfs};
use download::Downloader;
use group::Group;
pub use oldest::{OLDEST_KUBERNETES, oldest_apiserver};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    Etcd,
    Etcdctl,
    Etcdutl,
    /// The etcd of the default image of hosted control planes, which is newer than that of Kubernetes and k0s.
    HostedEtcd,
    /// The etcdctl of that image.
    HostedEtcdctl,
    /// The etcdutl of that image.
    HostedEtcdutl,
    KubeApiserver,
    KubeControllerManager,
    KubeScheduler,
    Kubectl,
    Kubelet,
    KubeProxy,
    /// The manager of Cluster API.
    ClusterApiManager,
    Clusterctl,
    Kine,
    KonnectivityServer,
    KonnectivityAgent,
    Coredns,
    /// The server of a tunnel.
    Frps,
    /// The client of a tunnel.
    Frpc,
    /// Translates documents with Butane and checks configs with Ignition, for comparison with our own translation.
    IgnitionCompare,
    /// Ignition itself, for the versions of its specification that Debian's does not know. Only the long run uses it,
    /// because it takes minutes to build. The build needs `libblkid-dev`.
    Ignition,
    /// Only the tests of a release use it.
    Helm,
    /// Checks the workflows, in the tests of a release.
    Actionlint,
    /// Simulates kubelets, for benchmarks.
    Kwok,
    /// An ingress controller and Gateway. Only the long run uses it, because it takes minutes to build.
    Traefik,
    /// A NATS server outside of pods. Only the long run uses it.
    NatsServer,
    /// Tells autoscalers what pods use, in the management cluster and where k0s deploys it.
    MetricsServer,
    /// Enforces NetworkPolicies. Only the long run uses it.
    KubeRouter,
    /// The program in the pause image; it is static.
    Pause,
    /// CoreDNS with the plugins that k0s configures. Only `hack/test kubernetes` uses it and those below.
    WorkloadCoredns,
    /// The kube-router that k0s deploys.
    WorkloadKubeRouter,
    /// `e2e.test`, the end-to-end tests of Kubernetes.
    KubernetesTests,
    Ginkgo,
    Agnhost,
    SampleApiserver,
    /// Of Flux. Only the long run uses it and those below.
    SourceController,
    KustomizeController,
    Velero,
    VeleroPluginForAws,
    ClusterApiOperator,
    /// cert-manager's controllers and its CA injector in one program.
    CertManager,
    /// The managers of infrastructure providers.
    AwsProvider,
    KubeVirtProvider,
    VSphereProvider,
    /// govmomi's simulator, with three zones.
    Vcenter,
}

impl Tool {
    /// The programs of a management cluster and its hosts.
    pub const ALL: [Self; 21] = [
        Self::Etcd,
        Self::KubeApiserver,
        Self::Kubectl,
        Self::KubeControllerManager,
        Self::Etcdctl,
        Self::Etcdutl,
        Self::HostedEtcd,
        Self::HostedEtcdctl,
        Self::HostedEtcdutl,
        Self::KubeScheduler,
        Self::Kubelet,
        Self::KubeProxy,
        Self::Pause,
        Self::ClusterApiManager,
        Self::Clusterctl,
        Self::Coredns,
        Self::Kine,
        Self::KonnectivityServer,
        Self::KonnectivityAgent,
        Self::Frps,
        Self::Frpc,
    ];

    /// The programs of a management cluster.
    pub const CLUSTER: [Self; 9] = [
        Self::Etcd,
        Self::KubeApiserver,
        Self::Kubectl,
        Self::KubeControllerManager,
        Self::KubeScheduler,
        Self::Kubelet,
        Self::KubeProxy,
        Self::Pause,
        Self::Coredns,
    ];

    /// The file name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Etcd | Self::HostedEtcd => "etcd",
            Self::Etcdctl | Self::HostedEtcdctl => "etcdctl",
            Self::Etcdutl | Self::HostedEtcdutl => "etcdutl",
            Self::KubeApiserver => "kube-apiserver",
            Self::KubeControllerManager => "kube-controller-manager",
            Self::KubeScheduler => "kube-scheduler",
            Self::Kubectl => "kubectl",
            Self::Kubelet => "kubelet",
            Self::KubeProxy => "kube-proxy",
            Self::ClusterApiManager => "cluster-api-manager",
            Self::Clusterctl => "clusterctl",
            Self::Kine => "kine",
            Self::KonnectivityServer => "konnectivity-server",
            Self::KonnectivityAgent => "konnectivity-agent",
            Self::Coredns | Self::WorkloadCoredns => "coredns",
            Self::Frps => "frps",
            Self::Frpc => "frpc",
            Self::IgnitionCompare => "ignition-compare",
            Self::Ignition => "ignition",
            Self::Helm => "helm",
            Self::Actionlint => "actionlint",
            Self::Kwok => "kwok",
            Self::Traefik => "traefik",
            Self::NatsServer => "nats-server",
            Self::MetricsServer => "metrics-server",
            Self::KubeRouter | Self::WorkloadKubeRouter => "kube-router",
            Self::Pause => "pause",
            Self::KubernetesTests => "e2e.test",
            Self::Ginkgo => "ginkgo",
            Self::Agnhost => "agnhost",
            Self::SampleApiserver => "sample-apiserver",
            Self::SourceController => "source-controller",
            Self::KustomizeController => "kustomize-controller",
            Self::Velero => "velero",
            Self::VeleroPluginForAws => "velero-plugin-for-aws",
            Self::ClusterApiOperator => "cluster-api-operator",
            Self::CertManager => "cert-manager",
            Self::AwsProvider => "aws-provider",
            Self::KubeVirtProvider => "kubevirt-provider",
            Self::VSphereProvider => "vsphere-provider",
            Self::Vcenter => "vcenter",
        }
    }
}

/// Files of a module that are needed besides its programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Files {
    /// Cluster API: `core/config/` and `metadata.yaml`.
    ClusterApi,
    /// cert-manager: `deploy/crds/`.
    CertManager,
    /// The AWS provider: `config/crd/`.
    AwsProvider,
    /// The Docker provider: `infrastructure/docker/config/`.
    DockerProvider,
    /// The KubeVirt provider: `config/crd/`.
    KubeVirtProvider,
    /// The Metal3 provider: `config/default/` and `config/rbac/`.
    Metal3Provider,
    /// The OpenStack provider: `config/crd/`.
    OpenStackProvider,
    /// The vSphere provider: `config/default/crd/`.
    VSphereProvider,
    /// The newest Gateway API: `config/crd/experimental/`.
    GatewayApi,
    /// The Gateway API in the version that Traefik knows: `config/crd/experimental/`.
    GatewayApiOfTraefik,
    /// kwok: `kustomize/stage/`.
    Kwok,
    /// Kubernetes: the data in its test images, below `test/images/`.
    TestImages,
    /// The module of a program: `config/`.
    ConfigOf(Tool),
    /// The module of a Cluster API provider: `config/` and `metadata.yaml`.
    ReleaseOf(Tool),
}

/// The paths of tools.
#[derive(Clone, Debug, Default)]
pub struct ToolPaths(BTreeMap<Tool, PathBuf>);

impl ToolPaths {
    /// The path of a tool that was passed to [`ensure`].
    pub fn get(&self, tool: Tool) -> Result<&Path> {
        let path = self.0.get(&tool);
        path.map(PathBuf::as_path).with_context(|| format!("{} was not passed to tools::ensure", tool.name()))
    }
}

/// Downloads or builds the tools that are missing, reports it on standard error, and returns all paths. If no tool is
/// missing, this takes milliseconds.
pub fn ensure(tools: &[Tool]) -> Result<ToolPaths> {
    let mut missing = missing(tools)?;
    if !missing.is_empty() {
        releases::download(&missing, &Downloader::new())?;
        missing = self::missing(tools)?;
    }
    build::tools(&missing)?;
    let path =
        |tool: &Tool| Ok((*tool, find(*tool)?.with_context(|| format!("{} has disappeared", tool.name()))?));
    Ok(ToolPaths(tools.iter().map(path).collect::<Result<_>>()?))
}

fn missing(tools: &[Tool]) -> Result<Vec<Tool>> {
    let mut missing = Vec::new();
    for &tool in tools {
        if find(tool)?.is_none() {
            missing.push(tool);
        }
    }
    Ok(missing)
}

fn find(tool: Tool) -> Result<Option<PathBuf>> {
    let downloaded = releases::path(tool)?;
    if downloaded.exists() {
        return Ok(Some(downloaded));
    }
    let built = build::path(tool)?;
    Ok(built.exists().then_some(built))
}

/// The path of one tool, downloaded or built if it is missing.
pub fn path(tool: Tool) -> Result<PathBuf> {
    Ok(ensure(&[tool])?.get(tool)?.to_owned())
}

/// The folder with files of a module, in the cache.
pub fn files(files: Files) -> Result<PathBuf> {
    let (group, module, parts) = group::files(files);
    let folder = module.rsplit('/').next().unwrap_or(module);
    let path = cache::group_dir(group)?.join("files").join(folder);
    if !path.exists() {
        build::files(group, module, parts, &path)
            .with_context(|| format!("cannot copy files of {module}"))?;
    }
    Ok(path)
}

/// The version of a tool, as its go.mod requires it, e.g. `v1.36.3`.
pub fn version(tool: Tool) -> Result<String> {
    Group::of(tool).version(group::source(tool).0)
}

/// The name of the architecture of this machine that Debian, Go and releases use.
pub fn architecture() -> &'static str {
    if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" }
}
