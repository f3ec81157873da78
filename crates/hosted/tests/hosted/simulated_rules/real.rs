//! StatefulSets under the real controllers, with this test as scheduler and kubelet.

use anyhow::{Context, Result};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Node, PersistentVolumeClaim, Pod, ServiceAccount};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams};
use kube::{Api, ResourceExt as _};
use serde_json::{Value, from_value, json};

use super::controller_manager::Replica;
use super::{Event, State};
use crate::world::{World, report_pod};

const NODE: &str = "node";

pub struct Set<'a> {
    world: &'a World,
    pub name: String,
}

fn claim(name: &str) -> Value {
    let spec = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    json!({"metadata": {"name": name}, "spec": spec})
}

fn ordinal(name: &str) -> Result<i32> {
    Ok(name.rsplit_once('-').context("no ordinal")?.1.parse()?)
}

impl<'a> Set<'a> {
    pub async fn create(world: &'a World, story: &str, is_ordered: bool) -> Result<Self> {
        let policy = if is_ordered { "OrderedReady" } else { "Parallel" };
        let name = format!("{story}-{}", policy.to_lowercase());
        let pod = json!({"containers": [{"name": "main", "image": "none"}]});
        let set = json!({"metadata": {"name": name}, "spec": {
            "replicas": 0, "podManagementPolicy": policy, "updateStrategy": {"type": "OnDelete"},
            "serviceName": name, "selector": {"matchLabels": {"set": name}},
            "template": {"metadata": {"labels": {"set": name}}, "spec": pod},
            "volumeClaimTemplates": [claim("data")],
        }});
        world.api::<StatefulSet>().create(&PostParams::default(), &from_value(set)?).await?;
        Ok(Self { world, name })
    }

    async fn get(&self) -> Result<Value> {
        Ok(json!(self.world.api::<StatefulSet>().get(&self.name).await?))
    }

    async fn change(&self, spec: Value) -> Result<()> {
        let patch = Patch::Merge(json!({"spec": spec}));
        self.world.api::<StatefulSet>().patch(&self.name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    pub async fn apply(&self, event: Event) -> Result<()> {
        let (pods, claims) = (self.world.api::<Pod>(), self.world.api::<PersistentVolumeClaim>());
        let pod = |ordinal: i32| format!("{}-{ordinal}", self.name);
        let claim = |ordinal: i32| format!("data-{}", pod(ordinal));
        let report =
            async |ordinal, is_ready| report_pod(&pods, &pod(ordinal), "main", "127.1.0.1", is_ready).await;
        let delete = DeleteParams::default();
        match event {
            Event::Scale(replicas) => self.change(json!({"replicas": replicas})).await?,
            // Unlike a quota or a policy, this takes effect with the write itself.
            Event::Refuse(refuses) => {
                self.change(
                    json!({"template": {"spec": {"priorityClassName": refuses.then_some("absent")}}}),
                )
                .await?;
            }
            Event::Start(ordinal) => {
                self.schedule(&pod(ordinal)).await?;
                report(ordinal, true).await?;
            }
            Event::Ready(ordinal, is_ready) => report(ordinal, is_ready).await?,
            Event::Delete(ordinal) => drop(pods.delete(&pod(ordinal), &delete).await?),
            Event::End(ordinal) => drop(pods.delete(&pod(ordinal), &delete.grace_period(0)).await?),
            Event::DeleteClaim(ordinal) => drop(claims.delete(&claim(ordinal), &delete).await?),
            Event::HoldClaim(ordinal, holds) => {
                let key = if holds { "finalizers" } else { "$deleteFromPrimitiveList/finalizers" };
                let patch = Patch::Strategic(json!({"metadata": {key: ["example.com/held"]}}));
                claims.patch(&claim(ordinal), &PatchParams::default(), &patch).await?;
            }
        }
        Ok(())
    }

    async fn schedule(&self, pod: &str) -> Result<()> {
        let binding = json!({"apiVersion": "v1", "kind": "Binding", "metadata": {"name": pod}, "target": {"name": NODE}});
        let request =
            http::Request::post(format!("/api/v1/namespaces/{}/pods/{pod}/binding", self.world.namespace()))
                .header("content-type", "application/json")
                .body(binding.to_string().into_bytes())?;
        Ok(self.world.admin.request_text(request).await.map(drop)?)
    }

    /// Waits for a whole sync that begins after this call, so that doing nothing differs from being late. The new generation
    /// also ends a backoff.
    pub async fn sync(&self) -> Result<()> {
        let limit = self.get().await?["spec"]["revisionHistoryLimit"].as_i64().context("no history limit")?;
        self.change(json!({"revisionHistoryLimit": limit + 1})).await?;
        let is_observed = || async {
            let set = self.get().await?;
            Ok(set["status"]["observedGeneration"] == set["metadata"]["generation"])
        };
        self.world.eventually("the StatefulSet is synced", is_observed).await
    }

    pub async fn state(&self) -> Result<State> {
        let (ours, mut state) =
            (ListParams::default().labels(&format!("set={}", self.name)), State::default());
        for pod in self.world.api::<Pod>().list(&ours).await? {
            let mut conditions = pod.status.iter().flat_map(|it| it.conditions.iter().flatten());
            state.pods.push(Replica {
                ordinal: ordinal(&pod.name_any())?,
                is_scheduled: pod.spec.as_ref().is_some_and(|it| it.node_name.is_some()),
                is_ready: conditions.any(|it| it.type_ == "Ready" && it.status == "True"),
                is_terminating: pod.metadata.deletion_timestamp.is_some(),
            });
        }
        state.pods.sort_by_key(|pod| pod.ordinal);
        for claim in self.world.api::<PersistentVolumeClaim>().list(&ours).await? {
            state.claims.insert(ordinal(&claim.name_any())?, claim.metadata.deletion_timestamp.is_some());
        }
        Ok(state)
    }
}

/// The controllers share one ordered watch for each kind. Once they react to a marker, they know all earlier writes.
pub struct Caches<'a> {
    marker: Set<'a>,
    is_ready: bool,
}

impl<'a> Caches<'a> {
    pub async fn watch(world: &'a World) -> Result<Self> {
        let has_account = || async { Ok(world.api::<ServiceAccount>().get_opt("default").await?.is_some()) };
        world.eventually("pods can be created", has_account).await?;
        let marker = Set::create(world, "marker", true).await?;
        marker.apply(Event::Scale(1)).await?;
        world
            .eventually("the marker has a pod", || async { Ok(marker.state().await?.pods.len() == 1) })
            .await?;
        let node = from_value(json!({"metadata": {"name": NODE}}))?;
        Api::<Node>::all(world.admin.clone()).create(&PostParams::default(), &node).await?;
        Ok(Self { marker, is_ready: false })
    }

    pub async fn catch_up(&mut self) -> Result<()> {
        let world = self.marker.world;
        heartbeat(world).await?;
        self.is_ready = !self.is_ready;
        self.marker.apply(Event::Ready(0, self.is_ready)).await?;
        let claims = world.api::<PersistentVolumeClaim>();
        claims.create(&PostParams::default(), &from_value(claim("marker"))?).await?;
        claims.delete("marker", &DeleteParams::default()).await?;
        let have_reacted = || async {
            let is_ready = self.marker.get().await?["status"]["readyReplicas"] == 1;
            Ok(is_ready == self.is_ready && claims.get_opt("marker").await?.is_none())
        };
        world.eventually("the controllers have seen the markers", have_reacted).await
    }
}

/// In a slow run, Kubernetes would otherwise mark the Node's pods as not Ready.
async fn heartbeat(world: &World) -> Result<()> {
    let ready =
        json!({"type": "Ready", "status": "True", "lastHeartbeatTime": reconcile::clock::now().to_string()});
    let patch = Patch::Merge(json!({"status": {"conditions": [ready]}}));
    Api::<Node>::all(world.admin.clone()).patch_status(NODE, &PatchParams::default(), &patch).await?;
    Ok(())
}
