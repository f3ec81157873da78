//! The examples for the way back, and its edits.

use serde_json::json;
use takeover::back::KEY_IN_USE;
use takeover::preflight::{Code, Key, Report};

use crate::Example;
use crate::world::{NOW, World, owned_by};

pub fn judge(world: &World) -> Report {
    takeover::back::report(&world.inventory(), true)
}

fn reason(world: &mut World, reason: &str) {
    world.set("Cluster/c", "status.conditions", json!([{"type": "ControlPlaneUpToDate", "reason": reason}]));
}

pub const EXAMPLES: &[Example] = &[
    (
        Code::UnsupportedByGo,
        |w| w.set("Machine/m-0", "spec.bootstrap.configRef", ()),
        |w| {
            let kind = "RemoteMachineTemplate.infrastructure.cluster.x-k8s.io";
            w.copy("RemoteMachine/w", "x");
            w.annotate("RemoteMachine/x", "cluster.x-k8s.io/cloned-from-name", "t");
            w.annotate("RemoteMachine/x", "cluster.x-k8s.io/cloned-from-groupkind", kind);
        },
    ),
    (
        Code::ManagerRunning,
        |w| w.set("Deployment/manager", "spec.replicas", 1),
        |w| w.set("Deployment/manager", "spec.replicas", 0),
    ),
    (
        Code::ManagerRunning,
        |w| {
            w.set(
                "Lease/a.k0smotron.io",
                "spec",
                json!({"holderIdentity": "pod_0a", "renewTime": NOW, "leaseDurationSeconds": 15}),
            );
        },
        |w| w.observed.now += jiff::SignedDuration::from_secs(15),
    ),
    (
        Code::UnsupportedByGo,
        |w| w.set("Cluster/c", "spec.storage.etcd.replicas", 1),
        |w| w.set("Cluster/c", "spec.storage.etcd.replicas", ()),
    ),
    (
        Code::UnsupportedByGo,
        |w| w.worker(json!({"files": [{"path": "/a", "rendering": "Literal"}]})),
        |w| w.worker(json!({"files": [{"path": "/a"}], "secretMetadata": {"labels": {"a": "b"}}})),
    ),
    (
        Code::UnsupportedByGo,
        |w| {
            w.annotate("Cluster/c", "k0smotron.io/etcd-prefix", "b");
            w.set(
                "StatefulSet/kmc-c",
                "spec.template.metadata.annotations",
                json!({"k0smotron.io/etcd-prefix": "b"}),
            );
        },
        |w| w.delete("Cluster/c"),
    ),
    (
        Code::ConvertedDatabase,
        |w| {
            w.host(json!({"storage": {"type": "nats"}}));
            w.convert();
        },
        |w| w.delete("Cluster/c"),
    ),
    (
        Code::ConvertedDatabase,
        |w| {
            w.host(json!({"storage": {"type": "kine"}}));
            w.annotate("Cluster/c", "note", "a");
        },
        |w| w.annotate("Cluster/c", "note", ()),
    ),
    (Code::InvalidSpec, |w| reason(w, "UpgradeBlocked"), |w| reason(w, "AllReplicasUpToDate")),
    (Code::RestartUnderGo, |w| reason(w, "PendingChange"), |w| reason(w, "AllReplicasUpToDate")),
    (
        Code::ConvertedDatabase,
        |w| {
            w.host(json!({"storage": {"type": "kine"}}));
            w.set("Cluster/c", "metadata.ownerReferences", owned_by("K0smotronControlPlane", "c"));
            w.set(
                "Cluster/c",
                "metadata.managedFields",
                json!([{"operation": "Apply", "fieldsV1": {"f:spec": {}}}]),
            );
        },
        |w| w.delete("Cluster/c"),
    ),
    (Code::TemplateRollsClusters, |w| w.class("v1beta1"), |w| w.class("v1beta2")),
    (Code::NewTunnel, |w| w.tunnel(Some(api::records::TUNNEL_MANIFEST)), |w| w.tunnel(None)),
    (
        Code::DifferentSelector,
        |w| w.set("Cluster/c", "metadata.labels.team", "a"),
        |w| w.set("Cluster/c", "metadata.labels.team", ()),
    ),
    (Code::RestartUnderGo, |w| w.annotate("Cluster/c", "note", "a"), |w| w.annotate("Cluster/c", "note", ())),
    (
        Code::RestartUnderGo,
        |w| w.set("Cluster/c", "spec.resources.limits.cpu", "1"),
        |w| w.set("Cluster/c", "spec.resources", ()),
    ),
    (
        Code::RolloutUnderWay,
        |w| w.set("K0sControlPlane/m", "status.upToDateReplicas", 0),
        |w| w.set("K0sControlPlane/m", "status.upToDateReplicas", 1),
    ),
];

#[test]
fn t34_a_kept_cluster_needs_no_edit_and_the_others_need_theirs_once() {
    let mut world = World::taken_over();
    let edits = |world: &World| judge(world).entries.into_iter().flat_map(|it| it.edits).collect::<Vec<_>>();
    assert!(edits(&world).is_empty());

    world.convert();
    world.set(
        "StatefulSet/kmc-c-etcd",
        "spec.template.spec.containers",
        json!([{"name": "etcd", "image": "etcd:v3.5.13"}]),
    );
    let status = json!({"version": "v1.36.3+k0s.2", "externalAddress": "192.0.2.1"});
    world.merge(
        "Cluster/c",
        json!({"spec": {"version": null, "service": {"type": "NodePort"}}, "status": status}),
    );
    world.annotate("Cluster/c", "clusterctl.cluster.x-k8s.io/block-move", "data");
    world.annotate("Cluster/c", "k0smotron.io/hosted-as", "uid");
    let reference = json!({"apiGroup": "g.test", "kind": "Template", "name": "next"});
    world.set("K0sControlPlane/m", "spec.machineTemplate.spec.infrastructureRef", reference);
    world.observed.template_versions.insert("Template".into(), "v1".into());
    world.merge("Secret/key", json!({"metadata": {"finalizers": ["other", KEY_IN_USE]}, "data": {}}));
    for edit in edits(&world) {
        world.merge(&format!("{}/{}", edit.object.kind, edit.object.name), edit.patch);
    }

    assert!(edits(&world).is_empty());
    assert_eq!(crate::codes(&judge(&world)), [Code::RestartUnderGo].into());
    let reference = json!({"apiVersion": "g.test/v1", "kind": "Template", "name": "next", "namespace": "n"});
    for (kind, name, pointer, expected) in [
        ("Cluster", "c", "/spec/version", json!("v1.36.3+k0s.2")),
        ("Cluster", "c", "/spec/externalAddress", json!("192.0.2.1")),
        (
            "Cluster",
            "c",
            "/metadata/annotations",
            json!({"kubectl.kubernetes.io/last-applied-configuration": "{}"}),
        ),
        ("StatefulSet", "kmc-c", "/spec/updateStrategy/type", json!("RollingUpdate")),
        ("K0sControlPlane", "m", "/spec/machineTemplate/infrastructureRef", reference),
        ("Cluster", "c", "/spec/storage/etcd/image", json!("etcd:v3.5.13")),
        ("Secret", "key", "/metadata/finalizers", json!(["other"])),
    ] {
        assert_eq!(world.inventory().get(&Key::new(kind, "n", name)).pointer(pointer), Some(&expected));
    }
}
