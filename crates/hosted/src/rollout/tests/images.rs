//! Images by digest, and pull secrets.

use serde_json::json;

use crate::observed::Observed;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{after, with_spec};

fn digest(digit: &str) -> String {
    format!("sha256:{}", digit.repeat(64))
}

fn spec(version: &str, image: &str) -> String {
    format!("version: {version}\nimage: '{image}'\nstorage: {{type: kine}}")
}

fn pinned(version: &str, digit: &str) -> String {
    spec(version, &format!("host:5000/k0s@{}", digest(digit)))
}

/// The image that the pods get with another spec.
fn image_with(mut observed: Observed, spec: &str) -> String {
    observed.spec = with_spec(spec).spec;
    after(observed.clone(), &plan(&observed)).control_plane.unwrap().fact.image().unwrap()
}

#[test]
fn the_version_is_read_from_the_tag_next_to_the_digest() {
    let observed = settled(&pinned("v1.36.3+k0s.2", "1"));
    assert_eq!(observed.pods[0].fact.image, format!("host:5000/k0s:v1.36.3-k0s.2@{}", digest("1")));
    assert_eq!(plan(&observed).status.unwrap().version.as_deref(), Some("v1.36.3+k0s.2"));
}

#[test]
fn a_new_version_needs_a_new_digest_or_none() {
    let mut observed = settled(&pinned("v1.36.3+k0s.2", "1"));
    let running = observed.pods[0].fact.image.clone();
    for (spec, image) in [
        (pinned("v1.36.4+k0s.0", "1"), running),
        (pinned("v1.36.4+k0s.0", "2"), format!("host:5000/k0s:v1.36.4-k0s.0@{}", digest("2"))),
        (spec("v1.36.3+k0s.2", ""), "host:5000/k0s:v1.36.3-k0s.2".to_owned()),
        (spec("v1.36.4+k0s.0", ""), "host:5000/k0s:v1.36.4-k0s.0".to_owned()),
    ] {
        assert_eq!(image_with(observed.clone(), &spec), image, "{spec}");
    }
    observed.spec = with_spec(&pinned("v1.36.4+k0s.0", "1")).spec;
    let next = plan(&observed);
    let blocked = condition(&next, "ControlPlaneUpToDate");
    assert_eq!(blocked.reason, "UpgradeBlocked");
    assert!(blocked.message.contains("is that of version v1.36.3+k0s.2"), "{blocked:?}");
}

#[test]
fn an_image_whose_version_is_not_known_is_refused() {
    for (spec, remedy) in [
        (spec("v1.36.3+k0s.2", "k0s@sha256:12"), "64 hexadecimal digits"),
        (spec("v1.36.3+k0s.2", "k0s:v1.36.4-k0s.0"), "remove the tag"),
        (spec("''", "k0s:latest"), "set spec.version"),
        (pinned("''", "1"), "set spec.version"),
    ] {
        let errors = with_spec(&spec).errors;
        assert!(errors[0].path == "spec.image" && errors[0].remedy.contains(remedy), "{errors:?}");
    }
    assert_eq!(with_spec(&spec("1.36.3+k0s.2", "k0s:v1.36.3-k0s.2")).errors, []);
}

#[test]
fn etcd_has_the_pull_secrets_of_the_control_plane_unless_it_has_its_own() {
    let with = |name: &str| format!("podTemplate: {{spec: {{imagePullSecrets: [{name}]}}}}");
    for (etcd, of_etcd) in [
        (String::new(), json!([{"name": "a"}])),
        (with("{name: b}"), json!([{"name": "b"}])),
        (with(""), json!(null)),
    ] {
        let mut observed = settled(ETCD);
        observed.spec =
            with_spec(&format!("{ETCD}\n{}\nstorage: {{etcd: {{{etcd}}}}}", with("{name: a}"))).spec;
        let observed = after(observed.clone(), &plan(&observed));
        let secrets = [observed.control_plane, observed.etcd]
            .map(|set| set.unwrap().fact.template()["spec"]["imagePullSecrets"].clone());
        assert_eq!(secrets, [json!([{"name": "a"}]), of_etcd]);
    }
    assert!(with_spec(&with("a")).errors[0].remedy.contains("[{name: registry}]"));
}

#[test]
fn only_a_writable_volume_is_mounted_where_the_configuration_is() {
    assert_eq!(with_spec("mounts: [{path: /etc/k0s, emptyDir: {}}]").errors, []);
    let errors = with_spec("mounts: [{path: /etc/k0s/, configMap: {name: a}}]").errors;
    assert!(errors[0].remedy.starts_with("must be writable"), "{errors:?}");
}

#[test]
fn a_new_version_of_etcd_needs_a_new_digest_too() {
    let with = |tag, digit| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:{tag}@{}'}}}}", digest(digit));
    let mut observed = settled(&with("v3.5.21", "1"));
    for (tag, digit, is_blocked) in
        [("v3.6.5", "1", true), ("v3.5.22", "1", true), ("v3.6.5", "2", false), ("3.5.21-0", "1", false)]
    {
        observed.spec = with_spec(&with(tag, digit)).spec;
        let message = condition(&plan(&observed), "ControlPlaneUpToDate").message.clone();
        assert_eq!(message.contains("is that of version 3.5.21"), is_blocked, "{tag}: {message}");
    }
}
