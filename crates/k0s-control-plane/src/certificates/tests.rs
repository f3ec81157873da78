//! Restarts before certificates expire. All Machines were created on 1 January 2026.

mod user_data;

use api::records::restart::Outcome;
use cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY as EXPIRY;
use k0s::{PlanFact, Signal};

use super::{Validity, update, warning};
use crate::action::Action;
use crate::gauges::Expiries;
use crate::observed::annotations::{self, CONFIG_HASH};
use crate::rollout::tests::restarts;
use crate::tests::*;

const RUNNING: &str = "v1.36.3+k0s.0";
/// A stored format: a manager reads the ids of its predecessor. The time is 10 November 2026.
const PLAN: &str = "id-cp-restart-1794268800000";

fn in_november(change: Value) -> Observed {
    let mut observed = with_spec(3, change);
    shown(&mut observed).control_nodes = (0..3).map(|at| control_node(at, RUNNING)).collect();
    observed.now = "2026-11-10T00:01:00Z".parse().unwrap();
    observed
}

fn moved(mut observed: Observed) -> Observed {
    for at in 0..3 {
        machine(&mut observed, at).metadata.creation_timestamp = Some(Time(observed.now));
    }
    observed
}

fn restarts(observed: &Observed, name: &str) -> bool {
    plan(observed).effects == [Effect::Act(Action::Restart(name.into(), 0))]
}

fn recorded(effects: &[Effect<Action>]) -> Vec<&str> {
    let each = effects.iter().filter_map(|effect| match effect {
        Effect::Patch { patch, .. } => patch["metadata"]["annotations"][EXPIRY].as_str(),
        _ => None,
    });
    each.collect()
}

fn signal(observed: &mut Observed, plan: &str, version: &str, status: &str) {
    let signal =
        Signal { plan: plan.into(), version: version.into(), status: status.into(), at: observed.now };
    shown(observed).control_nodes[0].signal = Some(signal);
}

#[test]
fn t20_old_controllers_are_not_restarted_on_the_day_of_their_take_over() {
    let mut observed = in_november(json!({}));
    for at in 0..3 {
        let annotations = machine(&mut observed, at).annotations_mut();
        annotations.remove(annotations::CREATED_FROM);
        annotations.insert(JOINED_AT.into(), "2026-11-09T12:00:00Z".into());
    }
    assert!(!restarts(&observed, "m0") && warning(&observed).is_some());
    observed.now = "2026-11-10T12:00:00Z".parse().unwrap();
    assert!(restarts(&observed, "m0"));
}

#[test]
fn i30_warning_and_restart_begin_when_a_sixth_of_the_lifetime_is_left() {
    let mut observed = in_november(json!({}));
    assert!(restarts(&observed, "m0") && plan(&observed).disruptive);
    assert!(plan(&observed).conditions.iter().any(|it| it.message.contains("2026-12-31T23:54:00Z")));
    let update = update(&observed).unwrap();
    assert!(update.version == "v0.0.0" && update.binaries[0].url.contains("v1.36.3"));

    observed.now = "2026-11-01T03:53:00Z".parse().unwrap();
    let plan = plan(&observed);
    assert_eq!(
        (plan.step, plan.requeue),
        ("Settled", reconcile::Requeue::In(std::time::Duration::from_mins(1)))
    );
    assert!(warning(&observed).is_none() && recorded(&plan.independent).is_empty());
}

#[test]
fn i30_a_move_neither_delays_the_restart_nor_replaces_a_machine() {
    assert!(restarts(&moved(in_november(json!({}))), "m0"));
    let rollout = |days: u8| json!({"rollout": {"before": {"certificatesExpiryDays": days}}});
    assert_eq!(plan(&in_november(rollout(7))).step, "Settled");
    for days in [7, 90] {
        assert!(restarts(&moved(in_november(rollout(days))), "m0"));
    }
}

#[test]
fn a_restart_is_no_update_and_is_recorded_once_it_has_ended() {
    let mut observed = in_november(json!({}));
    signal(&mut observed, PLAN, "v0.0.0", "Restart");
    shown(&mut observed).plan = Some(PlanFact {
        id: PLAN.into(),
        digest: update(&observed).unwrap().digest(),
        started: observed.now,
        targets_controllers: true,
        ..PlanFact::default()
    });
    let during = plan(&observed);
    assert_eq!((during.step, recorded(&during.independent).len()), ("WaitingForRestart", 0));
    let mut of_updates =
        during.conditions.iter().filter(|it| matches!(it.type_, "InPlaceUpdate" | "RollingOut"));
    assert!(of_updates.all(|it| it.message.is_empty()));

    signal(&mut observed, PLAN, "v0.0.0", "Completed");
    assert_eq!(recorded(&plan(&observed).independent), ["2027-11-09T23:54:00Z"]);
    machine(&mut observed, 0).annotations_mut().insert(EXPIRY.into(), "2027-11-09T23:54:00Z".into());
    assert!(recorded(&plan(&observed).independent).is_empty());
    shown(&mut observed).plan = None;
    assert!(restarts(&observed, "m1"));
}

#[test]
fn an_update_in_place_counts_only_if_it_has_changed_the_version() {
    let mut observed = in_november(json!({}));
    signal(&mut observed, "id-cp-1794268800000", RUNNING, "Completed");
    assert!(restarts(&observed, "m0"));
    machine(&mut observed, 0).spec.version = Some("v1.36.2+k0s.0".into());
    assert_eq!(recorded(&plan(&observed).effects), ["2027-11-09T23:54:00Z"]);
}

#[test]
fn i30_what_autopilot_cannot_restart_is_restarted_over_a_login_or_else_replaced() {
    for change in [
        json!({"updateStrategy": "Recreate"}),
        json!({"k0sConfigSpec": {"preInstalledK0s": true}}),
        json!({"k0sConfigSpec": {"downloadURL": "oci://r/k0s"}}),
    ] {
        let mut observed = in_november(change);
        assert!(plan(&observed).message.starts_with("creating Machine") && renewed(&observed).is_none());
        give_logins(&mut observed);
        assert_eq!(plan(&observed).message, "restarting k0s on Machine m0 to renew its certificates");
        restarts::restart(&mut observed, &Outcome::Restarted);
        assert_eq!(observed.machines[0].annotation(EXPIRY), Some("2027-11-09T23:55:00Z"));
        assert_eq!(plan(&observed).message, "restarting k0s on Machine m1 to renew its certificates");
    }
}

#[test]
fn i30_controllers_that_are_due_at_the_upgrade_get_a_grace_period_that_ends_before_the_expiry() {
    for (now, end) in
        [("2026-11-10T00:00:00Z", "2026-11-17T00:00:00Z"), ("2026-12-29T23:54:00Z", "2026-12-30T23:54:00Z")]
    {
        let mut observed = pre_installed();
        observed.now = now.parse().unwrap();
        for at in 0..3 {
            machine(&mut observed, at).annotations_mut().remove(annotations::NODE_LOCAL_CONFIG);
        }
        let first = plan(&observed);
        patch_machines(&mut observed, &first.independent);
        assert_eq!((first.step, plan(&observed).step), ("Settled", "Settled"));
        assert!(
            warning(&observed).unwrap().message.contains(&format!("replaced one at a time, from {end} on"))
        );
        observed.now = end.parse().unwrap();
        assert!(plan(&observed).message.starts_with("creating Machine"));
    }
}

#[test]
fn too_short_a_lifetime_and_another_version_give_only_a_warning() {
    let mut by_hand = in_november(json!({}));
    shown(&mut by_hand).control_nodes[0].version = "v1.36.4+k0s.0".into();
    let brief = json!({"k0s": {"spec": {"api": {"ca": {"certificatesExpireAfter": "10m"}}}}});
    for (observed, why) in
        [(&in_november(json!({"k0sConfigSpec": brief})), "below 20m"), (&by_hand, "spec.version")]
    {
        let plan = plan(observed);
        assert_eq!(plan.step, "Settled");
        assert!(plan.events.iter().any(|it| it.message.contains(why)), "{why}");
    }
}

#[test]
fn a_taken_over_controller_is_spared_for_a_day_and_keeps_its_age() {
    let mut observed = in_november(json!({}));
    for at in 0..3 {
        let annotations = machine(&mut observed, at).annotations_mut();
        annotations.remove(CONFIG_HASH);
        annotations.insert(JOINED_AT.into(), "2026-11-09T12:00:00Z".into());
    }
    assert_eq!(recorded(&plan(&observed).independent), ["2026-12-31T23:54:00Z"; 3]);
    assert_eq!(plan(&observed).step, "Settled");
    observed.now = "2026-11-10T12:00:00Z".parse().unwrap();
    assert!(restarts(&observed, "m0"));
}

#[test]
fn the_shorter_lifetime_counts_and_the_metric_ends_with_the_control_plane() {
    let etcd = json!({"storage": {"etcd": {"ca": {"certificatesExpireAfter": "30m0s"}}}});
    let observed = in_november(json!({"k0sConfigSpec": {"k0s": {"spec": etcd}}}));
    assert_eq!(
        Validity::of(&observed, &observed.machines[0]).unwrap().due().to_string(),
        "2026-01-01T00:12:00Z"
    );
    let (metrics, key) = (reconcile::Metrics::new(), reconcile::Key::new("ns", "cp"));
    let expiries = Expiries::register(&metrics);
    expiries.set(&key, &observed);
    assert!(metrics.text().contains(r#"{namespace="ns",cluster="c",machine="m0"} 1767227040"#));
    expiries.forget(&key);
    assert!(!metrics.text().contains("m0"));
}

fn renewed(observed: &Observed) -> Option<(String, String)> {
    let found = plan(observed).conditions.into_iter().find(|it| it.type_ == "CertificatesRenewed")?;
    assert_eq!(found.status, reconcile::ConditionStatus::False);
    Some((found.reason, found.message))
}

fn pre_installed() -> Observed {
    in_november(json!({"k0sConfigSpec": {"preInstalledK0s": true}}))
}

/// One of the hosts is the endpoint, so no rollout could end.
fn irreplaceable(change: Value) -> Observed {
    let mut observed = in_november(change);
    let host = Arc::make_mut(observed.machines[1].infrastructure.as_mut().unwrap());
    host.fact.addresses = from_value(json!([{"type": "InternalDNS", "address": "lb"}])).unwrap();
    observed
}

fn needs_a_person() -> Observed {
    irreplaceable(json!({"k0sConfigSpec": {"preInstalledK0s": true}}))
}

/// The value in the command that the condition offers for this Machine.
fn offered(observed: &Observed, name: &str) -> String {
    let (reason, message) = renewed(observed).unwrap();
    assert_eq!(reason, "RestartNeeded");
    let command = format!("`kubectl annotate machines.cluster.x-k8s.io {name} -n ns --overwrite {EXPIRY}=");
    message.split_once(&command).unwrap().1.trim_end_matches('`').to_owned()
}

#[test]
fn c96_the_condition_leads_through_the_restart_of_each_controller() {
    assert_eq!(renewed(&in_november(json!({}))), None);
    let mut observed = needs_a_person();
    for at in 0..3 {
        let value = offered(&observed, &format!("m{at}"));
        assert_eq!(value, "2027-11-01T03:48:00Z");
        machine(&mut observed, at).annotations_mut().insert(EXPIRY.into(), value);
    }
    assert!(renewed(&observed).is_none() && warning(&observed).is_none());
}

#[test]
fn i30_autopilot_restarts_what_no_rollout_can_replace_whatever_the_strategy() {
    let observed = irreplaceable(json!({"updateStrategy": "Recreate"}));
    assert!(restarts(&observed, "m0") && renewed(&observed).is_none());
}

#[test]
fn c96_a_single_host_with_a_pre_installed_k0s_needs_a_login_or_a_person() {
    let sqlite = json!({"preInstalledK0s": true, "k0s": {"spec": {"storage": {"type": "kine"}}}});
    let mut single = with_spec(1, json!({"replicas": 1, "k0sConfigSpec": sqlite}));
    shown(&mut single).members = None;
    single.now = pre_installed().now;
    offered(&single, "m0");
    give_logins(&mut single);
    assert_eq!(renewed(&single), None);
}

#[test]
fn c96_only_a_restart_helps_after_the_expiry() {
    let mut still_connected = in_november(json!({"updateStrategy": "Recreate"}));
    still_connected.now = "2026-12-31T23:53:00Z".parse().unwrap();
    assert_eq!(plan(&still_connected).requeue, reconcile::Requeue::In(std::time::Duration::from_mins(1)));
    still_connected.now = "2026-12-31T23:54:00Z".parse().unwrap();
    offered(&still_connected, "m0");
    for strategy in ["InPlace", "Recreate"] {
        let mut observed = in_november(json!({ "updateStrategy": strategy }));
        observed.workload = Reach::No("certificate has expired".into());
        assert_eq!(renewed(&observed), None);
        observed.now = "2027-01-01T00:00:00Z".parse().unwrap();
        offered(&observed, "m0");
    }
}

#[test]
fn c97_the_offered_expiry_is_neither_later_than_the_real_one_nor_due_at_once() {
    let (mut observed, mut values) = (needs_a_person(), std::collections::BTreeSet::new());
    let days = |count: i64| jiff::SignedDuration::from_hours(24 * count);
    for _ in 0..1000 {
        let value: jiff::Timestamp = offered(&observed, "m0").parse().unwrap();
        assert!(observed.now + days(334) < value && value < observed.now + days(365), "{value}");
        values.insert(value);
        observed.now += days(1);
    }
    assert_eq!(values.len(), 34, "the message should change once a month");
    observed.now = "2027-01-31T09:53:00Z".parse().unwrap();
    assert_eq!(
        plan(&observed).requeue,
        reconcile::Requeue::In(std::time::Duration::from_mins(1)),
        "the offer gets stale"
    );
}
