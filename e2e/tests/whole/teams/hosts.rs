//! Limits, maintenance, and a host that changes teams. Each of these steps needs the former.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::Company;
use super::user::{Team, commands};
use crate::machines::ensure_clean;
use crate::support::{MACHINE, POOLED, REMOTE_MACHINE, answer, condition, name};

const NO_FREE_HOST: &str = "NoFreeHost";
const LAST_NAMESPACE: &str = "k0smotron.io/last-namespace";
/// A wrong reservation would be made at once.
const LONG_ENOUGH: Duration = Duration::from_secs(5);

impl Company {
    pub(super) async fn teams_scale_to_their_limits(&self) -> Result<()> {
        let (crimson, indigo) = (&self.crimson, &self.indigo);
        let _waits = indigo.run.provokes("", &[NO_FREE_HOST]);
        indigo.scales_to(2).await?;
        let why = self.gets_no_host(indigo, crimson).await?;
        ensure!(why.contains("limit"), "indigo is not told of its limit: {why}");
        indigo.scales_to(1).await?;
        crimson.scales_to(2).await?;
        indigo.until_workers(1).await?;
        crimson.until_workers(2).await?;
        let counts = [self.hosts_of(crimson).await?.len(), self.hosts_of(indigo).await?.len()];
        ensure!(counts == [2, 1], "the teams have {counts:?} hosts");
        Ok(())
    }

    /// It ends with one worker for crimson, and a free host that crimson has used.
    pub(super) async fn a_host_is_maintained(&self) -> Result<()> {
        let (crimson, [take_out, bring_back]) = (&self.crimson, commands("Maintain a host")?);
        let _waits = crimson.run.provokes("", &[NO_FREE_HOST]);
        let host = self.hosts_of(crimson).await?.into_iter().nth(1).context("run the step limits first")?;
        self.platform.types(&format!("HOST={host}\n{take_out}")).await?;
        self.until_free_and_clean(&host).await?;
        let is_ready = async |expected: &str| {
            let holds = |it: &Value| condition(it, "Ready").is_some_and(|(status, ..)| status == expected);
            self.platform.run.until(POOLED, &host, &format!("Ready is {expected}"), holds).await.map(drop)
        };
        is_ready("False").await?;
        self.gets_no_host(crimson, &self.indigo).await?;
        crimson.scales_to(1).await?;
        crimson.until_workers(1).await?;
        self.platform.types(&format!("HOST={host}\n{bring_back}")).await?;
        is_ready("True").await
    }

    pub(super) async fn a_used_host_passes_only_with_permission(&self) -> Result<()> {
        let (indigo, [mark]) = (&self.indigo, commands("Pass a host to another team")?);
        let _waits = indigo.run.provokes("", &[NO_FREE_HOST]);
        let all = self.platform.run.list(POOLED, "").await?;
        let is_kept = |it: &&Value| {
            it["status"]["reserved"] != true && it["metadata"]["annotations"][LAST_NAMESPACE] == "crimson"
        };
        let host = name(all.iter().find(is_kept).context("no free host is kept for crimson")?);
        self.platform.types("kubectl patch poolgrant indigo --type merge -p 'spec: {limit: 2}'").await?;
        indigo.scales_to(2).await?;
        self.gets_no_host(indigo, &self.crimson).await?;
        self.until_free_and_clean(host).await?;
        self.platform.types(&format!("HOST={host}\n{mark}")).await?;
        indigo.until_workers(2).await?;
        ensure!(self.hosts_of(indigo).await?.iter().any(|it| it == host), "indigo has not got {host}");
        Ok(())
    }

    pub(super) async fn hosts_of(&self, team: &Team) -> Result<Vec<String>> {
        let mut all = self.platform.run.list(POOLED, "").await?;
        all.retain(|it| {
            it["status"]["reserved"] == true && it["status"]["machineRef"]["namespace"] == team.name()
        });
        Ok(all.iter().map(|it| name(it).to_owned()).collect())
    }

    pub(super) async fn until_free_and_clean(&self, host: &str) -> Result<()> {
        let is_free = |it: &Value| it.is_object() && it["status"]["reserved"] != true;
        let pooled = self.platform.run.until(POOLED, host, "it is free", is_free).await?;
        let address = pooled["spec"]["machine"]["address"].as_str().context("it has no address")?;
        let machine = self.pool.hosts.iter().find(|it| it.address().to_string() == address);
        ensure_clean(machine.context("there is no such host")?).await
    }

    /// The second worker of a team keeps waiting with only one host reserved. Returns the message that says why.
    async fn gets_no_host(&self, team: &Team, other: &Team) -> Result<String> {
        let why = answer(&format!("a RemoteMachine of {} reports {NO_FREE_HOST}", team.name()), || async {
            let all = team.run.list(REMOTE_MACHINE, "").await?;
            let mut conditions = all.iter().filter_map(|it| it["status"]["conditions"].as_array()).flatten();
            let waiting = conditions.find(|it| it["reason"] == NO_FREE_HOST).context("none does")?;
            Ok(waiting["message"].to_string())
        })
        .await?;
        tokio::time::sleep(LONG_ENOUGH).await;
        let (hosts, machines) = (self.hosts_of(team).await?, team.run.list(MACHINE, "").await?);
        ensure!(
            hosts.len() == 1 && machines.len() == 2,
            "{} Machines have the hosts {hosts:?}",
            machines.len()
        );
        let shown = team.types(&format!("kubectl k0smotron describe {}", team.cluster)).await?;
        ensure!(shown.contains(NO_FREE_HOST), "describe does not show {NO_FREE_HOST}");
        ensure!(![&why, &shown].iter().any(|it| it.contains(other.name())), "the other team is named: {why}");
        Ok(why)
    }
}
