//! Control planes in a hosting cluster are backed up and restored (S-12, S-13, H-130).
//!
//! Scenario `hosting-backups`: with only the documented role, a worker and a census. It needs real k0s. Steps:
//! `rights`, `image`, which the later ones need; `restore`, `foreign`, `copy`, `retention`, `outage`, `sqlite`;
//! `recover`, for a lost quorum.

use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use api::snapshot::{BEFORE_DELETION, SCHEDULED, TRIGGER};
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use super::hosting_cluster::{self, HostingCluster};
use super::{back_up, shown, steps};
use crate::platform::tenant::Tenant;
use crate::recovery::store::{BUCKET, SNAPSHOT, Store};
use crate::recovery::{SHOP, apply_standalone, ask, delete_namespace, demo};
use crate::support::lived_in::{Census, furnish_pods};
use crate::support::{CAPI_CLUSTER, CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, TestRun, answer, hosted, name};
use crate::warnings::ANY;

const ROLES: &str = "install/hosting-roles.yaml";

struct Guest<'a> {
    run: &'a TestRun,
    store: Store,
    there: HostingCluster<'a>,
    tenant: Tenant<'a>,
}

pub async fn a_restore_there_loses_nothing(run: &TestRun) -> Result<()> {
    let (store, pool) =
        tokio::try_join!(Store::start(run), Pool::start(&run.bed, &run.namespace, 2, JOIN_PORT))?;
    pool.import_images(&run.bed.k0s).await?;
    let there = HostingCluster::start(run, &pool.hosts[0], &pool.key).await?;
    let (shop, variables) =
        (demo(run, SHOP), [("REMOTE_MACHINE_ADDRESS", pool.hosts[1].address().to_string())]);
    let mut objects = shop.generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?;
    let spec = &mut objects.iter_mut().find(|it| it["kind"] == HOSTED_CONTROL_PLANE.2).unwrap()["spec"];
    spec["storage"] = json!({"etcd": {"autoDeletePVCs": true}});
    move_there(run, &there, spec).await?;
    shop.apply_objects(&run.bed, &objects)?;
    run.until_true(HOSTED_CONTROL_PLANE, SHOP, "Available").await?;
    let tenant = Tenant::moves_in(run, &pool.hosts[1], "shop-worker-0").await?;
    let guest = Guest { run, store, there, tenant };
    let step = async |name: &str| match name {
        "rights" => guest.a_former_role_stops_only_backups().await,
        "image" => guest.a_missing_image_is_named_at_once().await,
        "restore" => guest.is_restored().await,
        "foreign" => guest.the_control_plane_of_another_is_not_copied().await,
        "copy" => guest.a_copy_elsewhere_needs_the_confirmation().await,
        "retention" => guest.old_files_are_deleted().await,
        "outage" => guest.a_snapshot_waits_for_the_end_of_an_outage().await,
        "sqlite" => guest.sqlite_is_restored().await,
        "recover" => super::survivor::in_a_hosting_cluster(run, &guest.there, &guest.tenant).await,
        _ => bail!("there is no such step"),
    };
    steps(run, "rights,image,restore,foreign,copy,retention,outage,sqlite,recover", step).await?;
    guest.leaves_only_a_last_snapshot().await?;
    run.delete(CAPI_CLUSTER, hosting_cluster::NAME).await?;
    delete_namespace(run).await
}

async fn move_there(run: &TestRun, there: &HostingCluster<'_>, spec: &mut Value) -> Result<()> {
    spec["remoteHostCluster"] = json!({"kubeconfigRef": {"name": "hosting", "namespace": run.namespace}});
    spec["externalAddress"] = json!(there.host.address());
    apply(&there.client, &[furnish_pods(run, spec)]).await
}

impl Guest<'_> {
    async fn set(&self, spec: Value) -> Result<()> {
        self.run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": spec})).await
    }

    async fn request(&self, name: &str) -> Result<()> {
        let metadata = json!({"name": name, "namespace": self.run.namespace});
        let spec = json!({"clusterName": SHOP});
        self.run.apply(&[json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot", "metadata": metadata, "spec": spec})]).await
    }

    async fn a_former_role_stops_only_backups(&self) -> Result<()> {
        let Self { run, there, .. } = self;
        let _failing = run.provokes(SHOP, &["JobFailed", "SnapshotsUnavailable"]);
        self.set(json!({"backup": self.store.backup()})).await?;
        let says =
            |reason, parts| run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "BackupReady", reason, parts);
        run.log(&says("SnapshotsUnavailable", &["jobs", ROLES]).await?);
        let (_, notes) = PlugIn::of_administrator(run).ends_with(1, &["backup", SHOP]).await?;
        ensure!(notes.contains(ROLES), "the plugin does not name the remedy: {notes}");
        self.set(json!({"storage": {"etcd": {"replicas": 3}}})).await?;
        run.until_condition(CLUSTER, SHOP, "EtcdHealthy", "AllMembersHealthy", &["3 of 3"]).await?;
        there.allow_all_but(&[]).await?;
        says("JobFailed", &[]).await.map(drop)
    }

    /// The host's resolver refuses at once, which might pass, so the Snapshot goes on when the image is there.
    async fn a_missing_image_is_named_at_once(&self) -> Result<()> {
        let (Self { run, there, .. }, began) = (self, Instant::now());
        self.request("first").await?;
        let message =
            run.until_condition(SNAPSHOT, "first", "Ready", "Taking", &["--snapshot-image"]).await?;
        run.log(&format!("after {:.0?}: {message}", began.elapsed()));
        ensure!(began.elapsed() < Duration::from_mins(2), "that is too late");
        // Nothing else would delete them if the Snapshot were deleted now.
        let path = "-o=jsonpath={.items[*].metadata.ownerReferences[*].kind} {.items[*].spec.ttlSecondsAfterFinished}";
        let owners = there.ask(&["get", "jobs,secrets", "-l=k0smotron.io/snapshot-job", path]).await?;
        ensure!(
            owners.trim() == "ConfigMap Job 7200",
            "the owners of Job and Secret, and the time to live: {owners}"
        );
        there.host.import_image(&e2e::images::manager(&e2e::repo::manager()?)?).await?;
        run.until_true(SNAPSHOT, "first", "Ready").await?;
        there.until_no_job_is_left().await
    }

    async fn is_restored(&self) -> Result<()> {
        let Self { run, there, tenant, .. } = self;
        let (user, snapshot) = (PlugIn::of_administrator(run), back_up(run, SHOP).await?);
        let restore = ["restore", SHOP, "--from", &snapshot, "--yes"];
        tenant.ask(&["create", "configmap", "after-the-snapshot"]).await?;
        {
            let _refused = run.provokes(SHOP, &["Refused"]);
            there.allow_all_but(&["create persistentvolumeclaims"]).await?;
            let (_, notes) = user.ends_with(1, &restore).await?;
            ensure!(notes.contains("may not create persistentvolumeclaims"), "{notes}");
            tenant.ask(&["get", "configmap", "after-the-snapshot"]).await?;
            there.allow_all_but(&[]).await?;
        }
        shown(run, &user, &restore).await?;
        run.until_condition(CLUSTER, SHOP, "EtcdHealthy", "AllMembersHealthy", &[]).await?;
        tenant.finds_all_again("a restore in a hosting cluster").await?;
        let finals = run.list(SNAPSHOT, &format!("{TRIGGER}=final")).await?;
        ensure!(finals.iter().any(|it| it["spec"]["stored"].is_object()), "no final Snapshot is stored");
        let here =
            ask(run, &["get", "events", "--field-selector=involvedObject.kind=Job", "-o=name"]).await?;
        ensure!(here.trim().is_empty(), "a Job has run in the management cluster: {here}");
        there.until_no_job_is_left().await
    }

    /// Two management clusters may use the same names in one hosting cluster.
    async fn the_control_plane_of_another_is_not_copied(&self) -> Result<()> {
        let Self { run, there, .. } = self;
        let _refused = run.provokes(SHOP, ANY);
        let give_to = async |uid: &str| {
            let label = format!("{}={uid}", api::records::CLUSTER_UID);
            there.ask(&["label", "--overwrite", "configmap", "shop-root-owner", &label]).await
        };
        give_to("another").await?;
        run.until_condition(CLUSTER, SHOP, "Reconciled", "ApplyFailed", &["owned by another"]).await?;
        self.request("foreign").await?;
        run.until_condition(SNAPSHOT, "foreign", "Ready", "Waiting", &["hosting cluster cannot be used"])
            .await?;
        give_to(run.get(CLUSTER, SHOP).await?["metadata"]["uid"].as_str().unwrap()).await?;
        run.until_true(SNAPSHOT, "foreign", "Ready").await.map(drop)
    }

    async fn a_copy_elsewhere_needs_the_confirmation(&self) -> Result<()> {
        let run = self.run;
        let spec =
            json!({"restore": {"snapshot": back_up(run, SHOP).await?}, "service": {"type": "ClusterIP"}});
        apply_standalone(run, "copy", spec).await?;
        run.until_condition(CLUSTER, "copy", "Restoring", "ConfirmationNeeded", &["still exists"]).await?;
        run.delete(CLUSTER, "copy").await
    }

    async fn old_files_are_deleted(&self) -> Result<()> {
        let Self { run, store, there, .. } = self;
        self.set(json!({"backup": {"schedule": "@every 1m", "keep": 1}})).await?;
        let first = answer("a scheduled Snapshot is stored", || async {
            let all = run.list(SNAPSHOT, &format!("{TRIGGER}={SCHEDULED}")).await?;
            let Some(first) = all.first() else { bail!("there is none") };
            store.manifest(name(first)).map(|_| name(first).to_owned())
        });
        let first = first.await?;
        run.until_deleted(SNAPSHOT, &first).await?;
        let files = store.server.list(BUCKET)?;
        ensure!(!files.iter().any(|it| it.contains(&first)), "the bucket still has {first}: {files:?}");
        self.set(json!({"backup": {"schedule": ""}})).await?;
        there.until_no_job_is_left().await
    }

    /// The cordon keeps the Job from ending before the outage begins.
    async fn a_snapshot_waits_for_the_end_of_an_outage(&self) -> Result<()> {
        let Self { run, there, .. } = self;
        let _outage = run.provokes("", ANY);
        // Retention keeps for good what was taken before this time.
        let path = r#"-o=jsonpath={.status.conditions[?(@.type=="Restoring")].lastTransitionTime}"#;
        let restored_at = async || ask(run, &["get", "kmc", SHOP, path]).await;
        let before = restored_at().await?;
        there.ask(&["cordon", &format!("{}-worker-0", hosting_cluster::NAME)]).await?;
        self.request("interrupted").await?;
        run.until_condition(SNAPSHOT, "interrupted", "Ready", "Taking", &["has not started"]).await?;
        there.hibernate(true).await?;
        run.until_condition(SNAPSHOT, "interrupted", "Ready", "Taking", &["hosting cluster cannot be used"])
            .await?;
        there.hibernate(false).await?;
        let uncordon = ["uncordon", &format!("{}-worker-0", hosting_cluster::NAME)];
        answer("the hosting cluster is back", || there.ask(&uncordon)).await?;
        run.until_true(SNAPSHOT, "interrupted", "Ready").await?;
        run.until_true(HOSTED_CONTROL_PLANE, SHOP, "Available").await?;
        ensure!(restored_at().await? == before, "the outage has moved the end of the restore");
        there.until_no_job_is_left().await
    }

    async fn sqlite_is_restored(&self) -> Result<()> {
        const SMALL: &str = "small";
        let Self { run, there, .. } = self;
        let claim = json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
        let mut spec = json!({
            "version": run.version(), "storage": {"type": "kine"}, "backup": self.store.backup(),
            "service": {"type": "NodePort", "apiPort": 30048, "konnectivityPort": 30049},
            "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": claim},
        });
        e2e::demo::for_workers(&mut spec, &run.bed.k0s)?;
        move_there(run, there, &mut spec).await?;
        let mut cluster = hosted(SMALL, &spec);
        cluster["metadata"]["namespace"] = json!(run.namespace);
        run.apply(std::slice::from_ref(&cluster)).await?;
        run.until_true(CLUSTER, SMALL, "Available").await?;
        let census = Census::after_moving_in(run, SMALL).await?;
        let restore = ["restore", SMALL, "--from", &back_up(run, SMALL).await?, "--yes"];
        let later =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "after-the-snapshot"}});
        apply(&crate::support::workload_client(run, SMALL).await?, &[later]).await?;
        shown(run, &PlugIn::of_administrator(run), &restore).await?;
        census.is_the_same("a restore of sqlite in a hosting cluster").await?;
        run.delete(CLUSTER, SMALL).await?;
        answer("its CAs and its volume are gone", || async {
            let left = there.ask(&["get", "secrets,configmaps,pvc", "-o=name"]).await?;
            ensure!(!left.contains(SMALL), "{left}");
            Ok(())
        })
        .await?;
        cluster["spec"]["restore"] = json!({"snapshot": restore[3]});
        run.apply(&[cluster]).await?;
        run.until_condition(CLUSTER, SMALL, "Restoring", "Restored", &[]).await?;
        census.is_the_same("a new cluster there has started from the Snapshot").await?;
        run.delete(CLUSTER, SMALL).await
    }

    async fn leaves_only_a_last_snapshot(&self) -> Result<()> {
        let Self { run, there, .. } = self;
        self.set(json!({"backup": {"before": ["Deletion"]}})).await?;
        run.until(CLUSTER, SHOP, "it has the setting", |it| it["spec"]["backup"]["before"][0] == "Deletion")
            .await?;
        run.delete(CAPI_CLUSTER, SHOP).await?;
        let last = run.list(SNAPSHOT, &format!("{TRIGGER}={BEFORE_DELETION}")).await?;
        ensure!(
            last.iter().any(|it| it["spec"]["stored"].is_object()),
            "the deletion has not waited: {last:?}"
        );
        answer("nothing is left in the hosting cluster", || async {
            let all = there.ask(&["get", "all,secrets,configmaps,pvc", "-o=name"]).await?;
            ensure!(all.lines().eq(["configmap/furniture", "configmap/kube-root-ca.crt"]), "{all}");
            Ok(())
        })
        .await?;
        let tasks = there.never_had_the_keys_of(&self.store)?;
        run.log(&format!(
            "{tasks} tasks have reached the hosting cluster, and no key of the store or the user"
        ));
        Ok(())
    }
}
