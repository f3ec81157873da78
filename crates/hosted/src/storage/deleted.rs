//! PVCs of the database that have been deleted, and last only as long as their pods (H-98).

use hosted_storage::Location;
use k0s::quorum;

use super::claims;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PodFact, PvcFact};
use crate::resources::script;

pub struct Deleted<'a> {
    observed: &'a Observed,
    pub in_use: Vec<(&'a Object<PvcFact>, &'a Object<PodFact>)>,
    /// The other PVCs are too few for a quorum.
    pub are_needed: bool,
}

/// The deleted PVCs, if the database cannot spare them.
pub fn needed(observed: &Observed) -> Option<Deleted<'_>> {
    of(observed).filter(|deleted| deleted.are_needed)
}

/// Whether a deleted PVC would end with this pod.
pub fn ends_with(observed: &Observed, pod: &str) -> bool {
    claims::with_data(observed).any(|claim| claim.deleting && claim.name.ends_with(pod))
}

/// The deleted PVCs, unless a final Snapshot has their data.
pub fn of(observed: &Observed) -> Option<Deleted<'_>> {
    let is_saved = observed.data_phase() == DataPhase::Stopped && observed.saved_as().is_some();
    if is_saved
        || observed.storage().location() != Location::Claims
        || observed.claims.iter().all(|claim| !claim.deleting)
    {
        return None;
    }
    let (set, pods) = if observed.storage().runs_etcd() {
        (&observed.etcd, &observed.etcd_pods)
    } else {
        (&observed.control_plane, &observed.pods)
    };
    let record = observed.etcd_record();
    // Each pod with the uid of its PVC, as far as that is recorded.
    let voters: Vec<(&str, &str)> = match &record {
        Some(record) => record.members.iter().map(|it| (&*it.name, &*it.claim)).collect(),
        None => pods.iter().map(|pod| (&*pod.name, "")).collect(),
    };
    // A lost PVC has no data, and neither has one that replaced the recorded PVC of a member.
    let claim_of = |(pod, uid): (&str, &str)| {
        claims::with_data(observed)
            .find(|it| it.name.ends_with(pod) && (uid.is_empty() || it.uid == uid) && it.fact.phase != "Lost")
    };
    let (deleted, durable): (Vec<_>, Vec<_>) =
        voters.iter().copied().filter_map(claim_of).partition(|claim| claim.deleting);
    let end = set.as_ref().map_or(i32::MAX, |set| set.fact.replicas);
    let in_use = deleted.into_iter().filter_map(|claim| {
        // A pod that is ending, or that its StatefulSet is about to remove, cannot keep the PVC any more.
        let pod = pods
            .iter()
            .find(|pod| claim.name.ends_with(&pod.name) && !pod.deleting && pod.ordinal() < Some(end))?;
        // A PVC on which no database has ever run is no loss, and must not hold up a restart.
        let has_data =
            observed.has_served() && observed.metadata.has_labelled(claim) && !script::found_no_data(pod);
        (has_data || pod.fact.ready_since.or(pod.fact.unready_since).is_some()).then_some((claim, pod))
    });
    let are_needed = durable.len() < quorum(voters.len());
    Some(Deleted { observed, in_use: in_use.collect(), are_needed }).filter(|it| !it.in_use.is_empty())
}

impl Deleted<'_> {
    /// The warning, and how to keep the data.
    pub fn message(&self) -> String {
        let names = self.in_use.iter().map(|(claim, _)| &*claim.name).collect::<Vec<_>>().join(", ");
        if !self.are_needed {
            // Replacing a member while another is down could cost the quorum, so the message offers no command then.
            let is_down = |pod: &&Object<PodFact>| {
                pod.fact.ready_since.is_none() && !ends_with(self.observed, &pod.name)
            };
            let down = self.observed.etcd_pods.iter().find(is_down);
            let next = down.map_or_else(
                || self.command(),
                |pod| format!("do not delete any pod until {} is Ready", pod.name),
            );
            return format!(
                "PVCs {names} have been deleted, and their data is lost when their pods stop; replace their \
                 etcd members while the other members are healthy: {next}"
            );
        }
        // The Job that saves sqlite would have to mount the deleted PVC, which the scheduler refuses.
        let can_save = self.observed.storage().runs_etcd() && self.observed.spec.backup.is_some();
        let next = if self.observed.etcd_pods.len() > 2 {
            "delete their pods one at a time, each only while EtcdHealthy is True"
        } else {
            "delete their pods, and bind new PVCs to these volumes"
        };
        format!(
            "PVCs {names} have been deleted, and the database is lost when their pods stop; before any pod \
             restarts, set persistentVolumeReclaimPolicy to Retain on their PersistentVolumes{}. Then \
             {next}",
            if can_save { ", and take a Snapshot" } else { "" }
        )
    }

    /// The command that gives up the data on the deleted PVCs.
    pub fn command(&self) -> String {
        let pods: Vec<_> = self.in_use.iter().map(|(_, pod)| &*pod.name).collect();
        format!("kubectl delete pod -n {} {}", self.observed.metadata.namespace, pods.join(" "))
    }
}
