//! An operator follows the manual: the production cluster, its restore drill, and the other dangerous procedures.
//!
//! Scenario `drill`: the output must be the manual's. Steps: `create`, `lose`, `restore`, `undo`, `bucket`, `new-cas`,
//! `delete`.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};
use testbed::cluster::network::LOAD_BALANCER_SUBNET;
use testbed::s3::{self, S3};

use crate::recovery::snapshots::steps;
use crate::recovery::store::BUCKET;
use crate::support::manual::{blocks, ensure_printed, shell};
use crate::support::{TIMEOUT, TestRun, WITHOUT_NODES, hosted_ready};

const STEPS: &str = "create,lose,restore,undo,bucket,new-cas,delete";
const PRODUCTION: &str = "docs/start/production.md";
/// The API server sees a moment later that the protection is lifted.
const DELETE_NAMESPACE: &str = "kubectl label kmc,secrets --all k0smotron.io/deletion-protection-
until kubectl delete namespace drill --ignore-not-found --dry-run=server; do sleep 1; done
kubectl delete namespace drill --ignore-not-found";

pub async fn run(shared: &TestRun) -> Result<()> {
    let run = &shared.within("drill", shared.bed.k0s.clone())?;
    s3::age()?;
    let store = tokio::task::spawn_blocking(S3::for_bed).await??;
    store.create_bucket(BUCKET)?;
    let reader = Reader { run, home: run.folder("drill/home")?, store };
    let step = async |name: &str| match name {
        "create" => reader.creates_the_cluster().await,
        "lose" => reader.follows(PRODUCTION, "Lose the data").await,
        "restore" => {
            reader.follows(PRODUCTION, "Get it back").await?;
            reader.finds_the_cluster_whole().await
        }
        "undo" => reader.undoes_a_restore_over_deleted_volumes().await,
        "bucket" => reader.restores_from_the_bucket().await,
        "new-cas" => {
            reader.follows("docs/operate/keys.md", "New CAs").await?;
            reader.types("kubectl k0smotron kubeconfig shop >known.kubeconfig").await?;
            reader.finds_the_cluster_whole().await
        }
        "delete" => reader.types(DELETE_NAMESPACE).await,
        _ => bail!("K0SMOTRON_ONLY: there is no step {name}; use {STEPS}"),
    };
    steps(run, STEPS, step).await
}

struct Reader<'a> {
    run: &'a TestRun,
    home: PathBuf,
    store: S3,
}

impl Reader<'_> {
    async fn creates_the_cluster(&self) -> Result<()> {
        self.types(&format!("{DELETE_NAMESPACE}; kubectl create namespace drill; rm -f identity.txt"))
            .await?;
        self.types(&blocks("docs/operate/backups.md", "Setup", "sh run")?).await?;
        let mut cluster: Value = serde_saphyr::from_str(&blocks(PRODUCTION, "Create it", "yaml")?)?;
        // A fixed address takes the place of the DNS record.
        let address = LOAD_BALANCER_SUBNET.replace("0/24", "200");
        let patch =
            json!({"type": "merge", "content": json!({"spec": {"loadBalancerIP": address}}).to_string()});
        let of_the_bed = json!({
            "version": self.run.version(), "externalAddress": address, "controlPlaneFlags": [WITHOUT_NODES],
            "patches": [{"target": {"kind": "Service", "component": "control-plane"}, "patch": patch}],
            "backup": {"s3": {"endpoint": self.store.endpoint(), "region": s3::REGION}},
        });
        k0s::merge(&mut cluster["spec"], of_the_bed);
        fs::write(self.home.join("shop.yaml"), cluster.to_string())?;
        self.types(&blocks(PRODUCTION, "Create it", "sh run")?).await?;
        for refused in [
            "k0smotron down shop",
            "delete --dry-run=server -f shop.yaml",
            "delete --dry-run=server namespace drill",
            "delete --dry-run=server secret shop-ca",
            "delete --dry-run=server pvc -l cluster=shop",
        ] {
            self.types(&format!("(kubectl {refused} 2>&1 || true) | grep 'is protected from deletion'"))
                .await?;
        }
        self.types("kubectl k0smotron kubeconfig shop >known.kubeconfig").await
    }

    async fn undoes_a_restore_over_deleted_volumes(&self) -> Result<()> {
        self.types(
            r#"kubectl k0smotron connect shop -- kubectl create configmap unsaved
kubectl label pvc -l cluster=shop,component=etcd k0smotron.io/deletion-protection=false
kubectl delete pvc -l cluster=shop,component=etcd --wait=false
kubectl wait kmc/shop --for 'jsonpath={.status.conditions[?(@.type=="Resilient")].reason}=VolumesDeleted'
kubectl k0smotron restore shop --from drill --yes
found=$(kubectl k0smotron connect shop -- kubectl get configmap unsaved --ignore-not-found)
test -z "$found""#,
        )
        .await?;
        self.finds_the_cluster_whole().await?;
        self.types(
            "final=$(kubectl get snapshots.k0smotron.io -o name | grep -o 'shop-final-.*')
kubectl k0smotron restore shop --from $final --yes
kubectl k0smotron connect shop -- kubectl get configmap unsaved",
        )
        .await
    }

    async fn restores_from_the_bucket(&self) -> Result<()> {
        self.types(&format!("{DELETE_NAMESPACE}; kubectl create namespace drill")).await?;
        let files = self.store.list(BUCKET)?;
        let manifest = files.iter().find(|it| it.contains("/shop/drill-") && it.ends_with("yaml"));
        let manifest = manifest.with_context(|| format!("the drill's Snapshot is not among {files:?}"))?;
        fs::write(self.home.join("snapshot.yaml"), self.store.get(BUCKET, manifest)?)?;
        self.follows("docs/recover/restore.md", "From the bucket alone").await?;
        self.finds_the_cluster_whole().await
    }

    async fn finds_the_cluster_whole(&self) -> Result<()> {
        hosted_ready(self.run, "shop", 3, 3).await?;
        self.types("kubectl --kubeconfig known.kubeconfig get configmap drill").await
    }

    /// Runs the commands under a heading. They must print what it shows.
    async fn follows(&self, page: &str, heading: &str) -> Result<()> {
        self.types(&format!("(\n{}) 2>&1 | tee printed", blocks(page, heading, "sh run")?)).await?;
        let printed = fs::read_to_string(self.home.join("printed"))?;
        ensure_printed(page, heading, &printed)
    }

    async fn types(&self, commands: &str) -> Result<()> {
        let script = format!(
            "AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={}\n{commands}",
            s3::ACCESS_KEY,
            s3::SECRET_KEY
        );
        let ended = tokio::time::timeout(3 * TIMEOUT, shell(self.run, &self.home, &[], &script)).await;
        ended.with_context(|| format!("these commands do not end:\n{commands}"))?
    }
}
