//! What a cluster gets that sets no safeguard (H-152 to H-158).

use api::reasons::cluster::{control_plane_up_to_date as up_to_date, reconciled, resilient};
use api::records::DATA_VOLUME;
use serde_json::{Value, json};
use snapshot_access::before::Occasion;

use super::world::{self, after, applied, effects, exposed, named, running, with_keys, with_spec};
use crate::cluster::model::facts::{ClaimFact, NodeFact, Seen};
use crate::cluster::model::placement::{Host, LocalData};
use crate::cluster::model::storage::{Credentials, Source};
use crate::cluster::observe::Observed;
use crate::cluster::plan::plan;
use crate::cluster::rules::nodes::local_volumes;
use crate::cluster::rules::recovery::before;
use crate::cluster::rules::storage::data_volume::fill_in;
use crate::cluster::rules::storage::database_in_pod;
use crate::cluster::rules::storage::loss::START_EMPTY;
use crate::cluster::rules::storage::self_growth::GROWN_SIZE;

const SQLITE: &str = "storage: {type: kine}";
const ON_EMPTY_DIR: &str = "storage: {type: kine}\npersistence: {type: emptyDir}";
const SET: (&str, &str) = ("StatefulSet", "kmc-one");

/// The observation with the spec that a user has written.
fn following(mut seen: Observed, spec: &str) -> Observed {
    seen.spec = with_spec(spec).spec;
    fill_in(&mut seen);
    seen
}

fn new(spec: &str) -> Observed {
    exposed(with_keys(with_spec(spec)))
}

fn size(set: &Value) -> &Value {
    &set["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]
}

/// Reason and message.
fn condition(seen: &Observed, type_: &str) -> (String, String) {
    let found = plan(seen).conditions.into_iter().find(|it| it.type_ == type_);
    found.map_or_default(|it| (it.reason, it.message))
}

fn refuses_evictions(seen: &Observed, name: &str) -> bool {
    applied(seen, ("PodDisruptionBudget", name))["spec"]["maxUnavailable"] == 0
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
        let seen = following(Observed { is_disposable, ..new(spec) }, spec);
        assert_eq!(size(&applied(&seen, SET)), &expected, "{spec} {is_disposable}");
        let recorded = world::reconciled(seen).origin.annotations.remove(DATA_VOLUME);
        assert_eq!(recorded.is_some_and(|it| it == "pvc"), !expected.is_null(), "{spec}");
    }
}

#[test]
fn h152_a_stored_cluster_keeps_its_volume_whatever_its_manifest_leaves_out() {
    let stored = world::serving(ON_EMPTY_DIR);
    let before = applied(&stored, SET);
    assert_eq!(applied(&following(stored.clone(), SQLITE), SET), before);
    // Without its StatefulSet it does not look new either.
    let seen = following(Observed { control_plane: None, pods: Vec::new(), ..stored }, SQLITE);
    assert_eq!(condition(&seen, reconciled::TYPE).0, reconciled::DATA_MISSING.name);
}

#[test]
fn h152_a_pvc_that_has_never_had_a_volume_is_not_called_the_database() {
    let mut seen = following(world::reconciled(following(new(SQLITE), SQLITE)), SQLITE);
    seen.claims.push(named(
        &seen,
        "kmc-one-kmc-one-0",
        ClaimFact { phase: "Pending".into(), ..ClaimFact::default() },
    ));
    seen.choice.claim = None;
    let (_, message) = condition(&following(seen, ON_EMPTY_DIR), reconciled::TYPE);
    assert!(message.contains("create a new cluster"), "{message}");
}

#[test]
fn h153_a_change_waits_until_the_user_moves_or_discards_the_database() {
    let stored = world::serving(ON_EMPTY_DIR);
    assert!(refuses_evictions(&stored, "kmc-one"));
    let mut restart = stored.clone();
    restart.origin.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    let upgrade = following(stored.clone(), &format!("{SQLITE}\nversion: v1.36.4+k0s.0"));
    for seen in [restart, upgrade] {
        assert_eq!(applied(&seen, SET)["spec"], applied(&stored, SET)["spec"]);
        let (reason, message) = condition(&seen, up_to_date::TYPE);
        assert!(reason == "PendingChange" && message.contains("k0smotron persist -n ns one"), "{message}");
        let disposable = Observed { is_disposable: true, ..seen.clone() };
        assert_ne!(applied(&disposable, SET)["spec"], applied(&stored, SET)["spec"]);
        assert!(!refuses_evictions(&disposable, "kmc-one"));
        let mut held = world::reconciled(seen);
        assert_eq!(held.origin.annotations[DATA_VOLUME], "emptyDir");
        held.origin.annotations.insert(START_EMPTY.into(), message.rsplit('=').next().unwrap().into());
        assert!(effects(&plan(&held)).contains(&"delete Pod kmc-one-0".to_owned()));
    }
}

#[test]
fn h153_a_pod_that_an_older_manager_has_outdated_stays() {
    let mut seen = world::serving(ON_EMPTY_DIR);
    seen.pods[0].fact.revision = "former".into();
    assert_eq!(plan(&seen).step, "PendingChange");
}

#[test]
fn h153_the_successor_of_a_lost_pod_is_stopped() {
    let mut seen = world::serving(ON_EMPTY_DIR);
    (seen.pods[0].uid, seen.pods[0].fact.ready_since) = ("another".into(), None);
    let stop = effects(&plan(&seen));
    assert!(stop[0].contains(r#""replicas": Number(0)"#), "{stop:?}");
    assert_eq!(condition(&seen, "Available").0, reconciled::DATA_MISSING.name);
    assert_ne!(plan(&Observed { is_disposable: true, ..seen.clone() }).step, "DataMissing");
    let advises_the_copy = |seen: &Observed| condition(seen, "Available").1.contains("k0smotron persist");
    assert!(!advises_the_copy(&seen) && advises_the_copy(&with_claim(seen, "kmc-one-kmc-one-0", "4Gi")));
}

#[test]
fn h154_a_labelled_pvc_takes_the_place_of_the_empty_dir_with_the_next_stateful_set() {
    for spec in [SQLITE, ON_EMPTY_DIR] {
        let mut seen = world::serving(ON_EMPTY_DIR);
        let bound = ClaimFact { phase: "Bound".into(), volume: "a".into(), ..ClaimFact::default() };
        seen.claims.push(named(&seen, "kmc-one-kmc-one-0", bound));
        assert_eq!(size(&applied(&following(seen.clone(), spec), SET)), &Value::Null);
        let replaced = following(Observed { control_plane: None, pods: Vec::new(), ..seen }, spec);
        assert_eq!(size(&applied(&replaced, SET)), "1Gi");
        let settled = following(running(world::reconciled(replaced)), spec);
        assert_eq!(condition(&settled, reconciled::TYPE).0, "Reconciled");
    }
}

#[test]
fn h154_a_cluster_that_reuses_the_pvc_of_a_moved_database_mounts_it() {
    let mut seen = new(ON_EMPTY_DIR);
    let bound = ClaimFact { phase: "Bound".into(), volume: "a".into(), ..ClaimFact::default() };
    let mut claim = named(&seen, "kmc-one-kmc-one-0", bound);
    claim.labels.insert(api::records::CLUSTER_UID.into(), "former".into());
    seen.claims.push(claim);
    assert_eq!(
        condition(&following(seen.clone(), ON_EMPTY_DIR), reconciled::TYPE).0,
        "VolumesOfFormerCluster"
    );
    seen.origin.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    assert_eq!(size(&applied(&following(seen, ON_EMPTY_DIR), SET)), "1Gi");
}

#[test]
fn h155_the_only_copy_on_a_cordoned_node_is_neither_evicted_nor_restarted() {
    let mut seen = world::serving(SQLITE);
    seen.claims.push(named(
        &seen,
        "kmc-one-kmc-one-0",
        ClaimFact { phase: "Bound".into(), ..ClaimFact::default() },
    ));
    assert!(!refuses_evictions(&seen, "kmc-one"));
    let local = LocalData { node: "a".into(), is_draining: true, has_alternative: true };
    seen.placement.local_data.insert("kmc-one-0".into(), local);
    seen.pods[0].fact.revision = "former".into();
    assert!(refuses_evictions(&seen, "kmc-one"));
    let (reason, message) = condition(&seen, resilient::TYPE);
    assert!(reason == "DrainBlocked" && message.contains("set spec.backup"), "{message}");
    assert!(!plan(&seen).disruptive);
    seen.pods[0].fact.problem = Some("1 node(s) were unschedulable".into());
    assert!(condition(&seen, resilient::TYPE).1.contains("uncordon the node, and do not delete it"));

    let mut seen = world::serving("replicas: 1");
    let local = LocalData { node: "a".into(), is_draining: true, has_alternative: true };
    seen.placement.local_data.insert("kmc-one-etcd-0".into(), local);
    assert_eq!(condition(&seen, resilient::TYPE).0, "");
    let mut learner = Seen { name: "kmc-one-etcd-1".into(), ..seen.etcd_pods[0].clone() };
    (learner.fact.ready_since, learner.fact.problem) = (None, Some("untolerated taint".into()));
    seen.etcd_pods.push(learner);
    assert!(condition(&seen, resilient::TYPE).1.contains("make room for two more members"));

    let mut seen = world::serving(ON_EMPTY_DIR);
    seen.placement.hosts.insert("a".into(), Host { is_cordoned: true, ..Host::default() });
    for (nodes, first) in [(2, "; move it"), (1, "; uncordon the node, and move it")] {
        seen.placement.nodes = nodes;
        let (_, message) = condition(&seen, resilient::TYPE);
        assert!(message.contains(first) && message.contains("k0smotron persist"), "{message}");
    }
}

#[test]
fn h155_a_drain_may_evict_the_first_pod_while_that_is_no_member() {
    let spared = |seen: &Observed| {
        assert!(refuses_evictions(seen, "kmc-one-etcd"));
        applied(seen, ("PodDisruptionBudget", "kmc-one-etcd"))["spec"]["selector"]["matchExpressions"][0]["values"].clone()
    };
    let mut seen = world::serving("storage: {etcd: {replicas: 3}}");
    let local = LocalData { node: "a".into(), is_draining: false, has_alternative: true };
    seen.placement.local_data.insert("kmc-one-etcd-1".into(), local);
    assert_eq!(spared(&seen), Value::Null);
    let mut record = seen.etcd_record().unwrap();
    record.members.remove(0);
    let text = seen.config_maps.iter_mut().find_map(|map| map.fact.members.as_mut()).unwrap();
    *text = json!(record).to_string();
    assert_eq!(spared(&seen), json!(["kmc-one-etcd-0"]));
}

fn on_nodes(mut seen: Observed, count: usize) -> Observed {
    let node = |index| {
        let fact = NodeFact {
            ready: true,
            schedulable: true,
            ipv4: Some(format!("10.1.0.{index}")),
            ..NodeFact::default()
        };
        Seen { name: format!("node-{index}"), fact, ..Seen::default() }
    };
    seen.nodes = (0..count).map(node).collect();
    seen
}

#[test]
fn h156_only_a_new_cluster_at_one_of_several_nodes_asks_for_an_address() {
    const SPEC: &str = "service: {type: NodePort}";
    let reason = |seen: &Observed| condition(seen, resilient::TYPE).0;
    let seen = on_nodes(new(SPEC), 3);
    let (first, message) = condition(&seen, resilient::TYPE);
    assert!(first == "AddressNeeded" && message.contains("or to 10.1.0.0"), "{message}");
    assert_eq!(reason(&on_nodes(new(SPEC), 1)), "");
    assert_eq!(reason(&Observed { is_disposable: true, ..seen.clone() }), "NodeAddress");

    let next = plan(&seen);
    let mut stored = running(world::reconciled(after(seen, &next)));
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
        let mut seen = following(new(spec), spec);
        seen.choice.cannot_expand = true;
        assert_eq!(size(&applied(&seen, set)), expected, "{spec}");
        let mut next = world::reconciled(seen);
        next.choice.cannot_expand = false;
        assert_eq!(size(&applied(&next, set)), expected, "{spec}");
    }
}

fn with_claim(mut seen: Observed, name: &str, size: &str) -> Observed {
    let (requested, capacity) = (size.to_owned(), size.to_owned());
    let bound =
        ClaimFact { phase: "Bound".into(), volume: "a".into(), requested, capacity, ..ClaimFact::default() };
    seen.claims.push(named(&seen, name, bound));
    seen
}

#[test]
fn h157_a_replaced_manifest_keeps_the_size_that_the_manager_has_chosen() {
    let mut seen = following(new(SQLITE), SQLITE);
    seen.choice.cannot_expand = true;
    let mut seen = with_claim(running(world::reconciled(seen)), "kmc-one-kmc-one-0", "4Gi");
    seen.origin.annotations.clear();
    let replaced = following(seen, SQLITE);
    assert_eq!(condition(&replaced, reconciled::TYPE), ("Reconciled".to_owned(), String::new()));
    assert_eq!(world::reconciled(replaced).origin.annotations[GROWN_SIZE], "4Gi");
}

#[test]
fn h157_new_volumes_are_as_large_as_those_on_which_a_cluster_starts() {
    for (spec, set, claim) in [
        ("replicas: 1", "kmc-one-etcd", "etcd-data-kmc-one-etcd-0"),
        (SQLITE, "kmc-one", "kmc-one-kmc-one-0"),
        (ON_EMPTY_DIR, "kmc-one", "kmc-one-kmc-one-0"),
    ] {
        let mut seen = with_claim(new(spec), claim, "4Gi");
        seen.claims[0].labels.insert(api::records::CLUSTER_UID.into(), "former".into());
        seen.origin.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
        let seen = following(seen, spec);
        assert_eq!(size(&applied(&seen, ("StatefulSet", set))), "4Gi", "{spec}");
        assert_eq!(world::reconciled(seen).origin.annotations[GROWN_SIZE], "4Gi", "{spec}");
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
        let seen = world::serving(&format!(
            "{SQLITE}\npersistence: {{type: pvc, persistentVolumeClaim: {{spec: {{accessModes: [{mode}]}}}}}}\n\
             backup: {{encryptionSecretName: key, s3: {{bucket: backups, secretName: store}}}}"
        ));
        assert_eq!(before::gate(&seen).is_wanted(Occasion::K0s(1, 37)), waits, "{mode}");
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
    let is_refused = |mut seen: Observed, spec: &str, source: &str| {
        seen.source = Source::of(Some(&Credentials::DataSource(source.into())));
        let seen = following(seen, spec);
        database_in_pod::must_be_on_a_volume(&seen)
            && database_in_pod::outside_the_volumes(&seen, source).is_some()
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
