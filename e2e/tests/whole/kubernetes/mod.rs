//! The shipped templates give whole clusters: real k0s with its own containerd, pod network and add-ons.
//!
//! Scenarios `kubernetes-hosted`, `kubernetes-machines`, `kubernetes-ingress`, `kubernetes-application`,
//! `kubernetes-lan`. See `e2e/conformance/README.md`.

mod application;
pub mod cluster;
mod lan;
pub mod site;
pub mod suite;

use anyhow::{Result, bail, ensure};
use serde_json::json;
use testbed::cluster::network::NODE_IP;
use testbed::control_plane::apply;
use testbed::traefik::{self, CLASS, DOMAIN, PASS_THROUGH, PORT};

use crate::support::{TestRun, answer, workload_client};
use cluster::Cluster;
use site::Site;

/// What the names of these scenarios begin with.
pub const PREFIX: &str = "kubernetes-";

/// The tests that depend on how clients, Nodes and API servers reach each other.
pub const CONNECTIONS: &str = r"\[sig-network\]|\[sig-cli\]|Webhook|Aggregator";

pub async fn scenario(shared: &TestRun, name: &str) -> Result<()> {
    let k0s = &shared.bed.k0s;
    ensure!(
        k0s.genuine() && k0s.version.ends_with("+k0s.0"),
        "{name} cannot use {}; set K0S_BINARY to a release that ends in +k0s.0, as in the templates",
        k0s.describe()
    );
    let run = &shared.within(name, k0s.clone())?;
    match name.trim_start_matches(PREFIX) {
        "hosted" => hosted(run).await,
        "machines" => on_machines(run).await,
        "ingress" => behind_an_ingress(run).await,
        "application" => application::answers_while_its_cluster_changes(run).await,
        "lan" => lan::two_hosts_with_both_families_keep_their_router(run).await,
        _ => bail!("there is no scenario {name}; see docs/compatibility.md"),
    }
}

pub async fn site_for_tests(run: &TestRun, hosts: usize) -> Result<Site> {
    let site = Site::start(run, hosts, &[&run.bed.k0s]).await?;
    e2e::mirrored::of_tests()?.iter().try_for_each(|image| site.registry.mirror(image))?;
    Ok(site)
}

async fn hosted(run: &TestRun) -> Result<()> {
    let cluster = Cluster { run, site: &site_for_tests(run, 2).await?, name: &run.namespace };
    cluster.create(cluster.hosted(&[])?)?;
    cluster.until_whole(2).await?;
    suite::passes(run, &cluster.kubeconfig().await?, ".", "").await.and(cluster.delete().await)
}

async fn on_machines(run: &TestRun) -> Result<()> {
    let cluster = Cluster { run, site: &site_for_tests(run, 3).await?, name: &run.namespace };
    cluster.create(cluster.on_machines(3, 0)?)?;
    cluster.until_whole(3).await?;
    suite::passes(run, &cluster.kubeconfig().await?, CONNECTIONS, "").await.and(cluster.delete().await)
}

async fn behind_an_ingress(run: &TestRun) -> Result<()> {
    let _traefik =
        traefik::start(&run.client, &run.kubeconfig(), NODE_IP, &run.folder(&run.namespace)?).await?;
    let names = traefik::host_names(&["api", "agents"], NODE_IP);
    run.apply(&names).await?;
    let cluster = Cluster { run, site: &site_for_tests(run, 2).await?, name: &run.namespace };
    for host in &cluster.site.hosts {
        host.write_file("/etc/resolv.conf", &format!("nameserver {NODE_IP}\n")).await?;
    }
    let mut objects = cluster.hosted(&[("CONTROL_PLANE_SERVICE_TYPE", "ClusterIP".into())])?;
    for object in objects.iter_mut().filter(|object| object["kind"] == "K0smotronControlPlane") {
        object["spec"]["ingress"] = json!({
            "apiHost": format!("api{DOMAIN}"), "konnectivityHost": format!("agents{DOMAIN}"), "port": PORT,
            "className": CLASS, "annotations": {PASS_THROUGH: "true"},
        });
    }
    cluster.create(objects)?;
    // The test bed's names end in cluster.local, which the cluster's own DNS does not forward.
    let client = answer("a client", || workload_client(run, cluster.name)).await?;
    answer("the host names are known", || apply(&client, &names)).await?;
    cluster.until_whole(2).await?;
    suite::passes(run, &cluster.kubeconfig().await?, CONNECTIONS, &format!("{NODE_IP} api{DOMAIN}"))
        .await
        .and(cluster.delete().await)
}
