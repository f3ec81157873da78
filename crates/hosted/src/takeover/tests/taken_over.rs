//! Clusters that are taken over from the Go implementation, as time passes.

use jiff::SignedDuration;
use kube::api::DynamicObject;
use reconcile::Effect;
use serde_json::{Value, json};
use takeover_fixtures::GoCluster;
use workload::keys::ISSUED_FOR;

use crate::certificates::of_go::FORMER_END;
use crate::desired::followed;
use crate::observed::facts::{Object, SecretFact};
use crate::observed::labels::{self, CLUSTER_UID};
use crate::observed::{self, Observed};
use crate::reconcile::plan;
use crate::takeover::recognition;
use crate::tests::settled::{ETCD, SQLITE, condition, settled};
use crate::tests::world::{self, applied, effects, running, with_spec};
use crate::tests::{self};

fn days(days: i64) -> SignedDuration {
    SignedDuration::from_hours(24 * days)
}

/// A cluster as Go leaves it, with pods of this age in days.
fn of_go(spec: &str, age: i64) -> Observed {
    let mut observed = settled(spec);
    let objects = GoCluster::new("ns", "one", json!(observed.spec)).objects().unwrap();
    for set in observed.control_plane.iter_mut().chain(&mut observed.etcd) {
        let is_it = |it: &&Value| it["kind"] == "StatefulSet" && it["metadata"]["name"] == *set.name;
        let object: DynamicObject =
            serde_json::from_value(objects.iter().find(is_it).unwrap().clone()).unwrap();
        set.fact = observed::facts::set(object).unwrap();
        set.annotations.clear();
    }
    observed.metadata.annotations.clear();
    observed.metadata.go = recognition::inherited(&observed);
    observed = running(observed);
    for pod in &mut observed.pods {
        (pod.created, pod.fact.running_since) =
            (Some(observed.now - days(age)), Some(observed.now - days(age)));
    }
    observed
}

fn taken_over(mut observed: Observed) -> Observed {
    let next = plan(&observed);
    assert_eq!(next.step, "TakeOver", "{}", next.message);
    for effect in next.effects {
        if let Effect::Patch { what, patch, .. } = effect
            && let Some(set) =
                observed.control_plane.iter_mut().chain(&mut observed.etcd).find(|it| it.name == what.name)
        {
            let annotations = labels::clean(patch["metadata"]["annotations"].clone());
            set.annotations = serde_json::from_value(annotations).unwrap();
        }
    }
    observed.metadata.go = recognition::inherited(&observed);
    observed
}

fn secret<'a>(observed: &'a mut Observed, name: &str) -> &'a mut Object<SecretFact> {
    observed.secrets.iter_mut().find(|it| it.name == name).unwrap()
}

fn does(observed: &Observed, after_days: i64, what: &str) -> bool {
    let later = Observed { now: observed.now + days(after_days), ..observed.clone() };
    effects(&plan(&later)).iter().any(|it| it.contains(what))
}

#[test]
fn t2_each_blocker_is_named_before_any_write() {
    let assert_named = |change: fn(&mut Observed), text: &str| {
        let mut observed = of_go(ETCD, 1);
        change(&mut observed);
        let next = plan(&observed);
        assert_eq!(effects(&next), [""; 0], "{text}");
        assert!(condition(&next, "Reconciled").message.contains(text), "{}", next.message);
    };
    assert_named(
        |it| it.etcd.as_mut().unwrap().fact.go.as_mut().unwrap().is_rolling = true,
        "kmc-one-etcd is replacing",
    );
    assert_named(|it| it.secrets.retain(|secret| secret.name != "one-ca"), "one-ca");
    assert_named(|it| it.other_database = Some("another database".into()), "another database");
    assert_named(|it| it.services.clear(), "Service kmc-one");
    assert_named(|it| it.control_plane = None, "no StatefulSet");
    assert_named(|it| it.spec = with_spec(SQLITE).spec, "storage etcd");
    assert_named(|it| it.spec.control_plane_flags = vec!["--single".into()], "spec.controlPlaneFlags[0]");
}

#[test]
fn t5_a_change_that_go_left_undone_is_reported_and_restarts_nothing() {
    let mut observed = of_go(ETCD, 1);
    observed.spec.version = Some("v1.36.4+k0s.0".into());
    let mut observed = taken_over(observed);
    assert!(
        condition(&plan(&observed), "ControlPlaneUpToDate").message.contains("had not applied spec.version")
    );
    assert!(!does(&observed, 0, "StatefulSet") && !does(&observed, 0, "Pod"));
    observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "1".into());
    assert!(applied(&observed, ("StatefulSet", "kmc-one")).to_string().contains("v1.36.4-k0s.0"));
    assert!(!does(&observed, 0, "ConfigMap kmc-one-config"), "Go's pods still start from it");
}

#[test]
fn h74_a_kept_statefulset_deletes_no_pvc() {
    for when_scaled in [false, true] {
        let mut observed = of_go(&format!("{ETCD}\nstorage: {{etcd: {{autoDeletePVCs: true}}}}"), 1);
        let set = &mut observed.etcd.as_mut().unwrap().fact;
        (set.deletes_claims, set.go.as_mut().unwrap().deletes_when_scaled) = (!when_scaled, when_scaled);
        assert!(does(&observed, 0, "Retain") && does(&taken_over(observed), 0, "Retain"));
    }
}

#[test]
fn t5_etcd_is_converted_before_it_or_its_volumes_grow() {
    for etcd in ["replicas: 5", "persistence: {size: 2Gi}"] {
        let mut observed = taken_over(of_go(ETCD, 1));
        observed.spec = with_spec(&format!("{ETCD}\nstorage: {{etcd: {{{etcd}}}}}")).spec;
        observed.members = Some(workload::Reach::Yes(tests::settled::three_members()));
        assert_eq!(applied(&observed, ("StatefulSet", "kmc-one-etcd"))["spec"]["replicas"], 3, "{etcd}");
        assert!(
            applied(&observed, ("StatefulSet", "kmc-one")).is_null() && !does(&observed, 0, "AddLearner")
        );
    }
}

#[test]
fn t8_old_pods_restart_in_the_first_week_only_if_that_is_urgent() {
    for (age, first_day) in [(290, 15), (320, 7), (347, 3), (355, 0)] {
        let observed = taken_over(of_go(ETCD, age));
        assert_eq!((0..20).find(|day| does(&observed, *day, "delete Pod")), Some(first_day), "{age}");
    }
}

#[test]
fn t8_pods_restart_before_their_copy_of_a_renewed_certificate_expires() {
    let mut observed = taken_over(of_go(ETCD, 1));
    let end = observed.now + days(100);
    secret(&mut observed, "one-apiserver-etcd-client").annotations.insert(FORMER_END.into(), end.to_string());
    assert!(!does(&observed, 69, "delete Pod") && does(&observed, 70, "delete Pod"));
    for pod in &mut observed.pods {
        pod.created = Some(observed.now + days(1));
    }
    assert!(!does(&observed, 99, "delete Pod"));
}

#[test]
fn t8_a_pod_with_its_database_on_an_empty_dir_is_never_deleted() {
    let observed = taken_over(of_go(SQLITE, 360));
    assert!(!does(&observed, 30, "delete Pod"));
    assert!(
        plan(&observed).events.iter().any(|it| it.warning && it.message.contains("expire on 2026-06-06"))
    );
}

#[test]
fn h153_a_pod_of_go_with_its_database_is_not_evicted_and_outlasts_the_conversion() {
    let mut observed = taken_over(of_go(SQLITE, 1));
    assert_eq!(applied(&observed, ("PodDisruptionBudget", "kmc-one"))["spec"]["maxUnavailable"], 0);
    observed.metadata.annotations.insert("k0smotron.io/restart-at".into(), "1".into());
    let converted = world::reconciled(observed);
    assert!(!does(&converted, 0, "delete Pod"));
    assert!(plan(&converted).message.contains("k0smotron persist"), "{}", plan(&converted).message);
}

#[test]
fn t8_what_go_has_issued_stays_until_it_is_old_or_useless() {
    let mut observed = taken_over(of_go(ETCD, 1));
    for name in ["one-etcd-peer", "one-kubeconfig"] {
        secret(&mut observed, name).annotations.remove(ISSUED_FOR);
        secret(&mut observed, name).labels.remove(CLUSTER_UID);
    }
    secret(&mut observed, "one-kubeconfig").fact.server = Some("https://10.0.0.0:30443".into());
    assert!(!does(&observed, 243, "EtcdPeer") && does(&observed, 244, "EtcdPeer"));
    assert!(!does(&observed, 182, "WriteKubeconfig") && does(&observed, 183, "WriteKubeconfig"));

    let mut with_new_cas = observed.clone();
    with_new_cas.metadata.go.as_mut().unwrap().authorities = Some("former".into());
    assert!(does(&with_new_cas, 0, "EtcdPeer") && does(&with_new_cas, 0, "WriteKubeconfig"));
    observed.pods[0].fact.ip = Some("10.0.0.9".into());
    assert!(does(&observed, 0, "WriteKubeconfig"));
}

#[test]
fn t9_a_shell_expands_the_flags_after_the_conversion() {
    let mut observed = taken_over(of_go(ETCD, 1));
    observed.spec.control_plane_flags =
        ["--a", "\"$WHO x\" --b=$(echo c)", "'--d=e f'", "--g='$WHO'"].map(Into::into).into();
    observed.spec = followed::without_go_additions(&observed).unwrap().0;
    let set = applied(&observed, ("StatefulSet", "kmc-one"));
    let args: Vec<String> =
        serde_json::from_value(set["spec"]["template"]["spec"]["containers"][0]["args"].clone()).unwrap();
    let line = args[2].lines().find(|line| line.starts_with("set -- ")).unwrap().replace("$$", "$");
    let mut shell = std::process::Command::new("sh");
    shell.args(["-ec", &format!("{line}; printf '%s|' \"$@\"")]).args(&args[3..]).env("WHO", "me");
    assert_eq!(
        String::from_utf8(shell.output().unwrap().stdout).unwrap(),
        "controller|--a|me x|--b=c|--d=e f|--g=$WHO|--config=/etc/k0s/k0s.yaml|--enable-dynamic-config|"
    );
}
