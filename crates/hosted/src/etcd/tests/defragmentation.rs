//! When etcd is defragmented, and which member (H-68).

use std::collections::BTreeSet;

use api::DatabaseSize;
use workload::Reach;

use crate::etcd::defragment::start;
use crate::observed::Observed;
use crate::observed::space::Database;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, settled, three_members};
use crate::tests::world::{effects, with_spec};

const JOB: &str = "storage: {etcd: {defragJob: {enabled: true}}}";

/// Three members with 300 MiB each, nearly all of it free. The first one leads.
fn due() -> Observed {
    let mut observed = settled(&format!("{ETCD}\n{JOB}"));
    let size = DatabaseSize { total: 300 << 20, in_use: 5 << 20, quota: 0 };
    let database = |n| Database { pod: format!("kmc-one-etcd-{n}"), size, leader: n == 0, full: false };
    observed.databases = Some(Reach::Yes((0..3).map(database).collect()));
    observed
}

fn databases(observed: &mut Observed) -> &mut Vec<Database> {
    let Some(Reach::Yes(all)) = &mut observed.databases else { unreachable!() };
    all
}

fn act(observed: &Observed) -> Option<String> {
    effects(&plan(observed))
        .into_iter()
        .find(|effect| effect.starts_with("Defragment") || effect.starts_with("Disarm"))
}

#[test]
fn clusters_begin_at_different_times_of_the_scheduled_hour_and_skip_one_that_they_have_missed() {
    let mut observed = with_spec(JOB);
    let mut starts = BTreeSet::new();
    for uid in 0..100 {
        observed.metadata.uid = uid.to_string();
        starts.insert(start(&observed).unwrap().strftime("%F %R").to_string());
    }
    assert!(starts.len() > 30 && starts.iter().all(|time| time.starts_with("2026-06-01 12:")), "{starts:?}");
    observed.now = "2026-06-01T14:00:00Z".parse().unwrap();
    assert!(start(&observed).unwrap().to_string().starts_with("2026-06-02T12:"));
}

#[test]
fn each_member_is_defragmented_once_and_the_leader_last() {
    let mut observed = due();
    for pod in ["kmc-one-etcd-1", "kmc-one-etcd-2", "kmc-one-etcd-0"] {
        assert_eq!(act(&observed), Some(format!("Defragment({pod:?})")));
        assert!(plan(&observed).status.unwrap().etcd.unwrap().last_defragmentation.is_none());
        observed.defragmented.push(pod.into());
    }
    assert_eq!(act(&observed), None);
    observed.status = plan(&observed).status.unwrap();
    assert!(start(&observed).unwrap().to_string().starts_with("2026-06-02T12:"));
}

#[test]
fn nothing_is_defragmented_while_members_change_restart_or_fail() {
    let changes: [fn(&mut Observed); 4] = [
        |observed| observed.spec.replicas = Some(5),
        |observed| observed.etcd_pods[0].fact.revision = "former".into(),
        |observed| observed.etcd_pods[2].fact.ready_since = None,
        |observed| databases(observed).truncate(2),
    ];
    for (index, change) in changes.into_iter().enumerate() {
        let mut observed = due();
        observed.members = Some(Reach::Yes(three_members()));
        assert!(act(&observed).is_some());
        change(&mut observed);
        assert_eq!(act(&observed), None, "change {index}");
    }
}

#[test]
fn a_member_whose_copy_may_not_fit_is_named_and_left_alone() {
    let mut observed = due();
    observed.claims.iter_mut().for_each(|claim| claim.fact.capacity = "700Mi".into());
    assert_eq!(act(&observed), None);
    assert!(plan(&observed).events.iter().any(|event| event.reason == "DefragmentationSkipped"));
}

#[test]
fn an_etcd_that_has_exceeded_its_quota_is_defragmented_and_accepts_writes_again() {
    let mut observed = due();
    observed.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = None);
    for member in databases(&mut observed) {
        member.full = true;
    }
    assert_eq!(act(&observed).unwrap(), "Defragment(\"kmc-one-etcd-1\")");
    for member in databases(&mut observed) {
        member.size.total = member.size.in_use;
    }
    assert!(act(&observed).unwrap().starts_with("Disarm"));
}
