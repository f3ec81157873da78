//! Which clusters get the image with unpacked binaries (H-95).

use serde_json::json;

use crate::desired::unpacked::{MISSING_IMAGE, UNPACKED_IMAGE};
use crate::observed::{self, Observed};
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE, condition, settled};
use crate::tests::world::{changed, effects, exposed, reconciled, running, with_keys, with_spec};

const UNPACKED: &str = "example.com:5000/unpacked";
const OFFICIAL: &str = api::defaults::K0S_IMAGE;

fn with_setting(mut observed: Observed, setting: Option<&str>) -> Observed {
    observed.operator.unpacked_k0s_image = setting.map(str::to_owned);
    // Pods with sqlite on an emptyDir are replaced only then.
    observed.is_disposable = true;
    observed
}

fn new(spec: &str) -> Observed {
    with_setting(exposed(with_keys(with_spec(spec))), Some(UNPACKED))
}

fn started(observed: Observed) -> Observed {
    (0..4).fold(observed, |observed, _| running(reconciled(observed)))
}

fn image(observed: &Observed) -> String {
    observed.control_plane.as_ref().unwrap().fact.image().unwrap()
}

fn template(observed: Observed) -> String {
    reconciled(observed).control_plane.unwrap().fact.template
}

#[test]
fn a_new_cluster_gets_it_unless_it_has_its_own_image_or_an_older_version() {
    for (spec, repository, tag) in [
        ("version: v1.36.3+k0s.2", UNPACKED, "v1.36.3-k0s.2"),
        ("version: v1.36.1-rc.0+k0s.0", UNPACKED, "v1.36.1-rc.0-k0s.0"),
        ("version: 1.37.0+k0s.0", UNPACKED, "v1.37.0-k0s.0"),
        ("version: v1.36.3+k0s.2\nimage: quay.io/k0sproject/k0s", UNPACKED, "v1.36.3-k0s.2"),
        ("version: v1.36.3+k0s.2\nimage: own/k0s", "own/k0s", "v1.36.3-k0s.2"),
        ("version: v1.35.7+k0s.0", OFFICIAL, "v1.35.7-k0s.0"),
    ] {
        let observed = started(new(spec));
        assert_eq!(image(&observed), format!("{repository}:{tag}"), "{spec}");
        assert_eq!(
            observed.metadata.unpacked_image(),
            (repository == UNPACKED).then_some(UNPACKED),
            "{spec}"
        );
    }
}

#[test]
fn the_registry_of_default_images_applies_only_to_the_official_one() {
    for (version, name) in [("v1.36.3", UNPACKED), ("v1.35.7", "mirror/k0sproject/k0s")] {
        let mut observed = new(&format!("version: {version}+k0s.0"));
        observed.operator.image_registry = Some("mirror".into());
        assert_eq!(image(&started(observed)), format!("{name}:{version}-k0s.0"));
    }
}

#[test]
fn the_choice_is_recorded_once_and_before_any_stateful_set() {
    for spec in [SQLITE, ETCD] {
        let first = effects(&plan(&new(spec)));
        let at = |text: &str| first.iter().position(|effect| effect.contains(text));
        assert!(at(UNPACKED_IMAGE).unwrap() < at("apply StatefulSet").unwrap(), "{first:?}");
        let second = effects(&plan(&reconciled(new(spec))));
        assert!(!second.iter().any(|effect| effect.contains(UNPACKED_IMAGE)), "{second:?}");
    }
}

#[test]
fn no_setting_changes_an_existing_cluster_even_if_its_stateful_set_is_deleted() {
    for existing in [settled(SQLITE), started(new(SQLITE))] {
        let before = existing.control_plane.clone().unwrap().fact.template;
        for setting in [None, Some(UNPACKED), Some("other/unpacked")] {
            let mut observed = with_setting(existing.clone(), setting);
            assert_eq!(template(observed.clone()), before, "{setting:?}");
            assert_eq!(
                reconciled(observed.clone()).metadata.unpacked_image(),
                existing.metadata.unpacked_image()
            );
            (observed.control_plane, observed.pods) = (None, Vec::new());
            assert_eq!(image(&reconciled(observed)), image(&existing), "{setting:?}");
        }
    }
}

#[test]
fn an_update_stays_in_its_repository() {
    let next = "version: v1.36.4+k0s.0\nstorage: {type: kine}\npersistence: {type: emptyDir}";
    let unpacked = with_setting(started(new(SQLITE)), None);
    assert_eq!(image(&changed(unpacked, next)), format!("{UNPACKED}:v1.36.4-k0s.0"));
    let official = with_setting(settled(SQLITE), Some(UNPACKED));
    assert_eq!(image(&changed(official, next)), format!("{OFFICIAL}:v1.36.4-k0s.0"));
}

#[test]
fn a_rollback_to_a_version_that_cannot_be_unpacked_gets_the_official_image() {
    let mut observed = with_setting(started(new(SQLITE)), None);
    observed.metadata.annotations.insert("k0smotron.io/allow-downgrade".into(), "v1.35.7+k0s.0".into());
    let observed =
        changed(observed, "version: v1.35.7+k0s.0\nstorage: {type: kine}\npersistence: {type: emptyDir}");
    assert_eq!(image(&observed), format!("{OFFICIAL}:v1.35.7-k0s.0"));
}

fn without_image(mut observed: Observed, at: usize) -> Observed {
    let pod = &mut observed.pods[at].fact;
    (pod.ready_since, pod.running_since) = (None, None);
    pod.problem = Some("ErrImagePull: dial tcp 127.0.0.1:443: connection refused".into());
    observed
}

#[test]
fn h172_a_missing_image_gives_way_to_the_official_one_until_the_next_version() {
    let mut observed = without_image(started(new(SQLITE)), 0);
    observed.status.version = None;
    observed.operator.image_registry = Some("mirror".into());
    let first = plan(&observed);
    assert!(
        condition(&first, "ControlPlaneFunctional").message.ends_with("takes the official image instead")
    );
    assert!(first.events.iter().any(|it| it.message.contains("--k0s-images")), "{:?}", first.events);
    let observed = started(reconciled(reconciled(observed)));
    assert_eq!(image(&observed), "mirror/k0sproject/k0s:v1.36.3-k0s.2");
    assert_eq!(plan(&observed).step, "Settled");
    let next = "version: v1.36.4+k0s.0\nstorage: {type: kine}\npersistence: {type: emptyDir}";
    assert_eq!(image(&changed(observed, next)), format!("{UNPACKED}:v1.36.4-k0s.0"));
}

#[test]
fn h172_no_running_pod_restarts_for_that_and_a_users_image_is_never_replaced() {
    let mut shared = started(started(new("version: v1.36.3+k0s.2\nreplicas: 2")));
    shared.pods[0].fact.running_since = Some(shared.now);
    let own = started(new(&format!("{SQLITE}\nimage: {UNPACKED}")));
    let restricted = started(new(&format!("{SQLITE}\npodSecurity: Restricted")));
    for observed in [(&shared, 1), (&own, 0), (&restricted, 0)]
        .into_iter()
        .map(|(observed, at)| without_image(observed.clone(), at))
    {
        assert!(image(&reconciled(reconciled(observed))).starts_with(UNPACKED));
    }
}

#[test]
fn h172_an_image_that_has_served_outlasts_an_outage_of_its_registry() {
    let mut observed = without_image(started(new(SQLITE)), 0);
    observed.status.version = Some("v1.36.3+k0s.2".into());
    assert!(!effects(&plan(&observed)).iter().any(|it| it.contains(MISSING_IMAGE)));
}

#[test]
fn h172_an_upgrade_without_a_trial_takes_the_official_image_and_is_not_rolled_back() {
    for storage in ["storage: {type: kine}\npersistence: {type: emptyDir}", "replicas: 1"] {
        let mut observed = started(started(new(&format!("version: v1.36.3+k0s.2\n{storage}"))));
        observed.status.version = Some("v1.36.3+k0s.2".into());
        let mut observed =
            without_image(running(changed(observed, &format!("version: v1.36.4+k0s.0\n{storage}"))), 0);
        assert_eq!(observed.pods[0].fact.image, format!("{UNPACKED}:v1.36.4-k0s.0"));
        for _ in 0..3 {
            observed = reconciled(observed);
        }
        assert_eq!(image(&observed), format!("{OFFICIAL}:v1.36.4-k0s.0"), "{storage}");
    }
}

#[test]
fn h172_the_audit_sidecar_pulls_the_same_image_first() {
    let lacks = |image: &str| {
        let waiting =
            json!({"name": "audit", "image": image, "state": {"waiting": {"reason": "ErrImagePull"}}});
        let pod = json!({
            "spec": {"containers": [{"name": "controller", "image": "k0s:1"}]}, "status": {"initContainerStatuses": [waiting]},
        });
        observed::facts::pod(serde_json::from_value(pod).unwrap()).unwrap().lacks_own_image()
    };
    assert!(lacks("k0s:1") && !lacks("proxy:1"));
}
