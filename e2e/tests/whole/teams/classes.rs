//! The shipped classes under clusters from those of the last release, and how they merge. The Machines here wait for
//! hosts, and would be replaced all the same.

use std::fs;

use anyhow::{Context, Result, ensure};
use e2e::topology::set_variable;
use serde_json::{Value, json};

use super::Company;
use super::user::User;
use crate::support::{
    CAPI_CLUSTER, CONTROL_PLANE, HOSTED_CONTROL_PLANE, Kind, MACHINE, WITHOUT_NODES, answer, differences,
    eventually, hosted_ready,
};
use crate::warnings::ANY;

const CLASS: Kind = ("cluster.x-k8s.io", "v1beta2", "ClusterClass", "clusterclasses");
/// Each class, and its cluster.
const CLASSES: [(&str, &str); 2] = [("k0smotron-remote-2", "pods"), ("k0s-remote-2", "metal")];
/// It would end a string, a mapping or a document that was written without a serializer.
const TEXT: &str = "a\", \"b\": \"c'\n---\nhibernate: true #{{ fail `x` }}\\";

fn shipped(class: &str) -> Result<String> {
    Ok(fs::read_to_string(e2e::repo::root().join(format!("templates/clusterclass-{class}.yaml")))?)
}

/// A shipped class whose platform patch is enabled.
fn enabled(class: &str) -> Result<String> {
    Ok(shipped(class)?.replace("enabledIf: \"false\"", "enabledIf: \"true\""))
}

/// The same with other settings, as the tutorial has them written.
pub fn with_settings(class: &str, settings: &str) -> Result<String> {
    const BEGINNING: &str = "mustFromJson `";
    let text = enabled(class)?;
    let (before, rest) = text.split_once(BEGINNING).context("the class has no settings")?;
    let (_, after) = rest.split_once('`').context("its settings do not end")?;
    let indented = format!("\n{}\n", settings.trim()).replace('\n', "\n            ");
    Ok(format!("{before}{BEGINNING}{indented}`{after}"))
}

fn released(class: &str) -> Result<String> {
    let root = e2e::repo::root();
    let releases = fs::read_to_string(root.join("e2e/upgrade-from"))?;
    let file = format!("{}:templates/clusterclass-{class}.yaml", releases.lines().next().unwrap_or_default());
    testbed::run::run("git", &["-C", &root.to_string_lossy(), "show", &file])
}

fn flags(flags: &Value) -> Value {
    json!({"spec": {"controllerManager": {"extraArgs": flags}}})
}

impl Company {
    pub(super) async fn the_new_classes_change_no_running_cluster(&self) -> Result<()> {
        let user = User::administrator(&self.platform.run, "teams-classes")?;
        // There are no hosts, and nothing answers at the endpoint.
        let _waiting = user.run.provokes("", ANY);
        user.types("kubectl create namespace teams-classes").await?;
        let result = self.clusters_follow_their_classes(&user).await;
        let delete = "kubectl delete clusters.cluster.x-k8s.io --all; kubectl delete namespace teams-classes";
        result.and(user.types(delete).await.map(drop))
    }

    async fn clusters_follow_their_classes(&self, user: &User) -> Result<()> {
        let run = &user.run;
        user.applies_classes(released).await?;
        let [mut pods, mut metal] = CLASSES.map(|(class, name)| {
            let config = json!({"name": "k0sConfig", "value": flags(&json!({"cluster-name": "team"}))});
            json!({
                "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster",
                "metadata": {"name": name, "namespace": run.namespace},
                "spec": {"topology": {"classRef": {"name": class}, "version": run.version(), "variables": [config]}},
            })
        });
        set_variable(&mut pods, "controllerArgs", json!([WITHOUT_NODES]));
        pods["spec"]["topology"]["workers"] =
            json!({"machineDeployments": [{"class": "worker", "name": "workers", "replicas": 1}]});
        metal["spec"]["controlPlaneEndpoint"] = json!({"host": self.pool.balancer.address(), "port": 6443});
        // A control plane creates no Machine for a pool without hosts. This one is never contacted.
        let host = json!({
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PooledRemoteMachine",
            "metadata": {"name": "paused", "namespace": run.namespace, "annotations": {"cluster.x-k8s.io/paused": "true"}},
            "spec": {"pool": "default", "machine": {"address": "127.0.0.1", "sshKeyRef": {"name": "none"}}},
        });
        run.apply(&[host, pods, metal]).await?;
        hosted_ready(run, "pods", 1, 1).await?;
        eventually("each has a Machine", || async { Ok(run.list(MACHINE, "").await?.len() == 2) }).await?;

        let before = user.state().await?;
        // Cluster API confirms only a changed Cluster, and an empty variable changes nothing else.
        for (is_enabled, empty) in [(false, Some(json!([]))), (true, None)] {
            user.applies_classes(if is_enabled { enabled } else { shipped }).await?;
            user.sets("workerArgs", empty).await?;
            tokio::time::sleep(std::time::Duration::from_secs(5)).await;
            let changed = differences(&before, &user.state().await?);
            ensure!(
                changed.is_empty(),
                "with the platform patch {is_enabled}, these have changed: {changed:#?}"
            );
        }
        user.sees_both_merged().await
    }
}

impl User {
    async fn applies_classes(&self, text: impl Fn(&str) -> Result<String>) -> Result<()> {
        for (class, _) in CLASSES {
            fs::write(self.home.join("applied.yaml"), text(class)?)?;
            self.types("kubectl apply -f applied.yaml").await?;
            let is_known = |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"];
            self.run.until(CLASS, class, "Cluster API has read it", is_known).await?;
        }
        Ok(())
    }

    /// Sets or removes a variable of both Clusters, and waits until their topologies are applied.
    async fn sets(&self, variable: &str, value: Option<Value>) -> Result<()> {
        for (_, name) in CLASSES {
            let cluster = self.run.get(CAPI_CLUSTER, name).await?;
            let mut all = cluster["spec"]["topology"]["variables"].as_array().cloned().unwrap_or_default();
            all.retain(|it| it["name"] != variable);
            all.extend(value.iter().map(|value| json!({"name": variable, "value": value})));
            self.run.patch(CAPI_CLUSTER, name, json!({"spec": {"topology": {"variables": all}}})).await?;
            let is_applied = |it: &Value| {
                it["status"]["conditions"].as_array().into_iter().flatten().any(|one| {
                    one["type"] == "TopologyReconciled"
                        && one["observedGeneration"] == it["metadata"]["generation"]
                        && !["ReconcileFailed", "ClusterClassNotReconciled"]
                            .iter()
                            .any(|bad| one["reason"] == *bad)
                })
            };
            self.run.until(CAPI_CLUSTER, name, "its topology is applied", is_applied).await?;
        }
        Ok(())
    }

    async fn sees_both_merged(&self) -> Result<()> {
        let (mut ours, mut theirs) =
            (flags(&json!({"profiling": "false"})), flags(&json!({"profiling": "true"})));
        theirs["spec"]["controllerManager"]["extraArgs"]["cluster-name"] = json!(TEXT);
        let profile = |name: &str, pods: u8| json!({"name": name, "values": {"maxPods": pods}});
        for (config, binds, profiles) in [
            (&mut ours, false, json!([profile("both", 10)])),
            (&mut theirs, true, json!([profile("both", 20), profile("own", 30)])),
        ] {
            k0s::merge(
                config,
                json!({"spec": {"api": {"onlyBindToAddress": binds}, "workerProfiles": profiles}}),
            );
        }
        let mut merged = flags(&json!({"profiling": "false", "cluster-name": TEXT}));
        merged["spec"]["api"] = json!({"onlyBindToAddress": false});
        merged["spec"]["workerProfiles"] = json!([profile("own", 30), profile("both", 10)]);

        self.applies_classes(|class| {
            let hosted =
                json!({"k0sConfig": ours, "controlPlaneFlags": ["--debug"], "audit": {"enabled": true}});
            let on_machines = json!({"k0sConfigSpec": {"k0s": ours, "args": ["--debug"]}});
            with_settings(class, &if class == CLASSES[0].0 { hosted } else { on_machines }.to_string())
        })
        .await?;
        self.sets("audit", Some(json!({"enabled": false}))).await?;
        self.sets("k0sConfig", Some(theirs)).await?;
        let expected = json!([
            [merged, [WITHOUT_NODES, "--debug"], null, true],
            [merged, ["--enable-worker", "--no-taints", "--debug"]]
        ]);
        answer("the control planes have the merged settings", || async {
            let pods = self.run.get(HOSTED_CONTROL_PLANE, "pods").await?["spec"].take();
            let metal = self.run.get(CONTROL_PLANE, "metal").await?["spec"]["k0sConfigSpec"].take();
            let found = json!([
                [pods["k0sConfig"], pods["controlPlaneFlags"], pods["hibernate"], pods["audit"]["enabled"]],
                [metal["k0s"], metal["args"]]
            ]);
            ensure!(found == expected, "they have {found}, and not {expected}");
            Ok(())
        })
        .await
    }
}
