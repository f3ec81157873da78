//! The management cluster is lost, and a namespace is restored into a new one by Velero's default rules. The scenario
//! removes the test bed that it is given, so it runs alone.

use anyhow::{Result, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tokio::try_join;

use super::backup::{self, Backup, remove, resource};
use super::witness::Witness;
use super::{
    SHOP, WORKER, apply_shop, apply_standalone, ask, create_namespace, delete_namespace, demo, explained,
    remove_old_variable, start_empty, with_old_variable,
};
use crate::machines::ensure_clean;
use crate::support::{
    CAPI_CLUSTER, CLUSTER, CONTROL_PLANE, HOSTED_CONTROL_PLANE, MACHINE, POOLED, REMOTE_MACHINE, TestRun,
    WITHOUT_NODES, eventually, hosted_ready, name,
};

pub const NAME: &str = "velero";

/// A control plane on a pooled host, and a hosted one with sqlite on a PVC.
const METAL: &str = "metal";
const LITE: &str = "lite";
/// The other resources follow in alphabetical order, and the Clusters of Cluster API come last.
const FIRST: [&str; 7] =
    ["persistentvolumeclaims", "serviceaccounts", "secrets", "configmaps", "pods", "endpoints", "services"];

pub async fn clusters_outlive_their_management_cluster(old: TestRun) -> Result<()> {
    let run = &old.within(NAME, old.bed.k0s.clone())?;
    let pool = Pool::start(&run.bed, NAME, 3, JOIN_PORT).await?;
    let witnesses = explained(run, Box::pin(come_up(run, &pool)).await).await?;
    let hosts = hosts(run, &pool).await?;
    let kinds = ask(run, &["api-resources", "--namespaced", "--verbs=list,create", "-o", "name"]).await?;
    let kinds: Vec<_> = kinds.lines().filter(|kind| !kind.starts_with("events")).collect();
    let backup = Backup::take(run, &kinds.join(",")).await?;
    run.log(&format!("{} objects are saved; the management cluster is removed", backup.objects.len()));
    old.bed.cluster.down()?;

    let new = Box::pin(TestRun::start()).await?;
    let run = &new.within(NAME, new.bed.k0s.clone())?;
    let saved = Saved { pool, witnesses, hosts, backup };
    explained(run, Box::pin(saved.with_volumes(run)).await).await?;
    explained(run, Box::pin(saved.without_volumes(run)).await).await?;
    crate::rights::no_manager_lacks_a_right(run)
}

async fn come_up(run: &TestRun, pool: &Pool) -> Result<Vec<Witness>> {
    let mut objects = pool.cluster(&run.bed, &demo(run, METAL))?;
    objects.retain(|it| !name(it).ends_with("-workers"));
    for control_plane in objects.iter_mut().filter(|it| it["kind"] == CONTROL_PLANE.2) {
        control_plane["spec"]["replicas"] = json!(1);
        control_plane["spec"]["k0sConfigSpec"]["args"] = json!([WITHOUT_NODES]);
    }
    demo(run, METAL).apply_objects(&run.bed, &objects)?;
    apply_shop(run, pool, |object| {
        if object["kind"] == REMOTE_MACHINE.2 {
            object["spec"] = json!({"pool": "default"});
        } else if object["kind"] == HOSTED_CONTROL_PLANE.2 {
            object["spec"]["podTemplate"] = with_old_variable();
        }
    })?;
    let pvc =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({"storage": {"type": "kine"}, "service": {"type": "NodePort", "portAllocation": "Auto"},
        "persistence": {"type": "pvc", "persistentVolumeClaim": pvc}});
    apply_standalone(run, LITE, spec).await?;
    until_available(run).await?;
    try_join_all([SHOP, LITE, METAL].map(|name| Witness::writes(run, name))).await
}

async fn until_available(run: &TestRun) -> Result<()> {
    hosted_ready(run, SHOP, 1, 1).await?;
    hosted_ready(run, LITE, 1, 0).await?;
    run.until_true(CAPI_CLUSTER, SHOP, "Available").await?;
    run.until_true(CAPI_CLUSTER, METAL, "Available").await?;
    run.until(MACHINE, WORKER, "it has its Node", |it| it["status"]["nodeRef"].is_object()).await.map(drop)
}

/// What a restore must not change: reservations, host keys, addresses, and the number of logins on each host.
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
    let journals = try_join_all(pool.hosts.iter().map(|host| host.exec("journalctl -u ssh"))).await?;
    let logins: Vec<_> = journals.iter().map(|it| it.matches("Accepted publickey").count()).collect();
    ensure!(logins.iter().any(|count| *count > 0), "the journals show no login");
    Ok(json!([all, logins]))
}

/// What outlives the management cluster.
struct Saved {
    pool: Pool,
    witnesses: Vec<Witness>,
    hosts: Value,
    backup: Backup,
}

impl Saved {
    async fn with_volumes(&self, run: &TestRun) -> Result<()> {
        self.backup.restore_volumes(run).await?;
        self.restore(run).await?;
        try_join_all(self.witnesses.iter().map(Witness::finds_the_data)).await?;
        until_available(run).await?;
        let kinds = "cluster-api,kmc,secrets,configmaps,services,statefulsets,pvc,pdb";
        self.backup.until_owners_are_back(run, kinds).await?;
        let now = hosts(run, &self.pool).await?;
        ensure!(now == self.hosts, "the hosts were {}, and are {now}", self.hosts);
        run.log(
            "all clusters are Available with their data and old kubeconfigs, and no host has had a login",
        );

        try_join!(
            remove_old_variable(run, HOSTED_CONTROL_PLANE, SHOP, 1),
            remove_old_variable(run, CLUSTER, LITE, 0),
            replace_the_controller(run),
        )?;
        try_join_all(self.witnesses.iter().map(Witness::finds_the_data)).await?;
        run.log("changes of all three specs have taken effect");
        delete_namespace(run).await?;
        try_join_all(self.pool.hosts.iter().map(ensure_clean)).await?;
        run.log("the namespace is deleted, and all hosts of its pool are clean");
        Ok(())
    }

    /// The PVCs get new, empty volumes. By now the hosts are empty too.
    async fn without_volumes(&self, run: &TestRun) -> Result<()> {
        self.restore(run).await?;
        let (shop, lite) = (&self.witnesses[0], &self.witnesses[1]);
        try_join!(shop.gets_no_answer(), lite.gets_no_answer())?;
        try_join!(start_empty(run, shop, 1), start_empty(run, lite, 0))?;
        try_join_all(self.pool.hosts.iter().map(ensure_clean)).await?;
        delete_namespace(run).await
    }

    async fn restore(&self, run: &TestRun) -> Result<()> {
        create_namespace(run).await?;
        let mut objects = self.backup.objects.clone();
        objects.sort_by_cached_key(|object| {
            let it = resource(object);
            let is_last = it.group == CAPI_CLUSTER.0 && it.plural == CAPI_CLUSTER.3;
            (is_last, FIRST.iter().position(|first| *first == it.plural).unwrap_or(FIRST.len()), it.plural)
        });
        for object in objects {
            backup::restore(run, as_velero_sends(object), "velero-server").await?;
        }
        run.log("the objects are restored");
        Ok(())
    }
}

fn as_velero_sends(mut object: Value) -> Value {
    object["metadata"]["labels"]["velero.io/restore-name"] = json!("test");
    let binding = [
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
        "volume.kubernetes.io/storage-provisioner",
        "volume.beta.kubernetes.io/storage-provisioner",
    ];
    remove(&mut object, "/metadata/annotations", &binding);
    // Node ports stay only if somebody has asked for them.
    if !object["metadata"]["managedFields"].to_string().contains("f:nodePort") {
        for port in object.pointer_mut("/spec/ports").and_then(Value::as_array_mut).into_iter().flatten() {
            remove(port, "", &["nodePort"]);
        }
    }
    object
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
