//! Hosts in different sites can have the same address, and so the same provider ID. In one Cluster, their Machines
//! would be linked to the same Node.

use api::RemoteMachine;
use cluster_api::cluster_name_label;
use kube::ResourceExt as _;

use super::objects::provider_id;
use super::observe::{Observed, touched_host};
use crate::failure::{Failure, Reason};
use crate::pool::inventory::Endpoint;

/// The RemoteMachines of the same Cluster that have a host.
pub(super) fn in_cluster<'a>(
    remote: &RemoteMachine,
    remotes: &[&'a RemoteMachine],
) -> Vec<(Endpoint, &'a RemoteMachine)> {
    let cluster = cluster_name_label(&remote.metadata);
    let same = remotes.iter().filter(|other| cluster_name_label(&other.metadata) == cluster);
    same.filter_map(|&other| Some((Endpoint::of(&other.spec)?, other))).collect()
}

/// The RemoteMachine that keeps the provider ID of this one: it has begun its bootstrap, or else comes first by name.
pub fn namesake(remote: &RemoteMachine, remotes: &[&RemoteMachine]) -> Option<String> {
    let ours = Endpoint::of(&remote.spec)?;
    in_cluster(remote, remotes).into_iter().find_map(|(theirs, other)| {
        let goes_first = touched_host(other) || other.metadata.name < remote.metadata.name;
        (ours.is_namesake(&theirs) && goes_first).then(|| other.name_any())
    })
}

pub(super) fn refusal(observed: &Observed) -> Option<Failure> {
    let (other, id) = (observed.namesake.as_ref()?, provider_id(&observed.remote));
    let message = format!(
        "spec.address: RemoteMachine {other} of this Cluster has another spec.jumpHost but the same provider ID, {id}; \
         use a DNS name or port that differs, or delete the Machine to get another host of its pool"
    );
    Some(Failure::new(Reason::UnsupportedField, message))
}
