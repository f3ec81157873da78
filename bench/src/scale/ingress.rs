//! Gives all clusters host names, with or without a Traefik in front of them.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, ensure};
use api::HostedCluster;
use kube::api::ListParams;
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::process::Process;
use testbed::traefik::{self, CLASS, PASS_THROUGH, PORT};
use workload::Handshake;

use crate::environment::{Environment, NAMESPACE};
use crate::simulated::{API_PORT, Place};

const ADDRESS: &str = "127.0.0.1";

/// This program has replaced `/etc/hosts`.
static MOUNTED: AtomicBool = AtomicBool::new(false);

/// Where the host names lead.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Route {
    /// To one Traefik, which follows the Ingresses.
    Traefik,
    /// Straight to the simulated API servers.
    Direct,
}

impl Route {
    fn port(self) -> u16 {
        match self {
            Self::Traefik => PORT,
            Self::Direct => API_PORT,
        }
    }
}

/// `spec.ingress` of a cluster.
pub fn spec(place: &Place, route: Route) -> Value {
    json!({
        "apiHost": place.host_name(), "konnectivityHost": format!("agents.{}", place.host_name()), "port": route.port(),
        "className": CLASS, "annotations": {PASS_THROUGH: "true"},
    })
}

/// Makes the host names resolve, and starts Traefik if they lead to it. This program has a mount namespace of its own.
pub async fn start(environment: &Environment, places: &[Place], route: Route) -> Result<Option<Process>> {
    let hosts = environment.dir().join("hosts");
    let lines = places.iter().map(|place| match route {
        Route::Traefik => format!("{ADDRESS} {}\n", place.host_name()),
        Route::Direct => format!("{} {}\n", place.address, place.host_name()),
    });
    fs::write(&hosts, lines.chain([format!("{ADDRESS} localhost\n")]).collect::<String>())?;
    // Nothing can be mounted over the deleted file of a former environment.
    if MOUNTED.swap(true, Ordering::Relaxed) {
        testbed::run::run("umount", &["/etc/hosts"])?;
    }
    testbed::run::run("mount", &["--bind", &hosts.to_string_lossy(), "/etc/hosts"])?;
    if route == Route::Direct {
        return Ok(None);
    }
    let kubeconfig = environment.kubeconfig_of("traefik")?;
    traefik::start(&environment.admin, &kubeconfig, ADDRESS, environment.dir()).await.map(Some)
}

/// Checks that each host name answers with a certificate of its own cluster's CA, and that the manager has seen that.
pub async fn check(admin: &Client, places: &[Place], route: Route) -> Result<()> {
    let clusters =
        Api::<HostedCluster>::namespaced(admin.clone(), NAMESPACE).list(&ListParams::default()).await?;
    let verified = |cluster: &&HostedCluster| json!(cluster.status)["routing"]["verified"] == true;
    let (verified, all) = (clusters.iter().filter(verified).count(), clusters.items.len());
    ensure!(verified == all, "the manager has verified the routes of {verified} of {all} clusters");
    let mut former_ca: Option<Vec<u8>> = None;
    for place in places.iter().filter(|place| place.namespace == NAMESPACE) {
        let (ca, _) = workload::keys::read_ca(admin, NAMESPACE, &format!("{}-ca", place.name)).await?;
        let host = place.host_name();
        let own = workload::handshake(&host, route.port(), &ca).await?;
        ensure!(own == Handshake::Passed, "{host}: {own:?}");
        if let Some(other) = former_ca.replace(ca) {
            let foreign = workload::handshake(&host, route.port(), &other).await?;
            ensure!(matches!(foreign, Handshake::Foreign(_)), "{host} with another CA: {foreign:?}");
        }
    }
    eprintln!("scale: {all} clusters answer at their host names, each with its own certificate");
    Ok(())
}
