//! Puts all clusters behind one Traefik.

use std::fs;

use anyhow::{Result, ensure};
use api::HostedCluster;
use kube::api::ListParams;
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::process::Process;
use testbed::traefik::{self, CLASS, PASS_THROUGH, PORT};
use workload::Handshake;

use crate::environment::{Environment, NAMESPACE};
use crate::simulated::Place;

const ADDRESS: &str = "127.0.0.1";

/// `spec.ingress` of a cluster.
pub fn spec(place: &Place) -> Value {
    json!({
        "apiHost": place.host_name(), "konnectivityHost": format!("agents.{}", place.host_name()), "port": PORT,
        "className": CLASS, "annotations": {PASS_THROUGH: "true"},
    })
}

/// Starts Traefik, and makes the host names lead to it. This program has a mount namespace of its own.
pub async fn start(environment: &Environment, places: &[Place]) -> Result<Process> {
    let hosts = environment.dir().join("hosts");
    let lines = places.iter().map(Place::host_name).chain(["localhost".to_owned()]);
    fs::write(&hosts, lines.map(|name| format!("{ADDRESS} {name}\n")).collect::<Vec<_>>().concat())?;
    testbed::run::run("mount", &["--bind", &hosts.to_string_lossy(), "/etc/hosts"])?;
    traefik::start(&environment.admin, &environment.kubeconfig_of("traefik")?, ADDRESS, environment.dir())
        .await
}

/// Checks that each host name answers with a certificate of its own cluster's CA, and that the manager has seen that.
pub async fn check(admin: &Client, places: &[Place]) -> Result<()> {
    let clusters =
        Api::<HostedCluster>::namespaced(admin.clone(), NAMESPACE).list(&ListParams::default()).await?;
    let verified = |cluster: &&HostedCluster| json!(cluster.status)["routing"]["verified"] == true;
    let (verified, all) = (clusters.iter().filter(verified).count(), clusters.items.len());
    ensure!(verified == all, "the manager has verified the routes of {verified} of {all} clusters");
    let mut former_ca: Option<Vec<u8>> = None;
    for place in places.iter().filter(|place| place.namespace == NAMESPACE) {
        let (ca, _) = workload::keys::read_ca(admin, NAMESPACE, &format!("{}-ca", place.name)).await?;
        let host = place.host_name();
        let own = workload::handshake(&host, PORT, &ca).await?;
        ensure!(own == Handshake::Passed, "{host}: {own:?}");
        if let Some(other) = former_ca.replace(ca) {
            let foreign = workload::handshake(&host, PORT, &other).await?;
            ensure!(matches!(foreign, Handshake::Foreign(_)), "{host} with another CA: {foreign:?}");
        }
    }
    eprintln!("scale: {all} clusters answer at {ADDRESS}:{PORT}, each with its own certificate");
    Ok(())
}
