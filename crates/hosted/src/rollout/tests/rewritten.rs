//! Versions are known whatever admission makes of an image's name (H-175).

use api::records::IMAGE;
use serde_json::{Value, json};

use crate::observed::{self, Observed};
use crate::reconcile::plan;
use crate::rollout::images;
use crate::tests::settled::{condition, settled, store_template};
use crate::tests::world::{reconciled, with_spec};

const NOW: &str = "version: v1.36.3+k0s.2";

/// A serving cluster whose pods have this image. `has_record`: its stored templates have the annotation [`IMAGE`].
fn rewritten(image: &str, has_record: bool, in_templates_too: bool) -> Observed {
    let mut observed = settled(NOW);
    for (set, pods) in
        [(&mut observed.control_plane, &mut observed.pods), (&mut observed.etcd, &mut observed.etcd_pods)]
    {
        let set = set.as_mut().unwrap();
        let mut template = set.fact.template();
        if !has_record {
            template["metadata"]["annotations"].as_object_mut().unwrap().remove(IMAGE).unwrap();
        }
        let mut pod = template.clone();
        pod["spec"]["containers"][0]["image"] = json!(image);
        store_template(set, template.to_string());
        if in_templates_too {
            set.fact.template = pod.to_string();
        }
        pods[0].annotations = serde_json::from_value(pod["metadata"]["annotations"].clone()).unwrap();
        pods[0].fact.image = observed::facts::pod(serde_json::from_value(pod).unwrap()).unwrap().image;
    }
    observed.status.version = None;
    images::fill_in(&mut observed);
    observed
}

fn is_blocked(mut observed: Observed, spec: &str) -> bool {
    observed.spec = with_spec(spec).spec;
    condition(&plan(&observed), "ControlPlaneUpToDate").reason == "UpgradeBlocked"
}

#[test]
fn h175_the_version_is_reported_and_a_downgrade_is_held_back() {
    for image in ["quay.io/k0sproject/k0s@sha256:01", "mirror.test/hardened:v1.35.1-k0s.0"] {
        for (has_record, in_templates_too) in [(true, false), (true, true), (false, false)] {
            let (observed, case) =
                (rewritten(image, has_record, in_templates_too), (image, has_record, in_templates_too));
            assert_eq!(plan(&observed).status.unwrap().version.as_deref(), Some("v1.36.3+k0s.2"), "{case:?}");
            assert!(is_blocked(observed.clone(), "version: v1.35.1+k0s.0"), "{case:?}");
            assert!(
                is_blocked(observed, &format!("{NOW}\nstorage: {{etcd: {{image: 'etcd:v3.6.14'}}}}")),
                "{case:?}"
            );
        }
    }
}

#[test]
fn h175_a_pinned_template_of_an_earlier_release_runs_the_version_of_its_spec() {
    let mut observed = rewritten("k0s@sha256:01", false, true);
    observed.status.version = plan(&observed).status.unwrap().version;
    assert_eq!(observed.status.version.as_deref(), Some("v1.36.3+k0s.2"));
    assert!(is_blocked(observed, "version: v1.35.1+k0s.0"));
}

#[test]
fn h28_pods_get_the_record_only_when_they_restart_anyway() {
    let records = |observed: &Observed| -> Vec<Value> {
        observed.sets().map(|set| set.fact.template()["metadata"]["annotations"][IMAGE].take()).collect()
    };
    let mut observed = reconciled(rewritten("k0s@sha256:01", false, false));
    assert_eq!(records(&observed), [Value::Null, Value::Null]);
    observed.spec = with_spec("version: v1.36.4+k0s.0").spec;
    assert_eq!(records(&reconciled(observed)), [Value::Null, json!("quay.io/k0sproject/k0s:v1.36.4-k0s.0")]);
}
