//! The refusals of a ResourceQuota (H-104).

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::desired::preview;
use crate::observed::quota::Shortage;
use crate::reconcile::{self, plan};
use crate::rollout::missing::{self, Missing};
use crate::tests::settled::{ETCD, later, settled};
use crate::tests::world::{changed, desired, effects, reconciled, with_spec};

#[test]
fn h104_an_overdrawn_quota_holds_back_only_restarts_that_do_not_free_enough() {
    let spec = |memory, more| format!("{ETCD}\nresources: {{requests: {{memory: {memory}}}}}\n{more}");
    for (memory, more, is_held) in [
        ("1Gi", "controlPlaneFlags: [--debug]", true),
        ("513Mi", "", true),
        ("512Mi", "", false),
        ("1Gi", "", false),
    ] {
        let mut observed = settled(&spec("1Gi", ""));
        observed.spec = with_spec(&spec(memory, more)).spec;
        let refusal = format!(
            "exceeded quota: q, requested: memory={memory}, used: memory=2560Mi, limited: memory=2Gi"
        );
        let (desired, objects) =
            (desired(&observed), preview::objects(&observed, &desired(&observed)).unwrap());
        assert_eq!(
            objects.iter().any(|it| preview::is_lasting(&observed, &desired, &it.object, &refusal)),
            is_held
        );
    }
}

#[test]
fn h104_the_only_pod_outlasts_a_requested_restart_while_the_quota_is_overdrawn() {
    for (used, restarts) in [("2", true), ("3", false)] {
        let mut observed = settled("storage: {etcd: {replicas: 3}}");
        observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "1".into());
        let mut observed = reconciled(reconciled(observed));
        let mut state = missing::track(&observed, None).unwrap().0;
        let refusal = format!("exceeded quota: q, requested: pods=1, used: pods={used}, limited: pods=2");
        missing::pods(&observed)[0].note(&observed, Some(&refusal), &mut state);
        observed.missing_pods = Some(state);
        assert_eq!(effects(&plan(&reconciled(observed))) == ["delete Pod kmc-one-0"], restarts);
    }
}

#[test]
fn a_surplus_pod_keeps_serving_if_its_room_may_be_of_no_use() {
    for (why, has_claim, goes) in [
        ("3 Insufficient memory", false, true),
        ("3 Insufficient memory", true, false),
        ("1 node(s) were unschedulable, 2 Insufficient memory", false, false),
    ] {
        let mut observed = changed(settled(ETCD), &ETCD.replace("replicas: 3", "replicas: 2"));
        let first = &mut observed.pods[0].fact;
        (first.ready_since, first.problem, first.has_claim) = (None, Some(why.into()), has_claim);
        assert_eq!(
            effects(&plan(&later(observed, 60))).contains(&"delete Pod kmc-one-2".to_owned()),
            goes,
            "{why}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn h104_amounts_are_compared_by_resource_in_any_unit(requested in 0..5000, used in 0..5000, limit in 0..5) {
        let text = format!(
            "pods \"a-0\" is forbidden: exceeded quota: q, requested: cpu=500m,memory={requested}Mi, used: \
             cpu=2,memory={used}Mi, limited: cpu=2,memory={limit}Gi"
        );
        prop_assert_eq!(Shortage::parse(&text).unwrap().is_hopeless(), requested > limit * 1024);
        prop_assert_eq!(Shortage::parse(&text).unwrap().admits_present_pods(), used <= limit * 1024);
    }

    #[test]
    fn a_refusal_without_amounts_rejects_no_spec(rest in "( requested: | limited: |[a-zé=, ]){0,20}") {
        prop_assert!(!Shortage::parse(&["exceeded quota", &rest].concat()).unwrap().is_hopeless());
    }
}

#[test]
fn h104_a_successor_is_refused_for_good_only_by_checks_that_outlast_the_old_pod() {
    let observed = settled(ETCD);
    let pod = Missing { set: observed.control_plane.as_ref().unwrap(), name: "kmc-one-0".into() };
    for (why, is_lasting) in [
        ("exceeded quota: q, requested: pods=1, used: pods=6, limited: pods=6", false),
        ("exceeded quota: q, requested: pods=1, used: pods=6, limited: pods=5", true),
        ("exceeded quota: q, requested: limits.cpu=2, used: limits.cpu=0, limited: limits.cpu=1", true),
        ("violates PodSecurity \"restricted:latest\"", true),
        ("admission webhook \"a.test\" denied the request: bare pods are not allowed", false),
    ] {
        assert_eq!(pod.lasting_refusal(&observed, why).is_some(), is_lasting, "{why}");
    }
}

#[test]
fn h104_an_urgent_restart_is_tried_although_that_of_etcd_is_refused() {
    let mut observed = settled(ETCD);
    observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "etcd/1".into());
    let mut observed = later(reconciled(observed), 350 * 86_400);
    for name in ["kmc-one-etcd-2", "kmc-one-0"] {
        let pod = reconcile::successor(&observed).unwrap();
        assert_eq!(pod.name, name);
        observed.refused_successors.extend(pod.lasting_refusal(&observed, "violates PodSecurity"));
    }
    assert!(!plan(&observed).disruptive);
}
