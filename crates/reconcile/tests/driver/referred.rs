//! A controller that refers to an object whose kind it does not know in advance.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use cluster_api::ContractVersionedObjectReference;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind};
use reconcile::{Context, Controller, FieldManager, Lookup, Plan, Reconcile, Referred, Scope, Triggers};
use serde_json::json;
use testbed::control_plane::apply;

use super::toy::Toy;
use super::world::{Process, World, crd, eventually};

const GROUP: &str = "provider.k0smotron.io";

/// What the lookups have found, in order.
type Results = Arc<Mutex<Vec<String>>>;

/// Has no timer and writes nothing, so only triggers make it look again.
struct Looks(Referred<()>, Results);

impl Controller for Looks {
    type Kind = Toy;
    type Observed = ();
    type Status = ();
    type Action = ();

    const NAME: &'static str = "looks";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = None;

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<()> {
        let rack = ContractVersionedObjectReference {
            api_group: GROUP.into(),
            kind: "Rack".into(),
            name: "t".into(),
        };
        let result = match self.0.get(reconcile, &rack).await {
            Lookup::NoCrd(_) => "no CRD".to_owned(),
            Lookup::Unknown(why) => why,
            Lookup::Absent => "absent".to_owned(),
            Lookup::Found(resource, _) => format!("found in {}", resource.version),
        };
        self.1.lock().unwrap().push(result);
        Ok(())
    }

    fn plan(&self, (): &()) -> Plan<(), ()> {
        Plan::nothing("Settled", "")
    }

    async fn act(&self, _: &Reconcile<Toy>, (): &(), (): &()) -> Result<bool> {
        Ok(false)
    }
}

async fn run(context: Context, results: Results) {
    let referred = Referred::new(&context, reconcile::nothing);
    let triggers = Triggers::new().referred(&referred, |change| vec![change.key.clone()]);
    let toys = context.primary::<Toy>();
    reconcile::run(context, Arc::new(Looks(referred, results)), toys, triggers, 1).await;
}

async fn until(results: &Results, text: &str) -> Result<()> {
    let observed =
        eventually(|| async { Ok(results.lock().unwrap().last().is_some_and(|last| last.contains(text))) });
    observed.await.map_err(|error| error.context(format!("{text:?} is not the last of {results:?}")))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missing_crd_a_forbidden_kind_and_an_absent_object_differ_and_each_change_triggers() -> Result<()> {
    let world = World::new().await?;
    world.namespace("referred").await?;
    world.make("referred", 0).await?;
    let role = |group: &str| {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "some"},
            "rules": [{"apiGroups": ["test.k0smotron.io", "apiextensions.k8s.io", group], "resources": ["*"], "verbs": ["*"]}],
        })
    };
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "some"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "some"},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "limited"}],
    });
    apply(&world.admin, &[role("other"), binding]).await?;
    let client = world.server.client_as("limited", &[]).await?;
    let start = || {
        let results = Results::default();
        (
            Process::new(client.clone(), Scope::default()).runs(|context| run(context, results.clone())),
            results,
        )
    };
    let (_first, results) = start();
    until(&results, "no CRD").await?;

    let mut racks = crd("racks", "Rack", GROUP, "v1");
    racks["metadata"]["labels"] = json!({"cluster.x-k8s.io/v1beta2": "v1_v1alpha5"});
    world.server.apply_crds(&[racks]).await?;
    until(&results, "forbidden").await?;
    apply(&world.admin, &[role(GROUP)]).await?;
    until(&results, "absent").await?;

    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, "v1", "Rack"));
    let api: Api<DynamicObject> = Api::namespaced_with(world.admin.clone(), "referred", &resource);
    api.create(&kube::api::PostParams::default(), &DynamicObject::new("t", &resource)).await?;
    until(&results, "found in v1").await?;

    let (_second, after_restart) = start();
    until(&after_restart, "found").await?;
    assert_eq!(after_restart.lock().unwrap()[0], "found in v1");

    api.delete("t", &DeleteParams::default()).await?;
    until(&results, "absent").await
}
