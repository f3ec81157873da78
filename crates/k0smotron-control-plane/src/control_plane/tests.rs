//! What follows from an observation.

mod deletion;

use super::decide::{Step, decide};
use super::observe::{ClusterFacts, HostedFacts, InfrastructureFacts, Observed};
use super::plan::plan;
use api::hosted::{HostedClusterStatus, HostedEndpoint};
use cluster_api::cluster::{ApiEndpoint, ClusterNetwork, NetworkRanges};
use cluster_api::contract::{Contract, InfrastructureCluster};
use cluster_api::reference::ContractVersionedObjectReference;
use reconcile::{ConditionStatus, Effect};
use serde_json::json;

/// A control plane that a Cluster owns and whose `k0smotron.io` Cluster does not exist yet.
fn owned() -> Observed {
    Observed {
        namespace: "ns".into(),
        name: "cp".into(),
        uid: "u-cp".into(),
        has_finalizer: true,
        cluster: Some(ClusterFacts {
            name: "c".into(),
            uid: "u-c".into(),
            exists: true,
            ..ClusterFacts::default()
        }),
        ..Observed::default()
    }
}

/// The control plane of `owned` when one replica serves.
fn serving() -> Observed {
    let status = HostedClusterStatus {
        replicas: Some(1),
        ready_replicas: Some(1),
        updated_replicas: Some(1),
        version: Some("v1.36.3+k0s.0".into()),
        endpoint: Some(HostedEndpoint { host: "10.0.0.1".into(), port: 30443, node: None }),
        ..HostedClusterStatus::default()
    };
    Observed {
        hosted: Some(HostedFacts { uid: "u-h".into(), ours: true, status, ..HostedFacts::default() }),
        ..owned()
    }
}

fn applied(observed: &Observed) -> Vec<serde_json::Value> {
    plan(observed)
        .all_effects()
        .filter_map(|effect| match effect {
            Effect::Apply(object) => serde_json::to_value(object).ok(),
            _ => None,
        })
        .collect()
}

#[test]
fn k38_a_hosted_cluster_without_an_owner_is_taken_back_unless_it_is_the_users_or_was_orphaned() {
    let hosted = HostedFacts { ownerless: true, ..HostedFacts::default() };
    let restored = Observed { hosted: Some(hosted), ..owned() };
    assert_eq!(applied(&restored)[0]["metadata"]["ownerReferences"][0]["uid"], "u-cp");
    assert!(plan(&restored).disruptive);
    assert_eq!(decide(&Observed { has_finalizer: false, ..restored.clone() }), Step::RejectForeign);
    assert_eq!(decide(&Observed { deleting: true, ..restored }), Step::RemoveFinalizer);
}

#[test]
fn k38_a_restored_control_plane_waits_for_its_hosted_cluster_and_keeps_the_id() {
    let mut observed = owned();
    observed.cluster.as_mut().unwrap().id = Some("kube-system:1".into());
    observed.status = plan(&observed).status.unwrap();
    assert_eq!((decide(&observed), applied(&observed).len()), (Step::WaitForRestore, 0));
    observed.hosted = serving().hosted;
    assert_eq!(applied(&observed)[1]["metadata"]["annotations"][api::records::CLUSTER_ID], "kube-system:1");
    observed.status = plan(&observed).status.unwrap();
    observed.hosted = None;
    assert_eq!(decide(&observed), Step::WaitForRestore, "a new one would be empty");
    observed.cluster.as_mut().unwrap().id = None;
    assert_eq!(decide(&observed), Step::Declare);
}

#[test]
fn the_only_event_of_a_copy_that_waits_says_what_it_waits_for() {
    let mut observed = serving();
    observed.spec.restore = Some(api::backup::Restore { snapshot: Some("nightly".into()) });
    let conditions =
        [("Available", "confirm it"), ("ControlPlaneFunctional", "confirm it"), ("EtcdHealthy", "")];
    let conditions = conditions.map(|(type_, message)| {
        json!({"type": type_, "status": "False", "reason": "Restoring", "message": message, "lastTransitionTime": "2026-01-01T00:00:00Z"})
    });
    observed.hosted.as_mut().unwrap().status.conditions = serde_json::from_value(json!(conditions)).unwrap();
    let events: Vec<_> =
        plan(&observed).events.into_iter().map(|it| format!("{}: {}", it.reason, it.message)).collect();
    assert_eq!(events, ["Restoring: confirm it"]);
}

#[test]
fn without_an_owning_cluster_nothing_is_written() {
    let observed = Observed { cluster: None, has_finalizer: false, ..owned() };
    assert_eq!(decide(&observed), Step::WaitForCluster);
    let plan = plan(&observed);
    assert!(plan.all_effects().next().is_none() && plan.status.is_none());
}

#[test]
fn h_44_it_becomes_one_hosted_cluster_with_the_name_of_its_cluster() {
    let mut observed = owned();
    observed.watch_filter = Some("blue".into());
    let labels = "k0smotron.io/conversion-dropped-service.labels";
    observed.former_service.insert(labels.into(), "not JSON".into());
    let object = &applied(&observed)[0];
    assert_eq!(object["metadata"]["name"], "c");
    assert_eq!(
        object["metadata"]["annotations"][labels], "not JSON",
        "that Cluster reads it, and reports the error"
    );
    assert_eq!(object["metadata"]["labels"]["cluster.x-k8s.io/cluster-name"], "c");
    assert_eq!(object["metadata"]["labels"]["cluster.x-k8s.io/watch-filter"], "blue");
    let owner = &object["metadata"]["ownerReferences"][0];
    assert_eq!((owner["name"].as_str(), owner.get("controller")), (Some("cp"), None), "a plain owner");
}

#[test]
fn h_44_two_address_families_become_dual_stack_and_the_users_own_values_win() {
    let mut observed = owned();
    let ranges = |blocks: &[&str]| {
        Some(NetworkRanges { cidr_blocks: blocks.iter().map(|b| (*b).to_owned()).collect() })
    };
    observed.cluster.as_mut().unwrap().network = Some(ClusterNetwork {
        pods: ranges(&["10.1.0.0/16", "fd01::/108"]),
        services: ranges(&["10.2.0.0/16", "fd02::/108"]),
        service_domain: Some("theirs.local".into()),
        ..ClusterNetwork::default()
    });
    observed.spec.k0s_config =
        serde_json::from_value(json!({"spec": {"network": {"clusterDomain": "mine.local"}}})).unwrap();
    let network = &applied(&observed)[0]["spec"]["k0sConfig"]["spec"]["network"];
    assert_eq!(
        *network,
        json!({
            "podCIDR": "10.1.0.0/16", "serviceCIDR": "10.2.0.0/16", "clusterDomain": "mine.local",
            "dualStack": {"enabled": true, "IPv6podCIDR": "fd01::/108", "IPv6serviceCIDR": "fd02::/108"},
        })
    );
}

#[test]
fn h_7_a_hosted_cluster_of_somebody_else_is_never_written() {
    let mut observed = serving();
    observed.hosted.as_mut().unwrap().ours = false;
    assert_eq!(decide(&observed), Step::RejectForeign);
    assert!(plan(&observed).all_effects().next().is_none());
    observed.deleting = true;
    assert_eq!(decide(&observed), Step::RemoveFinalizer, "and it is not deleted either");
}

#[test]
fn the_hosted_cluster_of_a_former_control_plane_of_this_name_is_waited_for() {
    let mut observed = serving();
    let hosted = observed.hosted.as_mut().unwrap();
    (hosted.ours, hosted.former) = (false, true);
    assert_eq!(decide(&observed), Step::WaitForFormerHosted);
    assert!(plan(&observed).all_effects().next().is_none());
}

#[test]
fn a_hosted_cluster_of_the_go_implementation_is_left_alone_until_it_is_deleted() {
    let (mut annotated, mut reported) = (serving(), serving());
    annotated.hosted.as_mut().unwrap().go = Some(Box::default());
    let condition = json!({"type": "Reconciled", "status": "False", "reason": "NotTakenOver",
        "message": "why", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    reported.hosted.as_mut().unwrap().status.conditions = vec![serde_json::from_value(condition).unwrap()];
    for mut observed in [annotated.clone(), reported] {
        observed.status.version = Some("v1.33.1+k0s.0".into());
        let plan = plan(&observed);
        assert_eq!((plan.step, plan.all_effects().count()), ("NotTakenOver", 0));
        assert!(plan.status.is_none_or(|status| status == observed.status));
        observed.deleting = true;
        assert_eq!(decide(&observed), Step::DeleteHosted);
    }
    annotated.hosted.as_mut().unwrap().status.template =
        serde_json::from_value(json!({"layout": "1", "inputs": "i"})).unwrap();
    assert_eq!(decide(&annotated), Step::Declare, "its StatefulSet is ours");
}

#[test]
fn t11_a_difference_is_named_at_the_take_over_and_applied_later() {
    let mut observed = serving();
    let mut spec = super::objects::spec(&observed);
    (spec.external_address, spec.service_account) = (Some("192.0.2.1".into()), Some("own".into()));
    let hosted = observed.hosted.as_mut().unwrap();
    hosted.go.get_or_insert_default().spec = spec;
    hosted.status.template = serde_json::from_value(json!({"layout": "go", "inputs": "i"})).unwrap();
    observed.status.observed_generation = None;
    let first = plan(&observed);
    assert!(first.all_effects().next().is_none() && first.message.contains("in spec.serviceAccount;"));
    observed.status.observed_generation = Some(1);
    let removal = json!({"spec": {"serviceAccount": null}});
    assert!(
        matches!(plan(&observed).effects.last(), Some(reconcile::Effect::Patch { patch, .. }) if *patch == removal)
    );
}

#[test]
fn an_invalid_field_is_reported_here_too() {
    let mut observed = serving();
    let invalid = json!({"type": "Reconciled", "status": "False", "reason": "InvalidSpec",
        "message": "spec.k0sConfig.spec.netwrok: unknown", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    observed.hosted.as_mut().unwrap().status.conditions = vec![serde_json::from_value(invalid).unwrap()];
    let plan = plan(&observed);
    let reconciled = plan.conditions.iter().find(|condition| condition.type_ == "Reconciled").unwrap();
    assert_eq!((reconciled.status, reconciled.reason.as_str()), (ConditionStatus::False, "InvalidSpec"));
    assert!(plan.events.iter().any(|event| event.warning && event.reason == "InvalidSpec"));
}

#[test]
fn h_79_a_rejected_configuration_is_reported_here_too() {
    let mut observed = serving();
    reports(&mut observed, "ConfigApplied", "False", "Rejected");
    assert!(plan(&observed).events.iter().any(|event| event.warning && event.reason == "Rejected"));
}

fn with_infrastructure(contract: Contract, managed_by_us: bool, body: &serde_json::Value) -> Observed {
    let mut observed = serving();
    observed.cluster.as_mut().unwrap().infrastructure = Some(InfrastructureFacts {
        reference: ContractVersionedObjectReference {
            api_group: "infrastructure.cluster.x-k8s.io".into(),
            kind: "RemoteCluster".into(),
            name: "rc".into(),
        },
        version: "v1beta2".into(),
        uid: "u-rc".into(),
        contract,
        managed_by_us,
        facts: InfrastructureCluster::of(body),
    });
    observed
}

fn reports(observed: &mut Observed, type_: &str, status: &str, reason: &str) {
    let condition = json!({"type": type_, "status": status, "reason": reason, "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z"});
    observed.hosted.as_mut().unwrap().status.conditions = vec![serde_json::from_value(condition).unwrap()];
}

#[test]
fn managed_infrastructure_is_marked_by_its_contract_and_the_control_plane_is_not_available_before() {
    let (older, newer) = (Contract::V1Beta1, Contract::V1Beta2);
    for (contract, marked) in [(older, newer), (newer, older), (older, older), (newer, newer)] {
        let mut observed = with_infrastructure(contract, true, &marked.provisioned());
        reports(&mut observed, "Available", "True", "Available");
        let plan = plan(&observed);
        let written = plan.all_effects().find_map(|effect| match effect {
            Effect::ApplyStatus(object) => Some(object.data.clone()),
            _ => None,
        });
        assert_eq!(written, (contract != marked).then(|| contract.provisioned()));
        assert_eq!(plan.conditions[0].status, ConditionStatus::from(contract == marked));
    }
}

#[test]
fn k39_managed_infrastructure_is_marked_when_the_api_has_answered() {
    let left = std::time::Duration::from_secs(7);
    let marks =
        |observed: &Observed| plan(observed).all_effects().any(|it| matches!(it, Effect::ApplyStatus(_)));
    let mut observed = with_infrastructure(Contract::V1Beta2, true, &json!({}));
    reports(&mut observed, "Available", "True", "Available");
    observed.cluster.as_mut().unwrap().awaits_api = Some(left);
    observed.hosted.as_mut().unwrap().status.dynamic_config = None;
    assert!(!marks(&observed));
    let waiting = plan(&observed);
    assert_eq!(waiting.requeue, reconcile::Requeue::In(left));
    assert!(waiting.conditions[0].message.contains("first answer"), "{:?}", waiting.conditions[0]);

    let answered = api::hosted::DynamicConfigStatus {
        digest: "d".into(),
        workload_uid: Some("u".into()),
        agent_port: None,
    };
    observed.hosted.as_mut().unwrap().status.dynamic_config = Some(answered);
    assert!(marks(&observed));
}

#[test]
fn lost_data_is_not_hidden_by_the_replicas_that_it_keeps_down() {
    let mut observed = serving();
    let mut all = Vec::new();
    for (type_, reason) in [
        ("Available", "DataMissing"),
        ("ControlPlaneFunctional", "NoReadyReplicas"),
        ("Reconciled", "DataMissing"),
    ] {
        reports(&mut observed, type_, "False", reason);
        all.append(&mut observed.hosted.as_mut().unwrap().status.conditions);
    }
    observed.hosted.as_mut().unwrap().status.conditions = all;
    assert_eq!(plan(&observed).conditions[0].reason, "DataMissing");
}

#[test]
fn infrastructure_that_cannot_be_read_is_reported() {
    let mut observed = serving();
    observed.cluster.as_mut().unwrap().infrastructure_unknown = Some("no CRD".into());
    assert!(plan(&observed).conditions.iter().any(|it| it.reason == "InfrastructureUnknown"));
}

#[test]
fn a_refused_change_of_the_endpoint_is_told_from_other_failures_and_hides_no_invalid_field() {
    let reason = |observed: &Observed, effect: usize, code, message: &str| {
        let answer = kube::core::Status { code, message: message.into(), ..Default::default() };
        let (effect, error) = (&plan(observed).independent[effect], kube::Error::Api(Box::new(answer)));
        super::infrastructure::endpoint_refused(observed, effect, &error).map(|it| it.reason)
    };
    let former = json!({"spec": {"controlPlaneEndpoint": {"host": "former", "port": 1}}});
    let mut observed = with_infrastructure(Contract::V1Beta1, false, &former);
    assert_eq!(reason(&observed, 0, 403, "admission webhook denied the request").unwrap(), "EndpointRefused");
    assert_eq!(reason(&observed, 0, 403, "User cannot patch"), None);
    assert_eq!(reason(&observed, 0, 500, "failed calling webhook"), None);
    assert_eq!(reason(&observed, 1, 422, "the Cluster is invalid"), None);
    reports(&mut observed, "Reconciled", "False", "InvalidSpec");
    assert_eq!(reason(&observed, 0, 422, "field is immutable").unwrap(), "InvalidSpec");
}

#[test]
fn the_endpoint_is_written_where_it_differs() {
    let mut observed = with_infrastructure(Contract::V1Beta2, false, &json!({}));
    let kinds = |observed: &Observed| {
        applied(observed).iter().map(|o| o["kind"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(kinds(&observed), ["Cluster", "RemoteCluster", "Cluster"]);
    let endpoint = ApiEndpoint { host: "10.0.0.1".into(), port: 30443 };
    let cluster = observed.cluster.as_mut().unwrap();
    cluster.endpoint = Some(endpoint.clone());
    cluster.infrastructure.as_mut().unwrap().facts.endpoint = Some(endpoint);
    assert_eq!(
        kinds(&observed),
        ["Cluster", "Cluster"],
        "both are applied each time, and the driver skips what would change nothing"
    );
}

#[test]
fn a_port_that_a_topology_restores_is_not_written_again() {
    for (in_topology, host, published, written) in [
        (true, "10.0.0.1", 30443, false),
        (false, "10.0.0.1", 30443, true),
        (true, "former", 30443, true),
        (true, "10.0.0.1", 6443, true),
    ] {
        let body = json!({"spec": {"controlPlaneEndpoint": {"host": host, "port": 6443}}});
        let mut observed = with_infrastructure(Contract::V1Beta2, false, &body);
        let cluster = observed.cluster.as_mut().unwrap();
        cluster.in_topology = in_topology;
        cluster.endpoint = Some(ApiEndpoint { host: "10.0.0.1".into(), port: published });
        assert_eq!(applied(&observed).iter().any(|it| it["kind"] == "RemoteCluster"), written);
    }
}

#[test]
fn the_cluster_gets_the_identity_of_its_workload_cluster() {
    let mut observed = serving();
    let identity = |observed: &Observed| {
        applied(observed)[1]["metadata"]["annotations"]["k0sproject.io/cluster-id"].clone()
    };
    assert!(identity(&observed).is_null());
    let known = api::hosted::DynamicConfigStatus {
        digest: "d".into(),
        workload_uid: Some("u-workload".into()),
        agent_port: None,
    };
    observed.hosted.as_mut().unwrap().status.dynamic_config = Some(known);
    assert_eq!(identity(&observed), "kube-system:u-workload");
}

#[test]
fn a_control_plane_is_initialized_by_a_ready_replica_with_an_endpoint_and_stays_so() {
    let initialized = |observed: &Observed| {
        plan(observed).status.unwrap().initialization.unwrap().control_plane_initialized.unwrap()
    };
    assert!(!initialized(&owned()));
    let mut observed = serving();
    assert!(initialized(&observed));
    observed.status = plan(&observed).status.unwrap();
    observed.hosted.as_mut().unwrap().status.ready_replicas = Some(0);
    assert!(initialized(&observed), "it stays true when the replica is lost");
}

#[test]
fn versions_are_reported_oldest_first_during_a_rollout() {
    let mut observed = serving();
    observed.spec.version = Some("v1.36.4+k0s".into());
    let hosted = &mut observed.hosted.as_mut().unwrap().status;
    (hosted.replicas, hosted.updated_replicas) = (Some(3), Some(1));
    let versions = plan(&observed).status.unwrap().versions;
    let counts: Vec<_> = versions.iter().map(|count| (count.version.as_str(), count.replicas)).collect();
    assert_eq!(counts, [("v1.36.3+k0s", 2), ("v1.36.4+k0s", 1)]);
}

/// Cluster API upgrades the workers as soon as it reads the new version here.
#[test]
fn k_18_a_new_version_is_not_reported_before_it_runs() {
    let mut observed = serving();
    observed.spec.version = Some("v1.36.4+k0s".into());
    let status = plan(&observed).status.unwrap();
    assert_eq!(status.version.as_deref(), Some("v1.36.3+k0s"), "the counts are those of the former version");
    let counts: Vec<_> =
        status.versions.iter().map(|count| (count.version.as_str(), count.replicas)).collect();
    assert_eq!(counts, [("v1.36.3+k0s", 1)]);
}

#[test]
fn k_28_a_move_is_blocked_unless_the_data_source_is_known_to_name_a_server() {
    for (source, is_blocked) in
        [(json!({"inPod": ""}), true), (json!({"missing": ""}), true), (json!({"known": ""}), false)]
    {
        let mut observed = json!(owned());
        observed["spec"] = json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}}});
        observed["source"] = source;
        let object = &applied(&serde_json::from_value(observed).unwrap())[0];
        assert_eq!(
            object["metadata"]["annotations"][cluster_api::names::ANNOTATION_BLOCK_MOVE].is_string(),
            is_blocked
        );
    }
}

#[test]
fn moves_and_restores_name_what_the_workers_lack_and_never_answer_a_former_spec() {
    let mut observed = Observed {
        workers: 2,
        without_node: vec!["new".into()],
        node_gone: vec!["late".into()],
        ..serving()
    };
    let theirs = [("ReadyToMove", "True", "ReadyToMove"), ("Restoring", "False", "Restored")].map(|(type_, status, reason)| {
        json!({"type": type_, "status": status, "reason": reason, "message": "", "lastTransitionTime": "2026-06-01T12:00:00Z"})
    });
    observed.hosted.as_mut().unwrap().status.conditions = serde_json::from_value(json!(theirs)).unwrap();
    let find = |observed: &Observed, type_| {
        plan(observed).conditions.into_iter().find(|it| it.type_ == type_).unwrap()
    };
    assert!(find(&observed, "Restoring").message.contains("Machines late are gone"));
    assert!(find(&observed, "ReadyToMove").message.contains("spec.externalAddress"));
    observed.spec.external_address = Some("api.example.com".into());
    assert!(find(&observed, "ReadyToMove").message.contains("without a Node: new"));
    observed.without_node.clear();
    assert_eq!(find(&observed, "ReadyToMove").status, ConditionStatus::True);
    observed.hosted.as_mut().unwrap().is_behind = true;
    assert_eq!(find(&observed, "ReadyToMove").status, ConditionStatus::Unknown);
}

#[test]
fn k0s31_other_ranges_of_the_cluster_change_nothing_that_runs() {
    let mut observed = serving();
    let mut apply = |pods: &[&str], services: &[&str], reason: &str| {
        let network = json!({"pods": {"cidrBlocks": pods}, "services": {"cidrBlocks": services}});
        observed.cluster.as_mut().unwrap().network = serde_json::from_value(network).unwrap();
        let warnings: Vec<_> = super::ranges::warnings(&observed).map(|it| it.reason).collect();
        let mut hosted = applied(&observed).remove(0);
        let condition = json!({
            "type": "Reconciled", "status": "", "reason": reason, "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z",
        });
        hosted["status"] = json!({"version": "v1.36.3+k0s.0", "conditions": [condition]});
        let hosted: api::HostedCluster = serde_json::from_value(hosted).unwrap();
        observed.hosted.as_mut().unwrap().ranges = super::ranges::running(&hosted);
        (hosted.spec, warnings.concat())
    };
    assert_eq!(apply(&["10.0.0.0/16"], &["wrong"], "InvalidSpec").1, "AddressInRange");
    assert_eq!(apply(&["10.244.0.0/16", "fd00::/56"], &["10.96.0.0/12"], "InvalidSpec").1, "RangeNotUsed");
    let (pods, services) = (["192.168.0.0/16", "fd00::/56"], ["10.128.0.0/12", "fd01::/108"]);
    let first = apply(&pods, &services, "Reconciled");
    assert_eq!(first.1, "", "a refused range can be corrected");
    for reason in ["InvalidSpec", "Reconciled"] {
        assert_eq!(
            apply(&["10.244.0.0/16"], &["10.96.0.0/12"], reason),
            (first.0.clone(), "RangesKept".into())
        );
    }
    assert_eq!(apply(&pods, &services, "Reconciled"), first);
}
