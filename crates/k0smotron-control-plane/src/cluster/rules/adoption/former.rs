//! Objects of a deleted cluster of the same name.
//!
//! Garbage collection deletes objects some time after their owner. So a cluster that is created again at once still
//! finds the CAs, the kubeconfig and the pods of the former one. If it used them, it would lose them a moment later.

use crate::cluster::model::facts::Seen;
use crate::cluster::model::labels::{CLUSTER_UID, Origin};
use crate::cluster::model::observed::Observed;
use crate::cluster::model::ownership::Ownership;

/// Removes these objects from the observation, so that no decision uses them, and lists them in [`Observed::former`].
pub fn set_aside(seen: &mut Observed) {
    let origin = &seen.origin;
    let mut left = Vec::new();
    for set in [&mut seen.control_plane, &mut seen.etcd] {
        if let Some(former) = set.take_if(|set| controlled_by_former(set, origin)) {
            left.push(format!("StatefulSet {}", former.name));
        }
    }
    left.extend(drop_former(&mut seen.secrets, "Secret", |secret| controlled_by_former(secret, origin)));
    left.extend(drop_former(&mut seen.config_maps, "ConfigMap", |map| controlled_by_former(map, origin)));
    left.extend(drop_former(&mut seen.services, "Service", |service| controlled_by_former(service, origin)));

    let sets: Vec<_> = [&seen.control_plane, &seen.etcd].into_iter().flatten().map(|set| &set.uid).collect();
    let older = |pod: &Seen<_>| {
        pod.created < seen.created && pod.controller.as_ref().is_some_and(|set| !sets.contains(&set))
    };
    left.extend(drop_former(&mut seen.pods, "Pod", older));
    left.extend(drop_former(&mut seen.etcd_pods, "Pod", older));
    // PVCs that are not being deleted stay in the observation: garbage collection leaves them, and users may want their
    // data.
    left.extend(drop_former(&mut seen.claims, "PersistentVolumeClaim", |claim| {
        claim.deleting && claim.labels.get(CLUSTER_UID).is_some_and(|label| *label != origin.uid)
    }));
    seen.former = left;
}

fn controlled_by_former<F>(object: &Seen<F>, origin: &Origin) -> bool {
    origin.ownership(object) == Ownership::FormerCluster
}

/// Returns kind and name of each.
fn drop_former<F>(all: &mut Vec<Seen<F>>, kind: &str, former: impl Fn(&Seen<F>) -> bool) -> Vec<String> {
    all.extract_if(.., |object| former(object)).map(|object| format!("{kind} {}", object.name)).collect()
}
