//! A cluster whose data is gone (H-73).

use crate::desired::validation;
use crate::observed::Observed;
use crate::observed::facts::PvcFact;
use crate::observed::labels::CLUSTER_UID;
use crate::reconcile::plan;
use crate::resources::{nats, script};
use crate::tests::settled::{ETCD, SQLITE, condition, settled, store_template};
use crate::tests::world::{applied, effects, named, reconciled, running, with_spec};

const ON_NODE: &str =
    "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: hostPath, hostPath: /a}";

fn is_missing(observed: &Observed) -> bool {
    condition(&plan(observed), "Available").reason == "DataMissing"
}

fn without_data(observed: Observed) -> Observed {
    Observed {
        metadata: observed.metadata,
        secrets: observed.secrets,
        services: observed.services,
        ..with_spec(ETCD)
    }
}

/// Sets the annotation that the message names.
fn confirmed(mut observed: Observed) -> Observed {
    let message = condition(&plan(&observed), "Available").message.clone();
    let (_, token) = message.split_once("k0smotron.io/start-empty=").unwrap();
    observed.metadata.annotations.insert("k0smotron.io/start-empty".into(), token.into());
    observed
}

#[test]
fn each_trace_of_a_former_service_keeps_an_empty_etcd_from_starting() {
    let (mut by_secrets, mut by_annotation) = (without_data(settled(ETCD)), with_spec(ETCD));
    by_annotation.metadata.annotations = std::mem::take(&mut by_secrets.metadata.annotations);
    for observed in [&by_secrets, &by_annotation] {
        assert!(
            is_missing(observed) && effects(&plan(observed)).is_empty(),
            "{:?}",
            effects(&plan(observed))
        );
    }
    by_annotation.metadata.name = "copy".into();
    assert!(!is_missing(&by_annotation));
}

#[test]
fn a_fresh_start_is_granted_for_one_loss() {
    let asked = confirmed(without_data(settled(ETCD)));
    let mut observed = running(reconciled(reconciled(asked.clone())));
    assert_eq!((observed.pods.len(), observed.etcd_pods.len()), (3, 3));
    observed.pods[0].uid = "new".into();
    let mut again = without_data(reconciled(observed));
    // As a tool would that keeps the Cluster like its copy in Git.
    again
        .metadata
        .annotations
        .extend(asked.metadata.annotations.into_iter().filter(|it| it.0.ends_with("empty")));
    assert!(is_missing(&again) && effects(&plan(&again)).is_empty());
}

#[test]
fn pods_stop_on_pvcs_that_their_statefulset_has_created_again() {
    let mut observed = settled(ETCD);
    observed.claims.iter_mut().for_each(|claim| claim.labels.clear());
    assert!(!is_missing(&observed), "members that are Ready have data");
    observed.etcd_pods.clear();
    let all = effects(&plan(&observed));
    assert!(
        is_missing(&observed) && all.len() == 2 && all.iter().all(|it| it.contains("Number(0)")),
        "{all:?}"
    );
    observed.control_plane.as_mut().unwrap().fact.replicas = 0;
    assert_eq!(condition(&plan(&observed), "EtcdHealthy").message, "the members wait for their missing data");
    observed.claims[0].labels.insert(CLUSTER_UID.into(), observed.metadata.uid.clone());
    assert!(!is_missing(&observed));
}

#[test]
fn k0s_does_not_start_on_an_empty_volume() {
    let mut observed = settled(ON_NODE);
    let is_marked = |observed: &Observed| {
        applied(observed, ("ConfigMap", "kmc-one-telemetry-config"))["data"]["has-data"].is_string()
    };
    assert!(is_marked(&observed));
    let template = observed.control_plane.as_ref().unwrap().fact.template();
    let guard = template["spec"]["containers"][0]["args"][2].as_str().unwrap().lines().next().unwrap();
    let marker = "manifests/k0s-telemetry/has-data";
    for (files, code) in [
        ("other".to_owned(), 0),
        (marker.to_owned(), 66),
        (format!("{marker} db pki"), 66),
        (format!("{marker} db/state.db"), 0),
    ] {
        let script = format!(
            "d=$(mktemp -d); trap 'rm -r $d' EXIT; cd $d; mkdir -p {files}; {}",
            guard.replace("/var/lib/k0s", ".")
        );
        let output = std::process::Command::new("sh").args(["-ec", &script]).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{files}");
    }
    (observed.pods[0].fact.ready_since, observed.pods[0].fact.problem) =
        (None, Some("Error (exit code 66)".into()));
    assert!(is_missing(&observed) && is_marked(&observed));
    let observed = reconciled(confirmed(observed));
    assert!(!is_missing(&observed) && !is_marked(&observed));
}

#[test]
fn sqlite_on_an_empty_dir_restarts_empty_and_says_so_once() {
    let says =
        |observed: &Observed| plan(observed).events.iter().any(|event| event.reason == "RestartedEmpty");
    let mut observed = settled(SQLITE);
    assert!(!says(&observed));
    observed.pods[0].uid = "new".into();
    assert!(says(&observed) && !is_missing(&observed) && !says(&reconciled(observed)));
}

#[test]
fn a_single_replica_of_nats_does_not_start_on_an_empty_volume() {
    let observed = with_spec("storage: {type: nats}");
    let guard = script::guard(&validation::desired(&observed).unwrap()).unwrap();
    let guard =
        guard.replace("/var/lib/k0s/manifests/k0s-telemetry/has-data", ".").replace("/nats-data", ".");
    for (files, code) in [("lost+found", 66), ("k0smotron-owner", 66), ("lost+found jetstream", 0)] {
        let script = format!("d=$(mktemp -d); trap 'rm -r $d' EXIT; cd $d; mkdir {files}; {guard}");
        assert_eq!(
            std::process::Command::new("sh").args(["-ec", &script]).output().unwrap().status.code(),
            Some(code)
        );
    }
}

fn on_nats(replicas: usize) -> Observed {
    let mut observed =
        settled(&format!("version: v1.36.3+k0s.2\nstorage: {{type: nats}}\nreplicas: {replicas}"));
    let bound = PvcFact { phase: "Bound".into(), ..PvcFact::default() };
    let claim = |n| named(&observed, &format!("{}-kmc-one-{n}", nats::CLAIM), bound.clone());
    observed.claims = (0..replicas).map(claim).collect();
    reconciled(observed)
}

#[test]
fn nats_does_not_start_with_an_empty_majority() {
    let mut observed = on_nats(3);
    observed.pods.clear();
    for (left, missing) in [(3, false), (2, false), (1, true)] {
        observed.claims.truncate(left);
        assert_eq!(is_missing(&observed), missing, "with {left} PVCs");
    }
}

#[test]
fn a_serving_pod_stays_when_its_pvc_loses_the_label_also_after_a_restart() {
    let mut observed = on_nats(1);
    observed.pods[0].uid = "second".into();
    observed = reconciled(observed);
    observed.claims[0].labels.remove(CLUSTER_UID);
    assert!(!is_missing(&observed));
    observed.pods[0].uid = "third".into();
    assert!(is_missing(&observed));
}

#[test]
fn a_stored_template_gets_the_guard_when_its_pods_start_anyway() {
    for (replicas, guarded) in [(1, false), (0, true)] {
        let mut observed = settled(ON_NODE);
        let set = observed.control_plane.as_mut().unwrap();
        store_template(set, set.fact.template.replace(script::HAS_DATA, "other"));
        set.fact.replicas = replicas;
        let next = applied(&observed, ("StatefulSet", "kmc-one")).to_string();
        assert_eq!(next.contains(script::HAS_DATA), guarded, "with {replicas} replicas");
    }
}

#[test]
fn h164_a_fresh_start_keeps_the_snapshots_of_the_lost_data() {
    let request = snapshot_client::request("a", "daily", "one", api::snapshot::SCHEDULED);
    let mut observed = without_data(settled(ETCD));
    observed.restore.before.snapshots.push(request.try_parse().unwrap());
    let keeps = |effect: &String| effect.contains("k0smotron.io/keep\"");
    assert!(!effects(&plan(&observed)).iter().any(keeps));
    // The first effect, so that no failure lets the cluster start without it.
    assert!(keeps(&effects(&plan(&confirmed(observed)))[0]));
}
