//! What happens while a cluster is down or wakes up.

use api::reasons::cluster::control_plane_functional::HIBERNATED;

use crate::hibernation;
use crate::preflight::mode;
use crate::proposal::{Progress, Proposal, Step};
use crate::situation::Situation;

/// Only declares all objects, so that their new sizes and templates come before any step that would judge the pods. An
/// operation that keeps the cluster down gives its progress in `offline`.
pub(crate) fn propose<'a>(situation: &'a Situation<'a>, offline: Option<Progress>) -> Proposal<'a> {
    let observed = situation.observed;
    let etcd_is_stopped =
        situation.membership.as_ref().is_some_and(|etcd| etcd.replicas == Some(0) && !etcd.claims.is_empty());
    let progress = if mode::is_down(observed) {
        offline.unwrap_or_else(|| Progress::new(HIBERNATED.name, "the cluster is hibernated"))
    } else if etcd_is_stopped || (hibernation::is_stopped(observed) && situation.replicas > 0) {
        Progress::new("Waking", "the cluster wakes up")
    } else {
        return Proposal::default();
    };
    Proposal::step(Step::declare(situation, progress))
}
