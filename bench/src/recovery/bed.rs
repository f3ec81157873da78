//! A management cluster with three nodes and two managers.

use std::cell::RefCell;
use std::fmt::Display;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::bed::NAMESPACE;
use e2e::k0s::K0s;
use e2e::progress::Progress;
use kube::Client;
use serde_json::{Value, json};
use testbed::Cluster;
use testbed::cluster::nodes::{Node, ZONES};

use crate::bed_args::BedArgs;
use crate::peer::Implementation;

tokio::task_local! {
    /// What the current event has measured: subject, figure and target.
    pub static FIGURES: RefCell<Vec<[String; 3]>>;
}

pub struct Bed {
    pub cluster: Cluster,
    pub admin: Client,
    pub k0s: K0s,
    pub manager: Implementation,
    pub progress: Progress,
}

impl Bed {
    /// Starts it, or gives a kept one what has changed.
    pub async fn up(args: &BedArgs, manager: Implementation, images: &[PathBuf], k0s: &K0s) -> Result<Self> {
        let cluster = if let Some(kept) = args.kept()? {
            let has_providers = kept.kubectl(&["get", "namespace", "capi-system"]).is_ok();
            ensure!(
                kept.nodes()?.len() == ZONES.len() && !has_providers,
                "--state: start the test bed with `testbed up --nodes 3`, and without providers"
            );
            kept
        } else {
            let cluster = args.cluster().await?;
            cluster.add_nodes(&ZONES).await?;
            cluster
        };
        cluster.share_cpu_with_this_process()?;
        let (admin, progress) = (cluster.client().await?, Progress::start());
        let this = Self { cluster, admin, k0s: k0s.clone(), manager, progress };
        let record = this.cluster.dir().join("recovery-images");
        let (before, mut now) = (fs::read_to_string(&record).unwrap_or_default(), String::new());
        for image in images {
            let fingerprint = format!("{} {:?}\n", image.display(), image.metadata()?.modified()?);
            if !before.contains(&fingerprint) {
                this.cluster.import(image)?;
            }
            now += &fingerprint;
        }
        if now != before {
            this.install(|_| {})?;
            fs::write(record, now)?;
        }
        Ok(this)
    }

    /// Applies the manager's manifest with a standby on another node. `edit` can change the spec of their pods.
    pub fn install(&self, edit: impl FnOnce(&mut Value)) -> Result<()> {
        let mut objects =
            [self.manager.objects.clone(), testbed::yaml::objects(include_str!("zones.yaml"))?].concat();
        let deployment = objects.iter_mut().find(|it| it["kind"] == "Deployment");
        let spec = &mut deployment.context("the manifest has no Deployment")?["spec"];
        spec["replicas"] = 2.into();
        let apart = json!([{"labelSelector": spec["selector"], "topologyKey": "kubernetes.io/hostname"}]);
        let pod = &mut spec["template"];
        pod["spec"]["affinity"]["podAntiAffinity"] =
            json!({"requiredDuringSchedulingIgnoredDuringExecution": apart});
        // The image of another build has the same name.
        pod["metadata"]["annotations"]["built"] =
            format!("{:?}", self.manager.program.metadata()?.modified()?).into();
        edit(&mut pod["spec"]);
        let file = tempfile::NamedTempFile::new()?;
        fs::write(&file, json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())?;
        self.cluster.kubectl(&[
            "apply",
            "--server-side",
            "--force-conflicts",
            "-f",
            &file.path().to_string_lossy(),
        ])?;
        self.cluster.kubectl(&["rollout", "status", "deployment", "-n", NAMESPACE, "--timeout=5m"])?;
        self.progress.log("the managers are Available");
        Ok(())
    }

    pub fn node_in(&self, zone: &str) -> Result<Node> {
        let found = self.cluster.nodes()?.into_iter().find(|node| node.zone() == zone);
        found.with_context(|| format!("zone {zone} has no node"))
    }

    /// Adds a row to the table.
    pub fn report(&self, what: &str, figure: impl Display, target: &str) {
        self.progress.log(&format!("=> {what}: {figure}"));
        FIGURES.with(|rows| rows.borrow_mut().push([what.into(), figure.to_string(), target.into()]));
    }

    pub fn report_time(&self, what: &str, time: Duration, target: &str) {
        self.report(what, format!("{:.0} s", time.as_secs_f64()), target);
    }

    /// The pods of an event, and the ends of their logs.
    pub fn pods_of(&self, event: &str) -> String {
        let ask = |args: &[&str]| self.cluster.kubectl(args).unwrap_or_else(|error| error.to_string());
        let namespaces = ask(&[
            "get",
            "namespaces",
            "-l",
            &format!("event={event}"),
            "-o=jsonpath={.items[*].metadata.name}",
        ]);
        let describe = |namespace| {
            ask(&["get", "pods,pvc", "-o=wide", "-n", namespace])
                + &ask(&["logs", "-l=cluster", "--prefix", "--tail=15", "--ignore-errors", "-n", namespace])
        };
        namespaces.split_whitespace().map(describe).collect()
    }

    pub fn remove_namespaces(&self, event: &str) -> Result<()> {
        self.cluster
            .kubectl(&["delete", "namespaces", "-l", &format!("event={event}"), "--wait=false"])
            .map(drop)
    }
}

/// Reads an object or a list. An API server on a dead node would never answer.
pub async fn get(client: &Client, path: &str) -> Result<Value> {
    let request = client.request(http::Request::get(path).body(Vec::new())?);
    Ok(tokio::time::timeout(Duration::from_secs(10), request).await??)
}

/// The items of an array that may be missing.
pub fn each(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}
