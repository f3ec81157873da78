//! What a cluster gets that sets no safeguard (H-152 to H-158).

use api::reasons::cluster::{control_plane_up_to_date as up_to_date, reconciled, resilient};
use api::records::DATA_VOLUME;
use hosted_storage::{Credentials, Source};
use serde_json::{Value, json};
use snapshot_client::before::Occasion;

use super::world::{self, after, applied, effects, exposed, named, running, with_keys, with_spec};
use crate::nodes::local_volumes;
use crate::observed::Observed;
use crate::observed::facts::{NodeFact, Object, PvcFact};
use crate::observed::placement::{Host, LocalData};
use crate::observed::served::START_EMPTY;
use crate::reconcile::plan;
use crate::snapshot_gate;
use crate::storage::data_volume::fill_in;
use crate::storage::database_in_pod;
use crate::storage::self_growth::GROWN_SIZE;

const SQLITE: &str = "storage: {type: kine}";
const ON_EMPTY_DIR: &str = "storage: {type: kine}\npersistence: {type: emptyDir}";
const SET: (&str, &str) = ("StatefulSet", "kmc-one");

/// The observation with the spec that a user has written.
fn following(mut observed: Observed, spec: &str) -> Observed {
    observed.spec = with_spec(spec).spec;
    fill_in(&mut observed);
    observed
}

fn new(spec: &str) -> Observed {
    exposed(with_keys(with_spec(spec)))
}

fn size(set: &Value) -> &Value {
    &set["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]
}

/// Reason and message.
fn condition(observed: &Observed, type_: &str) -> (String, String) {
    let found = plan(observed).conditions.into_iter().find(|it| it.type_ == type_);
    found.map_or_default(|it| (it.reason, it.message))
}

fn refuses_evictions(observed: &Observed, name: &str) -> bool {
    applied(observed, ("PodDisruptionBudget", name))["spec"]["maxUnavailable"] == 0
}

#[test]
fn h152_new_sqlite_gets_a_pvc_unless_it_is_disposable_or_says_otherwise() {
    let named_claim = "storage: {type: kine}\npersistence: {persistentVolumeClaim: {spec: {resources: {requests: {storage: 2Gi}}}}}";
    let on_a_mount =
        "storage: {type: kine}\nmounts: [{path: /var/lib/k0s/db, persistentVolumeClaim: {claimName: a}}]";
    for (spec, is_disposable, expected) in [
        (SQLITE, false, json!("1Gi")),
        (named_claim, false, json!("2Gi")),
        (named_claim, true, json!("2Gi")),
        (SQLITE, true, Value::Null),
        (ON_EMPTY_DIR, false, Value::Null),
        (on_a_mount, false, Value::Null),
        ("replicas: 1", false, Value::Null),
    ] {
        let observed = following(Observed { is_disposable, ..new(spec) }, spec);
        assert_eq!(size(&applied(&observed, SET)), &expected, "{spec} {is_disposable}");
        let recorded = world::reconciled(observed).metadata.annotations.remove(DATA_VOLUME);
        assert_eq!(recorded.is_some_and(|it| it == "pvc"), !expected.is_null(), "{spec}");
    }
}

#[test]
fn h152_a_stored_cluster_keeps_its_volume_whatever_its_manifest_leaves_out() {
    let stored = world::serving(ON_EMPTY_DIR);
    let before = applied(&stored, SET);
    assert_eq!(applied(&following(stored.clone(), SQLITE), SET), before);
    // Without its StatefulSet it does not look new either.
    let observed = following(Observed { control_plane: None, pods: Vec::new(), ..stored }, SQLITE);
    assert_eq!(condition(&observed, reconciled::TYPE).0, reconciled::DATA_MISSING.name);
}

#[test]
fn h152_a_pvc_that_has_never_had_a_volume_is_not_called_the_database() {
    let mut observed = following(world::reconciled(following(new(SQLITE), SQLITE)), SQLITE);
    observed.claims.push(named(
        &observed,
        "kmc-one-kmc-one-0",
        PvcFact { phase: "Pending".into(), ..PvcFact::default() },
    ));
    observed.choice.claim = None;
    let (_, message) = condition(&following(observed, ON_EMPTY_DIR), reconciled::TYPE);
    assert!(message.contains("create a new cluster"), "{message}");
}

#[test]
fn h153_a_change_waits_until_the_user_moves_or_discards_the_database() {
    let stored = world::serving(ON_EMPTY_DIR);
    assert!(refuses_evictions(&stored, "kmc-one"));
    let mut restart = stored.clone();
    restart.metadata.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    let upgrade = following(stored.clone(), &format!("{SQLITE}\nversion: v1.36.4+k0s.0"));
    for observed in [restart, upgrade] {
        assert_eq!(applied(&observed, SET)["spec"], applied(&stored, SET)["spec"]);
        let (reason, message) = condition(&observed, up_to_date::TYPE);
        assert!(reason == "PendingChange" && message.contains("k0smotron persist -n ns one"), "{message}");
        let disposable = Observed { is_disposable: true, ..observed.clone() };
        assert_ne!(applied(&disposable, SET)["spec"], applied(&stored, SET)["spec"]);
        assert!(!refuses_evictions(&disposable, "kmc-one"));
        let mut held = world::reconciled(observed);
        assert_eq!(held.metadata.annotations[DATA_VOLUME], "emptyDir");
        held.metadata.annotations.insert(START_EMPTY.into(), message.rsplit('=').next().unwrap().into());
        assert!(effects(&plan(&held)).contains(&"delete Pod kmc-one-0".to_owned()));
    }
}

#[test]
fn h153_a_pod_that_an_older_manager_has_outdated_stays() {
    let mut observed = world::serving(ON_EMPTY_DIR);
    observed.pods[0].fact.revision = "former".into();
    assert_eq!(plan(&observed).step, "PendingChange");
}

#[test]
fn h153_the_successor_of_a_lost_pod_is_stopped() {
    let mut observed = world::serving(ON_EMPTY_DIR);
    (observed.pods[0].uid, observed.pods[0].fact.ready_since) = ("another".into(), None);
    let stop = effects(&plan(&observed));
    assert!(stop[0].contains(r#""replicas": Number(0)"#), "{stop:?}");
    assert_eq!(condition(&observed, "Available").0, reconciled::DATA_MISSING.name);
    assert_ne!(plan(&Observed { is_disposable: true, ..observed.clone() }).step, "DataMissing");
    let advises_the_copy =
        |observed: &Observed| condition(observed, "Available").1.contains("k0smotron persist");
    assert!(
        !advises_the_copy(&observed) && advises_the_copy(&with_claim(observed, "kmc-one-kmc-one-0", "4Gi"))
    );
}

#[test]
fn h154_a_labelled_pvc_takes_the_place_of_the_empty_dir_with_the_next_stateful_set() {
    for spec in [SQLITE, ON_EMPTY_DIR] {
        let mut observed = world::serving(ON_EMPTY_DIR);
        let bound = PvcFact { phase: "Bound".into(), volume: "a".into(), ..PvcFact::default() };
        observed.claims.push(named(&observed, "kmc-one-kmc-one-0", bound));
        assert_eq!(size(&applied(&following(observed.clone(), spec), SET)), &Value::Null);
        let replaced = following(Observed { control_plane: None, pods: Vec::new(), ..observed }, spec);
        assert_eq!(size(&applied(&replaced, SET)), "1Gi");
        let settled = following(running(world::reconciled(replaced)), spec);
        assert_eq!(condition(&settled, reconciled::TYPE).0, "Reconciled");
    }
}

#[test]
fn h154_a_cluster_that_reuses_the_pvc_of_a_moved_database_mounts_it() {
    let mut observed = new(ON_EMPTY_DIR);
    let bound = PvcFact { phase: "Bound".into(), volume: "a".into(), ..PvcFact::default() };
    let mut claim = named(&observed, "kmc-one-kmc-one-0", bound);
    claim.labels.insert(api::records::CLUSTER_UID.into(), "former".into());
    observed.claims.push(claim);
    assert_eq!(
        condition(&following(observed.clone(), ON_EMPTY_DIR), reconciled::TYPE).0,
        "VolumesOfFormerCluster"
    );
    observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    assert_eq!(size(&applied(&following(observed, ON_EMPTY_DIR), SET)), "1Gi");
}

#[test]
fn h155_the_only_copy_on_a_cordoned_node_is_neither_evicted_nor_restarted() {
    let mut observed = world::serving(SQLITE);
    observed.claims.push(named(
        &observed,
        "kmc-one-kmc-one-0",
        PvcFact { phase: "Bound".into(), ..PvcFact::default() },
    ));
    assert!(!refuses_evictions(&observed, "kmc-one"));
    let local = LocalData { node: "a".into(), is_draining: true, has_alternative: true };
    observed.placement.local_data.insert("kmc-one-0".into(), local);
    observed.pods[0].fact.revision = "former".into();
    assert!(refuses_evictions(&observed, "kmc-one"));
    let (reason, message) = condition(&observed, resilient::TYPE);
    assert!(reason == "DrainBlocked" && message.contains("set spec.backup"), "{message}");
    assert!(!plan(&observed).disruptive);
    observed.pods[0].fact.problem = Some("1 node(s) were unschedulable".into());
    assert!(condition(&observed, resilient::TYPE).1.contains("uncordon the node, and do not delete it"));

    let mut observed = world::serving("replicas: 1");
    let local = LocalData { node: "a".into(), is_draining: true, has_alternative: true };
    observed.placement.local_data.insert("kmc-one-etcd-0".into(), local);
    assert_eq!(condition(&observed, resilient::TYPE).0, "");
    let mut learner = Object { name: "kmc-one-etcd-1".into(), ..observed.etcd_pods[0].clone() };
    (learner.fact.ready_since, learner.fact.problem) = (None, Some("untolerated taint".into()));
    observed.etcd_pods.push(learner);
    assert!(condition(&observed, resilient::TYPE).1.contains("make room for two more members"));

    let mut observed = world::serving(ON_EMPTY_DIR);
    observed.placement.hosts.insert("a".into(), Host { is_cordoned: true, ..Host::default() });
    for (nodes, first) in [(2, "; move it"), (1, "; uncordon the node, and move it")] {
        observed.placement.nodes = nodes;
        let (_, message) = condition(&observed, resilient::TYPE);
        assert!(message.contains(first) && message.contains("k0smotron persist"), "{message}");
    }
}

#[test]
fn h155_a_drain_may_evict_the_first_pod_while_that_is_no_member() {
    let spared = |observed: &Observed| {
        assert!(refuses_evictions(observed, "kmc-one-etcd"));
        applied(observed, ("PodDisruptionBudget", "kmc-one-etcd"))["spec"]["selector"]["matchExpressions"][0]
            ["values"]
            .clone()
    };
    let mut observed = world::serving("storage: {etcd: {replicas: 3}}");
    let local = LocalData { node: "a".into(), is_draining: false, has_alternative: true };
    observed.placement.local_data.insert("kmc-one-etcd-1".into(), local);
    assert_eq!(spared(&observed), Value::Null);
    let mut record = observed.etcd_record().unwrap();
    record.members.remove(0);
    let text = observed.config_maps.iter_mut().find_map(|map| map.fact.members.as_mut()).unwrap();
    *text = json!(record).to_string();
    assert_eq!(spared(&observed), json!(["kmc-one-etcd-0"]));
}

fn on_nodes(mut observed: Observed, count: usize) -> Observed {
    let node = |index| {
        let fact = NodeFact {
            ready: true,
            schedulable: true,
            ipv4: Some(format!("10.1.0.{index}")),
            ..NodeFact::default()
        };
        Object { name: format!("node-{index}"), fact, ..Object::default() }
    };
    observed.nodes = (0..count).map(node).collect();
    observed
}

#[test]
fn h156_only_a_new_cluster_at_one_of_several_nodes_asks_for_an_address() {
    const SPEC: &str = "service: {type: NodePort}";
    let reason = |observed: &Observed| condition(observed, resilient::TYPE).0;
    let observed = on_nodes(new(SPEC), 3);
    let (first, message) = condition(&observed, resilient::TYPE);
    assert!(first == "AddressNeeded" && message.contains("or to 10.1.0.0"), "{message}");
    assert_eq!(reason(&on_nodes(new(SPEC), 1)), "");
    assert_eq!(reason(&Observed { is_disposable: true, ..observed.clone() }), "NodeAddress");

    let next = plan(&observed);
    let mut stored = running(world::reconciled(after(observed, &next)));
    assert_eq!(reason(&stored), "NodeAddress");
    let last = json!({"type": "Resilient", "status": "False", "reason": first, "message": "", "lastTransitionTime": world::noon()});
    stored.status.conditions.push(serde_json::from_value(last).unwrap());
    assert_eq!(reason(&stored), "AddressNeeded");
    assert_eq!(reason(&following(stored, &format!("{SPEC}\nexternalAddress: 10.1.0.0"))), "");
}

#[test]
fn h157_volumes_that_could_never_grow_begin_larger() {
    let etcd = ("StatefulSet", "kmc-one-etcd");
    for (spec, set, expected) in [
        ("replicas: 1", etcd, "4Gi"),
        (SQLITE, SET, "4Gi"),
        ("storage: {etcd: {persistence: {size: 1Gi}}}", etcd, "1Gi"),
        ("storage: {etcd: {persistence: {maxSize: 1Gi}}}", etcd, "1Gi"),
    ] {
        let mut observed = following(new(spec), spec);
        observed.choice.cannot_expand = true;
        assert_eq!(size(&applied(&observed, set)), expected, "{spec}");
        let mut next = world::reconciled(observed);
        next.choice.cannot_expand = false;
        assert_eq!(size(&applied(&next, set)), expected, "{spec}");
    }
}

fn with_claim(mut observed: Observed, name: &str, size: &str) -> Observed {
    let (requested, capacity) = (size.to_owned(), size.to_owned());
    let bound =
        PvcFact { phase: "Bound".into(), volume: "a".into(), requested, capacity, ..PvcFact::default() };
    observed.claims.push(named(&observed, name, bound));
    observed
}

#[test]
fn h157_a_replaced_manifest_keeps_the_size_that_the_manager_has_chosen() {
    let mut observed = following(new(SQLITE), SQLITE);
    observed.choice.cannot_expand = true;
    let mut observed = with_claim(running(world::reconciled(observed)), "kmc-one-kmc-one-0", "4Gi");
    observed.metadata.annotations.clear();
    let replaced = following(observed, SQLITE);
    assert_eq!(condition(&replaced, reconciled::TYPE), ("Reconciled".to_owned(), String::new()));
    assert_eq!(world::reconciled(replaced).metadata.annotations[GROWN_SIZE], "4Gi");
}

#[test]
fn h157_new_volumes_are_as_large_as_those_on_which_a_cluster_starts() {
    for (spec, set, claim) in [
        ("replicas: 1", "kmc-one-etcd", "etcd-data-kmc-one-etcd-0"),
        (SQLITE, "kmc-one", "kmc-one-kmc-one-0"),
        (ON_EMPTY_DIR, "kmc-one", "kmc-one-kmc-one-0"),
    ] {
        let mut observed = with_claim(new(spec), claim, "4Gi");
        observed.claims[0].labels.insert(api::records::CLUSTER_UID.into(), "former".into());
        observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
        let observed = following(observed, spec);
        assert_eq!(size(&applied(&observed, ("StatefulSet", set))), "4Gi", "{spec}");
        assert_eq!(world::reconciled(observed).metadata.annotations[GROWN_SIZE], "4Gi", "{spec}");
    }
}

#[test]
fn h155_each_driver_of_local_volumes_is_known_by_its_key() {
    for (key, is_local) in [
        ("kubernetes.io/hostname", true),
        ("openebs.io/nodename", true),
        ("openebs.io/nodeid", true),
        ("topology.topolvm.io/node", true),
        ("topology.kubernetes.io/zone", false),
    ] {
        let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": ["a"]}]});
        let volume = json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}});
        assert_eq!(local_volumes::tie(&serde_json::from_value(volume).unwrap()).is_some(), is_local, "{key}");
    }
}

#[test]
fn h160_a_volume_that_no_job_can_share_holds_up_nothing_by_default() {
    for (mode, waits) in [("ReadWriteOnce", true), ("ReadWriteOncePod", false)] {
        let observed = world::serving(&format!(
            "{SQLITE}\npersistence: {{type: pvc, persistentVolumeClaim: {{spec: {{accessModes: [{mode}]}}}}}}\n\
             backup: {{encryptionSecretName: key, s3: {{bucket: backups, secretName: store}}}}"
        ));
        assert_eq!(snapshot_gate::gate(&observed).is_desired(Occasion::K0s(1, 37)), waits, "{mode}");
    }
}

#[test]
fn h158_a_data_source_without_kine_is_refused_only_at_the_creation() {
    const SPEC: &str = "storage: {kine: {dataSourceSecretName: database}}";
    let (reason, message) = condition(&new(SPEC), reconciled::TYPE);
    assert!(reason == "InvalidSpec" && message.contains("storage.type kine"), "{message}");
    assert_eq!(condition(&following(world::serving("replicas: 1"), SPEC), reconciled::TYPE).0, "Reconciled");
}

#[test]
fn h158_a_new_cluster_is_refused_if_its_data_source_keeps_the_database_on_no_volume() {
    const SPEC: &str = "storage: {type: kine, kine: {dataSourceSecretName: database}}";
    let is_refused = |mut observed: Observed, spec: &str, source: &str| {
        observed.source = Source::of(Some(&Credentials::DataSource(source.into())));
        let observed = following(observed, spec);
        database_in_pod::must_be_on_a_volume(&observed)
            && database_in_pod::outside_the_volumes(&observed, source).is_some()
    };
    for (more, source, expected) in [
        ("", "nats://kine:secret@nats.example.com:4222", true),
        ("", "sqlite:///tmp/state.db?_journal=WAL", true),
        ("", "nats://nats.example.com:4222?noEmbed", false),
        ("", "nats://?dataDir=/var/lib/k0s/nats", false),
        ("", "sqlite://file:db/other.db\n", false),
        ("", "sqlite:///var/lib/k0s/db/state.db", false),
        ("mounts: [{path: /data, persistentVolumeClaim: {claimName: a}}]", "sqlite:///data/state.db", false),
        ("persistence: {type: emptyDir}", "sqlite:///tmp/state.db", false),
    ] {
        let spec = format!("{SPEC}\n{more}");
        assert_eq!(is_refused(with_spec(&spec), &spec, source), expected, "{more} {source}");
    }
    assert!(!is_refused(world::serving(SQLITE), SPEC, "sqlite:///tmp/state.db"));
}
