//! Defines from which Go module each program is built, and how.

use std::path::PathBuf;

use anyhow::{Context, Result};

use crate::{Files, Tool};

/// A folder in `e2e/tools/` with its own go.mod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Group {
    /// The programs of a cluster and its hosts. They are in one module, so that shared packages are compiled once.
    Programs,
    /// etcd's command line programs need a version of a library that clusterctl cannot be built with.
    Etcdctl,
    /// A Go module can have only one version of etcd.
    HostedEtcd,
    Frp,
    Ignition,
    Kwok,
    Traefik,
    KubeRouter,
    Release,
    CertManager,
    GatewayApi,
    /// Infrastructure providers, of which only the manifests are used.
    Providers,
    /// The pods of a complete k0s cluster, and the conformance tests of Kubernetes.
    Workloads,
    /// What platform teams run beside k0smotron: Flux, Velero, the Cluster API operator and cert-manager.
    Platform,
    /// Infrastructure providers that run against simulators. They need an older Cluster API library than `Programs` has.
    Clouds,
}

/// The folder of the groups.
pub fn folder() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../../e2e/tools"))
}

impl Group {
    pub const ALL: [Self; 15] = [
        Self::Programs,
        Self::Etcdctl,
        Self::HostedEtcd,
        Self::Frp,
        Self::Ignition,
        Self::Kwok,
        Self::Traefik,
        Self::KubeRouter,
        Self::Release,
        Self::CertManager,
        Self::GatewayApi,
        Self::Providers,
        Self::Workloads,
        Self::Platform,
        Self::Clouds,
    ];

    pub fn of(tool: Tool) -> Self {
        match tool {
            Tool::Etcdctl | Tool::Etcdutl => Self::Etcdctl,
            Tool::HostedEtcd | Tool::HostedEtcdctl | Tool::HostedEtcdutl => Self::HostedEtcd,
            Tool::Frps | Tool::Frpc => Self::Frp,
            Tool::IgnitionCompare | Tool::Ignition => Self::Ignition,
            Tool::Kwok => Self::Kwok,
            Tool::Traefik => Self::Traefik,
            Tool::KubeRouter => Self::KubeRouter,
            Tool::Helm | Tool::Actionlint => Self::Release,
            Tool::WorkloadCoredns
            | Tool::WorkloadKubeRouter
            | Tool::MetricsServer
            | Tool::KubernetesTests
            | Tool::Ginkgo
            | Tool::Agnhost
            | Tool::SampleApiserver => Self::Workloads,
            Tool::SourceController
            | Tool::KustomizeController
            | Tool::Velero
            | Tool::VeleroPluginForAws
            | Tool::ClusterApiOperator
            | Tool::CertManager => Self::Platform,
            Tool::AwsProvider | Tool::KubeVirtProvider | Tool::VSphereProvider | Tool::Vcenter => {
                Self::Clouds
            }
            _ => Self::Programs,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Programs => "programs",
            Self::Etcdctl => "etcdctl",
            Self::HostedEtcd => "hosted-etcd",
            Self::Frp => "frp",
            Self::Ignition => "ignition",
            Self::Kwok => "kwok",
            Self::Traefik => "traefik",
            Self::KubeRouter => "kube-router",
            Self::GatewayApi => "gateway-api",
            Self::Release => "release",
            Self::CertManager => "cert-manager",
            Self::Providers => "providers",
            Self::Workloads => "workloads",
            Self::Platform => "platform",
            Self::Clouds => "clouds",
        }
    }

    /// The folder of its go.mod.
    pub fn dir(self) -> PathBuf {
        folder().join(self.name())
    }

    /// The version that its go.mod requires of a module, e.g. `v1.36.3`.
    pub fn version(self, module: &str) -> Result<String> {
        let path = self.dir().join("go.mod");
        let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
        text.lines()
            .filter_map(|line| {
                line.trim().trim_start_matches("require ").strip_prefix(module)?.strip_prefix(' ')
            })
            .find_map(|rest| rest.split_whitespace().next())
            .map(str::to_owned)
            .with_context(|| format!("{} does not require {module}", path.display()))
    }

    /// More arguments of `go build`. Tests hardly run the cloud SDKs and other large libraries, so those are not optimised.
    pub fn compile_flags(self) -> impl Iterator<Item = String> {
        let large = match self {
            Self::Platform => UNOPTIMISED,
            Self::Clouds => "github.com/aws github.com/vmware github.com/openshift-online",
            _ => "",
        };
        large.split_whitespace().map(|path| format!("-gcflags={path}/...=-dwarf=false -N -l"))
    }

    /// The linker flags: they leave out symbols, and set the versions as in release builds. Versions of packages that
    /// a program does not contain have no effect, so all programs of a group can have the same flags.
    pub fn link_flags(self) -> Result<String> {
        let mut flags = "-s -w".to_owned();
        if self == Self::Ignition {
            flags.push_str(&[" -X ", IGNITION, "/internal/version.Raw=", &self.version(IGNITION)?].concat());
        }
        if !matches!(self, Self::Programs | Self::Workloads) {
            return Ok(flags);
        }
        let kubernetes = self.version(KUBERNETES)?;
        // Without these, `/version` returns a wrong version, and Cluster API misbehaves.
        for (package, version) in [
            ("k8s.io/component-base/version", &kubernetes),
            ("k8s.io/client-go/pkg/version", &kubernetes),
            ("sigs.k8s.io/cluster-api/version", &Self::Programs.version(CLUSTER_API)?),
        ] {
            let mut parts = version.trim_start_matches('v').split('.');
            let (major, minor) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
            for (name, value) in [
                ("gitVersion", version.as_str()),
                ("gitMajor", major),
                ("gitMinor", minor),
                ("gitTreeState", "clean"),
                // These two are not known from the module.
                ("gitCommit", "0000000000000000000000000000000000000000"),
                ("buildDate", "2000-01-01T00:00:00Z"),
            ] {
                flags.push_str(&[" -X ", package, ".", name, "=", value].concat());
            }
        }
        flags.push_str(&[" -X ", KINE, "/pkg/version.Version=", &Self::Programs.version(KINE)?].concat());
        Ok(flags)
    }
}

const UNOPTIMISED: &str = "cloud.google.com github.com/Azure github.com/aws github.com/cert-manager github.com/envoyproxy \
    github.com/fluxcd github.com/google/go-github github.com/hashicorp github.com/kopia github.com/sigstore \
    github.com/tetratelabs github.com/vmware-tanzu gitlab.com google.golang.org/api helm.sh sigs.k8s.io/gateway-api";

const KUBERNETES: &str = "k8s.io/kubernetes";
const ALL_OF_KUBERNETES: &str = "./kubernetes";
const CLUSTER_API: &str = "sigs.k8s.io/cluster-api";
const ETCD: &str = "go.etcd.io/etcd/server/v3";
const KONNECTIVITY: &str = "sigs.k8s.io/apiserver-network-proxy";
const KINE: &str = "github.com/k3s-io/kine";
const FRP: &str = "github.com/fatedier/frp";
const IGNITION: &str = "github.com/coreos/ignition/v2";
const GATEWAY_API: &str = "sigs.k8s.io/gateway-api";
const KWOK: &str = "sigs.k8s.io/kwok";
const NATS: &str = "github.com/nats-io/nats-server/v2";
const AWS_PROVIDER: &str = "sigs.k8s.io/cluster-api-provider-aws/v2";
const KUBEVIRT_PROVIDER: &str = "sigs.k8s.io/cluster-api-provider-kubevirt";
const VSPHERE_PROVIDER: &str = "sigs.k8s.io/cluster-api-provider-vsphere";
const KUBE_ROUTER: &str = "github.com/cloudnativelabs/kube-router/v2";

/// The module that determines the version of a program, and the package of the program; `None` if it is not written
/// in Go.
pub fn source(tool: Tool) -> (&'static str, Option<&'static str>) {
    match tool {
        Tool::Etcd | Tool::HostedEtcd => (ETCD, Some("go.etcd.io/etcd/server/v3")),
        Tool::Etcdctl | Tool::HostedEtcdctl => {
            ("go.etcd.io/etcd/etcdctl/v3", Some("go.etcd.io/etcd/etcdctl/v3"))
        }
        Tool::Etcdutl | Tool::HostedEtcdutl => {
            ("go.etcd.io/etcd/etcdutl/v3", Some("go.etcd.io/etcd/etcdutl/v3"))
        }
        Tool::KubeApiserver
        | Tool::KubeControllerManager
        | Tool::KubeScheduler
        | Tool::Kubectl
        | Tool::Kubelet => (KUBERNETES, Some(ALL_OF_KUBERNETES)),
        Tool::KubeProxy => (KUBERNETES, Some("k8s.io/kubernetes/cmd/kube-proxy")),
        Tool::Pause => (KUBERNETES, None),
        Tool::ClusterApiManager => (CLUSTER_API, Some("sigs.k8s.io/cluster-api/core")),
        Tool::Clusterctl => (CLUSTER_API, Some("sigs.k8s.io/cluster-api/cmd/clusterctl")),
        Tool::Kine => (KINE, Some(KINE)),
        Tool::KonnectivityServer => (KONNECTIVITY, Some("sigs.k8s.io/apiserver-network-proxy/cmd/server")),
        Tool::KonnectivityAgent => (KONNECTIVITY, Some("sigs.k8s.io/apiserver-network-proxy/cmd/agent")),
        Tool::Coredns | Tool::WorkloadCoredns => ("github.com/coredns/coredns", Some("./coredns")),
        Tool::Frps => (FRP, Some("github.com/fatedier/frp/cmd/frps")),
        Tool::Frpc => (FRP, Some("github.com/fatedier/frp/cmd/frpc")),
        Tool::IgnitionCompare => (IGNITION, Some("./compare")),
        Tool::Ignition => (IGNITION, Some("github.com/coreos/ignition/v2/internal")),
        Tool::Helm => ("helm.sh/helm/v4", Some("helm.sh/helm/v4/cmd/helm")),
        Tool::Actionlint => {
            ("github.com/rhysd/actionlint", Some("github.com/rhysd/actionlint/cmd/actionlint"))
        }
        Tool::Traefik => ("github.com/traefik/traefik/v3", Some("github.com/traefik/traefik/v3/cmd/traefik")),
        Tool::NatsServer => (NATS, Some(NATS)),
        Tool::MetricsServer => {
            ("sigs.k8s.io/metrics-server", Some("sigs.k8s.io/metrics-server/cmd/metrics-server"))
        }
        Tool::KubeRouter | Tool::WorkloadKubeRouter => {
            (KUBE_ROUTER, Some("github.com/cloudnativelabs/kube-router/v2/cmd/kube-router"))
        }
        Tool::KubernetesTests => (KUBERNETES, Some("k8s.io/kubernetes/test/e2e")),
        Tool::Ginkgo => ("github.com/onsi/ginkgo/v2", Some("github.com/onsi/ginkgo/v2/ginkgo")),
        Tool::Agnhost => (KUBERNETES, Some("k8s.io/kubernetes/test/images/agnhost")),
        Tool::SampleApiserver => ("k8s.io/sample-apiserver", Some("k8s.io/sample-apiserver")),
        Tool::SourceController => {
            ("github.com/fluxcd/source-controller", Some("github.com/fluxcd/source-controller"))
        }
        Tool::KustomizeController => {
            ("github.com/fluxcd/kustomize-controller", Some("github.com/fluxcd/kustomize-controller"))
        }
        Tool::Velero => ("github.com/vmware-tanzu/velero", Some("github.com/vmware-tanzu/velero/cmd/velero")),
        Tool::VeleroPluginForAws => (
            "github.com/vmware-tanzu/velero-plugin-for-aws",
            Some("github.com/vmware-tanzu/velero-plugin-for-aws/velero-plugin-for-aws"),
        ),
        Tool::ClusterApiOperator => {
            ("sigs.k8s.io/cluster-api-operator", Some("sigs.k8s.io/cluster-api-operator/cmd"))
        }
        Tool::CertManager => ("github.com/cert-manager/cert-manager", Some("./cert-manager")),
        Tool::AwsProvider => (AWS_PROVIDER, Some(AWS_PROVIDER)),
        Tool::KubeVirtProvider => (KUBEVIRT_PROVIDER, Some(KUBEVIRT_PROVIDER)),
        Tool::VSphereProvider => (VSPHERE_PROVIDER, Some(VSPHERE_PROVIDER)),
        Tool::Vcenter => ("github.com/vmware/govmomi", Some("./vcenter")),
        Tool::Kwok => (KWOK, Some("sigs.k8s.io/kwok/cmd/kwok")),
    }
}

/// The group and the module of files, and which parts of the module are needed.
pub fn files(files: Files) -> (Group, &'static str, &'static [&'static str]) {
    match files {
        Files::ClusterApi => (Group::Programs, CLUSTER_API, &["core/config", "metadata.yaml"]),
        Files::CertManager => (Group::CertManager, "github.com/cert-manager/cert-manager", &["deploy/crds"]),
        Files::AwsProvider => (Group::Providers, AWS_PROVIDER, &["config/crd"]),
        Files::DockerProvider => {
            (Group::Providers, "sigs.k8s.io/cluster-api/test", &["infrastructure/docker/config"])
        }
        Files::KubeVirtProvider => (Group::Providers, KUBEVIRT_PROVIDER, &["config/crd"]),
        Files::Metal3Provider => (
            Group::Providers,
            "github.com/metal3-io/cluster-api-provider-metal3",
            &["config/default", "config/rbac"],
        ),
        Files::OpenStackProvider => {
            (Group::Providers, "sigs.k8s.io/cluster-api-provider-openstack", &["config/crd"])
        }
        Files::VSphereProvider => (Group::Providers, VSPHERE_PROVIDER, &["config/default/crd"]),
        Files::GatewayApi => (Group::GatewayApi, GATEWAY_API, &["config/crd/experimental"]),
        Files::GatewayApiOfTraefik => (Group::Traefik, GATEWAY_API, &["config/crd/experimental"]),
        Files::TestImages => {
            (Group::Workloads, KUBERNETES, &["test/images/agnhost/porter", "test/images/nautilus/html"])
        }
        Files::ConfigOf(tool) => (Group::of(tool), source(tool).0, &["config"]),
        Files::ReleaseOf(tool) => (Group::of(tool), source(tool).0, &["config", "metadata.yaml"]),
        Files::Kwok => (Group::Kwok, KWOK, &["kustomize/stage"]),
    }
}
