//! The platform, the teams with their accounts, and their first clusters.

use std::fs;

use anyhow::{Context, Result, ensure};
use e2e::demo::{WORKER_ARGS, for_workers};
use e2e::topology::{set_variable, variable};
use serde_json::{Value, json};
use tokio::try_join;

use super::classes::with_settings;
use super::user::{Team, commands, manifest};
use super::{BUCKETS, Company, PAGE};
use crate::support::hosted_ready;
use crate::support::manual::{blocks, ensure_printed};

impl Company {
    /// Writes `class.yaml` with the tutorial's settings under this heading.
    pub(super) fn edit_the_class(&self, heading: &str) -> Result<()> {
        let settings = blocks(PAGE, heading, "json")?;
        let settings = settings.replace("https://objects.example.com", &self.store.endpoint());
        Ok(fs::write(self.platform.home.join("class.yaml"), with_settings("k0smotron-remote-2", &settings)?)?)
    }

    pub(super) async fn the_platform_is_set_up(&self) -> Result<()> {
        const HEADING: &str = "Set up the platform";
        self.pool.import_images(&self.platform.run.bed.k0s).await?;
        for bucket in BUCKETS {
            self.store.create_bucket(bucket)?;
        }
        self.edit_the_class(HEADING)?;
        let (host, mut hosts) = (manifest(HEADING)?, Vec::new());
        for (number, machine) in self.pool.hosts.iter().enumerate() {
            let mut host = host.clone();
            host["metadata"]["name"] = json!(format!("host-{number}"));
            host["spec"]["machine"]["address"] = json!(machine.address());
            hosts.push(host);
        }
        let list = json!({"apiVersion": "v1", "kind": "List", "items": hosts});
        fs::write(self.platform.home.join("hosts.yaml"), list.to_string())?;
        let (root, [script]) = (e2e::repo::root(), commands(HEADING)?);
        let files = format!(
            "rm -f ./*.identity; ln -sfn {root}/templates {root}/install .; install -D -m 600 {key} .ssh/hosts",
            root = root.display(),
            key = self.pool.key.display()
        );
        self.platform.types(&format!("{files}\n{script}")).await.map(drop)
    }

    pub(super) async fn both_teams_are_onboarded(&self) -> Result<()> {
        let [script] = commands("Onboard a team")?;
        for (team, limit) in [(&self.crimson, 2), (&self.indigo, 1)] {
            let (key, secret) = self.create_credentials(team)?;
            let name = team.name();
            let values =
                format!("TEAM={name} LIMIT={limit} AWS_ACCESS_KEY_ID={key} AWS_SECRET_ACCESS_KEY={secret}");
            self.platform.types(&format!("{values}\n{script}")).await?;
        }
        Ok(())
    }

    pub(super) async fn both_teams_create_a_cluster(&self) -> Result<()> {
        let (printed, _) = try_join!(self.crimson.creates_its_cluster(), self.indigo.creates_its_cluster())?;
        ensure_printed(PAGE, "Create a cluster", &printed)
    }

    pub(super) async fn the_role_ends_at_the_namespace(&self) -> Result<()> {
        for (team, other) in [(&self.crimson, "indigo"), (&self.indigo, "crimson")] {
            let script = format!(
                r#"for right in 'get secrets -n platform' 'create poolgrants' 'create poolgrants -n platform' \
                  'list pooledremotemachines -n platform' 'patch pooledremotemachines -n platform' \
                  'patch clusterclasses -n platform' 'patch namespace/{own}' 'create rolebindings' \
                  'get secrets -n {other}' 'list snapshots.k0smotron.io -n {other}'; do
                  echo "$right: $(kubectl auth can-i $right 2>/dev/null)"
                done"#,
                own = team.name()
            );
            let answers = team.types(&script).await?;
            ensure!(answers.lines().filter(|it| it.contains(": no")).count() == 10, "{answers}");
            // These commands go on without what they may not read.
            let script = format!("kubectl k0smotron list; kubectl k0smotron describe {}", team.cluster);
            let shown = team.types(&script).await?.to_lowercase();
            ensure!(!shown.contains("forbidden") && !shown.contains("may not"), "the role lacks a right");
        }
        Ok(())
    }
}

impl Team {
    /// Only the cluster with the tutorial's name keeps the tutorial's flag.
    async fn creates_its_cluster(&self) -> Result<String> {
        const HEADING: &str = "Create a cluster";
        let (mut cluster, mut for_hosts) = (manifest(HEADING)?, Value::Null);
        if cluster["metadata"]["name"] != self.cluster {
            cluster["metadata"]["name"] = json!(self.cluster);
            set_variable(&mut cluster, "k0sConfig", json!({}));
        }
        cluster["spec"]["topology"]["version"] = json!(self.run.version());
        for_workers(&mut for_hosts, &self.run.bed.k0s)?;
        k0s::merge(variable(&mut cluster, "k0sConfig"), for_hosts["k0sConfig"].take());
        if let Some(flags) = for_hosts.get("controlPlaneFlags") {
            set_variable(&mut cluster, "controllerArgs", flags.clone());
        }
        set_variable(&mut cluster, "k0s", json!({"preInstalled": true}));
        set_variable(&mut cluster, "workerArgs", json!(WORKER_ARGS));
        fs::write(self.home.join(format!("{}.yaml", self.cluster)), cluster.to_string())?;
        let [script] = commands(HEADING)?;
        let printed = self.types(&script.replace("shop", self.cluster)).await;
        let printed = printed.with_context(|| format!("{} has no cluster", self.name()))?;
        hosted_ready(&self.run, self.cluster, 1, 1).await?;
        Ok(printed)
    }
}
