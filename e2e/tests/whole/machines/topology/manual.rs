//! What the manual makes of the class `k0smotron-remote-2`: README's cluster, the safeguards and the CI pipeline.
//!
//! Scenario `classes`. Steps: `readme`, `kept-ca`, `safeguards`, `pipeline` (with a worker), `delete`. It cannot run
//! beside `workers`.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use e2e::demo::Demo;
use e2e::pool::Pool;
use e2e::topology::{cluster, set_variable, variable};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::image::BUSYBOX;

use crate::recovery::snapshots::steps;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::support::manual::{blocks, shell};
use crate::support::{CAPI_CLUSTER, HOSTED_CONTROL_PLANE, POOLED, TestRun, WITHOUT_NODES, name, objects_of};

const STEPS: &str = "readme,kept-ca,safeguards,pipeline,delete";
const CI: &str = "docs/start/ci-jobs.md";
const DELETE: &str = "kubectl label clusters.cluster.x-k8s.io --all k0smotron.io/deletion-protection-
kubectl delete clusters.cluster.x-k8s.io --all
kubectl delete namespace ci --ignore-not-found";
/// A CA that was restored by hand has no owner either.
const KEEP_A_CA: &str = "kubectl k0smotron up kept --version VERSION
kubectl patch secret kept-ca --type merge -p 'metadata: {ownerReferences: null}'
kubectl k0smotron down kept 2>&1 | grep 'Its CA remains.*delete secret.* kept-ca'
kubectl delete secret kept-ca";

pub async fn the_manual_works_with_the_shipped_class(shared: &TestRun) -> Result<()> {
    // The tutorial names this namespace.
    let run = &shared.within("ci", shared.bed.k0s.clone())?;
    let reader = Reader { run, home: run.folder("ci/home")? };
    let templates = e2e::repo::root().join("templates");
    reader.types(&format!("{DELETE}; ln -sfn {} templates", templates.display())).await?;
    for heading in ["An account for the jobs", "The class and the Role"] {
        reader.types(&blocks(CI, heading, "sh run")?).await?;
    }
    let step = async |name: &str| match name {
        "readme" => {
            let script = blocks("README.md", "Create a cluster from a class", "sh run")?;
            let flags = json!([{"name": "controllerArgs", "value": [WITHOUT_NODES]}]);
            reader.types(&reader.adapted(&script, &flags)?).await
        }
        "kept-ca" => reader.types(&KEEP_A_CA.replace("VERSION", run.version())).await,
        "safeguards" => reader.adds_the_safeguards_to_a_running_cluster().await,
        "pipeline" => reader.runs_the_pipeline().await,
        "delete" => reader.types(DELETE).await,
        _ => bail!("K0SMOTRON_ONLY: there is no step {name}; use {STEPS}"),
    };
    steps(run, STEPS, step).await
}

struct Reader<'a> {
    run: &'a TestRun,
    home: PathBuf,
}

impl Reader<'_> {
    async fn types(&self, commands: &str) -> Result<()> {
        let ended = tokio::time::timeout(3 * e2e::wait::TIMEOUT, shell(self.run, &self.home, &[], commands));
        ended.await.with_context(|| format!("these commands do not end:\n{commands}"))?
    }

    /// Gives the Cluster in a script the version of the test bed, and more variables.
    fn adapted(&self, script: &str, variables: &Value) -> Result<String> {
        let (before, rest) = script.split_once("    version: ").context("it has no version")?;
        let (_, after) = rest.split_once("    variables:\n").context("it has no variables")?;
        let more =
            variables.as_array().into_iter().flatten().map(|it| ["    - ", &it.to_string(), "\n"].concat());
        let (k0s, more) = (&self.run.bed.k0s, more.collect::<String>());
        // The stand-in's kubelet cannot report a build number, so its worker would get `NotationDiffers`.
        let version = if k0s.genuine() { k0s.version.clone() } else { e2e::topology::version(k0s) };
        Ok(format!("{before}    version: {version}\n    variables:\n{more}{after}"))
    }

    async fn adds_the_safeguards_to_a_running_cluster(&self) -> Result<()> {
        let (run, store) = (self.run, Store::start(self.run).await?);
        let mut shop: Value =
            serde_saphyr::from_str(&blocks("docs/machines/cluster-classes.md", "Safeguards", "yaml")?)?;
        shop["metadata"]["annotations"]["k0smotron.io/external-address"] = json!(NODE_IP);
        shop["spec"]["topology"]["version"] = json!(run.version());
        set_variable(&mut shop, "controllerArgs", json!([WITHOUT_NODES]));
        k0s::merge(variable(&mut shop, "backup"), store.with_defaults());
        let mut plain = shop.clone();
        plain["metadata"]["labels"] = json!({});
        set_variable(&mut plain, "backup", store.backup());
        fs::write(self.home.join("plain.yaml"), plain.to_string())?;
        fs::write(self.home.join("shop.yaml"), shop.to_string())?;

        self.types(
            "kubectl apply -f plain.yaml; kubectl wait -f plain.yaml --for condition=Available --timeout 10m",
        )
        .await?;
        let generations = async || -> Result<Vec<_>> {
            let all = objects_of(run, "statefulset").await?.into_values();
            Ok(all.map(|it| json!([it["metadata"]["uid"], it["metadata"]["generation"]])).collect())
        };
        let before = generations().await?;
        let opted_out = run.get(crate::support::CLUSTER, "shop").await?["spec"]["backup"].take();
        ensure!(
            opted_out["before"] == json!([]) && opted_out["schedule"] == "",
            "the class gave {opted_out}"
        );
        self.types("kubectl apply -f shop.yaml").await?;
        let has_them = |it: &Value| {
            // The manual's Cluster sets no `maxSize`, because volumes grow by default.
            let grows = serde_json::from_value::<api::HostedControlPlaneSpec>(it["spec"].clone())
                .is_ok_and(|spec| spec.max_volume_size().is_some_and(|(_, size)| size == "7Gi"));
            let backup = &it["spec"]["backup"];
            grows && backup["before"].is_null() && backup["schedule"] == "0 */6 * * *"
        };
        run.until(HOSTED_CONTROL_PLANE, "shop", "it has the safeguards", has_them).await?;
        self.types(&format!(
            "kubectl wait kmc/shop --for condition=BackupReady --timeout 10m
            kubectl k0smotron kubeconfig shop | grep 'server: https://{NODE_IP}:'
            (kubectl delete -f shop.yaml 2>&1 || true) | grep 'is protected from deletion'
            (sed 's/\"before\":\\[/&\"Upgrade\"/' plain.yaml | kubectl apply -f - 2>&1 || true) | grep 'supported values.*MinorUpgrade'"
        ))
        .await?;
        ensure!(generations().await? == before, "the safeguards have changed a StatefulSet");

        // The alert K0smotronPausedTooLong reads this condition, and `clusterctl move` pauses in this way.
        for paused in [true, false] {
            run.patch(CAPI_CLUSTER, "shop", json!({"spec": {"paused": paused}})).await?;
            self.types(&format!("kubectl wait kmc/shop --for condition=Paused={paused} --timeout 2m"))
                .await?;
        }

        let scheduled = run.list(SNAPSHOT, "").await?;
        self.types(
            "kubectl label -f shop.yaml k0smotron.io/deletion-protection-; kubectl delete -f shop.yaml",
        )
        .await?;
        let mut last = run.list(SNAPSHOT, "").await?;
        last.retain(|it| !scheduled.iter().any(|old| name(old) == name(it)));
        store.file(name(last.first().context("the deletion has taken no Snapshot")?)).map(drop)
    }

    async fn runs_the_pipeline(&self) -> Result<()> {
        let run = self.run;
        let pool = Pool::start(&run.bed, "classes", 1, e2e::pool::JOIN_PORT).await?;
        pool.import_images(&run.bed.k0s).await?;
        let demo = Demo { name: "pool".into(), namespace: run.namespace.clone() };
        let mut objects = pool.cluster_of_class(&run.bed, &demo, "hcp-topology", 1, 1)?;
        let variables = cluster(&mut objects)?["spec"]["topology"]["variables"].take();
        objects.retain(|it| it["kind"] != "Cluster");
        run.apply(&objects).await?;
        let tests = format!(
            "e2e:\n\tuntil kubectl get serviceaccount default; do sleep 1; done\n\
             \tkubectl run test --image={BUSYBOX} --restart=Never -- -c true\n\
             \tkubectl wait pod/test --for jsonpath={{.status.phase}}=Succeeded --timeout 5m\n"
        );
        fs::write(self.home.join("Makefile"), tests)?;
        let script = self.adapted(&blocks(CI, "The pipeline", "sh run")?, &variables)?;
        let result = self.types(&format!("export KUBECONFIG=$PWD/ci.kubeconfig\n{script}")).await;
        let (left, hosts) = (run.list(CAPI_CLUSTER, "").await?, run.list(POOLED, "").await?);
        // The host ends with this function.
        self.types("kubectl delete pooledremotemachines --all --wait=false").await?;
        result?;
        ensure!(left.is_empty(), "the job has left {left:?}");
        ensure!(hosts.iter().all(|it| it["status"]["reserved"] != true), "the job has kept its host");
        Ok(())
    }
}
