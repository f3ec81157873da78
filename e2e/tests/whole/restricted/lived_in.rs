//! One lived-in cluster at a time, on volumes that honour `fsGroup`. A step with the name of a storage replaces it.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use e2e::images;
use serde_json::{Value, json};
use testbed::cluster::network::{NODE_IP, POD_SUBNET};
use testbed::control_plane::apply;
use testbed::postgres::Postgres;
use tokio::sync::Mutex;

use super::processes::CONTROL_PLANE;
use super::tenancy::{RANGE, Tenancy};
use super::{restricted, sidecars_work, switch, with_all_sidecars_and_encryption};
use crate::operations::disks::Disks;
use crate::recovery::ask;
use crate::recovery::snapshots::{shown, steps};
use crate::recovery::store::{Store, apply_secret};
use crate::support::lived_in::{Census, furnish_pods};
use crate::support::{CLUSTER, POD, PlugIn, TestRun, answer, hosted, hosted_ready, workload_client};
use crate::warnings::ANY;

/// The pull fails at once, and asks no registry.
const MISSING_IMAGE: &str = "127.0.0.1:9/k0s";
/// The official image under a name by which validation cannot tell it.
const WITHOUT_LAUNCHER: &str = "testbed.local/k0s-without-launcher";
/// A manager that gives up the serving pod after its report would do so within this time.
const WATCHED: Duration = Duration::from_secs(30);

pub struct LivedIn<'a> {
    pub tenancy: &'a Tenancy<'a>,
    /// Its storage.
    pub name: &'static str,
    census: Option<Census<'a>>,
    database: Option<Postgres>,
}

pub async fn keep_their_objects(tenancy: &Tenancy<'_>, usual: &str) -> Result<()> {
    let run = tenancy.run;
    let (store, disks) = tokio::try_join!(Store::start(run), Disks::with_fs_group(run))?;
    let current = Mutex::new(None::<LivedIn<'_>>);
    let step = async |step: &str| {
        let mut current = current.lock().await;
        let storage = step.trim_start_matches("released-");
        if let Some(name) = ["etcd", "sqlite", "postgresql"].into_iter().find(|it| *it == storage) {
            ask(run, &["delete", "kmc", "--all", "--cascade=foreground", "--timeout=5m"]).await?;
            let cluster = current.insert(LivedIn { tenancy, name, census: None, database: None });
            return Box::pin(cluster.comes_up(&store, &disks, storage != step)).await;
        }
        match (step, current.as_ref().context("there is no cluster; begin with a storage")) {
            ("refusal", _) => a_refusal_names_the_field(tenancy).await,
            ("restore", cluster) => Box::pin(cluster?.is_restored()).await,
            ("restart", cluster) => Box::pin(cluster?.restarts()).await,
            ("images", cluster) => Box::pin(cluster?.outlives_unusable_images()).await,
            ("switch", cluster) => Box::pin(switch::to_restricted(cluster?)).await,
            ("range", cluster) => Box::pin(cluster?.follows_a_new_range()).await,
            ("back", cluster) => Box::pin(switch::back(cluster?)).await,
            _ => bail!("there is no such step; use {usual}"),
        }
    };
    steps(run, usual, step).await?;
    // The volumes must stay until their pods have ended.
    ask(run, &["delete", "kmc", "--all", "--cascade=foreground", "--timeout=5m"]).await.map(drop)
}

async fn create(run: &TestRun, name: &str, mut spec: Value) -> Result<()> {
    spec["version"] = json!(run.version());
    spec["service"] = json!({"type": "ClusterIP"});
    let mut cluster = hosted(name, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    run.apply(&[cluster]).await
}

/// Waits until a condition has a message with this text.
async fn until_it_says(run: &TestRun, name: &str, text: &str) -> Result<()> {
    let found = |cluster: &Value| {
        let mut all = cluster["status"]["conditions"].as_array().into_iter().flatten();
        all.find(|it| it["message"].as_str().is_some_and(|it| it.contains(text))).cloned()
    };
    let cluster =
        run.until(CLUSTER, name, &format!("a condition says {text}"), |it| found(it).is_some()).await?;
    run.log(&format!("{name}: {}", found(&cluster).unwrap_or_default()));
    Ok(())
}

async fn a_refusal_names_the_field(tenancy: &Tenancy<'_>) -> Result<()> {
    let (run, name) = (tenancy.run, "refused");
    let _refused = run.provokes(name, ANY);
    tenancy.enforce("restricted").await?;
    create(run, name, json!({"storage": {"etcd": {"autoDeletePVCs": true}}})).await?;
    until_it_says(run, name, "spec.podSecurity").await?;
    run.delete(CLUSTER, name).await
}

impl LivedIn<'_> {
    async fn comes_up(&mut self, store: &Store, disks: &Disks, is_released: bool) -> Result<()> {
        let (tenancy, run, name) = (self.tenancy, self.tenancy.run, self.name);
        let mut spec = with_all_sidecars_and_encryption();
        run.apply(&[furnish_pods(run, &mut spec)]).await?;
        // Pods without requests would hardly get CPU beside other scenarios.
        spec["resources"] = json!({"requests": {"cpu": "50m"}});
        let mut folder = disks.folder.clone();
        let storage = match name {
            "etcd" => json!({"backup": store.backup(), "storage": {"etcd": {
                "replicas": self.members(), "autoDeletePVCs": true, "persistence": {"storageClass": disks.class},
                "resources": {"requests": {"cpu": "30m"}},
            }}}),
            "sqlite" => json!({"backup": store.backup(), "storage": {"type": "kine"}, "persistence": {
                "type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": {"spec": {
                    "accessModes": ["ReadWriteOnce"], "storageClassName": disks.class, "resources": {"requests": {"storage": "1Gi"}},
                }},
            }}),
            _ => {
                folder = run.folder(&format!("{}/database", run.namespace))?;
                let database =
                    self.database.insert(Postgres::start(&folder, NODE_IP, 15_436, &[POD_SUBNET]).await?);
                apply_secret(
                    run,
                    "database",
                    json!({"K0SMOTRON_KINE_DATASOURCE_URL": database.data_source("kine")}),
                )
                .await?;
                json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "database"}}})
            }
        };
        k0s::merge(&mut spec, storage);
        if !is_released {
            k0s::merge(&mut spec, restricted(run));
        }
        tenancy.enforce(if is_released { "baseline" } else { "restricted" }).await?;
        let starts = Box::pin(async {
            create(run, name, spec).await?;
            self.is_ready().await?;
            sidecars_work(run, name, self.members() > 0).await
        });
        // The manager reminds users to back up the keyring of an external database.
        let _reminder = (name == "postgresql").then(|| run.provokes(name, &["AddingKey"]));
        if is_released {
            switch::by_the_released_manager(tenancy, starts).await?;
        } else {
            tenancy.has_no_privileges_during(&self.programs(), starts).await?;
        }
        self.encrypts_its_secrets(&folder).await?;
        self.census = Some(Census::after_moving_in(run, name).await?);
        Ok(())
    }

    fn members(&self) -> usize {
        if self.name == "etcd" { 3 } else { 0 }
    }

    fn programs(&self) -> Vec<&str> {
        [&CONTROL_PLANE[..], &[if self.name == "etcd" { "etcd" } else { "kine" }]].concat()
    }

    pub async fn is_ready(&self) -> Result<()> {
        hosted_ready(self.tenancy.run, self.name, 1, self.members()).await
    }

    /// Its k0s must have restarted since the last call.
    pub async fn is_whole(&self, after: &str) -> Result<()> {
        self.is_ready().await?;
        self.census
            .as_ref()
            .context("it has not come up")?
            .is_the_same(&format!("{after} of {}", self.name))
            .await?;
        sidecars_work(self.tenancy.run, self.name, self.members() > 0).await
    }

    pub async fn change(&self, spec: Value) -> Result<()> {
        self.tenancy.run.patch(CLUSTER, self.name, json!({"spec": spec})).await
    }

    async fn write(&self, kind: &str, field: &str, text: &str) -> Result<()> {
        let metadata = json!({"name": text, "namespace": "default"});
        let object = [
            json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, field: {"it": text.to_uppercase()}}),
        ];
        answer("a write succeeds", || async {
            apply(&workload_client(self.tenancy.run, self.name).await?, &object).await
        })
        .await
    }

    /// The files of the database in `folder` show a ConfigMap, but not the Secret that was written before it.
    async fn encrypts_its_secrets(&self, folder: &Path) -> Result<()> {
        self.write("Secret", "stringData", "planted-password").await?;
        self.write("ConfigMap", "data", "planted-note").await?;
        let search =
            r#"grep -rahoE --exclude='*.xfs' --exclude-dir=bin 'PLANTED-(NOTE|PASSWORD)' "$0" | sort -u"#;
        let found = testbed::run::run("sh", &["-c", search, &folder.to_string_lossy()])?;
        ensure!(found.trim() == "PLANTED-NOTE", "the files of {} have {found:?}", self.name);
        Ok(())
    }

    async fn is_restored(&self) -> Result<()> {
        let (run, user) = (self.tenancy.run, &PlugIn::of_administrator(self.tenancy.run));
        let restore = async {
            let snapshot = shown(run, user, &["backup", self.name]).await?;
            // The census finds it unless the restore has replaced the data.
            self.write("ConfigMap", "data", "after-the-snapshot").await?;
            shown(run, user, &["restore", self.name, "--from", &snapshot, "--yes"]).await?;
            self.is_whole("a restore").await
        };
        self.tenancy
            .has_no_privileges_during(&[self.programs(), vec!["snapshot"]].concat(), Box::pin(restore))
            .await
    }

    /// All pods end at once, and the namespace admits only restricted ones.
    pub async fn restarts(&self) -> Result<()> {
        let run = self.tenancy.run;
        let _outage = run.provokes(self.name, ANY);
        self.tenancy.enforce("restricted").await?;
        ask(run, &["delete", "pods", "-l", &format!("cluster={}", self.name), "--timeout=5m"]).await?;
        self.tenancy.has_no_privileges_during(&self.programs(), Box::pin(self.is_whole("a restart"))).await
    }

    /// Pods with the former uid are refused from now on, but the files still belong to it.
    async fn follows_a_new_range(&self) -> Result<()> {
        self.tenancy.assign(self.tenancy.uid() + RANGE).await?;
        // The API server compiles changed policies once a second.
        tokio::time::sleep(Duration::from_secs(3)).await;
        self.restarts().await
    }

    /// A cluster that is not restricted yet asks for that together with the image.
    async fn outlives_unusable_images(&self) -> Result<()> {
        let (run, pod) = (self.tenancy.run, format!("kmc-{}-0", self.name));
        let _mistakes = run.provokes(self.name, ANY);
        let (spec, serving) = (run.get(CLUSTER, self.name).await?["spec"].take(), run.get(POD, &pod).await?);
        let official = images::k0s_name(run.version());
        run.bed.cluster.tag(&official, &format!("{WITHOUT_LAUNCHER}:{}", run.version().replace('+', "-")))?;
        for (image, cause) in [
            (&*official, "k0s-launcher"),
            (WITHOUT_LAUNCHER, "the image lacks k0s-launcher"),
            (MISSING_IMAGE, &format!("publish it as {MISSING_IMAGE}:")),
        ] {
            self.change(json!({"podSecurity": "Restricted", "image": image})).await?;
            until_it_says(run, self.name, cause).await?;
            tokio::time::sleep(WATCHED).await;
            self.write("ConfigMap", "data", "planted-note").await?;
        }
        self.change(json!({"podSecurity": spec["podSecurity"], "image": spec["image"]})).await?;
        self.is_ready().await?;
        let now = run.get(POD, &pod).await?;
        let containers = |pod: &Value| pod["status"]["containerStatuses"].clone();
        ensure!(
            containers(&now) == containers(&serving),
            "the serving pod has restarted: {:#}",
            now["status"]
        );
        Ok(())
    }
}
