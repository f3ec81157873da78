//! A cluster whose only controller is its endpoint gets the manifest of the flavor `keepalived` (I-23, I-24, K0S-31).
//!
//! Scenario `virtual-address`: with a worker, kept ranges, a census and a killed holder of the address. It needs real
//! k0s.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use e2e::pool::Pool;
use serde_json::{Value, json};
use testbed::debian;

use super::deletion::remove_objects;
use super::ranges::former_defaults;
use super::{NAME, OnMachines};
use crate::support::lived_in::{Census, furnish_machines};
use crate::support::{CONTROL_PLANE, MACHINE, SECRET, TestRun, answer, kubectl, name};

const LONGEST_FAILOVER: Duration = Duration::from_secs(15);

/// What k0s derives from the addresses of the API.
const MOVES: [&str; 4] = [
    "ConfigMap/kube-system/kube-proxy (v1).data.kubeconfig.conf",
    "DaemonSet/kube-system/kube-proxy (apps/v1).spec.template.metadata.annotations",
    "ConfigMap/kube-system/kube-proxy (v1).metadata.annotations",
    "ConfigMap/kube-system/worker-config-",
];

pub async fn one_host_becomes_three_without_a_balancer(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool_with_images(run, 4, &[&run.bed.k0s]).await?;
    install_keepalived(&pool).await?;
    // Hosts get their addresses from the tenth on.
    let address = Ipv4Addr::from(pool.balancer.address().to_bits() + 1);
    let mut variables = former_defaults();
    variables.push(("CONTROL_PLANE_ENDPOINT_HOST", pool.hosts[0].address().to_string()));
    variables.extend([("CONTROL_PLANE_MACHINE_COUNT", "1".into()), ("WORKER_MACHINE_COUNT", "0".into())]);
    let mut first = manifest(run, &pool, "cluster-template.yaml", &variables)?;
    let other_hosts = first.split_off(first.len() - 3);
    let variables = [("CONTROL_PLANE_ENDPOINT_HOST", address.to_string()), ("VRRP_PASSWORD", "1234".into())];
    let second = manifest(run, &pool, "cluster-template-keepalived.yaml", &variables)?;
    let this = OnMachines::with_objects(run, pool, first)?;
    let steps = async {
        run.until_true(CONTROL_PLANE, NAME, "Available").await?;
        this.demo.apply_objects(&run.bed, &other_hosts)?;
        this.set_replicas("machinedeployment", &format!("{NAME}-workers"), 1).await?;
        let (worker, controller) = (this.until_worker().await?, this.controllers().await?.remove(0));
        this.edit_with_argument(json!({}), "--verbose").await?;
        this.reconciled_says("HostIsEndpoint", &["is the endpoint"]).await?;
        let census = Census::after_moving_in(run, NAME).await?;
        ensure!(this.controllers().await?.len() == 1, "the rollout has begun");

        this.demo.apply_objects(&run.bed, &second)?;
        this.until_kubeconfig_leads_to(address).await?;
        this.reconciled_says("HostIsEndpoint", &["was the endpoint"]).await?;
        run.delete(MACHINE, name(&worker)).await?;
        this.until_worker().await?;
        this.log("the worker is replaced");
        run.delete(MACHINE, name(&controller)).await?;
        this.until_controllers(3).await?;
        // The Machine on the reused host may look Ready through the Node of its predecessor (C-51).
        for machine in this.controllers().await? {
            let is_linked = |it: &Value| it["status"]["nodeRef"]["name"] == name(it);
            run.until(MACHINE, name(&machine), "it has its own Node", is_linked).await?;
        }
        this.log(
            &run.until_condition(CONTROL_PLANE, NAME, "K0sConfigSynced", "RangesKept", &["192.168.0.0/16"])
                .await?,
        );
        this.each_controller_reaches_the_worker().await?;
        this.until_the_service_lists_the_controllers().await?;
        this.the_address_outlives_its_holder(address).await?;
        census.is_the_same_except(&MOVES, "a move to a virtual address and a failover").await?;
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

fn manifest(run: &TestRun, pool: &Pool, template: &str, variables: &[(&str, String)]) -> Result<Vec<Value>> {
    // A k0s without embedded iptables looks for them only there when it redirects the virtual address.
    const IPTABLES: &str = "install -D -t /var/lib/k0s/bin /usr/sbin/xtables-*-multi";
    let mut objects = pool.cluster_from(&run.bed, &OnMachines::demo(run), template, variables)?;
    for object in objects.iter_mut().filter(|it| it["kind"] == "K0sControlPlane") {
        furnish_machines(&mut object["spec"]);
        object["spec"]["k0sConfigSpec"]["preK0sCommands"] = json!([IPTABLES]);
    }
    Ok(objects)
}

/// Debian's keepalived, whose libraries are installed on this computer. k0s takes it if it has none embedded.
pub fn keepalived_binary() -> Result<PathBuf> {
    debian::ensure(&["libglib2.0-0", "libnftnl11", "libnl-genl-3-200", "libsnmp40"])?;
    debian::unpacked("keepalived", "usr/sbin/keepalived")
}

async fn install_keepalived(pool: &Pool) -> Result<()> {
    const PACK: &str =
        r#"tar -chzP --transform "s|$0|/usr/sbin/keepalived|" "$0" $(ldd "$0" | grep -o '/[^ ]*')"#;
    let program = keepalived_binary()?;
    let packed = tokio::process::Command::new("sh").args(["-c", PACK]).arg(program).output().await?;
    ensure!(packed.status.success(), "{}", String::from_utf8_lossy(&packed.stderr));
    for host in &pool.hosts {
        host.write_file("/tmp/keepalived", &BASE64_STANDARD.encode(&packed.stdout)).await?;
        host.exec("base64 -d /tmp/keepalived | tar -xzP --skip-old-files && keepalived --version").await?;
    }
    Ok(())
}

impl OnMachines<'_> {
    pub(super) async fn until_kubeconfig_leads_to(&self, address: Ipv4Addr) -> Result<()> {
        answer("the kubeconfig works", || async {
            let file = self.own_kubeconfig().await?;
            ensure!(
                std::fs::read_to_string(&file)?.contains(&format!("//{address}:")),
                "it has another server"
            );
            kubectl(&file, &["get", "--raw=/readyz", "--request-timeout=5s"]).await
        })
        .await?;
        self.log(&format!("the kubeconfig leads to {address}"));
        Ok(())
    }

    /// In a folder of this scenario, because others have a cluster of the same name.
    async fn own_kubeconfig(&self) -> Result<PathBuf> {
        let secret = self.run.get(SECRET, &format!("{NAME}-kubeconfig")).await?;
        let text = BASE64_STANDARD.decode(secret["data"]["value"].as_str().unwrap_or_default())?;
        let file = self.run.folder(&self.run.namespace)?.join("workload.kubeconfig");
        testbed::certificates::write_private(&file, &String::from_utf8(text)?)?;
        Ok(file)
    }

    /// Pods and the balancer of k0s use this list, in which the first controller had put only itself.
    async fn until_the_service_lists_the_controllers(&self) -> Result<()> {
        let mut desired = BTreeSet::new();
        for machine in self.controllers().await? {
            desired.insert(self.host_of(&machine).await?.address().to_string());
        }
        let file = self.own_kubeconfig().await?;
        answer("the Service kubernetes leads to the controllers", || async {
            let listed =
                kubectl(&file, &["get", "endpointslice/kubernetes", "-o=jsonpath={..addresses[*]}"]).await?;
            ensure!(
                listed.split_whitespace().map(str::to_owned).collect::<BTreeSet<_>>() == desired,
                "it lists {listed}"
            );
            Ok(())
        })
        .await
    }

    /// As for logs and exec.
    async fn each_controller_reaches_the_worker(&self) -> Result<()> {
        let ask = format!(
            "timeout 20 k0s kubectl get --raw /api/v1/nodes/{}/proxy/healthz",
            name(&self.until_worker().await?)
        );
        for machine in self.controllers().await? {
            let host = self.host_of(&machine).await?;
            answer(&ask, || host.exec(&ask)).await?;
        }
        Ok(())
    }

    async fn the_address_outlives_its_holder(&self, address: Ipv4Addr) -> Result<()> {
        let (file, mut holders) = (self.own_kubeconfig().await?, Vec::new());
        for host in &self.pool.hosts {
            holders
                .extend(host.exec("ip -o address").await?.contains(&format!(" {address}/")).then_some(host));
        }
        let [holder] = holders[..] else { bail!("{} hosts have the address", holders.len()) };
        let killed = Instant::now();
        holder.kill().await?;
        let read = ["get", "--raw=/api/v1/namespaces/default", "--request-timeout=1s"];
        answer("the API answers", || kubectl(&file, &read)).await?;
        let first = killed.elapsed();
        ensure!(first <= LONGEST_FAILOVER, "the first answer took {first:.1?}");
        let reliable = answer("ten connections in a row succeed", || async {
            let since = killed.elapsed();
            for _ in 0..10 {
                kubectl(&file, &read).await?;
            }
            Ok(since)
        })
        .await?;
        self.log(&format!(
            "the holder was killed: the API answered after {first:.1?}, and every time after {reliable:.1?}"
        ));
        Ok(())
    }
}
