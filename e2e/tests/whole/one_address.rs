//! Clusters that share the address of a Traefik (H-39, H-40). It belongs to the long run, because Traefik takes minutes
//! to build.
//!
//! Scenario `one-address`.

pub mod from_base;

use anyhow::{Result, ensure};
use e2e::demo::Demo;
use e2e::images;
use kube::ResourceExt;
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::control_plane::apply;
use testbed::traefik::{self, CLASS, DOMAIN, PASS_THROUGH, PORT};

use crate::support::{
    CLUSTER, Fleet, HOSTED_CONTROL_PLANE, POD, TestRun, answer, eventually, hosted, hosted_ready, kubectl,
    pods, workload_client,
};
use crate::template;

pub const NAME: &str = "one-address";
/// A cluster of Cluster API with a worker.
const TEAM: &str = "team";
/// A standalone cluster without workers.
const BARE: &str = "bare";
const HOSTS: [&str; 4] = ["team-api", "team-agents", "bare-api", "bare-agents"];
/// A request with the CA and the token that every pod gets.
const ASK_THE_API: &str = "cd /var/run/secrets/kubernetes.io/serviceaccount && curl -sSf -m 5 --cacert ca.crt \
                           -H \"Authorization: Bearer $(cat token)\" https://kubernetes.default.svc/api";

pub async fn is_shared_by_clusters(run: &TestRun) -> Result<()> {
    let _traefik = traefik::start(&run.client, &run.kubeconfig(), NODE_IP, &run.folder(NAME)?).await?;
    run.apply(&traefik::host_names(&HOSTS, NODE_IP)).await?;
    run.apply(&[traefik::gateway("open", "All"), traefik::gateway("closed", "Same")]).await?;
    let (fleet, demo) = (Fleet::start(run).await?, Demo { name: TEAM.into(), namespace: "default".into() });
    let with_a_worker = async {
        terminated_tls_is_named_until_it_is_repaired(run, &fleet, &demo).await?;
        a_worker_joins_and_its_pods_reach_the_api(run, &demo).await?;
        an_editor_of_default_neither_reads_the_key_nor_removes_the_proxy(run, &demo).await?;
        a_host_name_of_another_cluster_is_refused(run).await?;
        the_cluster_moves_to_a_gateway_without_a_restart(run, &demo).await
    };
    let without_workers = async {
        workers_get_their_configuration_although_there_is_none(run).await?;
        the_proxy_is_removed_with_the_gateway(run).await
    };
    tokio::try_join!(Box::pin(with_a_worker), Box::pin(without_workers))?;
    run.delete(CLUSTER, BARE).await?;
    demo.delete(&run.bed.cluster)?;
    fleet.stop().await
}

/// The fields that `ingress` and `gateway` have in common, and these.
fn routing(cluster: &str, mut fields: Value) -> Value {
    fields["apiHost"] = json!(format!("{cluster}-api{DOMAIN}"));
    fields["konnectivityHost"] = json!(format!("{cluster}-agents{DOMAIN}"));
    fields["port"] = json!(PORT);
    fields
}

fn gateway(cluster: &str, name: &str) -> Value {
    routing(cluster, json!({"parentRefs": [{"name": name, "namespace": "gateway"}]}))
}

/// What any site provides for its hosts: DNS and images.
async fn prepare_host(fleet: &Fleet, index: usize) -> Result<()> {
    let host = fleet.machine(index)?;
    let resolvers = host.read_file("/etc/resolv.conf").await?;
    host.write_file("/etc/resolv.conf", &format!("nameserver {NODE_IP}\n{resolvers}")).await?;
    for image in [images::haproxy()?, images::curl()?] {
        host.import_image(&image).await?;
    }
    Ok(())
}

async fn terminated_tls_is_named_until_it_is_repaired(
    run: &TestRun,
    fleet: &Fleet,
    demo: &Demo,
) -> Result<()> {
    prepare_host(fleet, 0).await?;
    demo.apply(&run.bed, &fleet.machines[0], &fleet.key, |object| {
        if object["kind"] == "K0smotronControlPlane" {
            object["spec"]["service"] = json!({"type": "ClusterIP"});
            object["spec"]["ingress"] = routing(TEAM, json!({"className": CLASS}));
        }
    })?;
    answer("the hosted cluster exists", || run.get(CLUSTER, TEAM)).await?;
    let message = run
        .until_condition(CLUSTER, TEAM, "Available", "TLSNotPassedThrough", &["TRAEFIK DEFAULT CERT"])
        .await?;
    run.log(&message);
    let repair = json!({"spec": {"ingress": {"annotations": {PASS_THROUGH: "true"}}}});
    run.patch(HOSTED_CONTROL_PLANE, TEAM, repair).await?;
    run.until_condition(CLUSTER, TEAM, "ControlPlaneExposed", "IngressHost", &["reachable at"])
        .await
        .map(drop)
}

async fn a_worker_joins_and_its_pods_reach_the_api(run: &TestRun, demo: &Demo) -> Result<()> {
    // The agents of konnectivity ask the DNS of their own cluster.
    let client = answer("a client", || workload_client(run, TEAM)).await?;
    let names = traefik::host_names(&HOSTS, NODE_IP);
    answer("the host names are known", || apply(&client, &names)).await?;
    let path = demo.ready(&run.bed.cluster, &run.progress).await?;
    template::pods_logs_exec_and_services_work_through_the_hosted_control_plane(run, demo).await?;
    template::the_pods_of_k0s_are_ready_and_names_resolve(run, demo).await?;
    start_pod(run).await?;
    a_pod_reaches_the_api(run, demo).await?;
    let endpoint =
        ["get", "configmap", "-n", "kube-system", "control-plane-endpoint", "-o", "jsonpath={.data}"];
    let endpoint: Value = serde_json::from_str(&kubectl(&path, &endpoint).await?)?;
    let expected = json!({"apiServerHost": format!("team-api{DOMAIN}"), "apiServerPort": PORT.to_string()});
    ensure!(endpoint == expected, "ConfigMap control-plane-endpoint has {endpoint}");
    Ok(())
}

async fn start_pod(run: &TestRun) -> Result<()> {
    let client = workload_client(run, TEAM).await?;
    let container = json!({"name": "curl", "image": images::CURL, "command": ["sleep", "3600"]});
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "curl", "namespace": "default"},
        "spec": {"containers": [container], "terminationGracePeriodSeconds": 1},
    });
    apply(&client, &[pod]).await
}

async fn an_editor_of_default_neither_reads_the_key_nor_removes_the_proxy(
    run: &TestRun,
    demo: &Demo,
) -> Result<()> {
    let path = demo.kubeconfig(&run.bed.cluster)?;
    kubectl(&path, &["create", "rolebinding", "editor", "--clusterrole=edit", "--user=editor"]).await?;
    let secrets = kubectl(&path, &["get", "secrets", "-o=name", "--as=editor"]).await?;
    ensure!(secrets.is_empty(), "it reads {secrets}");
    for user in [&["--as=editor"][..], &[]] {
        let refused = kubectl(&path, &[&["delete", "all", "--all", "--timeout=1m"], user].concat()).await;
        run.log(&format!("kubectl delete all --all: {refused:#?}"));
    }
    tokio::time::sleep(std::time::Duration::from_mins(1)).await;
    start_pod(run).await?;
    a_pod_reaches_the_api(run, demo).await
}

async fn a_pod_reaches_the_api(run: &TestRun, demo: &Demo) -> Result<()> {
    let path = demo.kubeconfig(&run.bed.cluster)?;
    let exec = ["exec", "curl", "--", "sh", "-c", ASK_THE_API];
    let versions = answer("a pod reaches the API", || kubectl(&path, &exec)).await?;
    ensure!(versions.contains("APIVersions"), "{versions}");
    run.log("a pod reaches https://kubernetes.default.svc");
    Ok(())
}

async fn a_host_name_of_another_cluster_is_refused(run: &TestRun) -> Result<()> {
    run.apply(&[hosted("late", &json!({"version": run.version(), "gateway": gateway(TEAM, "open")}))])
        .await?;
    run.until_condition(CLUSTER, "late", "Reconciled", "HostTaken", &["Cluster default/team"]).await?;
    run.delete(CLUSTER, "late").await
}

async fn the_cluster_moves_to_a_gateway_without_a_restart(run: &TestRun, demo: &Demo) -> Result<()> {
    let uids = async || anyhow::Ok(pods(run, TEAM).await?.iter().map(ResourceExt::uid).collect::<Vec<_>>());
    let (before, path) = (uids().await?, demo.kubeconfig(&run.bed.cluster)?);
    let to = |gateway: Value| {
        run.patch(HOSTED_CONTROL_PLANE, TEAM, json!({"spec": {"ingress": null, "gateway": gateway}}))
    };
    to(gateway(TEAM, "closed")).await?;
    run.log(
        &run.until_condition(CLUSTER, TEAM, "Reconciled", "WaitingForRoute", &["NotAllowedByListeners"])
            .await?,
    );
    a_pod_reaches_the_api(run, demo).await?;

    let mut open = gateway(TEAM, "open");
    open["proxy"] = json!({"resources": {"requests": {"memory": "40Mi"}}});
    to(open).await?;
    run.until_condition(CLUSTER, TEAM, "ControlPlaneExposed", "GatewayHost", &["reachable at"]).await?;
    ten_minutes_pass(run, TEAM).await?;
    eventually("the Ingress is deleted", || async {
        Ok(kubectl(&run.kubeconfig(), &["get", "ingresses", "-o", "name"]).await?.is_empty())
    })
    .await?;
    // A renewed certificate takes the same way.
    let memory = "jsonpath={.items[*].spec.containers[0].resources.requests.memory}";
    eventually("the proxy on the worker is replaced", || async {
        Ok(kubectl(&path, &["get", "pods", "-n", "kube-system", "-l", "app=k0smotron-haproxy", "-o", memory])
            .await?
            == "40Mi")
    })
    .await?;
    a_pod_reaches_the_api(run, demo).await?;
    ensure!(uids().await? == before, "a pod of the control plane has restarted");
    run.log("the cluster has moved from an Ingress to a Gateway, and its proxy was replaced");
    Ok(())
}

/// Former routes would stay for so long.
async fn ten_minutes_pass(run: &TestRun, name: &str) -> Result<()> {
    let is_unused = |observed: &Value| observed["status"]["routing"]["formerUnusedSince"].is_string();
    run.until(CLUSTER, name, "its former routes are unused", is_unused).await?;
    let patch = json!({"status": {"routing": {"formerUnusedSince": "2000-01-01T00:00:00Z"}}}).to_string();
    kubectl(&run.kubeconfig(), &["patch", "kmc", name, "--subresource=status", "--type=merge", "-p", &patch])
        .await?;
    // A change of the status alone triggers no reconcile.
    run.annotate(CLUSTER, name, "k0smotron.io/changed", "now").await
}

fn bare(run: &TestRun, arguments: &[&str]) -> impl Future<Output = Result<String>> {
    let demo = Demo { name: BARE.into(), namespace: "default".into() };
    async move { kubectl(&demo.kubeconfig(&run.bed.cluster)?, arguments).await }
}

/// k0s writes it only if it has seen an address in the Endpoints `kubernetes` since its start.
async fn workers_get_their_configuration_although_there_is_none(run: &TestRun) -> Result<()> {
    let spec = json!({
        "version": run.version(), "gateway": gateway(BARE, "open"), "storage": {"etcd": {"autoDeletePVCs": true}},
        "controlPlaneFlags": ["--disable-components=metrics-server"],
    });
    run.apply(&[hosted(BARE, &spec)]).await?;
    hosted_ready(run, BARE, 1, 1).await?;
    let has_profile = async |name: &str| {
        let selector = format!("k0s.k0sproject.io/worker-profile={name}");
        let list = ["get", "configmaps", "-n", "kube-system", "-l", &selector, "-o", "name"];
        eventually(&format!("profile {name} is published"), || async {
            Ok(!bare(run, &list).await?.is_empty())
        })
        .await
    };
    has_profile("default").await?;
    // The controller manager has seen the selector of the Service by then.
    let slices = [
        "get",
        "endpointslices",
        "-l",
        "endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io",
    ];
    eventually("the Service has a slice", || async { Ok(bare(run, &slices).await?.contains("kubernetes-")) })
        .await?;
    run.start_deletion(POD, "kmc-bare-0").await?;
    hosted_ready(run, BARE, 1, 1).await?;
    let profiles = json!([{"name": "later", "values": {"failCgroupV1": false}}]);
    run.patch(CLUSTER, BARE, json!({"spec": {"k0sConfig": {"spec": {"workerProfiles": profiles}}}})).await?;
    has_profile("later").await?;
    run.log("a restarted cluster without workers publishes their configuration");
    Ok(())
}

async fn the_proxy_is_removed_with_the_gateway(run: &TestRun) -> Result<()> {
    let node_ports = json!({"type": "NodePort", "portAllocation": "Auto"});
    run.patch(CLUSTER, BARE, json!({"spec": {"gateway": null, "service": node_ports}})).await?;
    ten_minutes_pass(run, BARE).await?;
    run.until(CLUSTER, BARE, "it has no routes", |observed| observed["status"]["routing"].is_null()).await?;
    hosted_ready(run, BARE, 1, 1).await?;
    let of_service = "jsonpath={.items[*].endpoints[*].addresses[*]}";
    let addresses =
        ["get", "endpointslices", "-l", "kubernetes.io/service-name=kubernetes", "-o", of_service];
    let agents = ["get", "daemonset", "-n", "kube-system", "konnectivity-agent", "-o", "jsonpath={..args}"];
    answer("the workload cluster has its usual way to the API", || async {
        let left =
            bare(run, &["get", "daemonsets,secrets,validatingadmissionpolicies", "-A", "-o", "name"]).await?;
        ensure!(
            !left.contains("k0smotron-haproxy") && !left.contains("k0smotron-kubernetes"),
            "these are left: {left}"
        );
        let addresses = bare(run, &addresses).await?;
        ensure!(addresses == NODE_IP, "the Service kubernetes leads to {addresses:?}");
        let agents = bare(run, &agents).await?;
        ensure!(agents.contains(&format!("host={NODE_IP}")), "the agents have {agents}");
        Ok(())
    })
    .await?;
    run.log("without its gateway the cluster is reached by node ports, and the proxy is gone");
    Ok(())
}
