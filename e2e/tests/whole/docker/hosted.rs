//! A hosted control plane with workers in containers.

use anyhow::{Result, ensure};
use api::defaults::K0S_VERSION;
use e2e::demo::WORKER_ARGS;
use e2e::docker::NODE_IMAGE;
use e2e::topology;
use serde_json::{Value, json};

use super::{OnDocker, a_pod_reaches_the_api};
use crate::support::{CAPI_CLUSTER, SECRET, answer, kubectl};

const POOL: &str = "class-pool";

impl OnDocker<'_> {
    pub async fn the_class_gives_a_worker_and_a_pool_follows_its_version(&self) -> Result<()> {
        let (run, variables) = (self.run, [("WORKER_MACHINE_COUNT", "1".into())]);
        let mut objects = topology::generate(&run.bed, &self.demo(), "docker", &variables)?;
        topology::set_variable(topology::cluster(&mut objects)?, "nodeImage", json!(NODE_IMAGE));
        // A volume that stayed would hold up the next run on the same test bed.
        let storage = json!({"type": "etcd", "etcd": {"autoDeletePVCs": true}});
        topology::set_variable(topology::cluster(&mut objects)?, "storage", storage);
        self.apply(&objects)?;
        let has_worker = |it: &Value| it["status"]["workers"]["readyReplicas"] == 1;
        run.until(CAPI_CLUSTER, self.name, "its worker is ready", has_worker).await?;
        run.until_true(CAPI_CLUSTER, self.name, "Available").await?;
        a_pod_reaches_the_api(&self.kubeconfig()?).await?;
        self.log("the worker is Ready and runs a pod");

        let others = self.containers().await?;
        ensure!(run.version() != K0S_VERSION, "K0S_BINARY must be older than {K0S_VERSION}");
        self.apply(&self.pool(run.version(), NODE_IMAGE))?;
        self.until_the_pool_runs(run.version(), &others).await?;
        let before = run.get(SECRET, POOL).await?;
        self.apply(&self.pool(K0S_VERSION, NODE_IMAGE))?;
        run.until(SECRET, POOL, "the data is rendered again", |it| it["data"] != before["data"]).await?;
        // The provider replaces a pool's hosts only when their image changes.
        let next = format!("{NODE_IMAGE}-next");
        self.engine.docker(&["tag", NODE_IMAGE, &next]).await?;
        self.apply(&self.pool(K0S_VERSION, &next))?;
        self.until_the_pool_runs(K0S_VERSION, &others).await
    }

    async fn until_the_pool_runs(&self, version: &str, others: &[String]) -> Result<()> {
        let kubeconfig = self.kubeconfig()?;
        answer("the pool has one Ready host of its version", || async {
            let mut hosts = self.containers().await?;
            hosts.retain(|host| !others.contains(host));
            ensure!(hosts.len() == 1, "its hosts are {hosts:?}");
            kubectl(&kubeconfig, &["wait", "--for=condition=Ready", "node", &hosts[0]]).await?;
            let found = self.k0s_version(&hosts[0]).await?;
            ensure!(found == version, "its host has {found}");
            Ok(())
        })
        .await?;
        self.log(&format!("the pool runs {version}"));
        Ok(())
    }

    fn pool(&self, version: &str, image: &str) -> [Value; 3] {
        const BOOTSTRAP: (&str, &str) = ("bootstrap.cluster.x-k8s.io", "K0sWorkerConfig");
        const HOSTS: (&str, &str) = ("infrastructure.cluster.x-k8s.io", "DevMachinePool");
        let object = |(group, kind): (&str, &str), spec: Value| json!({"apiVersion": format!("{group}/v1beta2"), "kind": kind, "metadata": {"name": POOL}, "spec": spec});
        let reference = |(group, kind): (&str, &str)| json!({"apiGroup": group, "kind": kind, "name": POOL});
        let mut config = json!({"args": WORKER_ARGS});
        self.downloads.instead_of_installed(&mut config);
        let pool = json!({"clusterName": self.name, "replicas": 1, "template": {"spec": {
            "clusterName": self.name, "version": version,
            "bootstrap": {"configRef": reference(BOOTSTRAP)}, "infrastructureRef": reference(HOSTS),
        }}});
        [
            object(BOOTSTRAP, config),
            object(HOSTS, json!({"backend": {"docker": {"customImage": image}}})),
            object(("cluster.x-k8s.io", "MachinePool"), pool),
        ]
    }
}
