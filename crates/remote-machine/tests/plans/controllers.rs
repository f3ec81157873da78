//! What a control plane relies on.

use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK;
use remote_machine::host::Leave;
use remote_machine::machine::{Step, decide, leave, plan};
use serde_json::{Value, json};

use crate::{annotated, condition, deleting, task, with};

#[test]
fn r33_the_address_is_in_the_status_before_the_host_is_contacted() {
    for change in [json!({"status": null}), json!({"spec": {"address": "10.0.0.2"}})] {
        let mut observed = with(json!({"remote": change}));
        let first = plan(&observed);
        assert_eq!(first.effects, []);
        observed.remote.status = first.status;
        assert_eq!(decide(&observed), Step::Provision);
    }
}

#[test]
fn r33_a_controller_whose_machine_is_being_deleted_does_not_begin_and_shows_no_address() {
    let mut unsent = with(annotated("k0smotron.io/clean-up", &Value::Null));
    unsent.machine.as_mut().unwrap().of_control_plane = true;
    let mut unsent = task(unsent, "LogIn", json!("LoggedIn"), 0);
    assert!(plan(&unsent).disruptive, "the Machine is read live before anything is sent");
    unsent.machine.as_mut().unwrap().deleting = true;
    assert_eq!(plan(&unsent).effects, []);
    assert_eq!(plan(&unsent).status.unwrap().addresses, []);

    let begun = with(json!({"machine": {"ofControlPlane": true, "deleting": true}}));
    assert_eq!(decide(&begun), Step::Provision);
    assert_eq!(plan(&begun).status.unwrap().addresses[0].address, "10.0.0.1");
}

#[test]
fn r34_only_a_controller_that_no_control_plane_owns_is_taken_out_of_etcd() {
    for (change, expected) in [
        (json!({}), Leave::Now),
        (json!({"machine": {"ofControlPlane": true}}), Leave::Never),
        (
            json!({"machine": {"ofControlPlane": true, "annotations": {api::records::LEAVES_AT_SHUTDOWN: "true"}}}),
            Leave::IfRequested,
        ),
        (json!({"machine": null}), Leave::IfRequested),
        (json!({"machine": {"skipEtcdLeave": true}}), Leave::Never),
        (json!({"cluster": {"deleting": true}}), Leave::Never),
    ] {
        assert_eq!(leave(&deleting(change.clone())), expected, "{change}");
    }
}

#[test]
fn r34_a_controller_is_not_cleaned_while_its_control_plane_holds_the_machine() {
    let mut observed = deleting(json!({"machine": {"annotations": {ANNOTATION_CONTROL_PLANE_HOOK: ""}}}));
    assert_eq!(plan(&observed).effects, []);
    assert!(condition(&observed, "Deleting").2.contains("delete the Machine"));
    observed.machine.as_mut().unwrap().annotations.clear();
    assert_eq!(decide(&observed), Step::CleanUp);
}

#[test]
fn r34_a_host_is_not_cleaned_only_because_the_cache_lacks_its_machine() {
    assert!(plan(&deleting(json!({"machine": null}))).disruptive);
}

#[test]
fn r34_a_controller_is_not_cleaned_while_its_machine_stays_although_that_has_lost_its_hook() {
    let step = |deleted| decide(&deleting(json!({"machine": {"ofControlPlane": true, "deleting": deleted}})));
    assert_eq!([false, true].map(step), [Step::WaitForControlPlane, Step::CleanUp]);
}

#[test]
fn a_bootstrap_that_cannot_go_on_is_not_shown_as_running() {
    let mut observed = with(json!({}));
    observed.remote.status = plan(&observed).status;
    observed.remote.status.as_mut().unwrap().run.as_mut().unwrap().phase = Some("Running".to_owned());
    observed.remote.spec.address = None;
    assert_eq!(plan(&observed).status.unwrap().run.unwrap().phase.unwrap(), "Failed");
}

#[test]
fn i31_the_host_of_an_unobserved_first_controller_of_a_restore_must_be_cleaned() {
    let skipping = |annotations| {
        let mut observed = deleting(
            json!({"machine": {"ofControlPlane": true, "deleting": true, "annotations": annotations}}),
        );
        observed.cluster.as_mut().unwrap().initialized = true;
        observed.remote.spec.clean_up_commands = Some(Vec::new());
        decide(&observed)
    };
    let restores = api::records::founder::RESTORES_FROM;
    assert!(matches!(skipping(json!({restores: "s"})), Step::CleanUpFailed { .. }));
    let joined = json!({restores: "s", api::records::JOINED_AT: "left"});
    assert!(matches!(skipping(joined), Step::RemoveFinalizer { .. }));
}

#[test]
fn r56_a_deletion_in_the_foreground_does_not_take_the_host_from_a_hook() {
    let hook = "pre-terminate.delete.hook.machine.cluster.x-k8s.io/storage";
    let hooked = |deleted| deleting(json!({"machine": {"deleting": deleted, "annotations": {hook: ""}}}));
    let mut observed = hooked(true);
    assert_eq!(plan(&observed).effects, []);
    assert!(condition(&observed, "Deleting").2.contains(hook));
    assert_eq!(decide(&hooked(false)), Step::CleanUp, "the hook of a Machine that stays never ends");
    observed
        .remote
        .metadata
        .annotations
        .get_or_insert_default()
        .insert("k0smotron.io/skip-clean-up".into(), "true".into());
    assert!(matches!(decide(&observed), Step::RemoveFinalizer { .. }));
}

#[test]
fn r56_a_pre_drain_hook_counts_unless_cluster_api_has_skipped_it() {
    let hook = "pre-drain.delete.hook.machine.cluster.x-k8s.io/storage";
    let step = |at: Option<&str>| {
        decide(&deleting(
            json!({"machine": {"deleting": true, "deletionReason": at, "annotations": {hook: ""}}}),
        ))
    };
    for at in [None, Some("WaitingForPreDrainHook")] {
        assert_eq!(step(at), Step::WaitForHook(hook.into()));
    }
    assert_eq!(step(Some("WaitingForInfrastructureDeletion")), Step::CleanUp);
}
