//! `preflight` on a real API server, from 1.10 to the way back.

use std::process::Command;

use anyhow::{Context as _, Result};
use api::kinds::Kind;
use serde_json::{Value, json};
use takeover_fixtures::GoCluster;
use testbed::ControlPlaneOnly;
use testbed::control_plane::{apply, with_one_version};

const USER: &str = "preflight";

/// The exit code, and `name:code` of each block.
fn run(server: &ControlPlaneOnly, args: &[&str]) -> Result<(i32, String)> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kubectl-k0smotron"));
    command.args(["preflight", "-o", "json"]).args(args).env("KUBECONFIG", server.dir().join(USER));
    let output = command.output()?;
    eprintln!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    let (report, mut blocks) =
        (serde_json::from_slice::<Value>(&output.stdout).unwrap_or_default(), Vec::new());
    for entry in report["entries"].as_array().into_iter().flatten() {
        let all = entry["findings"].as_array().into_iter().flatten().filter(|it| it["severity"] == "Block");
        blocks.extend(all.map(|it| format!("{}:{}", entry["name"], it["code"]).replace('"', "")));
    }
    Ok((output.status.code().context("killed")?, blocks.join(" ")))
}

fn writes(server: &ControlPlaneOnly) -> Result<Vec<String>> {
    let all = server.audit()?.into_iter().filter(|it| it.user.starts_with(USER) && it.is_write());
    Ok(all.map(|it| format!("{} {}", it.user, it.name)).collect())
}

fn object(api_version: &str, kind: &str, name: &str, mut rest: Value) -> Value {
    (rest["apiVersion"], rest["kind"], rest["metadata"]["name"]) =
        (api_version.into(), kind.into(), name.into());
    rest
}

fn crd(kind: &str) -> Result<Value> {
    Ok(json!(api::crd::crd(Kind::named(kind).context("no such kind")?)?))
}

/// Go 1.10 serves only v1beta1. Go 2.1 adds v1beta2, for templates without a conversion.
async fn templates_in_v1beta1(server: &ControlPlaneOnly) -> Result<()> {
    let (client, mut both) = (server.client().await?, crd("K0sWorkerConfigTemplate")?);
    let former =
        [&both, &crd("K0sWorkerConfig")?].map(|it| with_one_version(it, |it| it["name"] == "v1beta1"));
    server.apply_crds(&former).await?;
    let (group, kind) = ("bootstrap.cluster.x-k8s.io/v1beta1", "K0sWorkerConfigTemplate");
    let config = object(
        group,
        "K0sWorkerConfig",
        "old",
        json!({"spec": {"customUserDataRef": {"secretRef": {"name": "../a", "key": "k"}}}}),
    );
    let template = json!({"spec": {"template": {"spec": {"preStartCommands": ["true"]}}}});
    apply(&client, &[config, object(group, kind, "t", template)]).await?;
    assert_eq!(run(server, &[])?, (1, "old:InvalidSpec".into()));
    server.kubectl(&["delete", "k0sworkerconfig", "old"])?;

    both["spec"]["conversion"] = json!({"strategy": "None"});
    let crds = testbed::cluster_api::crds_of(&["clusters", "clusterclasses"])?;
    server.apply_crds(&[vec![both], crds].concat()).await?;
    let reference = json!({"templateRef": {"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": kind, "name": "t"}});
    let class = json!({"spec": {"controlPlane": reference, "infrastructure": reference}});
    let cluster = json!({"spec": {"topology": {"classRef": {"name": "c"}, "version": "v1.36.3"}}});
    apply(
        &client,
        &[("ClusterClass", class), ("Cluster", cluster)]
            .map(|(kind, it)| object("cluster.x-k8s.io/v1beta2", kind, "c", it)),
    )
    .await?;
    assert_eq!(run(server, &[])?, (1, "t:TemplateRollsClusters".into()));
    let rewritten = json!({"spec": {"template": {"spec": {"preK0sCommands": ["true"]}}}});
    let file = server.dir().join("template.json");
    std::fs::write(&file, object("bootstrap.cluster.x-k8s.io/v1beta2", kind, "t", rewritten).to_string())?;
    server.kubectl(&["replace", "-f", &file.to_string_lossy()])?;
    assert_eq!(run(server, &[])?, (0, String::new()));
    Ok(())
}

#[tokio::test]
async fn t30_it_writes_only_with_apply_and_only_when_nothing_blocks() -> Result<()> {
    let server = &ControlPlaneOnly::start().await?;
    let client = &server.client().await?;
    server.access(USER, &["system:masters"])?.write(&server.dir().join(USER))?;
    assert_eq!(run(server, &[])?.0, 2, "without CRDs");
    templates_in_v1beta1(server).await?;

    server.apply_our_crds(&["clusters"]).await?;
    // They push the Secrets that matter to a later page.
    let labelled = json!({"metadata": {"labels": {"k0smotron.io/key-in-use": ""}}});
    let mut secrets: Vec<_> =
        (0..200).map(|it| object("v1", "Secret", &format!("a{it}"), labelled.clone())).collect();
    secrets.push(object("v1", "Secret", "key", labelled));
    secrets[200]["metadata"]["finalizers"] = json!(["k0smotron.io/key-in-use"]);
    let hosting = |text: String| object("v1", "Secret", "hosting", json!({"stringData": {"value": text}}));
    let with_command = json!({
        "clusters": [{"name": "c", "cluster": {"server": server.url()}}], "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "users": [{"name": "u", "user": {"exec": {"command": "touch", "args": [server.dir().join("ran")]}}}],
    });
    secrets.push(hosting(with_command.to_string()));
    apply(client, &secrets).await?;
    let remote = json!({"remoteHostCluster": {"kubeconfigRef": {"name": "hosting", "namespace": "default"}}});
    GoCluster::new("default", "far", remote).send(client).await?;
    GoCluster::new("default", "near", json!({})).labels(json!({"app": "shop"})).send(client).await?;
    assert_eq!(run(server, &[])?, (1, "far:HostingKubeconfig near:RolloutUnderWay".into()));
    assert!(!server.dir().join("ran").exists());
    assert_eq!(run(server, &["-n", "other"])?.0, 1, "a namespace must hide no block");

    apply(client, &[hosting(server.access("preflight-hosting", &["system:masters"])?.kubeconfig())]).await?;
    let settled =
        json!({"status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1}}).to_string();
    server.kubectl(&[
        "patch",
        "sts",
        "kmc-far",
        "kmc-far-etcd",
        "kmc-near",
        "kmc-near-etcd",
        "--subresource=status",
        "-p",
        &settled,
    ])?;
    assert_eq!(run(server, &[])?, (0, String::new()));

    let converted = json!({
        "metadata": {"annotations": {"k0smotron.io/template-layout": "1"}},
        "spec": {
            "updateStrategy": {"type": "OnDelete", "rollingUpdate": null},
            "template": {"spec": {"volumes": [{"name": "k0s-config", "emptyDir": {}}]}},
        },
    });
    server.kubectl(&["patch", "sts", "kmc-far", "-p", &converted.to_string()])?;
    server.kubectl(&["annotate", "kmc", "far", "k0smotron.io/hosted-as=uid"])?;
    let held = json!({"holderIdentity": "pod_0a", "leaseDurationSeconds": 3600, "renewTime": format!("{:.6}", reconcile::clock::now())});
    apply(client, &[object("coordination.k8s.io/v1", "Lease", "a.k0smotron.io", json!({"spec": held}))])
        .await?;
    assert_eq!(run(server, &["--to=go"])?.0, 0);
    assert_eq!(run(server, &["--to=go", "--apply"])?, (1, "a.k0smotron.io:ManagerRunning".into()));
    assert_eq!(writes(server)?, [""; 0]);

    server.kubectl(&["delete", "lease", "a.k0smotron.io"])?;
    for _ in 0..2 {
        assert_eq!(run(server, &["--to=go", "--apply"])?.0, 0);
    }
    assert_eq!(writes(server)?, ["preflight far", "preflight-hosting kmc-far", "preflight key"]);

    server.access(USER, &[])?.write(&server.dir().join(USER))?;
    assert_eq!(run(server, &[])?.0, 2, "without permissions");
    Ok(())
}
