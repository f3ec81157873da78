//! Manifests for other infrastructure providers fit the CRDs that those publish.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::control_plane::{ControlPlaneOptions, apply, install_with_local_webhooks, with_one_version};
use testbed::tools::{self, Files};
use testbed::{Port, cluster_api, yaml};

use crate::bed::{Bed, eventually};

const INFRASTRUCTURE: &str = "infrastructure.cluster.x-k8s.io";
const METAL3_RBAC: &str = "docs/examples/metal3-rbac.yaml";

/// The module of a provider, and the folder in it that has `crd/bases`.
type Provider = (Files, &'static str);

const MANIFESTS: [(&str, Option<Provider>); 9] = [
    ("docs/examples/aws.yaml", Some((Files::AwsProvider, "config"))),
    ("docs/examples/aws-existing-vpc.yaml", Some((Files::AwsProvider, "config"))),
    ("docs/examples/aws-machines.yaml", Some((Files::AwsProvider, "config"))),
    // e2e/tools/providers lacks the module of this provider, so only the objects of other kinds are checked.
    ("docs/examples/hetzner.yaml", None),
    ("docs/examples/kubevirt.yaml", Some((Files::KubeVirtProvider, "config"))),
    (METAL3_RBAC, None),
    ("docs/examples/openstack.yaml", Some((Files::OpenStackProvider, "config"))),
    ("docs/examples/vsphere.yaml", Some((Files::VSphereProvider, "config/default"))),
    (
        "templates/clusterclass-k0smotron-docker.yaml",
        Some((Files::DockerProvider, "infrastructure/docker/config")),
    ),
];

#[test]
fn each_example_is_listed_says_that_it_has_not_run_and_has_the_objects_that_it_refers_to() -> Result<()> {
    for entry in fs::read_dir(in_repository("docs/examples"))? {
        let path = entry?.path();
        let name = path.display();
        ensure!(MANIFESTS.iter().any(|(file, _)| path.ends_with(file)), "add {name} to MANIFESTS");
        ensure!(fs::read_to_string(&path)?.contains("not run in a cloud"), "{name} lacks the notice");
        let objects = yaml::read(&path)?;
        for wanted in objects.iter().flat_map(references) {
            let fits =
                |one: &Value| one["kind"] == wanted["kind"] && one["metadata"]["name"] == wanted["name"];
            ensure!(objects.iter().any(fits), "{name} lacks {wanted}");
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_examples_and_the_docker_class_pass_a_strict_dry_run() -> Result<()> {
    // It downloads the providers' modules, and their CRDs are large.
    if !testbed::is_long_run() {
        return Ok(());
    }
    let (bed, port) = (Bed::bare(ControlPlaneOptions::default()).await?, Port::reserve()?);
    bed.install_cluster_api().await?;
    bed.server.apply_crds(&cluster_api::crds_of(&["machinedeployments", "clusterclasses"])?).await?;
    install_with_local_webhooks(&bed.admin, &bundle::objects(Bundle::Everything, IMAGE)?, port.number())
        .await?;
    let manager = bed.manager("all", Bundle::Everything, &[&format!("--webhook-port={}", port.number())])?;
    manager.until_ready().await?;

    for (file, provider) in MANIFESTS {
        let (foreign, others): (Vec<_>, Vec<_>) = yaml::read(&in_repository(file))?
            .into_iter()
            .partition(|object| text(&object["apiVersion"]).starts_with(INFRASTRUCTURE));
        dry_run(&bed, &json!({"apiVersion": "v1", "kind": "List", "items": others})).context(file)?;
        let Some(provider) = provider else { continue };
        ensure!(!foreign.is_empty(), "{file} has no object of its provider");
        for mut object in foreign {
            bed.server.apply_crds(&[crd_of(&object, provider)?]).await?;
            dry_run(&bed, &object).context(file)?;
            object["spec"]["misspelt"] = true.into();
            let refusal = dry_run(&bed, &object).unwrap_err().to_string();
            assert!(refusal.contains("unknown field") && refusal.contains("misspelt"), "{refusal}");
        }
    }
    the_role_lets_metal3_read_control_planes(&bed).await
}

async fn the_role_lets_metal3_read_control_planes(bed: &Bed) -> Result<()> {
    let config = tools::files(Files::Metal3Provider)?.join("config");
    let names = yaml::read(&config.join("default/capm3/kustomization.yaml"))?.remove(0);
    let account = yaml::read(&config.join("rbac/service_account.yaml"))?.remove(0);
    let [namespace, prefix, name] =
        [&names["namespace"], &names["namePrefix"], &account["metadata"]["name"]].map(text);
    let user = format!("--as=system:serviceaccount:{namespace}:{prefix}{name}");
    let read = || bed.server.kubectl(&["get", "k0scontrolplane", "any", "--ignore-not-found", &user]);

    let refusal = read().unwrap_err().to_string();
    assert!(refusal.contains("Forbidden"), "{refusal}");
    apply(&bed.admin, &yaml::read(&in_repository(METAL3_RBAC))?).await?;
    eventually("Metal3 may read K0sControlPlanes", || async { Ok(read().is_ok()) }).await
}

/// The CRD of an object, with only the version in which the object is written.
fn crd_of(object: &Value, (module, folder): Provider) -> Result<Value> {
    let file = format!("{folder}/crd/bases/{INFRASTRUCTURE}_{}s.yaml", text(&object["kind"]).to_lowercase());
    let crd = yaml::read(&tools::files(module)?.join(file))?.remove(0);
    Ok(with_one_version(&crd, |version| text(&object["apiVersion"]).ends_with(text(&version["name"]))))
}

fn dry_run(bed: &Bed, object: &Value) -> Result<String> {
    let file = bed.server.dir().join("example.json").display().to_string();
    fs::write(&file, object.to_string())?;
    bed.server.kubectl(&[
        "create",
        "--dry-run=server",
        "--validate=strict",
        "--warnings-as-errors",
        "-f",
        &file,
    ])
}

/// References that name an API group. Those to Secrets, which users create themselves, do not.
fn references(value: &Value) -> Vec<&Value> {
    let has = |field: &str| value.get(field).is_some();
    match value {
        Value::Object(_) if has("name") && (has("apiGroup") || has("apiVersion")) => vec![value],
        Value::Object(fields) => fields.values().flat_map(references).collect(),
        Value::Array(items) => items.iter().flat_map(references).collect(),
        _ => Vec::new(),
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}
