//! Objects that come back from a backup (H-75).

use api::hosted::HostedClusterStatus;
use jiff::SignedDuration;
use reconcile::Effect;
use serde_json::{Value, json};

use super::settled::{ETCD, condition, settled};
use super::world::{applied, effects, exposed, running, with_spec};
use crate::cluster::model::facts::{self, Seen};
use crate::cluster::model::hosting::Hosting;
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::observed::Observed;
use crate::cluster::plan::plan;
use crate::cluster::rules::adoption::root_owner::HOSTED_AS;

fn strip<'a, F: 'a>(all: impl IntoIterator<Item = &'a mut Seen<F>>) {
    for object in all {
        (object.controller, object.cluster) = (None, None);
        object.uid.push_str("-restored");
    }
}

fn restored() -> Observed {
    let mut seen = settled(ETCD);
    (seen.origin.uid, seen.status) = ("uid-2".into(), HostedClusterStatus::default());
    (seen.pods, seen.etcd_pods) = (Vec::new(), Vec::new());
    strip(&mut seen.secrets);
    strip(&mut seen.config_maps);
    strip(&mut seen.services);
    strip(&mut seen.claims);
    strip(seen.etcd.iter_mut().chain(&mut seen.control_plane));
    seen
}

/// The metadata that is patched into the object of this name.
fn patched(seen: &Observed, name: &str) -> Value {
    let next = plan(seen);
    let found = next.all_effects().find_map(|effect| match effect {
        Effect::Patch { what, patch, .. } if what.name == name => Some(patch["metadata"].clone()),
        _ => None,
    });
    found.unwrap_or_default()
}

#[test]
fn objects_get_their_owner_and_members_their_pvcs() {
    let mut seen = restored();
    for _ in 0..2 {
        for name in seen.secrets.iter().map(|it| &*it.name).chain(["kmc-one", "kmc-one-etcd"]) {
            assert_eq!(patched(&seen, name)["ownerReferences"][0]["uid"], "uid-2", "{name}");
        }
        assert_eq!(patched(&seen, &seen.claims[0].name), json!({"labels": {CLUSTER_UID: "uid-2"}}));
        let record = applied(&seen, ("ConfigMap", "kmc-one-etcd-members"))["data"].to_string();
        assert!(seen.claims.iter().all(|claim| record.contains(&claim.uid)), "{record}");
        // A backup from the time of the former release.
        seen.origin.annotations.clear();
    }
}

#[test]
fn nothing_is_generated_in_the_place_of_what_arrives_later() {
    let late: [fn(&mut Observed); 5] = [
        |seen| seen.secrets.clear(),
        |seen| seen.claims.clear(),
        |seen| seen.claims.truncate(1),
        |seen| seen.config_maps.clear(),
        |seen| seen.etcd = None,
    ];
    for remove in late {
        let mut seen = restored();
        remove(&mut seen);
        let all = effects(&plan(&seen));
        assert!(all.iter().all(|effect| effect.contains("Number(0)")), "{all:?}");
    }
    let mut seen = Observed { etcd: None, ..restored() };
    seen.now += SignedDuration::from_mins(1);
    assert_eq!(condition(&plan(&seen), "Reconciled").reason, "Reconciled");
}

#[test]
fn secrets_of_users_and_volumes_of_another_cluster_are_not_taken() {
    let mut seen = restored();
    seen.secrets[0].labels.clear();
    seen.secrets[1].controller = Some("an ExternalSecret".into());
    assert_eq!([0, 1, 2].map(|at| patched(&seen, &seen.secrets[at].name).is_null()), [true, true, false]);
    seen.etcd = None;
    seen.now += SignedDuration::from_mins(1);
    seen.claims[0].labels.insert(CLUSTER_UID.into(), "another".into());
    assert!(effects(&plan(&seen)).is_empty());
    assert!(!condition(&plan(&seen), "Reconciled").message.contains("delete them"));
}

#[test]
fn in_a_hosting_cluster_the_root_owner_takes_them() {
    let mut seen = restored();
    let labels = [(CLUSTER_UID.into(), "uid-2".into())].into();
    seen.config_maps.push(Seen {
        name: "one-root-owner".into(),
        uid: "root".into(),
        labels,
        ..Seen::default()
    });
    (seen.hosting, seen.origin.root_owner) = (Hosting::Reached, Some("root".into()));
    seen.origin.annotations.insert(HOSTED_AS.into(), "uid-2".into());
    let owners = ["one-ca", "one-kubeconfig", "one-root-owner"]
        .map(|name| patched(&seen, name)["ownerReferences"][0]["uid"].clone());
    assert_eq!(json!(owners), json!(["root", "uid-2", null]));
}

#[test]
fn members_that_wait_on_empty_volumes_are_reported() {
    let mut seen = running(restored());
    seen.pods.iter_mut().chain(&mut seen.etcd_pods).for_each(|pod| pod.fact.ready_since = None);
    assert_eq!(condition(&plan(&seen), "Available").reason, "DataMissing");
}

#[test]
fn a_ca_that_was_kept_from_another_cluster_gets_no_owner() {
    let mut seen = restored();
    seen.secrets[0].labels.insert(CLUSTER_UID.into(), "another".into());
    assert!(patched(&seen, "one-ca").is_null() && !patched(&seen, "one-sa").is_null());
}

#[test]
fn an_outdated_pod_stays_while_velero_fills_its_volume() {
    for (container, stays) in [("restore-wait", true), ("other", false)] {
        let pod = json!({"metadata": {}, "spec": {"initContainers": [{"name": container}]}, "status": {"phase": "Pending"}});
        let mut seen = settled(ETCD);
        seen.pods[0].fact = facts::pod(serde_json::from_value(pod).unwrap()).unwrap();
        assert_eq!(effects(&plan(&seen)) != ["delete Pod kmc-one-0"], stays);
    }
}

#[test]
fn chosen_node_ports_are_applied_so_that_velero_keeps_them() {
    let mut seen = exposed(with_spec("service: {type: NodePort, portAllocation: Auto}"));
    seen.services[0].fact.node_ports.insert("api".into(), 31234);
    assert_eq!(applied(&seen, ("Service", "kmc-one-nodeport"))["spec"]["ports"][0]["nodePort"], 31234);
}
