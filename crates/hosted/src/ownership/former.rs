//! Objects of a deleted cluster of the same name.
//!
//! Garbage collection deletes objects some time after their owner. So a cluster that is created again at once still
//! finds the CAs, the kubeconfig and the pods of the former one. If it used them, it would lose them a moment later.

use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::observed::labels::{CLUSTER_UID, ClusterMetadata};
use crate::observed::ownership::Ownership;

/// Removes these objects from the observation, so that no decision uses them, and lists them in [`Observed::former`].
pub fn set_aside(observed: &mut Observed) {
    let metadata = &observed.metadata;
    let mut left = Vec::new();
    for set in [&mut observed.control_plane, &mut observed.etcd] {
        if let Some(former) = set.take_if(|set| controlled_by_former(set, metadata)) {
            left.push(format!("StatefulSet {}", former.name));
        }
    }
    left.extend(drop_former(&mut observed.secrets, "Secret", |secret| {
        controlled_by_former(secret, metadata)
    }));
    left.extend(drop_former(&mut observed.config_maps, "ConfigMap", |map| {
        controlled_by_former(map, metadata)
    }));
    left.extend(drop_former(&mut observed.services, "Service", |service| {
        controlled_by_former(service, metadata)
    }));

    let sets: Vec<_> =
        [&observed.control_plane, &observed.etcd].into_iter().flatten().map(|set| &set.uid).collect();
    let older = |pod: &Object<_>| {
        pod.created < observed.created && pod.controller.as_ref().is_some_and(|set| !sets.contains(&set))
    };
    left.extend(drop_former(&mut observed.pods, "Pod", older));
    left.extend(drop_former(&mut observed.etcd_pods, "Pod", older));
    // PVCs that are not being deleted stay in the observation: garbage collection leaves them, and users may want their
    // data.
    left.extend(drop_former(&mut observed.claims, "PersistentVolumeClaim", |claim| {
        claim.deleting && claim.labels.get(CLUSTER_UID).is_some_and(|label| *label != metadata.uid)
    }));
    observed.former = left;
}

fn controlled_by_former<F>(object: &Object<F>, metadata: &ClusterMetadata) -> bool {
    metadata.ownership(object) == Ownership::FormerCluster
}

/// Returns kind and name of each.
fn drop_former<F>(all: &mut Vec<Object<F>>, kind: &str, former: impl Fn(&Object<F>) -> bool) -> Vec<String> {
    all.extract_if(.., |object| former(object)).map(|object| format!("{kind} {}", object.name)).collect()
}
