//! Pods that others change or refuse, and pods that crash.

use std::process::Command;

use serde_json::{Value, json};

use crate::observed::facts::{PodFact, StatefulSetFact};
use crate::observed::{self, MissingPods};
use crate::reconcile::plan;
use crate::rollout::missing;
use crate::tests::settled::{ETCD, condition, settled, store_template};
use crate::tests::world::{applied, changed};

fn with_sidecar(statuses: &Value) -> Value {
    let containers =
        json!([{"name": "mesh", "image": "mesh:1.26.2"}, {"name": "controller", "image": "k0s:v1.36.3"}]);
    json!({"metadata": {}, "spec": {"containers": containers}, "status": {"containerStatuses": statuses}})
}

fn fact(pod: Value) -> PodFact {
    observed::facts::pod(serde_json::from_value(pod).unwrap()).unwrap()
}

#[test]
fn h_78_an_injected_sidecar_is_not_taken_for_k0s() {
    let pod =
        with_sidecar(&json!([{"name": "mesh", "state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}}]));
    assert_eq!(
        StatefulSetFact { template: pod.to_string(), ..StatefulSetFact::default() }.image().unwrap(),
        "k0s:v1.36.3"
    );
    let pod = fact(pod);
    assert_eq!((&*pod.image, pod.running_since), ("k0s:v1.36.3", None));
}

#[test]
fn h_79_a_crash_has_its_cause_and_no_secret() {
    for (log, expected) in [
        ("time=1 msg=a\nError: unknown flag: --a\n\n", "(exit code 1): Error: unknown flag: --a"),
        ("time=1 msg=\"Error: unknown flag: --b\" component=kube-apiserver\nx\nError: timed out", "--b"),
        (r#"{"level":"fatal","ts":1,"msg":"failed","error":"no space"}"#, ": failed: no space"),
        ("Error: mysql://u:hunter/@hunter@tcp(db)/a: refused", "@tcp(db)/a: refused"),
        (r#"Error: parse "postgres://u:hunter#2@db": invalid port ":hunter" after host"#, "parse"),
        ("Error: failed to start: APIServer health-check timed out", "api.extraArgs"),
        ("Error: cannot connect: host=db password=hunter2", "host=db"),
        ("Error: invalid node config: a is wrong\nb is wrong", "a is wrong"),
        ("Error: pull k0s@sha256:12 failed", "failed"),
    ] {
        let ended = json!({"reason": "Error", "exitCode": 1, "message": log});
        let pod = fact(with_sidecar(&json!([{"name": "controller", "lastState": {"terminated": ended}}])));
        let cause = pod.cause().unwrap();
        assert!(cause.contains(expected) && !cause.contains("hunter"), "{cause}");
    }
}

#[test]
fn h_78_a_refused_pod_is_named_while_the_others_serve() {
    let mut observed = settled(ETCD);
    assert!(missing::pods(&observed).is_empty());
    observed.etcd_pods.remove(1);
    assert_eq!(missing::pods(&observed)[0].explain(&observed, None), None);
    let why = missing::pods(&observed)[0].explain(&observed, Some("exceeded quota")).unwrap();
    assert!(why.contains("kmc-one-etcd-1") && why.contains("spec.storage.etcd.resources"), "{why}");
    observed.missing_pods =
        Some(MissingPods { refusals: vec![why.clone()], again: observed.now, ..MissingPods::default() });
    assert!(plan(&observed).events.iter().any(|event| event.warning && event.reason == "PodRefused"));
    assert_eq!(condition(&plan(&observed), "Reconciled").message, why);
}

#[test]
fn a_low_api_port_needs_a_capability_from_1_37_on() {
    for (version, port, expected) in
        [("v1.37.0", 443, true), ("v1.37.0", 6443, false), ("v1.36.3", 443, false)]
    {
        let observed =
            settled(&format!("version: {version}\nstorage: {{type: kine}}\nservice: {{apiPort: {port}}}"));
        assert_eq!(observed.control_plane.unwrap().fact.template.contains("NET_BIND_SERVICE"), expected);
    }
}

#[test]
fn h_77_etcd_is_added_to_the_exemptions_of_the_user() {
    let observed = settled(ETCD);
    for (set, ours) in observed.sets().zip(["*", "kmc-one-etcd-client.ns.svc"]) {
        let template = set.fact.template();
        let words =
            template["spec"]["containers"][0].as_object().unwrap().values().filter_map(|it| it[2].as_str());
        let script = format!("{}\necho \"$NO_PROXY $no_proxy\"", words.flat_map(str::lines).next().unwrap());
        for (name, theirs) in [("NO_PROXY", "a, b"), ("no_proxy", "a"), ("OTHER", "")] {
            let output = Command::new("/bin/sh")
                .args(["-ec", &script])
                .env_clear()
                .env(name, theirs)
                .output()
                .unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{ours},{theirs} {ours},{theirs}\n"));
        }
    }
}

#[test]
fn h28_a_stored_template_stays_until_its_pods_restart_anyway() {
    let mut observed = settled(ETCD);
    for set in observed.control_plane.iter_mut().chain(&mut observed.etcd) {
        let (before, rest) = set.fact.template.split_once("export NO_PROXY").unwrap();
        let text = before.to_owned() + rest.split_once("\\n").unwrap().1;
        store_template(set, text.replace("FallbackToLogsOnError", "File"));
    }
    for set in observed.sets() {
        assert_eq!(applied(&observed, ("StatefulSet", &set.name))["spec"]["template"], set.fact.template());
    }
    for set in changed(observed, &format!("{ETCD}\nserviceAccount: other")).sets() {
        assert!(
            set.fact.template.contains("NO_PROXY") && set.fact.template.contains("FallbackToLogsOnError")
        );
    }
}

fn refused_etcd_pod(refusal: &str) -> String {
    let mut observed = settled(ETCD);
    observed.etcd_pods.remove(1);
    let all = missing::pods(&observed);
    all[0].explain(&observed, Some(refusal)).unwrap()
}

#[test]
fn h_78_the_ratio_of_a_limit_range_names_the_field_with_the_resources() {
    let why = refused_etcd_pod(
        "pods \"kmc-one-etcd-1\" is forbidden: memory max limit to request ratio per Container is 2, \
         but provided ratio is 4.000000",
    );
    assert!(why.contains("spec.storage.etcd.resources"), "{why}");
}

#[test]
fn h_78_a_refusal_of_several_lines_keeps_the_name_of_the_policy() {
    let why = refused_etcd_pod(
        "admission webhook \"validate.kyverno.svc-fail\" denied the request: \n\n\
         resource Pod/ns/kmc-one-etcd-1 was blocked due to the following policies \n\n\
         require-labels:\n  check-team: 'validation error: The label team is required.'\n",
    );
    assert!(why.contains("require-labels") && why.contains("team is required"), "{why}");
    assert!(!why.contains('\n'), "{why}");
}
