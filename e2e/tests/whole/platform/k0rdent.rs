//! What k0rdent does, without k0rdent: the provider chart has the operator install our providers from a registry into the
//! namespace of the core provider, and a cluster in that namespace is a Helm release.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use e2e::demo::adapt_to_test_bed;
use e2e::pool::Pool;
use e2e::{images, repo};
use release::install::Manager;
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::registry::Registry;
use tools::Tool;

use super::{ask, demo};
use crate::machines::ensure_clean;
use crate::recovery::store::Store;
use crate::recovery::velero::server as velero;
use crate::support::{CAPI_CLUSTER, CLUSTER, TestRun, answer, kubectl, manual};

pub const NAMESPACE: &str = "kcm-system";
/// The release, and so the cluster.
pub const REMOTE: &str = "remote";
const SSH_KEY: &str = "remote-ssh-key";
const ETCD_CLAIM: &str = "etcd-data-kmc-remote-etcd-0";

pub fn cluster_chart() -> PathBuf {
    repo::root().join("e2e/tests/whole/platform/remote-cluster")
}

async fn shell(run: &TestRun, script: &str) -> Result<()> {
    manual::shell(run, &run.folder(NAMESPACE)?, &[Tool::Helm], script).await
}

/// P-50. The operator keeps what it has fetched, so the registry can stop afterwards.
pub async fn the_chart_installs_the_providers(run: &TestRun) -> Result<()> {
    let (folder, program) = (run.folder(NAMESPACE)?, repo::manager()?);
    let manager = Manager { program: &program, image: images::MANAGER };
    release::operator::files(manager)?.write(&folder)?;
    release::charts::files(manager)?.write(&folder)?;
    let registry = Registry::at(NODE_IP.parse()?, &folder).await?;
    registry.mirror(&folder.join(release::operator::ARCHIVE))?;
    let commands = manual::blocks("docs/install/release-files.md", "The provider chart", "sh run")?;
    shell(run, &commands.replace("registry.example.com", &format!("http://{}", registry.address()))).await?;
    let sources =
        ask(run, &["get", "configmaps", "-l=provider.cluster.x-k8s.io/name=k0sproject-k0smotron", "-o=name"])
            .await?;
    ensure!(sources.lines().count() == 3, "the operator has fetched {sources}");
    super::operator::each_provider_converts(run).await
}

/// The second change is one of the Secret alone, which the operator does not watch.
pub async fn a_changed_variable_reaches_the_manager(run: &TestRun) -> Result<()> {
    let manager = "deployment/k0smotron-controller-manager-control-plane";
    for value in ["other", "sts.amazonaws.com"] {
        let commands = format!(
            "helm upgrade k0smotron-providers k0smotron-providers-*.tgz --reuse-values \\
  --set configSecret.create=true,configSecret.name=variables,config.K0SMOTRON_STS_AUDIENCE={value}
kubectl wait {manager} --timeout 2m \\
  --for 'jsonpath={{.spec.template.spec.containers[0].env[?(@.name==\"K0SMOTRON_STS_AUDIENCE\")].value}}={value}'
kubectl rollout status deployment --timeout 3m"
        );
        shell(run, &commands).await?;
    }
    Ok(())
}

/// The values of the cluster's chart.
pub fn values(run: &TestRun, pool: &Pool) -> Result<Value> {
    let spec = |kind: &str| {
        let mut object = json!({"kind": kind, "spec": {}});
        adapt_to_test_bed(&mut object, &run.bed.k0s).map(|()| object["spec"].take())
    };
    Ok(json!({
        "version": run.bed.k0s.version, "controlPlane": spec("K0smotronControlPlane")?, "worker": spec("K0sWorkerConfig")?,
        "addresses": [pool.hosts[0].address().to_string()], "sshKey": SSH_KEY,
    }))
}

pub async fn create_the_ssh_key(run: &TestRun, pool: &Pool) -> Result<()> {
    let metadata = json!({"name": SSH_KEY, "namespace": run.namespace});
    let data = json!({"value": std::fs::read_to_string(&pool.key)?});
    run.apply(&[json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data})])
        .await
}

pub async fn helm_waits_for_the_cluster(run: &TestRun, pool: &Pool) -> Result<()> {
    create_the_ssh_key(run, pool).await?;
    std::fs::write(run.folder(NAMESPACE)?.join("values.json"), values(run, pool)?.to_string())?;
    let chart = cluster_chart().display().to_string();
    shell(
        run,
        &format!("helm upgrade --install {REMOTE} '{chart}' --values values.json --wait --timeout 10m"),
    )
    .await?;
    the_worker_is_ready(run).await
}

/// It asks only once, because whoever has installed the cluster must have waited for that.
pub async fn the_worker_is_ready(run: &TestRun) -> Result<()> {
    let kubeconfig = demo(run, REMOTE).kubeconfig(&run.bed.cluster)?;
    let nodes = kubectl(&kubeconfig, &["get", "nodes", "--no-headers"]).await?;
    ensure!(nodes.lines().count() == 1 && nodes.contains(" Ready "), "the Nodes are: {nodes}");
    Ok(())
}

/// H-147. Velero adds the PVCs of the pods that it saves, so pods are left out, as they are in a hibernated cluster.
pub async fn a_backup_by_label_has_the_volumes(run: &TestRun) -> Result<()> {
    let store = Store::start(run).await?;
    store.server.create_bucket(velero::BUCKET)?;
    let commands = format!(
        "name={REMOTE}-$RANDOM
velero backup create $name --selector cluster.x-k8s.io/cluster-name={REMOTE} --exclude-resources pods --snapshot-volumes=false --wait
kubectl wait backups.velero.io/$name --namespace velero --for 'jsonpath={{.status.phase}}=Completed'
velero backup download $name --output backup.tar.gz --force
tar -tzf backup.tar.gz >saved
grep resources/secrets/namespaces/{NAMESPACE}/{REMOTE}-ca.json saved
grep resources/persistentvolumeclaims/namespaces/{NAMESPACE}/{ETCD_CLAIM}.json saved
if grep /pods/.*-etcd- saved; then exit 1; fi"
    );
    velero::during(run, &store, &commands).await
}

/// P-51.
pub async fn the_plug_in_finds_only_our_managers(run: &TestRun) -> Result<()> {
    let commands = format!(
        "rm -f bundle.tar.gz
kubectl k0smotron support-bundle {REMOTE} --file bundle.tar.gz
tar -tzf bundle.tar.gz >bundled
grep logs/k0smotron-controller-manager-control-plane bundled
if grep capi-controller-manager bundled; then exit 1; fi"
    );
    shell(run, &commands).await
}

/// P-52. The operator may start the managers again by itself, so their pods are compared and not their replicas.
pub async fn the_way_back_stops_only_our_managers(run: &TestRun) -> Result<()> {
    let list = ["get", "pods", "-l=control-plane=controller-manager", "-o=name"];
    let before = ask(run, &list).await?;
    let guide = manual::blocks("docs/install/from-go.md", "Go back", "sh run")?;
    let lines = guide.lines().skip_while(|it| !it.contains("kubectl scale"));
    let stop = lines.take_while(|it| !it.contains("preflight")).collect::<Vec<_>>().join("\n");
    shell(run, &stop.replace("--namespace k0smotron", &format!("--namespace {NAMESPACE}"))).await?;
    let after = ask(run, &list).await?;
    ask(run, &["scale", "deployment", "-l=app.kubernetes.io/part-of=k0smotron", "--replicas=1"]).await?;
    let stayed: Vec<_> = before.lines().filter(|it| after.contains(it)).collect();
    ensure!(before.lines().count() == 4, "the managers were {before}");
    ensure!(
        stayed.len() == 1 && stayed[0].starts_with("pod/capi-"),
        "of {before}these have stayed: {stayed:?}"
    );
    let core =
        ask(run, &["get", "deployment", "capi-controller-manager", "-o=jsonpath={.spec.replicas}"]).await?;
    ensure!(core == "1", "the core provider has {core} replicas");
    ask(run, &["rollout", "status", "deployment", "--timeout=3m"]).await.map(drop)
}

pub async fn helm_removes_the_cluster(run: &TestRun, pool: &Pool) -> Result<()> {
    shell(run, &format!("helm uninstall {REMOTE} --ignore-not-found --wait --timeout 10m")).await?;
    its_name_and_host_are_free(run, pool).await
}

pub async fn its_name_and_host_are_free(run: &TestRun, pool: &Pool) -> Result<()> {
    run.until_deleted(CAPI_CLUSTER, REMOTE).await?;
    run.until_deleted(CLUSTER, REMOTE).await?;
    answer("the PVCs and the worker's objects are gone", || async {
        let left = ask(run, &["get", "pvc,machines,remotemachines,k0sworkerconfigs", "-o=name"]).await?;
        ensure!(left.is_empty(), "there are {left}");
        Ok(())
    })
    .await?;
    ensure_clean(&pool.hosts[0]).await?;
    ask(run, &["delete", "secret", SSH_KEY, "--ignore-not-found"]).await.map(drop)
}
