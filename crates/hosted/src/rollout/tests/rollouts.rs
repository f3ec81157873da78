//! Which pod restarts, when, and whether a version may follow another.

use crate::tests::settled::later;
use std::time::Duration;

use jiff::SignedDuration;
use reconcile::{Effect, Requeue};
use workload::Reach;

use crate::observed::{self, WorkloadFacts};
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE, condition, disposable, settled};
use crate::tests::world::{after, effects};

/// H-23: it is the only effect, and disruptive, so that the driver decides it again on live reads.
#[test]
fn a_new_version_restarts_one_pod_the_highest_ordinal_first() {
    let mut observed = settled(ETCD);
    observed.spec.version = Some("v1.36.4+k0s.0".into());
    let next = plan(&observed);
    let observed = after(observed, &next);
    let restart = plan(&observed);
    assert_eq!(effects(&restart), ["delete Pod kmc-one-2"]);
    assert!(restart.disruptive);
    assert_eq!(condition(&restart, "ControlPlaneUpToDate").reason, "NotAllReplicasUpToDate");
}

/// H-23.
#[test]
fn no_control_plane_pod_restarts_while_a_member_of_etcd_is_not_ready() {
    let mut observed = settled(ETCD);
    observed.spec.version = Some("v1.36.4+k0s.0".into());
    let next = plan(&observed);
    let mut observed = after(observed, &next);
    observed.etcd_pods[1].fact.ready_since = None;
    assert!(!plan(&observed).disruptive);
}

/// H-24.
#[test]
fn a_pod_that_is_not_ready_on_an_outdated_revision_restarts_at_once() {
    let mut observed = settled(ETCD);
    observed.pods[2].fact.revision = "bad".into();
    observed.pods[2].fact.ready_since = None;
    observed.etcd_pods[1].fact.ready_since = None;
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-2"]);
}

/// A member whose node restarts becomes Ready again by itself. With a revision that does not start it would not.
#[test]
fn a_member_that_was_ready_a_moment_ago_is_not_replaced_while_the_new_revision_does_not_start() {
    let mut observed = settled(ETCD);
    for pod in &mut observed.etcd_pods[..2] {
        pod.fact.revision = "former".into();
    }
    observed.etcd_pods[1].fact.ready_since = None;
    observed.etcd_pods[1].fact.unready_since = Some(observed.now);
    assert_eq!(
        effects(&plan(&observed)),
        ["delete Pod kmc-one-etcd-1"],
        "the third one runs the new revision"
    );
    observed.etcd_pods[2].fact.ready_since = None;
    let next = plan(&observed);
    assert!(!next.disruptive, "{:?}", effects(&next));
    let gone = observed.etcd_pods.pop().unwrap();
    assert!(!plan(&observed).disruptive, "its successor cannot be made");
    observed.etcd_pods.push(gone);
    // One that fails again and again will not become Ready with the former revision, however long one waits.
    observed.now = observed.now.checked_add(SignedDuration::from_mins(11)).unwrap();
    assert!(!plan(&observed).disruptive);
    observed.etcd_pods[1].fact.problem = Some("CrashLoopBackOff".into());
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-1"]);
}

#[test]
fn members_that_are_all_unreachable_are_not_replaced_by_a_revision_without_an_image() {
    let mut observed = settled(ETCD);
    let now = observed.now;
    for pod in &mut observed.etcd_pods {
        (pod.fact.ready_since, pod.fact.unready_since) = (None, Some(now));
    }
    for pod in &mut observed.etcd_pods[..2] {
        pod.fact.revision = "former".into();
    }
    observed.now = now.checked_add(SignedDuration::from_mins(11)).unwrap();
    observed.etcd_pods[2].fact.problem = Some("ImagePullBackOff: no such image".into());
    assert!(!plan(&observed).disruptive, "{:?}", effects(&plan(&observed)));
    observed.etcd_pods[1].fact.problem = Some("CrashLoopBackOff".into());
    assert!(!plan(&observed).disruptive, "the successor of a member that crashes would have no image either");
    // Another revision may be the repair.
    observed.etcd_pods[2].fact.revision = "former".into();
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-2"]);
}

/// H-24: no data source, no Ready pod. The StatefulSet creates a pod only if those before it are Ready.
#[test]
fn a_corrected_spec_reaches_all_pods_of_a_control_plane_that_is_down() {
    let mut observed = settled(
        "version: v1.36.3+k0s.2\nreplicas: 2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}",
    );
    for pod in &mut observed.pods {
        pod.fact.revision = "former".into();
        (pod.fact.ready_since, pod.fact.unready_since) = (None, Some(observed.now));
    }
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-1"]);
    observed.pods.pop();
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);
}

#[test]
fn a_rollout_that_waits_for_an_old_pod_is_not_looked_at_all_the_time() {
    let mut observed = settled(ETCD);
    observed.now = observed.now.checked_add(SignedDuration::from_hours(48)).unwrap();
    (observed.pods[2].created, observed.pods[2].fact.ready_since) = (Some(observed.now), None);
    observed.pods[0].fact.revision = "former".into();
    (observed.pods[0].fact.ready_since, observed.pods[0].fact.unready_since) = (None, Some(observed.now));
    let next = plan(&observed);
    assert!(!next.disruptive);
    assert!(
        !matches!(next.requeue, Requeue::In(soon) if soon < Duration::from_secs(1)),
        "{:?}",
        next.requeue
    );
}

#[test]
fn a_pod_that_is_starting_is_not_taken_for_one_that_was_ready() {
    let was_ready = |ready: &str, at: &str| {
        let conditions = serde_json::json!([{"type": "Ready", "status": ready, "lastTransitionTime": at}]);
        let status = serde_json::json!({"startTime": "2026-01-01T00:00:00Z", "conditions": conditions});
        let pod = serde_json::json!({"metadata": {"name": "a"}, "status": status});
        observed::facts::pod(serde_json::from_value(pod).unwrap()).unwrap().unready_since.is_some()
    };
    assert!(!was_ready("False", "2026-01-01T00:00:01Z"), "it is starting");
    assert!(!was_ready("True", "2026-01-01T00:00:09Z"));
    assert!(was_ready("False", "2026-01-01T00:00:09Z"));
    assert!(was_ready("Unknown", "2026-01-01T00:00:09Z"), "its node does not answer");
}

/// H-25.
#[test]
fn a_rollout_stops_if_a_new_pod_is_not_ready_in_time_and_tells_its_problem() {
    let mut observed = settled(ETCD);
    observed.pods[2].fact.ready_since = None;
    observed.pods[2].fact.problem = Some("CrashLoopBackOff (exit code 1)".into());
    observed.pods[1].fact.revision = "former".into();
    assert_eq!(condition(&plan(&observed), "ControlPlaneUpToDate").reason, "NotAllReplicasUpToDate");
    observed.now = observed.now.checked_add(SignedDuration::from_mins(11)).unwrap();
    let plan = plan(&observed);
    let up_to_date = condition(&plan, "ControlPlaneUpToDate");
    assert_eq!(up_to_date.reason, "RolloutStalled");
    assert!(up_to_date.message.contains("CrashLoopBackOff (exit code 1)"), "{}", up_to_date.message);
    assert!(!plan.disruptive);
}

/// H-25.
#[test]
fn a_rollout_stops_at_once_with_a_warning_if_the_image_cannot_be_pulled() {
    let mut observed = settled(SQLITE);
    observed.pods[0].fact.ready_since = None;
    observed.pods[0].fact.problem = Some("ErrImagePull: quay.io/k0sproject/k0s:v9 not found".into());
    let plan = plan(&observed);
    let up_to_date = condition(&plan, "ControlPlaneUpToDate");
    assert_eq!(up_to_date.reason, "RolloutStalled");
    assert!(up_to_date.message.contains("k0s:v9 not found"), "{}", up_to_date.message);
    assert!(plan.events.iter().any(|event| event.warning && event.reason == "RolloutStalled"));
}

/// H-12.
#[test]
fn a_container_that_has_run_305_days_restarts() {
    let mut observed = settled(ETCD);
    observed.now = observed.now.checked_add(SignedDuration::from_hours(305 * 24)).unwrap();
    // Certificates of etcd were renewed in the meantime.
    for secret in &mut observed.secrets {
        secret.fact.validity =
            Some((observed.now, observed.now.checked_add(SignedDuration::from_hours(8760)).unwrap()));
    }
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);
    // While a member of etcd is not Ready the restart waits, without several reconciles a second.
    observed.etcd_pods[0].fact.ready_since = None;
    let waits = plan(&observed);
    assert!(!waits.disruptive);
    assert!(
        !matches!(waits.requeue, Requeue::In(soon) if soon < Duration::from_secs(1)),
        "{:?}",
        waits.requeue
    );
    let mut sqlite = settled(SQLITE);
    sqlite.now = observed.now;
    assert!(
        !plan(&sqlite).disruptive,
        "its data would be deleted with the pod; its script restarts the container"
    );
}

#[test]
fn k_27_pods_that_are_older_than_rollout_after_restart_once_when_it_has_passed() {
    let mut observed = settled(ETCD);
    let time = observed.now + SignedDuration::from_hours(1);
    observed.spec.rollout = serde_json::from_value(serde_json::json!({"after": time.to_string()})).unwrap();
    let recorded = plan(&observed);
    assert!(!recorded.disruptive);
    let mut observed = after(observed, &recorded);
    let waits = plan(&observed);
    assert!(!waits.disruptive, "{:?}", effects(&waits));
    assert!(
        matches!(waits.requeue, Requeue::In(left) if left <= Duration::from_hours(1)),
        "{:?}",
        waits.requeue
    );
    observed.now = time;
    for ordinal in [2, 1, 0] {
        assert_eq!(effects(&plan(&observed)), [format!("delete Pod kmc-one-{ordinal}")]);
        observed.pods[ordinal].created = Some(observed.now);
        observed.pods[ordinal].fact.ready_since = None;
        assert!(!plan(&observed).disruptive, "the next one waits for it");
        observed.pods[ordinal].fact.ready_since = Some(observed.now);
        observed.now += SignedDuration::from_secs(10);
    }
    assert!(!plan(&observed).disruptive);
    let mut sqlite = settled(SQLITE);
    (sqlite.spec.rollout, sqlite.now) = (observed.spec.rollout, time);
    assert!(!plan(&sqlite).disruptive, "its data would be deleted with the pod");
}

/// H-27.
#[test]
fn a_version_skip_is_blocked_and_rolls_nothing_out() {
    let mut observed = settled(SQLITE);
    observed.status.version = Some("v1.36.3+k0s.2".into());
    observed.spec.version = Some("v1.38.0+k0s.0".into());
    let plan = plan(&observed);
    assert_eq!(condition(&plan, "ControlPlaneUpToDate").reason, "UpgradeBlocked");
    assert!(condition(&plan, "ControlPlaneUpToDate").message.contains("version skip"));
    let before = observed.control_plane.clone().unwrap().fact.template;
    assert_eq!(after(observed, &plan).control_plane.unwrap().fact.template, before);
}

#[test]
fn an_upgrade_blocked_by_old_nodes_stays_blocked_while_the_nodes_are_unknown() {
    let mut observed = settled(SQLITE);
    observed.status.version = Some("v1.36.3+k0s.2".into());
    observed.spec.version = Some("v1.37.0+k0s.0".into());
    let kubelets = vec![("old".to_owned(), "v1.33.1+k0s".to_owned())];
    observed.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets }));
    let blocked = condition(&plan(&observed), "ControlPlaneUpToDate").clone();
    assert_eq!(blocked.reason, "UpgradeBlocked");
    assert!(
        matches!(plan(&observed).requeue, Requeue::In(soon) if soon <= Duration::from_mins(1)),
        "updates of nodes are not watched"
    );
    let former = serde_json::json!({"type": blocked.type_, "status": "False", "reason": blocked.reason,
        "message": blocked.message, "lastTransitionTime": "2026-01-01T00:00:00Z"});
    observed.status.conditions = vec![serde_json::from_value(former).unwrap()];
    observed.workload = None;
    let next = plan(&observed);
    assert_eq!(condition(&next, "ControlPlaneUpToDate").message, blocked.message);
    observed.workload = Some(Reach::No("no answer within 2 s".into()));
    observed.nodes_unknown_since = Some(observed.now);
    for minutes in [0, 3] {
        observed.now = observed.now.checked_add(SignedDuration::from_mins(minutes)).unwrap();
        assert_eq!(condition(&plan(&observed), "ControlPlaneUpToDate").message, blocked.message);
    }
    observed.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets: Vec::new() }));
    assert_ne!(condition(&plan(&observed), "ControlPlaneUpToDate").reason, "UpgradeBlocked");
}

#[test]
fn an_upgrade_waits_a_while_for_a_workload_cluster_that_does_not_answer() {
    let mut observed = settled(SQLITE);
    observed.status.version = Some("v1.36.3+k0s.2".into());
    observed.spec.version = Some("v1.37.0+k0s.0".into());
    observed.workload = Some(Reach::No("no answer within 2 s".into()));
    observed.nodes_unknown_since = Some(observed.now);
    let next = plan(&observed);
    let waits = condition(&next, "ControlPlaneUpToDate");
    assert_eq!(waits.reason, "UpgradeBlocked");
    assert!(waits.message.ends_with("no answer within 2 s"), "{}", waits.message);
    assert!(matches!(next.requeue, Requeue::In(soon) if soon <= Duration::from_secs(2)));
    assert_eq!(
        after(observed.clone(), &next).control_plane.unwrap().fact.image(),
        observed.control_plane.unwrap().fact.image()
    );
    // The upgrade may be what repairs the workload cluster.
    observed.control_plane = settled(SQLITE).control_plane;
    observed.now = observed.now.checked_add(SignedDuration::from_mins(3)).unwrap();
    assert_ne!(condition(&plan(&observed), "ControlPlaneUpToDate").reason, "UpgradeBlocked");
}

/// H-38.
#[test]
fn a_moved_address_is_one_rollout_and_the_former_one_stays_in_the_certificates() {
    let mut observed = disposable(&format!("{SQLITE}\nexternalAddress: old.example"));
    observed.status.external_address = Some("old.example".into());
    observed.spec.external_address = Some("new.example".into());
    let next = plan(&observed);
    let config = next.all_effects().find_map(|effect| match effect {
        Effect::Apply(object) if object.metadata.name.as_deref() == Some("kmc-one-config") => {
            Some(object.data.to_string())
        }
        _ => None,
    });
    assert!(config.unwrap().contains("old.example"));
    assert_eq!(next.status.as_ref().unwrap().former_external_addresses, ["old.example"]);
    assert_ne!(
        after(observed.clone(), &next).control_plane.unwrap().fact.template,
        observed.control_plane.unwrap().fact.template
    );
}

/// A new pod could not mount a CA that is lost, and would use one that was altered.
#[test]
fn h_9_a_rollout_does_not_go_on_while_a_ca_is_lost_or_altered() {
    let mut observed = settled(ETCD);
    observed.pods[2].fact.revision = "former".into();
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-2"]);
    let ca = observed.secrets.iter().position(|secret| secret.name == "one-ca").unwrap();

    observed.secrets[ca].fact.certificate = Some("another".into());
    assert_eq!(plan(&observed).step, "InvalidCertificateRef");
    assert!(condition(&plan(&observed), "ControlPlaneUpToDate").message.contains("CertificatesAvailable"));
    observed.secrets.remove(ca);
    assert_eq!(plan(&observed).step, "CALost");
    observed.etcd_pods[0].fact.revision = "former".into();
    assert_eq!(plan(&observed).step, "CALost");
}

/// No pod mounts that key, and without restarts the certificates of k0s would expire.
#[test]
fn pods_restart_although_the_ca_of_etcd_has_no_key() {
    let mut observed = settled(ETCD);
    observed.pods[2].fact.revision = "former".into();
    observed.secrets.iter_mut().find(|secret| secret.name == "one-etcd").unwrap().fact.digests =
        reconcile::Pairs::default();
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-2"]);
    observed.secrets.retain(|secret| secret.name != "one-apiserver-etcd-client");
    assert!(!plan(&observed).disruptive, "pods mount this certificate, and it cannot be issued");
}

#[test]
fn h23_members_that_are_ending_are_no_quorum_for_an_urgent_restart() {
    let mut observed = later(settled(ETCD), 350 * 86_400);
    assert_eq!(plan(&observed).step, "RestartControlPlane");
    observed.etcd_pods[1..].iter_mut().for_each(|pod| pod.deleting = true);
    assert_ne!(plan(&observed).step, "RestartControlPlane");
}
