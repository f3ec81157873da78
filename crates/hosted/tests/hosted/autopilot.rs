//! The policy that keeps autopilot from the controllers. The API server of the test also plays the workload cluster's.

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, PostParams};
use serde_json::{Value, json};
use testbed::control_plane::apply;
use testbed::faults::FaultHandle;

use crate::stories::{available, sqlite};
use crate::world::World;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h169_a_plan_that_lists_controllers_is_refused() -> Result<()> {
    let world = World::new().await?;
    let _manager = world.manager(&FaultHandle::new())?;
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;

    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let mut objects = vec![json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "plans.autopilot.k0sproject.io"},
        "spec": {
            "group": "autopilot.k0sproject.io", "scope": "Cluster", "names": {"kind": "Plan", "plural": "plans"},
            "versions": [{"name": "v1beta2", "served": true, "storage": true, "schema": schema}],
        },
    })];
    let files = world.api::<ConfigMap>().get("kmc-one-telemetry-config").await?.data.unwrap_or_default();
    let (_, text) = files.iter().find(|(name, _)| name.starts_with("autopilot-")).context("no manifest")?;
    for document in text.split("---\n").skip(1) {
        objects.push(serde_json::from_str(document)?);
    }
    apply(&world.admin, &objects).await?;

    let resource =
        ApiResource::from_gvk(&GroupVersionKind::gvk("autopilot.k0sproject.io", "v1beta2", "Plan"));
    let plans = Api::<DynamicObject>::all_with(world.admin.clone(), &resource);
    let refusal = async |annotations: Value, command: Value| -> Result<String> {
        let mut plan = DynamicObject::new("autopilot", &resource);
        plan.metadata.annotations = serde_json::from_value(annotations)?;
        plan.data = json!({"spec": {"commands": [{"airgapupdate": {}}, command]}});
        let created = plans.create(&PostParams { dry_run: true, ..PostParams::default() }, &plan).await;
        Ok(created.err().map_or_default(|error| error.to_string()))
    };
    let update = |role: &str, discovery| json!({"k0supdate": {"targets": {role: {"discovery": discovery}}}});
    let named = || update("controllers", json!({"static": {"nodes": ["kmc-one-0"]}}));
    let is_refused = async |command| Ok(refusal(Value::Null, command).await?.contains("set spec.version"));
    world.eventually("the policy is in force", || is_refused(named())).await?;
    assert!(is_refused(update("controllers", json!({"selector": {}}))).await?);
    for command in [
        update("workers", json!({"selector": {}})),
        update("controllers", json!({})),
        update("controllers", json!({"static": {"nodes": []}})),
    ] {
        assert_eq!(refusal(Value::Null, command).await?, "");
    }
    assert_eq!(refusal(json!({"k0smotron.io/update-attempt": "0"}), named()).await?, "");
    Ok(())
}
