//! Events, and the conditions that they repeat.

use jiff::SignedDuration;
use reconcile::{ConditionStatus, Effect, Event, Next, PublishWhen};
use workload::Reach;

use super::settled::{condition, settled, three_members};
use super::world::effects;
use crate::cluster::model::observed::Observed;
use crate::cluster::plan::{ClusterPlan, plan};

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
    let mut seen = settled(SQLITE_ON_A_PVC);
    let expire_in = |days_left: i64, seen: &mut Observed| {
        let now = seen.now;
        for secret in seen.secrets.iter_mut().filter(|secret| secret.name == "one-ca") {
            secret.fact.validity = Some((now, now.checked_add(days(days_left)).unwrap()));
        }
    };
    expire_in(181, &mut seen);
    let early = plan(&seen);
    assert!(condition(&early, "CertificatesAvailable").message.is_empty());
    assert!(matches!(early.next, Next::In(time) if time <= std::time::Duration::from_hours(24)));
    let mut weeks = Vec::new();
    for left in [179, 176, 174] {
        expire_in(left, &mut seen);
        let plan = plan(&seen);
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
    let mut seen = settled(SQLITE_ON_A_PVC);
    let started = seen.pods[0].fact.running_since.unwrap();
    seen.now = started.checked_add(days(290)).unwrap();
    assert!(event(&plan(&seen), "CertificateRestartDue").is_none());
    seen.now = started.checked_add(days(292)).unwrap();
    let due = plan(&seen);
    let event = event(&due, "CertificateRestartDue").unwrap();
    assert!(event.message.starts_with("kmc-one-0 restarts on 2027-04-02"), "{}", event.message);
    assert!(!effects(&due).iter().any(|effect| effect.starts_with("delete")), "not yet");
}

/// H-8.
#[test]
fn an_event_names_the_objects_that_are_pruned() {
    let mut seen = settled(SQLITE_ON_A_PVC);
    let mut former = seen.services[0].clone();
    former.name = "kmc-one-lb".into();
    seen.services.push(former);
    seen.now = seen.now.checked_add(days(1)).unwrap();
    for service in &mut seen.services {
        service.created = service.created.and_then(|at| at.checked_sub(days(1)).ok());
    }
    let pruned = plan(&seen);
    assert!(effects(&pruned).contains(&"delete Service kmc-one-lb".to_owned()), "{:?}", effects(&pruned));
    assert!(event(&pruned, "Pruned").unwrap().message.ends_with("Service kmc-one-lb"));
}

/// A learner votes as soon as it has caught up, some seconds before its readiness probe finds out. That is no lost
/// quorum.
#[test]
fn a_promoted_member_that_is_not_ready_yet_is_scaling_and_not_a_lost_quorum() {
    let mut seen = settled(ETCD);
    let now = seen.now;
    for pod in &mut seen.etcd_pods[1..] {
        pod.created = now.checked_sub(SignedDuration::from_secs(20)).ok();
        pod.fact.ready_since = None;
    }
    assert_eq!(condition(&plan(&seen), "EtcdHealthy").reason, "QuorumLost");
    seen.status.conditions = vec![
        serde_json::from_value(
            serde_json::json!({"type": "EtcdHealthy", "status": "False", "reason": "Scaling",
            "message": "", "lastTransitionTime": now.to_string()}),
        )
        .unwrap(),
    ];
    let growing = plan(&seen);
    assert_eq!(condition(&growing, "EtcdHealthy").reason, "Scaling");
    assert_eq!(condition(&growing, "EtcdHealthy").status, ConditionStatus::False);
    assert!(matches!(growing.next, Next::In(_)), "a timer looks again");
    seen.now = now.checked_add(SignedDuration::from_mins(2)).unwrap();
    assert_eq!(condition(&plan(&seen), "EtcdHealthy").reason, "QuorumLost");
}

/// H-31.
#[test]
fn a_member_that_has_lost_its_volume_is_reported_in_a_warning() {
    let mut seen = settled(ETCD);
    let members = seen.config_maps.iter().find(|map| map.name == "kmc-one-etcd-members").cloned();
    assert!(members.is_some(), "a record is needed: {:?}", seen.config_maps);
    seen.claims.retain(|claim| !claim.name.ends_with("-1"));
    for pod in seen.etcd_pods.iter_mut().filter(|pod| pod.name.ends_with("-1")) {
        pod.fact.ready_since = None;
    }
    seen.members = Some(Reach::Yes(three_members()));
    let removal = plan(&seen);
    assert!(removal.all_effects().any(|effect| matches!(effect, Effect::Act(_))), "{:?}", effects(&removal));
    let event = event(&removal, "MemberLost").unwrap();
    assert!(event.warning && event.message.starts_with("kmc-one-etcd-1 lost its data"), "{}", event.message);
}
