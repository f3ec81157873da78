//! The Cluster API operator installs and upgrades our providers by the manual's commands, with real cert-manager. Then
//! it installs them again as k0rdent would.
//!
//! Scenario `operator`. It needs a test bed without providers. Steps: `operator`, `core`, `install`, `create`,
//! `upgrade`, `delete`, `uninstall`; then, in `kcm-system` as k0rdent has it, `provider-chart`, `variables`, `helm`,
//! `backup`, `plug-in`, `way-back`, `helm-uninstall` and, with helm-controller, `helm-release`.

use anyhow::{Context, Result, bail, ensure};
use e2e::bed::NAMESPACE;
use e2e::pool::{JOIN_PORT, Pool};
use e2e::{images, repo};
use release::install::Manager;
use serde_json::{Value, json};
use testbed::image::ImageBuilder;
use testbed::process::Guard;
use testbed::{agent, cluster_api};
use tools::{Files, Tool};

use super::flux::helm_release;
use super::{SHOP, ask, demo, k0rdent, namespace, program};
use crate::recovery::snapshots::steps;
use crate::support::{
    CAPI_CLUSTER, HOSTED_CONTROL_PLANE, POD, TestRun, WITHOUT_NODES, answer, hosted_ready, manual, name,
};

const VERSION: &str = env!("CARGO_PKG_VERSION");
const STEPS: &str = "operator,core,install,create,upgrade,delete,uninstall,provider-chart,variables,helm,backup,plug-in,way-back,helm-uninstall";
const IMAGE: &str = "testbed.local/cluster-api-operator:1";
/// The core provider comes from a ConfigMap too, so that the operator downloads nothing.
const CORE_FILES: &str = "gzip <core-components.yaml >components
kubectl create configmap $VERSION --from-file components --from-file metadata=metadata.yaml --dry-run=client -o yaml |
  kubectl apply -n kcm-system --server-side -f -
kubectl label -n kcm-system configmap $VERSION provider=core
kubectl annotate -n kcm-system configmap $VERSION provider.cluster.x-k8s.io/compressed=true";

pub async fn installs_and_upgrades_the_providers(run: &TestRun) -> Result<()> {
    agent::retire_signer(&agent::Options::of(&run.bed.cluster.dir())).await?;
    cluster_api::install_cert_manager_crds(&run.bed.cluster).await?;
    let _cert_manager = Guard(program(run, Tool::CertManager)?.start(&run.folder(&run.namespace)?)?);
    let shared = &run.within(k0rdent::NAMESPACE, run.bed.k0s.clone())?;
    let pool = &Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT).await?;
    pool.import_images(&run.bed.k0s).await?;
    let step = async |step: &str| match step {
        "operator" => install_the_operator(run).await,
        "core" => install_the_core_provider(run).await,
        "install" => follow_the_manual(run, VERSION).await,
        "create" => create_a_cluster(run).await,
        "upgrade" => an_upgrade_restarts_no_control_plane(run).await,
        "delete" => run.delete(CAPI_CLUSTER, SHOP).await,
        "uninstall" => remove_the_providers(run).await,
        "provider-chart" => k0rdent::the_chart_installs_the_providers(shared).await,
        "variables" => k0rdent::a_changed_variable_reaches_the_manager(shared).await,
        "helm" => k0rdent::helm_waits_for_the_cluster(shared, pool).await,
        "backup" => k0rdent::a_backup_by_label_has_the_volumes(shared).await,
        "plug-in" => k0rdent::the_plug_in_finds_only_our_managers(shared).await,
        "way-back" => k0rdent::the_way_back_stops_only_our_managers(shared).await,
        "helm-uninstall" => k0rdent::helm_removes_the_cluster(shared, pool).await,
        "helm-release" => Box::pin(helm_release::waits_for_a_slow_cluster(shared, pool)).await,
        _ => bail!("there is no such step"),
    };
    let with_flux = helm_release::controller_folder().map(|_| "helm-release");
    if with_flux.is_none() {
        run.log("the step helm-release is left out, because K0SMOTRON_HELM_CONTROLLER is not set");
    }
    steps(run, &format!("{STEPS},{}", with_flux.unwrap_or_default()), step).await?;
    crate::rights::no_manager_lacks_a_right(run)
}

async fn install_the_operator(run: &TestRun) -> Result<()> {
    let image = ImageBuilder::new(IMAGE).file(&tools::path(Tool::ClusterApiOperator)?, "/manager", 0o755);
    run.bed.cluster.import(&image.directory("/tmp", 0o1777).build_cached()?)?;
    let config = tools::files(Files::ConfigOf(Tool::ClusterApiOperator))?.join("config/default");
    let mut objects = testbed::yaml::objects(&ask(run, &["kustomize", &config.to_string_lossy()]).await?)?;
    // The kubelet is slow to notice a Secret that comes after its pod.
    objects.sort_by_key(|it| it["kind"] == "Deployment");
    let mut deployment = objects.pop().context("no objects")?;
    run.apply(&objects).await?;
    until_certificates_are_issued(run).await?;
    let container = &mut deployment["spec"]["template"]["spec"]["containers"][0];
    container["image"] = json!(IMAGE);
    container["resources"]["limits"] = json!({"memory": container["resources"]["limits"]["memory"]});
    run.apply(&[deployment]).await?;
    cluster_api::available(&run.bed.cluster, "capi-operator-system").await
}

/// Only the real cert-manager writes their status.
async fn until_certificates_are_issued(run: &TestRun) -> Result<()> {
    ask(
        run,
        &["wait", "certificates.cert-manager.io", "--all", "-A", "--for=condition=Ready", "--timeout=2m"],
    )
    .await
    .map(drop)
}

async fn install_the_core_provider(run: &TestRun) -> Result<()> {
    let core = cluster_api::core_provider(&run.folder(&run.namespace)?)?;
    run.apply(&[namespace(k0rdent::NAMESPACE)]).await?;
    manual::shell(run, &core.dir, &[], &CORE_FILES.replace("$VERSION", &core.version)).await?;
    let provider = [json!({
        "apiVersion": "operator.cluster.x-k8s.io/v1alpha2", "kind": "CoreProvider",
        "metadata": {"name": core.name, "namespace": k0rdent::NAMESPACE},
        "spec": {"version": core.version, "fetchConfig": {"selector": {"matchLabels": {"provider": "core"}}}},
    })];
    answer("the operator's webhook answers", || run.apply(&provider)).await?;
    cluster_api::available(&run.bed.cluster, k0rdent::NAMESPACE).await?;
    until_certificates_are_issued(run).await
}

/// Each version is the same manager under another image tag.
async fn follow_the_manual(run: &TestRun, version: &str) -> Result<()> {
    let (folder, image) = (run.folder(version)?, format!("{}-{version}", images::MANAGER));
    run.bed.cluster.tag(images::MANAGER, &image)?;
    for bundle in ["bootstrap", "control-plane", "infrastructure"] {
        release::clusterctl::of_provider(Manager { program: &repo::manager()?, image: &image }, bundle)?
            .write(&folder)?;
    }
    let commands =
        manual::blocks("docs/install/release-files.md", "With the Cluster API operator", "sh run")?;
    manual::shell(run, &folder, &[], &commands.replace(VERSION, version)).await?;
    let pods = run.within(NAMESPACE, run.bed.k0s.clone())?.list(POD, "").await?;
    let is_new =
        |it: &&Value| it["spec"]["containers"][0]["image"] == image && e2e::demo::condition(it, "Ready");
    ensure!(pods.iter().filter(is_new).count() == 3, "not three managers run {image}");
    each_provider_converts(run).await
}

/// The CRDs stay. The managers stop first, because the operator would take their rights away while they run.
async fn remove_the_providers(run: &TestRun) -> Result<()> {
    let kinds = "bootstrapproviders,controlplaneproviders,infrastructureproviders";
    let run = &run.within(NAMESPACE, run.bed.k0s.clone())?;
    for provider in ask(run, &["get", kinds, "-o=name"]).await?.lines() {
        ask(run, &["patch", provider, "--type=merge", r#"--patch={"spec":{"deployment":{"replicas":0}}}"#])
            .await?;
    }
    answer("the managers have stopped", || async {
        ensure!(run.list(POD, "").await?.is_empty(), "they still have pods");
        Ok(())
    })
    .await?;
    ask(run, &["delete", kinds, "--all", "--timeout=3m"]).await.map(drop)
}

/// Each of these kinds needs the conversion webhook of another provider.
pub async fn each_provider_converts(run: &TestRun) -> Result<()> {
    for (kind, group) in [
        ("K0sWorkerConfig", "bootstrap"),
        ("K0smotronControlPlane", "controlplane"),
        ("RemoteCluster", "infrastructure"),
    ] {
        let object = [json!({
            "apiVersion": format!("{group}.cluster.x-k8s.io/v1beta1"), "kind": kind, "spec": {},
            "metadata": {"name": "converted", "namespace": run.namespace},
        })];
        answer("v1beta1 is served", || run.apply(&object)).await?;
        ask(run, &["delete", kind, "converted"]).await?;
    }
    Ok(())
}

async fn create_a_cluster(run: &TestRun) -> Result<()> {
    let variables = ["REMOTE_MACHINE_ADDRESS", "SSH_PRIVATE_KEY"].map(|it| (it, "none".to_owned()));
    let mut objects =
        demo(run, SHOP).generate(&run.bed, "cluster-template-hcp.yaml", "/dev/null".as_ref(), &variables)?;
    objects.retain(|it| name(it) == SHOP);
    for control_plane in objects.iter_mut().filter(|it| it["kind"] == HOSTED_CONTROL_PLANE.2) {
        control_plane["spec"]["controlPlaneFlags"] = json!([WITHOUT_NODES]);
        control_plane["spec"]["service"]["portAllocation"] = json!("Auto");
    }
    run.apply(&objects).await?;
    hosted_ready(run, SHOP, 1, 1).await?;
    run.until_true(CAPI_CLUSTER, SHOP, "Available").await.map(drop)
}

async fn an_upgrade_restarts_no_control_plane(run: &TestRun) -> Result<()> {
    let list = [
        "get",
        "statefulsets,pods,secrets",
        "-o=custom-columns=:.metadata.name,:.metadata.uid,:.metadata.generation",
    ];
    let before = ask(run, &list).await?;
    ensure!(before.contains("kmc-shop-0"), "there is no cluster");
    let (series, patch) = VERSION.rsplit_once('.').context("no version")?;
    follow_the_manual(run, &format!("{series}.{}", patch.parse::<u32>()? + 1)).await?;
    ask(run, &["delete", "service", "kmc-shop-etcd"]).await?;
    answer("the new manager has reconciled the cluster", || ask(run, &["get", "service", "kmc-shop-etcd"]))
        .await?;
    hosted_ready(run, SHOP, 1, 1).await?;
    let after = ask(run, &list).await?;
    ensure!(after == before, "{before}has become{after}");
    Ok(())
}
