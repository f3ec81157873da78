//! Which edit is not reverted, and when it has taken effect.

use anyhow::{Result, ensure};
use api::reasons::cluster::control_plane_functional::HIBERNATED;
use cluster_api::conditions::{AVAILABLE, PAUSED, RECONCILED};
use cluster_api::names::LABEL_TOPOLOGY_OWNED;
use serde_json::{Value, json};

use crate::object::{condition, is_deleting, is_true, items, label, name, text};

const VARIABLE: &str = "hibernate";
const VARIABLES: &str = "/spec/topology/variables";
/// The field manager with which Cluster API writes what a class says.
const TOPOLOGY_MANAGER: &str = "capi-topology";

#[derive(Debug, PartialEq)]
pub enum Edit<'a> {
    /// `spec.hibernate` of the standalone Cluster or the K0smotronControlPlane.
    Spec,
    /// The variable of this Cluster of Cluster API.
    Variable(&'a Value),
}

pub fn is_of_class(control_plane: &Value) -> bool {
    label(control_plane, LABEL_TOPOLOGY_OWNED).is_some()
}

/// There are none if the cluster has been asked already.
pub fn edits<'a>(control_plane: &Value, cluster: Option<&'a Value>, to_sleep: bool) -> Vec<Edit<'a>> {
    let hibernates = control_plane["spec"]["hibernate"] == true;
    let Some(cluster) = cluster.filter(|it| it["spec"]["topology"].is_object()) else {
        return Vec::from_iter((hibernates != to_sleep).then_some(Edit::Spec));
    };
    let is_on = items(cluster, VARIABLES).iter().any(|it| it["name"] == VARIABLE && it["value"] == true);
    // Cluster API leaves a field that somebody else has set, whatever the variable says.
    let is_set_directly = hibernates
        && items(control_plane, "/metadata/managedFields").iter().any(|it| {
            it["manager"] != TOPOLOGY_MANAGER && it.pointer("/fieldsV1/f:spec/f:hibernate").is_some()
        });
    let edits = [
        (Edit::Variable(cluster), if to_sleep { !is_on && !is_set_directly } else { is_on }),
        (Edit::Spec, !to_sleep && is_set_directly),
    ];
    edits.into_iter().filter_map(|(edit, is_needed)| is_needed.then_some(edit)).collect()
}

/// A JSON patch, because the variables are a list, whose other items may change meanwhile.
pub fn variable_patch(cluster: &Value, to_sleep: bool) -> Value {
    let (all, variable) = (items(cluster, VARIABLES), json!({"name": VARIABLE, "value": to_sleep}));
    let test = |path: &str, value: &Value| json!({"op": "test", "path": path, "value": value});
    let add = |path: &str, value: &Value| json!({"op": "add", "path": path, "value": value});
    let same = test("/metadata/uid", &cluster["metadata"]["uid"]);
    match all.iter().position(|it| it["name"] == VARIABLE) {
        Some(at) => json!([
            same,
            test(&format!("{VARIABLES}/{at}/name"), &variable["name"]),
            add(&format!("{VARIABLES}/{at}/value"), &variable["value"]),
        ]),
        None if all.is_empty() => {
            json!([
                same,
                test("/metadata/generation", &cluster["metadata"]["generation"]),
                add(VARIABLES, &json!([variable]))
            ])
        }
        None => json!([same, add(&format!("{VARIABLES}/-"), &variable)]),
    }
}

/// The status also has the variables of runtime extensions.
pub fn check_class(class: &Value, control_plane: &str) -> Result<()> {
    let mut all = items(class, "/spec/variables").iter().chain(items(class, "/status/variables"));
    ensure!(all.any(|it| it["name"] == VARIABLE), lacks_variable(name(class), control_plane));
    Ok(())
}

pub fn lacks_variable(class: &str, control_plane: &str) -> String {
    format!(
        "ClusterClass {class} has no variable {VARIABLE}; add it as in the hosted classes of this release, or set \
         spec.hibernate in K0smotronControlPlane {control_plane} yourself"
    )
}

pub fn is_hibernated(hosted: &Value) -> bool {
    condition(hosted, AVAILABLE)["reason"] == HIBERNATED.name
}

/// Of the `k0smotron.io` Cluster. It is an error if waiting would not help. `wake` is a command, for messages.
pub fn is_done(hosted: &Value, to_sleep: bool, wake: &str) -> Result<bool> {
    let (cluster, status) = (name(hosted), &hosted["status"]);
    let is_current = (hosted["spec"]["hibernate"] == true) == to_sleep
        && status["observedGeneration"] == hosted["metadata"]["generation"];
    // etcd stops last, after the final Snapshot.
    let has_stopped = is_hibernated(hosted)
        && status["replicas"].as_i64().unwrap_or(0) == 0
        && items(status, "/etcd/members").iter().all(|it| it["ready"] != true);
    if is_current && if to_sleep { has_stopped } else { is_true(hosted, AVAILABLE) } {
        return Ok(true);
    }
    ensure!(!is_deleting(hosted), "cluster {cluster} is being deleted");
    ensure!(
        !is_true(hosted, PAUSED),
        "cluster {cluster} is paused ({}), so the change takes effect only when you end the pause",
        text(condition(hosted, PAUSED), "/message")
    );
    let reconciled = condition(hosted, RECONCILED);
    let why = text(reconciled, "/message");
    ensure!(
        !(to_sleep && is_current && reconciled["status"] == "False" && why.contains("spec.hibernate")),
        "cluster {cluster} stays awake: {why}; `{wake}` takes the request back"
    );
    Ok(false)
}
