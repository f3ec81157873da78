//! k0s configurations as people write them (K0S-7, H-15).

use hosted_storage::Credentials;
use serde_json::{Value, json};

use crate::desired::validation;
use crate::reconcile::plan;
use crate::resources::{config, sample};
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{effects, follow, with_spec};

const SQL: &str = "storage: {type: kine, kine: {dataSourceSecretName: db}}";

/// `spec` in the file that k0s reads.
fn file(spec: &str, source: &str) -> Value {
    let observed = with_spec(spec);
    let (desired, source) = (validation::desired(&observed).unwrap(), Credentials::DataSource(source.into()));
    let secret =
        sample::with_address(&desired, |it| config::config_secret(&desired, "a", it, Some(&source))).unwrap();
    serde_json::from_str::<Value>(secret.data["stringData"]["k0s.yaml"].as_str().unwrap()).unwrap()["spec"]
        .take()
}

fn patch(config: &str) -> String {
    let content = json!({"data": {"K0SMOTRON_K0S_YAML": config}}).to_string();
    let target = json!({"kind": "ConfigMap", "component": "cluster-config"});
    format!("patches: {}", json!([{"target": target, "patch": {"type": "merge", "content": content}}]))
}

#[test]
fn a_mistake_is_named_and_reaches_no_pod() {
    for (spec, expected) in [
        (
            "k0sConfig: {spec: {api: {extraArgs: {audit-log-maxage: 30}}}}",
            "must be a string, not a number; put it in quotes",
        ),
        (&patch("spec: {api: {extraArgs: {profiling: false}}}"), "profiling: must be a string"),
        (&patch("spec: {api: {rawArgs: [--oidc-client-id=a]}}"), "cannot set oidc-client-id"),
        ("controlPlaneFlags: [--enable-worker]", "--enable-worker"),
        ("externalAddress: '*.a.test'", "spec.externalAddress"),
        ("externalAddress: a.test:6443", "spec.externalAddress"),
    ] {
        let mut observed = settled(ETCD);
        let new = with_spec(&format!("{ETCD}\n{spec}"));
        (observed.spec, observed.errors) = (new.spec, new.errors);
        let next = plan(&observed);
        let message = &condition(&next, "Reconciled").message;
        assert!(message.contains(expected) && effects(&next).is_empty(), "{spec}: {message}");
    }
}

#[test]
fn a_value_that_a_patch_corrects_is_no_mistake() {
    let wrong = format!("{ETCD}\nk0sConfig: {{spec: {{api: {{extraArgs: {{v: 2}}}}}}}}");
    let errors = |spec: &str| validation::errors(&with_spec(spec));
    assert_eq!(errors(&wrong).len(), 1);
    assert_eq!(errors(&format!("{wrong}\n{}", patch("spec: {api: {extraArgs: {v: '2'}}}"))), []);
}

#[test]
fn a_cluster_is_maintained_although_an_earlier_release_has_recorded_a_mistake() {
    let mut observed = settled(ETCD);
    let before = effects(&plan(&observed));
    observed.spec = with_spec(&format!("{ETCD}\nk0sConfig: {{spec: {{netwrok: {{}}}}}}")).spec;
    let (recorded, errors) = (observed.spec.clone(), validation::errors(&observed));
    follow(&mut observed, recorded, errors);
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "InvalidSpec");
    assert_eq!(effects(&plan(&observed)), before);
}

#[test]
fn a_setting_without_effect_is_named_and_holds_nothing_back() {
    for (config, expected) in [
        ("{storage: {etcd: {extraArgs: {quota-backend-bytes: 1}}}}", "storage.etcd: has no effect"),
        ("{api: {port: 1234, sans: ['']}}", "use spec.service.apiPort"),
        ("{images: {dns: {}}}", "images.dns"),
    ] {
        let next = plan(&settled(&format!("{ETCD}\nk0sConfig: {{spec: {config}}}")));
        let reconciled = condition(&next, "Reconciled");
        assert!(reconciled.reason == "Reconciled" && reconciled.message.contains(expected), "{reconciled:?}");
    }
}

#[test]
fn what_has_always_been_ignored_gets_a_warning_and_reaches_no_pod() {
    for (spec, expected) in [
        (
            "k0sConfig: {api: {sans: [a.test]}}",
            "spec.k0sConfig.api: is ignored, because it belongs below spec",
        ),
        ("k0sConfig: {spec: {api: {sans: a.test}}}", "sans: is ignored, because it must be a list"),
        (&patch("api: {}"), "belongs below spec"),
    ] {
        let spec = format!("{ETCD}\n{spec}");
        let next = plan(&settled(&spec));
        let reconciled = condition(&next, "Reconciled");
        assert!(reconciled.reason == "Reconciled" && reconciled.message.contains(expected), "{reconciled:?}");
        assert_eq!(file(&spec, ""), file(ETCD, ""));
    }
}

#[test]
fn kine_gets_its_arguments_unless_they_name_another_database() {
    let kine = |own| {
        file(&format!("{SQL}\nk0sConfig: {{spec: {{storage: {{kine: {own}}}}}}}"), "mysql://a")["storage"]["kine"].take()
    };
    let expected = json!({"dataSource": "mysql://a", "extraArgs": {"compact-interval": "1m"}});
    assert_eq!(kine("{extraArgs: {compact-interval: 1m}}"), expected);
    assert_eq!(kine("{rawArgs: [--endpoint, b]}"), json!({"dataSource": "mysql://a"}));
}

#[test]
fn a_data_source_is_read_however_it_was_saved() {
    for source in ["mysql://a\n", "\u{feff}mysql://a \r\n", "\n mysql://a"] {
        assert_eq!(file(SQL, source)["storage"]["kine"]["dataSource"], "mysql://a");
    }
}

#[test]
fn our_authentication_gives_way_to_that_of_the_user() {
    let is_ours =
        |spec| file(&format!("{ETCD}\n{spec}"), "")["api"]["extraArgs"]["authentication-config"].is_string();
    assert!(is_ours("k0sConfig: {spec: {api: {rawArgs: [--v=2]}}}"));
    assert!(!is_ours("k0sConfig: {spec: {api: {rawArgs: [--oidc-client-id, a]}}}"));
    assert!(!is_ours("k0sConfig: {spec: {api: {rawArgs: [--anonymous-auth]}}}"));
    assert!(!is_ours("controlPlaneFlags: [-c /own/k0s.yaml]"));
}
