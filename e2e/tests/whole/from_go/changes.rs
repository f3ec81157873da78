//! What users do with hosted clusters after a change of managers.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use e2e::writer::Writer;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use serde_json::{Value, json};

use super::STATEFUL_SET;
use super::clusters::{WRITTEN_UNDER_GO, lasting_client, parts, until_pods_are_ready, write};
use super::switch::PAUSE;
use crate::recovery::snapshots::shown;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::support::{CLUSTER, HOSTED_CONTROL_PLANE, Kind, POD, PlugIn, TestRun, answer, hosted_ready, name};

const LAYOUT: &str = "k0smotron.io/template-layout";
const AFTER_THE_BACKUP: &str = "after-the-backup";

pub async fn deleted_pods_return(run: &TestRun, cluster: &str) -> Result<()> {
    let change = async {
        for pod in parts(run, POD, cluster).await? {
            run.start_deletion(POD, name(&pod)).await?;
            let is_new = |it: &Value| !it.is_null() && it["metadata"]["uid"] != pod["metadata"]["uid"];
            run.until(POD, name(&pod), "it is replaced", is_new).await?;
            until_pods_are_ready(run, cluster).await?;
        }
        run.until_true(CLUSTER, cluster, "Available").await.map(drop)
    };
    replaces_once(run, cluster, |_| true, change).await?;
    is_kept(run, cluster).await
}

/// The cluster also shrinks, and Go keeps its three etcd members.
pub async fn go_rolls_out_a_change(run: &TestRun) -> Result<()> {
    let resources = json!({"requests": {"memory": "100Mi"}});
    let change = async {
        run.patch(CLUSTER, "trio", json!({"spec": {"replicas": 1, "resources": resources}})).await?;
        run.until(POD, "kmc-trio-0", "it has the request", |it| {
            it["spec"]["containers"][0]["resources"] == resources
        })
        .await
        .map(drop)
    };
    replaces_once(run, "trio", is_controller, change).await
}

pub async fn a_new_version_restarts_each_pod_once(run: &TestRun, cluster: &str) -> Result<()> {
    let next = run.next_version()?.version;
    let change = async {
        run.patch(declared_by(run, cluster).await?, cluster, json!({"spec": {"version": next}})).await?;
        let image = e2e::images::k0s_name(&next);
        run.until(POD, &format!("kmc-{cluster}-0"), "it has the new image", |it| {
            it["spec"]["containers"][0]["image"] == image
        })
        .await?;
        until_pods_are_ready(run, cluster).await?;
        run.until_true(CLUSTER, cluster, "Reconciled").await.map(drop)
    };
    replaces_once(run, cluster, is_controller, change).await
}

pub async fn a_restart_converts_etcd(run: &TestRun, cluster: &str) -> Result<()> {
    let change = async {
        let before = parts(run, POD, cluster).await?;
        run.annotate(
            CLUSTER,
            cluster,
            "k0smotron.io/restart-at",
            &format!("etcd/{}", reconcile::clock::now()),
        )
        .await?;
        for pod in before.iter().rev().filter(|it| !is_controller(name(it))) {
            run.until(POD, name(pod), "it is replaced", |it| it["metadata"]["uid"] != pod["metadata"]["uid"])
                .await?;
        }
        hosted_ready(run, cluster, 1, 3).await
    };
    replaces_once(run, cluster, |pod| !is_controller(pod), change).await
}

pub async fn etcd_grows(run: &TestRun, cluster: &str) -> Result<()> {
    let change = async {
        run.patch(
            declared_by(run, cluster).await?,
            cluster,
            json!({"spec": {"storage": {"etcd": {"replicas": 3}}}}),
        )
        .await?;
        run.until_true(POD, &format!("kmc-{cluster}-etcd-1"), "Ready").await?;
        hosted_ready(run, cluster, 1, 3).await
    };
    replaces_once(run, cluster, |pod| !is_controller(pod), change).await
}

/// Go lacks `spec.backup`, so this closes the way back.
pub async fn bucket(run: &TestRun) -> Result<Store> {
    let store = Store::start(run).await?;
    for cluster in ["trio", "lite"] {
        run.patch(CLUSTER, cluster, json!({"spec": {"backup": store.backup()}})).await?;
    }
    Ok(store)
}

pub async fn back_up(run: &TestRun, cluster: &str) -> Result<()> {
    let change = async { shown(run, &PlugIn::of_administrator(run), &["backup", cluster]).await.map(drop) };
    replaces_once(run, cluster, |_| false, change).await?;
    write(run, cluster, AFTER_THE_BACKUP).await?;
    is_kept(run, cluster).await
}

pub async fn restore(run: &TestRun, cluster: &str) -> Result<()> {
    let all = run.list(SNAPSHOT, "").await?;
    let stored = all.iter().filter(|it| name(it).starts_with(cluster) && it["spec"]["stored"].is_object());
    let first = stored
        .min_by_key(|it| it["metadata"]["creationTimestamp"].as_str())
        .context("there is no Snapshot")?;
    let client = lasting_client(run, cluster).await?;
    shown(run, &PlugIn::of_administrator(run), &["restore", cluster, "--from", name(first), "--yes"]).await?;
    ensure!(has(&client, WRITTEN_UNDER_GO).await?, "{cluster} has lost its data");
    ensure!(!has(&client, AFTER_THE_BACKUP).await?, "a later write has survived");
    until_pods_are_ready(run, cluster).await
}

/// Makes a change while a client writes. It must create these pods once, restart no other, and lose no data.
async fn replaces_once(
    run: &TestRun,
    cluster: &str,
    is_replaced: impl Fn(&str) -> bool,
    change: impl Future<Output = Result<()>>,
) -> Result<()> {
    let (client, known) = (lasting_client(run, cluster).await?, pods_in_events(run).await?);
    let (before, writer) = (parts(run, POD, cluster).await?, Writer::with_pause(client.clone(), PAUSE));
    let changed = async {
        write(run, cluster, "before-a-change").await?;
        Box::pin(change).await?;
        until_pods_are_ready(run, cluster).await?;
        ensure!(has(&client, WRITTEN_UNDER_GO).await?, "{cluster} has lost its data");
        Ok(())
    }
    .await;
    let (count, gap) = changed.and(writer.stop(client).await)?;
    let (observed, mut created) = (pods_in_events(run).await?, BTreeMap::new());
    run.log(&format!("{cluster} has all {count} acknowledged writes; the longest gap was {gap:.1} s"));
    for pod in parts(run, POD, cluster).await? {
        let times = observed.difference(&known).filter(|it| it.split('=').next() == Some(name(&pod))).count();
        ensure!(times == usize::from(is_replaced(name(&pod))), "{} was created {times} times", name(&pod));
        let restarts =
            |pod: &Value| pod["status"]["containerStatuses"][0]["restartCount"].as_u64().unwrap_or_default();
        let former =
            before.iter().find(|it| it["metadata"]["uid"] == pod["metadata"]["uid"]).map_or(0, restarts);
        // An added etcd member exits and starts again if its peers do not answer it yet.
        let is_added = before.iter().all(|it| name(it) != name(&pod));
        ensure!(is_added || restarts(&pod) == former, "the container of {} has restarted", name(&pod));
        created.insert(name(&pod).to_owned(), times);
    }
    run.log(&format!("new pods: {created:?}"));
    Ok(())
}

/// The name and UID of each pod that was scheduled lately, however briefly it lived.
async fn pods_in_events(run: &TestRun) -> Result<BTreeSet<String>> {
    let each = r#"-o=jsonpath={range .items[*]}{.involvedObject.name}={.involvedObject.uid}{"\n"}{end}"#;
    let found = super::ask(run, &["get", "events", "--field-selector=reason=Scheduled", each]).await?;
    Ok(found.lines().map(str::to_owned).collect())
}

fn is_controller(pod: &str) -> bool {
    !pod.contains("-etcd-")
}

async fn is_kept(run: &TestRun, cluster: &str) -> Result<()> {
    for set in parts(run, STATEFUL_SET, cluster).await? {
        ensure!(set["metadata"]["annotations"][LAYOUT] == "go", "{} was converted", name(&set));
    }
    Ok(())
}

async fn declared_by(run: &TestRun, cluster: &str) -> Result<Kind> {
    Ok(if run.get(HOSTED_CONTROL_PLANE, cluster).await?.is_null() { CLUSTER } else { HOSTED_CONTROL_PLANE })
}

async fn has(client: &kube::Client, config_map: &str) -> Result<bool> {
    let maps = Api::<ConfigMap>::namespaced(client.clone(), "default");
    answer("the cluster answers", || async { Ok(maps.get_opt(config_map).await?.is_some()) }).await
}
