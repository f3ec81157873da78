//! One team's namespace is deleted as it is, and the other team purges its cluster first.

use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::wait::answer_within;

use super::user::{Team, commands};
use super::{BUCKETS, Company};
use crate::recovery::ask;
use crate::recovery::store::SNAPSHOT;
use crate::support::{name, objects_of};
use crate::warnings::ANY;

const HEADING: &str = "Offboard a team";

impl Company {
    pub(super) async fn a_deleted_namespace_returns_its_hosts(&self) -> Result<()> {
        let (team, [_, script]) = (&self.indigo, commands(HEADING)?);
        // Nothing can be created there any more, not even the Snapshot before the deletion.
        let _deleted = team.run.provokes("", ANY);
        let hosts = self.hosts_of(team).await?;
        ensure!(!hosts.is_empty(), "indigo has no host");
        let deletion = async {
            self.platform.types(&format!("TEAM=indigo\n{script}")).await?;
            for host in &hosts {
                self.until_free_and_clean(host).await?;
            }
            Ok(())
        };
        self.crimson.notices_nothing_of(deletion).await
    }

    pub(super) async fn a_team_leaves_nothing(&self) -> Result<()> {
        let (team, [purge, script]) = (&self.crimson, commands(HEADING)?);
        let hosts = self.hosts_of(team).await?;
        self.is_purged(team, team.cluster, &purge).await?;
        for host in &hosts {
            self.until_free_and_clean(host).await?;
        }
        self.platform.types(&format!("TEAM=crimson\n{script}")).await.map(drop)
    }

    /// After the commands, no file and no object of any kind has the cluster's name in its own, or in a label.
    pub(super) async fn is_purged(&self, team: &Team, cluster: &str, script: &str) -> Result<()> {
        let kinds =
            ask(&team.run, &["api-resources", "--namespaced", "--verbs=list,delete", "-o=name"]).await?;
        let kinds = kinds.lines().filter(|it| !it.starts_with("events")).collect::<Vec<_>>().join(",");
        let traces = async || -> Result<Vec<String>> {
            let mut all = objects_of(&team.run, &kinds).await?;
            all.retain(|_, it| {
                name(it).contains(cluster)
                    || it["metadata"]["labels"].to_string().contains(cluster)
                    || it["spec"]["clusterName"] == cluster
            });
            Ok(all.into_keys().chain(self.files(&BUCKETS, team, cluster)?).collect())
        };
        let before = traces().await?.join("\n");
        for part in ["PersistentVolumeClaim", "\"Snapshot\"", ".age"] {
            ensure!(before.contains(part), "there is no {part} to purge among:\n{before}");
        }
        team.types(script).await?;
        answer_within(Duration::from_mins(1), "garbage collection has ended", || async {
            let left = traces().await?;
            ensure!(left.is_empty(), "these are left: {left:#?}");
            Ok(())
        })
        .await
    }
}

impl Team {
    /// The names of a cluster's Snapshots that the team has asked for. Others come and go with the schedule.
    pub(super) async fn snapshots(&self, cluster: &str) -> Result<Vec<String>> {
        let mut all = self.run.list(SNAPSHOT, &format!("!{}", api::snapshot::TRIGGER)).await?;
        all.retain(|it| it["spec"]["clusterName"] == cluster);
        Ok(all.iter().map(|it| name(it).to_owned()).collect())
    }
}
