//! A cluster with a worker hibernates, restarts in its window with a second pod, and is scaled by an autoscaler (H-26,
//! H-29, H-69, H-70). It belongs to the long run, because autoscalers take minutes.
//!
//! Scenario `availability`.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use e2e::demo::Demo;
use e2e::{images, machines};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{EvictParams, PostParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};
use testbed::metrics_server::MetricsServer;

use crate::support::{
    CLUSTER, Fleet, HOSTED_CONTROL_PLANE, TestRun, answer, eventually, hosted_ready, kubectl, pods,
};
use crate::template;

pub const NAME: &str = "availability";

/// Three times the target, because the machine may be busy.
const LONGEST_WAKING: Duration = Duration::from_mins(1);

pub async fn clusters_hibernate_surge_and_scale(run: &TestRun) -> Result<()> {
    let (fleet, demo) = (Fleet::start(run).await?, Demo { name: NAME.into(), namespace: "default".into() });
    demo.apply(&run.bed, &fleet.machines[0], &fleet.key, |object| {
        if object["kind"] == "K0smotronControlPlane" {
            object["spec"]["storage"] = json!({"etcd": {"replicas": 3, "autoDeletePVCs": true}});
        }
    })?;
    let kubeconfig = demo.ready(&run.bed.cluster, &run.progress).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &demo).await?;
    template::the_pods_of_k0s_are_ready_and_names_resolve(run, &demo).await?;
    let before = identity(&kubeconfig).await?;
    hibernates_and_wakes(run, &kubeconfig).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &demo).await?;
    restarts_in_its_window_without_a_failed_request(run, &kubeconfig).await?;
    follows_an_autoscaler(run).await?;
    let after = identity(&kubeconfig).await?;
    ensure!(after == before, "the worker or the components of k0s were replaced:\n{before}\n{after}");
    demo.delete(&run.bed.cluster)?;
    fleet.stop().await
}

/// The uids of the node, of kube-proxy and of CoreDNS.
async fn identity(kubeconfig: &Path) -> Result<String> {
    let uids = r#"jsonpath={range .items[*]}{.metadata.name}={.metadata.uid}{" "}{end}"#;
    let get = ["get", "nodes,daemonsets,deployments", "-n", "kube-system", "-o", uids];
    answer("the cluster answers", || kubectl(kubeconfig, &get)).await
}

async fn change(run: &TestRun, spec: Value) -> Result<()> {
    run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": spec})).await
}

/// The kubeconfig from before shows that address and CA are the same.
async fn hibernates_and_wakes(run: &TestRun, kubeconfig: &Path) -> Result<()> {
    change(run, json!({"hibernate": true})).await?;
    run.until_condition(HOSTED_CONTROL_PLANE, NAME, "Available", "Hibernated", &["to wake it"]).await?;
    ensure!(pods(run, NAME).await?.is_empty(), "a hibernated cluster has pods");
    change(run, json!({"hibernate": false})).await?;
    let began = Instant::now();
    answer("the API answers", || kubectl(kubeconfig, &["get", "nodes", "--request-timeout=1s"])).await?;
    run.log(&format!("the API answers {:.1?} after the end of the hibernation", began.elapsed()));
    ensure!(began.elapsed() < LONGEST_WAKING, "waking has taken too long");
    hosted_ready(run, NAME, 1, 3).await
}

/// A client that repeats no request.
async fn without_retries(kubeconfig: &Path) -> Result<Client> {
    let mut config = testbed::access::config_from_file(kubeconfig).await?;
    config.default_retry = false;
    Ok(Client::try_from(config)?)
}

async fn restarts_in_its_window_without_a_failed_request(run: &TestRun, kubeconfig: &Path) -> Result<()> {
    let mut spec =
        json!({"rollout": {"surge": true, "window": {"schedule": "0 0 29 2 *", "durationMinutes": 1}}});
    let next = machines::next_version(&run.bed.k0s)?;
    images::import_k0s(&run.bed.cluster, &next)?;
    spec["version"] = json!(next.version);
    let uid = async || Ok(pods(run, NAME).await?.first().context("no pod")?.uid());
    let before: Result<_> = uid().await;
    let before = before?;
    change(run, spec).await?;
    run.until_condition(CLUSTER, NAME, "ControlPlaneUpToDate", "OutsideWindow", &["-02-29T00:00:00Z"])
        .await?;
    tokio::time::sleep(Duration::from_secs(10)).await;
    ensure!(
        uid().await? == before && pods(run, NAME).await?.len() == 4,
        "a pod has started outside the window"
    );

    let connect =
        async || anyhow::Ok(Api::<ConfigMap>::namespaced(without_retries(kubeconfig).await?, "default"));
    let kept = connect().await?;
    let map = serde_json::from_value(json!({"metadata": {"generateName": "surge-"}}))?;
    let (params, mut written, mut closed) = (PostParams::default(), 0, 0);
    let writes = async {
        loop {
            connect()
                .await?
                .create(&params, &map)
                .await
                .context("a new connection failed during the surge")?;
            match kept.create(&params, &map).await {
                // Both API servers close idle connections when they stop, and HTTP/1.1 cannot announce that.
                Err(error) if closed < 2 && error.to_string().contains("SendRequest") => closed += 1,
                result => drop(result.context("an open connection failed during the surge")?),
            }
            written += 1;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let restart = async {
        change(run, json!({"rollout": {"window": {"schedule": "* * * * *"}}})).await?;
        run.until_true(CLUSTER, NAME, "ControlPlaneUpToDate").await?;
        hosted_ready(run, NAME, 1, 3).await
    };
    tokio::select! {
        failed = writes => failed,
        restarted = restart => restarted,
    }?;
    ensure!(uid().await? != before, "the pod has not restarted");
    run.log(&format!(
        "the only replica has restarted, and {written} writes on new connections succeeded; \
         {closed} met a closing connection"
    ));
    Ok(())
}

async fn follows_an_autoscaler(run: &TestRun) -> Result<()> {
    let _metrics = MetricsServer::start(&run.bed.cluster, &run.folder(NAME)?).await?;
    let (group, version, kind, _) = HOSTED_CONTROL_PLANE;
    let autoscaler = |memory: &str| {
        let target = json!({"name": "memory", "target": {"type": "AverageValue", "averageValue": memory}});
        [json!({
            "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": NAME, "namespace": "default"},
            "spec": {
                "scaleTargetRef": {"apiVersion": format!("{group}/{version}"), "kind": kind, "name": NAME},
                "minReplicas": 1, "maxReplicas": 3, "metrics": [{"type": "Resource", "resource": target}],
                "behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}},
            },
        })]
    };
    run.apply(&autoscaler("10Mi")).await?;
    hosted_ready(run, NAME, 3, 3).await?;
    run.log("an autoscaler has added two replicas");
    for set in [format!("kmc-{NAME}"), format!("kmc-{NAME}-etcd")] {
        the_second_eviction_is_refused(run, &set).await?;
        hosted_ready(run, NAME, 3, 3).await?;
    }
    run.apply(&autoscaler("100Gi")).await?;
    hosted_ready(run, NAME, 1, 3).await?;
    run.log("it has removed them again");
    kubectl(&run.kubeconfig(), &["delete", "horizontalpodautoscaler", NAME]).await.map(drop)
}

async fn the_second_eviction_is_refused(run: &TestRun, set: &str) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(without_retries(&run.kubeconfig()).await?, "default");
    let evict = async |ordinal: u8| pods.evict(&format!("{set}-{ordinal}"), &EvictParams::default()).await;
    eventually("the first pod is evicted", || async { Ok(evict(1).await.is_ok()) }).await?;
    let second = evict(2).await;
    ensure!(matches!(&second, Err(kube::Error::Api(status)) if status.code == 429), "{set}: {second:?}");
    run.log(&format!("of two evictions from {set}, the second is refused"));
    Ok(())
}
