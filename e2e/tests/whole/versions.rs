//! v1beta1 with real pods: objects that were stored in it, manifests that are written in it, and clients that use it while
//! the managers are replaced.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use api::kinds::{Kind, Version};
use e2e::bed::NAMESPACE;
use e2e::demo::Demo;
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams};
use kube::core::GroupVersionKind;
use serde_json::value::to_raw_value;
use serde_json::{Value, json};
use testbed::Cluster;
use testbed::control_plane::{apply, apply_crds, with_one_version};

use crate::support::{Fleet, TestRun, answer, differences, eventually, kubectl, settle, written};

/// The namespace of objects that belong to no cluster.
const FORMER: &str = "former";
/// A kind of each provider that its controllers watch.
const WATCHED: [&str; 3] = ["K0sWorkerConfig", "JoinTokenRequest", "PooledRemoteMachine"];
/// The target is 30 s.
const LONGEST_OUTAGE: f64 = 90.0;

fn kind(name: &str) -> &'static Kind {
    Kind::named(name).unwrap()
}

fn object(name: &str, number: usize, spec: &Value) -> Value {
    let metadata = json!({"name": format!("former-{number}"), "namespace": FORMER});
    json!({"apiVersion": kind(name).api_version(Version::V1Beta1), "kind": name, "metadata": metadata, "spec": spec})
}

fn namespace() -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": FORMER}})
}

/// Rewrites an object of a template as its author would have written it for v1beta1.
pub fn in_v1beta1(object: &mut Value) {
    let is_ours = |kind: &&Kind| object["apiVersion"] == kind.api_version(Version::V1Beta2);
    let Some(kind) = object["kind"].as_str().and_then(Kind::named).filter(is_ours) else { return };
    if kind.kind == "K0sControlPlane" {
        let machines = &mut object["spec"]["machineTemplate"];
        let (template, limits) = (&machines["spec"]["infrastructureRef"], &machines["spec"]["deletion"]);
        let api_version = "infrastructure.cluster.x-k8s.io/v1beta1";
        *machines = json!({
            "infrastructureRef": {"apiVersion": api_version, "kind": template["kind"], "name": template["name"]},
            "nodeVolumeDetachTimeout": format!("{}s", limits["nodeVolumeDetachTimeoutSeconds"]),
        });
    }
    let mut text = String::new();
    api::conversion::convert(&to_raw_value(object).unwrap(), &kind.api_version(Version::V1Beta1), &mut text)
        .unwrap();
    *object = serde_json::from_str(&text).unwrap();
}

/// No manager can list these before its own webhook answers.
pub async fn store_objects_as_v1beta1(cluster: &Cluster) -> Result<()> {
    let client = cluster.client().await?;
    for name in WATCHED {
        let crd = serde_json::to_value(api::crd::crd(kind(name))?)?;
        apply_crds(&client, &[with_one_version(&crd, |version| version["name"] == "v1beta1")]).await?;
    }
    let specs = [
        json!({"preStartCommands": ["true"]}),
        json!({"clusterRef": {"name": "gone", "namespace": FORMER}}),
        json!({"pool": "unused", "machine": {"address": "192.0.2.1", "sshKeyRef": {"name": "none"}}}),
    ];
    let objects = (0..100).map(|number| object(WATCHED[number % 3], number, &specs[number % 3]));
    apply(&client, &[namespace()].into_iter().chain(objects).collect::<Vec<_>>()).await
}

pub async fn stored_objects_are_migrated(run: &TestRun) -> Result<()> {
    let (kubeconfig, crds) = (run.kubeconfig(), WATCHED.map(|name| kind(name).crd_name()));
    for crd in &crds {
        let get = ["get", "crd", crd, "-o", "jsonpath={.status.storedVersions}"];
        eventually(crd, || async { Ok(kubectl(&kubeconfig, &get).await? == r#"["v1beta2"]"#) }).await?;
    }
    kubectl(&kubeconfig, &["delete", &crds.join(","), "-n", FORMER, "--all", "--wait=false"]).await?;
    run.log("objects that were stored as v1beta1 are migrated");
    Ok(())
}

/// The first cluster was made from manifests in v1beta1.
pub async fn manifests_in_v1beta2_restart_no_pod(run: &TestRun, fleet: &Fleet, demo: &Demo) -> Result<()> {
    let (kubeconfig, label) = (run.kubeconfig(), format!("cluster.x-k8s.io/cluster-name={}", demo.name));
    let each =
        r#"jsonpath={range .items[*]}{.metadata.name} {.metadata.uid} {.metadata.generation}{"\n"}{end}"#;
    let get = ["get", "kmc,statefulset,pod,machine", "-l", &label, "-o", each];
    let before = kubectl(&kubeconfig, &get).await?;
    ensure!(before.contains(&format!("kmc-{}-0 ", demo.name)), "no pod is among {before}");
    demo.apply(&run.bed, &fleet.machines[0], &fleet.key, |_| {})?;
    let control_plane =
        ("controlplane.cluster.x-k8s.io", "v1beta2", "K0smotronControlPlane", "k0smotroncontrolplanes");
    let is_observed = |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"];
    run.until(control_plane, &demo.name, "its spec is observed", is_observed).await?;
    let after = kubectl(&kubeconfig, &get).await?;
    ensure!(after == before, "{before}has become\n{after}");
    run.log("the manifests have changed from v1beta1 to v1beta2, and nothing else has");
    Ok(())
}

/// Reads and writes a template of each provider in v1beta1.
pub struct Client(Vec<Api<DynamicObject>>);

impl Client {
    pub async fn new(run: &TestRun) -> Result<Self> {
        let names = ["K0sWorkerConfigTemplate", "K0smotronControlPlaneTemplate", "RemoteClusterTemplate"];
        run.apply(&[namespace()]).await?;
        run.apply(&names.map(|name| object(name, 0, &json!({"template": {"spec": {}}})))).await?;
        let api = |name| {
            let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(kind(name).group, "v1beta1", name));
            Api::namespaced_with(run.client.clone(), FORMER, &resource)
        };
        Ok(Self(names.map(api).into()))
    }

    async fn read_and_write(&self) -> Result<()> {
        for api in &self.0 {
            let version = api.get("former-0").await?.metadata.resource_version;
            let patch = Patch::Merge(json!({"metadata": {"labels": {"read": version}}}));
            api.patch("former-0", &PatchParams::default(), &patch).await?;
        }
        Ok(())
    }

    pub async fn never_fails_during(&self, change: impl Future<Output = Result<()>>) -> Result<()> {
        let requests = async {
            loop {
                self.read_and_write().await.context("a request in v1beta1 has failed")?;
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::select! {
            result = change => result,
            failure = requests => failure,
        }
    }
}

pub async fn clusterctl_upgrades_the_providers_and_changes_no_cluster(run: &TestRun) -> Result<()> {
    let client = Client::new(run).await?;
    settle(run, &[]).await?;
    let (before, began) = (written(run).await?, Instant::now());
    let state = run.bed.cluster.state().to_owned();
    tokio::task::spawn_blocking(move || e2e::bed::upgrade(&Cluster::attach(&state)?)).await??;
    answer("v1beta1 is served again", || client.read_and_write()).await?;
    let now = reconcile::clock::now();
    let get = ["get", "pods", "-n", NAMESPACE, "-o", "jsonpath={.items[*].metadata.creationTimestamp}"];
    let created = kubectl(&run.kubeconfig(), &get).await?;
    let age = now.duration_since(created.split(' ').min().context("no pod")?.parse()?).as_secs_f64();
    ensure!(age < began.elapsed().as_secs_f64().min(LONGEST_OUTAGE), "the oldest pod is {age:.0} s old");
    testbed::cluster_api::available(&run.bed.cluster, NAMESPACE).await?;
    settle(run, &[]).await?;
    let changed = differences(&before, &written(run).await?);
    ensure!(changed.is_empty(), "the upgrade has changed objects: {changed:#?}");
    run.log(&format!(
        "after clusterctl upgrade, v1beta1 was served {age:.0} s after the first new pod (target: 30 s)"
    ));
    Ok(())
}
