//! Hosts in different sites can have the same address, and so the same provider ID. In one Cluster, their Machines
//! would be linked to the same Node.

use api::RemoteMachine;
use cluster_api::cluster_name_label;
use kube::ResourceExt as _;

use super::objects::provider_id;
use super::observe::{Observed, touched_host};
use crate::failure::{Failure, Reason};
use crate::names::SSH_HOST_KEY;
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

/// One host can be reached on several routes. Before a reset, only different host keys show that there are two.
pub(super) fn may_be_same_host(one: &RemoteMachine, other: &RemoteMachine) -> bool {
    let keys = [one, other].map(|it| it.annotations().get(SSH_HOST_KEY));
    let keys_differ = matches!(keys, [Some(one), Some(other)] if one != other);
    let both = Endpoint::of(&one.spec).zip(Endpoint::of(&other.spec));
    both.is_some_and(|(one, other)| one == other || (one.is_namesake(&other) && !keys_differ))
}

#[test]
fn r47_a_copy_with_another_jump_host_may_be_the_same_host_unless_the_keys_differ() {
    let remote = |jump: &str, key: Option<&str>| {
        let spec = serde_json::json!({"spec": {"address": "10.0.0.1", "jumpHost": {"address": jump}}});
        let mut remote: RemoteMachine = serde_json::from_value(spec).unwrap();
        remote.annotations_mut().extend(key.map(|key| (SSH_HOST_KEY.to_owned(), key.to_owned())));
        remote
    };
    let east = remote("east", Some("a"));
    let west = [None, Some("a"), Some("b")].map(|key| may_be_same_host(&east, &remote("west", key)));
    assert_eq!(west, [true, true, false]);
    assert!(may_be_same_host(&east, &remote("east", Some("b"))));
}
