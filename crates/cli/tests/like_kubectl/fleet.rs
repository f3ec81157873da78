//! `list`, `sleep`, `wake` and the columns of `kubectl get` on a real API server. The test writes the statuses itself.

use anyhow::{Context as _, Result, ensure};
use api::kinds::Kind;
use futures::{StreamExt as _, TryStreamExt as _};
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams, PostParams};
use serde_json::{Value, from_value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::apply;
use tokio::process::Command;

const UP: &str = "Available True Available";
/// The state, which is also the name; the conditions as `type status reason message`; what `kubectl get` shows.
const STATES: [(&str, &[&str], &str); 5] = [
    (
        "Asleep",
        &["Available False Hibernated it sleeps", "ControlPlaneFunctional False Hibernated it sleeps"],
        "Hibernated",
    ),
    ("Healthy", &[UP, "BackupReady True BackedUp"], "Available BackedUp"),
    ("NotBackedUp", &[UP, "BackupReady False JobFailed the bucket is full"], "Available JobFailed"),
    (
        "Rejected",
        &[UP, "Reconciled False InvalidSpec a typo", "Stalled True InvalidSpec a typo"],
        "Available InvalidSpec a typo",
    ),
    (
        "Stuck",
        &[
            UP,
            "ControlPlaneUpToDate False RolloutStalled a pod crashes",
            "Stalled True RolloutStalled a pod crashes",
        ],
        "Available RolloutStalled",
    ),
];

/// The output and the notes. Users whose name begins with `team` have only the rights that are bound to them.
async fn plugin(
    server: &ControlPlaneOnly,
    user: &str,
    line: &str,
    succeeds: bool,
) -> Result<(String, String)> {
    let (groups, file) =
        (if user.starts_with("team") { &[][..] } else { &["system:masters"] }, server.dir().join(user));
    server.access(user, groups)?.write(&file)?;
    let mut command = Command::new(env!("CARGO_BIN_EXE_kubectl-k0smotron"));
    let output = command.args(line.split(' ')).env("KUBECONFIG", file).output().await?;
    let (out, notes) = (String::from_utf8(output.stdout)?, String::from_utf8(output.stderr)?);
    eprintln!("$ {line}\n{out:.2000}{notes}");
    ensure!(output.status.success() == succeeds, "{line}: {notes}");
    Ok((out, notes))
}

/// One field of each row.
async fn listed(server: &ControlPlaneOnly, user: &str, flags: &str, field: &str) -> Result<Vec<String>> {
    let all: Value =
        serde_json::from_str(&plugin(server, user, &format!("list {flags} -o json"), true).await?.0)?;
    let rows = all["clusters"].as_array().context("no clusters")?;
    Ok(rows.iter().map(|it| it[field].as_str().unwrap_or_default().to_owned()).collect())
}

fn kubectl(server: &ControlPlaneOnly, line: &str) -> Result<String> {
    server.kubectl(&line.split(' ').collect::<Vec<_>>())
}

fn crd(kind: &str) -> Result<Value> {
    Ok(json!(api::crd::crd(Kind::named(kind).context("no such kind")?)?))
}

fn hosted(client: &kube::Client, namespace: &str) -> Api<DynamicObject> {
    Api::namespaced_with(client.clone(), namespace, &ApiResource::erase::<api::HostedCluster>(&()))
}

async fn create(api: &Api<DynamicObject>, metadata: Value, spec: Value) -> Result<()> {
    let object =
        json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": spec});
    Ok(api.create(&PostParams::default(), &from_value(object)?).await.map(drop)?)
}

async fn create_more(api: &Api<DynamicObject>, count: usize) -> Result<()> {
    let one = |_| create(api, json!({"generateName": "more-"}), json!({}));
    futures::stream::iter(0..count).map(one).buffer_unordered(8).try_collect().await
}

/// Answers the present spec.
async fn report(api: &Api<DynamicObject>, name: &str, conditions: &[&str]) -> Result<()> {
    let generation = api.get(name).await?.metadata.generation;
    let conditions = conditions.iter().map(|text| {
        let words: Vec<_> = text.splitn(4, ' ').collect();
        json!({
            "type": words[0], "status": words[1], "reason": words[2], "message": words.get(3).unwrap_or(&""),
            "lastTransitionTime": "2026-01-01T00:00:00Z", "observedGeneration": generation,
        })
    });
    let status = json!({"observedGeneration": generation, "version": "v1.36.3+k0s.0", "conditions": conditions.collect::<Value>()});
    Ok(api
        .patch_status(name, &PatchParams::default(), &Patch::Merge(json!({"status": status})))
        .await
        .map(drop)?)
}

#[tokio::test]
async fn a_fleet_is_listed_with_a_fixed_number_of_requests_and_put_to_sleep() -> Result<()> {
    let server = &ControlPlaneOnly::start().await?;
    let client = &server.client().await?;
    for line in [
        "create namespace red",
        "create namespace blue",
        "create rolebinding team -n red --role team --user team",
    ] {
        kubectl(server, line)?;
    }
    server.apply_crds(&[crd("Cluster")?]).await?;
    kubectl(server, "create role team -n red --verb list --resource clusters.k0smotron.io")?;
    let (red, blue) = (&hosted(client, "red"), &hosted(client, "blue"));
    for (state, conditions, columns) in STATES {
        let name = &state.to_lowercase();
        create(
            red,
            json!({"name": name, "labels": {"state": state}}),
            json!({"hibernate": state == "Asleep"}),
        )
        .await?;
        report(red, name, conditions).await?;
        let row = kubectl(server, &format!("get clusters.k0smotron.io -n red {name} --no-headers"))?;
        ensure!(row.split_whitespace().collect::<Vec<_>>().join(" ").ends_with(columns), "{row}");
    }
    create_more(blue, 5).await?;

    // Neither Cluster API nor Snapshots are installed.
    let states = STATES.map(|it| it.0);
    assert_eq!(listed(server, "few", "-A", "state").await?[5..], states);
    assert_eq!(listed(server, "team", "-n red", "state").await?, states);
    assert_eq!(listed(server, "admin", "-A -l state=Stuck", "name").await?, ["stuck"]);
    let (table, notes) = plugin(server, "team", "list -n red", true).await?;
    assert!(
        table.contains("RolloutStalled: a pod crashes")
            && notes.contains("may not list snapshots.k0smotron.io;")
    );
    assert!(plugin(server, "team", "list -A", false).await?.1.contains("--namespace"));
    assert!(plugin(server, "admin", "list -l =", false).await?.1.contains("cannot list"));

    a_standalone_cluster_sleeps_and_wakes(server, red).await?;
    a_cluster_of_a_class_is_listed_once_and_sleeps_by_its_variable(server, client).await?;

    create_more(blue, 500).await?;
    assert_eq!(listed(server, "many", "-A", "name").await?.len(), 511);
    // Any later request gives the audit log time to catch up.
    kubectl(server, "get namespace red")?;
    let audit = server.audit()?;
    let count = |user: &str, is_further_page: bool| {
        audit.iter().filter(|it| it.user == user && it.uri.contains("continue=") == is_further_page).count()
    };
    assert_eq!([count("few", false), count("few", true)], [12, 0]);
    assert_eq!([count("many", false), count("many", true)], [12, 1]);
    Ok(())
}

async fn a_standalone_cluster_sleeps_and_wakes(
    server: &ControlPlaneOnly,
    red: &Api<DynamicObject>,
) -> Result<()> {
    let (_, notes) = plugin(server, "admin", "sleep -n red healthy --timeout 200ms", false).await?;
    assert!(notes.contains("is not asleep after"), "{notes}");
    assert_eq!(red.get("healthy").await?.data["spec"]["hibernate"], true);
    let answer = async {
        while red.get("asleep").await?.data["spec"]["hibernate"] == true {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
        report(red, "asleep", &[UP]).await
    };
    let ((_, notes), ()) =
        tokio::try_join!(plugin(server, "admin", "wake -n red asleep --timeout 1m", true), answer)?;
    assert!(notes.ends_with("Cluster asleep is awake.\n"), "{notes}");
    Ok(())
}

async fn a_cluster_of_a_class_is_listed_once_and_sleeps_by_its_variable(
    server: &ControlPlaneOnly,
    client: &kube::Client,
) -> Result<()> {
    let (group, kind) = ("controlplane.cluster.x-k8s.io", "K0smotronControlPlane");
    server
        .apply_crds(
            &[testbed::cluster_api::crds_of(&["clusters", "clusterclasses"])?, vec![crd(kind)?]].concat(),
        )
        .await?;
    let core = |kind: &str, metadata: Value, spec: Value| json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": kind, "metadata": metadata, "spec": spec});
    let class = |variable: &str| {
        let template = json!({"templateRef": {"apiVersion": format!("{group}/v1beta2"), "kind": "Template", "name": "t"}});
        let variable =
            json!({"name": variable, "required": false, "schema": {"openAPIV3Schema": {"type": "boolean"}}});
        let spec = json!({"controlPlane": template, "infrastructure": template, "variables": [variable]});
        core("ClusterClass", json!({"name": "small", "namespace": "blue"}), spec)
    };
    let spec = json!({
        "controlPlaneRef": {"apiGroup": group, "kind": kind, "name": "shop-cp"},
        "topology": {"classRef": {"name": "small", "namespace": "blue"}, "version": "v1.36.3"},
    });
    let cluster =
        core("Cluster", json!({"name": "shop", "namespace": "red", "labels": {"team": "red"}}), spec);
    let metadata =
        json!({"name": "shop-cp", "namespace": "red", "labels": {"topology.cluster.x-k8s.io/owned": ""}});
    let control_plane = json!({"apiVersion": format!("{group}/v1beta2"), "kind": kind, "metadata": metadata, "spec": {"version": "v1.36.3"}});
    apply(client, &[class("other"), cluster, control_plane]).await?;
    let owner =
        json!({"apiVersion": format!("{group}/v1beta2"), "kind": kind, "name": "shop-cp", "uid": "u"});
    create(&hosted(client, "red"), json!({"name": "shop", "ownerReferences": [owner]}), json!({})).await?;

    assert_eq!(listed(server, "admin", "-A -l team=red", "kind").await?, ["hosted"]);
    assert_eq!(listed(server, "admin", "-A -l team!=red", "name").await?.len(), 10);
    let (table, notes) = plugin(server, "team", "list -n red", true).await?;
    assert!(table.matches("\nshop ").count() == 1 && notes.contains("clusters.cluster.x-k8s.io"));

    let (_, notes) = plugin(server, "admin", "sleep -n red shop", false).await?;
    assert!(notes.contains("ClusterClass small has no variable hibernate"), "{notes}");
    apply(client, &[class("hibernate")]).await?;
    let variables = || -> Result<Value> {
        let cluster: Value =
            serde_json::from_str(&kubectl(server, "get clusters.cluster.x-k8s.io -n red shop -o json")?)?;
        Ok(cluster["spec"]["topology"]["variables"].clone())
    };
    let hibernate = |value: bool| json!({"name": "hibernate", "value": value});
    plugin(server, "admin", "sleep -n red kmc/shop --timeout 0", true).await?;
    assert_eq!(variables()?, json!([hibernate(true)]));
    let other = json!({"name": "other", "value": 1});
    let only_other = json!({"spec": {"topology": {"variables": [other]}}});
    kubectl(server, &format!("patch clusters.cluster.x-k8s.io -n red shop --type merge -p {only_other}"))?;
    for (verb, value) in [("sleep", true), ("wake", false)] {
        plugin(server, "admin", &format!("{verb} -n red shop --timeout 0"), true).await?;
        assert_eq!(variables()?, json!([other, hibernate(value)]));
    }

    // As the manual does before a move.
    kubectl(
        server,
        r#"patch k0smotroncontrolplane -n red shop-cp --type merge -p {"spec":{"hibernate":true}}"#,
    )?;
    plugin(server, "admin", "wake -n red shop --timeout 0", true).await?;
    assert_eq!(
        kubectl(server, "get k0smotroncontrolplane -n red shop-cp -o jsonpath={.spec.hibernate}")?,
        ""
    );
    Ok(())
}
