//! The management cluster is lost. Real Velero restores a namespace into a new one, and Snapshots restore the data. The
//! scenario removes the test bed that it is given, so it runs alone.
//!
//! Scenario `velero`. It needs real k0s. Steps: `create`, `snapshots`, `backup`, `lose`, `new`, `restore`, `data`,
//! `compare`, `change`, `delete`.

pub mod server;

use std::cell::RefCell;
use std::rc::Rc;

use anyhow::{Context, Result, bail, ensure};
use e2e::lived_in::{Census, furnish_pods};
use e2e::pool::{JOIN_PORT, Pool};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tokio::try_join;

use super::backup::{list, until_owners_are_back};
use super::snapshots::{shown, steps};
use super::store::Store;
use super::witness::Witness;
use super::{
    SHOP, WORKER, apply_shop, apply_standalone, create_namespace, delete_namespace, demo,
    remove_old_variable, with_old_variable,
};
use crate::machines::ensure_clean;
use crate::support::{
    CAPI_CLUSTER, CLUSTER, CONTROL_PLANE, HOSTED_CONTROL_PLANE, MACHINE, POOLED, PlugIn, REMOTE_MACHINE,
    TestRun, WITHOUT_NODES, eventually, hosted_ready, name, workload_client,
};

pub const NAME: &str = "velero";
/// As in the manual's commands.
const NAMESPACE: &str = "retail";

/// A control plane on a pooled host, and a hosted one with sqlite on a PVC.
const METAL: &str = "metal";
const LITE: &str = "lite";
const OWNED: &str = "cluster-api,kmc,secrets,configmaps,services,statefulsets,pvc,pdb";

pub async fn clusters_outlive_their_management_cluster(old: TestRun) -> Result<()> {
    let within = |bed: &TestRun| bed.within(NAMESPACE, bed.bed.k0s.clone());
    let first = &within(&old)?;
    create_namespace(first).await?;
    let (store, pool) = &try_join!(Store::start(first), Pool::start(&first.bed, NAME, 3, JOIN_PORT))?;
    store.server.create_bucket(server::BUCKET)?;
    let (bed, saved) = (RefCell::new(Some(old)), RefCell::new(None));
    let before = || saved.borrow().clone().context("nothing is saved");
    let step = async |step: &str| {
        if step == "new" {
            bed.replace(Some(Box::pin(TestRun::start()).await?));
        }
        let run = &within(bed.borrow().as_ref().context("there is no management cluster")?)?;
        match step {
            "create" => Box::pin(come_up(run, pool, store)).await?,
            "snapshots" => drop(saved.replace(Some(Rc::new(Box::pin(Saved::take(run, pool)).await?)))),
            "backup" => server::follow_the_manual(run, store, "Saving with Velero").await?,
            "lose" => bed.take().unwrap().bed.cluster.down()?,
            "new" => {}
            "restore" => server::follow_the_manual(run, store, "Restoring with Velero").await?,
            "data" => Saved::restore_the_data(&*before()?, run).await?,
            "compare" => Saved::compare(&*before()?, run, pool).await?,
            "change" => Saved::specs_are_followed(&*before()?, run).await?,
            "delete" => {
                delete_namespace(run).await?;
                try_join_all(pool.hosts.iter().map(ensure_clean)).await?;
                crate::rights::no_manager_lacks_a_right(run)?;
            }
            _ => bail!("there is no such step"),
        }
        Ok(())
    };
    steps(first, "create,snapshots,backup,lose,new,restore,data,compare,change,delete", step).await
}

async fn come_up(run: &TestRun, pool: &Pool, store: &Store) -> Result<()> {
    let mut objects = pool.cluster(&run.bed, &demo(run, METAL))?;
    objects.retain(|it| !name(it).ends_with("-workers"));
    for control_plane in objects.iter_mut().filter(|it| it["kind"] == CONTROL_PLANE.2) {
        control_plane["spec"]["replicas"] = json!(1);
        control_plane["spec"]["k0sConfigSpec"]["args"] = json!([WITHOUT_NODES]);
    }
    demo(run, METAL).apply_objects(&run.bed, &objects)?;
    let mut lived_in = json!({"podTemplate": with_old_variable(), "backup": store.backup()});
    run.apply(&[furnish_pods(NAMESPACE, &mut lived_in)]).await?;
    apply_shop(run, pool, |object| {
        if object["kind"] == REMOTE_MACHINE.2 {
            object["spec"] = json!({"pool": "default"});
        } else if object["kind"] == HOSTED_CONTROL_PLANE.2 {
            k0s::merge(&mut object["spec"], lived_in.clone());
        }
    })?;
    let pvc =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({"storage": {"type": "kine"}, "service": {"type": "NodePort", "portAllocation": "Auto"},
        "persistence": {"type": "pvc", "persistentVolumeClaim": pvc}, "backup": store.backup()});
    apply_standalone(run, LITE, spec).await?;
    until_available(run).await?;
    try_join_all([SHOP, LITE, METAL].map(|name| Witness::writes(run, name))).await.map(drop)
}

async fn until_available(run: &TestRun) -> Result<()> {
    hosted_ready(run, SHOP, 1, 1).await?;
    hosted_ready(run, LITE, 1, 0).await?;
    run.until_true(CAPI_CLUSTER, SHOP, "Available").await?;
    run.until_true(CAPI_CLUSTER, METAL, "Available").await?;
    run.until(MACHINE, WORKER, "it has its Node", |it| it["status"]["nodeRef"].is_object()).await.map(drop)
}

/// What a restore must not change: reservations, host keys, addresses, the k0s processes and their unit files, and the
/// number of logins. A worker's do not count, because it is asked for its errors while its cluster is down.
async fn hosts(run: &TestRun, pool: &Pool) -> Result<Value> {
    let mut all = Vec::new();
    for object in [run.list(POOLED, "").await?, run.list(REMOTE_MACHINE, "").await?].concat() {
        let status = &object["status"];
        all.push(json!([
            name(&object),
            status["machineRef"]["name"],
            status["hostKeyFingerprints"],
            status["addresses"]
        ]));
    }
    let look = "systemctl show k0sworker k0scontroller -p MainPID; stat -c '%n %y' /etc/systemd/system/k0s*; \
        systemctl is-active k0sworker || journalctl -u ssh | grep -o 'Accepted publickey' | uniq -c";
    let observed = try_join_all(pool.hosts.iter().map(|host| host.try_exec(look))).await?;
    let observed: String = observed.into_iter().map(|it| it.stdout).collect();
    ensure!(
        observed.contains("Accepted") && observed.contains("k0sworker.service"),
        "the hosts show {observed}"
    );
    Ok(json!([all, observed]))
}

/// How things were in the old management cluster.
struct Saved {
    /// The hosted clusters come first, in the order of `snapshots`.
    witnesses: Vec<Witness>,
    snapshots: Vec<String>,
    census: Census,
    hosts: Value,
    objects: Vec<Value>,
}

impl Saved {
    async fn take(run: &TestRun, pool: &Pool) -> Result<Self> {
        let witnesses =
            [SHOP, LITE, METAL].into_iter().map(|it| Witness::of(run, it)).collect::<Result<_>>()?;
        let census = Census::after_moving_in(workload_client(run, SHOP).await?, &run.bed.k0s).await?;
        let user = &PlugIn::of_administrator(run);
        let snapshots =
            try_join_all([SHOP, LITE].map(async |it| shown(run, user, &["backup", it]).await)).await?;
        Ok(Self {
            witnesses,
            snapshots,
            census,
            hosts: hosts(run, pool).await?,
            objects: list(run, OWNED).await?,
        })
    }

    /// The restored PVCs have new, empty volumes, from which no cluster may serve.
    async fn restore_the_data(&self, run: &TestRun) -> Result<()> {
        let each = self.witnesses.iter().zip(&self.snapshots).map(async |(witness, snapshot)| {
            let name = witness.cluster;
            let parts = [snapshot.as_str()];
            let missing = run.until_condition(CLUSTER, name, "Available", "DataMissing", &parts);
            run.log(&try_join!(missing, witness.gets_no_answer())?.0);
            let restore = ["restore", name, "--from", snapshot, "--discard-unsaved", "--yes"];
            shown(run, &PlugIn::of_administrator(run), &restore).await
        });
        try_join_all(each).await.map(drop)
    }

    async fn compare(&self, run: &TestRun, pool: &Pool) -> Result<()> {
        try_join_all(self.witnesses.iter().map(Witness::finds_the_data)).await?;
        until_available(run).await?;
        let now = hosts(run, pool).await?;
        ensure!(now == self.hosts, "the hosts were {}, and are {now}", self.hosts);
        run.log("all clusters are Available with their old kubeconfigs, and no host was bootstrapped again");
        until_owners_are_back(run, &self.objects, OWNED).await?;
        let compared = self.census.compare_after_restart(|| workload_client(run, SHOP), &[]).await?;
        run.log(&format!("all {compared} objects are the same"));
        Ok(())
    }

    async fn specs_are_followed(&self, run: &TestRun) -> Result<()> {
        try_join!(
            remove_old_variable(run, HOSTED_CONTROL_PLANE, SHOP, 1),
            remove_old_variable(run, CLUSTER, LITE, 0),
            replace_the_controller(run),
        )?;
        try_join_all(self.witnesses.iter().map(Witness::finds_the_data)).await.map(drop)
    }
}

/// A new controller joins on the spare host, and the restored one leaves.
async fn replace_the_controller(run: &TestRun) -> Result<()> {
    let controllers = || run.list(MACHINE, "cluster.x-k8s.io/control-plane");
    let old = controllers().await?;
    run.patch(CONTROL_PLANE, METAL, json!({"spec": {"k0sConfigSpec": {"postK0sCommands": ["true"]}}}))
        .await?;
    eventually("the controller is replaced", || async {
        Ok(matches!(&controllers().await?[..], [new] if name(new) != name(&old[0])))
    })
    .await?;
    run.until_true(CONTROL_PLANE, METAL, "Available").await.map(drop)
}
