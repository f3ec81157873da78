//! Manifests for other infrastructure providers fit the CRDs that those publish.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::Value;
use testbed::control_plane::{ControlPlaneOptions, apply, install_with_local_webhooks, with_one_version};
use testbed::tools::{self, Files, Tool};
use testbed::{Port, cluster_api, yaml};

use crate::bed::{Bed, eventually};
use crate::example_files::{HETZNER, MANIFESTS, METAL3_RBAC, VARIABLES, in_repository, objects};

const INFRASTRUCTURE: &str = "infrastructure.cluster.x-k8s.io";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "downloads the modules of providers; run sudo hack/test long"]
async fn long_run_the_examples_and_the_docker_class_pass_a_strict_dry_run() -> Result<()> {
    let (bed, port) = (Bed::bare(ControlPlaneOptions::default()).await?, Port::reserve()?);
    bed.install_cluster_api().await?;
    let plurals = ["machinedeployments", "machinehealthchecks", "machinepools", "clusterclasses"];
    bed.server.apply_crds(&cluster_api::crds_of(&plurals)?).await?;
    install_with_local_webhooks(&bed.admin, &bundle::objects(Bundle::Everything, IMAGE)?, port.number())
        .await?;
    let manager = bed.manager("all", Bundle::Everything, &[&format!("--webhook-port={}", port.number())])?;
    manager.until_ready().await?;

    for (file, provider) in MANIFESTS {
        let (foreign, others) = foreign_and_other_objects(file)?;
        for object in &others {
            dry_run(&bed, object).context(file)?;
        }
        if let Some((module, folder)) = provider {
            fit_their_crds(&bed, foreign, &tools::files(module)?.join(folder)).await.context(file)?;
        } else {
            ensure!(foreign.is_empty() || file == HETZNER, "name the provider of {file} in MANIFESTS");
        }
    }
    the_role_lets_metal3_read_control_planes(&bed).await
}

#[test]
#[ignore = "builds clusterctl; run sudo hack/test long"]
fn long_run_clusterctl_generates_the_same_objects_from_the_cloud_templates() -> Result<()> {
    let home = tempfile::tempdir()?;
    for (file, _) in MANIFESTS.into_iter().filter(|(file, _)| file.starts_with("templates/clouds/")) {
        let mut clusterctl = Command::new(tools::path(Tool::Clusterctl)?);
        if file.ends_with("-zones.yaml") {
            clusterctl.args(["generate", "yaml"]);
        } else {
            clusterctl.args(["generate", "cluster", "my-cluster", "--target-namespace", "default"]);
        }
        clusterctl.arg("--from").arg(in_repository(file)).env_clear().envs(VARIABLES.iter().copied());
        clusterctl.env("HOME", home.path()).env("KUBECONFIG", "/dev/null");
        clusterctl.env("CLUSTERCTL_DISABLE_VERSIONCHECK", "true");
        let generated = yaml::objects(&testbed::run::output(&mut clusterctl)?)?;
        let expected = objects(file)?;
        assert_eq!(generated.len(), expected.len(), "{file}");
        for mut object in expected {
            if !file.ends_with("-zones.yaml") {
                object["metadata"]["namespace"] = "default".into();
            }
            ensure!(generated.contains(&object), "clusterctl does not generate {object} from {file}");
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs a checkout of the provider; run hack/test hetzner"]
async fn long_run_hetzner_objects_pass_a_strict_dry_run() -> Result<()> {
    let source = std::env::var("K0SMOTRON_HETZNER_SOURCE").context(
        "set K0SMOTRON_HETZNER_SOURCE to the absolute path of a checkout of syself/cluster-api-provider-hetzner",
    )?;
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    fit_their_crds(&bed, foreign_and_other_objects(HETZNER)?.0, &Path::new(&source).join("config")).await
}

fn foreign_and_other_objects(file: &str) -> Result<(Vec<Value>, Vec<Value>)> {
    Ok(objects(file)?.into_iter().partition(|object| text(&object["apiVersion"]).starts_with(INFRASTRUCTURE)))
}

async fn fit_their_crds(bed: &Bed, objects: Vec<Value>, config: &Path) -> Result<()> {
    ensure!(!objects.is_empty(), "the example has no object of its provider");
    for mut object in objects {
        bed.server.apply_crds(&[crd_of(&object, config)?]).await?;
        dry_run(bed, &object)?;
        object["spec"]["misspelt"] = true.into();
        let refusal = dry_run(bed, &object).unwrap_err().to_string();
        assert!(refusal.contains("unknown field") && refusal.contains("misspelt"), "{refusal}");
    }
    Ok(())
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
fn crd_of(object: &Value, config: &Path) -> Result<Value> {
    let file = format!("crd/bases/{INFRASTRUCTURE}_{}s.yaml", text(&object["kind"]).to_lowercase());
    let crd = yaml::read(&config.join(file))?.remove(0);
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

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
