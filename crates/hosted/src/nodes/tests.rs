//! Nodes that die, return and are replaced (H-38, H-96 to H-98).

use jiff::SignedDuration;
use serde_json::{Value, json};
use workload::Reach;

use super::local_volumes::stranded_on;
use crate::observed::Observed;
use crate::observed::facts::{NodeFact, Object};
use crate::observed::placement::Host;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE, condition, later, settled, three_members};
use crate::tests::world::{self, changed, effects, named, reconciled, running};
use crate::tests::{self};

/// Each pod is on the node with its ordinal.
fn spread(spec: &str) -> Observed {
    let mut observed = settled(spec);
    for pod in observed.pods.iter_mut().chain(&mut observed.etcd_pods) {
        pod.fact.node = Some(format!("n{}", pod.ordinal().unwrap()));
    }
    for n in 0..3 {
        observed.placement.hosts.insert(format!("n{n}"), Host::default());
    }
    observed.placement.nodes = 3;
    observed
}

fn nodes() -> Vec<Object<NodeFact>> {
    let fact = |n| NodeFact {
        ready: true,
        schedulable: true,
        ipv4: Some(format!("192.0.2.{n}")),
        ..NodeFact::default()
    };
    (0..3).map(|n| Object { name: format!("n{n}"), fact: fact(n), ..Object::default() }).collect()
}

fn kill(mut observed: Observed, node: &str) -> Observed {
    observed.placement.hosts.get_mut(node).unwrap().down_since = Some(observed.now);
    observed.placement.down += 1;
    for pod in observed
        .pods
        .iter_mut()
        .chain(&mut observed.etcd_pods)
        .filter(|it| it.fact.node.as_deref() == Some(node))
    {
        (pod.fact.ready_since, pod.fact.unready_since) = (None, Some(observed.now));
    }
    observed.members = Some(Reach::Yes(three_members()));
    observed
}

fn evict_first_member(observed: &mut Observed) {
    (observed.etcd_pods[0].deleting, observed.etcd_pods[0].fact.ending) =
        (true, Some(("n0".into(), observed.now)));
}

#[test]
fn h96_after_an_outage_of_most_nodes_the_slower_ones_get_their_time_again() {
    let mut observed = later(kill(spread(ETCD), "n0"), 600);
    observed.placement.most_ready_since = Some(observed.now);
    assert!(!plan(&observed).disruptive);
    assert_eq!(plan(&later(observed, 30)).step, "ForcePod");
}

#[test]
fn h96_a_controller_without_data_leaves_a_dead_node_after_half_a_minute() {
    let observed = kill(spread(ETCD), "n0");
    let waits = plan(&observed);
    assert!(!waits.disruptive && waits.requeue == reconcile::Requeue::In(std::time::Duration::from_secs(30)));
    let forces = plan(&later(observed, 30));
    assert_eq!(effects(&forces), [r#"ForcePod("kmc-one-0", "uid-of-kmc-one-0")"#]);
    assert!(forces.disruptive);
}

#[test]
fn h96_a_pod_with_data_stays_even_if_it_is_outdated_and_the_spec_is_not_blamed() {
    for (spec, has_claim) in [(SQLITE, false), ("replicas: 3\nstorage: {type: nats}", true), (ETCD, true)] {
        let mut observed = later(kill(spread(spec), "n0"), 3600);
        (observed.pods[0].fact.has_claim, observed.pods[0].fact.revision) = (has_claim, "former".into());
        let next = plan(&observed);
        assert!(!next.disruptive, "{spec}: {:?}", effects(&next));
        let remedy = if has_claim { "kubectl taint node n0" } else { "so bring it back" };
        assert!(condition(&next, "NodesAvailable").message.contains(remedy));
        assert_ne!(condition(&next, "ControlPlaneUpToDate").reason, "RolloutStalled");
    }
}

#[test]
fn h96_no_pod_is_deleted_whose_successor_would_wait_for_a_dead_node() {
    let mut observed = kill(spread(ETCD), "n0");
    (observed.pods[1].fact.ready_since, observed.pods[1].fact.revision) = (None, "former".into());
    assert!(!plan(&observed).disruptive);
}

#[test]
fn h96_nothing_is_forced_while_most_nodes_are_down() {
    let next = plan(&later(kill(kill(spread(ETCD), "n0"), "n1"), 3600));
    assert!(!next.disruptive && condition(&next, "NodesAvailable").reason == "MostNodesDown");
}

#[test]
fn h96_a_member_on_a_dead_node_blocks_no_repair_and_is_forced_only_after_its_removal() {
    let mut observed = later(kill(spread(ETCD), "n0"), 400);
    observed.pods.remove(0);
    evict_first_member(&mut observed);
    assert!(!plan(&observed).disruptive);
    let mut broken = observed.clone();
    (broken.etcd_pods[1].fact.ready_since, broken.etcd_pods[1].fact.revision) = (None, "former".into());
    assert_eq!(effects(&plan(&broken)), ["delete Pod kmc-one-etcd-1"]);
    let mut two = three_members();
    two.members.remove(0);
    observed.members = Some(Reach::Yes(two));
    assert!(effects(&plan(&reconciled(observed)))[0].starts_with("ForcePod(\"kmc-one-etcd-0"));
}

#[test]
fn h97_only_a_volume_that_is_tied_to_a_missing_node_has_left() {
    let (mut observed, mut nodes) = (spread(ETCD), nodes());
    nodes[1].labels.insert("kubernetes.io/hostname".into(), "short".into());
    (nodes[0].fact.schedulable, nodes[2].fact.schedulable, observed.etcd_pods[0].fact.node) =
        (false, false, None);
    let has_left = |key: &str, values: Value| {
        let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": values}]});
        let volume = json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}});
        stranded_on(&observed, &serde_json::from_value(volume).unwrap(), &nodes).is_some()
    };
    assert!(
        has_left("kubernetes.io/hostname", json!(["gone"]))
            && has_left("topology.topolvm.io/node", json!(["gone"]))
    );
    assert!(has_left("kubernetes.io/hostname", json!(["n2"])), "its other member blocks the drain");
    for values in [json!(["n0"]), json!(["short"]), json!(["gone", "n1"])] {
        assert!(!has_left("kubernetes.io/hostname", values));
    }
    assert!(!has_left("topology.kubernetes.io/zone", json!(["empty"])));
}

#[test]
fn h97_such_a_member_is_replaced_only_with_a_quorum() {
    let mut observed = spread(ETCD);
    observed.members = Some(Reach::Yes(three_members()));
    observed.etcd_pods[0].fact.ready_since = None;
    assert!(!plan(&observed).disruptive);
    observed.placement.stranded_claims.insert("etcd-data-kmc-one-etcd-0".into(), "n0".into());
    assert_eq!(effects(&plan(&observed)), [r#"Remove("0")"#]);
    observed.etcd_pods[1].fact.ready_since = None;
    assert!(!plan(&observed).disruptive);
}

#[test]
fn h38_the_address_leaves_a_dead_node_with_a_quorum_and_is_published_when_a_pod_has_it() {
    let mut observed = spread(ETCD);
    observed.nodes = nodes();
    observed.services = vec![named(&observed, "kmc-one-nodeport", observed.services[0].fact.clone())];
    let mut observed = running(changed(observed, &format!("{ETCD}\nservice: {{type: NodePort}}")));
    observed.status = plan(&observed).status.unwrap();
    assert!(condition(&plan(&observed), "Resilient").message.contains("at node n0"));

    (observed.nodes[0].fact.ready, observed.nodes[0].fact.since) =
        (false, Some(observed.now - SignedDuration::from_mins(11)));
    observed.etcd_pods[0].fact.node = Some("n0".into());
    evict_first_member(&mut observed);
    let mut observed = reconciled(kill(observed, "n0"));
    let next = plan(&observed);
    assert_eq!(effects(&next), ["delete Pod kmc-one-2"]);
    assert_eq!(condition(&next, "Available").reason, "NodeNotReady");
    observed.status = next.status.unwrap();
    assert_eq!(observed.status.external_address.as_deref(), Some("192.0.2.0"));

    observed.pods[2].fact.revision.clone_from(&observed.control_plane.as_ref().unwrap().fact.update_revision);
    observed.status = plan(&observed).status.unwrap();
    assert_eq!(observed.status.external_address.as_deref(), Some("192.0.2.1"));
    let observed = running(observed);
    assert_eq!(
        reconciled(observed.clone()).control_plane.unwrap().fact,
        observed.control_plane.unwrap().fact,
        "one rollout"
    );
}

#[test]
fn h98_a_quorum_in_one_place_is_named_if_there_are_others() {
    let risk = |observed: &Observed| {
        plan(observed).conditions.into_iter().find(|it| it.type_ == "Resilient").map(|it| it.message)
    };
    let mut observed = spread(ETCD);
    observed.placement.hosts.values_mut().for_each(|host| host.zone = Some("a".into()));
    assert_eq!(risk(&observed), None);
    observed.placement.has_zones = true;
    assert!(risk(&observed).unwrap().contains("zone a"));
    observed.etcd_pods[0].fact.node = Some("n1".into());
    assert!(risk(&observed).unwrap().contains("node n1"));
    observed.placement.nodes = 1;
    assert_eq!(risk(&observed), None);
}

#[test]
fn h3_an_invalid_spec_stops_no_repair() {
    let mut observed = later(kill(spread(ETCD), "n0"), 400);
    observed.followed = tests::settled::last_valid(world::with_spec("version: none").errors);
    assert!(effects(&plan(&observed))[0].starts_with("ForcePod(\"kmc-one-0"));
    observed.pods.remove(0);
    evict_first_member(&mut observed);
    let mut two = three_members();
    two.members.remove(0);
    observed.members = Some(Reach::Yes(two));
    assert!(effects(&plan(&reconciled(observed)))[0].starts_with("ForcePod(\"kmc-one-etcd-0"));
}
