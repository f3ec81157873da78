//! How fast a tunnel is, and how soon it recovers. The times are printed, and fail only at several times their target.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use kube::config::Kubeconfig;
use kube::{Client, Config};
use serde_json::Value;

use super::OnSite;
use crate::support::{answer, kubectl, workload_config};

/// A busy computer may take this many times as long.
const TOLERANCE: u32 = 8;

impl OnSite<'_> {
    /// The configurations for the tunnel and for the endpoint, which this computer reaches although its pods do not.
    async fn both_ways(&self) -> Result<[Config; 2]> {
        let file = Kubeconfig::read_from(self.user_kubeconfig("tunnel").await?)?;
        let tunnel = workload_config(self.run, file).await?;
        let mut direct = tunnel.clone();
        direct.cluster_url = format!("https://{}", self.site.endpoint()).parse()?;
        Ok([tunnel, direct])
    }

    fn took(&self, what: &str, since: Instant, target: u64) -> Result<()> {
        let (time, target) = (since.elapsed(), Duration::from_secs(target));
        self.log(&format!("{what} after {time:.1?} (target: {target:?})"));
        ensure!(time < target * TOLERANCE, "that is far too long");
        Ok(())
    }

    pub(super) async fn the_tunnel_answers_soon_after_the_api(&self) -> Result<()> {
        let [tunnel, direct] = self.both_ways().await?;
        answer("the API answers at its endpoint", || ask(&direct)).await?;
        let began = Instant::now();
        answer("the API answers through the tunnel", || ask(&tunnel)).await?;
        self.took("the API has started, and answers through the tunnel", began, 15)
    }

    /// Also prints the memory that the server has used until then.
    pub(super) async fn a_killed_server_comes_back(&self) -> Result<()> {
        let [tunnel, _] = self.both_ways().await?;
        let server = format!("deployment/{}-frps", self.name());
        let text = kubectl(&self.run.kubeconfig(), &["get", "pods", "-o", "json", "-l", "app=frps"]).await?;
        let pods: Value = serde_json::from_str(&text)?;
        let mut pods = pods["items"].as_array().into_iter().flatten();
        let pod = pods.find(|it| it["metadata"]["labels"]["k0smotron_cluster"] == self.name());
        let container = pod.and_then(|it| it["status"]["containerStatuses"][0]["containerID"].as_str());
        let (pid, resident) = process(container.with_context(|| format!("{server} has no container"))?)?;
        self.log(&format!("the server of the tunnel has {} MiB resident (target: 30 MiB)", resident / 1024));
        ensure!(
            std::process::Command::new("kill").args(["-KILL", &pid]).status()?.success(),
            "cannot kill {pid}"
        );
        let began = Instant::now();
        answer("the API answers again", || ask(&tunnel)).await?;
        self.took("the server of the tunnel was killed, and the API answers again", began, 10)
    }

    /// Needs two clients, and an API that survives the loss of their hosts.
    pub(super) async fn the_loss_of_a_client_is_bridged(&self) -> Result<()> {
        /// So many requests in a row would not all be given to the other client by chance.
        const IN_A_ROW: usize = 6;
        let ([tunnel, _], kubeconfig) = (self.both_ways().await?, self.user_kubeconfig("tunnel").await?);
        let nodes = answer("two clients run on different nodes", || async {
            let running = [
                "get",
                "pods",
                "-n",
                "kube-system",
                "-l",
                "app=frpc",
                "--field-selector=status.phase=Running",
            ];
            let nodes =
                kubectl(&kubeconfig, &[&running[..], &["-o", "jsonpath={..nodeName}"]].concat()).await?;
            let nodes: std::collections::BTreeSet<_> = nodes.split(' ').map(str::to_owned).collect();
            ensure!(nodes.len() == 2, "they are on {nodes:?}");
            Ok(nodes)
        })
        .await?;
        let host = self.site.host(nodes.first().context("no node")?)?;
        host.unplug().await?;
        let began = Instant::now();
        answer("each request is answered again", || async {
            for _ in 0..IN_A_ROW {
                ask(&tunnel).await?;
            }
            Ok(())
        })
        .await?;
        self.took("the host of a client was unplugged, and each request is answered again", began, 20)?;
        host.plug().await
    }

    /// The two ways take turns, so that both meet the same load.
    pub(super) async fn requests_are_compared_with_direct_ones(&self) -> Result<()> {
        const REQUESTS: usize = 300;
        let [tunnel, direct] = self.both_ways().await?;
        let mut ways = [(Client::try_from(tunnel)?, Vec::new()), (Client::try_from(direct)?, Vec::new())];
        for _ in 0..REQUESTS {
            for (client, times) in &mut ways {
                let began = Instant::now();
                request(client).await?;
                times.push(began.elapsed());
            }
        }
        let [tunnel, direct] = ways.map(|(_, mut times)| *times.select_nth_unstable(REQUESTS / 2).1);
        let ratio = tunnel.div_duration_f64(direct);
        self.log(&format!(
            "a request takes {tunnel:.1?} through the tunnel, {ratio:.2} times the direct one (target: 2)"
        ));
        ensure!(ratio < f64::from(2 * TOLERANCE), "that is far too long");
        Ok(())
    }
}

/// One request on a new connection.
async fn ask(config: &Config) -> Result<()> {
    tokio::time::timeout(Duration::from_secs(2), request(&Client::try_from(config.clone())?)).await?
}

async fn request(client: &Client) -> Result<()> {
    client.request_text(http::Request::get("/api/v1/namespaces/kube-system").body(Vec::new())?).await?;
    Ok(())
}

/// The ID and the resident memory in KiB of the process in a container of the management cluster.
fn process(container: &str) -> Result<(String, u64)> {
    let id = container.trim_start_matches("containerd://");
    let found = std::fs::read_dir("/proc")?.flatten().find_map(|entry| {
        std::fs::read_to_string(entry.path().join("cgroup")).ok().filter(|groups| groups.contains(id))?;
        let status = std::fs::read_to_string(entry.path().join("status")).ok()?;
        let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
        Some((entry.file_name().into_string().ok()?, resident.trim().trim_end_matches(" kB").parse().ok()?))
    });
    found.with_context(|| format!("container {id} has no process"))
}
