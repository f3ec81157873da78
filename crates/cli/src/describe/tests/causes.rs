//! Each cause is shown once, and ahead of its symptoms.

use serde_json::{Value, json};

use super::{Gathered, core, hosted, object, shown};

const DOWN: &str = "Unknown ConnectionDown the workload cluster does not answer";
const NO_ENDPOINT: &str = "EndpointReachable False EndpointUnreachable api.test:443 does not answer";

/// The reasons in the order in which they are printed.
fn reasons(gathered: &Gathered) -> Vec<String> {
    let text = shown(gathered);
    let lines: Vec<_> = text.lines().collect();
    let headings = lines.windows(2).filter(|it| it[1].contains("why:  "));
    headings.filter_map(|it| it[0].split([' ', '│']).find(|word| !word.is_empty())).map(Into::into).collect()
}

fn pod(name: &str, state: &Value) -> Value {
    let container = if name.contains("etcd") { "etcd" } else { "controller" };
    let status = json!({"status": {"containerStatuses": [{"name": container, "state": state}]}});
    object("v1", "Pod", name, &["Ready False ContainersNotReady"], status)
}

fn standalone(conditions: &[&str], others: Vec<Value>) -> Gathered {
    Gathered { hosted: Some(hosted(conditions)), others, ..Gathered::default() }
}

fn machine(name: &str, conditions: &[&str]) -> Value {
    let labels = name.starts_with('c').then(|| json!({"cluster.x-k8s.io/control-plane": ""}));
    let spec = json!({"infrastructureRef": {"kind": "RemoteMachine", "name": name}});
    core("Machine", name, conditions, json!({"metadata": {"labels": labels}, "spec": spec}))
}

fn host(name: &str, condition: &str) -> Value {
    object("infrastructure.cluster.x-k8s.io/v1beta2", "RemoteMachine", name, &[condition], json!({}))
}

fn with_control_plane(kind: &str, conditions: &[&str], mut others: Vec<Value>) -> Gathered {
    others.push(object("controlplane.cluster.x-k8s.io/v1beta2", kind, "shop", conditions, json!({})));
    let spec = json!({"spec": {"controlPlaneRef": {"kind": kind, "name": "shop"}}});
    let now = "2026-01-01T00:03:00Z".parse().unwrap();
    Gathered { cluster: Some(core("Cluster", "shop", &[], spec)), others, now, ..Gathered::default() }
}

#[test]
fn a_cluster_that_does_not_answer_says_so_once() {
    let mut machines = Vec::from(["c0", "c1"].map(|it| machine(it, &[&format!("APIServerHealthy {DOWN}")])));
    machines.push(machine("w", &["Ready Unknown ReadyUnknown * NodeHealthy: Last successful probe at 1"]));
    let conditions = [
        "Available False ConnectionDown timeout",
        "Reconciled False ConnectionDown no Machine is created: timeout; restore it",
        "EtcdClusterHealthy Unknown ConnectionDown timeout",
        NO_ENDPOINT,
    ];
    let found = reasons(&with_control_plane("K0sControlPlane", &conditions, machines));
    assert_eq!(found, ["ConnectionDown", "EndpointUnreachable"]);
}

#[test]
fn a_hibernation_is_shown_once_without_its_symptoms() {
    let own = [
        "Available False Hibernated set spec.hibernate to false",
        "ControlPlaneFunctional False Hibernated set spec.hibernate to false",
        "ConfigApplied False Pending it is about to be applied",
        "EtcdHealthy False Hibernated",
        NO_ENDPOINT,
    ];
    let worker = machine("w", &["Ready Unknown ReadyUnknown * NodeHealthy: Last successful probe at 1"]);
    let above = [own[0], "EtcdClusterHealthy False Hibernated", NO_ENDPOINT];
    let gathered = with_control_plane("K0smotronControlPlane", &above, vec![worker]);
    assert_eq!(reasons(&Gathered { hosted: Some(hosted(&own)), ..gathered }), ["Hibernated"]);
}

#[test]
fn a_missing_service_does_not_hide_why_nothing_is_created() {
    let refusal = "Reconciled False VolumesOfFormerCluster PVCs of a deleted cluster of this name exist";
    let not_created = "ControlPlaneExposed False WaitingForAddress the Service is being created";
    assert_eq!(reasons(&standalone(&[not_created, refusal], Vec::new())), ["VolumesOfFormerCluster"]);
    let no_address = "ControlPlaneExposed False WaitingForAddress the load balancer has no address";
    assert_eq!(reasons(&standalone(&[no_address, refusal], Vec::new()))[0], "WaitingForAddress");
}

#[test]
fn a_restart_that_is_held_back_is_not_announced() {
    let held = "0 of 1 replicas are up to date; pods with the database are not restarted, because their PVCs have been deleted";
    for cause in
        ["Resilient False VolumesDeleted replace its member", "CertificatesAvailable False CALost it is gone"]
    {
        let own = [
            "Available True Available",
            &format!("ControlPlaneUpToDate False NotAllReplicasUpToDate {held}"),
            cause,
        ];
        let above = [own[0], &format!("RollingOut True RollingOut {held}"), cause];
        let gathered = Gathered {
            hosted: Some(hosted(&own)),
            ..with_control_plane("K0smotronControlPlane", &above, Vec::new())
        };
        assert_eq!(reasons(&gathered), [cause.split(' ').nth(2).unwrap()]);
        assert!(!shown(&gathered).contains("Retain"));
    }
}

#[test]
fn an_image_of_etcd_that_cannot_be_pulled_is_the_only_cause_and_has_its_own_field() {
    let pull = json!({"waiting": {"reason": "ErrImagePull", "message": "no such image"}});
    let crash = json!({"terminated": {"reason": "Error", "exitCode": 1, "message": "Error: timed out"}});
    let conditions = [
        "Available False NoReadyReplicas kmc-shop-0: Error",
        "ControlPlaneUpToDate False RolloutStalled kmc-shop-etcd-1 cannot start: no such image; correct the spec",
        "EtcdHealthy False QuorumLost 0 of 2 are Ready (kmc-shop-etcd-0: no such image); nothing is changed",
        "ControlPlaneComponentsHealthy Unknown InspectionFailed no replica answers",
        NO_ENDPOINT,
    ];
    let pods = vec![pod("kmc-shop-0", &crash), pod("kmc-shop-etcd-0", &pull), pod("kmc-shop-etcd-1", &pull)];
    let gathered = standalone(&conditions, pods);
    assert_eq!(reasons(&gathered), ["ImageNotPulled", "Crashing"]);
    let text = shown(&gathered);
    assert!(text.contains("Set spec.storage.etcd.image") && !text.contains("spec.version"), "{text}");
    assert!(text.contains("as Pod kmc-shop-etcd-0"), "{text}");
}

#[test]
fn a_crash_that_a_condition_quotes_is_shown_once() {
    let crash = json!({"terminated": {"reason": "Error", "exitCode": 1, "message": "panic: no log"}});
    let conditions =
        ["EtcdHealthy False MemberNotReady not Ready: kmc-shop-etcd-1 (panic: no log); kubectl annotate"];
    assert_eq!(reasons(&standalone(&conditions, vec![pod("kmc-shop-etcd-1", &crash)])), ["MemberNotReady"]);
}

#[test]
fn an_available_cluster_shows_its_configuration_then_its_components_then_its_endpoint() {
    let mut conditions = vec![
        "Available True Available",
        "Resilient False NodeAddress one node",
        NO_ENDPOINT,
        "ControlPlaneComponentsHealthy False SchedulerUnhealthy unknown flag",
        "ConfigApplied False ConfigIgnored a worker profile is invalid",
    ];
    for first in ["ConfigIgnored", "SchedulerUnhealthy", "EndpointUnreachable"] {
        let found = reasons(&standalone(&conditions, Vec::new()));
        assert_eq!((&*found[0], found.len()), (first, conditions.len() - 1), "{found:?}");
        conditions.pop();
    }
    let halted = [
        "ControlPlaneUpToDate False RolloutStalled the scheduler fails in a new pod",
        "ControlPlaneComponentsHealthy False SchedulerUnhealthy unknown flag",
    ];
    assert_eq!(reasons(&standalone(&halted, Vec::new())), ["SchedulerUnhealthy", "RolloutStalled"]);
    let unknown = [
        "EndpointReachable Unknown NotChecked",
        "ControlPlaneComponentsHealthy Unknown InspectionFailed 404",
    ];
    assert_eq!(reasons(&standalone(&unknown, Vec::new())), ["InspectionFailed"]);
}

#[test]
fn an_endpoint_explains_workers_that_cannot_connect_but_no_other_failure_of_theirs() {
    let agents = "ControlPlaneComponentsHealthy False KonnectivityUnhealthy no agent";
    for (error, first) in [("dial tcp: i/o timeout", "EndpointUnreachable"), ("unknown labels", "K0sFailing")]
    {
        let worker =
            vec![machine("w", &[]), host("w", &format!("K0sRunning False K0sFailing k0s fails: {error}"))];
        let found = reasons(&with_control_plane(
            "K0sControlPlane",
            &["Available True Available", agents, NO_ENDPOINT],
            worker,
        ));
        assert_eq!((&*found[0], found.len()), (first, 3), "{found:?}");
    }
}

#[test]
fn the_error_of_k0s_comes_before_the_lease_that_it_does_not_renew() {
    let late = "the controller of Machine c1 does not renew its lease";
    let parts = vec![
        machine(
            "c0",
            &["APIServerHealthy True Healthy", "SchedulerHealthy False SchedulerUnhealthy repeated"],
        ),
        machine("c1", &[&format!("APIServerHealthy False NotHealthy {late}")]),
        host("c1", "K0sRunning False K0sFailing k0s fails: no space left"),
    ];
    let conditions = [
        &*format!("Reconciled False ControllerUnhealthy {late}"),
        &format!("EtcdClusterHealthy False QuorumAtRisk {late}"),
    ];
    assert_eq!(reasons(&with_control_plane("K0sControlPlane", &conditions, parts)), ["K0sFailing"]);
}

#[test]
fn nodes_without_a_pod_network_are_named_once_when_it_has_had_time_to_start() {
    let why =
        "* Node.Ready: container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady";
    let node = ["Ready False NotReady", "NodeReady False NodeNotReady"].map(|it| format!("{it} {why}"));
    let workers = Vec::from(["w0", "w1"].map(|it| machine(it, &[&node[0], &node[1]])));
    let conditions =
        ["Available True Available", "ControlPlaneComponentsHealthy False KonnectivityUnhealthy no agent"];
    let gathered = with_control_plane("K0sControlPlane", &conditions, workers);
    assert_eq!(reasons(&gathered), ["NoPodNetwork", "KonnectivityUnhealthy"]);
    let text = shown(&gathered);
    assert!(
        text.matches("NetworkPluginNotReady").count() == 1 && text.contains("you:  Install a CNI"),
        "{text}"
    );
    let early = Gathered { now: "2026-01-01T00:00:30Z".parse().unwrap(), ..gathered };
    assert!(!shown(&early).contains("NoPodNetwork"));
}

#[test]
fn an_unbound_pvc_is_explained_by_its_own_event() {
    let unbound = ["PodScheduled False Unschedulable pod has unbound immediate PersistentVolumeClaims"];
    let volumes = json!({"spec": {"volumes": [{"persistentVolumeClaim": {"claimName": "data-0"}}]}});
    let with_event_of = |claim: &str| {
        let event = json!({"kind": "Event", "reason": "ProvisioningFailed", "involvedObject": {"name": claim},
            "message": "storageclass fast not found"});
        shown(&standalone(
            &[],
            vec![object("v1", "Pod", "kmc-shop-etcd-0", &unbound, volumes.clone()), event],
        ))
    };
    let text = with_event_of("data-0");
    assert!(text.contains("PVC data-0 gets no volume: storageclass fast not found"), "{text}");
    assert!(with_event_of("other").contains("unbound immediate"));
}

#[test]
fn only_a_drain_that_a_budget_blocks_has_a_remedy() {
    let has_remedy = |why: &str| {
        let workers = vec![machine("w", &[&format!("Deleting True DrainingNode {why}")])];
        shown(&with_control_plane("K0sControlPlane", &["Available True Available"], workers)).contains("you:")
    };
    assert!(has_remedy("cannot evict pod as it would violate the pod's disruption budget"));
    assert!(!has_remedy("deletionTimestamp set, but still not removed from the Node"));
}

#[test]
fn a_pause_a_refused_pod_and_missing_content_are_each_shown_once() {
    let worker = machine("w", &["Paused True Paused Cluster spec.paused is set to true"]);
    let paused = ["Paused True Paused spec.paused of Cluster shop is set"];
    assert_eq!(reasons(&with_control_plane("K0sControlPlane", &paused, vec![worker])), ["Paused"]);

    let set = object("apps/v1", "StatefulSet", "kmc-shop", &[], json!({"spec": {"replicas": 1}}));
    let event = json!({"kind": "Event", "involvedObject": {"uid": "kmc-shop"}, "reason": "FailedCreate",
        "message": "violates PodSecurity"});
    let refused = ["ControlPlaneFunctional False PodRefused pod kmc-shop-0 is refused by a policy"];
    assert_eq!(reasons(&standalone(&refused, vec![set, event])), ["PodRefused"]);

    let mut worker = machine("w", &[]);
    worker["spec"]["bootstrap"] = json!({"configRef": {"kind": "K0sWorkerConfig", "name": "w"}});
    let waiting = ["DataSecretAvailable False WaitingForContent Secret greeting does not exist"];
    let config = object("bootstrap.cluster.x-k8s.io/v1beta2", "K0sWorkerConfig", "w", &waiting, json!({}));
    let others =
        vec![worker, config, host("w", "BootstrapExecSucceeded False BootstrapSecretMissing no data")];
    assert_eq!(
        reasons(&with_control_plane("K0sControlPlane", &["Available True Available"], others)),
        ["WaitingForContent"]
    );
}

#[test]
fn deleted_volumes_come_before_an_address_that_the_manager_cannot_reach() {
    let conditions =
        ["Available True Available", NO_ENDPOINT, "Resilient False VolumesDeleted replace its member"];
    assert_eq!(reasons(&standalone(&conditions, Vec::new()))[0], "VolumesDeleted");
}

#[test]
fn a_failing_component_is_told_once_and_ahead_of_a_machine_that_leaves() {
    let failing = "ControlPlaneComponentsHealthy False SchedulerUnhealthy kube-scheduler does not start on c1; correct that";
    let with = |other: &str| {
        let leaving = machine("c0", &["Deleting True WaitingForPreTerminateHook waiting for a hook"]);
        reasons(&with_control_plane("K0sControlPlane", &[failing, other], vec![leaving]))
    };
    assert_eq!(with("Available True Available")[0], "SchedulerUnhealthy");
    for (other, reason) in [
        (
            "Reconciled False RolloutHalted kube-scheduler does not start on c1; it works on c0",
            "RolloutHalted",
        ),
        ("K0sConfigSynced False ConfigRolledBack the former settings are back", "ConfigRolledBack"),
    ] {
        assert_eq!(with(other), [reason, "WaitingForPreTerminateHook"]);
    }
}
