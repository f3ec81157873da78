//! A new image is tried before any pod ends for it (H-141, H-142).

use kube::api::DynamicObject;
use reconcile::Effect;
use serde_json::{Value, json};

use crate::desired::unpacked::UNPACKED_IMAGE;
use crate::observed::{self, Observed};
use crate::reconcile::plan;
use crate::storage::claims;
use crate::tests::settled::{condition, later, settled};
use crate::tests::world::{desired, effects, kind, named, reconciled, running, with_spec};

const SQLITE: &str = "storage: {type: kine}\npersistence: {type: pvc, persistentVolumeClaim: {spec: {resources: {requests: {storage: 1Gi}}}}}";
const ETCD: &str = "replicas: 1";
const NOW: &str = "version: v1.36.3+k0s.2\nimage: own/k0s";
const UPDATE: &str = "version: v1.36.4+k0s.0\nimage: own/k0s";
const SWITCH: &str = "version: v1.36.3+k0s.2\nimage: own/k0s\npodSecurity: Restricted";
const NO_TAG: &str =
    "; build the recommended image for this version of k0s, and publish it as own/k0s:v1.36.";
const NO_LAUNCHER: &str = "k0s-launcher: not found; the image lacks k0s-launcher, which spec.podSecurity";

/// A serving cluster with the recommended image, whose spec has just changed.
fn asked_for(storage: &str, change: &str) -> Observed {
    let mut observed = settled(&format!("{NOW}\n{storage}"));
    if storage == SQLITE {
        let bound =
            observed::facts::PvcFact { phase: "Bound".into(), volume: "data".into(), ..Default::default() };
        observed.claims.push(named(&observed, &claims::first_with_data(&desired(&observed)), bound));
    }
    observed.operator.unpacked_k0s_image = Some("own/k0s".into());
    observed.pods[0].fact.node = Some("node".into());
    observed.spec = with_spec(&format!("{change}\n{storage}")).spec;
    observed
}

fn created(observed: &Observed) -> Option<DynamicObject> {
    plan(observed).all_effects().find_map(|effect| match effect {
        Effect::Create(pod) if kind(pod) == "Pod" => Some((**pod).clone()),
        _ => None,
    })
}

/// The pod of the check exists, and the kubelet reports this state of its container.
fn reported(mut observed: Observed, state: &Value) -> Observed {
    observed.placement.image_check.pods.clear();
    let mut pod = created(&observed).unwrap();
    pod.data["status"] = json!({"containerStatuses": [{"name": "controller", "state": state}]});
    let name = pod.metadata.name.clone().unwrap();
    observed.placement.image_check.pods = vec![named(&observed, &name, observed::facts::pod(pod).unwrap())];
    observed
}

fn waiting(reason: &str) -> Value {
    json!({"waiting": {"reason": reason}})
}

fn ended(code: i32) -> Value {
    let (reason, message) =
        if code == 0 { ("Completed", "") } else { ("Error", "sh: k0s-launcher: not found") };
    json!({"terminated": {"exitCode": code, "reason": reason, "message": message, "startedAt": "2026-06-01T12:00:00Z"}})
}

/// Whether both StatefulSets keep their templates and all their pods.
fn stays(observed: &Observed) -> bool {
    let sets = |observed: &Observed| {
        observed.sets().map(|it| (it.fact.template.clone(), it.fact.replicas)).collect::<Vec<_>>()
    };
    let ends_pod = |effect: &String| effect.starts_with("delete Pod") && !effect.contains("-image-");
    sets(&reconciled(observed.clone())) == sets(observed) && !effects(&plan(observed)).iter().any(ends_pod)
}

fn up_to_date(observed: &Observed) -> (String, String) {
    let found = condition(&plan(observed), "ControlPlaneUpToDate").clone();
    (found.reason, found.message)
}

#[test]
fn h141_a_missing_tag_or_launcher_is_reported_and_ends_no_pod() {
    for storage in [SQLITE, ETCD] {
        for (change, state, remedy) in [
            (UPDATE, waiting("ErrImagePull"), NO_TAG),
            (SWITCH, waiting("ImagePullBackOff"), NO_TAG),
            (SWITCH, ended(127), NO_LAUNCHER),
            (SWITCH, ended(125), "; remove the cause, and delete pod kmc-one-image-"),
        ] {
            let observed = asked_for(storage, change);
            assert!(
                stays(&observed) && stays(&reported(observed.clone(), &waiting("ContainerCreating"))),
                "{change}"
            );
            assert_eq!(up_to_date(&observed).0, "NotAllReplicasUpToDate");
            let mut observed = later(reported(observed, &state), 3600);
            let (reason, message) = up_to_date(&observed);
            assert!(reason == "RolloutStalled" && message.contains(remedy), "{reason}: {message}");
            assert!(stays(&observed) && created(&observed).is_none(), "{change}");
            observed.pods.clear();
            assert!(stays(&observed), "an evicted pod must return as it was");
        }
    }
}

#[test]
fn h141_a_change_follows_its_check_and_the_pod_of_that_is_removed() {
    for (storage, change) in [(SQLITE, UPDATE), (SQLITE, SWITCH), (ETCD, UPDATE), (ETCD, SWITCH)] {
        let observed = reported(asked_for(storage, change), &ended(0));
        let removal = format!("delete Pod {}", observed.placement.image_check.pods[0].name);
        assert!(!stays(&observed) && !effects(&plan(&observed)).contains(&removal), "{change}");
        let observed = running(reconciled(observed));
        assert!(effects(&plan(&observed)).contains(&removal) && created(&observed).is_none(), "{change}");
    }
}

#[test]
fn h141_a_result_counts_only_for_its_own_image_and_a_revert_ends_the_check() {
    let mut observed = reported(asked_for(SQLITE, UPDATE), &ended(0));
    let removal = format!("delete Pod {}", observed.placement.image_check.pods[0].name);
    for (change, is_checked) in [(SWITCH, true), (&UPDATE.replace(".4+", ".5+"), true), (NOW, false)] {
        observed.spec = with_spec(&format!("{change}\n{SQLITE}")).spec;
        assert!(stays(&observed) && effects(&plan(&observed)).contains(&removal), "{change}");
        assert_eq!(created(&observed).is_some(), is_checked, "{change}");
    }
}

#[test]
fn h141_the_pod_is_restricted_has_the_new_pull_secrets_and_gets_no_requests_or_data() {
    let secrets = "podTemplate: {spec: {imagePullSecrets: [{name: login}]}}";
    let observed = asked_for(SQLITE, &format!("{SWITCH}\n{secrets}"));
    let pod = created(&observed).unwrap();
    let (spec, labels) = (&pod.data["spec"], pod.metadata.labels.as_ref().unwrap());
    assert_eq!((&spec["nodeName"], &spec["volumes"]), (&json!("node"), &Value::Null));
    assert_eq!(spec["imagePullSecrets"], json!([{"name": "login"}]));
    assert_eq!(spec["securityContext"]["runAsNonRoot"], true);
    assert_eq!(spec["containers"][0]["securityContext"]["capabilities"], json!({"drop": ["ALL"]}));
    assert_eq!(spec["containers"][0]["command"][2], "exec k0s-launcher true");
    assert!(observed.metadata.control_plane_selector().keys().any(|key| !labels.contains_key(key)));
}

#[test]
fn h142_a_check_that_cannot_be_made_blocks_no_update_that_worked_without_it() {
    let mut refused = asked_for(SQLITE, UPDATE);
    refused.placement.image_check.refusal = Some("exceeded quota".into());
    let mut not_serving = asked_for(SQLITE, UPDATE);
    not_serving.pods[0].fact.ready_since = None;
    let mut other_image = asked_for(SQLITE, UPDATE);
    other_image.operator.unpacked_k0s_image = None;
    let hanging = |change| later(reported(asked_for(SQLITE, change), &waiting("ContainerCreating")), 3600);
    for (case, observed) in [&refused, &not_serving, &other_image, &hanging(UPDATE)].into_iter().enumerate() {
        assert!(!stays(observed) && created(observed).is_none(), "{case}: {:?}", effects(&plan(observed)));
    }
    assert!(stays(&hanging(SWITCH)) && up_to_date(&hanging(SWITCH)).1.contains("has not finished in time"));
}

#[test]
fn h142_the_switch_waits_while_the_pod_of_its_check_is_refused() {
    for storage in [SQLITE, ETCD] {
        let mut observed = asked_for(storage, SWITCH);
        observed.placement.image_check.refusal = Some("exceeded quota".into());
        let (reason, message) = up_to_date(&observed);
        assert!(
            reason == "RolloutStalled" && message.contains("exceeded quota; allow that pod"),
            "{message}"
        );
        assert!(stays(&observed) && created(&observed).is_none());
        assert!(matches!(plan(&observed).requeue, reconcile::Requeue::In(delay) if delay.as_secs() <= 60));
    }
}

#[test]
fn h141_a_new_cluster_gets_the_same_remedies() {
    for (state, remedy) in [(waiting("ErrImagePull"), NO_TAG), (ended(127), NO_LAUNCHER)] {
        let failed = reported(asked_for(ETCD, SWITCH), &state).placement.image_check.pods.remove(0).fact;
        let mut observed = settled(&format!("{SWITCH}\n{ETCD}"));
        observed.pods[0].fact =
            observed::facts::PodFact { revision: observed.pods[0].fact.revision.clone(), ..failed };
        let message = condition(&plan(&observed), "ControlPlaneFunctional").message.clone();
        assert!(message.contains(remedy) && !message.contains("docker.io"), "{message}");
    }
}

#[test]
fn h172_an_upgrade_without_its_tag_takes_the_official_image_and_ends_no_pod_before() {
    for storage in [SQLITE, ETCD] {
        let mut observed = asked_for(storage, "version: v1.36.4+k0s.0");
        observed.metadata.annotations.insert(UNPACKED_IMAGE.into(), "own/k0s".into());
        let observed = reported(observed, &waiting("ErrImagePull"));
        assert!(stays(&observed) && up_to_date(&observed).0 != "RolloutStalled");
        let observed = reconciled(observed);
        let mistyped = reported(observed.clone(), &waiting("ErrImagePull"));
        assert!(stays(&mistyped) && up_to_date(&mistyped).0 == "RolloutStalled");
        let image = reconciled(reported(observed, &ended(0))).control_plane.unwrap().fact.image().unwrap();
        assert_eq!(image, "quay.io/k0sproject/k0s:v1.36.4-k0s.0");
    }
}

#[test]
fn h142_the_pod_requests_nothing_unless_a_policy_demands_it() {
    let mut observed = asked_for(SQLITE, SWITCH);
    let lean = created(&observed).unwrap();
    observed.placement.image_check.variant = 1;
    let other = created(&observed).unwrap();
    assert_eq!(lean.metadata.name, other.metadata.name);
    let cpu =
        [lean, other].map(|pod| pod.data["spec"]["containers"][0]["resources"]["requests"]["cpu"].clone());
    assert_eq!(cpu, ["0", "100m"]);
}

#[test]
fn h142_a_full_node_is_named_and_tried_again() {
    let turned_away = |change| {
        let mut observed = asked_for(SQLITE, change);
        let mut pod = created(&observed).unwrap();
        pod.data["status"] = json!({"phase": "Failed", "reason": "OutOfpods", "message": "Pod was rejected"});
        let mut pod =
            named(&observed, &pod.metadata.name.clone().unwrap(), observed::facts::pod(pod).unwrap());
        pod.created = Some(observed.now);
        observed.placement.image_check.pods = vec![pod];
        observed
    };
    let observed = turned_away(SWITCH);
    let removal = format!("delete Pod {}", observed.placement.image_check.pods[0].name);
    assert!(stays(&observed) && up_to_date(&observed).1.contains("OutOfpods: Pod was rejected; make room"));
    assert!(!effects(&plan(&observed)).contains(&removal));
    assert!(effects(&plan(&later(observed, 31))).contains(&removal));
    assert!(!stays(&turned_away(UPDATE)), "a cluster that can be rolled back does not wait");
}
