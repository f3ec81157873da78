//! Objects that somebody has created again from a backup.

use std::convert::Infallible;
use std::sync::Arc;

use anyhow::Result;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::Resource as _;
use kube::api::{Api, ApiResource, PostParams};
use reconcile::{Context, Controller, Effect, FieldManager, Plan, Reconcile, Scope, Triggers};
use serde_json::{Value, from_value, json};
use testbed::faults::FaultHandle;

use super::toy::{Toy, ToyStatus};
use super::world::{Process, World, eventually, quiet};

/// Each copy is a label, and a container, in which the API server fills in defaults.
fn set(copies: usize) -> Value {
    let names = || (0..copies).map(|n| format!("c{n}"));
    let containers: Value = names().map(|name| json!({"name": name, "image": "i"})).collect();
    let labels: Value = names().map(|name| (name, "")).collect();
    json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "t", "namespace": "backup", "labels": labels},
        "spec": {"selector": {"matchLabels": {"a": "b"}},
            "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": containers}}}})
}

struct Sets;

impl Controller for Sets {
    type Kind = Toy;
    type Observed = Toy;
    type Status = ToyStatus;
    type Action = Infallible;

    const NAME: &'static str = "sets";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-test-sets");
    const FINALIZER: Option<&'static str> = None;

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<Toy> {
        Ok(Toy::clone(&reconcile.object))
    }

    fn plan(&self, toy: &Toy) -> Plan<ToyStatus> {
        let mut set = set(toy.spec.copies);
        set["metadata"]["ownerReferences"] = json!([toy.controller_owner_ref(&())]);
        Plan {
            effects: vec![Effect::apply(from_value(set).unwrap())],
            status: Some(ToyStatus { copies: toy.spec.copies, conditions: Vec::new() }),
            ..Plan::nothing("Settled", "")
        }
    }

    async fn act(&self, _: &Reconcile<Toy>, _: &Toy, action: &Infallible) -> Result<bool> {
        match *action {}
    }
}

async fn run(context: Context) {
    let sets = context.cache(ApiResource::erase::<StatefulSet>(&()), "", reconcile::nothing);
    let toys = context.primary::<Toy>();
    reconcile::run(context, Arc::new(Sets), toys, Triggers::new().owned(&sets), 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_object_keeps_its_spec_and_later_loses_only_our_fields() -> Result<()> {
    let world = World::new().await?;
    world.namespace("backup").await?;
    let sets: Api<StatefulSet> = Api::namespaced(world.admin.clone(), "backup");
    let mut saved = set(2);
    saved["metadata"]["labels"]["theirs"] = "x".into();
    saved["spec"]["template"]["metadata"]["annotations"] = json!({"theirs": "x"});
    let restored = sets.create(&PostParams::default(), &from_value(saved)?).await?;
    world.make("backup", 2).await?;

    let (faults, scope) =
        (FaultHandle::new(), Scope { namespaces: vec!["backup".into()], watch_filter: None });
    let _process = Process::new(world.manager(&faults).await?, scope).runs(run);
    world.until_status("backup", 2).await?;
    let taken = sets.get("t").await?;
    assert_eq!((taken.spec, taken.metadata.generation), (restored.spec, Some(1)));
    assert_eq!(taken.metadata.owner_references.unwrap()[0].kind, "Toy");

    world.scale("backup", 1).await?;
    world.until_status("backup", 1).await?;
    let changed = sets.get("t").await?;
    assert_eq!(json!(changed.metadata.labels), json!({"c0": "", "theirs": "x"}));
    assert_eq!(changed.spec.unwrap().template.spec.unwrap().containers.len(), 1);
    eventually(|| async { Ok(quiet(&faults).await) }).await?;
    // The managed fields once; then an apply and a status for each spec.
    assert_eq!(faults.writes().len(), 5, "{:?}", faults.writes());
    Ok(())
}
