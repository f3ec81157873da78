//! k0smotron installs and works on the oldest supported Kubernetes.

use anyhow::{Context as _, Result};
use kube::api::PostParams;
use manager::bundle::{self, Bundle, IMAGE, NAMESPACE};
use serde_json::json;
use testbed::Port;
use testbed::control_plane::{ControlPlaneOptions, install_with_local_webhooks};
use testbed::tools::OLDEST_KUBERNETES;

use crate::bed::{Bed, account, eventually};
use crate::example_files::in_repository;

const TENANT: &str = "tenant";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "downloads a second kube-apiserver; run sudo hack/test long"]
async fn long_run_the_manifests_install_and_a_tenant_gets_the_objects_of_hosted_control_planes() -> Result<()>
{
    let bed =
        Bed::bare(ControlPlaneOptions { oldest_apiserver: true, ..ControlPlaneOptions::default() }).await?;
    assert_eq!(bed.admin.apiserver_version().await?.git_version, OLDEST_KUBERNETES);
    for file in
        ["standalone/install-standalone.yaml", "all/install.yaml", "hosting-roles.yaml", "tenant-policy.yaml"]
    {
        let path = in_repository("install").join(file).display().to_string();
        bed.server.kubectl(&["apply", "--server-side", "--warnings-as-errors", "-f", &path])?;
        // The two installations are alternatives: their Deployments have one name and different selectors.
        bed.server.kubectl(&["delete", "deployments", "--all", "--namespace", NAMESPACE])?;
    }
    // There is no kubelet, so the webhooks are redirected to a manager beside the API server.
    let port = Port::reserve()?;
    install_with_local_webhooks(&bed.admin, &bundle::objects(Bundle::Everything, IMAGE)?, port.number())
        .await?;
    let webhooks = format!("--webhook-port={}", port.number());
    let manager = bed.manager("all", Bundle::Everything, &["--leader-elect", &webhooks])?;
    manager.until_ready().await?;
    add_tenant(&bed).await?;

    bed.create_hosted(TENANT, "small", json!({})).await?;
    bed.apply(json!({
        "apiVersion": "k0smotron.io/v1beta1", "kind": "Cluster",
        "metadata": {"name": "converted", "namespace": TENANT}, "spec": {"service": {"type": "ClusterIP"}},
    }))
    .await?;
    for (version, kind, name) in [
        ("apps/v1", "StatefulSet", "kmc-small"),
        ("v1", "Service", "kmc-small"),
        ("v1", "Secret", "small-ca"),
        ("apps/v1", "StatefulSet", "kmc-converted-etcd"),
    ] {
        let api = bed.api(version, kind, &format!("{}s", kind.to_lowercase()), TENANT);
        let exists = || async { Ok(api.get_opt(name).await?.is_some()) };
        eventually(&format!("{kind} {name} exists"), exists).await.with_context(|| manager.log())?;
    }
    for name in ["small", "converted"] {
        let reconciled = || async {
            let condition = bed.condition(&bed.hosted(TENANT), name, "Reconciled").await?;
            Ok(condition.is_some_and(|(status, ..)| status == "True"))
        };
        eventually(&format!("{name} is reconciled"), reconciled).await.with_context(|| manager.log())?;
    }
    assert_eq!(bed.forbidden(&account(Bundle::Everything))?, Vec::<String>::new());
    Ok(())
}

/// Creates the namespace, and waits until the tenant policy is enforced there.
async fn add_tenant(bed: &Bed) -> Result<()> {
    let metadata = json!({"name": TENANT, "labels": {"k0smotron.io/tenant": "true"}});
    bed.apply(json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})).await?;
    let services = bed.api("v1", "Service", "services", TENANT);
    let refused = serde_json::from_value(json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "refused", "labels": {"app": "k0smotron"}},
        "spec": {"type": "ExternalName", "externalName": "localhost"},
    }))?;
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    eventually("the tenant policy is enforced", || async {
        let answer = services.create(&dry_run, &refused).await;
        Ok(answer.is_err_and(|error| error.to_string().contains("Services of tenants may not")))
    })
    .await
}
