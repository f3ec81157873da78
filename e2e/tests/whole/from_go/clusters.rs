//! The hosted clusters that Go creates, and the workers of the one behind an ingress.

use anyhow::{Context, Result, ensure};
use e2e::demo::Demo;
use e2e::host_images::rename_substitutes;
use e2e::images;
use kube::config::Kubeconfig;
use serde_json::{Value, json};
use testbed::cluster::network::{NODE_IP, POD_SUBNET};
use testbed::control_plane::apply;
use testbed::machine::{Machine, fleet};
use testbed::postgres::Postgres;
use testbed::process::Process;
use testbed::traefik;

use super::{STATEFUL_SET, ask};
use crate::recovery::store::apply_secret;
use crate::support::{
    CAPI_CLUSTER, CLUSTER, Fleet, HOSTED_CONTROL_PLANE, Kind, MACHINE, POD, TestRun, WITHOUT_NODES, answer,
    kubectl, name, workload_client, workload_config,
};

const SHOP: &str = "shop";
const HOST_NAMES: [&str; 2] = ["shop-api", "shop-agents"];
/// A ConfigMap that each cluster gets while Go manages it.
pub const WRITTEN_UNDER_GO: &str = "written-under-go";

pub async fn servers(run: &TestRun) -> Result<(Process, Postgres, Fleet)> {
    let dir = run.bed.cluster.dir();
    let postgres = Postgres::start(&dir, NODE_IP, 15_433, &[POD_SUBNET]).await?;
    apply_secret(run, "postgres", json!({"K0SMOTRON_KINE_DATASOURCE_URL": postgres.data_source("kine")}))
        .await?;
    let traefik = traefik::start(&run.client, &run.kubeconfig(), NODE_IP, &dir).await?;
    run.apply(&traefik::host_names(&HOST_NAMES, NODE_IP)).await?;
    Ok((traefik, postgres, Fleet::start(run).await?))
}

pub fn demo(run: &TestRun, cluster: &str) -> Demo {
    Demo { name: cluster.into(), namespace: run.namespace.clone() }
}

pub async fn create(run: &TestRun, cluster: &str) -> Result<()> {
    let mut objects = testbed::yaml::read(&testbed::manual::file("e2e/tests/whole/from_go/clusters.yaml"))?;
    objects.retain(|it| name(it) == cluster);
    let first = objects.first_mut().context("clusters.yaml has no such cluster")?;
    let is_v1beta1 = first["apiVersion"].as_str().unwrap().ends_with("/v1beta1");
    let spec = &mut first["spec"];
    spec["version"] = json!(run.version());
    spec[if is_v1beta1 { "controllerPlaneFlags" } else { "controlPlaneFlags" }] = json!([WITHOUT_NODES]);
    if cluster == SHOP {
        e2e::demo::for_workers(spec, &run.bed.k0s)?;
    }
    if first["kind"] == HOSTED_CONTROL_PLANE.2 {
        let infrastructure = first["apiVersion"].as_str().unwrap().replace("controlplane", "infrastructure");
        let spec = json!({
            "controlPlaneRef": {"apiGroup": HOSTED_CONTROL_PLANE.0, "kind": HOSTED_CONTROL_PLANE.2, "name": cluster},
            "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteCluster", "name": cluster},
        });
        objects.extend([
            json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": cluster}, "spec": spec}),
            json!({"apiVersion": infrastructure, "kind": "RemoteCluster", "metadata": {"name": cluster}, "spec": {}}),
        ]);
    }
    answer("Go admits the cluster", || async { demo(run, cluster).apply_objects(&run.bed, &objects) })
        .await?;
    until_pods_are_ready(run, cluster).await?;
    write(run, cluster, WRITTEN_UNDER_GO).await
}

/// A client that outlives pods. For a ClusterIP Service, Go's kubeconfig has the address of a pod.
pub async fn lasting_client(run: &TestRun, cluster: &str) -> Result<kube::Client> {
    let mut file = Kubeconfig::read_from(demo(run, cluster).kubeconfig(&run.bed.cluster)?)?;
    if cluster == "sql" {
        file.clusters[0].cluster.as_mut().context("no cluster")?.server =
            Some("https://kmc-sql.default.svc:30443".into());
    }
    Ok(workload_config(run, file).await?.try_into()?)
}

/// Creates a ConfigMap in a hosted cluster.
pub async fn write(run: &TestRun, cluster: &str, name: &str) -> Result<()> {
    let map = [
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "default"}}),
    ];
    answer("the cluster accepts a write", || async {
        apply(&lasting_client(run, cluster).await?, &map).await
    })
    .await
}

/// The pods or StatefulSets of a cluster.
pub async fn parts(run: &TestRun, kind: Kind, cluster: &str) -> Result<Vec<Value>> {
    let mut all = run.list(kind, &format!("cluster={cluster},!job-name")).await?;
    all.retain(|it| name(it).starts_with("kmc-"));
    Ok(all)
}

/// Waits until all pods have their StatefulSet's template and are Ready, whichever manager runs.
pub async fn until_pods_are_ready(run: &TestRun, cluster: &str) -> Result<()> {
    answer(&format!("the pods of {cluster} are Ready"), || async {
        let sets = parts(run, STATEFUL_SET, cluster).await?;
        ensure!(sets.iter().any(|it| name(it) == format!("kmc-{cluster}")), "it has no StatefulSet");
        for set in &sets {
            let status = &set["status"];
            let is_complete = ["replicas", "readyReplicas", "updatedReplicas"]
                .iter()
                .all(|it| status[it] == set["spec"]["replicas"]);
            ensure!(
                is_complete && status["observedGeneration"] == set["metadata"]["generation"],
                "{} has {status}",
                name(set)
            );
        }
        for pod in parts(run, POD, cluster).await? {
            ensure!(
                e2e::demo::condition(&pod, "Ready") && pod["metadata"]["deletionTimestamp"].is_null(),
                "{} is not Ready",
                name(&pod)
            );
        }
        Ok(())
    })
    .await
}

pub async fn a_worker_joins_behind_the_ingress(run: &TestRun, index: usize) -> Result<()> {
    let (state, demo) = (run.bed.cluster.state(), demo(run, SHOP));
    let member = fleet::list(state)?.into_iter().nth(index).context("there is no such host")?;
    let host = Machine::attach(&member.network, &member.name)?;
    host.write_file("/etc/resolv.conf", &format!("nameserver {NODE_IP}\n")).await?;
    if index == 0 {
        // Go provisions this host. Over SSH it would give the directory mode 0644, which locks out its own proxy.
        host.exec("install -d -m 755 /etc/haproxy/certs").await?;
    }
    rename_substitutes(&run.next_version()?, async |command| host.exec(command).await).await?;
    for image in [images::haproxy()?, images::curl()?] {
        host.import_image(&image).await?;
    }
    apply(&workload_client(run, SHOP).await?, &traefik::host_names(&HOST_NAMES, NODE_IP)).await?;
    let variables = [("REMOTE_MACHINE_ADDRESS", member.address.to_string())];
    let mut objects =
        demo.generate(&run.bed, "cluster-template-hcp.yaml", &fleet::ssh_key(state), &variables)?;
    objects.retain(|it| name(it) != SHOP);
    let worker = format!("shop-worker-{index}");
    let objects: Vec<Value> =
        serde_json::from_str(&json!(objects).to_string().replace("shop-worker-0", &worker))?;
    demo.apply_objects(&run.bed, &objects)?;
    run.until_true(MACHINE, &worker, "NodeReady").await?;
    pods_reach_the_api(run).await
}

pub async fn our_proxies_replace_those_of_go(run: &TestRun) -> Result<()> {
    let path = demo(run, SHOP).kubeconfig(&run.bed.cluster)?;
    answer("no proxy reads a certificate from its host", || async {
        let volumes = kubectl(
            &path,
            &["get", "pods", "-l=app=k0smotron-haproxy", "-o=jsonpath={.items[*].spec.volumes}"],
        )
        .await?;
        ensure!(!volumes.contains("hostPath"), "{volumes}");
        Ok(())
    })
    .await?;
    pods_reach_the_api(run).await
}

/// On each worker, through its proxy, with the CA and the token that every pod gets.
async fn pods_reach_the_api(run: &TestRun) -> Result<()> {
    const REQUEST: &str = "cd /var/run/secrets/kubernetes.io/serviceaccount && curl -sSf -m 10 --cacert ca.crt \
                           -H \"Authorization: Bearer $(cat token)\" https://kubernetes.default.svc/api";
    let (path, machines) = (demo(run, SHOP).kubeconfig(&run.bed.cluster)?, run.list(MACHINE, "").await?);
    ensure!(!machines.is_empty(), "there is no worker");
    for machine in &machines {
        let container = json!({"name": "curl", "image": images::CURL, "command": ["sleep", "86400"]});
        let pod = json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name(machine), "namespace": "default"},
            "spec": {"containers": [container], "nodeName": machine["status"]["nodeRef"]["name"], "terminationGracePeriodSeconds": 1},
        });
        apply(&workload_client(run, SHOP).await?, &[pod]).await?;
        let exec = ["exec", name(machine), "--", "sh", "-c", REQUEST];
        let versions = answer("a pod reaches the API", || kubectl(&path, &exec)).await?;
        ensure!(versions.contains("APIVersions"), "{versions}");
        run.log(&format!("a pod on {} reaches the API", name(machine)));
    }
    Ok(())
}

pub async fn delete(run: &TestRun, cluster: &str) -> Result<()> {
    run.delete(CAPI_CLUSTER, cluster).await?;
    run.delete(CLUSTER, cluster).await?;
    answer("its objects are deleted", || async {
        let all = ask(run, &["get", "statefulsets,pods,services,configmaps,ingresses", "-o", "name"]).await?;
        ensure!(!all.contains(&format!("/kmc-{cluster}")), "these are left:\n{all}");
        Ok(())
    })
    .await
}
