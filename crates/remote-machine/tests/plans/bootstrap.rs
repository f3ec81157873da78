//! From a new RemoteMachine to a bootstrapped host.

use api::RemoteMachine;
use reconcile::{ConditionStatus, Effect, Requeue};
use remote_machine::machine::{Action, Observed, Step, decide, plan};
use serde_json::{Value, json};

use crate::{FACTS, annotated, condition, deleting, failed, merge, refused, running, task, with};

#[test]
fn k8_without_owner_nothing_is_written() {
    for orphan in [json!({"machine": null}), json!({"cluster": null})] {
        let plan = plan(&with(orphan));
        assert_eq!((plan.effects.len(), plan.status, plan.conditions.len()), (0, None, 0));
    }
}

#[test]
fn the_finalizer_is_added_first() {
    let new = with(json!({"remote": {"metadata": {"finalizers": null}}}));
    assert_eq!(plan(&new).effects, [Effect::AddFinalizer]);
}

#[test]
fn it_waits_for_the_infrastructure_and_for_the_data_and_a_condition_tells_so() {
    let waiting = with(json!({"cluster": {"infrastructureProvisioned": false}}));
    assert_eq!(decide(&waiting), Step::WaitForInfrastructure);
    assert_eq!(plan(&waiting).requeue, Requeue::OnChange);
    assert_eq!(condition(&waiting, "BootstrapExecSucceeded").1, "WaitingForInfrastructure");
    let waiting = with(json!({"machine": {"dataSecret": null}, "input": null}));
    assert_eq!(condition(&waiting, "BootstrapExecSucceeded").1, "BootstrapSecretMissing");
}

#[test]
fn whatever_is_missing_is_named() {
    assert!(
        refused(json!({"remote": {"spec": {"address": null}}}), "MissingFields").contains("spec.address")
    );
    let missing = json!({"reason": "SSHKeyMissing", "message": "m"});
    refused(json!({"input": {"key": {"Ok": null, "Err": missing}}}), "SSHKeyMissing");
    refused(
        json!({"input": {"data": {"Ok": null, "Err": {"reason": "UnsupportedBootstrapFormat", "message": "m"}}}}),
        "UnsupportedBootstrapFormat",
    );
}

#[test]
fn r1_the_host_key_is_learned_and_recorded_before_anything_else() {
    let new = with(annotated("k0smotron.io/ssh-host-key", &Value::Null));
    assert_eq!(plan(&new).effects, [Effect::Act(Action::Learn)]);
    let learned = task(new, "Learn", json!({"Learned": {"fingerprint": "SHA256:new"}}), 0);
    assert_eq!(decide(&learned), Step::RecordHostKey { fingerprint: "SHA256:new".into() });
    let [Effect::Apply(object)] = &plan(&learned).effects[..] else { panic!() };
    assert_eq!(object.metadata.annotations.as_ref().unwrap()["k0smotron.io/ssh-host-key"], "SHA256:new");
    assert_eq!(object.metadata.annotations.as_ref().unwrap()["k0smotron.io/clean-up"], FACTS);
    assert_eq!(object.metadata.uid.as_deref(), Some("u"));
}

#[test]
fn r1_with_the_policies_pinned_and_insecure_no_host_key_is_learned() {
    let none = annotated("k0smotron.io/ssh-host-key", &Value::Null);
    for spec in [
        json!({"hostKeys": ["SHA256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"]}),
        json!({"hostKeyPolicy": "Insecure"}),
    ] {
        let mut changes = none.clone();
        merge(&mut changes, json!({"remote": {"spec": spec}}));
        assert_eq!(decide(&with(changes)), Step::Provision);
    }
    let insecure = with(json!({"remote": {"spec": {"hostKeyPolicy": "Insecure"}}}));
    assert_eq!(condition(&insecure, "HostKeyVerified").1, "Insecure");
}

#[test]
fn what_the_clean_up_needs_is_recorded_before_anything_is_sent() {
    let unrecorded = with(annotated("k0smotron.io/clean-up", &Value::Null));
    assert_eq!(plan(&unrecorded).effects, [Effect::Act(Action::LogIn)]);
    let logged_in = task(unrecorded, "LogIn", json!("LoggedIn"), 0);
    assert_eq!(decide(&logged_in), Step::RecordCleanUp { facts: FACTS.into() });
    assert_eq!(plan(&with(json!({}))).effects, [Effect::Act(Action::Provision)]);
}

#[test]
fn the_owner_of_the_host_is_recorded_with_it_and_stays_after_a_move() {
    let mark = |observed: Observed| {
        let logged_in = task(observed, "LogIn", json!("LoggedIn"), 0);
        let [Effect::Apply(object)] = &plan(&logged_in).effects[..] else { panic!() };
        object.metadata.annotations.as_ref().unwrap()["k0smotron.io/host-owner"].clone()
    };
    assert_eq!(mark(with(annotated("k0smotron.io/host-owner", &Value::Null))), "ns/m/u");
    let moved = with(json!({"remote": {"metadata": {"uid": "u2"}}}));
    assert_eq!(decide(&moved), Step::Provision);
    assert_eq!(moved.owner().mark(), "ns/m/u");
    // A copy under another name has a host of its own.
    assert_eq!(mark(with(json!({"remote": {"metadata": {"uid": "u2", "name": "copy"}}}))), "ns/copy/u2");
}

#[test]
fn a_host_of_somebody_else_is_left_as_it_is_and_its_owner_is_named() {
    let why = json!({"NotOurs": {"why": "the host belongs to RemoteMachine ns/other (uid x)"}});
    let refused = task(deleting(json!({})), "CleanUp", why, 0);
    let plan = plan(&refused);
    assert_eq!(plan.effects, [Effect::Act(Action::Forget), Effect::RemoveFinalizer]);
    assert!(plan.message.contains("belongs to RemoteMachine ns/other"), "{}", plan.message);
}

#[test]
fn r5_a_machine_whose_host_refuses_the_login_is_deleted_at_once() {
    let unrecorded = with(annotated("k0smotron.io/clean-up", &Value::Null));
    let refused = task(unrecorded, "LogIn", failed("AuthFailed"), 3);
    assert_eq!(condition(&refused, "BootstrapExecSucceeded").1, "AuthFailed");
    let deleted =
        task(deleting(annotated("k0smotron.io/clean-up", &Value::Null)), "LogIn", failed("AuthFailed"), 3);
    assert_eq!(plan(&deleted).effects, [Effect::Act(Action::Forget), Effect::RemoveFinalizer]);
}

#[test]
fn the_progress_of_a_bootstrap_is_reported() {
    let mut observed = task(with(json!({})), "Provision", running(2), 0);
    observed.input = None;
    observed.task.as_mut().unwrap().run = serde_json::from_value(json!({"id": "r1", "steps": 3})).unwrap();
    assert_eq!(condition(&observed, "BootstrapExecSucceeded").2, "running command 2 of 3");
    let run = plan(&observed).status.unwrap().run.unwrap();
    assert_eq!((run.id.as_deref(), run.step, run.steps), (Some("r1"), Some(2), Some(3)));
    assert!(plan(&observed).effects.is_empty());
}

#[test]
fn r12_a_failure_is_reported_and_tried_again_after_a_delay_that_grows() {
    let once = task(with(json!({})), "Provision", failed("CommandFailed"), 1);
    assert_eq!(plan(&once).requeue, Requeue::In(std::time::Duration::from_secs(3)));
    assert_eq!(
        condition(&once, "BootstrapExecSucceeded"),
        (ConditionStatus::False, "CommandFailed".into(), "because".into())
    );
    assert_eq!(
        condition(&once, "Ready"),
        (ConditionStatus::False, "IssuesReported".into(), "* BootstrapExecSucceeded: because".into())
    );
    assert!(plan(&once).status.unwrap().deprecated.is_none());
    let later = task(with(json!({"now": "2026-01-01T00:01:04Z"})), "Provision", failed("CommandFailed"), 1);
    assert_eq!(decide(&later), Step::Provision);
    let often = task(with(json!({})), "Provision", failed("ConnectFailed"), 9);
    assert_eq!(plan(&often).requeue, Requeue::In(std::time::Duration::from_secs(298)));
}

#[test]
fn r12_another_key_or_spec_is_tried_at_once() {
    let mut observed = task(with(json!({})), "Provision", failed("AuthFailed"), 9);
    assert!(matches!(decide(&observed), Step::Failed { .. }));
    observed.input.as_mut().unwrap().key = Ok("2".into());
    assert_eq!(decide(&observed), Step::Provision);
    let requested = task(
        with(annotated("k0smotron.io/retry-provision", &json!("true"))),
        "Provision",
        failed("AuthFailed"),
        9,
    );
    assert_eq!(decide(&requested), Step::RetryNow);
}

#[test]
fn the_annotation_force_provision_is_removed_once_the_host_is_bootstrapped() {
    let done = json!({"Provisioned": {"host": {"operating_system": "linux", "architecture": "amd64", "hostname": "h", "addresses": []}}});
    let forced = annotated("k0smotron.io/force-provision", &json!("ns/other/x@7"));
    let effects = plan(&task(with(forced), "Provision", done, 0)).effects;
    let Effect::Patch { patch, .. } = &effects[0] else { panic!("{effects:?}") };
    assert_eq!(*patch, json!({"metadata": {"annotations": {"k0smotron.io/force-provision": null}}}));
    assert!(matches!(effects[1..], [Effect::Apply(_)]));
}

#[test]
fn r1_a_changed_host_key_is_accepted_only_with_the_annotation() {
    let stopped = task(with(json!({})), "Provision", failed("HostKeyMismatch"), 1);
    assert_eq!(condition(&stopped, "BootstrapExecSucceeded").1, "HostKeyMismatch");
    let accepted = task(
        with(annotated("k0smotron.io/accept-new-host-key", &json!("true"))),
        "Provision",
        failed("HostKeyMismatch"),
        1,
    );
    assert_eq!(decide(&accepted), Step::ForgetHostKey);
}

#[test]
fn the_provider_id_is_written_before_the_status_says_provisioned() {
    let done = json!({"Provisioned": {"host": {"operating_system": "linux", "architecture": "amd64", "hostname": "h", "addresses": ["10.0.0.1", "10.9.0.1"]}}});
    let observed = task(with(json!({})), "Provision", done.clone(), 0);
    let plan_now = plan(&observed);
    let [Effect::Apply(object)] = &plan_now.effects[..] else { panic!() };
    assert_eq!(object.data["spec"]["providerID"], "remote-machine://10.0.0.1:22");
    assert_eq!(plan_now.status.unwrap().initialization, None);
    let observed = task(
        with(json!({"remote": {"spec": {"providerID": "remote-machine://10.0.0.1:22"}}})),
        "Provision",
        done,
        0,
    );
    let plan = plan(&observed);
    assert!(
        matches!(&plan.effects[..], [Effect::Patch { patch, .. }] if patch["metadata"]["annotations"]["k0smotron.io/reported-addresses"].is_string())
    );
    let status = serde_json::to_value(plan.status.unwrap()).unwrap();
    assert_eq!(status["initialization"], json!({"provisioned": true}));
    assert_eq!(
        status["addresses"],
        json!([
            {"type": "ExternalIP", "address": "10.0.0.1"}, {"type": "InternalIP", "address": "10.0.0.1"},
            {"type": "InternalIP", "address": "10.9.0.1"}, {"type": "Hostname", "address": "h"},
        ])
    );
    assert_eq!(plan.conditions[0].reason, "InfoReported");
}

#[test]
fn r25_an_ipv6_address_is_written_in_brackets_and_a_name_is_also_a_dns_name() {
    let done = json!({"Provisioned": {"host": {"operating_system": "linux", "architecture": "amd64", "hostname": "", "addresses": []}}});
    let observed =
        task(with(json!({"remote": {"spec": {"address": "fd00::1", "port": 2222}}})), "Provision", done, 0);
    let [Effect::Apply(object)] = &plan(&observed).effects[..] else { panic!() };
    assert_eq!(object.data["spec"]["providerID"], "remote-machine://[fd00::1]:2222");
    let named =
        with(json!({"remote": {"spec": {"address": "h.example", "providerID": "x"}, "status": null}}));
    let status = serde_json::to_value(plan(&named).status.unwrap()).unwrap();
    assert_eq!(
        status["addresses"],
        json!([{"type": "ExternalIP", "address": "h.example"}, {"type": "ExternalDNS", "address": "h.example"}])
    );
}

#[test]
fn r2_a_provisioned_machine_stays_provisioned_whatever_else_changes() {
    for spec in
        [json!({"spec": {"providerID": "x"}}), json!({"status": {"initialization": {"provisioned": true}}})]
    {
        let observed =
            with(json!({"remote": spec, "input": null, "cluster": {"infrastructureProvisioned": false}}));
        assert_eq!(decide(&observed), Step::Settled);
    }
}

#[test]
fn r21_labels_and_annotations_of_users_are_copied_to_the_machine_and_those_of_tools_are_not() {
    let labels =
        json!({"rack": "r1", "zone": "z1", "cluster.x-k8s.io/cluster-name": "c", "k0smotron.io/x": "x"});
    let annotations = json!({"kubectl.kubernetes.io/last-applied-configuration": "{}", "argocd.argoproj.io/x": "x", "note": "n"});
    let observed = with(json!({
        "remote": {"spec": {"providerID": "x"}, "metadata": {"labels": labels, "annotations": annotations}},
        "machine": {"labels": {"zone": "other"}},
    }));
    let [Effect::Apply(object)] = &plan(&observed).effects[..] else { panic!() };
    let value = serde_json::to_value(object).unwrap();
    assert_eq!(
        value["metadata"],
        json!({"name": "m", "namespace": "ns", "uid": "mu", "labels": {"rack": "r1"}, "annotations": {"note": "n"}})
    );
    let mut same = observed;
    same.machine.as_mut().unwrap().labels.insert("rack".into(), "r1".into());
    same.machine.as_mut().unwrap().annotations.insert("note".into(), "n".into());
    assert!(plan(&same).effects.is_empty());
}

#[test]
fn r20_only_our_own_fields_are_applied() {
    let unrecorded = with(annotated("k0smotron.io/clean-up", &Value::Null));
    let observed = task(unrecorded, "LogIn", json!("LoggedIn"), 0);
    let [Effect::Apply(object)] = &plan(&observed).effects[..] else { panic!() };
    assert!(object.data.get("spec").is_none());
    let remote: RemoteMachine = observed.remote;
    assert_eq!(remote.spec.address.as_deref(), Some("10.0.0.1"));
}
