//! One control plane, from a spec that cannot be followed to its deletion.

use std::time::Duration;

use anyhow::Result;
use cluster_api::names::LABEL_WATCH_FILTER;
use serde_json::json;
use testbed::ControlPlaneOnly;

use crate::actor::State::{Gone, Joining, Voting};
use crate::actor::condition;
use crate::objects::is_deleting;
use crate::world::{KIND, World, api_server, template};

#[tokio::test(flavor = "multi_thread")]
async fn a_control_plane_is_created_changed_and_deleted() -> Result<()> {
    let server = api_server().await?;
    a_watch_filter_selects_the_control_plane_and_is_passed_on(&server).await?;
    let world = &mut World::new(&server, "lifecycle", 1, "v1.36.3").await?;
    what_is_missing_is_named_before_any_machine_is_created(world).await?;
    a_paused_control_plane_is_not_scaled(world).await?;
    controllers_join_one_at_a_time(world).await?;
    a_changed_mtu_reaches_the_running_cluster(world).await?;
    a_stopped_kubelet_lowers_the_ready_replicas(world).await?;
    nothing_is_sent_at_rest_and_nothing_is_written_after_a_restart(world).await?;
    no_machine_is_created_with_a_skipped_version_or_without_a_ca(world).await?;
    a_deletion_needs_neither_the_workload_cluster_nor_the_end_of_a_join(world).await
}

async fn a_watch_filter_selects_the_control_plane_and_is_passed_on(server: &ControlPlaneOnly) -> Result<()> {
    let mut world = World::new(server, "filtered", 1, "v1.36.3").await?;
    world.watch_filter = Some("blue".to_owned());
    let label = |value: &str| json!({"metadata": {"labels": {LABEL_WATCH_FILTER: value}}});
    world.objects.patch(KIND, "cp", label("blue")).await?;
    world.settles(1).await?;
    // Otherwise the other providers, which have the same filter, would ignore these objects.
    for kind in ["Machine", "RemoteMachine", "K0sControllerConfig"] {
        let object = world.objects.get(kind, &world.machine(0)).await?;
        assert_eq!(object["metadata"]["labels"][LABEL_WATCH_FILTER], "blue", "{kind}");
    }
    world.objects.patch(KIND, "cp", label("green")).await?;
    world.edit(json!({"replicas": 2})).await?;
    world.pass(Duration::from_secs(1)).await?;
    world.stays(&[Voting]).await?;
    world.objects.patch(KIND, "cp", label("blue")).await?;
    world.settles(2).await.map(drop)
}

async fn what_is_missing_is_named_before_any_machine_is_created(world: &mut World<'_>) -> Result<()> {
    let file = json!({"path": "/etc/motd", "contentFrom": {"secretRef": {"name": "motd", "key": "text"}}});
    let machines = |name: &str| json!({"machineTemplate": {"infrastructureRef": {"name": name}}});
    world.edit(json!({"k0sConfigSpec": {"files": [file], "k0s": {"spec": {"netwrok": {}}}}})).await?;
    world.edit(machines("other")).await?;
    world.says("Reconciled", &["InvalidSpec", "spec.k0sConfigSpec.k0s", "netwrok"]).await?;
    world.edit(json!({"k0sConfigSpec": {"k0s": null}})).await?;
    let field = "spec.machineTemplate.infrastructureRef";
    world
        .says("Reconciled", &["ReferenceMissing", field, "RemoteMachineTemplate other", "create it"])
        .await?;
    world.objects.apply("RemoteMachineTemplate", "other", template("typo")).await?;
    world.says("Reconciled", &["ReferenceMissing", "spec.k0sConfigSpec.files[0]", "Secret", "motd"]).await?;
    world.objects.apply("Secret", "motd", json!({"stringData": {"text": "hello"}})).await?;
    world.says("Reconciled", &["ReferenceMissing", "spec.template.spec.pool", "typo"]).await?;
    world.has_event("ReferenceMissing").await?;
    world.stays(&[]).await?;

    world.edit(machines("hosts")).await?;
    let status = &world.settles(1).await?["status"];
    assert_eq!(status["version"], "v1.36.3");
    assert_eq!(status["initialization"]["controlPlaneInitialized"], true);
    let config = world.objects.get("K0sControllerConfig", &world.machine(0)).await?;
    assert_eq!(config["spec"]["k0s"]["spec"]["storage"]["etcd"]["extraArgs"]["name"], world.machine(0));
    assert_eq!(
        config["spec"]["k0s"]["spec"]["api"]["externalAddress"],
        format!("127.0.0.1:{}", world.actor.balancer.port())
    );
    Ok(())
}

async fn a_paused_control_plane_is_not_scaled(world: &mut World<'_>) -> Result<()> {
    world.objects.patch("Cluster", "c", json!({"spec": {"paused": true}})).await?;
    world.until("the pause", |_, it| crate::objects::condition(it, "Paused").starts_with("Paused")).await?;
    world.kubectl("scale k0scontrolplane cp --replicas=3")?;
    world.stays(&[Voting]).await?;
    let scale = world.kubectl("get k0scontrolplane cp --subresource=scale --output=jsonpath={.status}")?;
    assert_eq!(
        scale,
        r#"{"replicas":1,"selector":"cluster.x-k8s.io/cluster-name=c,cluster.x-k8s.io/control-plane"}"#
    );
    world.objects.patch("Cluster", "c", json!({"spec": {"paused": false}})).await
}

async fn controllers_join_one_at_a_time(world: &mut World<'_>) -> Result<()> {
    world.actor.held.joins = true;
    world.reaches(&[Voting, Joining]).await?;
    let waiting = format!("waiting for Machine {} to join", world.machine(1));
    world.says("ScalingUp", &["1 of 3", &waiting]).await?;
    world.stays(&[Voting, Joining]).await?;
    // A step may show its own message in between.
    let is_in_table =
        |world: &World<'_>, _: &_| world.kubectl("get k0scontrolplane").unwrap().contains(&waiting);
    world.until("the message in the table", is_in_table).await?;
    world.actor.held.joins = false;
    world.settles(3).await?;
    world.has_event("MachineJoined").await
}

async fn a_changed_mtu_reaches_the_running_cluster(world: &mut World<'_>) -> Result<()> {
    // k0s shares the fields of its initial configuration.
    let initial = json!({"apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig",
        "metadata": {"name": "k0s"}, "spec": {"network": {"kuberouter": {"mtu": 1300}}}});
    let as_k0s = kube::api::PatchParams::apply("k0s");
    world.objects.api("ClusterConfig").0.patch("k0s", &as_k0s, &kube::api::Patch::Apply(initial)).await?;
    for mtu in [json!(1300), json!(null)] {
        world
            .edit(json!({"k0sConfigSpec": {"k0s": {"spec": {"network": {"kuberouter": {"mtu": mtu}}}}}}))
            .await?;
        world.settles(3).await?;
        let pushed = &world.objects.get("ClusterConfig", "k0s").await?["spec"];
        assert_eq!((&pushed["network"]["kuberouter"]["mtu"], &pushed["storage"]), (&mtu, &json!(null)));
    }
    Ok(())
}

async fn a_stopped_kubelet_lowers_the_ready_replicas(world: &mut World<'_>) -> Result<()> {
    world.actor.hosts[1].kubelet_runs = false;
    let object = world.says("MachinesReady", &["NotReady", &world.machine(1)]).await?;
    assert_eq!(
        ["replicas", "readyReplicas", "availableReplicas"].map(|it| object["status"][it].clone()),
        [3, 2, 2]
    );
    assert_eq!(world.objects.get("Machine", &world.machine(1)).await?["status"]["phase"], "Running");
    world.actor.hosts[1].kubelet_runs = true;
    world.settles(3).await.map(drop)
}

async fn nothing_is_sent_at_rest_and_nothing_is_written_after_a_restart(world: &mut World<'_>) -> Result<()> {
    world.stays(&[Voting; 3]).await?;
    let at_rest = world.audit_position()?;
    world.pass(Duration::from_secs(2)).await?;
    assert_eq!(world.requests_since(at_rest)?, []);
    // A lease that has just been created counts as renewed, which would make the restart too easy.
    let lease = world.objects.get("Lease", &world.actor.hosts[0].lease()).await?;
    let created: jiff::Timestamp = serde_json::from_value(lease["metadata"]["creationTimestamp"].clone())?;
    world.until("an old lease", |_, _| reconcile::clock::now() > created + Duration::from_secs(11)).await?;
    let restarted = world.audit_position()?;
    world.restart().await?;
    let has_looked = |world: &World<'_>, _: &_| {
        world.requests_since(restarted).unwrap().iter().any(|one| one.resource == "leases")
    };
    world.until("the new manager to read the leases", has_looked).await?;
    world.pass(Duration::from_secs(2)).await?;
    let mut requests = world.requests_since(at_rest)?;
    requests.retain(testbed::control_plane::AuditEntry::is_write);
    assert_eq!((requests, world.faults.writes()), (vec![], vec![]));
    Ok(())
}

async fn no_machine_is_created_with_a_skipped_version_or_without_a_ca(world: &mut World<'_>) -> Result<()> {
    world.actor.held.joins = true;
    world.edit(json!({"version": "v1.38.1"})).await?;
    let object = world
        .says("Reconciled", &["ChangeRefused", "spec.version", "v1.38.1", "one minor version at a time"])
        .await?;
    assert_eq!(
        (&object["status"]["version"], &object["status"]["upToDateReplicas"]),
        (&json!("v1.36.3"), &json!(0))
    );
    world.edit(json!({"replicas": 5})).await?;
    world.says("ScalingUp", &["3 of 5", "version skip"]).await?;

    let ca = world.objects.get("Secret", "c-etcd").await?;
    world.objects.delete("Secret", "c-etcd").await?;
    world.says("CertificatesAvailable", &["NotCertificatesAvailable", "c-etcd"]).await?;
    world.edit(json!({"version": "v1.36.3"})).await?;
    world.says("Reconciled", &["WaitingForCertificates", "c-etcd"]).await?;
    world.stays(&[Voting; 3]).await?;
    assert!(world.objects.get("Secret", "c-etcd").await?.is_null(), "a CA is never generated again");
    let restored = json!({"metadata": {"labels": ca["metadata"]["labels"]}, "data": ca["data"]});
    world.objects.apply("Secret", "c-etcd", restored).await?;
    world.reaches(&[Voting, Voting, Voting, Joining]).await
}

async fn a_deletion_needs_neither_the_workload_cluster_nor_the_end_of_a_join(
    world: &mut World<'_>,
) -> Result<()> {
    let host =
        json!({"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": "worker"});
    let worker = json!({
        "metadata": {"labels": {"cluster.x-k8s.io/cluster-name": "c"}},
        "spec": {"clusterName": "c", "bootstrap": {"dataSecretName": "worker"}, "infrastructureRef": host},
    });
    world.objects.apply("Machine", "worker", worker).await?;
    world.actor.balancer.close();
    world.says("Available", &["ConnectionDown"]).await?;
    world.delete().await?;
    world.says("Deleting", &["WaitingForWorkersDeletion"]).await?;
    assert!(!world.objects.list("Machine").await?.iter().any(is_deleting));

    world.actor.held.clean_ups = true;
    world.objects.delete("Cluster", "c").await?;
    world.objects.delete("Machine", "worker").await?;
    world.says("Deleting", &["WaitingForMachineDeletion"]).await?;
    assert!(world.objects.list("Machine").await?.iter().all(is_deleting), "all at once");
    let (machine, advice) =
        (&world.objects.names("Machine").await?[0], "the host does not answer; to let it go ...");
    let stuck = json!({"status": {"conditions": [condition("Deleting", true, "Unreachable", advice)]}});
    world.objects.apply("RemoteMachine", machine, stuck).await?;
    world.says("Deleting", &[machine, advice]).await?;
    world.actor.held.clean_ups = false;
    world.vanishes().await?;
    assert_eq!(world.actor.states(), [Gone; 4]);
    Ok(())
}
