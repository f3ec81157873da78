//! Three controllers that apply parts of the same ConfigMap. The first creates it, and the others add a field each.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use kube::api::{ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use reconcile::{Cache, Context, Controller, Effect, FieldManager, Plan, Reconcile, Scope, Triggers};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use super::toy::{Toy, ToySpec, ToyStatus};
use super::world::{Process, World, eventually, quiet};

const OBJECTS: usize = 10;
const EDITS: usize = 1000;

/// Which part of the ConfigMap a controller applies.
trait Part: Send + Sync + 'static {
    /// The key in the data. The annotation with the same name on the Toy has the desired value.
    const FIELD: &'static str;
    const FIELD_MANAGER: FieldManager;
}

struct Owner;
struct First;
struct Second;

impl Part for Owner {
    const FIELD: &'static str = "owner";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-test-owner");
}

impl Part for First {
    const FIELD: &'static str = "first";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-test-first");
}

impl Part for Second {
    const FIELD: &'static str = "second";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-test-second");
}

struct Parts<P> {
    config_maps: Cache<()>,
    part: PhantomData<P>,
}

async fn run<P: Part>(context: Context) {
    let config_maps = context.cache(ApiResource::erase::<ConfigMap>(&()), "toy", reconcile::nothing);
    let triggers = Triggers::new().owned(&config_maps);
    let (primary, controller) = (context.primary::<Toy>(), Parts::<P> { config_maps, part: PhantomData });
    reconcile::run(context, Arc::new(controller), primary, triggers, 5).await;
}

impl<P: Part> Controller for Parts<P> {
    type Kind = Toy;
    /// The Toy, and the uid of its ConfigMap.
    type Observed = (Toy, Option<String>);
    type Status = ToyStatus;
    type Action = Infallible;

    const NAME: &'static str = P::FIELD;
    const FIELD_MANAGER: FieldManager = P::FIELD_MANAGER;
    const FINALIZER: Option<&'static str> = None;

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<Self::Observed> {
        let found = reconcile.get_here(&self.config_maps, &reconcile.key.name).await?;
        Ok((Toy::clone(&reconcile.object), found.map(|found| found.uid().to_owned())))
    }

    fn plan(&self, (toy, found): &Self::Observed) -> Plan<ToyStatus> {
        let mut plan = Plan::nothing("Settled", "");
        let value = toy.annotations().get(P::FIELD);
        let mut object = json!({"apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": toy.name_any(), "namespace": toy.namespace()}});
        if let Some(value) = value {
            object["data"] = json!({ P::FIELD: value });
        }
        if P::FIELD == Owner::FIELD {
            object["metadata"]["labels"] = json!({"toy": toy.name_any()});
            object["metadata"]["ownerReferences"] = json!([{"apiVersion": "test.k0smotron.io/v1", "kind": "Toy",
                "name": toy.name_any(), "uid": toy.uid(), "controller": true}]);
        } else if let Some(uid) = found {
            object["metadata"]["uid"] = json!(uid);
        } else {
            return plan;
        }
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        plan.effects = vec![Effect::apply(object)];
        plan
    }

    async fn act(&self, _: &Reconcile<Toy>, _: &Self::Observed, action: &Infallible) -> Result<bool> {
        match *action {}
    }
}

/// Random numbers, the same in each run.
struct Numbers(u64);

impl Numbers {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % limit
    }
}

/// The fields of the data that each of the three field managers owns.
fn owned(object: &ConfigMap) -> BTreeMap<String, Vec<String>> {
    let ours = object.metadata.managed_fields.iter().flatten().filter(|entry| {
        entry.operation.as_deref() == Some("Apply")
            && entry.manager.as_deref().unwrap().starts_with("k0s-test-")
    });
    ours.map(|entry| {
        let fields = entry.fields_v1.as_ref().map_or(&Value::Null, |fields| &fields.0["f:data"]);
        let names = fields.as_object().into_iter().flatten();
        let names = names.filter_map(|(name, _)| Some(name.strip_prefix("f:")?.to_owned()));
        (entry.manager.clone().unwrap(), names.collect())
    })
    .collect()
}

async fn edit(world: &World, numbers: &mut Numbers, n: usize) -> Result<()> {
    let name = format!("t{}", numbers.below(OBJECTS));
    let (toys, config_maps) = (world.toys("shared"), world.config_maps("shared"));
    let how = PatchParams::default();
    match numbers.below(20) {
        0 => match config_maps.delete(&name, &DeleteParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            done => drop(done?),
        },
        1..=5 => {
            // A user adds a field, or overwrites one.
            let field = [Owner::FIELD, "theirs"][numbers.below(2)];
            let patch = Patch::Merge(json!({"data": {field: format!("by hand {n}")}}));
            match config_maps.patch(&name, &how, &patch).await {
                Err(kube::Error::Api(status)) if status.code == 404 => {}
                done => drop(done?),
            }
        }
        kind => {
            let field = [Owner::FIELD, First::FIELD, Second::FIELD][kind % 3];
            let value = if field != Owner::FIELD && numbers.below(3) == 0 {
                Value::Null
            } else {
                json!(n.to_string())
            };
            let patch = Patch::Merge(json!({"metadata": {"annotations": {field: value}}}));
            toys.patch(&name, &how, &patch).await?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn controllers_that_apply_parts_of_one_object_never_take_fields_from_each_other() -> Result<()> {
    let world = World::new().await?;
    world.namespace("shared").await?;
    for n in 0..OBJECTS {
        let mut toy = Toy::new(&format!("t{n}"), ToySpec::default());
        toy.annotations_mut().insert(Owner::FIELD.into(), "new".into());
        world.toys("shared").create(&PostParams::default(), &toy).await?;
    }
    let faults = FaultHandle::new();
    let _process = Process::new(world.manager(&faults).await?, Scope::default())
        .runs(run::<Owner>)
        .runs(run::<First>)
        .runs(run::<Second>);
    let mut numbers = Numbers(9);
    for n in 0..EDITS {
        edit(&world, &mut numbers, n).await?;
    }
    let right = || async {
        for toy in world.toys("shared").list(&ListParams::default()).await? {
            let Some(found) = world.config_maps("shared").get_opt(&toy.name_any()).await? else {
                return Ok(false);
            };
            let (data, owned) = (found.data.clone().unwrap_or_default(), owned(&found));
            for (field, manager) in [
                (Owner::FIELD, Owner::FIELD_MANAGER),
                (First::FIELD, First::FIELD_MANAGER),
                (Second::FIELD, Second::FIELD_MANAGER),
            ] {
                let desired = toy.annotations().get(field);
                let own: Vec<String> = desired.iter().map(|_| field.to_owned()).collect();
                if data.get(field) != desired || owned.get(manager.name()).cloned().unwrap_or_default() != own
                {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    };
    eventually(right).await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    ensure!(quiet(&faults).await, "{:?}", faults.requests());
    ensure!(right().await?, "the data has changed again");
    Ok(())
}
