//! Hosts that run k0s already.

use reconcile::Effect;
use remote_machine::machine::Adoption;

use super::*;

const FOUND: &str = "k0smotron.io/found-installation";

/// A worker as manifests for the Go implementation describe it.
fn hand_made(changes: Value) -> Observed {
    let mut all = json!(with(json!({
        "remote": {"metadata": {"annotations": {"k0smotron.io/host-owner": null, "k0smotron.io/clean-up": null}}},
        "machine": {
            "dataSecret": "lab-kubeconfig", "configKind": null, "providerId": "remote-machine://[::1]:2222",
            "labels": {"cluster.x-k8s.io/cluster-name": "lab"},
        },
    })));
    merge(&mut all, changes);
    serde_json::from_value(all).unwrap()
}

/// After the probe and its record.
fn probed(changes: Value) -> Observed {
    let state = json!({"Probed": {"found": {"facts": {"role": "worker"}}, "at": "2026-01-01T00:00:58Z"}});
    let mut observed = task(hand_made(changes), "Probe", state, 0);
    let Step::Adoption(Adoption::Record(Some(found))) = decide(&observed) else { panic!("no record") };
    observed.remote.metadata.annotations.as_mut().unwrap().insert(FOUND.into(), found);
    observed
}

#[test]
fn r50_a_kubeconfig_or_the_annotation_leads_to_a_probe_and_never_to_a_bootstrap() {
    let mut by_annotation = annotated("k0smotron.io/adopt", &json!("true"));
    by_annotation["machine"] = json!({"dataSecret": "data"});
    by_annotation["remote"]["spec"] = json!({"providerID": "of-its-node"});
    for changes in [json!({}), by_annotation, annotated("k0smotron.io/force-provision", &json!("true"))] {
        assert_eq!(decide(&hand_made(changes)), Step::Adoption(Adoption::Probe));
    }
    assert_eq!(decide(&hand_made(json!({"machine": {"dataSecret": "data"}}))), Step::LogIn);
    assert_eq!(decide(&hand_made(annotated("k0smotron.io/ssh-host-key", &Value::Null))), Step::LearnHostKey);
}

#[test]
fn r50_an_adopted_host_keeps_the_provider_id_of_its_machine_and_will_be_cleaned() {
    let [Effect::Apply(part)] = &plan(&probed(json!({}))).effects[..] else { panic!("no apply") };
    assert_eq!(part.data["spec"]["providerID"], "remote-machine://[::1]:2222");
    assert_eq!(json!(part.metadata.annotations)["k0smotron.io/clean-up"], r#"{"role":"worker"}"#);
}

#[test]
fn r51_a_failed_probe_withdraws_its_record_and_another_ca_is_tried_at_once() {
    let fails = |observed| task(observed, "Probe", failed("AdoptionRefused"), 3);
    assert_eq!(decide(&fails(probed(json!({})))), Step::Adoption(Adoption::Record(None)));
    let mut observed = fails(hand_made(json!({})));
    assert_eq!(condition(&observed, "BootstrapExecSucceeded").1, "AdoptionRefused");
    observed.cluster_ca = Some(("lab-ca".into(), "corrected".into()));
    assert_eq!(decide(&observed), Step::Adoption(Adoption::Probe));
}

#[test]
fn r52_a_host_waits_for_its_control_plane_and_is_not_cleaned_until_then() {
    let controller = json!({"labels": {"cluster.x-k8s.io/control-plane": ""}});
    for (machine, initialized) in [(json!({}), false), (controller, true)] {
        let mut observed =
            probed(json!({"machine": machine, "cluster": {"onMachines": true, "initialized": initialized}}));
        assert_eq!(decide(&observed), Step::Adoption(Adoption::Wait));
        let again = task(observed.clone(), "Probe", running(0), 0);
        assert_eq!(condition(&again, "BootstrapExecSucceeded").1, "WaitingForAdoption");
        observed.remote.metadata.deletion_timestamp = deleting(json!({})).remote.metadata.deletion_timestamp;
        assert!(matches!(decide(&observed), Step::RemoveFinalizer { dirty: false, .. }));
    }
}

#[test]
fn r50_a_host_without_address_and_key_is_adopted_unobserved_and_never_cleaned() {
    let observed = hand_made(json!({"remote": {"spec": {"address": null}}}));
    assert_eq!(decide(&observed), Step::Adoption(Adoption::SetAddress("::1".into(), 2222)));
    let mut changes = annotated(FOUND, &json!("null"));
    changes["remote"]["spec"] = json!({"sshKeyRef": null});
    assert_eq!(decide(&hand_made(changes.clone())), Step::Adoption(Adoption::Finish));
    assert!(matches!(decide(&deleting(changes)), Step::RemoveFinalizer { dirty: true, .. }));
}

#[test]
fn r52_a_host_that_an_earlier_release_refused_is_adopted_only_on_request() {
    for reason in ["UnsupportedBootstrapFormat", "BootstrapSecretMissing"] {
        let stored = json!({
            "type": "BootstrapExecSucceeded", "status": "False", "reason": reason, "message": "",
            "lastTransitionTime": "2026-01-01T00:00:00Z",
        });
        let mut observed = hand_made(json!({"remote": {"status": {"conditions": [stored]}}}));
        assert_eq!(condition(&observed, "BootstrapExecSucceeded").1, "UnsupportedBootstrapFormat");
        let annotations = observed.remote.metadata.annotations.as_mut().unwrap();
        annotations.insert("k0smotron.io/adopt".into(), "true".into());
        assert_eq!(decide(&observed), Step::Adoption(Adoption::Probe));
    }
}
