//! Clusters from the shipped ClusterClasses.
//!
//! Cluster API restores the objects that it makes from a class, so they cannot be edited for the test bed. Only the
//! variables of the Cluster are set, as a user without access to the internet would do it.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use testbed::cluster_api::clusterctl_with_variables;

use crate::bed::Bed;
use crate::demo::{self, Demo, WORKER_ARGS};
use crate::k0s::K0s;

/// The flavor whose controllers run on hosts.
pub const ON_MACHINES: &str = "topology";

/// The objects that `clusterctl generate cluster --flavor` finds in the repository of our provider, with the variables
/// that hosts of the test bed need. The class and its templates are among them unless the namespace has the class.
/// `environment` has the variables of the cluster template, such as `WORKER_MACHINE_COUNT`.
pub fn generate(bed: &Bed, demo: &Demo, flavor: &str, environment: &[(&str, String)]) -> Result<Vec<Value>> {
    let args = [
        ["generate", "cluster"],
        ["--flavor", flavor],
        ["--infrastructure", "k0smotron"],
        ["--target-namespace", &demo.namespace],
        ["--kubernetes-version", kubernetes(&bed.k0s)],
    ];
    let args = [args.as_flattened(), &[&demo.name]].concat();
    let text = clusterctl_with_variables(&bed.cluster, &args, environment)?;
    let mut objects: Vec<Value> =
        serde_saphyr::from_multiple(&text).context("cannot parse the generated cluster")?;
    let mut controller_args = Vec::new();
    if flavor == ON_MACHINES {
        controller_args
            .extend(["--enable-worker", "--no-taints"].iter().chain(&WORKER_ARGS).map(|it| json!(it)));
    }
    controller_args.extend(demo::disabled_components(&bed.k0s)?.map(Value::from));
    let cluster = cluster(&mut objects)?;
    set_variable(cluster, "k0s", json!({"preInstalled": true}));
    set_variable(cluster, "k0sConfig", demo::config(&bed.k0s)?);
    set_variable(cluster, "controllerArgs", controller_args.into());
    set_variable(cluster, "workerArgs", json!(WORKER_ARGS));
    Ok(objects)
}

/// The Cluster among generated objects.
pub fn cluster(objects: &mut [Value]) -> Result<&mut Value> {
    objects.iter_mut().find(|object| object["kind"] == "Cluster").context("there is no Cluster")
}

/// Gives a variable of a Cluster this value.
pub fn set_variable(cluster: &mut Value, name: &str, value: Value) {
    *variable(cluster, name) = value;
}

/// The value of a variable of a Cluster. It is added as null if the Cluster does not have it.
pub fn variable<'a>(cluster: &'a mut Value, name: &str) -> &'a mut Value {
    let variables = &mut cluster["spec"]["topology"]["variables"];
    let mut all = variables.as_array().cloned().unwrap_or_default();
    let index = all.iter().position(|variable| variable["name"] == name).unwrap_or_else(|| {
        all.push(json!({"name": name}));
        all.len() - 1
    });
    *variables = all.into();
    &mut variables[index]["value"]
}

/// The version of a topology for this k0s. Cluster API compares it with the text that kubelets report.
pub fn version(k0s: &K0s) -> String {
    format!("{}+k0s", kubernetes(k0s))
}

/// The Kubernetes version of this k0s.
pub fn kubernetes(k0s: &K0s) -> &str {
    k0s.version.split('+').next().unwrap_or_default()
}
