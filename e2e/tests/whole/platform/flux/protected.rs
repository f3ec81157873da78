//! Flux prunes the files of a protected cluster in vain, and the cluster can still be rolled out, restored and moved (H-120).
//!
//! Scenario `protected`. It needs real k0s. Steps: `files`, `kustomization`, `rollout`, `restore`, `move`, `lift`.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context, Result, bail, ensure};
use api::time_to_live::DELETION_PROTECTION;
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use super::controllers::{FLEET, Flux, KUSTOMIZATION};
use crate::machines::ensure_clean;
use crate::platform::tenant::Tenant;
use crate::platform::{SHOP, WORKER, ask, demo, namespace, shop};
use crate::recovery::delete_namespace;
use crate::recovery::snapshots::{shown, steps};
use crate::recovery::store::Store;
use crate::recovery::way_station::WayStation;
use crate::support::lived_in::furnish_pods;
use crate::support::{
    CAPI_CLUSTER, HOSTED_CONTROL_PLANE, Kind, MACHINE, MACHINE_DEPLOYMENT, PlugIn, TestRun, answer,
    hosted_ready, manual, name, objects_of,
};

const CONFIG_MAP: Kind = ("", "v1", "ConfigMap", "configmaps");
/// It has no protection, and so shows that Flux has pruned.
const NOTES: &str = "notes";
const POOLED_WORKERS: &str = "shop-workers";
const FILES: &str = "clusters/shop/cluster.yaml";
const KUSTOMIZATION_FILE: &str = "flux/shop.yaml";
/// k0s removes the budget of CoreDNS while a rollout leaves only one Node, and then creates it again.
const NEW_BUDGET: [&str; 2] = [
    "PodDisruptionBudget/kube-system/coredns (policy/v1).metadata.creationTimestamp",
    "PodDisruptionBudget/kube-system/coredns (policy/v1).metadata.uid",
];

struct Protected<'a> {
    run: &'a TestRun,
    flux: &'a Flux<'a>,
    files: &'a [Value],
    tenant: Tenant<'a>,
}

pub async fn outlives_its_files(run: &TestRun) -> Result<()> {
    let (flux, store, pool) = &tokio::try_join!(
        Flux::start(run),
        Store::start(run),
        Pool::start(&run.bed, &run.namespace, 2, JOIN_PORT)
    )?;
    pool.import_images(&run.bed.k0s).await?;
    let files = &files(run, pool, store)?;
    let revision = push(flux, files).await?;
    flux.follow_the_fleet().await?;
    hosted_ready(run, SHOP, 1, 1).await?;
    flux.until_applied(SHOP, &revision).await?;
    let this = Protected { run, flux, files, tenant: Tenant::moves_in(run, &pool.hosts[0], WORKER).await? };
    let step = async |step: &str| match step {
        "files" => this.loses_its_files().await,
        "kustomization" => this.loses_its_kustomization().await,
        "rollout" => this.is_rolled_out().await,
        "restore" => this.discards_its_volume(store).await,
        "move" => this.is_moved().await,
        "lift" => this.goes_once_it_is_lifted(pool).await,
        _ => bail!("there is no such step"),
    };
    steps(run, "files,kustomization,rollout,restore,move,lift", step).await
}

/// The flavor `hcp` with its namespace, and the MachineDeployment of the default flavor on the second host.
fn files(run: &TestRun, pool: &Pool, store: &Store) -> Result<Vec<Value>> {
    let mut files = shop(run, pool)?;
    let pooled = pool.cluster(&run.bed, &demo(run, SHOP))?.into_iter();
    files.extend(pooled.filter(|it| [POOLED_WORKERS, "shop-host-1"].contains(&name(it))));
    let spec = &mut of_kind(&mut files, HOSTED_CONTROL_PLANE)?["spec"];
    let mut furniture = furnish_pods(run, spec);
    spec["service"] = json!({"type": "NodePort", "apiPort": 30016, "konnectivityPort": 30017});
    k0s::merge(spec, json!({"externalAddress": NODE_IP, "backup": store.backup()}));
    for object in [of_kind(&mut files, CAPI_CLUSTER)?, &mut furniture] {
        object["metadata"]["labels"][DELETION_PROTECTION] = json!("true");
    }
    let metadata = json!({"name": NOTES, "namespace": run.namespace});
    let notes = json!({"apiVersion": "v1", "kind": CONFIG_MAP.2, "metadata": metadata});
    files.extend([furniture, notes, namespace(&run.namespace)]);
    Ok(files)
}

fn of_kind(files: &mut [Value], kind: Kind) -> Result<&mut Value> {
    files.iter_mut().find(|it| it["kind"] == kind.2).with_context(|| format!("there is no {}", kind.2))
}

/// Pushes these objects with the manual's Kustomization. k0smotron is installed already, so it depends on nothing.
async fn push(flux: &Flux<'_>, files: &[Value]) -> Result<String> {
    let mut kustomization = flux.of_the_manual("Clusters with Flux", SHOP)?.swap_remove(0);
    kustomization["spec"]["dependsOn"] = json!([]);
    flux.write(KUSTOMIZATION_FILE, &[kustomization])?;
    flux.write(FILES, files)?;
    flux.push(FLEET).await
}

impl Protected<'_> {
    /// The uid of each object of the cluster. None may be on its way out.
    async fn uids(&self) -> Result<BTreeMap<String, Value>> {
        let mut all = objects_of(self.run, "cluster-api,kmc,pooledremotemachines,secrets,pvc,pods").await?;
        all.insert("furniture".into(), self.run.get(CONFIG_MAP, "furniture").await?);
        let phase =
            ask(self.run, &["get", "namespace", &self.run.namespace, "-o=jsonpath={.status.phase}"]).await?;
        ensure!(phase == "Active", "the namespace is being deleted");
        let uid = |(key, object): (String, Value)| {
            ensure!(object["metadata"]["deletionTimestamp"].is_null(), "{key} is being deleted");
            Ok((key, object["metadata"]["uid"].clone()))
        };
        all.into_iter().map(uid).collect()
    }

    async fn is_as_before(&self, before: &BTreeMap<String, Value>, after: &str) -> Result<()> {
        self.tenant.notices_nothing(after).await?;
        self.tenant.can_use(&self.pooled_worker().await?).await?;
        let now = self.uids().await?;
        ensure!(now == *before, "the objects were {before:#?} and are {now:#?}");
        self.run.log(&format!("all {} objects in the management cluster have their uids", now.len()));
        Ok(())
    }

    async fn pooled_worker(&self) -> Result<String> {
        let labels = format!("cluster.x-k8s.io/deployment-name={POOLED_WORKERS}");
        let machines = self.run.list(MACHINE, &labels).await?;
        let [machine] = &machines[..] else { bail!("there are {} pooled workers", machines.len()) };
        Ok(name(machine).to_owned())
    }

    /// The folder of the cluster stays, because Flux prunes nothing while its path is missing.
    async fn prune(&self) -> Result<()> {
        push(self.flux, &[]).await?;
        self.run.until_deleted(CONFIG_MAP, NOTES).await?;
        let refused =
            self.run.until_condition(KUSTOMIZATION, SHOP, "Ready", "PruneFailed", &["to lift that"]);
        self.run.log(&format!("{:.600}", refused.await?));
        Ok(())
    }

    async fn gets_its_files_back(&self, before: &BTreeMap<String, Value>) -> Result<()> {
        self.flux.until_applied(SHOP, &push(self.flux, self.files).await?).await?;
        ensure!(self.run.get(CONFIG_MAP, NOTES).await?.is_object(), "Flux has not applied the files");
        self.is_as_before(before, "the return of the files").await
    }

    async fn loses_its_files(&self) -> Result<()> {
        let before = self.uids().await?;
        self.prune().await?;
        self.is_as_before(&before, "the prune").await?;
        self.gets_its_files_back(&before).await
    }

    /// A Kustomization that is pruned itself cannot end, and applies nothing any more.
    async fn loses_its_kustomization(&self) -> Result<()> {
        let (run, before) = (self.run, self.uids().await?);
        self.flux.write(KUSTOMIZATION_FILE, &[])?;
        self.flux.push(FLEET).await?;
        run.until_deleted(CONFIG_MAP, NOTES).await?;
        self.is_as_before(&before, "the prune of the Kustomization").await?;
        self.flux.until_applied(FLEET, &push(self.flux, self.files).await?).await?;
        let stuck = run.get(KUSTOMIZATION, SHOP).await?;
        ensure!(stuck["metadata"]["deletionTimestamp"].is_string(), "the manual's remedy is needless");
        let remedy = manual::blocks("docs/operate/gitops.md", "After a refused prune", "sh run")?;
        manual::shell(run, &run.folder("home")?, &[], &remedy).await?;
        run.until(KUSTOMIZATION, SHOP, "it has ended", |it| {
            it["metadata"]["uid"] != stuck["metadata"]["uid"]
        })
        .await?;
        self.gets_its_files_back(&before).await
    }

    async fn is_rolled_out(&self) -> Result<()> {
        let run = self.run;
        let pod = async || ask(run, &["get", "pod/kmc-shop-0", "-o=jsonpath={.metadata.uid}"]).await;
        let (old_pod, old_worker, mut files) =
            (pod().await?, self.pooled_worker().await?, self.files.to_vec());
        let now = reconcile::clock::now().strftime("%FT%TZ").to_string();
        for kind in [HOSTED_CONTROL_PLANE, MACHINE_DEPLOYMENT] {
            of_kind(&mut files, kind)?["spec"]["rollout"]["after"] = json!(now);
        }
        let revision = push(self.flux, &files).await?;
        run.until_deleted(MACHINE, &old_worker).await?;
        let new_worker = answer("the pod and the worker are replaced", || async {
            ensure!(pod().await? != old_pod, "the old pod still runs");
            self.pooled_worker().await
        })
        .await?;
        hosted_ready(run, SHOP, 1, 1).await?;
        self.tenant.can_use(&new_worker).await?;
        self.flux.until_applied(SHOP, &revision).await?;
        self.tenant
            .finds_all_again_except(
                &NEW_BUDGET,
                &format!("a rollout in which {new_worker} has replaced {old_worker}"),
            )
            .await
    }

    async fn suspend_flux(&self, yes: bool) -> Result<()> {
        self.run.patch(KUSTOMIZATION, SHOP, json!({"spec": {"suspend": yes}})).await
    }

    /// Without `spec.backup` nothing saves the volume, so the plugin must delete it, with the user's rights.
    async fn discards_its_volume(&self, store: &Store) -> Result<()> {
        let _unsaved = self.run.provokes(SHOP, &["WaitingForVolumeDeletion"]);
        let (run, user) = (self.run, &PlugIn::of_administrator(self.run));
        let set_backup = async |backup: Value| {
            run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"backup": backup}})).await
        };
        self.suspend_flux(true).await?;
        let snapshot = shown(run, user, &["backup", SHOP]).await?;
        set_backup(Value::Null).await?;
        shown(run, user, &["restore", SHOP, "--from", &snapshot, "--yes", "--discard-unsaved"]).await?;
        set_backup(store.backup()).await?;
        hosted_ready(run, SHOP, 1, 1).await?;
        self.suspend_flux(false).await?;
        self.tenant.finds_all_again_except(&NEW_BUDGET, "a restore").await?;
        self.refuses_deletions().await
    }

    /// The Kustomization does not move, and takes the objects back when they return.
    async fn is_moved(&self) -> Result<()> {
        let run = self.run;
        let hibernate = async |yes: bool| {
            run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"hibernate": yes}})).await
        };
        let station = WayStation::start(run).await?;
        self.suspend_flux(true).await?;
        hibernate(true).await?;
        run.until_true(HOSTED_CONTROL_PLANE, SHOP, "ReadyToMove").await?;
        // clusterctl may delete a RemoteMachine a moment before its pooled host, both of which it has copied by then.
        let left_behind = run.provokes("shop-host", &["CleanUpFailed"]);
        station.take(run).await?;
        drop(left_behind);
        let left = ask(run, &["get", "cluster-api,kmc,pooledremotemachines", "-o=name"]).await?;
        ensure!(left.trim().is_empty(), "clusterctl has left {left}");
        ask(run, &["delete", "pvc", "--all", "--timeout=2m"]).await?;
        station.give_back(run).await?;
        run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "Available", "Hibernated", &[]).await?;
        hibernate(false).await?;
        hosted_ready(run, SHOP, 1, 1).await?;
        self.suspend_flux(false).await?;
        self.flux.reconcile(KUSTOMIZATION, SHOP).await?;
        self.tenant.finds_all_again_except(&NEW_BUDGET, "clusterctl move").await?;
        self.tenant.can_use(&self.pooled_worker().await?).await?;
        self.refuses_deletions().await
    }

    async fn refuses_deletions(&self) -> Result<()> {
        let own = format!("namespace/{}", self.run.namespace);
        for what in [
            &own,
            "clusters.cluster.x-k8s.io/shop",
            "k0smotroncontrolplane/shop",
            "remotemachine/shop-worker-0",
            "pooledremotemachine/shop-host-1",
            "secret/shop-ca",
            "secret/shop-ssh-key",
            "pvc/etcd-data-kmc-shop-etcd-0",
        ] {
            let answer = ask(self.run, &["delete", what, "--dry-run=server"]).await;
            let error = format!("{:#}", answer.err().with_context(|| format!("{what} can be deleted"))?);
            ensure!(error.contains("is protected from deletion"), "{error}");
        }
        Ok(())
    }

    /// Flux repeats the refused prune, so lifting the protection is enough.
    async fn goes_once_it_is_lifted(&self, pool: &Pool) -> Result<()> {
        let run = self.run;
        // With the namespace, the Kustomization and its source would go in the middle of the prune.
        let own = format!("namespace/{}", run.namespace);
        ask(run, &["annotate", &own, "kustomize.toolkit.fluxcd.io/prune=disabled"]).await?;
        self.prune().await?;
        for what in ["clusters.cluster.x-k8s.io/shop", "configmap/furniture"] {
            ask(run, &["label", what, &format!("{DELETION_PROTECTION}-")]).await?;
        }
        run.until_deleted(CAPI_CLUSTER, SHOP).await?;
        for host in &pool.hosts {
            ensure_clean(host).await?;
        }
        run.delete(KUSTOMIZATION, FLEET).await?;
        delete_namespace(run).await?;
        Ok(fs::remove_dir_all(self.flux.git.folder.join(FLEET))?)
    }
}
