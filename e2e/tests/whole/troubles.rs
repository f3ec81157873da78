//! Errors in the spec of a hosted control plane: a condition and an event name the cause, the control plane recovers
//! when the spec is corrected, and it can be deleted in any state.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::support::{CLUSTER, PlugIn, SERVICE, TestRun, WITHOUT_NODES};

/// A registry that does not exist, so images that are not on the node cannot be pulled. Its address is on this
/// computer, so no packet leaves it.
const REGISTRY: &str = "127.0.0.1:9/k0sproject/k0s";

pub async fn hosted_clusters_report_their_errors_and_recover(run: &TestRun) -> Result<()> {
    let _mistakes = [
        run.provokes("port", &["NodePortTaken"]),
        run.provokes("field", &["InvalidSpec"]),
        run.provokes("version", &["RolloutStalled"]),
    ];
    tokio::try_join!(a_taken_node_port(run), an_unknown_field(run), a_version_without_an_image(run))?;
    Ok(())
}

fn hosted(name: &str, spec: &Value) -> Value {
    let mut cluster = crate::support::hosted(name, spec);
    cluster["spec"]["controlPlaneFlags"] = json!([WITHOUT_NODES]);
    cluster
}

/// Creates another cluster with the same error and deletes it.
async fn can_be_deleted(
    run: &TestRun,
    name: &str,
    spec: &Value,
    condition: &str,
    reason: &str,
) -> Result<()> {
    let name = format!("{name}-unwanted");
    run.apply(&[hosted(&name, spec)]).await?;
    run.until_condition(CLUSTER, &name, condition, reason, &[]).await?;
    run.delete(CLUSTER, &name).await
}

/// A node port that another Service uses.
async fn a_taken_node_port(run: &TestRun) -> Result<()> {
    let occupant = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "occupant", "namespace": "default"}, "spec": {
        "type": "NodePort", "selector": {"app": "none"}, "ports": [{"port": 80, "nodePort": 30060}]}});
    run.apply(&[occupant]).await?;
    let spec = json!({"version": run.version(), "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true},
        "service": {"type": "NodePort", "apiPort": 30060, "konnectivityPort": 30061}});
    run.apply(&[hosted("port", &spec)]).await?;
    let parts = ["30060", "Service occupant"];
    let message =
        run.until_condition(CLUSTER, "port", "ControlPlaneExposed", "NodePortTaken", &parts).await?;
    run.until_event(CLUSTER, "port", "NodePortTaken", &parts).await?;
    // This role has no right on pods.
    let shown = PlugIn::with_role(run, "k0smotron-reader")
        .await?
        .explains("port", "Service occupant", "Choose another port")
        .await?;
    ensure!(shown.contains("Not shown: cannot list pods"), "the missing right is not named");
    can_be_deleted(run, "port", &spec, "ControlPlaneExposed", "NodePortTaken").await?;
    run.delete(SERVICE, "occupant").await?;
    run.until_true(CLUSTER, "port", "Available").await?;
    run.delete(CLUSTER, "port").await?;
    run.log(&format!(
        "a node port that is in use was reported ({message}), and the cluster recovered when it was free"
    ));
    Ok(())
}

/// A field of `k0sConfig` that k0s does not know (K0S-7).
async fn an_unknown_field(run: &TestRun) -> Result<()> {
    let spec = |spec: Value| {
        let config =
            json!({"apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig", "spec": spec});
        json!({"version": run.version(), "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true}, "k0sConfig": config})
    };
    let wrong = spec(json!({"noSuchField": 1}));
    run.apply(&[hosted("field", &wrong)]).await?;
    let message =
        run.until_condition(CLUSTER, "field", "Reconciled", "InvalidSpec", &["noSuchField"]).await?;
    run.until_event(CLUSTER, "field", "InvalidSpec", &["noSuchField"]).await?;
    can_be_deleted(run, "field", &wrong, "Reconciled", "InvalidSpec").await?;
    let right = spec(json!({"api": {"extraArgs": {"event-ttl": "30m"}}}));
    // The wrong field disappears, because this apply does not contain it.
    run.apply(&[hosted("field", &right)]).await?;
    run.until_true(CLUSTER, "field", "Available").await?;
    run.delete(CLUSTER, "field").await?;
    run.log(&format!(
        "an unknown field was reported ({message}), and the cluster recovered when it was corrected"
    ));
    Ok(())
}

/// A pod that fits no node, and then a version whose image does not exist (H-25). The message contains the error of the kubelet.
async fn a_version_without_an_image(run: &TestRun) -> Result<()> {
    let version = |version: &str| json!({"version": version, "image": REGISTRY, "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true}});
    let tagged = format!("{REGISTRY}:{}", run.version().replace("+k0s", "-k0s"));
    run.bed.cluster.tag(&e2e::images::k0s_name(run.version()), &tagged)?;
    let wrong = version("v1.36.99+k0s.0");
    let missing = format!("{REGISTRY}:v1.36.99-k0s.0");
    let (plug_in, mut too_large) = (PlugIn::of_administrator(run), wrong.clone());
    too_large["resources"] = json!({"requests": {"memory": "1Pi"}});
    run.apply(&[hosted("version", &too_large)]).await?;
    plug_in.explains("version", "Insufficient memory", "lower the requests").await?;
    run.apply(&[hosted("version", &wrong)]).await?;
    plug_in.explains("version", &missing, "spec.version").await?;
    let parts = [&*missing, "pull"];
    let message =
        run.until_condition(CLUSTER, "version", "ControlPlaneFunctional", "NoReadyReplicas", &parts).await?;
    run.until_condition(CLUSTER, "version", "Available", "NoReadyReplicas", &parts).await?;
    run.until_event(CLUSTER, "version", "RolloutStalled", &parts).await?;
    can_be_deleted(run, "version", &wrong, "ControlPlaneFunctional", "NoReadyReplicas").await?;
    run.apply(&[hosted("version", &version(run.version()))]).await?;
    run.until_true(CLUSTER, "version", "Available").await?;
    run.delete(CLUSTER, "version").await?;
    run.log(&format!(
        "a missing image was reported ({message}), and the cluster recovered with another version"
    ));
    Ok(())
}
