//! Pools, as a RemoteMachine and as a PooledRemoteMachine sees them.

use api::{PooledRemoteMachine, RemoteMachine};
use reconcile::{Effect, Guard};
use remote_machine::machine::{Observed, PoolFacts, Step, decide, plan};
use remote_machine::pool;
use serde_json::{Value, json};

use crate::{annotated, condition, deleting, failed, merge, refused, task, with};

/// A free host of the pool `p`, with changes.
pub fn host(number: u8, changes: Value) -> PooledRemoteMachine {
    let mut host = json!({
        "metadata": {"name": format!("h{number}"), "namespace": "ns", "resourceVersion": "7"},
        "spec": {"pool": "p", "machine": {"address": format!("10.0.0.{number}"), "sshKeyRef": {"name": "key"}}},
        "status": {"reserved": false},
    });
    merge(&mut host, changes);
    serde_json::from_value(host).unwrap()
}

pub fn reserved(name: &str, uid: Option<&str>) -> Value {
    json!({"status": {"reserved": true, "machineRef": {"name": name, "namespace": "ns", "uid": uid}}})
}

fn status_with(type_: &str, status: &str, reason: &str) -> Value {
    let time = "2026-01-01T00:00:00Z";
    json!({"conditions": [{"type": type_, "status": status, "reason": reason, "message": "", "lastTransitionTime": time}]})
}

pub fn waiting(name: &str) -> Observed {
    with(json!({"remote": {
        "metadata": {"name": name, "annotations": null, "resourceVersion": "3"},
        "spec": {"pool": "p", "address": null, "sshKeyRef": null},
        "status": null,
    }}))
}

/// The changes that make a RemoteMachine the user of the first host.
pub fn bound(spec: Value) -> Value {
    let mut all = annotated("k0smotron.io/pooled-machine", &json!("h1"));
    merge(&mut all, json!({"remote": {"spec": spec}}));
    merge(&mut all, json!({"remote": {"spec": {"pool": "p"}}}));
    all
}

pub fn among(mut observed: Observed, hosts: &[PooledRemoteMachine], others: &[&RemoteMachine]) -> Observed {
    observed.pool = PoolFacts::of(None, &observed.remote, &hosts.iter().collect::<Vec<_>>(), others);
    observed
}

/// The host after the only effect of a plan, which must name its version.
pub fn after<A: std::fmt::Debug>(host: &PooledRemoteMachine, effects: &[Effect<A>]) -> PooledRemoteMachine {
    let [
        Effect::PatchStatus { what, version, patch }
        | Effect::Patch { what, guard: Guard::Version(version), patch },
    ] = effects
    else {
        panic!("{effects:?}")
    };
    assert_eq!((Some(&what.name), &**version), (host.metadata.name.as_ref(), "7"));
    let mut value = serde_json::to_value(host).unwrap();
    merge(&mut value, json!({"metadata": {"annotations": {}}}));
    merge(&mut value, patch.clone());
    serde_json::from_value(value).unwrap()
}

/// The steps of the controller of a host until it is settled, and then the reasons of `Ready` and `Clean`.
pub fn course(mut host: PooledRemoteMachine, remotes: &[&RemoteMachine]) -> String {
    let mut steps = Vec::new();
    while steps.len() < 5 {
        let plan = pool::plan(&pool::Observed::of(&host, &[&host], remotes));
        if plan.effects.is_empty() {
            steps.push(format!("{}/{}", plan.conditions[0].reason, plan.conditions[1].reason));
            break;
        }
        steps.push(format!("{}{}", plan.step, if plan.disruptive { " (live)" } else { "" }));
        host = after(&host, &plan.effects);
    }
    steps.join(", ")
}

#[test]
fn r14_a_host_is_reserved_and_then_its_fields_its_labels_and_its_key_are_copied() {
    let metadata = json!({
        "labels": {"rack": "r1", "cluster.x-k8s.io/watch-filter": "x"},
        "annotations": {"k0smotron.io/ssh-host-key": "SHA256:known", "argocd.argoproj.io/x": "x"},
    });
    let hosts = [host(1, json!({"metadata": metadata}))];
    let taken = after(&hosts[0], &plan(&among(waiting("m"), &hosts, &[])).effects);
    let effects = plan(&among(waiting("m"), &[host(0, json!({})), taken], &[])).effects;
    let [Effect::Patch { guard, patch, .. }] = &effects[..] else { panic!("{effects:?}") };
    assert_eq!(*guard, Guard::Version("3".into()));
    assert_eq!(patch["spec"], json!({"address": "10.0.0.1", "sshKeyRef": {"name": "key"}}));
    let annotations =
        json!({"k0smotron.io/pooled-machine": "h1", "k0smotron.io/ssh-host-key": "SHA256:known"});
    assert_eq!(patch["metadata"], json!({"labels": {"rack": "r1"}, "annotations": annotations}));
}

#[test]
fn r14_no_host_is_reserved_without_bootstrap_data_but_a_missing_pool_is_reported_at_once() {
    let mut early = waiting("m");
    early.machine.as_mut().unwrap().data_secret = None;
    assert_eq!(decide(&among(early.clone(), &[host(1, json!({}))], &[])), Step::WaitForData);
    let missing = among(early, &[host(1, json!({"spec": {"pool": "other"}}))], &[]);
    assert_eq!(
        condition(&missing, "HostReserved").2,
        "spec.pool: \"p\": no PooledRemoteMachine in namespace ns belongs to this pool; create one, or correct the name"
    );
}

#[test]
fn r14_machines_that_wait_together_try_different_hosts_and_none_holds_up_another() {
    let (first, second) = (waiting("a"), waiting("b"));
    let hosts = [host(1, json!({})), host(2, json!({}))];
    for (observed, free, expected) in [(&first, 2, 0), (&second, 2, 1), (&second, 1, 0)] {
        let observed = among(observed.clone(), &hosts[..free], &[&first.remote, &second.remote]);
        assert_eq!(decide(&observed), Step::Reserve(Box::new(hosts[expected].clone())));
    }
}

#[test]
fn r14_without_a_free_host_the_message_tells_what_each_one_is_doing() {
    let stranger = with(json!({"remote": {"metadata": {"name": "other"}}})).remote;
    let hosts = [
        host(1, json!({})),
        host(2, reserved("m", Some("a-former-uid"))),
        host(3, json!({"metadata": {"annotations": {"k0smotron.io/not-clean": "x"}}})),
        host(4, json!({"metadata": {"annotations": {"cluster.x-k8s.io/paused": ""}}})),
        host(5, json!({"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})),
        host(6, json!({"spec": {"machine": {"address": "10.0.0.3", "port": 22}}})),
        host(7, json!({"spec": {"machine": {"workingDir": "here"}}})),
    ];
    let (_, reason, message) =
        condition(&among(waiting("m"), &hosts, &[&stranger]), "BootstrapExecSucceeded");
    assert_eq!(reason, "NoFreeHost");
    for part in [
        "h1 is in use by RemoteMachine other",
        "h2 is reserved for RemoteMachine m",
        "h3 is not clean",
        "h4 is paused",
        "h5 is being deleted",
        "h6 has the same address and port as PooledRemoteMachine h3",
        "h7 has an invalid spec (spec.machine.workingDir: \"here\": must be an absolute path",
    ] {
        assert!(message.contains(part), "{message}");
    }
}

#[test]
fn r14_a_worker_leaves_the_last_host_to_a_controller_unless_that_is_paused() {
    let (worker, mut controller) = (waiting("a"), waiting("b"));
    controller.remote.metadata.labels =
        Some([("cluster.x-k8s.io/control-plane".into(), String::new())].into());
    let hosts = [host(1, json!({})), host(2, json!({}))];
    let held = among(worker.clone(), &hosts[..1], &[&controller.remote]);
    assert!(condition(&held, "BootstrapExecSucceeded").2.contains("h1 is kept for a controller"));
    assert_eq!(among(controller.clone(), &hosts, &[&worker.remote]).pool.choice.unwrap(), hosts[0]);
    assert_eq!(among(worker.clone(), &hosts, &[&controller.remote]).pool.choice.unwrap(), hosts[1]);
    controller.remote.status = serde_json::from_value(status_with("Paused", "True", "Paused")).unwrap();
    assert_eq!(plan(&among(worker, &hosts[..1], &[&controller.remote])).step, "Reserve");
}

#[test]
fn r14_a_host_where_the_login_has_failed_comes_last_until_it_has_been_bootstrapped() {
    let returned = |observed, host: PooledRemoteMachine| {
        after(&host, &plan(&among(observed, std::slice::from_ref(&host), &[])).effects)
    };
    let mut unreachable = bound(json!({}));
    unreachable["remote"]["metadata"]["annotations"]["k0smotron.io/clean-up"] = Value::Null;
    unreachable["remote"]["status"] = status_with("BootstrapExecSucceeded", "False", "Deleting");
    let of_controller = [returned(deleting(unreachable.clone()), host(1, json!({}))), host(2, json!({}))];
    assert_eq!(among(waiting("n"), &of_controller, &[]).pool.choice.unwrap(), of_controller[1]);
    unreachable["remote"]["status"] = status_with("BootstrapExecSucceeded", "False", "ConnectFailed");
    let mut hosts = [returned(deleting(unreachable), host(1, json!({}))), host(2, json!({}))];
    assert_eq!(among(waiting("n"), &hosts, &[]).pool.choice.unwrap(), hosts[1]);
    assert_eq!(among(waiting("n"), &hosts[..1], &[]).pool.choice.unwrap(), hosts[0]);
    let used = deleting(bound(json!({"providerID": "x"})));
    hosts[0] = returned(task(used, "CleanUp", json!({"Cleaned": {"remarks": []}}), 0), hosts[0].clone());
    assert_eq!(among(waiting("n"), &hosts, &[]).pool.choice.unwrap(), hosts[0]);
}

#[test]
fn r14_an_address_does_not_bypass_the_reservation() {
    let message = refused(json!({"remote": {"spec": {"pool": "p"}}}), "UnsupportedField");
    assert!(message.contains("remove either spec.address or spec.pool"), "{message}");
}

#[test]
fn r3_a_machine_that_has_had_a_host_takes_no_other() {
    let other = [host(2, json!({}))];
    let orphan = among(with(bound(json!({}))), &other, &[]);
    assert_eq!(decide(&orphan), Step::Provision);
    assert_eq!(condition(&orphan, "HostReserved").1, "PooledMachineMissing");
    assert_eq!(plan(&among(with(bound(json!({"address": null}))), &other, &[])).effects, []);
}

#[test]
fn r55_only_a_cleanup_that_was_given_up_on_a_silent_host_is_left_to_the_pool() {
    for (policy, reason, record, is_left) in [
        ("BestEffort", "ConnectFailed", api::records::LEFT, true),
        ("BestEffort", "ConnectFailed", "2026-01-01T00:00:00Z", false),
        ("BestEffort", "CleanUpFailed", api::records::LEFT, false),
        ("Skip", "ConnectFailed", api::records::LEFT, false),
    ] {
        let mut observed =
            task(deleting(bound(json!({"cleanUpPolicy": policy}))), "CleanUp", failed(reason), 3);
        let machine = observed.machine.as_mut().unwrap();
        (machine.of_control_plane, machine.annotations) =
            (true, [(api::records::JOINED_AT.into(), record.into())].into());
        machine.deleting = true;
        observed.cluster.as_mut().unwrap().initialized = true;
        let annotations = observed.remote.metadata.annotations.get_or_insert_default();
        annotations.insert("k0smotron.io/host-owner".into(), "ns/m/u".into());
        let hosts = [host(1, reserved("m", Some("u")))];
        let marked = after(&hosts[0], &plan(&among(observed, &hosts, &[])).effects);
        assert_eq!(
            marked.metadata.annotations.unwrap().contains_key("k0smotron.io/pending-clean-up"),
            is_left
        );
    }
}

#[test]
fn r4_a_host_returns_before_the_finalizer_goes_and_is_free_only_if_it_is_clean() {
    let ended = |state| task(deleting(bound(json!({"cleanUpPolicy": "BestEffort"}))), "CleanUp", state, 3);
    let cases = vec![
        (ended(json!({"Cleaned": {"remarks": []}})), "Free/Clean"),
        (ended(json!({"NotOurs": {"why": "cleaned before a restart", "in_use": false}})), "Free/Clean"),
        (ended(json!({"NotOurs": {"why": "another owner", "in_use": true}})), "NotClean/Unverified"),
        (ended(json!("K0sLeft")), "NotClean/Unverified"),
        (ended(failed("ConnectFailed")), "NotClean/CleanUpFailed"),
        (deleting(bound(json!({"cleanUpPolicy": "Skip"}))), "NotClean/CleanUpFailed"),
        (deleting(bound(json!({"cleanUpCommands": []}))), "NotClean/Unverified"),
    ];
    for (observed, expected) in cases {
        // In the second case the reservation was lost.
        for mut host in [host(1, reserved("m", Some("u"))), host(1, json!({}))] {
            let next =
                |host: &PooledRemoteMachine| plan(&among(observed.clone(), std::slice::from_ref(host), &[]));
            for step in ["MarkHostDirty", "ReleaseHost"] {
                if next(&host).step == step {
                    host = after(&host, &next(&host).effects);
                }
            }
            assert_eq!((next(&host).step, next(&host).disruptive), ("RemoveFinalizer", true));
            assert_eq!(course(host, &[]), expected, "{:?}", observed.task);
        }
    }
}

#[test]
fn r4_a_deletion_ends_neither_the_reservation_of_another_machine_nor_that_of_a_moved_one() {
    let skipped = deleting(bound(json!({"cleanUpPolicy": "Skip"})));
    let moved = deleting(annotated("clusterctl.cluster.x-k8s.io/delete-for-move", &json!("")));
    for (observed, holder) in [(skipped, "other"), (moved, "m")] {
        assert_eq!(plan(&among(observed, &[host(1, reserved(holder, None))], &[])).step, "RemoveFinalizer");
    }
}

#[test]
fn r3_reservations_are_repaired_on_live_reads() {
    let user = with(bound(json!({}))).remote;
    let of_go = with(json!({"remote": {"spec": {"pool": "p", "providerID": "x"}}})).remote;
    let (leaving, direct) = (deleting(bound(json!({}))).remote, with(json!({})).remote);
    for (host, remote, expected) in [
        (host(1, json!({"status": null})), &user, "Restore (live), Reserved/InUse"),
        (host(1, reserved("m", Some("before-the-backup"))), &user, "Restore (live), Reserved/InUse"),
        (host(1, json!({"status": null})), &of_go, "Restore (live), Reserved/InUse"),
        (host(1, reserved("m", None)), &of_go, "Reserved/InUse"),
        (host(1, reserved("m", Some("u"))), &waiting("m").remote, "Reserved/InUse"),
        (host(1, json!({})), &leaving, "AddressInUse/InUse"),
        (host(1, json!({})), &direct, "AddressInUse/InUse"),
        (host(2, json!({"status": null})), &user, "Initialize, Free/Clean"),
        (host(2, reserved("m", Some("u"))), &user, "Release (live), Free/Clean"),
        (host(2, reserved("gone", None)), &user, "MarkDirty (live), Release (live), NotClean/CleanUpFailed"),
    ] {
        assert_eq!(course(host, &[remote]), expected);
    }
}

#[test]
fn r4_mark_clean_does_not_cover_a_later_failure() {
    let mut marked = json!({"metadata": {"annotations": {"k0smotron.io/mark-clean": "true"}}});
    let mut abandoned = reserved("gone", None);
    merge(&mut abandoned, marked.clone());
    assert!(course(host(1, abandoned), &[]).ends_with("NotClean/CleanUpFailed"));
    marked["metadata"]["annotations"]["k0smotron.io/not-clean"] = "x".into();
    assert_eq!(course(host(1, marked), &[]), "MarkClean, Free/Clean");
}

#[test]
fn r36_a_restored_host_waits_for_its_machine_until_the_user_calls_it_clean() {
    let used = |uid: &str, mut changes: Value| {
        merge(
            &mut changes,
            json!({"metadata": {"uid": uid, "annotations": {"k0smotron.io/used-by": "m/old"}}}),
        );
        host(1, changes)
    };
    let released = course(used("new", reserved("m", Some("u"))), &[]);
    assert!(released.contains("AddressInUse") && !released.contains("MarkDirty"), "{released}");
    let clean = json!({"metadata": {"annotations": {"k0smotron.io/mark-clean": "true"}}});
    assert!(course(used("new", clean), &[]).contains("Free"));
    // An earlier release returns a host without removing the annotation.
    assert!(course(used("old", json!({})), &[]).contains("Free"));
}

#[test]
fn r60_the_commands_of_the_pool_count_unless_the_remote_machine_has_some() {
    let mut late = reserved("m", Some("u"));
    merge(&mut late, json!({"spec": {"machine": {"cleanUpCommands": []}}}));
    let step = |spec| plan(&among(deleting(bound(spec)), &[host(1, late.clone())], &[])).step;
    assert_eq!((step(json!({})), step(json!({"cleanUpCommands": ["true"]}))), ("MarkHostDirty", "CleanUp"));
}

#[test]
fn r60_a_host_of_another_provider_returns_but_is_clean_only_after_commands() {
    let end = |mut host: PooledRemoteMachine, facts: &str, state: &Value| {
        let mut changes = bound(json!({"providerID": "x"}));
        merge(&mut changes, annotated("k0smotron.io/clean-up", &json!(facts)));
        let observed = task(deleting(changes), "CleanUp", state.clone(), 0);
        host.status = self::host(1, reserved("m", Some("u"))).status;
        for _ in 0..3 {
            let plan = plan(&among(observed.clone(), std::slice::from_ref(&host), &[]));
            if plan.step == "RemoveFinalizer" {
                return (host, plan.events[0].warning);
            }
            host = after(&host, &plan.effects);
        }
        panic!("the deletion does not end");
    };
    let (foreign, cleaned) = (r#"{"files":["/run/kubeadm/join.yaml"]}"#, json!({"Cleaned": {"remarks": []}}));
    let outcome = |(host, warns)| (course(host, &[]), warns);
    let after_restart = json!({"NotOurs": {"why": "nothing is there", "in_use": false}});
    for state in [&cleaned, &after_restart] {
        assert_eq!(
            outcome(end(host(1, json!({})), foreign, state)),
            ("Free/BootstrapNotUndone".into(), true)
        );
    }
    let (mut used, _) = end(host(1, json!({})), foreign, &cleaned);
    assert_eq!(outcome(end(used.clone(), crate::FACTS, &cleaned)), ("Free/BootstrapNotUndone".into(), false));
    let mut marked = used.clone();
    marked.metadata.annotations.as_mut().unwrap().insert("k0smotron.io/mark-clean".into(), "true".into());
    assert_eq!(course(marked, &[]), "MarkClean, Free/Clean");
    used.spec.machine.clean_up_commands = Some(vec!["kubeadm reset -f".into()]);
    assert_eq!(outcome(end(used, foreign, &cleaned)), ("Free/Clean".into(), false));
}
