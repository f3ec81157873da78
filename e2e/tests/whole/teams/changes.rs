//! The platform changes all clusters, and a team lets its own sleep.

use anyhow::{Result, ensure};
use e2e::images::with_busybox;
use tokio::try_join;

use super::user::{Team, commands};
use super::{BUCKETS, Company};
use crate::recovery::ask;
use crate::support::{CLUSTER, answer, eventually, hosted_ready, pods};

const OF_THE_PLATFORM: &str = "--service-account-max-token-expiration=24h";
const OF_THE_TEAM: &str = "--event-ttl=6h";
const IMAGE: &str = "testbed.local/teams-plugin:1";

impl Company {
    pub(super) async fn one_edit_changes_all_clusters(&self) -> Result<()> {
        const HEADING: &str = "Change all clusters";
        let flags = self.crimson.flags().await?;
        ensure!(flags.contains(OF_THE_TEAM) && !flags.contains(OF_THE_PLATFORM), "shop runs with {flags}");
        let hosts = [self.hosts_of(&self.crimson).await?, self.hosts_of(&self.indigo).await?];
        self.edit_the_class(HEADING)?;
        let [script] = commands(HEADING)?;
        self.platform.types(&script).await?;
        let has_changed = async |team: &Team, has_own_flag: bool, hosts: &[String]| {
            let flags = answer(&format!("{} runs with the platform's flag", team.cluster), || async {
                let flags = team.flags().await?;
                ensure!(flags.contains(OF_THE_PLATFORM), "it runs with {flags}");
                Ok(flags)
            })
            .await?;
            ensure!(flags.contains(OF_THE_TEAM) == has_own_flag, "{} runs with {flags}", team.cluster);
            hosted_ready(&team.run, team.cluster, 1, 1).await?;
            answer("the add-on is there", || team.asks(&["get", "priorityclass", "important"])).await?;
            team.types(&format!("kubectl k0smotron backup {} --to changed", team.cluster)).await?;
            let files = self.files(&[BUCKETS[1]], team, team.cluster)?;
            ensure!(files.iter().any(|it| it.contains("/changed-")), "the new bucket has {files:?}");
            ensure!(self.hosts_of(team).await? == hosts, "{} has other hosts", team.name());
            team.until_workers(hosts.len()).await
        };
        try_join!(has_changed(&self.crimson, true, &hosts[0]), has_changed(&self.indigo, false, &hosts[1]))?;
        Ok(())
    }

    pub(super) async fn a_cluster_sleeps_and_wakes(&self) -> Result<()> {
        let (team, [script]) = (&self.crimson, commands("Sleep at night")?);
        let plugin = e2e::repo::manager()?.with_file_name("kubectl-k0smotron");
        let image = with_busybox(IMAGE)?.program(&plugin, "/usr/local/bin/kubectl-k0smotron");
        team.run.bed.cluster.import(&image.build_cached()?)?;
        team.asks(&["create", "configmap", "evening"]).await?;
        let hosts = self.hosts_of(team).await?;
        team.types(&format!("IMAGE={IMAGE}\n{script}")).await?;
        let now = |job: &str| {
            format!(
                "kubectl create job {job}-now --from cronjob/{job}
                trap 'kubectl logs job/{job}-now' EXIT
                kubectl wait job/{job}-now --for condition=Complete --timeout 4m"
            )
        };
        team.types(&now("sleep")).await?;
        team.run.until_condition(CLUSTER, team.cluster, "Available", "Hibernated", &[]).await?;
        eventually("it has no pods", || async { Ok(pods(&team.run, team.cluster).await?.is_empty()) })
            .await?;
        team.types("kubectl k0smotron list").await?;
        team.types(&now("wake")).await?;
        // The schedule must not meet a later step.
        team.types("kubectl delete cronjob sleep wake").await?;
        hosted_ready(&team.run, team.cluster, 1, 1).await?;
        answer("its data is there", || team.asks(&["get", "configmap", "evening"])).await?;
        team.until_workers(hosts.len()).await?;
        ensure!(self.hosts_of(team).await? == hosts, "it has other hosts after the night");
        Ok(())
    }
}

impl Team {
    /// The command lines of the processes in its control plane's pod.
    async fn flags(&self) -> Result<String> {
        let pod = format!("kmc-{}-0", self.cluster);
        // A process may end meanwhile.
        let all = r"cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' ' '";
        ask(&self.run, &["exec", &pod, "--", "sh", "-c", all]).await
    }
}
