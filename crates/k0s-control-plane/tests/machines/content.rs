//! The content that controllers are given: `spec.rollout.includeReferencedContent`, and texts for other Jinja rules.

use anyhow::Result;
use serde_json::json;

use crate::actor::State::{Gone, Voting};
use crate::world::{World, api_server};

#[tokio::test(flavor = "multi_thread")]
async fn c84_changed_content_rolls_once_and_nothing_else_does() -> Result<()> {
    let server = api_server().await?;
    let world = &mut World::new(&server, "content", 1, "v1.36.3").await?;
    world.actor.hurries = true;
    let labels = json!({"labels": {"cluster.x-k8s.io/cluster-name": "c"}});
    world.objects.apply("Secret", "source", json!({"stringData": {"a": "1"}})).await?;
    world.objects.apply("ConfigMap", "source", json!({"metadata": labels, "data": {"a": "1"}})).await?;
    let files = ["secretRef", "configMapRef"].map(
        |kind| json!({"path": format!("/etc/{kind}"), "contentFrom": {kind: {"name": "source", "key": "a"}}}),
    );
    world.edit(json!({"k0sConfigSpec": {"files": files}})).await?;
    world.settles(1).await?;

    world.edit(json!({"rollout": {"includeReferencedContent": true}})).await?;
    world.says("MachinesUpToDate", &["files[0].contentFrom: Secret source", "lacks the label"]).await?;
    world.objects.patch("Secret", "source", json!({ "metadata": labels })).await?;
    let has_record = |it: &serde_json::Value| {
        it["metadata"]["annotations"][workload::REFERENCED_CONTENT]
            .as_str()
            .is_some_and(|it| it.contains("files[0]"))
    };
    world.until_machine(0, "its record", has_record).await?;
    world
        .objects
        .patch("Secret", "source", json!({"metadata": {"labels": {"new": ""}}, "stringData": {"b": "2"}}))
        .await?;
    world.restart().await?;
    world.settles(1).await?;
    world.stays(&[Voting]).await?;

    for (kind, data, states) in
        [("Secret", "stringData", &[Gone, Voting][..]), ("ConfigMap", "data", &[Gone, Gone, Voting])]
    {
        world.objects.patch(kind, "source", json!({data: {"a": "2"}})).await?;
        world.reaches(states).await?;
        world.settles(1).await?;
        world.stays(states).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn c33_no_rollout_begins_whose_bootstrap_data_would_wait_for_adapted_jinja() -> Result<()> {
    let server = api_server().await?;
    let world = &mut World::new(&server, "jinja", 1, "v1.36.3").await?;
    world.actor.hurries = true;
    let annotation = |value| json!({"metadata": {"annotations": {"k0smotron.io/legacy-jinja": value}}});
    world.objects.patch("Cluster", "c", annotation(json!("true"))).await?;
    // Without a tag, the annotation changes nothing.
    world.settles(1).await?;

    world.edit(json!({"k0sConfigSpec": {"preK0sCommands": ["echo {{ machine }}"]}})).await?;
    world.says("Reconciled", &["spec.k0sConfigSpec.preK0sCommands[0] has a Jinja tag"]).await?;
    world.stays(&[Voting]).await?;

    world.objects.patch("Cluster", "c", annotation(json!(null))).await?;
    world.reaches(&[Gone, Voting]).await
}
