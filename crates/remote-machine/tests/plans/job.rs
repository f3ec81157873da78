//! RemoteMachines with `spec.provisionJob`.

use remote_machine::machine::{Step, decide};
use serde_json::{Value, json};

use crate::{deleting, failed, merge, refused, task, with};

fn by_job(changes: Value) -> Value {
    let template = json!({"spec": {"template": {"spec": {"containers": [{"name": "c", "image": "i"}]}}}});
    let mut all = changes;
    merge(&mut all, json!({"remote": {"spec": {"provisionJob": {"jobSpecTemplate": template}}}}));
    all["remote"]["metadata"]["annotations"]["k0smotron.io/ssh-host-key"] = Value::Null;
    all
}

#[test]
fn r40_a_job_needs_an_image_but_no_host_key() {
    assert_eq!(decide(&with(by_job(json!({})))), Step::Provision);
    assert_eq!(decide(&deleting(by_job(json!({})))), Step::CleanUp);
    let message = refused(json!({"remote": {"spec": {"provisionJob": {}}}}), "UnsupportedField");
    assert!(message.contains("image: is required"), "{message}");
}

#[test]
fn r43_a_machine_of_the_go_implementation_gets_no_job_but_a_clean_up_with_best_effort() {
    let annotations = json!({"k0smotron.io/host-owner": null, "k0smotron.io/clean-up": null});
    let of_go =
        by_job(json!({"remote": {"metadata": {"annotations": annotations}, "spec": {"providerID": "p"}}}));
    assert_eq!(decide(&with(of_go.clone())), Step::Settled);
    assert_eq!(decide(&deleting(of_go.clone())), Step::CleanUp);
    let after_failures = |changes| decide(&task(deleting(changes), "CleanUp", failed("JobFailed"), 3));
    assert!(matches!(after_failures(of_go), Step::RemoveFinalizer { dirty: true, .. }));
    assert!(matches!(after_failures(by_job(json!({}))), Step::CleanUpFailed { .. }));
}

#[test]
fn r43_in_a_deleted_namespace_the_host_counts_as_not_clean() {
    let observed = task(deleting(by_job(json!({}))), "CleanUp", json!("NamespaceDeleted"), 0);
    assert!(matches!(decide(&observed), Step::RemoveFinalizer { dirty: true, .. }));
}
