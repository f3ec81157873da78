//! The manifests for other infrastructure providers, and where their CRDs are.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use serde_json::Value;
use testbed::tools::Files;

/// e2e/tools/providers lacks the module of this provider, so its kinds have a test of their own.
pub const HETZNER: &str = "docs/examples/hetzner.yaml";
pub const METAL3_RBAC: &str = "docs/examples/metal3-rbac.yaml";

/// The module of a provider, and the folder in it that has `crd/bases`.
pub type Provider = (Files, &'static str);

const AWS: Option<Provider> = Some((Files::AwsProvider, "config"));
const VSPHERE: Option<Provider> = Some((Files::VSphereProvider, "config/default"));

pub const MANIFESTS: [(&str, Option<Provider>); 12] = [
    ("docs/examples/aws-existing-vpc.yaml", AWS),
    (HETZNER, None),
    ("docs/examples/kubevirt.yaml", Some((Files::KubeVirtProvider, "config"))),
    (METAL3_RBAC, None),
    ("docs/examples/openstack.yaml", Some((Files::OpenStackProvider, "config"))),
    ("templates/clouds/aws-hosted.yaml", AWS),
    ("templates/clouds/aws-machines.yaml", AWS),
    ("templates/clouds/aws-pool.yaml", AWS),
    ("templates/clouds/vsphere-hosted.yaml", VSPHERE),
    ("templates/clouds/vsphere-machines.yaml", VSPHERE),
    ("templates/clouds/vsphere-zones.yaml", VSPHERE),
    (
        "templates/clusterclass-k0smotron-docker.yaml",
        Some((Files::DockerProvider, "infrastructure/docker/config")),
    ),
];

pub fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// What a user of `templates/clouds` sets. The passwords and the user name are not plain text to YAML.
pub const VARIABLES: &[(&str, &str)] = &[
    ("AWS_AMI_ID", "ami-0123456789abcdef0"),
    ("AWS_REGION", "eu-central-1"),
    ("CLUSTER_NAME", "my-cluster"),
    ("CONTROL_PLANE_ENDPOINT_HOST", "192.0.2.2"),
    ("CONTROL_PLANE_MACHINE_COUNT", "3"),
    ("KUBERNETES_VERSION", "v1.36.3"),
    ("NAMESPACE", "default"),
    ("POOLED_REMOTE_MACHINE_ADDRESS", "192.0.2.3"),
    ("REMOTE_MACHINE_ADDRESS", "192.0.2.3"),
    ("SSH_PRIVATE_KEY", "a2V5"),
    ("VRRP_PASSWORD", "0123"),
    ("VSPHERE_DATACENTER", "dc1"),
    ("VSPHERE_DATASTORE", "datastore-a"),
    ("VSPHERE_FOLDER", "kubernetes"),
    ("VSPHERE_NETWORK", "VM Network"),
    ("VSPHERE_PASSWORD", r#" "it's": \n #$1 "#),
    ("VSPHERE_RESOURCE_POOL", "compute-a/Resources"),
    ("VSPHERE_SERVER", "vcenter.example.com"),
    ("VSPHERE_TEMPLATE", "ubuntu-24.04"),
    ("VSPHERE_TLS_THUMBPRINT", "01:23:45:67:89:01:23:45:67:89:01:23:45:67:89:01:23:45:67:89"),
    ("VSPHERE_USERNAME", "domain\\name"),
    ("VSPHERE_ZONE_A_CLUSTER", "compute-a"),
    ("VSPHERE_ZONE_B_CLUSTER", "compute-b"),
    ("VSPHERE_ZONE_C_CLUSTER", "compute-c"),
    ("WORKER_MACHINE_COUNT", "3"),
];

/// The objects of a manifest, with `VARIABLES` and defaults filled in. The long run compares this with clusterctl.
pub fn objects(file: &str) -> Result<Vec<Value>> {
    let mut text = fs::read_to_string(in_repository(file))?;
    // From the end, so that a variable in a default comes first.
    while let Some((before, rest)) = text.rsplit_once("${") {
        let (variable, after) = rest.split_once('}').context("a variable does not end")?;
        let (name, default) = variable.split_once(":=").map_or((variable, None), |it| (it.0, Some(it.1)));
        let value = VARIABLES.iter().find(|it| it.0 == name).map(|it| it.1).or(default);
        text = [before, value.with_context(|| format!("add {name} to VARIABLES"))?, after].concat();
    }
    testbed::yaml::objects(&text).with_context(|| file.to_owned())
}
