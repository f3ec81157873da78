//! A database that runs out of space (H-100).

use std::process::Command;

use api::DatabaseSize;
use workload::Reach;

use crate::observed::Observed;
use crate::observed::space::Database;
use crate::reconcile::plan;
use crate::storage::space;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{changed, effects};

fn on_one_gibibyte() -> Observed {
    let mut observed = settled(ETCD);
    observed.claims.iter_mut().for_each(|claim| claim.fact.capacity = "1Gi".into());
    observed.etcd.as_mut().unwrap().created = observed.etcd_pods[0].created;
    observed
}

fn measured(mut observed: Observed, [total, in_use, quota]: [u64; 3], full: bool) -> Observed {
    let size = DatabaseSize { total: total << 20, in_use: in_use << 20, quota: quota << 20 };
    let all: Vec<_> =
        (0..3).map(|n| Database { pod: format!("kmc-one-etcd-{n}"), size, leader: n == 2, full }).collect();
    observed.space.usage = space::of_etcd(&observed, &all);
    observed.databases = space::needs_relief(&observed).then_some(Reach::Yes(all));
    observed
}

fn does(observed: &Observed, what: &str) -> bool {
    effects(&plan(observed)).iter().any(|effect| effect.starts_with(what))
}

#[test]
fn a_stateful_set_that_is_created_again_derives_its_quota_if_the_data_fits() {
    for (size, derives) in [(100, true), (300, false)] {
        let observed = Observed { etcd: None, ..measured(on_one_gibibyte(), [size, size, 2048], false) };
        assert_eq!(
            changed(observed, ETCD).etcd.unwrap().fact.template.contains("--quota-backend-bytes"),
            derives
        );
    }
}

#[test]
fn h22_the_status_has_the_size_of_a_large_database_and_ignores_small_changes() {
    for (last, size, expected) in [
        (None, Some(31), None),
        (None, Some(100), Some(100)),
        (Some(100), Some(109), Some(100)),
        (Some(100), Some(120), Some(120)),
        (Some(100), Some(5), None),
        (Some(100), None, Some(100)),
    ] {
        let mut observed = on_one_gibibyte();
        if let Some(size) = size {
            observed = measured(observed, [size, size, 2048], false);
        }
        observed.status.database_size = last.map(|it: i64| it << 20);
        assert_eq!(plan(&observed).status.unwrap().database_size, expected.map(|it: i64| it << 20));
    }
}

#[test]
fn the_quota_follows_the_real_size_of_the_volume() {
    let template = settled(ETCD).etcd.unwrap().fact.template();
    let script =
        template["spec"]["containers"][0]["command"][2].as_str().unwrap().replace("exec etcd", "echo");
    let flags = |df: &str| {
        let out = Command::new("sh")
            .args(["-ec", &format!("ls() {{ :; }}; df() {{ {df}; }}\n{script}")])
            .output()
            .unwrap();
        assert!(out.status.success(), "{out:?}");
        String::from_utf8(out.stdout).unwrap()
    };
    assert!(
        flags("echo a; echo /dev/a 996780 24")
            .contains("--quota-backend-bytes=250609664 --snapshot-count=239")
    );
    assert!(!flags("echo a; echo /dev/a 99678000 24").contains("quota") && !flags("false").contains("quota"));
}

#[test]
fn an_existing_etcd_keeps_its_quota_and_is_warned_by_its_volume() {
    let mut observed = on_one_gibibyte();
    let set = &mut observed.etcd.as_mut().unwrap().fact;
    set.template = set.template.replace("df -Pk", "");
    assert!(!space::fits_quota(&changed(observed.clone(), &format!("{ETCD}\nserviceAccount: other"))));
    assert_eq!(space::problem(&measured(observed.clone(), [200, 200, 2048], false)), None);
    let next = plan(&measured(observed, [210, 10, 2048], false));
    assert!(
        !next.disruptive
            && condition(&next, "StorageAvailable").message.contains("288 MiB; it is getting more space")
    );
}

#[test]
fn free_space_is_reclaimed_before_and_after_etcd_is_full() {
    assert!(!does(&measured(on_one_gibibyte(), [200, 190, 239], false), "Defragment"));
    assert!(does(&measured(on_one_gibibyte(), [200, 20, 239], false), "Defragment"));
    let mut observed = measured(on_one_gibibyte(), [240, 240, 239], true);
    assert!(does(&observed, "Compact") && condition(&plan(&observed), "StorageAvailable").reason == "Full");
    observed.space.compacted = Some((observed.now, false));
    assert!(!does(&observed, "Compact") && !does(&observed, "Defragment") && !does(&observed, "Disarm"));
    observed.space.compacted = Some((observed.now, true));
    assert!(does(&observed, "Defragment"));
    observed.defragmented = observed.etcd_pods.iter().map(|pod| pod.name.clone()).collect();
    assert!(does(&measured(observed, [100, 100, 239], true), "Disarm"));
}

#[test]
fn members_restart_for_a_larger_volume_once_they_need_it() {
    let mut observed = on_one_gibibyte();
    assert!(!does(&measured(observed.clone(), [200, 200, 239], false), "delete Pod"));
    observed.etcd.as_mut().unwrap().created = Some(observed.now);
    assert!(!does(&measured(observed.clone(), [20, 20, 239], false), "delete Pod"));
    assert!(!does(&measured(observed.clone(), [239, 239, 910], true), "delete Pod"));
    assert!(does(&measured(observed, [200, 200, 239], false), "delete Pod kmc-one-etcd"));
}

#[test]
fn a_member_that_has_restarted_is_measured_at_once() {
    let mut observed = on_one_gibibyte();
    (observed.space.asked, observed.space.again) =
        (Some(observed.now), space::next_measurement(&observed, None));
    assert!(!space::is_outdated(&observed));
    observed.etcd_pods[0].fact.ready_since = Some(observed.now);
    assert!(space::is_outdated(&observed));
}
