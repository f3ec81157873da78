//! Window, surge, hibernation and disruption budgets.

use hosted_storage::Source;
use jiff::SignedDuration;
use serde_json::json;

use crate::observed::Observed;
use crate::observed::facts::{BudgetFact, Object};
use crate::reconcile::plan;
use crate::resources::template;
use crate::tests;
use crate::tests::settled::{ETCD, SQLITE, condition, disposable, settled, three_members};
use crate::tests::world::{applied, changed, effects, follow, reconciled, running, with_spec};

const WINDOW: &str = "rollout: {window: {schedule: 0 2 * * *, durationMinutes: 60}}";
const SINGLE: &str = "version: v1.36.3+k0s.2\nstorage: {etcd: {replicas: 3}}\nrollout: {surge: true}";

fn newer(spec: &str) -> String {
    spec.replace("v1.36.3+k0s.2", "v1.36.4+k0s.0")
}

fn replicas(observed: &Observed) -> [i32; 2] {
    [&observed.control_plane, &observed.etcd].map(|set| set.as_ref().unwrap().fact.replicas)
}

fn at(mut observed: Observed, time: &str) -> Observed {
    observed.now = time.parse().unwrap();
    observed
}

#[test]
fn h70_outside_the_window_no_pod_restarts_and_the_condition_names_the_opening() {
    let observed = changed(settled(ETCD), &format!("{}\n{WINDOW}", newer(ETCD)));
    let closed = plan(&observed);
    assert!(!closed.disruptive);
    assert_eq!(closed.requeue, reconcile::Requeue::In(std::time::Duration::from_hours(14)));
    let up_to_date = condition(&closed, "ControlPlaneUpToDate");
    assert!(up_to_date.reason == "OutsideWindow" && up_to_date.message.ends_with("2026-06-02T02:00:00Z"));
    for (time, open) in [("01:59:59", false), ("02:00:00", true), ("02:59:59", true), ("03:00:00", false)] {
        assert_eq!(plan(&at(observed.clone(), &format!("2026-06-02T{time}Z"))).disruptive, open, "{time}");
    }
}

#[test]
fn h70_repairs_a_new_address_and_expiring_certificates_do_not_wait_for_the_window() {
    let mut observed = changed(settled(ETCD), &format!("{}\n{WINDOW}", newer(ETCD)));
    (observed.pods[1].fact.ready_since, observed.pods[1].fact.unready_since) = (None, Some(observed.now));
    assert!(!plan(&observed).disruptive, "it may recover by itself");
    assert_eq!(effects(&plan(&at(observed, "2026-06-01T12:01:00Z"))), ["delete Pod kmc-one-1"]);

    let moved = changed(settled(ETCD), &format!("{ETCD}\n{WINDOW}\nexternalAddress: new.example"));
    assert_eq!(effects(&plan(&moved)), ["delete Pod kmc-one-2"]);

    let mut old = changed(settled(ETCD), &format!("{ETCD}\n{WINDOW}"));
    for (days, restarts) in [(349, false), (350, true)] {
        old.pods[0].fact.running_since = old.now.checked_sub(SignedDuration::from_hours(days * 24)).ok();
        assert_eq!(plan(&old).disruptive, restarts, "{days}");
    }
}

#[test]
fn h26_the_only_replica_restarts_while_a_second_one_serves() {
    let mut observed = reconciled(changed(settled(SINGLE), &newer(SINGLE)));
    assert_eq!(replicas(&observed), [2, 3]);
    assert!(!plan(&observed).disruptive, "the second pod does not exist yet");
    assert!(condition(&plan(&observed), "ControlPlaneUpToDate").message.contains("second pod"));
    let [first, second] = running(observed.clone()).pods.try_into().unwrap();
    observed.pods.push(second);
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);

    observed.pods.remove(0);
    assert_eq!(condition(&plan(&observed), "ControlPlaneUpToDate").reason, "NotAllReplicasUpToDate");
    assert_eq!(replicas(&reconciled(observed.clone()))[0], 2);
    observed.pods.insert(0, first);
    observed.pods[0].fact.ready_since = Some(observed.now);
    assert_eq!(replicas(&reconciled(observed.clone()))[0], 2, "the first pod may still fail");
    assert_eq!(replicas(&reconciled(at(observed, "2026-06-01T12:00:05Z")))[0], 1);
}

#[test]
fn h26_a_second_pod_that_does_not_start_goes_when_the_change_is_reverted() {
    let mut observed = reconciled(changed(settled(SINGLE), &newer(SINGLE)));
    observed.pods.push(running(observed.clone()).pods.remove(1));
    observed.pods[1].fact.ready_since = None;
    assert!(!plan(&observed).disruptive);
    let recorded = observed.spec.clone();
    follow(&mut observed, recorded, Vec::new());
    assert_eq!(observed.spec.effective_replicas(), 1, "the second pod is not taken for a replica");
    let observed = reconciled(changed(observed, SINGLE));
    assert_eq!(replicas(&observed)[0], 1);
}

#[test]
fn h69_the_control_plane_stops_before_etcd_and_starts_after_it() {
    let awake = settled(ETCD);
    let mut observed = reconciled(changed(awake.clone(), &format!("{}\nhibernate: true", newer(ETCD))));
    assert_eq!(replicas(&observed), [0, 3]);
    observed.pods.clear();
    observed = reconciled(observed);
    assert_eq!(replicas(&observed), [0, 0]);
    observed.etcd_pods.clear();
    let asleep = plan(&observed);
    assert_eq!(condition(&asleep, "Available").reason, "Hibernated");
    assert!(asleep.events.iter().all(|event| !event.warning), "{:?}", asleep.events);
    assert_eq!(
        observed.control_plane.as_ref().unwrap().fact.template,
        awake.control_plane.unwrap().fact.template
    );

    observed = reconciled(changed(observed, ETCD));
    assert_eq!(replicas(&observed), [0, 3]);
    assert!(plan(&observed).events.iter().all(|event| !event.warning));
    // One member that does not come back keeps nobody asleep.
    observed.etcd_pods = awake.etcd_pods[..2].to_vec();
    assert_eq!(replicas(&reconciled(observed)), [3, 3]);
}

#[test]
fn h69_a_cluster_whose_data_is_in_its_pod_stays_awake() {
    assert_eq!(with_spec(&format!("{SQLITE}\nhibernate: true")).errors[0].path, "spec.hibernate");
    let mut observed =
        settled("version: v1.36.3+k0s.2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}");
    observed.spec.hibernate = Some(true);
    for source in [Source::InPod(String::new()), Source::Missing(String::new())] {
        observed.source = source;
        assert_eq!(applied(&observed, ("StatefulSet", "kmc-one"))["spec"]["replicas"], 1);
        assert_eq!(condition(&plan(&observed), "Reconciled").status, false.into());
    }
}

#[test]
fn h27_a_minor_version_that_has_served_is_remembered_without_its_pods() {
    let mut observed = settled(ETCD);
    observed.pods[2].fact.image = "quay.io/k0sproject/k0s:v1.37.0-k0s.0".into();
    observed.pods[2].fact.revision = "newer".into();
    observed.status = plan(&observed).status.unwrap();
    observed.pods.clear();
    assert_eq!(condition(&plan(&observed), "ControlPlaneUpToDate").reason, "UpgradeBlocked");
}

#[test]
fn h29_several_replicas_get_a_budget_unless_a_user_has_one_for_them() {
    let budget = |observed: &Observed, name| applied(observed, ("PodDisruptionBudget", name))["spec"].take();
    let mut observed = settled(ETCD);
    assert_eq!(budget(&observed, "kmc-one")["maxUnavailable"], 1);
    assert_eq!(budget(&observed, "kmc-one-etcd")["minAvailable"], 2);
    assert!(budget(&disposable(SQLITE), "kmc-one").is_null());

    let selector = serde_json::from_value(json!({"matchLabels": {"component": "etcd"}})).ok();
    let ours = Object {
        name: "kmc-one-etcd".into(),
        controller: Some(observed.metadata.uid.clone()),
        ..Object::default()
    };
    observed.budgets =
        vec![ours, Object { name: "mine".into(), fact: BudgetFact { selector }, ..Object::default() }];
    let all = effects(&plan(&observed));
    let of_budgets: Vec<_> = all.iter().filter(|effect| effect.contains("Budget")).collect();
    assert_eq!(of_budgets, ["apply PodDisruptionBudget kmc-one", "delete PodDisruptionBudget kmc-one-etcd"]);
}

#[test]
fn h70_an_edit_does_not_make_the_move_to_a_new_address_wait_for_the_window() {
    let spec = format!("{ETCD}\n{WINDOW}\nexternalAddress: new.example");
    let mut observed = changed(settled(ETCD), &spec);
    observed.pods[2].deleting = true;
    observed = changed(observed, &newer(&spec));
    observed.pods[2].deleting = false;
    assert!(plan(&observed).disruptive);
}

#[test]
fn h27_etcd_skips_no_minor_version_while_the_window_is_closed() {
    let with = |minor: u8| format!("{ETCD}\n{WINDOW}\nstorage: {{etcd: {{image: 'etcd:v3.{minor}.0'}}}}");
    let waiting = changed(settled(&with(5)), &with(6));
    for (minor, is_blocked) in [(7, true), (5, false)] {
        let next = plan(&changed(waiting.clone(), &with(minor)));
        assert_eq!(
            condition(&next, "ControlPlaneUpToDate").reason == "UpgradeBlocked",
            is_blocked,
            "{minor}"
        );
    }
}

#[test]
fn h26_a_surge_goes_on_when_the_window_closes() {
    let mut observed = reconciled(changed(settled(SINGLE), &newer(SINGLE)));
    observed.pods.push(running(observed.clone()).pods.remove(1));
    observed.spec.rollout.as_mut().unwrap().window = with_spec(WINDOW).spec.rollout.unwrap().window;
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);
}

#[test]
fn h69_pods_that_are_not_ready_do_not_keep_a_cluster_awake() {
    let mut observed = changed(settled(ETCD), &format!("{ETCD}\nhibernate: true"));
    observed.pods.iter_mut().for_each(|pod| pod.fact.ready_since = None);
    assert!(effects(&plan(&observed)).contains(&"delete Pod kmc-one-2".to_owned()));
}

#[test]
fn h69_sqlite_on_a_node_is_not_hibernated() {
    let observed =
        with_spec("storage: {type: kine}\npersistence: {type: hostPath, hostPath: /a}\nhibernate: true");
    assert_eq!(observed.errors.first().map(|error| &*error.path), Some("spec.hibernate"));
}

#[test]
fn h61_an_older_valid_spec_neither_deletes_nor_widens_a_policy() {
    for spec in [SQLITE, &format!("{SQLITE}\nnetworkPolicy: {{enabled: true}}")] {
        let mut observed = settled(spec);
        observed.policies = vec![Object {
            name: "kmc-one".into(),
            controller: Some(observed.metadata.uid.clone()),
            ..Object::default()
        }];
        observed.followed = tests::settled::last_valid(with_spec("externalAddress: 'https://a'").errors);
        assert!(effects(&plan(&observed)).iter().all(|effect| !effect.contains("NetworkPolicy")));
    }
}

#[test]
fn h26_expiring_certificates_do_not_wait_for_a_second_pod_without_room() {
    let mut observed = settled(SINGLE);
    for (days, restarts) in [(305, false), (349, false), (350, true)] {
        observed.pods[0].fact.running_since = Some(observed.now - SignedDuration::from_hours(days * 24));
        assert_eq!(effects(&plan(&observed)) == ["delete Pod kmc-one-0"], restarts, "{days}");
        observed = reconciled(observed);
        assert_eq!(replicas(&observed)[0], 2);
    }
}

#[test]
fn h27_a_cluster_wakes_up_before_it_gets_the_next_minor_version() {
    let report = |observed: &mut Observed| {
        let next = plan(observed);
        let stored = reconcile::stored_conditions(&next.conditions, &json!({}), None, observed.now);
        observed.status = next.status.unwrap();
        observed.status.conditions = serde_json::from_value(stored).unwrap();
    };
    let is_upgraded =
        |observed: &Observed| observed.control_plane.as_ref().unwrap().fact.template.contains("v1.37");
    let mut observed = settled(ETCD);
    report(&mut observed);
    observed = changed(observed, &format!("{ETCD}\nhibernate: true"));
    observed.pods.clear();
    report(&mut observed);
    observed = running(reconciled(changed(observed, &ETCD.replace("v1.36.3", "v1.37.0"))));
    observed.pods.iter_mut().for_each(|pod| pod.fact.ready_since = None);
    report(&mut observed);
    assert!(replicas(&observed)[0] == 3 && !is_upgraded(&reconciled(observed.clone())));
    // The upgrade may be what repairs pods that do not start.
    assert!(is_upgraded(&reconciled(at(observed, "2026-06-01T12:10:00Z"))));
}

#[test]
fn h70_etcd_grows_although_its_members_wait_for_the_window() {
    let spec = format!("{ETCD}\n{WINDOW}\nstorage: {{etcd: {{replicas: 5, args: [--log-level=debug]}}}}");
    let mut observed = changed(settled(ETCD), &spec);
    observed.members = Some(workload::Reach::Yes(three_members()));
    assert_eq!(effects(&plan(&observed)), [r#"AddLearner("kmc-one-etcd-3")"#]);
}

#[test]
fn h29_a_budget_that_an_orphaning_deletion_has_left_is_adopted() {
    let mut observed = disposable(SQLITE);
    let labels = observed.control_plane.as_ref().unwrap().labels.clone();
    observed.budgets = vec![Object { name: "kmc-one".into(), labels, ..Object::default() }];
    assert!(effects(&plan(&observed)).contains(&"delete PodDisruptionBudget kmc-one".to_owned()));
}

#[test]
fn h69_a_cluster_does_not_wake_up_on_its_former_database() {
    const SQL: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}";
    let known = |digest: &str| Source::Known(digest.into());
    let wakes = |observed: &Observed| {
        let wakes = applied(observed, ("StatefulSet", "kmc-one"))["spec"]["replicas"] == 1;
        assert_ne!(condition(&plan(observed), "Available").message.contains("former data source"), wakes);
        wakes
    };
    let mut asleep = running(changed(Observed { source: known("a"), ..settled(SQL) }, SQL));
    // The former release has not set it.
    asleep.control_plane.as_mut().unwrap().annotations.remove(template::DATA_SOURCE);
    asleep.status = plan(&asleep).status.unwrap();
    asleep = changed(asleep, &format!("{SQL}\nhibernate: true"));
    asleep.pods.clear();
    asleep.workload = None;

    let upgrade = SQL.replace("v1.36.3", "v1.37.0");
    for (spec, source, expected) in [
        (SQL, known("b"), true),
        (&upgrade, known("a"), true),
        (&upgrade, known("b"), false),
        (SQL, Source::Missing(String::new()), false),
    ] {
        let observed = Observed { spec: with_spec(spec).spec, source, ..asleep.clone() };
        assert_eq!(wakes(&observed), expected, "{spec}: {:?}", observed.source);
    }
    for (secret, expected) in [("db", true), ("other", false)] {
        let invalid = with_spec(&format!("{}\nexternalAddress: 'https://a'", SQL.replace("db", secret)));
        let mut observed = Observed { spec: invalid.spec, ..asleep.clone() };
        follow(&mut observed, with_spec(SQL).spec, invalid.errors);
        assert_eq!(wakes(&observed), expected, "{secret}");
    }
}

#[test]
fn h27_etcd_wakes_up_before_it_gets_the_next_minor_version() {
    let with = |minor: u8| format!("{ETCD}\n{WINDOW}\nstorage: {{etcd: {{image: 'etcd:v3.{minor}.26'}}}}");
    let image = |observed: &Observed| reconciled(observed.clone()).etcd.unwrap().fact.image().unwrap();
    let mut observed = changed(settled(&with(5)), &with(6));
    observed.status = plan(&observed).status.unwrap();
    observed = changed(observed, &format!("{}\nhibernate: true", with(6)));
    (observed.pods, observed.etcd_pods) = (Vec::new(), Vec::new());
    observed.secrets.retain(|secret| secret.name != "one-kubeconfig");
    observed = changed(reconciled(observed), &with(7));
    assert_eq!((replicas(&observed)[1], &*image(&observed)), (3, "etcd:v3.6.26"));
    observed = running(observed);
    assert_eq!(image(&observed), "etcd:v3.7.26");
    observed.etcd_pods[2].fact.ready_since = None;
    assert_eq!(image(&observed), "etcd:v3.6.26");
}
