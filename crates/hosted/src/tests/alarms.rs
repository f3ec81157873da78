//! What healthy clusters pass through is no alarm, and the same state is one when it lasts (H-43).

use reconcile::{ConditionStatus, Effect, Requeue};
use serde_json::json;
use workload::{PushFailure, Reach};

use super::settled::{ETCD, condition, later, settled};
use crate::action::Action;
use crate::observed::{MissingPods, Observed, WorkloadFacts};
use crate::reconcile::plan;

fn warnings(observed: &Observed) -> Vec<String> {
    plan(observed).events.into_iter().filter(|it| it.warning).map(|it| it.reason).collect()
}

/// The condition is `calm` at first, and the plan's own timers lead to a warning about `fault` within two minutes.
fn is_calm_until_it_lasts(mut observed: Observed, type_: &str, calm: &str, fault: &str) {
    let first = plan(&observed);
    let shown = condition(&first, type_);
    assert_eq!((&*shown.reason, warnings(&observed)), (calm, Vec::new()));
    assert_ne!(shown.status, ConditionStatus::True);
    let stored = json!({"type": type_, "status": shown.status.as_str(), "reason": calm, "message": "", "lastTransitionTime": observed.now});
    observed.status.conditions = vec![serde_json::from_value(stored).unwrap()];
    let began = observed.now;
    while warnings(&observed).is_empty() {
        let Requeue::In(delay) = plan(&observed).requeue else { panic!("no timer") };
        observed.now += delay;
        assert!(observed.now.duration_since(began).as_secs() < 120);
    }
    assert!(observed.now.duration_since(began).as_secs() >= 60);
    assert_eq!(warnings(&observed), [fault]);
}

#[test]
fn a_configuration_whose_kind_is_not_served_yet_is_pending() {
    let mut observed = settled(ETCD);
    (observed.pushed, observed.status.dynamic_config) = (None, None);
    observed.workload = Some(Reach::Yes(WorkloadFacts::default()));
    let Some(Effect::Act(Action::PushConfig(config))) = plan(&observed).effects.pop() else {
        panic!("no push")
    };
    let failure = PushFailure::after(None, &config.digest, false, "404".into(), observed.now);
    observed.push_failed = Some(PushFailure { again: later(observed.clone(), 300).now, ..failure });
    is_calm_until_it_lasts(observed, "ConfigApplied", "Pending", "WorkloadClusterUnreachable");
}

#[test]
fn a_member_whose_pod_is_replaced_is_restarting() {
    let mut observed = settled(ETCD);
    observed.etcd_pods[1].fact.ready_since = None;
    is_calm_until_it_lasts(observed.clone(), "EtcdHealthy", "Restarting", "MemberNotReady");
    observed.etcd_pods[1].fact.unready_since = Some(observed.now);
    assert_eq!(warnings(&observed), ["MemberNotReady"], "it has been Ready before");
    observed.etcd_pods.remove(1);
    is_calm_until_it_lasts(observed, "EtcdHealthy", "Restarting", "MemberNotReady");
}

#[test]
fn members_that_are_slow_to_answer_after_a_take_over_are_being_inspected() {
    let mut observed = settled(ETCD);
    observed.config_maps.retain(|it| it.name != "kmc-one-etcd-members");
    observed.members = Some(Reach::No("no member of etcd answered within 2 s".into()));
    is_calm_until_it_lasts(observed, "EtcdHealthy", "Inspecting", "MembershipUnknown");
}

#[test]
fn refused_pods_are_no_lost_quorum() {
    let mut observed = settled(ETCD);
    observed.etcd_pods.clear();
    observed.missing_pods = Some(MissingPods {
        refusals: vec!["pod kmc-one-etcd-0 is refused: exceeded quota".into()],
        answers: [("kmc-one-etcd".to_owned(), "exceeded quota".to_owned())].into(),
        ..MissingPods::default()
    });
    assert_eq!(warnings(&observed), ["PodRefused"]);
    assert_eq!(condition(&plan(&observed), "Available").reason, "PodRefused");
}

#[test]
fn a_cluster_whose_api_server_is_ready_stays_available_while_etcd_pods_are_not() {
    let mut observed = settled(ETCD);
    observed.etcd_pods[1..].iter_mut().for_each(|pod| pod.fact.ready_since = None);
    let next = plan(&observed);
    assert_eq!(condition(&next, "Available").status, ConditionStatus::True);
    assert_eq!(condition(&next, "EtcdHealthy").reason, "QuorumLost");
}

#[test]
fn no_replacement_is_advised_for_a_member_that_fails_with_a_new_template() {
    let mut observed = settled(ETCD);
    observed.etcd_pods[2].fact.ready_since = None;
    observed.etcd_pods[2].fact.last_failure =
        Some("Error (exit code 1): flag provided but not defined".into());
    let advises = |observed: &Observed| {
        condition(&plan(observed), "EtcdHealthy").message.contains("replace-etcd-member")
    };
    assert!(advises(&observed));
    observed.etcd_pods[..2].iter_mut().for_each(|pod| pod.fact.revision = "former".into());
    assert!(!advises(&observed) && warnings(&observed).contains(&"MemberNotReady".to_owned()));
}
