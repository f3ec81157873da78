//! Sidecars for metrics (H-71) and NetworkPolicies (H-61). It belongs to the long run, because it needs kube-router.
//!
//! Scenario `observed`.

use anyhow::{Context as _, Result, ensure};
use e2e::demo::Demo;
use e2e::images;
use serde_json::{Value, json};
use testbed::image::BUSYBOX;
use testbed::network_policies::Firewall;

use crate::support::{Fleet, HOSTED_CONTROL_PLANE, POD, TestRun, answer, eventually, hosted_ready, kubectl};
use crate::template;

pub const NAME: &str = "observed";

const FIRST_POD: &str = "kmc-observed-0";

pub async fn metrics_are_found_and_strangers_are_kept_out(run: &TestRun) -> Result<()> {
    let _firewall = Firewall::start(&run.bed.cluster, &run.folder(NAME)?)?;
    for image in images::sidecars()? {
        run.bed.cluster.import(&image)?;
    }
    let (fleet, demo) = (Fleet::start(run).await?, Demo { name: NAME.into(), namespace: "default".into() });
    demo.apply(&run.bed, &fleet.machines[0], &fleet.key, |object| {
        if object["kind"] == "K0smotronControlPlane" {
            object["spec"]["monitoring"] = json!({"enabled": true});
            object["spec"]["networkPolicy"] = json!({"enabled": true});
        }
    })?;
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "neighbours"}})])
        .await?;
    demo.ready(&run.bed.cluster, &run.progress).await?;
    run.apply(&[neighbour("stranger", BUSYBOX, "sleep 3600", "sh")]).await?;
    strangers_are_kept_out(run).await?;
    // The manager, the members and the worker still get through.
    run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": {"storage": {"etcd": {"replicas": 3}}}})).await?;
    hosted_ready(run, NAME, 1, 3).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, &demo).await?;
    metrics_are_found(run).await?;
    crashing_sidecars_leave_the_pod_ready(run).await?;
    demo.delete(&run.bed.cluster)?;
    kubectl(&run.kubeconfig(), &["delete", "namespace", "neighbours"]).await?;
    fleet.stop().await
}

/// A pod in another namespace, whose script gets this argument as `$0`.
fn neighbour(name: &str, image: &str, script: &str, argument: &str) -> Value {
    let container = json!({"name": name, "image": image, "command": ["sh", "-c", script, argument]});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "neighbours"},
        "spec": {"automountServiceAccountToken": false, "containers": [container], "terminationGracePeriodSeconds": 1}})
}

/// A Prometheus that reads the pod as its annotations say. Debian builds it without the discovery for Kubernetes.
async fn start_prometheus(run: &TestRun) -> Result<()> {
    let pod = run.get(POD, FIRST_POD).await?;
    let annotation = |name: &str| pod["metadata"]["annotations"][format!("prometheus.io/{name}")].as_str();
    ensure!(annotation("scrape") == Some("true"), "the pod does not ask to be read");
    let (address, port) = pod["status"]["podIP"].as_str().zip(annotation("port")).context("no target")?;
    let config = json!({"scrape_configs": [{
        "job_name": "pods", "scrape_interval": "5s", "honor_labels": true, "metrics_path": annotation("path"),
        "static_configs": [{"targets": [format!("{address}:{port}")]}],
    }]});
    let script = r#"echo "$0" > /tmp/config; exec prometheus --config.file=/tmp/config"#;
    run.apply(&[neighbour("prometheus", images::PROMETHEUS, script, &config.to_string())]).await
}

async fn exec(run: &TestRun, pod: &str, script: &str) -> Result<String> {
    kubectl(&run.kubeconfig(), &["exec", "-n", "neighbours", pod, "--", "sh", "-c", script]).await
}

async fn stranger_reaches(run: &TestRun, pod: &str, port: &Value) -> Result<bool> {
    let pod = run.get(POD, pod).await?;
    let address = pod["status"]["podIP"].as_str().context("the pod has no address")?;
    let script = format!("if timeout 3 nc {address} {port} -e true; then echo yes; fi");
    Ok(exec(run, "stranger", &script).await?.contains("yes"))
}

async fn strangers_are_kept_out(run: &TestRun) -> Result<()> {
    let api = &run.get(POD, FIRST_POD).await?["spec"]["containers"][0]["ports"][0]["containerPort"];
    eventually("a stranger reaches the API", || stranger_reaches(run, FIRST_POD, api)).await?;
    for port in [2379, 2380] {
        ensure!(
            !stranger_reaches(run, "kmc-observed-etcd-0", &json!(port)).await?,
            "a stranger reaches etcd at {port}"
        );
    }
    // The hosts, and the node whose address their connections have behind a node port.
    let peers = ["10.213.0.0/16", "10.210.0.1/32"].map(|cidr| json!({"ipBlock": {"cidr": cidr}}));
    run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": {"networkPolicy": {"apiFrom": peers}}})).await?;
    eventually("a stranger is refused", || async { Ok(!stranger_reaches(run, FIRST_POD, api).await?) })
        .await?;
    run.log("a stranger reaches neither etcd nor, with apiFrom, the API");
    Ok(())
}

/// The number of targets of a component from which the Prometheus of the management cluster has this metric.
async fn targets(run: &TestRun, component: &str, metric: &str) -> Result<usize> {
    let query = format!(
        r#"count(count by(instance)({metric}{{k0smotron_cluster="{NAME}",component="{component}"}}))"#
    );
    let script = format!("wget -qO- --post-data 'query={query}' http://127.0.0.1:9090/api/v1/query");
    let answer: Value = serde_json::from_str(&exec(run, "prometheus", &script).await?)?;
    Ok(answer["data"]["result"][0]["value"][1].as_str().unwrap_or("0").parse()?)
}

async fn metrics_are_found(run: &TestRun) -> Result<()> {
    start_prometheus(run).await?;
    for (component, metric, number) in [
        ("kube-apiserver", "apiserver_request_total", 1),
        ("kube-scheduler", "scheduler_pending_pods", 1),
        ("kube-controller-manager", "workqueue_adds_total", 1),
        ("etcd", "etcd_server_has_leader", 3),
    ] {
        eventually(metric, || async { Ok(targets(run, component, metric).await? == number) }).await?;
    }
    run.log(
        "Prometheus has the metrics of API server, scheduler, controller manager and three members of etcd",
    );
    Ok(())
}

async fn crashing_sidecars_leave_the_pod_ready(run: &TestRun) -> Result<()> {
    let (before, kubeconfig) = (run.get(POD, FIRST_POD).await?, run.kubeconfig());
    for (container, program) in [("monitoring-agent", "prometheus"), ("monitoring-proxy", "nginx")] {
        kubectl(&kubeconfig, &["exec", FIRST_POD, "-c", container, "--", "killall", "-9", program]).await?;
    }
    let read = [
        "exec",
        FIRST_POD,
        "-c",
        "monitoring-proxy",
        "--",
        "wget",
        "-qO/dev/null",
        "http://127.0.0.1:8090/metrics",
    ];
    answer("the metrics are served again", || kubectl(&kubeconfig, &read)).await?;
    let after = run.get(POD, FIRST_POD).await?;
    for part in ["conditions", "containerStatuses"] {
        ensure!(
            after["status"][part] == before["status"][part],
            "{part} have changed: {:#}",
            after["status"]
        );
    }
    run.log("both sidecars have crashed and are back, and the pod has stayed Ready");
    Ok(())
}
