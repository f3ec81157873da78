//! The manifests for other infrastructure providers, and where their CRDs are.

use std::path::{Path, PathBuf};

use testbed::tools::Files;

/// e2e/tools/providers lacks the module of this provider, so its kinds have a test of their own.
pub const HETZNER: &str = "docs/examples/hetzner.yaml";
pub const METAL3_RBAC: &str = "docs/examples/metal3-rbac.yaml";

/// The module of a provider, and the folder in it that has `crd/bases`.
pub type Provider = (Files, &'static str);

pub const MANIFESTS: [(&str, Option<Provider>); 9] = [
    ("docs/examples/aws.yaml", Some((Files::AwsProvider, "config"))),
    ("docs/examples/aws-existing-vpc.yaml", Some((Files::AwsProvider, "config"))),
    ("docs/examples/aws-machines.yaml", Some((Files::AwsProvider, "config"))),
    (HETZNER, None),
    ("docs/examples/kubevirt.yaml", Some((Files::KubeVirtProvider, "config"))),
    (METAL3_RBAC, None),
    ("docs/examples/openstack.yaml", Some((Files::OpenStackProvider, "config"))),
    ("docs/examples/vsphere.yaml", Some((Files::VSphereProvider, "config/default"))),
    (
        "templates/clusterclass-k0smotron-docker.yaml",
        Some((Files::DockerProvider, "infrastructure/docker/config")),
    ),
];

pub fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}
