//! Objects that come back from a backup (H-75).

use api::hosted::HostedClusterStatus;
use jiff::SignedDuration;
use reconcile::Effect;
use serde_json::{Value, json};

use crate::hosting_cluster::facts::Hosting;
use crate::hosting_cluster::root_owner::HOSTED_AS;
use crate::observed::facts::Object;
use crate::observed::labels::CLUSTER_UID;
use crate::observed::{self, Observed};
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{applied, effects, exposed, running, with_spec};

fn strip<'a, F: 'a>(all: impl IntoIterator<Item = &'a mut Object<F>>) {
    for object in all {
        (object.controller, object.cluster) = (None, None);
        object.uid.push_str("-restored");
    }
}

fn restored() -> Observed {
    let mut observed = settled(ETCD);
    (observed.metadata.uid, observed.status) = ("uid-2".into(), HostedClusterStatus::default());
    (observed.pods, observed.etcd_pods) = (Vec::new(), Vec::new());
    strip(&mut observed.secrets);
    strip(&mut observed.config_maps);
    strip(&mut observed.services);
    strip(&mut observed.claims);
    strip(observed.etcd.iter_mut().chain(&mut observed.control_plane));
    observed
}

/// The metadata that is patched into the object of this name.
fn patched(observed: &Observed, name: &str) -> Value {
    let next = plan(observed);
    let found = next.all_effects().find_map(|effect| match effect {
        Effect::Patch { what, patch, .. } if what.name == name => Some(patch["metadata"].clone()),
        _ => None,
    });
    found.unwrap_or_default()
}

#[test]
fn objects_get_their_owner_and_members_their_pvcs() {
    let mut observed = restored();
    for _ in 0..2 {
        for name in observed.secrets.iter().map(|it| &*it.name).chain(["kmc-one", "kmc-one-etcd"]) {
            assert_eq!(patched(&observed, name)["ownerReferences"][0]["uid"], "uid-2", "{name}");
        }
        assert_eq!(patched(&observed, &observed.claims[0].name), json!({"labels": {CLUSTER_UID: "uid-2"}}));
        let record = applied(&observed, ("ConfigMap", "kmc-one-etcd-members"))["data"].to_string();
        assert!(observed.claims.iter().all(|claim| record.contains(&claim.uid)), "{record}");
        // A backup from the time of the former release.
        observed.metadata.annotations.clear();
    }
}

#[test]
fn nothing_is_generated_in_the_place_of_what_arrives_later() {
    let late: [fn(&mut Observed); 5] = [
        |observed| observed.secrets.clear(),
        |observed| observed.claims.clear(),
        |observed| observed.claims.truncate(1),
        |observed| observed.config_maps.clear(),
        |observed| observed.etcd = None,
    ];
    for remove in late {
        let mut observed = restored();
        remove(&mut observed);
        let all = effects(&plan(&observed));
        assert!(all.iter().all(|effect| effect.contains("Number(0)")), "{all:?}");
    }
    let mut observed = Observed { etcd: None, ..restored() };
    observed.now += SignedDuration::from_mins(1);
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "Reconciled");
}

#[test]
fn secrets_of_users_and_volumes_of_another_cluster_are_not_taken() {
    let mut observed = restored();
    observed.secrets[0].labels.clear();
    observed.secrets[1].controller = Some("an ExternalSecret".into());
    assert_eq!(
        [0, 1, 2].map(|at| patched(&observed, &observed.secrets[at].name).is_null()),
        [true, true, false]
    );
    observed.etcd = None;
    observed.now += SignedDuration::from_mins(1);
    observed.claims[0].labels.insert(CLUSTER_UID.into(), "another".into());
    assert!(effects(&plan(&observed)).is_empty());
    assert!(!condition(&plan(&observed), "Reconciled").message.contains("delete them"));
}

#[test]
fn in_a_hosting_cluster_the_root_owner_takes_them() {
    let mut observed = restored();
    let labels = [(CLUSTER_UID.into(), "uid-2".into())].into();
    observed.config_maps.push(Object {
        name: "one-root-owner".into(),
        uid: "root".into(),
        labels,
        ..Object::default()
    });
    (observed.hosting, observed.metadata.root_owner) = (Hosting::Reached, Some("root".into()));
    observed.metadata.annotations.insert(HOSTED_AS.into(), "uid-2".into());
    let owners = ["one-ca", "one-kubeconfig", "one-root-owner"]
        .map(|name| patched(&observed, name)["ownerReferences"][0]["uid"].clone());
    assert_eq!(json!(owners), json!(["root", "uid-2", null]));
}

#[test]
fn members_that_wait_on_empty_volumes_are_reported() {
    let mut observed = running(restored());
    observed.pods.iter_mut().chain(&mut observed.etcd_pods).for_each(|pod| pod.fact.ready_since = None);
    assert_eq!(condition(&plan(&observed), "Available").reason, "DataMissing");
}

#[test]
fn a_ca_that_was_kept_from_another_cluster_gets_no_owner() {
    let mut observed = restored();
    observed.secrets[0].labels.insert(CLUSTER_UID.into(), "another".into());
    assert!(patched(&observed, "one-ca").is_null() && !patched(&observed, "one-sa").is_null());
}

#[test]
fn an_outdated_pod_stays_while_velero_fills_its_volume() {
    for (container, stays) in [("restore-wait", true), ("other", false)] {
        let pod = json!({"metadata": {}, "spec": {"initContainers": [{"name": container}]}, "status": {"phase": "Pending"}});
        let mut observed = settled(ETCD);
        observed.pods[0].fact = observed::facts::pod(serde_json::from_value(pod).unwrap()).unwrap();
        assert_eq!(effects(&plan(&observed)) != ["delete Pod kmc-one-0"], stays);
    }
}

#[test]
fn chosen_node_ports_are_applied_so_that_velero_keeps_them() {
    let mut observed = exposed(with_spec("service: {type: NodePort, portAllocation: Auto}"));
    observed.services[0].fact.node_ports.insert("api".into(), 31234);
    assert_eq!(applied(&observed, ("Service", "kmc-one-nodeport"))["spec"]["ports"][0]["nodePort"], 31234);
}
