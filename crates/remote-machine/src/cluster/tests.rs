use api::remote_cluster::ClusterInitialization;
use reconcile::Condition;

use super::decide::{Step, decide};
use super::observe::ClusterFacts;
use super::plan::plan;
use super::*;

fn observed(remote: &serde_json::Value, cluster: impl Into<Option<ClusterFacts>>) -> Observed {
    serde_json::from_value(serde_json::json!({"remote": remote, "cluster": cluster.into()})).unwrap()
}

fn owner(kind: &str, has_endpoint: bool) -> ClusterFacts {
    ClusterFacts { control_plane_kind: Some(kind.into()), has_endpoint }
}

#[test]
fn r26_it_is_provisioned_at_once_without_waiting_for_an_endpoint() {
    let plan = plan(&observed(
        &serde_json::json!({"metadata": {"generation": 2}}),
        owner("K0smotronControlPlane", false),
    ));
    let status = plan.status.unwrap();
    assert_eq!(status.initialization, Some(ClusterInitialization { provisioned: Some(true) }));
    assert_eq!(status.observed_generation, Some(2));
    assert_eq!(plan.conditions, [Condition::copied("Ready", true, "Ready", "")]);
    assert!(plan.effects.is_empty());
}

#[test]
fn k39_it_waits_for_a_new_hosted_control_plane_but_never_stops_being_provisioned() {
    let left = std::time::Duration::from_secs(7);
    let mut new = observed(&serde_json::json!({}), owner("K0smotronControlPlane", true));
    new.awaits_api = Some(left);
    let waiting = plan(&new);
    assert_eq!(
        (waiting.status.unwrap().initialization, waiting.requeue),
        (None, reconcile::Requeue::In(left))
    );
    assert_eq!(waiting.conditions[0].reason, "WaitingForAPI");

    new.remote.status = plan(&Observed { awaits_api: None, ..new.clone() }).status;
    assert_eq!(decide(&new), Step::Report { endpoint: None });
}

#[test]
fn r26_a_missing_endpoint_of_a_control_plane_on_machines_is_reported() {
    let missing = plan(&observed(&serde_json::json!({}), owner("K0sControlPlane", false)));
    assert_eq!(missing.conditions[1].reason, "EndpointMissing");
    assert_eq!(missing.events.len(), 1);
    let empty = serde_json::json!({"spec": {"controlPlaneEndpoint": {}}});
    assert_eq!(
        decide(&observed(&empty, owner("K0sControlPlane", false))),
        Step::Report { endpoint: Some(false) }
    );
    let here = serde_json::json!({"spec": {"controlPlaneEndpoint": {"host": "h", "port": 6443}}});
    assert_eq!(
        decide(&observed(&here, owner("K0sControlPlane", false))),
        Step::Report { endpoint: Some(true) }
    );
    assert_eq!(
        decide(&observed(&empty, owner("K0sControlPlane", true))),
        Step::Report { endpoint: Some(true) }
    );
}

#[test]
fn r26_one_that_somebody_else_manages_or_nobody_owns_is_not_written() {
    let managed = serde_json::json!({"metadata": {"annotations": {"cluster.x-k8s.io/managed-by": ""}}});
    assert_eq!(plan(&observed(&managed, owner("K0sControlPlane", false))).status, None);
    assert_eq!(plan(&observed(&serde_json::json!({}), None)).status, None);
}

#[test]
fn r48_the_domains_of_controllers_survive_the_limit_and_a_missing_template() {
    let mut observed = observed(&serde_json::json!({}), owner("K0sControlPlane", true));
    observed.domains = (100..250).map(|number| (number.to_string(), vec!["workers".to_owned()])).collect();
    observed.domains.insert("z".into(), vec!["workers".into(), "controllers".into()]);
    observed.control_plane_pool = Some("controllers".into());
    let status = plan(&observed).status.unwrap();
    let all: Vec<_> = status.failure_domains.iter().map(|it| (&*it.name, it.control_plane)).collect();
    assert_eq!(all[98..], [("198", Some(false)), ("z", Some(true))]);
    (observed.remote.status, observed.control_plane_pool) = (Some(status.clone()), None);
    assert_eq!(plan(&observed).status, Some(status));
}

#[test]
fn i24_an_endpoint_that_the_cluster_does_not_take_is_reported() {
    let remote = serde_json::json!({"spec": {"controlPlaneEndpoint": {"host": "new", "port": 6443}}});
    for (kind, host, expected) in [
        ("K0sControlPlane", "old", "EndpointIgnored"),
        ("K0sControlPlane", "new", ""),
        ("K0smotronControlPlane", "old", ""),
    ] {
        let endpoint = Some(cluster_api::ApiEndpoint { host: host.into(), port: 6443 });
        let events = plan(&Observed { endpoint, ..observed(&remote, owner(kind, true)) }).events;
        assert_eq!(events.into_iter().map(|it| it.reason).collect::<String>(), expected);
    }
}

#[test]
fn k0s32_a_host_inside_a_range_is_named_and_holds_nothing_up() {
    let cluster = serde_json::json!({"metadata": {}, "spec": {"clusterNetwork": {"pods": {"cidrBlocks": ["192.168.0.0/16"]}}}});
    let hosts = [["RemoteMachine", "a", "192.0.2.1"], ["RemoteMachine", "b", "192.168.1.5"]];
    let overlaps = ranges::overlaps(&serde_json::from_value(cluster).unwrap(), hosts.into_iter());
    let plan =
        plan(&Observed { overlaps, ..observed(&serde_json::json!({}), owner("K0sControlPlane", true)) });
    assert_eq!((plan.step, plan.events.len()), ("Settled", 1));
    assert!(plan.events[0].message.contains("192.168.1.5 of RemoteMachine b is inside the pod range"));
}
