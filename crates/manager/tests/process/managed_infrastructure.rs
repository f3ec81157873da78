//! `cluster.x-k8s.io/managed-by: k0smotron` with the real CRDs of the AWS provider and the real manager of Cluster API.
//! No AWS controller runs, and a second API server stands in for the one in the pod.

use anyhow::{Context as _, Result};
use kube::api::{Patch, PatchParams};
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::certificates::{Ca, Pair};
use testbed::control_plane::ControlPlaneOptions;
use testbed::process::{Guard, Lifetime, Program};
use testbed::tools::{self, Files, Tool};
use testbed::{Port, yaml};

use crate::bed::{Bed, account, eventually};

const CLUSTER: &str = "clusters.cluster.x-k8s.io";
const CONTROL_PLANE: &str = "k0smotroncontrolplanes.controlplane.cluster.x-k8s.io";
const AWS_CLUSTER: &str = "awsclusters.infrastructure.cluster.x-k8s.io";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_k_25_a_managed_aws_cluster_is_provisioned_and_its_worker_gets_bootstrap_data() -> Result<()>
{
    let bed =
        Bed::bare(ControlPlaneOptions { controller_manager: true, ..ControlPlaneOptions::default() }).await?;
    bed.install(&[bundle::objects(Bundle::Everything, IMAGE)?, crds()?].concat()).await?;
    let workload = Bed::bare(ControlPlaneOptions::default()).await?;
    let webhooks = Port::reserve()?;
    let core = cluster_api(&bed, &webhooks)?;
    let port = create_cluster(&bed, &workload).await?;
    refuse(&bed, "awsclusters/status", "false", &["--subresource=status", r#"-p={"status":{"ready":true}}"#])
        .await?;
    let manager = bed.manager("aws", Bundle::Everything, &[])?;
    let result = Box::pin(story(&bed, port)).await;
    core.0.check()?;
    result.with_context(|| manager.log())?;
    assert_eq!(bed.forbidden(&account(Bundle::Everything))?, Vec::<String>::new());
    Ok(())
}

async fn story(bed: &Bed, port: u16) -> Result<()> {
    // While the status cannot be written, neither the control plane nor the Cluster looks fine.
    pod_becomes_ready(bed).await?;
    let message = until_reason(bed, CONTROL_PLANE, "Reconciled", "ApplyFailed").await?;
    assert!(message.contains("AWSCluster default/shop") && message.contains("not allowed here"), "{message}");
    let message = until_reason(bed, CLUSTER, "ControlPlaneAvailable", "InfrastructureNotProvisioned").await?;
    assert!(message.contains("status.ready"), "{message}");

    // The webhook of the AWS provider has this rule.
    let immutable = "object.spec.controlPlaneEndpoint == oldObject.spec.controlPlaneEndpoint";
    refuse(bed, "awsclusters", immutable, &[r#"-p={"spec":{"controlPlaneEndpoint":{"port":1}}}"#]).await?;
    // Ends the back-off.
    bed.server.kubectl(&["annotate", CONTROL_PLANE, "shop", "retry=now"])?;
    let cluster = until(bed, CLUSTER, |it| it["status"]["phase"] == "Provisioned").await?;
    assert_eq!(cluster["status"]["initialization"]["infrastructureProvisioned"], true);
    let aws = until(bed, AWS_CLUSTER, |it| it["status"]["ready"] == true).await?;
    assert_eq!(aws["spec"]["controlPlaneEndpoint"], json!({"host": "127.0.0.1", "port": port}));
    until_reason(bed, CONTROL_PLANE, "Available", "Available").await?;
    until_reason(bed, CONTROL_PLANE, "Reconciled", "Reconciled").await?;
    until(bed, "machines.cluster.x-k8s.io", |it| it["spec"]["bootstrap"]["dataSecretName"] == "shop").await?;
    let data = bed.server.kubectl(&["get", "secret", "shop", "--template={{.data.value | base64decode}}"])?;
    assert!(data.contains("#cloud-config") && data.contains("install worker"), "{data}");

    move_to(bed, "localhost").await?;
    let message = until_reason(bed, CONTROL_PLANE, "Reconciled", "EndpointRefused").await?;
    let change = format!("from 127.0.0.1:{port} to localhost:{port}");
    assert!(message.contains(&change) && message.contains("spec.externalAddress"), "{message}");
    until(bed, CLUSTER, |it| it["spec"]["controlPlaneEndpoint"]["host"] == "localhost").await?;
    move_to(bed, "127.0.0.1").await?;
    until_reason(bed, CONTROL_PLANE, "Reconciled", "Reconciled").await.map(drop)
}

/// The CRDs of Cluster API, and those of AWS with the contract labels that its release has.
fn crds() -> Result<Vec<Value>> {
    let mut all = yaml::read_dir(&tools::files(Files::ClusterApi)?.join("core/config/crd/bases"))?;
    let aws = tools::files(Files::AwsProvider)?.join("config/crd");
    let labels = yaml::read(&aws.join("kustomization.yaml"))?[0]["commonLabels"].clone();
    for plural in ["awsclusters", "awsmachines"] {
        let mut crd =
            yaml::read(&aws.join(format!("bases/infrastructure.cluster.x-k8s.io_{plural}.yaml")))?.remove(0);
        crd["metadata"]["labels"] = labels.clone();
        all.push(crd);
    }
    let stored = |crd| testbed::control_plane::with_one_version(crd, |version| version["storage"] == true);
    Ok(all.iter().map(stored).collect())
}

/// Nothing calls its webhooks, but it cannot run without serving them.
fn cluster_api(bed: &Bed, webhooks: &Port) -> Result<Guard> {
    let dir = bed.server.dir();
    Ca::new("webhooks")?.server("cluster-api", &["localhost"])?.write(dir, "tls")?;
    Program::new("cluster-api", &tools::path(Tool::ClusterApiManager)?, Lifetime::ThisProcess)
        .args([
            format!("--kubeconfig={}", bed.server.kubeconfig_file("testbed-admin")?.display()),
            format!("--webhook-port={}", webhooks.number()),
            format!("--webhook-cert-dir={}", dir.display()),
        ])
        .args(["--health-addr=0", "--diagnostics-address=0"])
        .start(dir)
        .map(Guard)
}

/// Returns the port of the API. With the CA and the address of `workload`, the generated kubeconfig leads there.
async fn create_cluster(bed: &Bed, workload: &Bed) -> Result<u16> {
    let served = json!({"name": "worker-config-default-1.36", "namespace": "kube-system"});
    workload.apply(json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": served})).await?;
    let port: u16 = workload.server.url().rsplit(':').next().context("no port")?.parse()?;
    let ca = Pair::read(&workload.server.dir().join("pki"), "ca")?;
    let labels = json!({"cluster.x-k8s.io/cluster-name": "shop"});
    bed.apply(json!({
        "apiVersion": "v1", "kind": "Secret", "type": "cluster.x-k8s.io/secret",
        "metadata": {"name": "shop-ca", "labels": labels}, "stringData": {"tls.crt": ca.certificate, "tls.key": ca.key},
    }))
    .await?;
    let object = |prefix: &str, kind: &str, spec: Value| {
        let version = format!("{prefix}cluster.x-k8s.io/v1beta2");
        let reference =
            json!({"apiGroup": format!("{prefix}cluster.x-k8s.io"), "kind": kind, "name": "shop"});
        (json!({"apiVersion": version, "kind": kind, "metadata": {"name": "shop"}, "spec": spec}), reference)
    };
    let mut aws = object("infrastructure.", "AWSCluster", json!({"region": "eu-west-1"}));
    aws.0["metadata"]["annotations"] = json!({"cluster.x-k8s.io/managed-by": "k0smotron"});
    let spec = json!({
        "version": "v1.36.3+k0s.2", "storage": {"type": "kine"},
        "externalAddress": "127.0.0.1", "service": {"type": "LoadBalancer", "apiPort": port},
    });
    let control_plane = object("controlplane.", "K0smotronControlPlane", spec);
    let cluster =
        object("", "Cluster", json!({"controlPlaneRef": control_plane.1, "infrastructureRef": aws.1}));
    let host = object("infrastructure.", "AWSMachine", json!({"instanceType": "t3.large"}));
    let config = object("bootstrap.", "K0sWorkerConfig", json!({}));
    let spec = json!({
        "clusterName": "shop", "version": "v1.36.3", "bootstrap": {"configRef": config.1}, "infrastructureRef": host.1,
    });
    for (one, _) in [aws, control_plane, cluster, host, config, object("", "Machine", spec)] {
        bed.apply(one).await?;
    }
    Ok(port)
}

/// Replaces the only admission policy, and waits until it refuses a patch with these arguments.
async fn refuse(bed: &Bed, resource: &str, unless: &str, patch: &[&str]) -> Result<()> {
    let rule =
        json!({"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": [resource]});
    let policy = json!({
        "matchConstraints": {"resourceRules": [rule]},
        "validations": [{"expression": unless, "message": "not allowed here"}],
    });
    let binding = json!({"policyName": "aws", "validationActions": ["Deny"]});
    for (kind, spec) in [("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding)]
    {
        let version = "admissionregistration.k8s.io/v1";
        bed.apply(json!({"apiVersion": version, "kind": kind, "metadata": {"name": "aws"}, "spec": spec}))
            .await?;
    }
    let args = [&["patch", AWS_CLUSTER, "shop", "--type=merge", "--dry-run=server"], patch].concat();
    eventually("the policy applies", || async {
        Ok(bed.server.kubectl(&args).is_err_and(|error| error.to_string().contains("not allowed here")))
    })
    .await
}

/// A new address is published only when the restarted pod is Ready (H-38).
async fn move_to(bed: &Bed, host: &str) -> Result<()> {
    let pods = bed.api("v1", "Pod", "pods", "default");
    let former = pods.get("kmc-shop-0").await?.metadata.uid;
    let patch = json!({"spec": {"externalAddress": host}}).to_string();
    bed.server.kubectl(&["patch", CONTROL_PLANE, "shop", "--type=merge", "-p", &patch])?;
    eventually("the pod has restarted", || async {
        Ok(pods.get_opt("kmc-shop-0").await?.is_some_and(|pod| pod.metadata.uid != former))
    })
    .await?;
    pod_becomes_ready(bed).await
}

async fn pod_becomes_ready(bed: &Bed) -> Result<()> {
    let pods = bed.api("v1", "Pod", "pods", "default");
    eventually("the pod exists", || async { Ok(pods.get_opt("kmc-shop-0").await?.is_some()) }).await?;
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let status = json!({"status": {"phase": "Running", "conditions": [ready]}});
    pods.patch_status("kmc-shop-0", &PatchParams::default(), &Patch::Merge(status)).await?;
    Ok(())
}

/// The object `shop` of a resource, once it is as desired.
async fn until(bed: &Bed, resource: &str, desired: impl Fn(&Value) -> bool) -> Result<Value> {
    let (plural, group) = resource.split_once('.').context("no group")?;
    let api = bed.api(&format!("{group}/v1beta2"), "", plural, "default");
    let observed = std::cell::RefCell::new(Value::Null);
    let found = eventually(resource, || async {
        observed.replace(api.get("shop").await?.data);
        Ok(desired(&observed.borrow()))
    });
    found.await.with_context(|| observed.borrow().to_string())?;
    Ok(observed.take())
}

/// The message of a condition, once it has this reason.
async fn until_reason(bed: &Bed, resource: &str, type_: &str, reason: &str) -> Result<String> {
    let message = |object: &Value| {
        let condition =
            cluster_api::contract::condition(object, type_).filter(|it| it["reason"] == reason)?;
        condition["message"].as_str().map(str::to_owned)
    };
    let found = until(bed, resource, |it| message(it).is_some()).await;
    message(&found.with_context(|| format!("{type_} is not {reason}"))?).context("no message")
}
