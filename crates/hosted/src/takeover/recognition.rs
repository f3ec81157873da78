//! Which clusters are still to be taken over (T-1 to T-4).

use takeover::hosted::{self, StatefulSetShape, TAKEN_OVER, TakeOverBlocker};

use crate::hosting_cluster::root_owner::root_owner;
use crate::observed::Observed;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::go_template::{self, record};
use crate::observed::labels::{CLUSTER_UID, FromGo};
use crate::resources::template::LAYOUT;

/// The StatefulSets of this cluster that Go has managed last, unless the cluster is being deleted.
pub fn unclaimed(observed: &Observed) -> impl Iterator<Item = &Object<StatefulSetFact>> {
    let belongs = |set: &Object<StatefulSetFact>| {
        observed.metadata.ownership(set).is_writable()
            || root_owner(observed).is_some_and(|root| set.controller.as_ref() == Some(&root.uid))
    };
    let is_unclaimed = |set: &Object<StatefulSetFact>| {
        if go_template::is_in(set) {
            // Go leaves our annotations when it comes back, but removes this label.
            let service = observed.service(&observed.names().service(observed.spec.service_type()));
            return service.is_some_and(|it| !it.labels.contains_key(CLUSTER_UID));
        }
        // Either mark is enough, so that one of ours is still repaired after somebody has removed the other.
        let is_marked = set.annotation(LAYOUT).is_some() || set.labels.contains_key(CLUSTER_UID);
        !is_marked || set.fact.go.as_ref().is_some_and(|go| go.has_go_template)
    };
    observed
        .control_plane
        .iter()
        .chain(&observed.etcd)
        .filter(move |set| !observed.deleting && belongs(set) && is_unclaimed(set))
}

/// Whether this cluster is still to be taken over.
pub fn is_due(observed: &Observed) -> bool {
    unclaimed(observed).next().is_some()
}

/// What the shape or state of the unclaimed StatefulSets has against the take-over.
pub fn blocker(observed: &Observed) -> Option<TakeOverBlocker> {
    let [control_plane, etcd] = own_sets(observed).map(|set| {
        let Object { name, fact, .. } = set?;
        Some(
            fact.go
                .as_deref()
                .cloned()
                .unwrap_or_else(|| StatefulSetShape { name: name.clone(), ..StatefulSetShape::default() }),
        )
    });
    let is_ours = |set: &StatefulSetShape| unclaimed(observed).all(|it| it.name != set.name);
    hosted::blocker(&observed.spec, control_plane.as_ref(), etcd.as_ref(), is_ours)
}

/// The StatefulSets of the control plane and of etcd, unless a cluster of another name controls them.
fn own_sets(observed: &Observed) -> [Option<&Object<StatefulSetFact>>; 2] {
    let is_own =
        |set: &&Object<StatefulSetFact>| set.cluster.as_ref().is_none_or(|it| *it == observed.metadata.name);
    [&observed.control_plane, &observed.etcd].map(|set| set.as_ref().filter(is_own))
}

/// What the cluster has from Go, if it has created any of the StatefulSets.
pub fn inherited(observed: &Observed) -> Option<Box<FromGo>> {
    let [control_plane, etcd] = own_sets(observed).map(|set| {
        let is_taken_over = set?.annotation(TAKEN_OVER).is_some();
        let go = set?.fact.go.as_ref().filter(|go| go.has_go_template || is_taken_over)?;
        Some(go.selector.clone())
    });
    let authorities = observed.sets().find_map(|set| record(Some(set))).map(|it| it.authorities);
    (control_plane.is_some() || etcd.is_some()).then(|| Box::new(FromGo { control_plane, etcd, authorities }))
}

/// Forgets what we have recorded before a stay with Go, during which anything may have changed.
pub fn forget(observed: &mut Observed) {
    let names: Vec<_> = unclaimed(observed).map(|set| set.name.clone()).collect();
    for set in
        observed.control_plane.iter_mut().chain(&mut observed.etcd).filter(|set| names.contains(&set.name))
    {
        let former = set.annotations.clone();
        set.annotations.retain(|key, _| key == TAKEN_OVER);
        observed.forgotten.insert(set.name.clone(), former);
    }
    observed.status.external_address = None;
    if let Some(go) = &mut observed.metadata.go {
        go.authorities = None;
    }
}

/// The size that Go gave etcd, which stays its least one until `storage.etcd.replicas` is set (T-6).
pub fn members(observed: &Observed) -> i32 {
    match unclaimed(observed).find(|set| set.name == observed.names().etcd()) {
        Some(etcd) => etcd.fact.replicas,
        None => record(observed.etcd.as_ref()).map_or(0, |record| record.members),
    }
}
