//! A change that cannot start does not cost the API (H-25, H-26).

use super::settled::{SQLITE, condition, later, settled};
use super::world::{changed, effects, named, reconciled, running};
use crate::cluster::model::facts::{PodFact, Seen, SetFact};
use crate::cluster::model::observed::Observed;
use crate::cluster::plan::plan;
use crate::cluster::rules::pods::rollback;
use crate::cluster::situation::Situation;

const ONE: &str = "version: v1.36.3+k0s.2\nstorage: {etcd: {replicas: 3}}";
const IN_PLACE: &str = "version: v1.36.3+k0s.2\nstorage: {etcd: {replicas: 3}}\nrollout: {surge: false}";
const TYPO: &str = "\nk0sConfig: {spec: {api: {extraArgs: {oidc-isuer-url: a}}}}";
const LARGER: &str = "\nresources: {requests: {memory: 9Gi}}";
const CRASH: &str = "Error (exit code 1): unknown flag: --oidc-isuer-url";

fn set(seen: &Observed) -> &SetFact {
    &seen.control_plane.as_ref().unwrap().fact
}

fn failing(seen: &Observed, set: &SetFact, name: &str, problem: &str) -> Seen<PodFact> {
    let (revision, image) = (set.update_revision.clone(), set.image().unwrap());
    named(
        seen,
        name,
        PodFact {
            revision,
            image,
            problem: Some(problem.into()),
            node: Some("n".into()),
            ..PodFact::default()
        },
    )
}

/// The only pod has restarted with this spec, and fails.
fn broken(spec: &str, problem: &str) -> Observed {
    let mut seen = changed(settled(IN_PLACE), spec);
    assert_eq!(effects(&plan(&seen)), ["delete Pod kmc-one-0"]);
    seen.pods = vec![failing(&seen, set(&seen), "kmc-one-0", problem)];
    seen
}

fn returns(seen: Observed) -> bool {
    set(&reconciled(seen)) == set(&settled(IN_PLACE))
}

fn with_second_pod(problem: &str) -> Observed {
    let mut seen = reconciled(changed(settled(ONE), &[ONE, TYPO].concat()));
    assert_eq!(set(&seen).replicas, 2);
    seen.pods.push(failing(&seen, set(&seen), "kmc-one-1", problem));
    seen
}

#[test]
fn removing_an_image_that_has_never_run_heals_also_without_a_rollback() {
    let before = settled(SQLITE);
    let mistyped = reconciled(changed(before.clone(), &format!("{SQLITE}\nimage: mistyped")));
    assert_eq!(set(&changed(mistyped, SQLITE)), set(&before));
}

#[test]
fn a_second_pod_tries_a_change_while_the_first_serves() {
    let mut seen = reconciled(later(with_second_pod(CRASH), 120));
    let next = plan(&seen);
    let stalled = condition(&next, "ControlPlaneUpToDate");
    assert!(
        !next.disruptive
            && stalled.reason == "RolloutStalled"
            && stalled.message.contains("--oidc-isuer-url")
    );

    let reverted = reconciled(running(changed(seen.clone(), ONE)));
    assert_eq!(set(&reverted), set(&settled(ONE)));

    seen.pods[1].fact.ready_since = Some(seen.now);
    let seen = later(reconciled(seen), 5);
    assert_eq!((set(&seen).replicas, effects(&plan(&seen))), (2, vec!["delete Pod kmc-one-0".to_owned()]));
    assert_eq!(set(&reconciled(running(seen))).replicas, 1);
}

#[test]
fn without_room_for_a_second_pod_the_first_restarts_in_place() {
    let mut seen = with_second_pod("0/1 nodes are available: 1 Insufficient memory");
    seen.pods[1].fact.node = None;
    assert_eq!(set(&reconciled(seen.clone())).replicas, 2);
    let seen = reconciled(later(seen, 60));
    assert_eq!((set(&seen).replicas, effects(&plan(&seen))), (1, vec!["delete Pod kmc-one-0".to_owned()]));
}

#[test]
fn the_last_good_template_returns_and_stays_until_the_spec_changes() {
    let seen = reconciled(broken(&[IN_PLACE, TYPO].concat(), CRASH));
    assert_eq!(effects(&plan(&seen)), ["delete Pod kmc-one-0"]);
    let mut seen = reconciled(running(seen));
    assert!(returns(seen.clone()));
    assert!(condition(&plan(&seen), "ControlPlaneUpToDate").message.contains("--oidc-isuer-url"));
    assert_eq!(changed(seen.clone(), IN_PLACE).control_plane, settled(IN_PLACE).control_plane);
    seen.origin.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    assert!(!returns(seen));
}

#[test]
fn another_minor_version_is_rolled_back_only_if_it_has_never_run() {
    let next = IN_PLACE.replace("1.36", "1.37");
    assert!(!returns(broken(&next, "ErrImagePull")) && returns(later(broken(&next, "ErrImagePull"), 60)));
    let mut seen = reconciled(broken(&next, CRASH));
    seen.pods[0].fact.problem = Some("ErrImagePull".into());
    assert!(!returns(later(seen, 3600)));
}

#[test]
fn without_a_rollback_the_condition_names_the_action() {
    let mut seen = later(broken(&format!("{IN_PLACE}\nexternalAddress: a.test"), CRASH), 600);
    seen.status.version = Some("v1.36.3+k0s.2".into());
    assert!(condition(&plan(&seen), "ControlPlaneUpToDate").message.ends_with("correct the spec"));
}

#[test]
fn nothing_returns_after_the_template_has_served_or_for_another_cause() {
    let causes: [fn(&mut Observed); 4] = [
        |seen| seen.pods[0].fact.unready_since = Some(seen.now),
        |seen| seen.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = None),
        |seen| seen.pods[0].fact.problem = Some("Error (exit code 66)".into()),
        |seen| seen.secrets.retain(|it| !it.labels.values().any(|label| label == "cluster-config")),
    ];
    for (index, cause) in causes.into_iter().enumerate() {
        let mut seen = broken(&[IN_PLACE, TYPO].concat(), CRASH);
        cause(&mut seen);
        assert!(!returns(seen), "cause {index}");
    }
    assert!(!returns(broken(&format!("{IN_PLACE}\nexternalAddress: a.test"), CRASH)));
}

#[test]
fn etcd_returns_when_no_member_is_ready() {
    let etcd = |seen: &Observed| seen.etcd.clone().unwrap().fact;
    let mut seen = changed(settled(ONE), &ONE.replace("replicas: 3", "replicas: 3, args: [--mistyped]"));
    seen.etcd_pods[2] = failing(&seen, &etcd(&seen), "kmc-one-etcd-2", CRASH);
    assert_eq!(etcd(&reconciled(seen.clone())), etcd(&seen));
    seen.etcd_pods.drain(..2);
    assert_eq!(etcd(&reconciled(seen)), etcd(&settled(ONE)));
}

#[test]
fn a_crash_counts_as_soon_as_one_attempt_has_had_etcd() {
    let mut seen = later(broken(&[IN_PLACE, TYPO].concat(), CRASH), 20);
    for pod in &mut seen.etcd_pods {
        pod.fact.ready_since = Some(seen.now);
    }
    assert!(!returns(seen.clone()));
    seen.pods[0].fact.last_attempt = Some(seen.now);
    assert!(returns(seen));
}

#[test]
fn the_correction_of_a_failed_upgrade_is_tried_by_the_second_pod_too() {
    let next = ONE.replace("1.36", "1.37");
    let mut seen = reconciled(changed(settled(ONE), &next));
    seen.pods.push(failing(&seen, set(&seen), "kmc-one-1", CRASH));
    let seen = changed(reconciled(seen), &[&next, TYPO].concat());
    assert_eq!(effects(&plan(&seen)), ["delete Pod kmc-one-1"]);
}

#[test]
fn after_a_rollback_a_change_without_a_way_back_waits_for_the_annotation() {
    let seen = reconciled(running(reconciled(broken(&[IN_PLACE, TYPO].concat(), CRASH))));
    let mut seen = changed(seen, &format!("{IN_PLACE}{TYPO}\nexternalAddress: a.test"));
    assert!(returns(seen.clone()) && !plan(&seen).disruptive);
    seen.origin.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    assert!(!returns(seen));
}

#[test]
fn a_pod_without_a_node_is_rolled_back_only_if_the_former_template_could_find_one() {
    const DOWN: &str = "1 node(s) had untolerated taint(s)";
    const FULL: &str = "1 node(s) were unschedulable, 2 Insufficient memory";
    for (change, why, is_rolled_back) in [
        (TYPO, DOWN, false),
        (TYPO, FULL, false),
        (LARGER, DOWN, false),
        (LARGER, FULL, true),
        ("\npodTemplate: {spec: {nodeSelector: {pool: mistyped}}}", DOWN, true),
        ("\nmounts: [{path: /a, persistentVolumeClaim: {claimName: mistyped}}]", "not found", true),
    ] {
        let mut seen = later(broken(&[IN_PLACE, change].concat(), why), 600);
        seen.pods[0].fact.node = None;
        assert_eq!(returns(seen), is_rolled_back, "{change} {why}");
    }
}

#[test]
fn a_pod_that_has_waited_for_its_node_gets_the_whole_deadline() {
    let mut seen = later(broken(&[IN_PLACE, TYPO].concat(), ""), 3600);
    (seen.pods[0].fact.problem, seen.pods[0].fact.started) = (None, Some(seen.now));
    assert!(!returns(later(seen.clone(), 599)) && returns(later(seen, 600)));
}

#[test]
fn requests_that_leave_no_room_for_etcd_are_rolled_back() {
    for (change, is_rolled_back) in [(LARGER, true), (TYPO, false)] {
        let mut seen = later(broken(&[IN_PLACE, change].concat(), ""), 600);
        seen.pods[0].fact.problem = None;
        for PodFact { ready_since, node, problem, .. } in seen.etcd_pods.iter_mut().map(|pod| &mut pod.fact) {
            (*ready_since, *node, *problem) = (None, None, Some("3 Insufficient memory".into()));
        }
        assert_eq!(returns(seen), is_rolled_back, "{change}");
    }
}

#[test]
fn a_removed_request_may_be_larger_than_before_and_a_lower_one_is_not() {
    let before = settled(&[IN_PLACE, LARGER].concat());
    for (change, is_rolled_back) in [("", true), ("\nresources: {requests: {memory: 8Gi}}", false)] {
        let mut seen = changed(before.clone(), &[IN_PLACE, change].concat());
        seen.pods = vec![failing(&seen, set(&seen), "kmc-one-0", "3 Insufficient memory")];
        seen.pods[0].fact.node = None;
        assert_eq!(set(&reconciled(later(seen, 600))) == set(&before), is_rolled_back, "{change}");
    }
}

#[test]
fn the_first_pod_stays_if_its_room_would_not_help_the_second() {
    let mut seen = with_second_pod("3 node(s) didn't match Pod's node affinity/selector");
    seen.pods[1].fact.node = None;
    let next = plan(&reconciled(later(seen, 3600)));
    assert!(!next.disruptive && condition(&next, "ControlPlaneUpToDate").message.contains("selector"));
}

#[test]
fn h98_a_typo_that_is_taken_back_heals_beside_deleted_pvcs_unless_the_pod_has_one() {
    let mut seen = settled(ONE);
    let mistyped = changed(seen.clone(), &ONE.replace("replicas: 3", "replicas: 3, args: [--mistyped]"));
    seen.etcd_pods[2] = failing(&seen, &mistyped.etcd.unwrap().fact, "kmc-one-etcd-2", CRASH);
    seen.claims[0].deleting = true;
    assert!(condition(&plan(&seen), "Resilient").message.ends_with("until kmc-one-etcd-2 is Ready"));
    seen.claims[1].deleting = true;
    assert_eq!(effects(&plan(&seen)), ["delete Pod kmc-one-etcd-2"]);
    seen.claims[2].deleting = true;
    assert!(!plan(&seen).disruptive);
}

#[test]
fn a_rollout_that_etcd_holds_says_so() {
    let message = |seen: &Observed| condition(&plan(seen), "ControlPlaneUpToDate").message.clone();
    let mut seen = with_second_pod(CRASH);
    seen.pods[1].fact.problem = None;
    assert!(message(&seen).contains("as soon as a second pod is Ready"));
    seen.pods[1].fact.ready_since = Some(seen.now);
    let surged = later(seen, 60);
    let changes = [[IN_PLACE, LARGER].concat(), IN_PLACE.replace("replicas: 3", "replicas: 3, args: [--a]")];
    for mut seen in changes.map(|spec| changed(settled(IN_PLACE), &spec)).into_iter().chain([surged]) {
        assert!(plan(&seen).disruptive && !message(&seen).contains("EtcdHealthy"));
        let member = &mut seen.etcd_pods[0].fact;
        (member.ready_since, member.unready_since) = (None, Some(seen.now));
        member.revision.clone_from(&seen.etcd.as_ref().unwrap().fact.update_revision);
        let held = message(&seen);
        assert!(!plan(&seen).disruptive && !held.contains("as soon as"), "{held}");
        assert!(
            held.ends_with("until all members of etcd are Ready; see the condition EtcdHealthy"),
            "{held}"
        );
    }
}

#[test]
fn a_member_that_fails_to_join_says_nothing_against_its_template_before_the_deadline() {
    let etcd = |seen: &Observed| seen.etcd.clone().unwrap().fact;
    let returns =
        |seen: &Observed| rollback::is_rolled_back(&Situation::of(seen).unwrap().etcd_template.unwrap());
    let before = changed(settled(ONE), &ONE.replace("replicas: 3", "replicas: 3, args: [--harmless]"));
    for (error, is_blamed) in [
        ("cannot fetch cluster info from peer urls: could not retrieve cluster information", false),
        ("error validating peerURLs {ClusterID:1 Members:[]}: member count is unequal", false),
        ("member 1 has already been bootstrapped", false),
        (
            "--initial-cluster has a but missing from --initial-advertise-peer-urls=b (failed to resolve b)",
            false,
        ),
        // etcd has the same heading for every error of its start.
        ("listen tcp 0.0.0.0:2379: bind: address already in use", true),
    ] {
        let failure = format!("Error (exit code 1): discovery failed: {error}");
        let crashes = failing(&before, &etcd(&before), "kmc-one-etcd-2", &failure);
        let mut runs_again = crashes.clone();
        (runs_again.fact.last_failure, runs_again.fact.running_since) =
            (runs_again.fact.problem.take(), Some(before.now));
        for pod in [crashes, runs_again] {
            let mut seen = before.clone();
            seen.etcd_pods[2] = pod;
            let reason = condition(&plan(&seen), "ControlPlaneUpToDate").reason.clone();
            assert_eq!(reason == "RolloutStalled", is_blamed, "{error}");
            seen.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = None);
            assert_eq!(returns(&seen), is_blamed, "{error}");
            // A flag can keep a member from its peers too, unless those are missing.
            let mut seen = later(seen, 600);
            assert!(returns(&seen), "{error}");
            seen.etcd_pods.drain(..2);
            assert_eq!(returns(&seen), is_blamed, "{error}");
        }
    }
}
