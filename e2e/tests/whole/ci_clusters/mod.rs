//! Clusters for CI jobs with no setting that a user would not make. It needs real k0s, and restarts a manager.
//!
//! Scenario `ci-clusters`. It runs alone. Steps: `namespaces` (pods and deletions without Nodes), `class` (the same in
//! README's cluster), `spec`, `api-machinery` (its conformance tests that need no Node; `K0SMOTRON_FOCUS` selects
//! some), `pool` (hits, misses, a restarted spare, a killed keeper), `old-spare` (a wrong clock, a killed job), `race`
//! (fifty jobs for five spares), `official-image` (a new cluster and an upgrade without the recommended image),
//! `full-node` (a restricted cluster's upgrade).

mod api_machinery;
mod images;
mod pool;

use std::os::unix::fs::PermissionsExt as _;

use anyhow::{Result, bail, ensure};

use crate::recovery::create_namespace;
use crate::recovery::snapshots::steps;
use crate::support::manual::{blocks, shell};
use crate::support::{POD, PlugIn, TestRun, hosted_ready};
use crate::warnings;

pub const NAME: &str = "ci-clusters";
const STEPS: &str = "namespaces,class,spec,api-machinery,pool,old-spare,race,official-image,full-node";

/// k0s registers the metrics API ten seconds after its start.
const USES_THE_CLUSTER: &str = "kubectl run early --image 127.0.0.1:9/none
    kubectl wait --for=create --timeout=2m -n kube-system deployment/metrics-server
    kubectl create namespace trial
    kubectl delete namespace trial --timeout=30s
    kubectl api-resources >/dev/null";

pub async fn serve_test_suites(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    create_namespace(run).await?;
    let user = &PlugIn::with_role(run, "edit").await?;
    let step = async |name: &str| match name {
        "namespaces" => namespaces_are_deleted_without_nodes(run, user).await,
        "class" => the_readmes_cluster_deletes_a_namespace(run).await,
        "api-machinery" => api_machinery::conforms_without_nodes(run, user).await,
        "old-spare" => Box::pin(pool::neither_age_nor_clock_shortens_a_job(run, user)).await,
        "full-node" => Box::pin(images::a_restricted_cluster_is_upgraded_on_a_full_node(run, user)).await,
        "spec" => a_part_of_the_spec_takes_effect(run, user).await,
        "pool" => Box::pin(pool::jobs_get_sound_spares_of_their_recipe(run, user)).await,
        "race" => Box::pin(pool::each_spare_goes_to_one_job(run, user)).await,
        "official-image" => Box::pin(images::a_missing_image_gives_way(run, user)).await,
        _ => bail!("K0SMOTRON_ONLY: there is no step {name}; use {STEPS}"),
    };
    steps(run, STEPS, step).await
}

/// Writes an executable file into the folder in which the plugin runs.
fn write(user: &PlugIn<'_>, name: &str, content: &str) -> Result<()> {
    let path = user.home()?.join(name);
    std::fs::write(&path, content)?;
    Ok(std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755))?)
}

async fn namespaces_are_deleted_without_nodes(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let lasting = async {
        user.output(&["up", "demo"]).await?;
        user.output(&["connect", "demo", "--", "sh", "-ec", USES_THE_CLUSTER]).await?;
        // k0s registers the API again at each start.
        let restart =
            ["delete", "-n", "kube-system", "deployment/metrics-server", "pod/early", "--ignore-not-found"];
        user.output(&[&["connect", "demo", "--", "kubectl"], &restart[..]].concat()).await?;
        run.start_deletion(POD, "kmc-demo-0").await?;
        hosted_ready(run, "demo", 1, 1).await?;
        user.output(&["connect", "demo", "--", "sh", "-ec", &USES_THE_CLUSTER.replace("early", "late")])
            .await?;
        user.output(&["down", "demo"]).await
    };
    tokio::try_join!(user.output(&["up", "--", "sh", "-ec", USES_THE_CLUSTER]), lasting).map(drop)
}

async fn a_part_of_the_spec_takes_effect(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let part = "k0sConfig:\n  spec:\n    api: {extraArgs: {service-node-port-range: 20000-20009}}\n    \
                featureGates: [{name: ClusterTrustBundle, enabled: true, components: [kube-apiserver]}]\n";
    write(user, "part.yaml", part)?;
    let script = r#"kubectl create service nodeport web --tcp=80 --node-port=20005
        kubectl get --raw /metrics | grep '^kubernetes_feature_enabled{name="ClusterTrustBundle".* 1$'"#;
    user.output(&["up", "--spec", "part.yaml", "--", "sh", "-ec", script]).await?;
    let _typo = run.provokes("", warnings::ANY);
    write(user, "part.yaml", &part.replace("ClusterTrustBundle", "ClusterTrustBundles"))?;
    let notes = user.ends_with(1, &["up", "--spec", "part.yaml", "--", "true"]).await?.1;
    ensure!(notes.contains("ClusterTrustBundles") && notes.contains("correct --spec"), "{notes}");
    Ok(())
}

async fn the_readmes_cluster_deletes_a_namespace(run: &TestRun) -> Result<()> {
    // Only `up` waits for the controller manager.
    const ACCOUNT: &str = "kubectl wait --for=create serviceaccount/default";
    let script = blocks("README.md", "Create a cluster from a class", "sh run")?
        .replace("templates/", &format!("{}/templates/", e2e::repo::root().display()))
        .replace(api::defaults::K0S_VERSION, run.version())
        .replace("kubectl get namespaces", &format!("sh -ec '{ACCOUNT}; {USES_THE_CLUSTER}'"));
    ensure!(script.contains(USES_THE_CLUSTER), "README's command has changed");
    shell(run, &run.folder("home")?, &[], &script).await
}
