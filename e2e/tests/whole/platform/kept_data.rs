//! A hosted cluster is deleted and comes back on its kept PVCs, with its CAs. No empty cluster gets them (H-9).
//!
//! Scenario `kept-data`. It needs real k0s. Steps: `down`, `foreground`, `empty`, `ci`.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use e2e::demo::WORKER_ARGS;
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::machine::Machine;

use super::tenant::{Tenant, current_kubeconfig};
use super::{SHOP, ask};
use crate::plug_in::nothing_is_left;
use crate::recovery::snapshots::steps;
use crate::recovery::{PVC, delete_namespace};
use crate::support::lived_in::furnish_pods;
use crate::support::{CLUSTER, PlugIn, SECRET, TestRun, answer, hosted, hosted_ready, kubectl};

const COPY: &str = "etcd-data-kmc-shop-etcd-cas";
const CLAIMS: [&str; 3] =
    ["etcd-data-kmc-shop-etcd-0", "etcd-data-kmc-shop-etcd-1", "etcd-data-kmc-shop-etcd-2"];

/// The worker joins with a token, because Cluster API resets the hosts of a deleted cluster.
pub async fn serves_its_worker_again(run: &TestRun) -> Result<()> {
    create(run, &json!({"replicas": CLAIMS.len()})).await?;
    let pool = Pool::start(&run.bed, &run.namespace, 1, JOIN_PORT).await?;
    pool.import_images(&run.bed.k0s).await?;
    hosted_ready(run, SHOP, 1, CLAIMS.len()).await?;
    let host = &pool.hosts[0];
    join(run, host).await?;
    let tenant = &Tenant::moves_in(run, host, host.name()).await?;
    let token = &tenant.ask(&["create", "token", "default", "--duration=3h"]).await?;
    let step = async |step: &str| match step {
        "down" => {
            let notes = down(run).await?;
            let is_true = notes.contains(&format!("CAs in Secret {COPY}"))
                && CLAIMS.iter().all(|claim| notes.contains(claim));
            ensure!(is_true, "down does not name all that is kept");
            comes_back(run, tenant, token, "down").await
        }
        "foreground" => {
            ask(run, &["delete", "kmc", SHOP, "--cascade=foreground", "--timeout=4m"]).await?;
            comes_back(run, tenant, token, "a deletion in the foreground").await
        }
        "empty" => an_empty_namesake_trusts_nobody(run, tenant, token).await,
        "ci" => a_ci_cluster_leaves_nothing(run).await,
        _ => bail!("there is no such step"),
    };
    steps(run, "down,foreground,empty,ci", step).await?;
    delete_namespace(run).await
}

async fn create(run: &TestRun, etcd: &Value) -> Result<()> {
    let mut spec = json!({
        "version": run.version(), "externalAddress": NODE_IP, "storage": {"etcd": etcd},
        "service": {"type": "NodePort", "apiPort": 30014, "konnectivityPort": 30015},
    });
    e2e::demo::for_workers(&mut spec, &run.bed.k0s)?;
    let furniture = furnish_pods(run, &mut spec);
    let mut cluster = hosted(SHOP, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    run.apply(&[furniture, cluster]).await
}

async fn join(run: &TestRun, host: &Machine) -> Result<()> {
    let token = PlugIn::of_administrator(run).output(&["token", SHOP, "--timeout=4m"]).await?;
    let install = format!(
        "umask 077 && cat > /etc/k0s.token && k0s install worker --token-file /etc/k0s.token {} && k0s start",
        WORKER_ARGS.join(" ")
    );
    let ended = host.exec_with_input(&install, &token).await?;
    ensure!(ended.code == 0, "k0s does not start: {}", ended.stderr);
    Ok(())
}

async fn down(run: &TestRun) -> Result<String> {
    let (_, notes) = PlugIn::of_administrator(run).ends_with(0, &["down", SHOP]).await?;
    run.log(notes.trim_end());
    Ok(notes)
}

async fn until_only_data_and_cas_are_left(run: &TestRun) -> Result<()> {
    answer("only the PVCs and the copy of the CAs are left", || async {
        let (kinds, labels) = ("statefulset,pod,service,configmap,pvc,secret", format!("cluster={SHOP}"));
        let left = ask(run, &["get", kinds, "-l", &labels, "-o=jsonpath={.items[*].metadata.name}"]).await?;
        ensure!(left.split(' ').eq(CLAIMS.into_iter().chain([COPY])), "there are {left}");
        Ok(())
    })
    .await
}

async fn comes_back(run: &TestRun, tenant: &Tenant<'_>, token: &str, after: &str) -> Result<()> {
    until_only_data_and_cas_are_left(run).await?;
    let _waiting = run.provokes(SHOP, &["VolumesOfFormerCluster"]);
    create(run, &json!({"replicas": CLAIMS.len()})).await?;
    let reuse = "k0smotron.io/reuse-volumes";
    run.until_condition(CLUSTER, SHOP, "Reconciled", "VolumesOfFormerCluster", &[reuse]).await?;
    run.annotate(CLUSTER, SHOP, reuse, "true").await?;
    hosted_ready(run, SHOP, 1, CLAIMS.len()).await?;
    tenant.finds_all_again(after).await?;
    let user = who_has(run, token).await?;
    ensure!(user.contains("system:serviceaccount:default:default"), "the old token is that of {user}");
    Ok(())
}

/// What the API server says about a service account token.
async fn who_has(run: &TestRun, token: &str) -> Result<String> {
    let (kubeconfig, review) = (current_kubeconfig(run).await?, tempfile::NamedTempFile::new()?);
    let body = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": token.trim()}});
    std::fs::write(&review, body.to_string())?;
    let create = ["create", "-f", &review.path().to_string_lossy(), "-o=jsonpath={.status}"];
    kubectl(kubeconfig.path(), &create).await
}

async fn an_empty_namesake_trusts_nobody(run: &TestRun, tenant: &Tenant<'_>, token: &str) -> Result<()> {
    down(run).await?;
    until_only_data_and_cas_are_left(run).await?;
    for claim in CLAIMS {
        ensure!(run.get(SECRET, COPY).await?.is_object(), "the CAs are gone before PVC {claim}");
        run.delete(PVC, claim).await?;
        let is_released = |copy: &Value| !copy["metadata"]["ownerReferences"].to_string().contains(claim);
        run.until(SECRET, COPY, "the garbage collector has seen the deletion", is_released).await?;
    }
    nothing_is_left(run, SHOP).await?;
    run.log("the CAs have gone with the last PVC");

    create(run, &json!({"autoDeletePVCs": true})).await?;
    hosted_ready(run, SHOP, 1, 1).await?;
    let new = current_kubeconfig(run).await?;
    answer("the new kubeconfig works", || kubectl(new.path(), &["get", "namespaces"])).await?;
    // First the client distrusts the server. Without that check, the server distrusts the client.
    for (flag, refusal) in [("false", "unknown authority"), ("true", "You must be logged in")] {
        let flag = format!("--insecure-skip-tls-verify={flag}");
        let answer = tenant.ask(&["get", "--raw=/api/v1/secrets", &flag]).await;
        let error = format!("{:#}", answer.err().context("the old kubeconfig opens the empty cluster")?);
        ensure!(error.contains(refusal), "the old kubeconfig fails for another reason: {error}");
    }
    let verdict = who_has(run, token).await?;
    ensure!(
        verdict.contains("invalid signature"),
        "the old token is not refused for its signature: {verdict}"
    );
    // A kubelet tries again at least every seven seconds.
    tokio::time::sleep(Duration::from_secs(20)).await;
    let nodes = kubectl(new.path(), &["get", "nodes,leases", "-n", "kube-node-lease", "-o=name"]).await?;
    ensure!(!nodes.contains("machine-"), "the old worker has joined the empty cluster: {nodes}");
    run.log("the empty cluster rejects the old kubeconfig, the old token and the old worker");

    ensure!(!down(run).await?.contains("kept"), "down claims that something is kept");
    nothing_is_left(run, SHOP).await
}

async fn a_ci_cluster_leaves_nothing(run: &TestRun) -> Result<()> {
    PlugIn::of_administrator(run).output(&["up", "job", "--", "kubectl", "get", "namespaces"]).await?;
    run.until_deleted(CLUSTER, "job").await?;
    nothing_is_left(run, "job").await
}
