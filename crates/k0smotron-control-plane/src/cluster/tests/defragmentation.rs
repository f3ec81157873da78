//! When etcd is defragmented, and which member (H-68).

use std::collections::BTreeSet;

use api::DatabaseSize;
use workload::Reach;

use super::settled::{ETCD, settled, three_members};
use super::world::{effects, with_spec};
use crate::cluster::model::members::Database;
use crate::cluster::model::observed::Observed;
use crate::cluster::plan::plan;
use crate::cluster::rules::etcd::defragment::start;

const JOB: &str = "storage: {etcd: {defragJob: {enabled: true}}}";

/// Three members with 300 MiB each, nearly all of it free. The first one leads.
fn due() -> Observed {
    let mut seen = settled(&format!("{ETCD}\n{JOB}"));
    let size = DatabaseSize { total: 300 << 20, in_use: 5 << 20, quota: 0 };
    let database = |n| Database { pod: format!("kmc-one-etcd-{n}"), size, leader: n == 0, full: false };
    seen.databases = Some(Reach::Yes((0..3).map(database).collect()));
    seen
}

fn databases(seen: &mut Observed) -> &mut Vec<Database> {
    let Some(Reach::Yes(all)) = &mut seen.databases else { unreachable!() };
    all
}

fn act(seen: &Observed) -> Option<String> {
    effects(&plan(seen))
        .into_iter()
        .find(|effect| effect.starts_with("Defragment") || effect.starts_with("Disarm"))
}

#[test]
fn clusters_begin_at_different_times_of_the_scheduled_hour_and_skip_one_that_they_have_missed() {
    let mut seen = with_spec(JOB);
    let mut starts = BTreeSet::new();
    for uid in 0..100 {
        seen.origin.uid = uid.to_string();
        starts.insert(start(&seen).unwrap().strftime("%F %R").to_string());
    }
    assert!(starts.len() > 30 && starts.iter().all(|time| time.starts_with("2026-06-01 12:")), "{starts:?}");
    seen.now = "2026-06-01T14:00:00Z".parse().unwrap();
    assert!(start(&seen).unwrap().to_string().starts_with("2026-06-02T12:"));
}

#[test]
fn each_member_is_defragmented_once_and_the_leader_last() {
    let mut seen = due();
    for pod in ["kmc-one-etcd-1", "kmc-one-etcd-2", "kmc-one-etcd-0"] {
        assert_eq!(act(&seen), Some(format!("Defragment({pod:?})")));
        assert!(plan(&seen).status.unwrap().etcd.unwrap().last_defragmentation.is_none());
        seen.defragmented.push(pod.into());
    }
    assert_eq!(act(&seen), None);
    seen.status = plan(&seen).status.unwrap();
    assert!(start(&seen).unwrap().to_string().starts_with("2026-06-02T12:"));
}

#[test]
fn nothing_is_defragmented_while_members_change_restart_or_fail() {
    let changes: [fn(&mut Observed); 4] = [
        |seen| seen.spec.replicas = Some(5),
        |seen| seen.etcd_pods[0].fact.revision = "former".into(),
        |seen| seen.etcd_pods[2].fact.ready_since = None,
        |seen| databases(seen).truncate(2),
    ];
    for (index, change) in changes.into_iter().enumerate() {
        let mut seen = due();
        seen.members = Some(Reach::Yes(three_members()));
        assert!(act(&seen).is_some());
        change(&mut seen);
        assert_eq!(act(&seen), None, "change {index}");
    }
}

#[test]
fn a_member_whose_copy_may_not_fit_is_named_and_left_alone() {
    let mut seen = due();
    seen.claims.iter_mut().for_each(|claim| claim.fact.capacity = "700Mi".into());
    assert_eq!(act(&seen), None);
    assert!(plan(&seen).events.iter().any(|event| event.reason == "DefragmentationSkipped"));
}

#[test]
fn an_etcd_that_has_exceeded_its_quota_is_defragmented_and_accepts_writes_again() {
    let mut seen = due();
    seen.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = None);
    for member in databases(&mut seen) {
        member.full = true;
    }
    assert_eq!(act(&seen).unwrap(), "Defragment(\"kmc-one-etcd-1\")");
    for member in databases(&mut seen) {
        member.size.total = member.size.in_use;
    }
    assert!(act(&seen).unwrap().starts_with("Disarm"));
}
