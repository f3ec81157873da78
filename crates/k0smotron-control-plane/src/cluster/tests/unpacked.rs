//! Which clusters get the image with unpacked binaries (H-95).

use serde_json::json;

use super::settled::{ETCD, SQLITE, condition, settled};
use super::world::{changed, effects, exposed, reconciled, running, with_keys, with_spec};
use crate::cluster::model::facts;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::unpacked::{MISSING_IMAGE, UNPACKED_IMAGE};
use crate::cluster::plan::plan;

const UNPACKED: &str = "example.com:5000/unpacked";
const OFFICIAL: &str = api::defaults::K0S_IMAGE;

fn with_setting(mut seen: Observed, setting: Option<&str>) -> Observed {
    seen.operator.unpacked_k0s_image = setting.map(str::to_owned);
    // Pods with sqlite on an emptyDir are replaced only then.
    seen.is_disposable = true;
    seen
}

fn new(spec: &str) -> Observed {
    with_setting(exposed(with_keys(with_spec(spec))), Some(UNPACKED))
}

fn started(seen: Observed) -> Observed {
    (0..4).fold(seen, |seen, _| running(reconciled(seen)))
}

fn image(seen: &Observed) -> String {
    seen.control_plane.as_ref().unwrap().fact.image().unwrap()
}

fn template(seen: Observed) -> String {
    reconciled(seen).control_plane.unwrap().fact.template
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
        let seen = started(new(spec));
        assert_eq!(image(&seen), format!("{repository}:{tag}"), "{spec}");
        assert_eq!(seen.origin.unpacked_image(), (repository == UNPACKED).then_some(UNPACKED), "{spec}");
    }
}

#[test]
fn the_registry_of_default_images_applies_only_to_the_official_one() {
    for (version, name) in [("v1.36.3", UNPACKED), ("v1.35.7", "mirror/k0sproject/k0s")] {
        let mut seen = new(&format!("version: {version}+k0s.0"));
        seen.operator.image_registry = Some("mirror".into());
        assert_eq!(image(&started(seen)), format!("{name}:{version}-k0s.0"));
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
            let mut seen = with_setting(existing.clone(), setting);
            assert_eq!(template(seen.clone()), before, "{setting:?}");
            assert_eq!(reconciled(seen.clone()).origin.unpacked_image(), existing.origin.unpacked_image());
            (seen.control_plane, seen.pods) = (None, Vec::new());
            assert_eq!(image(&reconciled(seen)), image(&existing), "{setting:?}");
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
    let mut seen = with_setting(started(new(SQLITE)), None);
    seen.origin.annotations.insert("k0smotron.io/allow-downgrade".into(), "v1.35.7+k0s.0".into());
    let seen = changed(seen, "version: v1.35.7+k0s.0\nstorage: {type: kine}\npersistence: {type: emptyDir}");
    assert_eq!(image(&seen), format!("{OFFICIAL}:v1.35.7-k0s.0"));
}

fn without_image(mut seen: Observed, at: usize) -> Observed {
    let pod = &mut seen.pods[at].fact;
    (pod.ready_since, pod.running_since) = (None, None);
    pod.problem = Some("ErrImagePull: dial tcp 127.0.0.1:443: connection refused".into());
    seen
}

#[test]
fn h172_a_missing_image_gives_way_to_the_official_one_until_the_next_version() {
    let mut seen = without_image(started(new(SQLITE)), 0);
    seen.status.version = None;
    seen.operator.image_registry = Some("mirror".into());
    let first = plan(&seen);
    assert!(
        condition(&first, "ControlPlaneFunctional").message.ends_with("takes the official image instead")
    );
    assert!(first.events.iter().any(|it| it.message.contains("--k0s-images")), "{:?}", first.events);
    let seen = started(reconciled(reconciled(seen)));
    assert_eq!(image(&seen), "mirror/k0sproject/k0s:v1.36.3-k0s.2");
    assert_eq!(plan(&seen).step, "Settled");
    let next = "version: v1.36.4+k0s.0\nstorage: {type: kine}\npersistence: {type: emptyDir}";
    assert_eq!(image(&changed(seen, next)), format!("{UNPACKED}:v1.36.4-k0s.0"));
}

#[test]
fn h172_no_running_pod_restarts_for_that_and_a_users_image_is_never_replaced() {
    let mut shared = started(started(new("version: v1.36.3+k0s.2\nreplicas: 2")));
    shared.pods[0].fact.running_since = Some(shared.now);
    let own = started(new(&format!("{SQLITE}\nimage: {UNPACKED}")));
    let restricted = started(new(&format!("{SQLITE}\npodSecurity: Restricted")));
    for seen in [(&shared, 1), (&own, 0), (&restricted, 0)]
        .into_iter()
        .map(|(seen, at)| without_image(seen.clone(), at))
    {
        assert!(image(&reconciled(reconciled(seen))).starts_with(UNPACKED));
    }
}

#[test]
fn h172_an_image_that_has_served_outlasts_an_outage_of_its_registry() {
    let mut seen = without_image(started(new(SQLITE)), 0);
    seen.status.version = Some("v1.36.3+k0s.2".into());
    assert!(!effects(&plan(&seen)).iter().any(|it| it.contains(MISSING_IMAGE)));
}

#[test]
fn h172_an_upgrade_without_a_trial_takes_the_official_image_and_is_not_rolled_back() {
    for storage in ["storage: {type: kine}\npersistence: {type: emptyDir}", "replicas: 1"] {
        let mut seen = started(started(new(&format!("version: v1.36.3+k0s.2\n{storage}"))));
        seen.status.version = Some("v1.36.3+k0s.2".into());
        let mut seen =
            without_image(running(changed(seen, &format!("version: v1.36.4+k0s.0\n{storage}"))), 0);
        assert_eq!(seen.pods[0].fact.image, format!("{UNPACKED}:v1.36.4-k0s.0"));
        for _ in 0..3 {
            seen = reconciled(seen);
        }
        assert_eq!(image(&seen), format!("{OFFICIAL}:v1.36.4-k0s.0"), "{storage}");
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
        facts::pod(serde_json::from_value(pod).unwrap()).unwrap().lacks_own_image()
    };
    assert!(lacks("k0s:1") && !lacks("proxy:1"));
}
