//! Changes of the spec of a running control plane.

use anyhow::Result;
use serde_json::{Value, json};

use crate::actor::State::{Gone, Left, Voting};
use crate::objects::condition;
use crate::world::{KIND, World, api_server, template};

#[tokio::test(flavor = "multi_thread")]
async fn a_running_control_plane_follows_its_spec() -> Result<()> {
    let server = api_server().await?;
    let world = &mut World::new(&server, "changes", 3, "v1.35.7").await?;
    world.actor.hurries = true;
    world.settles(3).await?;
    metadata_and_timeouts_reach_the_machines_that_exist(world).await?;
    an_update_in_place_continues_when_its_url_is_corrected(world).await?;
    new_arguments_replace_all_controllers_and_three_always_vote(world).await?;
    a_rollout_that_deletes_first_never_has_a_fourth_machine(world).await?;
    one_edit_lowers_the_replicas_and_changes_the_arguments(world).await
}

async fn metadata_and_timeouts_reach_the_machines_that_exist(world: &mut World<'_>) -> Result<()> {
    let gates = json!([{"conditionType": "Full"}]);
    let taints = json!([{"key": "k", "effect": "NoSchedule", "propagation": "Always"}]);
    let name = world.machine(2);
    world.objects.patch("Machine", &name, json!({"metadata": {"labels": {"theirs": "stays"}}})).await?;
    for (value, seconds, gates, taints) in [(json!("a"), json!(7), gates, taints), Default::default()] {
        let deletion = Value::from(seconds.is_number().then(|| json!({"nodeDrainTimeoutSeconds": seconds})));
        let metadata = json!({"labels": {"team": value}, "annotations": {"note": value, "k0smotron.io/joined-at": value}});
        let spec = json!({"deletion": deletion, "readinessGates": gates, "taints": taints});
        world.edit(json!({"machineTemplate": {"metadata": metadata, "spec": spec}})).await?;
        let machine =
            world.until_machine(2, "the label", |it| it["metadata"]["labels"]["team"] == value).await?;
        for field in ["deletion", "readinessGates", "taints"] {
            assert_eq!(machine["spec"][field], spec[field]);
        }
        assert_eq!(machine["metadata"]["labels"]["theirs"], "stays");
        assert!(
            machine["metadata"]["annotations"]["k0smotron.io/joined-at"].as_str().unwrap().ends_with('Z')
        );
        for kind in ["Machine", "RemoteMachine", "K0sControllerConfig"] {
            let metadata = &world.objects.get(kind, &name).await?["metadata"];
            assert_eq!(
                (&metadata["labels"]["team"], &metadata["annotations"]["note"]),
                (&value, &value),
                "{kind}"
            );
        }
    }
    world.settles(3).await?;
    world.stays(&[Voting; 3]).await
}

async fn an_update_in_place_continues_when_its_url_is_corrected(world: &mut World<'_>) -> Result<()> {
    let theirs = json!({"spec": {"id": "by-hand", "timestamp": "now", "commands": []}});
    world.objects.apply("Plan", "autopilot", theirs).await?;
    let theirs = world.objects.apply("Plan", "autopilot", json!({"status": {"state": "Completed"}})).await?;
    let from = |url: &str| json!({"version": "v1.36.3", "k0sConfigSpec": {"downloadURL": url}});
    world.edit(from("oci://registry/k0s@sha256:ab")).await?;
    world.says("Reconciled", &["ChangeRefused", "downloadURL", "oci://registry", "Recreate"]).await?;
    world.edit(from("https://wrong/k0s")).await?;
    world.says("Reconciled", &["ForeignPlan", "by-hand", "kubectl delete plan autopilot"]).await?;
    assert_eq!(world.objects.get("Plan", "autopilot").await?, theirs);

    world.objects.delete("Plan", "autopilot").await?;
    let first = world.machine(0);
    world.says("InPlaceUpdate", &["Failed", &format!("{first}: FailedDownload"), "downloadURL"]).await?;
    world.actor.held.updates = true;
    world.edit(from("https://files/{version}/k0s-{arch}")).await?;
    world.says("Reconciled", &[&format!("Machine {first} is being updated"), "Downloading"]).await?;
    let plan = world.objects.get("Plan", "autopilot").await?;
    let platforms = &plan["spec"]["commands"][0]["k0supdate"]["platforms"];
    assert_eq!(platforms["linux-arm64"], json!({"url": "https://files/v1.36.3+k0s.0/k0s-arm64"}));

    world.actor.held.updates = false;
    let object = world.settles(3).await?;
    assert_eq!(
        (&object["status"]["version"], condition(&object, "InPlaceUpdate")),
        (&json!("v1.36.3"), "Idle: ".into())
    );
    world.stays(&[Voting; 3]).await?;
    world.edit(json!({"version": "v1.35.7"})).await?;
    world.says("Reconciled", &["ChangeRefused", "spec.version", "downgrade from v1.36.3"]).await?;
    world.edit(json!({"version": "v1.36.3"})).await
}

async fn new_arguments_replace_all_controllers_and_three_always_vote(world: &mut World<'_>) -> Result<()> {
    let pause = |value: Value| json!({"metadata": {"annotations": {"k0smotron.io/pause-rollout": value}}});
    world.objects.patch(KIND, "cp", pause(json!("true"))).await?;
    world.edit(json!({"k0sConfigSpec": {"args": ["--enable-worker", "--debug"]}})).await?;
    let object = world.says("RollingOut", &["3 of 3", "pause-rollout"]).await?;
    let why = condition(&object, "MachinesUpToDate");
    assert!(why.contains(&format!("Machine {}: spec.k0sConfigSpec has changed", world.machine(1))), "{why}");
    world.actor.extremes = (3, 3);
    world.objects.patch(KIND, "cp", pause(Value::Null)).await?;
    world.reaches(&[Gone, Gone, Gone, Voting, Voting, Voting]).await?;
    world.settles(3).await?;
    assert_eq!(world.actor.extremes, (3, 4));
    Ok(())
}

async fn a_rollout_that_deletes_first_never_has_a_fourth_machine(world: &mut World<'_>) -> Result<()> {
    (world.actor.extremes, world.actor.held.clean_ups) = ((3, 3), true);
    let other = json!({"infrastructureRef": {"name": "other"}});
    world.edit(json!({"updateStrategy": "RecreateDeleteFirst", "machineTemplate": other})).await?;
    world.says("Reconciled", &["ReferenceMissing", "RemoteMachineTemplate other"]).await?;
    world.stays(&[Gone, Gone, Gone, Voting, Voting, Voting]).await?;
    world.objects.apply("RemoteMachineTemplate", "other", template("pool")).await?;
    let object = world.says("Reconciled", &["WaitingForMachineDeletion"]).await?;
    assert_eq!((&object["status"]["replicas"], world.actor.states().contains(&Left)), (&json!(3), true));
    world.actor.held.clean_ups = false;
    world.settles(3).await?;
    assert_eq!((world.actor.hosts.len(), world.actor.extremes), (9, (2, 3)));
    Ok(())
}

async fn one_edit_lowers_the_replicas_and_changes_the_arguments(world: &mut World<'_>) -> Result<()> {
    world.edit(json!({"replicas": 1, "k0sConfigSpec": {"args": ["--enable-worker"]}})).await?;
    world.settles(1).await?;
    assert_eq!(world.actor.hosts.len(), 10);
    world.has_event("CreatesFirst").await
}
