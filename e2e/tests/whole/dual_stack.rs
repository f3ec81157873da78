//! A Service with both IP families. It needs a test bed with `K0SMOTRON_DUAL_STACK=1`.
//!
//! Scenario `dual-stack`.

use anyhow::{Context as _, Result, ensure};
use e2e::demo::Demo;
use serde_json::json;
use testbed::cluster::network::{self, NODE_IP, NODE_IPV6};

use crate::support::{CLUSTER, SERVICE, TestRun, WITHOUT_NODES, answer, hosted, hosted_ready, kubectl};

pub const NAME: &str = "dual-stack";

pub async fn a_service_is_reached_by_both_families(run: &TestRun) -> Result<()> {
    ensure!(network::is_dual_stack(), "this scenario needs K0SMOTRON_DUAL_STACK=1");
    tokio::try_join!(reach(run, "LoadBalancer", ["IPv6", "IPv4"]), reach(run, "NodePort", ["IPv4", "IPv6"]))
        .map(drop)
}

async fn reach(run: &TestRun, type_: &str, families: [&str; 2]) -> Result<()> {
    let (name, is_balanced) = (type_.to_lowercase(), type_ == "LoadBalancer");
    let service = json!({
        "type": type_, "apiPort": 30061, "konnectivityPort": 30062,
        "ipFamilyPolicy": "RequireDualStack", "ipFamilies": families,
    });
    let spec = json!({
        "version": run.version(), "service": service, "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true}, "controlPlaneFlags": [WITHOUT_NODES],
    });
    run.apply(&[hosted(&name, &spec)]).await?;
    hosted_ready(run, &name, 1, 0).await?;
    let host = &run.get(CLUSTER, &name).await?["status"]["endpoint"]["host"];
    ensure!(
        host.as_str().is_some_and(|host| host.contains(':') == (families[0] == "IPv6")),
        "the endpoint is {host}"
    );

    let service =
        run.get(SERVICE, &format!("kmc-{name}-{}", if is_balanced { "lb" } else { "nodeport" })).await?;
    let (inside, balancer) = (&service["spec"]["clusterIPs"], &service["status"]["loadBalancer"]["ingress"]);
    let outside =
        if is_balanced { json!([balancer[0]["ip"], balancer[1]["ip"]]) } else { json!([NODE_IP, NODE_IPV6]) };
    let path = Demo { name: name.clone(), namespace: "default".into() }.kubeconfig(&run.bed.cluster)?;
    for address in [&inside[0], &inside[1], &outside[0], &outside[1]] {
        let address: std::net::IpAddr = address.as_str().context("an address is missing")?.parse()?;
        let server = format!("--server=https://{}", std::net::SocketAddr::new(address, 30061));
        let ask = [&server, "get", "namespace", "kube-system"];
        answer(&server, || kubectl(&path, &ask)).await?;
        run.log(&format!("{name} answers at {address}, with a certificate for it"));
    }
    run.delete(CLUSTER, &name).await
}
