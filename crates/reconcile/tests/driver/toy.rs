//! An example of a controller: a Toy has as many ConfigMaps as its spec says.
//!
//! In a real controller, each section below is a file of its own. The driver does the rest: it sends only the writes
//! that change something, repeats what has failed, publishes events, and leaves paused objects alone.

use std::convert::Infallible;
use std::sync::Arc;

use anyhow::Result;
use cluster_api::Reason;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1;
use kube::api::{ApiResource, DynamicObject};
use kube::{Resource as _, ResourceExt as _};
use reconcile::{
    Cache, Condition, Context, Controller, Effect, Event, FieldManager, ObjectId, Plan, Reconcile, Triggers,
};
use serde::{Deserialize, Serialize};
use serde_json::json;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ToySpec {
    /// How many ConfigMaps there shall be.
    pub copies: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ToyStatus {
    /// How many there are.
    pub copies: usize,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<v1::Condition>,
}

cluster_api::kind! {
    /// The kind that is reconciled.
    Toy { group: "test.k0smotron.io", version: "v1", kind: "Toy", plural: "toys", spec: ToySpec, status: ToyStatus }
}
impl cluster_api::WithoutRules for Toy {}

// mod.rs: what is watched, and what triggers a reconcile.

pub struct Toys {
    config_maps: Cache<()>,
}

pub async fn run(context: Context, concurrency: usize) {
    let config_maps = context.cache(ApiResource::erase::<ConfigMap>(&()), "toy", reconcile::nothing);
    let triggers = Triggers::new().owned(&config_maps);
    let toys = context.primary::<Toy>();
    reconcile::run(context, Arc::new(Toys { config_maps }), toys, triggers, concurrency).await;
}

impl Controller for Toys {
    type Kind = Toy;
    type Observed = Observed;
    type Status = ToyStatus;
    type Action = Infallible; // It only writes objects.

    const NAME: &'static str = "toy";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-test-toy");
    const FINALIZER: Option<&'static str> = Some("test.k0smotron.io/toy");
    const FAILURE_CONDITION: Option<&'static str> = Some("Reconciled");

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<Observed> {
        observe(self, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<ToyStatus> {
        plan(observed)
    }

    async fn act(&self, _: &Reconcile<Toy>, _: &Observed, action: &Infallible) -> Result<bool> {
        match *action {}
    }
}

// observe.rs: everything that the decision depends on, as plain data.

pub struct Observed {
    toy: Toy,
    /// Name and uid of each of its ConfigMaps.
    copies: Vec<(String, String)>,
}

async fn observe(controller: &Toys, reconcile: &Reconcile<Toy>) -> Result<Observed> {
    let found = reconcile.list_here(&controller.config_maps, &[("toy", &reconcile.key.name)]).await?;
    let copies = found.iter().filter(|copy| !copy.deleting());
    let copies = copies.map(|copy| (copy.name().to_owned(), copy.uid().to_owned())).collect();
    Ok(Observed { toy: Toy::clone(&reconcile.object), copies })
}

// decide.rs: the rules, in order.

enum Step {
    RemoveFinalizer,
    DeleteCopies,
    Scale,
}

/// 1. The Toy is being deleted, and its ConfigMaps are gone: remove the finalizer.
/// 2. It is being deleted: delete its ConfigMaps.
/// 3. Otherwise create the ConfigMaps that are missing, and delete those that are too many.
fn decide(Observed { toy, copies }: &Observed) -> Step {
    match toy.metadata.deletion_timestamp {
        Some(_) if copies.is_empty() => Step::RemoveFinalizer,
        Some(_) => Step::DeleteCopies,
        None => Step::Scale,
    }
}

// plan.rs: what follows from the step. The reasons of real controllers are explained in `api::reasons`.

const READY: Reason = Reason::new("Ready", "All ConfigMaps exist.", "There is nothing to do.", "");
const SCALING: Reason = Reason::new("Scaling", "The number of ConfigMaps is wrong.", "It is corrected.", "");
const RECONCILED: Reason = Reason::new("Reconciled", "Nothing has failed.", "There is nothing to do.", "");

fn plan(observed: &Observed) -> Plan<ToyStatus> {
    let Observed { toy, copies } = observed;
    let (mut effects, desired) = match decide(observed) {
        Step::RemoveFinalizer => (vec![Effect::RemoveFinalizer], 0),
        Step::DeleteCopies => (Vec::new(), 0),
        Step::Scale => (vec![Effect::AddFinalizer], toy.spec.copies),
    };
    let names: Vec<_> = (0..desired).map(|n| format!("{}-{n}", toy.name_any())).collect();
    effects.extend(names.iter().map(|name| Effect::apply(config_map(toy, name))));
    let surplus = copies.iter().filter(|(name, _)| !names.contains(name));
    let what = |name: &str| ObjectId::of::<ConfigMap>(&toy.namespace().unwrap_or_default(), name);
    effects.extend(surplus.map(|(name, uid)| Effect::Delete { what: what(name), uid: uid.clone() }));

    let (all, message) = (copies.len() == desired, format!("{} of {desired} ConfigMaps exist", copies.len()));
    let ready = Condition::new("Ready", all, if all { READY } else { SCALING }, message);
    Plan {
        effects,
        status: Some(ToyStatus { copies: copies.len(), conditions: Vec::new() }),
        events: vec![Event::of(&ready, false)],
        conditions: vec![ready, Condition::new("Reconciled", true, RECONCILED, "")],
        ..Plan::nothing("Settled", "")
    }
}

fn config_map(toy: &Toy, name: &str) -> DynamicObject {
    let (of, owner) = (toy.name_any(), toy.controller_owner_ref(&()));
    let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"of": of}, "metadata": {
        "name": name, "namespace": toy.namespace(), "labels": {"toy": of}, "ownerReferences": [owner]}});
    serde_json::from_value(object).unwrap()
}
