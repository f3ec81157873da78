//! Creating, scaling and deleting a cluster: one rule per test.

use kube::ResourceExt as _;
use reconcile::{ConditionStatus, Effect, Requeue};

use super::settled::{ETCD, SQLITE, condition, settled};
use super::world::{after, created, effects, exposed, with_keys, with_spec};
use crate::certificates::tests::kept_cas;
use crate::observed::{ForeignObject, Request};
use crate::reconcile::plan;

/// Nothing else can be built before the Service has an address.
#[test]
fn the_finalizer_the_service_and_the_cas_come_first() {
    let plan = plan(&with_spec(SQLITE));
    assert_eq!(
        effects(&plan),
        ["AddFinalizer", "apply Service kmc-one", "MakeKeys { cas: [Ca, Proxy, Sa], certificates: [] }"]
    );
}

/// Each object comes after those that it refers to.
#[test]
fn with_an_address_everything_else_is_declared_in_the_order_of_requests() {
    let plan = plan(&exposed(with_keys(with_spec(ETCD))));
    let effects = effects(&plan);
    let place = |what: &str| {
        effects
            .iter()
            .position(|effect| effect.contains(what))
            .unwrap_or_else(|| panic!("no {what} in {effects:?}"))
    };
    let order = [
        "AddFinalizer",
        "Service kmc-one",
        "telemetry",
        "kmc-one-config",
        "WriteConfig",
        "Service kmc-one-etcd",
        "etcd-members",
        "StatefulSet kmc-one-etcd",
        "StatefulSet kmc-one",
    ];
    assert!(
        order.windows(2).all(|pair| place(pair[0]) < place(pair[1]) || pair[1] == "StatefulSet kmc-one"),
        "{effects:?}"
    );
    assert!(matches!(plan.effects.last(), Some(Effect::Apply(object)) if object.name_any() == "kmc-one"));
}

/// The test uses `spec: {}`. Without any spec the API server sets the type of the Service to NodePort.
#[test]
fn an_empty_spec_is_an_etcd_cluster_behind_a_cluster_ip() {
    let plan =
        plan(&created("{apiVersion: k0smotron.io/v1beta2, kind: Cluster, metadata: {name: one}, spec: {}}"));
    assert_eq!(effects(&plan)[1], "apply Service kmc-one");
    assert!(
        effects(&plan)[2].contains("certificates: [ApiserverEtcdClient, EtcdServer, EtcdPeer, Operator]")
    );
}

#[test]
fn a_cluster_with_ready_replicas_is_settled_and_available() {
    for spec in [SQLITE, ETCD] {
        let plan = plan(&settled(spec));
        assert_eq!(plan.step, "Settled", "{spec}: {}", plan.message);
        assert_eq!(condition(&plan, "Available").status, ConditionStatus::True);
        assert!(
            plan.all_effects().all(|effect| matches!(effect, Effect::Apply(_) | Effect::AddFinalizer)),
            "{:?}",
            effects(&plan)
        );
        assert!(
            matches!(plan.requeue, Requeue::In(wait) if wait.as_secs() > 86_400 * 100),
            "{:?}",
            plan.requeue
        );
    }
}

/// H-28.
#[test]
fn scaling_changes_the_statefulset_alone_and_restarts_nothing() {
    let mut observed = settled(ETCD);
    let before = observed.control_plane.clone().unwrap();
    observed.spec.replicas = Some(2);
    observed.spec.storage = serde_json::from_value(serde_json::json!({"etcd": {"replicas": 3}})).unwrap();
    let next = plan(&observed);
    let scaled = after(observed, &next);
    let set = scaled.control_plane.unwrap();
    assert_eq!(
        (set.fact.replicas, &set.fact.template, &set.annotations),
        (2, &before.fact.template, &before.annotations)
    );
}

/// H-7.
#[test]
fn an_object_of_somebody_else_is_never_written() {
    let mut observed = with_spec(SQLITE);
    let owner = Some("Cluster on".into());
    observed.foreign = vec![ForeignObject { object: "StatefulSet kmc-one".into(), owner }];
    let plan = plan(&observed);
    assert!(plan.all_effects().next().is_none());
    assert_eq!(condition(&plan, "Reconciled").reason, "ApplyFailed");
    assert!(condition(&plan, "Reconciled").message.contains("Cluster on"));
}

/// H-37.
#[test]
fn without_a_load_balancer_address_all_but_the_control_plane_is_created() {
    let plan = plan(&exposed(with_keys(with_spec("service: {type: LoadBalancer}"))));
    let effects = effects(&plan);
    assert!(effects.contains(&"apply StatefulSet kmc-one-etcd".to_owned()));
    assert!(!effects.contains(&"apply StatefulSet kmc-one".to_owned()));
    assert_eq!(condition(&plan, "ControlPlaneExposed").reason, "WaitingForAddress");
}

/// H-56.
#[test]
fn deletion_begins_with_the_control_plane_and_needs_no_valid_spec() {
    let mut observed = kept_cas::with_copy(settled(ETCD));
    observed.deleting = true;
    observed.spec.version = Some("nonsense".into());
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one"]);
    assert!(plan(&observed).disruptive, "PVCs may be deleted with it, so it is decided again on live reads");
    observed.control_plane = None;
    assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one-etcd"]);
    observed.etcd = None;
    let last = plan(&observed);
    assert_eq!(effects(&last), ["RemoveFinalizer"]);
    assert!(
        last.events
            .iter()
            .any(|event| event.reason == "VolumesKept" && event.message.contains("etcd-data-kmc-one-etcd-0"))
    );
}

/// H-56.
#[test]
fn join_token_requests_are_deleted_before_the_pods() {
    let mut observed = settled(SQLITE);
    observed.deleting = true;
    observed.requests = vec![Request { namespace: "other".into(), name: "edge".into(), uid: "u".into() }];
    assert_eq!(effects(&plan(&observed)), ["delete JoinTokenRequest edge", "delete StatefulSet kmc-one"]);
}

#[test]
fn h_101_etcd_outlives_the_pods_of_the_control_plane_unless_they_hang() {
    let mut observed = settled(ETCD);
    (observed.deleting, observed.deleted, observed.control_plane) = (true, Some(observed.now), None);
    assert!(effects(&plan(&observed)).is_empty());
    let (mut stopped, mut late) = (observed.clone(), observed.clone());
    stopped.pods.clear();
    late.now += jiff::SignedDuration::from_secs(15);
    assert_ne!(plan(&observed).requeue, plan(&late).requeue, "no event says that the time is over");
    for observed in [stopped, late] {
        assert_eq!(effects(&plan(&observed)), ["delete StatefulSet kmc-one-etcd"]);
    }
}
