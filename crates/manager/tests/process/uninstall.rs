//! `kubectl delete -f install.yaml`, with clusters and without (P-53).

use std::collections::BTreeSet;

use anyhow::Result;
use manager::bundle::{self, Bundle, IMAGE, NAMESPACE};
use serde_json::json;
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, Manager, account, eventually};

const BUNDLE: Bundle = Bundle::Everything;
const POLICIES: &str = "validatingadmissionpolicies,validatingadmissionpolicybindings";
const CLUSTERS: &str = "crd/clusters.k0smotron.io";
/// No controller watches this kind.
const TEMPLATES: &str = "crd/k0sworkerconfigtemplates.bootstrap.cluster.x-k8s.io";
const OWN_NAMESPACE: &str = "namespace/k0smotron";
const ORDER: &str = "uninstall in this order";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_p_53_clusters_outlast_an_uninstallation_and_one_in_order_leaves_nothing() -> Result<()> {
    story(ControlPlaneOptions::default()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "downloads a second kube-apiserver; run sudo hack/test long"]
async fn long_run_p_53_the_oldest_kubernetes_keeps_the_clusters_too() -> Result<()> {
    story(ControlPlaneOptions { oldest_apiserver: true, ..ControlPlaneOptions::default() }).await
}

async fn story(options: ControlPlaneOptions) -> Result<()> {
    let bed = &Bed::bare(ControlPlaneOptions { controller_manager: true, ..options }).await?;
    let file = bed.server.dir().join("install.yaml");
    std::fs::write(&file, bundle::yaml(BUNDLE, IMAGE)?)?;
    let uninstall = || kubectl(bed, &format!("delete --timeout=2m -f {}", file.display()));

    let manager = install(bed, "first", &["--namespace=shop,k0smotron"]).await?;
    bed.namespace("shop").await?;
    bed.create_hosted("shop", "far", json!({})).await?;
    until_refused(bed, CLUSTERS, true).await?;
    until_refused(bed, OWN_NAMESPACE, false).await?;
    until_refused(bed, TEMPLATES, false).await?;
    bed.create_hosted(NAMESPACE, "near", json!({})).await?;
    bed.apply(json!({
        "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": "K0sWorkerConfigTemplate",
        "metadata": {"name": "workers", "namespace": "shop"}, "spec": {"template": {"spec": {}}},
    }))
    .await?;
    for it in [OWN_NAMESPACE, TEMPLATES] {
        until_refused(bed, it, true).await?;
    }
    let guard =
        || kubectl(bed, &format!("get {POLICIES} k0smotron-in-use -o jsonpath={{..resourceVersion}}"));
    kubectl(bed, &format!("delete {POLICIES} k0smotron-in-use --wait=false"))?;
    eventually("the deleted policy is back", || async { Ok(guard().is_ok()) }).await?;
    // The API server loads policies once a second.
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    until_refused(bed, CLUSTERS, true).await?;
    eventually("both have pods", || async { Ok(kubectl(bed, "get pods -A -o name")?.lines().count() == 2) })
        .await?;
    let before = census(bed)?;
    assert_eq!(bed.forbidden(&account(BUNDLE))?, [""; 0]);

    // Its pod would end during the first run.
    let mut manager = Some(manager);
    for _ in 0..2 {
        let refusal = uninstall().unwrap_err().to_string();
        assert_eq!(refusal.matches(ORDER).count(), 3, "{refusal}");
        drop(manager.take());
        tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    }
    assert_eq!(census(bed)?, before);

    let position = bed.server.audit_position()?;
    let manager = install(bed, "second", &[]).await?;
    assert_eq!(census(bed)?, before);
    let mut writes = bed.server.audit_since(position)?;
    writes.retain(|it| it.user == account(BUNDLE) && it.is_write() && it.name == "k0smotron-in-use");
    assert!(writes.is_empty(), "{writes:?}");
    kubectl(bed, "delete clusters.k0smotron.io near -n k0smotron --timeout=2m")?;
    until_refused(bed, OWN_NAMESPACE, false).await?;
    until_refused(bed, CLUSTERS, true).await?;

    kubectl(bed, "delete k0smotron --all -A --timeout=2m")?;
    // The bed has left out the Deployment and its webhooks.
    kubectl(bed, &format!("delete --ignore-not-found --timeout=2m -f {}", file.display()))?;
    drop(manager);
    let left = kubectl(bed, &format!("get crds,namespaces,clusterroles,{POLICIES} -o name"))?;
    assert!(!left.contains("k0smotron") && !left.contains("x-k8s.io"), "{left}");
    Ok(())
}

async fn install(bed: &Bed, name: &str, args: &[&str]) -> Result<Manager> {
    bed.install(&bundle::objects(BUNDLE, IMAGE)?).await?;
    let manager = bed.manager(name, BUNDLE, args)?;
    manager.until_ready().await?;
    Ok(manager)
}

/// The name and uid of each object of the clusters, and whether it is being deleted.
fn census(bed: &Bed) -> Result<BTreeSet<String>> {
    let columns = ":kind,:metadata.name,:metadata.uid,:metadata.deletionTimestamp";
    let kinds = "clusters.k0smotron.io,k0sworkerconfigtemplates,statefulsets,pods,secrets,pvc,namespaces";
    let all = kubectl(bed, &format!("get {kinds} -A --no-headers -o custom-columns={columns}"))?;
    Ok(all.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect())
}

async fn until_refused(bed: &Bed, what: &str, is_refused: bool) -> Result<()> {
    eventually(&format!("{what} is refused: {is_refused}"), || async {
        Ok(match kubectl(bed, &format!("delete {what} --dry-run=server")) {
            Ok(_) => !is_refused,
            Err(error) => is_refused && error.to_string().contains(ORDER),
        })
    })
    .await
}

fn kubectl(bed: &Bed, args: &str) -> Result<String> {
    bed.server.kubectl(&args.split(' ').collect::<Vec<_>>())
}
