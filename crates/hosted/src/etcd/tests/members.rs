//! Members of etcd that start late or never, or that are not needed any more.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use workload::Reach;

use crate::desired::{Desired, Running};
use crate::etcd::facts::{Member, MemberList};
use crate::etcd::membership::Membership;
use crate::observed::Observed;
use crate::observed::members_record::MembersRecord;
use crate::plan::ClusterPlan;
use crate::reconcile::plan;
use crate::tests::settled::{condition, settled, three_members};
use crate::tests::world::{after, effects, exposed, running, with_keys, with_spec};

const ETCD: &str = "version: v1.36.3+k0s.2\nstorage: {etcd: {replicas: 3, scaleDownDelaySeconds: 0}}";

fn minutes(now: Timestamp, number: i64) -> Timestamp {
    now.checked_add(SignedDuration::from_mins(number)).unwrap()
}

/// The answer of etcd, if it is asked: the ordinals of its members, and of those that never started.
fn asked(mut observed: Observed, members: &[u32], never_started: &[u32]) -> Observed {
    let desired =
        Desired::of(observed.metadata.clone(), &observed.spec, &Running::default(), &observed.operator)
            .unwrap();
    let asks = Membership::of(&observed, &desired).needs_member_list();
    let member = |n: &u32| Member {
        name: format!("kmc-one-etcd-{n}"),
        id: format!("a{n}"),
        started: !never_started.contains(n),
        leader: n == &members[0],
        learner: false,
    };
    let live = MemberList { cluster: "c".into(), members: members.iter().map(member).collect() };
    observed.members = asks.then_some(Reach::Yes(live));
    observed
}

/// The data of the ConfigMap with the record and with the files that tell members how to start.
fn members_file(plan: &ClusterPlan) -> Value {
    let apply = plan.all_effects().find_map(|effect| match effect {
        reconcile::Effect::Apply(object)
            if object.metadata.name.as_deref() == Some("kmc-one-etcd-members") =>
        {
            Some(object.data["data"].clone())
        }
        _ => None,
    });
    apply.unwrap_or_else(|| panic!("no record in {:?}", effects(plan)))
}

/// Three initial members, of which the last has no node for two minutes.
fn without_a_node_for_the_third() -> Observed {
    let new = exposed(with_keys(with_spec(ETCD)));
    let first = plan(&new);
    let second = after(new, &first);
    let next = plan(&second);
    let mut observed = running(after(second, &next));
    let third = &mut observed.etcd_pods[2];
    (third.fact.ready_since, third.fact.running_since, third.fact.ip) = (None, None, None);
    third.fact.problem = Some("0/2 nodes are available: 2 Insufficient memory.".into());
    observed.now = minutes(observed.now, 2);
    observed
}

/// H-30: once etcd is recorded as running, no member that has started can start as new again. So this must not wait for
/// a member without a node.
#[test]
fn etcd_is_recorded_as_running_although_an_initial_member_has_no_node_and_may_start_later() {
    let observed = without_a_node_for_the_third();
    let running = plan(&asked(observed.clone(), &[0, 1, 2], &[2]));
    let data = members_file(&running);
    let record: Value = serde_json::from_str(data["members.json"].as_str().unwrap()).unwrap();
    assert_eq!(record["phase"], "Running");
    assert!(data["kmc-one-etcd-2"].as_str().unwrap().starts_with("new\nkmc-one-etcd-0=https://"), "{data}");
    assert!(data.get("kmc-one-etcd-0").is_none() && data.get("kmc-one-etcd-1").is_none(), "{data}");

    // It gets a node and starts, so no member needs a file any more.
    let mut observed = after(observed, &running);
    observed.etcd_pods[2].fact = observed.etcd_pods[1].fact.clone();
    let data = members_file(&plan(&asked(observed, &[0, 1, 2], &[])));
    assert_eq!(data.as_object().unwrap().keys().collect::<Vec<_>>(), ["members.json"]);
}

#[test]
fn etcd_shrinks_although_an_initial_member_never_got_a_node() {
    let observed = without_a_node_for_the_third();
    let running = plan(&asked(observed.clone(), &[0, 1, 2], &[2]));
    let mut observed = after(observed, &running);
    observed.spec = with_spec(&ETCD.replace("replicas: 3", "replicas: 1")).spec;
    let shrinks = plan(&asked(observed, &[0, 1, 2], &[2]));
    assert_eq!(effects(&shrinks), [r#"Remove("a2")"#]);
}

/// The command works also if the member was replaced before.
#[test]
fn the_command_in_the_condition_replaces_the_member_that_is_not_ready() {
    let observed = without_a_node_for_the_third();
    let running = plan(&asked(observed.clone(), &[0, 1, 2], &[2]));
    let mut observed = after(observed, &running);
    // A user has already asked for this before, with the name of the pod.
    observed.metadata.annotations.insert("k0smotron.io/replace-etcd-member".into(), "kmc-one-etcd-2".into());
    let map = observed.config_maps.iter_mut().find(|map| map.name == "kmc-one-etcd-members").unwrap();
    let mut record: Value = serde_json::from_str(map.fact.members.as_deref().unwrap()).unwrap();
    record["replaced"] = json!("kmc-one-etcd-2");
    map.fact.members = Some(record.to_string());

    let next = plan(&asked(observed.clone(), &[0, 1, 2], &[2]));
    let message = &condition(&next, "EtcdHealthy").message;
    assert!(message.contains("2 Insufficient memory"), "{message}");
    let command = message.split("kubectl ").nth(1).unwrap();
    assert!(command.starts_with("annotate clusters.k0smotron.io -n ns one --overwrite "), "{command}");
    let (key, value) = command.split(' ').next_back().unwrap().split_once('=').unwrap();
    observed.metadata.annotations.insert(key.into(), value.into());
    let former_request_forgotten = plan(&asked(observed.clone(), &[0, 1, 2], &[2]));
    observed = after(observed, &former_request_forgotten);
    let replaced = plan(&asked(observed.clone(), &[0, 1, 2], &[2]));
    assert_eq!(effects(&replaced), [r#"Remove("a2")"#]);
    // Its volume may be the reason why there is no node for it, so the PVC is deleted, too.
    let forgotten = plan(&asked(observed.clone(), &[0, 1], &[]));
    let record: Value =
        serde_json::from_str(members_file(&forgotten)["members.json"].as_str().unwrap()).unwrap();
    assert_eq!(record["retired"], json!(["uid-of-etcd-data-kmc-one-etcd-2"]));
}

/// A second member joins the first one. `pod` changes its pod.
fn joining(pod: impl Fn(&mut Observed)) -> Observed {
    let new = exposed(with_keys(with_spec(&ETCD.replace("replicas: 3", "replicas: 1"))));
    let first = plan(&new);
    let second = after(new, &first);
    let next = plan(&second);
    let alone = running(after(second, &next));
    let next = plan(&asked(alone.clone(), &[0], &[]));
    let mut observed = after(alone, &next);
    observed.spec = with_spec(ETCD).spec;
    observed.etcd.as_mut().unwrap().fact.replicas = 2;
    observed = running(observed);
    observed.etcd_pods[1].fact.ready_since = None;
    pod(&mut observed);
    with_learner(observed)
}

fn with_learner(mut observed: Observed) -> Observed {
    let voter = Member {
        name: "kmc-one-etcd-0".into(),
        id: "a0".into(),
        started: true,
        leader: true,
        learner: false,
    };
    let learner =
        Member { name: "kmc-one-etcd-1".into(), id: "a1".into(), learner: true, ..Member::default() };
    observed.members = Some(Reach::Yes(MemberList { cluster: "c".into(), members: vec![voter, learner] }));
    observed
}

/// The two times cannot be compared, because those of Kubernetes have no fractions of seconds.
#[test]
fn the_pod_of_a_learner_is_not_deleted_if_it_was_created_after_the_record() {
    let record = |observed: Observed| {
        let written = plan(&observed);
        after(observed, &written)
    };
    // The StatefulSet gets its second pod after the record: in the same second.
    let mut observed = joining(|observed| drop(observed.etcd_pods.pop()));
    observed.now = observed.now.checked_add(SignedDuration::from_millis(700)).unwrap();
    let mut observed = running(record(observed));
    observed.etcd_pods[1].fact.ready_since = None;
    observed.etcd_pods[1].created = Timestamp::from_second(observed.now.as_second()).ok();
    let next = plan(&with_learner(observed));
    assert!(!next.disruptive, "{:?}", effects(&next));

    // A pod that ran before might see its file only a minute later.
    let mut observed = joining(|_| {});
    for pod in &mut observed.etcd_pods {
        pod.created = Timestamp::from_second(observed.now.as_second() - 60).ok();
    }
    let observed = record(observed);
    assert_eq!(effects(&plan(&with_learner(observed))), ["delete Pod kmc-one-etcd-1"]);
}

#[test]
fn a_learner_that_is_not_needed_any_more_is_removed_at_once() {
    let observed = joining(|observed| observed.etcd_pods[1].fact.running_since = None);
    let written = plan(&observed);
    let mut observed = after(observed, &written);
    let waiting = plan(&with_learner(observed.clone()));
    assert_eq!(waiting.message, "waiting for pod kmc-one-etcd-1 to start");
    observed.spec = with_spec(&ETCD.replace("replicas: 3", "replicas: 1")).spec;
    assert_eq!(effects(&plan(&with_learner(observed))), [r#"Remove("a1")"#]);
}

/// `etcdutl snapshot restore` gives the members new ids, so the recorded ones seem to have been removed.
#[test]
fn h_31_pvcs_into_which_a_backup_was_restored_are_not_deleted() {
    let mut restored = three_members();
    restored.cluster = "restored".into();
    restored.members.iter_mut().for_each(|member| member.id.push('f'));
    let mut observed = settled(ETCD);
    observed.etcd_pods[2].fact.ready_since = None;
    for _ in 0..3 {
        observed.members = Some(Reach::Yes(restored.clone()));
        let next = plan(&observed);
        assert!(!next.disruptive, "{:?}", effects(&next));
        assert!(members_file(&next)["members.json"].as_str().unwrap().contains(r#""id":"2f""#));
        observed = after(observed, &next);
    }
}

/// Somebody has started one member as a cluster of its own: from a backup, which gives it another id, or with
/// `--force-new-cluster`, which does not. The others may have newer data.
#[test]
fn h_31_pvcs_of_members_that_have_all_vanished_stay_until_a_user_deletes_them() {
    for cluster in ["restored", "c"] {
        let alone = MemberList { cluster: cluster.into(), members: three_members().members[..1].to_vec() };
        let mut observed = settled(ETCD);
        observed.etcd_pods[1].fact.ready_since = None;
        observed.members = Some(Reach::Yes(alone));
        for ordinal in [1, 2] {
            let waits = plan(&observed);
            assert_eq!(waits.step, "MembershipUnknown");
            let message = &condition(&waits, "EtcdHealthy").message;
            assert!(message.contains(&observed.claims[ordinal].name), "{message}");
            observed.claims[ordinal].deleting = true;
        }
        assert_eq!(plan(&observed).message, "recording the members of etcd");
    }
}

#[test]
fn h_31_pvcs_of_vanished_members_stay_also_if_the_record_does_not_know_them() {
    let mut observed = settled(ETCD);
    let alone = MemberList { cluster: "c".into(), members: three_members().members[..1].to_vec() };
    observed.members = Some(Reach::Yes(alone));
    let map = observed.config_maps.iter().position(|map| map.name == "kmc-one-etcd-members").unwrap();
    let mut record =
        MembersRecord::parse(observed.config_maps[map].fact.members.as_deref().unwrap()).unwrap();
    record.members.iter_mut().for_each(|member| member.claim.clear());
    observed.config_maps[map].fact.members = Some(record.text());
    assert_eq!(plan(&observed).step, "MembershipUnknown");
}

/// H-36.
#[test]
fn a_pvc_that_only_has_the_name_of_the_next_member_is_neither_adopted_nor_deleted_nor_used() {
    for label in [Some("another-cluster"), None] {
        let mut observed = settled(ETCD);
        let mut stranger = observed.claims[0].clone();
        (stranger.name, stranger.uid) = ("etcd-data-kmc-one-etcd-3".into(), "stranger".into());
        stranger.labels =
            label.into_iter().map(|uid| ("k0smotron.io/cluster-uid".into(), uid.into())).collect();
        observed.claims.push(stranger);
        observed.spec = with_spec(&ETCD.replace("replicas: 3", "replicas: 5")).spec;
        observed.members = Some(Reach::Yes(three_members()));
        let next = plan(&observed);
        assert!(effects(&next).iter().all(|it| !it.contains("etcd-3")), "{:?}", effects(&next));
        let message = &condition(&next, "EtcdHealthy").message;
        assert!(message.contains("PVC etcd-data-kmc-one-etcd-3"), "{message}");
    }
}

#[test]
fn h98_beside_a_deleted_pvc_a_member_that_is_not_ready_is_replaced_only_once_its_own_pvc_is_deleted() {
    let mut observed = settled(ETCD);
    observed.members = Some(Reach::Yes(three_members()));
    observed.metadata.annotations.insert("k0smotron.io/replace-etcd-member".into(), "1".into());
    observed.etcd_pods[1].fact.ready_since = None;
    assert_eq!(effects(&plan(&observed)), [r#"Remove("1")"#]);

    observed.claims[0].deleting = true;
    let waits = plan(&observed);
    let message = &condition(&waits, "EtcdHealthy").message;
    assert!(!waits.disruptive && message.ends_with("kmc-one-etcd-1 is corrupt, delete its PVC"), "{message}");

    observed.claims[1].deleting = true;
    assert_eq!(effects(&plan(&observed)), [r#"Remove("1")"#]);
}
