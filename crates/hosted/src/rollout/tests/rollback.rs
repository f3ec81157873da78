//! A change that cannot start does not cost the API (H-25, H-26).

use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, StatefulSetFact};
use crate::reconcile::plan;
use crate::rollout::rollback;
use crate::situation::Situation;
use crate::tests::settled::{SQLITE, condition, later, settled};
use crate::tests::world::{changed, effects, named, reconciled, running};

const ONE: &str = "version: v1.36.3+k0s.2\nstorage: {etcd: {replicas: 3}}";
const IN_PLACE: &str = "version: v1.36.3+k0s.2\nstorage: {etcd: {replicas: 3}}\nrollout: {surge: false}";
const TYPO: &str = "\nk0sConfig: {spec: {api: {extraArgs: {oidc-isuer-url: a}}}}";
const LARGER: &str = "\nresources: {requests: {memory: 9Gi}}";
const CRASH: &str = "Error (exit code 1): unknown flag: --oidc-isuer-url";

fn set(observed: &Observed) -> &StatefulSetFact {
    &observed.control_plane.as_ref().unwrap().fact
}

fn failing(observed: &Observed, set: &StatefulSetFact, name: &str, problem: &str) -> Object<PodFact> {
    let (revision, image) = (set.update_revision.clone(), set.image().unwrap());
    named(
        observed,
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
    let mut observed = changed(settled(IN_PLACE), spec);
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);
    observed.pods = vec![failing(&observed, set(&observed), "kmc-one-0", problem)];
    observed
}

fn returns(observed: Observed) -> bool {
    set(&reconciled(observed)) == set(&settled(IN_PLACE))
}

fn with_second_pod(problem: &str) -> Observed {
    let mut observed = reconciled(changed(settled(ONE), &[ONE, TYPO].concat()));
    assert_eq!(set(&observed).replicas, 2);
    observed.pods.push(failing(&observed, set(&observed), "kmc-one-1", problem));
    observed
}

#[test]
fn removing_an_image_that_has_never_run_heals_also_without_a_rollback() {
    let before = settled(SQLITE);
    let mistyped = reconciled(changed(before.clone(), &format!("{SQLITE}\nimage: mistyped")));
    assert_eq!(set(&changed(mistyped, SQLITE)), set(&before));
}

#[test]
fn a_second_pod_tries_a_change_while_the_first_serves() {
    let mut observed = reconciled(later(with_second_pod(CRASH), 120));
    let next = plan(&observed);
    let stalled = condition(&next, "ControlPlaneUpToDate");
    assert!(
        !next.disruptive
            && stalled.reason == "RolloutStalled"
            && stalled.message.contains("--oidc-isuer-url")
    );

    let reverted = reconciled(running(changed(observed.clone(), ONE)));
    assert_eq!(set(&reverted), set(&settled(ONE)));

    observed.pods[1].fact.ready_since = Some(observed.now);
    let observed = later(reconciled(observed), 5);
    assert_eq!(
        (set(&observed).replicas, effects(&plan(&observed))),
        (2, vec!["delete Pod kmc-one-0".to_owned()])
    );
    assert_eq!(set(&reconciled(running(observed))).replicas, 1);
}

#[test]
fn without_room_for_a_second_pod_the_first_restarts_in_place() {
    let mut observed = with_second_pod("0/1 nodes are available: 1 Insufficient memory");
    observed.pods[1].fact.node = None;
    assert_eq!(set(&reconciled(observed.clone())).replicas, 2);
    let observed = reconciled(later(observed, 60));
    assert_eq!(
        (set(&observed).replicas, effects(&plan(&observed))),
        (1, vec!["delete Pod kmc-one-0".to_owned()])
    );
}

#[test]
fn the_last_good_template_returns_and_stays_until_the_spec_changes() {
    let observed = reconciled(broken(&[IN_PLACE, TYPO].concat(), CRASH));
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-0"]);
    let mut observed = reconciled(running(observed));
    assert!(returns(observed.clone()));
    assert!(condition(&plan(&observed), "ControlPlaneUpToDate").message.contains("--oidc-isuer-url"));
    assert_eq!(changed(observed.clone(), IN_PLACE).control_plane, settled(IN_PLACE).control_plane);
    observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    assert!(!returns(observed));
}

#[test]
fn another_minor_version_is_rolled_back_only_if_it_has_never_run() {
    let next = IN_PLACE.replace("1.36", "1.37");
    assert!(!returns(broken(&next, "ErrImagePull")) && returns(later(broken(&next, "ErrImagePull"), 60)));
    let mut observed = reconciled(broken(&next, CRASH));
    observed.pods[0].fact.problem = Some("ErrImagePull".into());
    assert!(!returns(later(observed, 3600)));
}

#[test]
fn without_a_rollback_the_condition_names_the_action() {
    let mut observed = later(broken(&format!("{IN_PLACE}\nexternalAddress: a.test"), CRASH), 600);
    observed.status.version = Some("v1.36.3+k0s.2".into());
    assert!(condition(&plan(&observed), "ControlPlaneUpToDate").message.ends_with("correct the spec"));
}

#[test]
fn nothing_returns_after_the_template_has_served_or_for_another_cause() {
    let causes: [fn(&mut Observed); 4] = [
        |observed| observed.pods[0].fact.unready_since = Some(observed.now),
        |observed| observed.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = None),
        |observed| observed.pods[0].fact.problem = Some("Error (exit code 66)".into()),
        |observed| observed.secrets.retain(|it| !it.labels.values().any(|label| label == "cluster-config")),
    ];
    for (index, cause) in causes.into_iter().enumerate() {
        let mut observed = broken(&[IN_PLACE, TYPO].concat(), CRASH);
        cause(&mut observed);
        assert!(!returns(observed), "cause {index}");
    }
    assert!(!returns(broken(&format!("{IN_PLACE}\nexternalAddress: a.test"), CRASH)));
}

#[test]
fn etcd_returns_when_no_member_is_ready() {
    let etcd = |observed: &Observed| observed.etcd.clone().unwrap().fact;
    let mut observed = changed(settled(ONE), &ONE.replace("replicas: 3", "replicas: 3, args: [--mistyped]"));
    observed.etcd_pods[2] = failing(&observed, &etcd(&observed), "kmc-one-etcd-2", CRASH);
    assert_eq!(etcd(&reconciled(observed.clone())), etcd(&observed));
    observed.etcd_pods.drain(..2);
    assert_eq!(etcd(&reconciled(observed)), etcd(&settled(ONE)));
}

#[test]
fn a_crash_counts_as_soon_as_one_attempt_has_had_etcd() {
    let mut observed = later(broken(&[IN_PLACE, TYPO].concat(), CRASH), 20);
    for pod in &mut observed.etcd_pods {
        pod.fact.ready_since = Some(observed.now);
    }
    assert!(!returns(observed.clone()));
    observed.pods[0].fact.last_attempt = Some(observed.now);
    assert!(returns(observed));
}

#[test]
fn the_correction_of_a_failed_upgrade_is_tried_by_the_second_pod_too() {
    let next = ONE.replace("1.36", "1.37");
    let mut observed = reconciled(changed(settled(ONE), &next));
    observed.pods.push(failing(&observed, set(&observed), "kmc-one-1", CRASH));
    let observed = changed(reconciled(observed), &[&next, TYPO].concat());
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-1"]);
}

#[test]
fn after_a_rollback_a_change_without_a_way_back_waits_for_the_annotation() {
    let observed = reconciled(running(reconciled(broken(&[IN_PLACE, TYPO].concat(), CRASH))));
    let mut observed = changed(observed, &format!("{IN_PLACE}{TYPO}\nexternalAddress: a.test"));
    assert!(returns(observed.clone()) && !plan(&observed).disruptive);
    observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    assert!(!returns(observed));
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
        let mut observed = later(broken(&[IN_PLACE, change].concat(), why), 600);
        observed.pods[0].fact.node = None;
        assert_eq!(returns(observed), is_rolled_back, "{change} {why}");
    }
}

#[test]
fn a_pod_that_has_waited_for_its_node_gets_the_whole_deadline() {
    let mut observed = later(broken(&[IN_PLACE, TYPO].concat(), ""), 3600);
    (observed.pods[0].fact.problem, observed.pods[0].fact.started) = (None, Some(observed.now));
    assert!(!returns(later(observed.clone(), 599)) && returns(later(observed, 600)));
}

#[test]
fn requests_that_leave_no_room_for_etcd_are_rolled_back() {
    for (change, is_rolled_back) in [(LARGER, true), (TYPO, false)] {
        let mut observed = later(broken(&[IN_PLACE, change].concat(), ""), 600);
        observed.pods[0].fact.problem = None;
        for PodFact { ready_since, node, problem, .. } in
            observed.etcd_pods.iter_mut().map(|pod| &mut pod.fact)
        {
            (*ready_since, *node, *problem) = (None, None, Some("3 Insufficient memory".into()));
        }
        assert_eq!(returns(observed), is_rolled_back, "{change}");
    }
}

#[test]
fn a_removed_request_may_be_larger_than_before_and_a_lower_one_is_not() {
    let before = settled(&[IN_PLACE, LARGER].concat());
    for (change, is_rolled_back) in [("", true), ("\nresources: {requests: {memory: 8Gi}}", false)] {
        let mut observed = changed(before.clone(), &[IN_PLACE, change].concat());
        observed.pods = vec![failing(&observed, set(&observed), "kmc-one-0", "3 Insufficient memory")];
        observed.pods[0].fact.node = None;
        assert_eq!(set(&reconciled(later(observed, 600))) == set(&before), is_rolled_back, "{change}");
    }
}

#[test]
fn the_first_pod_stays_if_its_room_would_not_help_the_second() {
    let mut observed = with_second_pod("3 node(s) didn't match Pod's node affinity/selector");
    observed.pods[1].fact.node = None;
    let next = plan(&reconciled(later(observed, 3600)));
    assert!(!next.disruptive && condition(&next, "ControlPlaneUpToDate").message.contains("selector"));
}

#[test]
fn h98_a_typo_that_is_taken_back_heals_beside_deleted_pvcs_unless_the_pod_has_one() {
    let mut observed = settled(ONE);
    let mistyped = changed(observed.clone(), &ONE.replace("replicas: 3", "replicas: 3, args: [--mistyped]"));
    observed.etcd_pods[2] = failing(&observed, &mistyped.etcd.unwrap().fact, "kmc-one-etcd-2", CRASH);
    observed.claims[0].deleting = true;
    assert!(condition(&plan(&observed), "Resilient").message.ends_with("until kmc-one-etcd-2 is Ready"));
    observed.claims[1].deleting = true;
    assert_eq!(effects(&plan(&observed)), ["delete Pod kmc-one-etcd-2"]);
    observed.claims[2].deleting = true;
    assert!(!plan(&observed).disruptive);
}

#[test]
fn a_rollout_that_etcd_holds_says_so() {
    let message = |observed: &Observed| condition(&plan(observed), "ControlPlaneUpToDate").message.clone();
    let mut observed = with_second_pod(CRASH);
    observed.pods[1].fact.problem = None;
    assert!(message(&observed).contains("as soon as a second pod is Ready"));
    observed.pods[1].fact.ready_since = Some(observed.now);
    let surged = later(observed, 60);
    let changes = [[IN_PLACE, LARGER].concat(), IN_PLACE.replace("replicas: 3", "replicas: 3, args: [--a]")];
    for mut observed in changes.map(|spec| changed(settled(IN_PLACE), &spec)).into_iter().chain([surged]) {
        assert!(plan(&observed).disruptive && !message(&observed).contains("EtcdHealthy"));
        let member = &mut observed.etcd_pods[0].fact;
        (member.ready_since, member.unready_since) = (None, Some(observed.now));
        member.revision.clone_from(&observed.etcd.as_ref().unwrap().fact.update_revision);
        let held = message(&observed);
        assert!(!plan(&observed).disruptive && !held.contains("as soon as"), "{held}");
        assert!(
            held.ends_with("until all members of etcd are Ready; see the condition EtcdHealthy"),
            "{held}"
        );
    }
}

#[test]
fn a_member_that_fails_to_join_says_nothing_against_its_template_before_the_deadline() {
    let etcd = |observed: &Observed| observed.etcd.clone().unwrap().fact;
    let returns = |observed: &Observed| {
        rollback::is_rolled_back(&Situation::of(observed).unwrap().etcd_template.unwrap())
    };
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
            let mut observed = before.clone();
            observed.etcd_pods[2] = pod;
            let reason = condition(&plan(&observed), "ControlPlaneUpToDate").reason.clone();
            assert_eq!(reason == "RolloutStalled", is_blamed, "{error}");
            observed.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = None);
            assert_eq!(returns(&observed), is_blamed, "{error}");
            // A flag can keep a member from its peers too, unless those are missing.
            let mut observed = later(observed, 600);
            assert!(returns(&observed), "{error}");
            observed.etcd_pods.drain(..2);
            assert_eq!(returns(&observed), is_blamed, "{error}");
        }
    }
}
