//! An account with the role `view` finds no secret that was written into a spec (P-59).

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::support::{CLUSTER, PlugIn, TestRun, WITHOUT_NODES, answer, kubectl};

const SECRET: &str = "planted-secret";

fn objects(run: &TestRun) -> Vec<Value> {
    let url = format!("https://user:{SECRET}@127.0.0.1:9/");
    let helm = json!({
        "repositories": [{"name": "own", "url": url, "username": "user", "password": SECRET}],
        "charts": [{"name": "app", "chartname": "own/app", "version": "1", "namespace": "default", "values": format!("key: {SECRET}")}],
    });
    let k0s = json!({"apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig", "spec": {"extensions": {"helm": helm}}});
    let host = json!({
        "files": [{"path": "/etc/key", "content": SECRET}], "downloadURL": url, "args": [format!("--env=KEY={SECRET}")],
        "preK0sCommands": [format!("login {SECRET}")], "postK0sCommands": [format!("logout {SECRET}")],
    });
    let mut controller = host.clone();
    controller["k0s"] = k0s.clone();
    let hosted = json!({
        "version": run.version(), "k0sConfig": k0s, "controlPlaneFlags": [WITHOUT_NODES],
        "storage": {"type": "kine", "kine": {"dataSourceURL": format!("postgres://user:{SECRET}@127.0.0.1:9/db")}},
    });
    let infrastructure = json!({"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachineTemplate", "name": "planted"});
    let on_machines = json!({"k0sConfigSpec": controller, "machineTemplate": {"spec": {"infrastructureRef": infrastructure}}});
    let remote = json!({"address": "127.0.0.1", "sshKeyRef": {"name": "none"}, "cleanUpCommands": [format!("logout {SECRET}")]});
    let template = |spec: &Value| json!({"template": {"spec": spec}});
    let mut of_class = hosted.clone();
    of_class.as_object_mut().unwrap().remove("version");
    [
        ("k0smotron.io", "Cluster", hosted.clone()),
        ("controlplane.cluster.x-k8s.io", "K0smotronControlPlane", hosted),
        ("controlplane.cluster.x-k8s.io", "K0smotronControlPlaneTemplate", template(&of_class)),
        (
            "controlplane.cluster.x-k8s.io",
            "K0sControlPlaneTemplate",
            template(&json!({"k0sConfigSpec": controller})),
        ),
        ("controlplane.cluster.x-k8s.io", "K0sControlPlane", on_machines),
        ("bootstrap.cluster.x-k8s.io", "K0sControllerConfig", controller),
        ("bootstrap.cluster.x-k8s.io", "K0sWorkerConfigTemplate", template(&host)),
        ("bootstrap.cluster.x-k8s.io", "K0sWorkerConfig", host),
        (
            "infrastructure.cluster.x-k8s.io",
            "PooledRemoteMachine",
            json!({"pool": "none", "machine": remote}),
        ),
        ("infrastructure.cluster.x-k8s.io", "RemoteMachine", remote),
    ]
    .map(|(group, kind, spec)| {
        let metadata = json!({"name": "planted", "namespace": run.namespace});
        json!({"apiVersion": format!("{group}/v1beta2"), "kind": kind, "metadata": metadata, "spec": spec})
    })
    .into()
}

pub async fn finds_no_secret(run: &TestRun) -> Result<()> {
    let (_fault, kubeconfig) = (run.provokes("", crate::warnings::ANY), run.kubeconfig());
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": run.namespace}})])
        .await?;
    run.apply(&objects(run)).await?;
    let viewer = PlugIn::with_role(run, "view").await?;
    let account = format!("--as=system:serviceaccount:{}:only-view", run.namespace);
    // The control plane cannot reach its database, so its log has errors about that.
    let log = answer("k0s has logged an error", || async {
        let log = kubectl(&kubeconfig, &["logs", "kmc-planted-0", "--all-containers", &account]).await?;
        ensure!(log.contains("127.0.0.1:9"), "it has {log}");
        Ok(log)
    })
    .await?;
    let mut observed = vec![
        ("the log".to_owned(), log),
        ("describe".to_owned(), viewer.output(&["describe", "planted"]).await?),
    ];
    for kind in
        kubectl(&kubeconfig, &["api-resources", "--namespaced", "--verbs=list", "-o=name"]).await?.lines()
    {
        observed.extend(
            kubectl(&kubeconfig, &["get", kind, "-o=yaml", &account]).await.map(|it| (kind.to_owned(), it)),
        );
    }
    ensure!(
        observed.iter().any(|(kind, text)| kind == "configmaps" && text.contains("own/app")),
        "it sees no configuration"
    );
    let leaks: Vec<_> = observed
        .iter()
        .flat_map(|(what, text)| text.lines().filter(|it| it.contains(SECRET)).map(move |it| (what, it)))
        .collect();
    ensure!(leaks.is_empty(), "it reads {leaks:#?}");
    run.delete(CLUSTER, "planted").await?;
    kubectl(&kubeconfig, &["delete", "namespace", &run.namespace]).await.map(drop)
}
