//! Which workers register with the taint of Cluster API.

use super::*;
use crate::worker::taint;

const TAINT: &str = "node.cluster.x-k8s.io/uninitialized:NoSchedule";

fn args(given: &[&str], profile_has_taints: bool) -> String {
    taint::args(&parts(json!({ "args": given }), &json!({"name": "m1"})), profile_has_taints).join(" ")
}

#[test]
fn the_taint_is_added_to_those_of_the_user() {
    assert_eq!(args(&[], false), format!("--taints={TAINT}"));
    assert_eq!(args(&["--taints", "a:NoExecute"], true), format!("--taints={TAINT} --taints a:NoExecute"));
    assert_eq!(
        args(&["--kubelet-extra-args=--register-with-taints=a:NoExecute --v=2"], false),
        format!("--kubelet-extra-args=--register-with-taints={TAINT},a:NoExecute --v=2")
    );
    assert!(args(&["--enable-cloud-provider=false"], false).contains(TAINT));
}

#[test]
fn the_taint_is_never_repeated_and_replaces_no_choice_of_the_user() {
    for given in [&format!("--taints={TAINT}"), "--kubelet-extra-args=--register-with-taints= --v=2"] {
        assert_eq!(args(&[given], false), given);
    }
    assert_eq!(args(&[], true), "");
}

#[test]
fn there_is_no_taint_where_its_removal_could_wait_for_a_pod() {
    for (spec, pool) in [
        (json!({}), true),
        (json!({"args": ["--enable-cloud-provider"]}), false),
        (json!({"args": ["--kubelet-extra-args", "--cloud-provider=external"]}), false),
        (json!({"args": ["--kubelet-extra-args=--provider-id=own://1"]}), false),
        (json!({"postK0sCommands": ["wait-for-dns"]}), false),
        (json!({"provisioner": {"customUserDataRef": {"secretRef": {"name": "s", "key": "k"}}}}), false),
    ] {
        let parts = parts(spec.clone(), &json!({"name": "m1", "pool": pool}));
        assert_eq!(taint::args(&parts, false), parts.spec.args, "{spec}");
    }
}
