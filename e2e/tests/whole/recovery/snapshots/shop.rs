//! A cluster from the shipped template with three etcd members, and a worker whose pods must never stop.
//!
//! Scenario `snapshots`. Steps: `lost-volumes`, `lost-quorum`, `rollback`, `move-cancelled`, `move` (there and back),
//! `migration` (the worker follows a restore that keeps the identity), `secrecy`.

use anyhow::{Result, bail, ensure};
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use super::{back_up, roll_back, shown, steps};
use crate::recovery::store::Store;
use crate::recovery::witness::Witness;
use crate::recovery::{SHOP, delete_namespace, demo};
use crate::support::{CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, TestRun, answer, hosted, hosted_ready};
use crate::template::pods_logs_exec_and_services_work_through_the_hosted_control_plane as run_pods;

pub async fn a_worker_outlives_restores_and_moves(run: &TestRun) -> Result<()> {
    let shop = Box::pin(Shop::comes_up(run)).await?;
    shop.steps(run, "lost-volumes,lost-quorum,rollback,move-cancelled,move,migration,secrecy").await?;
    delete_namespace(run).await
}

pub struct Shop {
    pub store: Store,
    pub witness: Witness,
    /// What its user keeps in Git.
    pub manifests: Vec<Value>,
    pool: Pool,
    processes: String,
}

impl Shop {
    pub async fn comes_up(run: &TestRun) -> Result<Self> {
        let (store, pool) =
            tokio::try_join!(Store::start(run), Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT))?;
        let (demo, variables) =
            (demo(run, SHOP), [("REMOTE_MACHINE_ADDRESS", pool.hosts[0].address().to_string())]);
        let mut manifests = demo.generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?;
        for control_plane in manifests.iter_mut().filter(|it| it["kind"] == HOSTED_CONTROL_PLANE.2) {
            let more = json!({
                "externalAddress": NODE_IP, "service": {"apiPort": 30072, "konnectivityPort": 30073},
                "storage": {"etcd": {"replicas": 3, "autoDeletePVCs": true}}, "backup": store.backup(),
            });
            k0s::merge(&mut control_plane["spec"], more);
        }
        demo.apply_objects(&run.bed, &manifests)?;
        pool.import_images(&run.bed.k0s).await?;
        demo.ready(&run.bed.cluster, &run.progress).await?;
        run_pods(run, &demo).await?;
        hosted_ready(run, SHOP, 1, 3).await?;
        let (witness, processes) = (Witness::writes(run, SHOP).await?, processes(&pool).await?);
        Ok(Self { store, witness, manifests, pool, processes })
    }

    pub async fn steps(&self, run: &TestRun, usual: &str) -> Result<()> {
        let step = async |name: &str| {
            match name {
                "lost-volumes" => self.loses_all_volumes(run).await?,
                "lost-quorum" => self.loses_its_quorum(run).await?,
                "rollback" => {
                    let snapshot = back_up(run, SHOP).await?;
                    roll_back(run, &PlugIn::of_administrator(run), &self.witness, &snapshot).await?;
                }
                "move-cancelled" => self.stays_after_all(run).await?,
                "move" => self.moves_there_and_back(run).await?,
                "migration" => self.takes_its_worker_along(run).await?,
                "secrecy" => self.leaks_nothing(run).await?,
                _ => bail!("there is no such step"),
            }
            self.works_as_before(run).await
        };
        steps(run, usual, step).await
    }

    /// A new pod shows that the kubelet follows the restored API, and so would have stopped the old ones by now.
    pub async fn works_as_before(&self, run: &TestRun) -> Result<()> {
        self.witness.finds_the_data().await?;
        hosted_ready(run, SHOP, 1, 3).await?;
        self.runs_a_new_pod(&self.witness).await
    }

    /// The manual's migration. A rule on the worker stands in for the load balancer whose address is pointed elsewhere.
    async fn takes_its_worker_along(&self, run: &TestRun) -> Result<()> {
        const NEW: &str = "migrated";
        let snapshot = back_up(run, SHOP).await?;
        let mut spec = run.get(CLUSTER, SHOP).await?["spec"].take();
        let own = json!({"service": {"apiPort": 30074, "konnectivityPort": 30075}, "restore": {"snapshot": snapshot}});
        spec.as_object_mut().unwrap().retain(|field, _| {
            ["version", "k0sConfig", "externalAddress", "service", "backup"].contains(&field.as_str())
        });
        k0s::merge(&mut spec, own);
        let mut cluster = hosted(NEW, &spec);
        cluster["metadata"]["namespace"] = json!(run.namespace);
        run.apply(&[cluster]).await?;
        run.until_condition(CLUSTER, NEW, "Restoring", "ConfirmationNeeded", &[]).await?;
        let restore = ["restore", NEW, "--from", &snapshot, "--yes", "--keep-identity"];
        shown(run, &PlugIn::of_administrator(run), &restore).await?;
        let rule =
            format!("OUTPUT -p tcp -d {NODE_IP} --dport 30072 -j DNAT --to-destination {NODE_IP}:30074");
        self.pool.hosts[0].exec(&format!("iptables -t nat -I {rule}")).await?;
        let hibernate =
            |is_on: bool| run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"hibernate": is_on}}));
        hibernate(true).await?;
        let migrated = Witness::of(run, NEW)?;
        migrated.finds_the_data().await?;
        self.runs_a_new_pod(&migrated).await?;
        run.log("the worker has followed the migration, and its pods never stopped");
        self.pool.hosts[0].exec(&format!("iptables -t nat -D {rule}")).await?;
        hibernate(false).await?;
        run.delete(CLUSTER, NEW).await?;
        // Back at the original, the kubelet would wait for the higher resource versions of the restored data.
        hosted_ready(run, SHOP, 1, 3).await?;
        self.pool.hosts[0].exec("systemctl restart k0sworker").await.map(drop)
    }

    async fn runs_a_new_pod(&self, cluster: &Witness) -> Result<()> {
        let image = format!("--image={}", testbed::image::BUSYBOX);
        cluster
            .ask(&["run", "new", &image, "--restart=Never", "--command", "--", "/bin/sh", "-c", "echo hello"])
            .await?;
        answer("the worker runs a new pod", || async {
            ensure!(cluster.ask(&["logs", "new"]).await?.contains("hello"), "it has no log");
            Ok(())
        })
        .await?;
        cluster.ask(&["delete", "pod", "new"]).await?;
        let now = processes(&self.pool).await?;
        ensure!(now == self.processes, "the worker's pods were\n{}and are\n{now}", self.processes);
        Ok(())
    }
}

/// The process IDs of the web servers, read on the host because a restored API would repeat what it knew before.
async fn processes(pool: &Pool) -> Result<String> {
    let found = pool.hosts[0].exec("grep -las 'http[d]' /proc/[0-9]*/cmdline || true").await?;
    ensure!(found.lines().count() == 2, "the worker does not run two web servers: {found}");
    Ok(found)
}
