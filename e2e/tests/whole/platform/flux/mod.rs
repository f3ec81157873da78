//! Flux installs k0smotron and manages clusters, with the manual's Kustomizations.
//!
//! Scenario `flux`. It needs a test bed without providers. Steps: `core`, `install`, `charts`, `create`, `worker`,
//! `reconcile`, `invalid`, `remove`.

mod controllers;
pub mod helm_release;
pub mod protected;

use std::fs;

use anyhow::{Context, Result, bail, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use e2e::run::output;
use futures::future::try_join_all;
use serde_json::{Value, json};
use tools::Tool;

use super::{METAL, SHOP, WORKER, ask, demo, metal, namespace, nothing_is_left, shop};
use crate::recovery::snapshots::steps;
use crate::support::{
    CONTROL_PLANE, HOSTED_CONTROL_PLANE, Kind, MACHINE, TestRun, differences, kubectl, manual, name,
    objects_of, settle, written,
};
use controllers::{FLEET, Flux, KUSTOMIZATION};

const CHART: Kind = ("source.toolkit.fluxcd.io", "v1", "HelmChart", "helmcharts");
/// This repository, and the Kustomization that installs it.
const OURS: &str = "k0smotron";
const CONTROL_PLANES: [(Kind, &str); 2] = [(HOSTED_CONTROL_PLANE, SHOP), (CONTROL_PLANE, METAL)];

pub async fn clusters_follow_their_files(run: &TestRun) -> Result<()> {
    let flux = Flux::start(run).await?;
    let pool = &Pool::start(&run.bed, &run.namespace, 2, JOIN_PORT).await?;
    pool.import_images(&run.bed.k0s).await?;
    let step = async |step: &str| match step {
        "core" => testbed::cluster_api::install(&run.bed.cluster, &[]).await,
        "install" => flux.installs_k0smotron().await,
        "charts" => flux.packages_the_charts().await,
        "create" => flux.deploys_into_clusters_once_they_serve(pool).await,
        "worker" => flux.adds_a_worker(pool).await,
        "reconcile" => flux.changes_nothing().await,
        "invalid" => flux.reports_invalid_specs(pool).await,
        "remove" => flux.prunes_the_clusters(pool).await,
        _ => bail!("there is no such step"),
    };
    steps(run, "core,install,charts,create,worker,reconcile,invalid,remove", step).await?;
    crate::rights::no_manager_lacks_a_right(run)
}

impl Flux<'_> {
    /// The Kustomizations under a heading, for this cluster.
    fn of_the_manual(&self, heading: &str, cluster: &str) -> Result<Vec<Value>> {
        let text = manual::blocks("docs/operate/gitops.md", heading, "yaml not-kubernetes")?;
        let mut all =
            testbed::yaml::objects(&text.replace("flux-system", &self.run.namespace).replace(SHOP, cluster))?;
        all.retain(|it| it["kind"] == KUSTOMIZATION.2);
        for object in &mut all {
            object["metadata"]["namespace"] = json!(self.run.namespace);
        }
        Ok(all)
    }

    async fn installs_k0smotron(&self) -> Result<()> {
        let clone = self.git.folder.join(OURS);
        fs::create_dir_all(&clone)?;
        for folder in ["charts", "clusterctl", "install"] {
            output(
                "cp",
                &["-RP", &e2e::repo::root().join(folder).to_string_lossy(), &clone.to_string_lossy()],
            )?;
        }
        let revision = self.push(OURS).await?;
        let mut objects = self.of_the_manual("Installing with Flux", SHOP)?;
        let (image, tag) = e2e::images::MANAGER.split_once(':').context("no tag")?;
        k0s::merge(&mut objects[0]["spec"]["images"][0], json!({"newName": image, "newTag": tag}));
        self.write("flux/k0smotron.yaml", &objects)?;
        self.push(FLEET).await?;
        self.follow_the_fleet().await?;
        self.until_applied(OURS, &revision).await
    }

    /// A HelmRelease installs these packages.
    async fn packages_the_charts(&self) -> Result<()> {
        let helm =
            std::env::var_os("K0SMOTRON_HELM").map_or_else(|| tools::path(Tool::Helm), |it| Ok(it.into()))?;
        for name in ["k0smotron-crds", "k0smotron"] {
            let (path, source) = (format!("./charts/{name}"), json!({"kind": "GitRepository", "name": OURS}));
            let spec = json!({"interval": "1h", "chart": path, "sourceRef": source, "reconcileStrategy": "Revision"});
            self.run.apply(&[self.object(CHART, name, &spec)]).await?;
            let chart = self.run.until_true(CHART, name, "Ready").await?;
            let package = chart["status"]["artifact"]["path"].as_str().context("no artifact")?;
            let [packaged, cloned] =
                [self.run.folder("artifacts")?.join(package), e2e::repo::root().join(path)].map(|it| {
                    output(
                        &helm.to_string_lossy(),
                        &["template", "--kube-version=1.36.0", &it.to_string_lossy()],
                    )
                });
            let packaged = packaged?;
            ensure!(
                packaged.contains("\nkind: ") && packaged == cloned?,
                "Flux's package of {name} has other objects"
            );
        }
        Ok(())
    }

    /// Pushes both clusters, with those objects for which `keep` is true. It can also change them.
    async fn push_clusters(&self, pool: &Pool, keep: impl Fn(&mut Value) -> bool) -> Result<String> {
        for (cluster, mut objects) in [(SHOP, shop(self.run, pool)?), (METAL, metal(self.run, pool, 1, 0)?)] {
            objects.retain_mut(|it| name(it) != "metal-host-0" && keep(it));
            self.write(&format!("clusters/{cluster}/cluster.yaml"), &objects)?;
            self.write(&format!("apps/{cluster}/app.yaml"), &[namespace("from-git")])?;
            self.write(&format!("flux/{cluster}.yaml"), &self.of_the_manual("Clusters with Flux", cluster)?)?;
        }
        self.push(FLEET).await
    }

    /// Flux would also wait for a worker's Machine, which would hide a control plane that is healthy too early.
    async fn deploys_into_clusters_once_they_serve(&self, pool: &Pool) -> Result<()> {
        let (run, revision) = (self.run, &self.push_clusters(pool, |it| name(it) != WORKER).await?);
        try_join_all(CONTROL_PLANES.map(async |(kind, cluster)| {
            self.until_applied(cluster, revision).await?;
            ensure!(
                e2e::demo::condition(&run.get(kind, cluster).await?, "Available"),
                "{cluster} is healthy too early"
            );
            let kubeconfig = demo(run, cluster).kubeconfig(&run.bed.cluster)?;
            kubectl(&kubeconfig, &["get", "--raw=/readyz"]).await?;
            self.until_applied(&format!("{cluster}-apps"), revision).await?;
            kubectl(&kubeconfig, &["get", "namespace", "from-git"]).await
        }))
        .await?;
        let events =
            ask(run, &["get", "events", "--field-selector=involvedObject.kind=Kustomization"]).await?;
        ensure!(
            events.contains("DependencyNotReady") && !events.contains("Warning"),
            "Flux has not simply waited:\n{events}"
        );
        Ok(())
    }

    async fn adds_a_worker(&self, pool: &Pool) -> Result<()> {
        self.until_applied(SHOP, &self.push_clusters(pool, |_| true).await?).await?;
        self.run.until_true(MACHINE, WORKER, "Ready").await.map(drop)
    }

    async fn changes_nothing(&self) -> Result<()> {
        let (run, cluster) = (self.run, &self.run.bed.cluster);
        settle(run, &[]).await?;
        let (before, position) = (written(run).await?, cluster.audit_position()?);
        for _ in 0..10 {
            self.reconcile(KUSTOMIZATION, OURS).await?;
            try_join_all([SHOP, METAL].map(|name| self.reconcile(KUSTOMIZATION, name))).await?;
        }
        let mut requests = cluster.audit_since(position)?;
        requests
            .retain(|it| it.uri.contains("fieldManager=kustomize-controller") && it.group != KUSTOMIZATION.0);
        let compared = requests.iter().filter(|it| it.resource == CONTROL_PLANE.3).count();
        ensure!(compared >= 10, "Flux has compared the control plane only {compared} times");
        let writes: Vec<_> = requests.iter().filter(|it| it.is_write()).map(|it| &it.uri).collect();
        let changed = differences(&before, &written(run).await?);
        ensure!(
            writes.is_empty() && changed.is_empty(),
            "Flux has written {writes:#?}; changes: {changed:#?}"
        );
        run.log(&format!("ten reconciles made {} dry runs and no change", requests.len()));
        Ok(())
    }

    /// Admission only warns of these mistakes, so Flux must learn of them from the status.
    async fn reports_invalid_specs(&self, pool: &Pool) -> Result<()> {
        let uids = async || {
            let all = objects_of(self.run, "pods,machines").await?;
            anyhow::Ok(all.values().map(|it| it["metadata"]["uid"].clone()).collect::<Vec<_>>())
        };
        let before = uids().await?;
        self.push_clusters(pool, |it| {
            if it["kind"] == HOSTED_CONTROL_PLANE.2 {
                it["spec"]["externalAddress"] = json!("shop.invalid:6443");
            } else if it["kind"] == CONTROL_PLANE.2 {
                it["spec"]["k0sConfigSpec"]["files"] =
                    json!(["a", "b"].map(|it| json!({"path": "/etc/twice", "content": it})));
            }
            true
        })
        .await?;
        for (kind, name) in CONTROL_PLANES {
            let parts = ["failed early", kind.2];
            self.run.log(
                &self.run.until_condition(KUSTOMIZATION, name, "Ready", "HealthCheckFailed", &parts).await?,
            );
        }
        let revision = self.push_clusters(pool, |_| true).await?;
        try_join_all([SHOP, METAL].map(|name| self.until_applied(name, &revision))).await?;
        ensure!(uids().await? == before, "a pod or a Machine was replaced");
        Ok(())
    }

    async fn prunes_the_clusters(&self, pool: &Pool) -> Result<()> {
        let remove = "rm -rf clusters apps flux/shop.yaml flux/metal.yaml";
        manual::shell(self.run, &self.git.folder.join(FLEET), &[], remove).await?;
        self.push(FLEET).await?;
        for name in [SHOP, METAL, "shop-apps", "metal-apps"] {
            self.run.until_deleted(KUSTOMIZATION, name).await?;
        }
        nothing_is_left(self.run, &pool.hosts, 1).await
    }
}
