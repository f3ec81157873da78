//! Events, and the conditions that they repeat.

use jiff::SignedDuration;
use reconcile::{ConditionStatus, Effect, Event, PublishWhen, Requeue};
use workload::Reach;

use super::settled::{condition, settled, three_members};
use super::world::effects;
use crate::observed::Observed;
use crate::plan::ClusterPlan;
use crate::reconcile::plan;

const SQLITE_ON_A_PVC: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: pvc, persistentVolumeClaim: {spec: {accessModes: [ReadWriteOnce]}}}";
const ETCD: &str = "version: v1.36.3+k0s.2\nreplicas: 3";

fn event<'a>(plan: &'a ClusterPlan, reason: &str) -> Option<&'a Event> {
    plan.events.iter().find(|event| event.reason == reason)
}

fn days(number: i64) -> SignedDuration {
    SignedDuration::from_hours(24 * number)
}

/// H-13.
#[test]
fn a_ca_that_expires_within_180_days_is_reported_once_a_week() {
    let mut observed = settled(SQLITE_ON_A_PVC);
    let expire_in = |days_left: i64, observed: &mut Observed| {
        let now = observed.now;
        for secret in observed.secrets.iter_mut().filter(|secret| secret.name == "one-ca") {
            secret.fact.validity = Some((now, now.checked_add(days(days_left)).unwrap()));
        }
    };
    expire_in(181, &mut observed);
    let early = plan(&observed);
    assert!(condition(&early, "CertificatesAvailable").message.is_empty());
    assert!(matches!(early.requeue, Requeue::In(time) if time <= std::time::Duration::from_hours(24)));
    let mut weeks = Vec::new();
    for left in [179, 176, 174] {
        expire_in(left, &mut observed);
        let plan = plan(&observed);
        let event = event(&plan, "CAExpiring").unwrap();
        assert!(event.warning && event.publish == PublishWhen::MessageChanged("CertificatesAvailable"));
        weeks.push(event.message.split(", in ").nth(1).unwrap().to_owned());
    }
    assert_eq!(weeks[0], weeks[1], "not twice in a week");
    assert_ne!(weeks[1], weeks[2]);
}

/// H-12.
#[test]
fn a_restart_for_certificates_is_announced_fourteen_days_before() {
    let mut observed = settled(SQLITE_ON_A_PVC);
    let started = observed.pods[0].fact.running_since.unwrap();
    observed.now = started.checked_add(days(290)).unwrap();
    assert!(event(&plan(&observed), "CertificateRestartDue").is_none());
    observed.now = started.checked_add(days(292)).unwrap();
    let due = plan(&observed);
    let event = event(&due, "CertificateRestartDue").unwrap();
    assert!(event.message.starts_with("kmc-one-0 restarts on 2027-04-02"), "{}", event.message);
    assert!(!effects(&due).iter().any(|effect| effect.starts_with("delete")), "not yet");
}

/// H-8.
#[test]
fn an_event_names_the_objects_that_are_pruned() {
    let mut observed = settled(SQLITE_ON_A_PVC);
    let mut former = observed.services[0].clone();
    former.name = "kmc-one-lb".into();
    observed.services.push(former);
    observed.now = observed.now.checked_add(days(1)).unwrap();
    for service in &mut observed.services {
        service.created = service.created.and_then(|at| at.checked_sub(days(1)).ok());
    }
    let pruned = plan(&observed);
    assert!(effects(&pruned).contains(&"delete Service kmc-one-lb".to_owned()), "{:?}", effects(&pruned));
    assert!(event(&pruned, "Pruned").unwrap().message.ends_with("Service kmc-one-lb"));
}

/// A learner votes as soon as it has caught up, some seconds before its readiness probe finds out. That is no lost
/// quorum.
#[test]
fn a_promoted_member_that_is_not_ready_yet_is_scaling_and_not_a_lost_quorum() {
    let mut observed = settled(ETCD);
    let now = observed.now;
    for pod in &mut observed.etcd_pods[1..] {
        pod.created = now.checked_sub(SignedDuration::from_secs(20)).ok();
        pod.fact.ready_since = None;
    }
    assert_eq!(condition(&plan(&observed), "EtcdHealthy").reason, "QuorumLost");
    observed.status.conditions = vec![
        serde_json::from_value(
            serde_json::json!({"type": "EtcdHealthy", "status": "False", "reason": "Scaling",
            "message": "", "lastTransitionTime": now.to_string()}),
        )
        .unwrap(),
    ];
    let growing = plan(&observed);
    assert_eq!(condition(&growing, "EtcdHealthy").reason, "Scaling");
    assert_eq!(condition(&growing, "EtcdHealthy").status, ConditionStatus::False);
    assert!(matches!(growing.requeue, Requeue::In(_)), "a timer looks again");
    observed.now = now.checked_add(SignedDuration::from_mins(2)).unwrap();
    assert_eq!(condition(&plan(&observed), "EtcdHealthy").reason, "QuorumLost");
}

/// H-31.
#[test]
fn a_member_that_has_lost_its_volume_is_reported_in_a_warning() {
    let mut observed = settled(ETCD);
    let members = observed.config_maps.iter().find(|map| map.name == "kmc-one-etcd-members").cloned();
    assert!(members.is_some(), "a record is needed: {:?}", observed.config_maps);
    observed.claims.retain(|claim| !claim.name.ends_with("-1"));
    for pod in observed.etcd_pods.iter_mut().filter(|pod| pod.name.ends_with("-1")) {
        pod.fact.ready_since = None;
    }
    observed.members = Some(Reach::Yes(three_members()));
    let removal = plan(&observed);
    assert!(removal.all_effects().any(|effect| matches!(effect, Effect::Act(_))), "{:?}", effects(&removal));
    let event = event(&removal, "MemberLost").unwrap();
    assert!(event.warning && event.message.starts_with("kmc-one-etcd-1 lost its data"), "{}", event.message);
}
