//! Pools that are granted to other namespaces. The hosts are in `ns`, and the teams are `red` and `blue`.

use api::{PoolGrant, PooledRemoteMachine};
use reconcile::{Effect, Guard};
use remote_machine::machine::{Observed, PoolFacts, Step, decide, plan};
use serde_json::{Value, json};

use crate::pool::{after, among, course, host, waiting};
use crate::{condition, merge, task, with};

const LAST: &str = "k0smotron.io/last-namespace";
const LOAN: &str = "k0smotron.io/loan";

fn grant(team: &str, limit: u8, used_hosts: Option<&str>) -> PoolGrant {
    let spec = json!({"pool": "p", "namespace": team, "limit": limit, "usedHosts": used_hosts});
    let metadata = json!({"name": team, "namespace": "ns", "resourceVersion": "1"});
    serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap()
}

fn observe(mut observed: Observed, hosts: &[PooledRemoteMachine], grants: &[PoolGrant]) -> Observed {
    let (hosts, grants) = (Vec::from_iter(hosts), Vec::from_iter(grants));
    observed.pool = PoolFacts::with_grants(None, &observed.remote, &hosts, &[], &[], &grants);
    observed.distrust_guest();
    observed
}

fn guest(team: &str) -> Observed {
    let mut observed = waiting("m");
    observed.remote.metadata.namespace = Some(team.to_owned());
    observed.remote.spec.pool_namespace = Some("ns".to_owned());
    observed
}

/// The host that the team would reserve, or why there is none.
fn gets(team: &str, hosts: &[PooledRemoteMachine], grants: &[PoolGrant]) -> String {
    let observed = observe(guest(team), hosts, grants);
    match decide(&observed) {
        Step::Reserve(host) => host.metadata.name.unwrap(),
        _ => condition(&observed, "HostReserved").2,
    }
}

fn annotations(all: Value) -> Value {
    json!({"metadata": {"annotations": all}})
}

/// A host on which RemoteMachine `m` of the team runs.
fn lent(number: u8, team: &str) -> PooledRemoteMachine {
    let loan =
        json!({"owner": format!("{team}/m/u"), "workingDir": "/etc/k0smotron", "facts": {"role": "worker"}});
    let mut changes =
        annotations(json!({LAST: team, LOAN: loan.to_string(), "k0smotron.io/ssh-host-key": "SHA256:real"}));
    changes["status"] = json!({"reserved": true, "machineRef": {"name": "m", "namespace": team, "uid": "u"}});
    host(number, changes)
}

/// The RemoteMachine of the first host, after its team has made these changes.
fn edited(changes: Value) -> Observed {
    let mut all = json!({"remote": {
        "metadata": {"namespace": "red", "annotations": {"k0smotron.io/pooled-machine": "h1"}},
        "spec": {"pool": "p", "poolNamespace": "ns"},
    }});
    merge(&mut all, json!({"remote": changes}));
    with(all)
}

fn deleted(mut changes: Value) -> Observed {
    changes["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
    edited(changes)
}

#[test]
fn r62_without_a_grant_a_namespace_cannot_even_tell_whether_the_pool_exists() {
    let refusal = gets("red", &[host(1, json!({}))], &[grant("blue", 5, None)]);
    assert!(refusal.starts_with("no PoolGrant lets namespace red use"), "{refusal}");
    assert_eq!(refusal, gets("red", &[], &[]));
}

#[test]
fn r62_the_limit_counts_reserved_kept_and_spoiled_hosts_but_not_paused_ones() {
    let dirty = json!({LAST: "red", "k0smotron.io/not-clean": "x"});
    let mut paused = dirty.clone();
    paused["cluster.x-k8s.io/paused"] = "true".into();
    let mut other = lent(1, "red");
    other.status.as_mut().unwrap().machine_ref.as_mut().unwrap().name = "other".to_owned();
    for (first, limit, expected) in [
        (other.clone(), 1, "namespace red has reached its limit of 1"),
        (other, 2, "h2"),
        (lent(1, "blue"), 1, "h2"),
        (
            host(1, annotations(dirty)),
            1,
            "namespace red has reached its limit of 1 in pool \"p\" of namespace ns, counting 1",
        ),
        (host(1, annotations(paused)), 1, "h2"),
        (host(3, annotations(json!({LAST: "red"}))), 2, "h3"),
        (host(3, annotations(json!({LAST: "red"}))), 0, "namespace red has reached its limit of 0"),
    ] {
        let got = gets("red", &[host(2, json!({})), first], &[grant("red", limit, None)]);
        assert!(got.starts_with(expected), "{got}");
    }
}

#[test]
fn r62_a_used_host_passes_on_only_if_both_grants_say_so() {
    let (used, on) = ([host(1, annotations(json!({LAST: "blue"})))], Some("PassOn"));
    for (red, blue) in [(None, None), (on, None), (None, on), (on, Some("Keep"))] {
        let refusal = gets("red", &used, &[grant("blue", 1, blue), grant("red", 1, red)]);
        assert!(
            refusal.contains("has no free host for namespace red") && !refusal.contains("blue"),
            "{refusal}"
        );
    }
    assert_eq!(gets("red", &used, &[grant("blue", 1, on), grant("red", 1, on)]), "h1");
    assert_ne!(gets("red", &used, &[grant("red", 1, on)]), "h1");
    assert_eq!(decide(&among(waiting("m"), &used, &[])), Step::WaitForHost, "nor does the platform get it");
    for of_platform in [json!({LAST: "(own)"}), json!({"k0smotron.io/used-by": "gone/"})] {
        assert_ne!(gets("red", &[host(1, annotations(of_platform))], &[grant("red", 1, on)]), "h1");
    }
}

#[test]
fn r62_passing_hosts_on_neither_uses_up_new_ones_nor_passes_on_another_providers_kubelet() {
    let grants = [grant("blue", 1, Some("PassOn")), grant("red", 1, Some("PassOn"))];
    let failed = host(2, annotations(json!({LAST: "red", "k0smotron.io/last-failure": "now"})));
    assert_eq!(gets("red", &[host(1, json!({})), failed], &grants), "h2");
    let of_kubeadm = [host(1, annotations(json!({LAST: "red", "k0smotron.io/bootstrap-not-undone": "m"})))];
    assert_eq!(gets("red", &of_kubeadm, &grants), "h1");
    assert!(gets("blue", &of_kubeadm, &grants).contains("has no free host"));
}

#[test]
fn r62_a_second_object_does_not_offer_a_lent_host_as_new() {
    let twin = host(1, json!({"spec": {"machine": {"address": "10.0.0.2"}}}));
    assert!(gets("red", &[twin, lent(2, "blue")], &[grant("red", 1, None)]).contains("has no free host"));
}

#[test]
fn r62_a_reservation_that_is_under_way_counts_until_its_host_changes() {
    let (mut hosts, mut grants) = (vec![host(2, json!({}))], [grant("red", 1, None)]);
    let first = plan(&observe(guest("red"), &hosts, &grants));
    let [Effect::Patch { guard: Guard::Version(_), patch, .. }, Effect::PatchStatus { .. }] =
        &first.effects[..]
    else {
        panic!("{:?}", first.effects)
    };
    assert!(first.disruptive);
    grants[0].metadata.annotations =
        serde_json::from_value(patch["metadata"]["annotations"].clone()).unwrap();
    hosts.insert(0, host(1, json!({})));
    assert_eq!(gets("red", &hosts, &grants), "h2", "with h1, both reservations could succeed");
    hosts[1].metadata.resource_version = Some("8".to_owned());
    assert_eq!(gets("red", &hosts, &grants), "h1");
}

#[test]
fn r62_only_a_host_that_is_not_reserved_can_be_marked_as_reinstalled() {
    let mark = json!({LAST: "red", "k0smotron.io/not-clean": "x", "k0smotron.io/mark-reinstalled": "true"});
    assert_eq!(course(host(1, annotations(mark)), &[]), "MarkReinstalled, Free/Clean");
    let mark = json!({LAST: "red", "k0smotron.io/not-clean": "x", "k0smotron.io/mark-clean": "true"});
    assert_eq!(course(host(1, annotations(mark)), &[]), "MarkClean, Used/Clean");
    let (mut host, user) = (lent(1, "red"), edited(json!({})).remote);
    host.metadata.annotations.as_mut().unwrap().insert("k0smotron.io/mark-reinstalled".into(), "true".into());
    let observed = remote_machine::pool::Observed::of(&host, &[&host], &[&user]);
    assert_eq!(after(&host, &remote_machine::pool::plan(&observed).effects), lent(1, "red"));
}

#[test]
fn r63_nothing_that_a_team_writes_changes_how_its_host_is_reached_or_cleaned() {
    let hosts = [lent(1, "red")];
    let honest = observe(edited(json!({})), &hosts, &[]).remote;
    let lies = json!({
        "metadata": {"annotations": {
            "k0smotron.io/ssh-host-key": "SHA256:mine", "k0smotron.io/jump-host-key": "SHA256:mine",
            "k0smotron.io/accept-new-host-key": "true", "k0smotron.io/force-provision": "true",
            "k0smotron.io/clean-up": "{}", "k0smotron.io/host-owner": "red/m/other",
            "clusterctl.cluster.x-k8s.io/delete-for-move": "",
        }},
        "spec": {
            "address": "10.9.9.9", "port": 2222, "user": "me", "useSudo": true, "workingDir": "/tmp",
            "sshKeyRef": {"name": "other"}, "jumpHost": {"address": "10.9.9.8"}, "hostKeyPolicy": "Insecure",
            "cleanUpCommands": ["true"],
        },
    });
    assert_eq!(observe(edited(lies), &hosts, &[]).remote, honest);
    assert_eq!(honest.metadata.annotations.unwrap()["k0smotron.io/ssh-host-key"], "SHA256:real");
}

#[test]
fn r63_a_job_and_an_adoption_are_refused() {
    for changes in [json!({"spec": {"provisionJob": {}}}), annotations(json!({"k0smotron.io/adopt": "true"}))]
    {
        let step = decide(&observe(edited(changes), &[lent(1, "red")], &[]));
        assert!(
            matches!(&step, Step::Refuse(it) if it.message.contains("with a pool in namespace ns")),
            "{step:?}"
        );
    }
}

#[test]
fn r63_a_host_that_names_another_machine_is_not_touched() {
    let step = decide(&observe(deleted(json!({"spec": {"providerID": "x"}})), &[lent(1, "blue")], &[]));
    assert!(matches!(step, Step::RemoveFinalizer { .. }), "{step:?}");
}

#[test]
fn r63_a_cleanup_that_the_team_skips_or_escapes_is_left_to_the_pool() {
    let hosts = [lent(1, "red")];
    let is_left_to_pool = |host: PooledRemoteMachine| {
        let all = host.metadata.annotations.unwrap();
        all["k0smotron.io/pending-clean-up"].contains("red/m/u")
            && all["k0smotron.io/not-clean"].starts_with("CleanUpFailed")
            && all[LAST] == "red"
    };
    for changes in [
        json!({"spec": {"cleanUpPolicy": "Skip"}}),
        annotations(json!({"k0smotron.io/skip-clean-up": "true"})),
    ] {
        assert!(is_left_to_pool(after(&hosts[0], &plan(&observe(deleted(changes), &hosts, &[])).effects)));
    }
    let gone = remote_machine::pool::plan(&remote_machine::pool::Observed::of(&hosts[0], &[&hosts[0]], &[]));
    assert!(is_left_to_pool(after(&hosts[0], &gone.effects)));
}

#[test]
fn r63_only_a_cleanup_of_this_host_ends_its_loan() {
    let cleaned = |observed| task(observed, "CleanUp", json!({"Cleaned": {"remarks": []}}), 0);
    let mut observed = cleaned(observe(deleted(json!({})), &[lent(1, "red")], &[]));
    observed.distrust_task();
    assert!(matches!(decide(&observed), Step::EndLoan(_)));
    for state in [json!({"Cleaned": {"remarks": []}}), json!("K0sLeft"), json!({"NotOurs": {"why": ""}})] {
        observed.task = task(deleted(json!({"spec": {"poolNamespace": null}})), "CleanUp", state, 0).task;
        observed.distrust_task();
        assert_eq!(decide(&observed), Step::CleanUp);
    }
}

#[test]
fn r63_a_lost_reservation_is_restored_only_to_the_machine_of_the_loan() {
    let mut host = lent(1, "red");
    host.status = None;
    let owner = edited(annotations(json!({"k0smotron.io/host-owner": "red/m/u"}))).remote;
    assert_eq!(course(host.clone(), &[&owner]), "Restore (live), Reserved/InUse");
    let mut stranger = owner;
    stranger.metadata.namespace = Some("blue".to_owned());
    assert_eq!(course(host, &[&stranger]), "Initialize, AddressInUse/InUse");
}

#[test]
fn a_paused_host_no_longer_says_that_it_is_reserved_when_it_is_returned() {
    let ready = json!({"type": "Ready", "status": "True", "reason": "Reserved", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let mut changes = annotations(json!({"cluster.x-k8s.io/paused": "true"}));
    changes["status"] =
        json!({"reserved": true, "machineRef": {"name": "m", "namespace": "red"}, "conditions": [ready]});
    let hosts = [host(1, changes)];
    let returned = after(&hosts[0], &plan(&observe(deleted(json!({})), &hosts, &[])).effects);
    assert_eq!(returned.status.unwrap().conditions[0].reason, "Unavailable");
}
