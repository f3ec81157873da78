//! A cluster that has served never starts empty by accident (H-73).

use hosted_storage::Location;
use jiff::{SignedDuration, Timestamp};

use crate::desired::Desired;
use crate::observed::facts::{Object, PodFact, PvcFact};
use crate::observed::labels::{CLUSTER_UID, ClusterMetadata};
use crate::observed::served::{is_accepted, way_to_discard};
use crate::observed::{Observed, count, go_template};
use crate::resources::script;
use crate::storage::{claims, copies, data_volume};

/// Members of etcd that have their data are Ready long before this.
const ETCD_START: SignedDuration = SignedDuration::from_mins(1);

/// How the loss of the data shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// Too few PVCs are ones that had the data, so the pods must be stopped.
    Claims,
    /// The emptyDir has ended with its pod, so the next pod must be stopped.
    Pod,
    /// The pod finds no database and does not start k0s.
    Database,
    /// No restored member of etcd starts. Those without data wait by themselves.
    Members,
}

pub fn of(observed: &Observed, desired: &Desired<'_>) -> Option<Loss> {
    let metadata = &observed.metadata;
    let has_run = metadata.served().is_some()
        || observed.status.version.is_some()
        || observed.witnesses().next().is_some();
    // Nothing is missing if the cluster never had data, if the data is in a Snapshot, if the user has given it up, or
    // if a member of etcd is Ready, which a member without data does not become.
    if !has_run
        || copies::are_in_bucket(observed)
        || metadata.starts_empty()
        || observed.etcd_pods.iter().any(|pod| pod.fact.ready_since.is_some())
    {
        return None;
    }
    if data_volume::is_lost(observed) {
        return Some(Loss::Pod);
    }
    // A StatefulSet replaces a deleted PVC by an empty one, which lacks our label. Before the mark, so may the first one.
    let were_labelled = metadata.served().is_some()
        || go_template::is_in_control_plane(observed)
        || observed.witnesses().any(|it| !metadata.has_labelled(it));
    let has_data = |claim: &Object<PvcFact>| {
        claim.fact.phase != "Lost" && (!were_labelled || claim.labels.contains_key(CLUSTER_UID))
    };
    // A running pod keeps its PVC. If the pod that has served is still there, its PVC has lost only its labels.
    let has_served = |pod: &Object<PodFact>| metadata.served().is_some_and(|served| served.pod == pod.uid);
    let is_mounted = observed.ready() > 0
        && !desired.runs_etcd()
        && (observed.pods.iter().any(has_served) || claims::with_data(observed).next().is_none());
    // An empty majority of NATS would delete the streams that it does not know.
    let needed = if desired.runs_nats() && observed.ready() == 0 {
        desired.spec.effective_replicas() / 2 + 1
    } else {
        1
    };
    if observed.storage().location() == Location::Claims
        && !is_mounted
        && count(claims::with_data(observed).filter(|it| has_data(it)).count()) < needed
    {
        return Some(Loss::Claims);
    }
    if observed.pods.iter().any(script::found_no_data) {
        return Some(Loss::Database);
    }
    members_overdue_at(observed).filter(|at| *at <= observed.now).map(|_| Loss::Members)
}

/// When the members of a restored etcd should be Ready, if all run and none has been.
pub fn members_overdue_at(observed: &Observed) -> Option<Timestamp> {
    observed.metadata.served().filter(|served| served.uid != observed.metadata.uid)?;
    let waits = |pod: &Object<PodFact>| {
        pod.fact.running_since.is_some() && pod.fact.ready_since.or(pod.fact.unready_since).is_none()
    };
    let newest = observed.etcd_pods.iter().filter_map(|pod| pod.created).max()?;
    newest.checked_add(ETCD_START).ok().filter(|_| observed.etcd_pods.iter().all(waits))
}

impl Loss {
    /// What is missing, and the ways out.
    pub fn message(self, observed: &Observed, desired: &Desired<'_>) -> String {
        let ClusterMetadata { name, uid, .. } = &desired.metadata;
        let component = if desired.runs_etcd() { "etcd" } else { "cluster" };
        let cause = match self {
            Self::Claims => &format!(
                "its PVCs, such as {}, no longer exist or were recreated; restore all of them (with the \
                 labels app=k0smotron cluster={name} component={component} {CLUSTER_UID}={uid})",
                claims::first_with_data(desired)
            ),
            Self::Pod if claims::with_data(observed).any(|it| observed.metadata.has_labelled(it)) => {
                &format!(
                    "its database was on the emptyDir of a pod that no longer exists, but PVC {} has the copy of an unfinished \
                 move; start on that with: {}",
                    claims::first_with_data(desired),
                    data_volume::remedy(observed)
                )
            }
            Self::Pod => "its database was on the emptyDir of a pod that no longer exists",
            Self::Database => {
                "its volume has no database; restore the files or, with a hostPath, move the pod back to \
                 the node that has them"
            }
            Self::Members => {
                "no etcd member has started since the cluster was restored; if their logs are empty, their \
                 volumes are empty too, so restore the files"
            }
        };
        format!("the cluster's data is missing: {cause}. {}", way_to_discard(&desired.metadata))
    }

    /// Whether the pods must be stopped, because they would serve an empty database.
    pub fn stops_pods(self) -> bool {
        matches!(self, Self::Claims | Self::Pod)
    }
}

/// The uid of the pod for a new mark, if one is due. On an emptyDir each pod has other data, and on a PVC the pod
/// vouches for a claim that has lost its labels.
pub fn new_mark<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Option<&'a str> {
    let pod = observed
        .pods
        .iter()
        .min_by_key(|pod| pod.ordinal())
        .filter(|pod| pod.fact.ready_since.is_some() && !pod.deleting)?;
    let location = observed.storage().location();
    let is_labelled = location != Location::Claims
        || claims::with_data(observed).any(|it| observed.metadata.has_labelled(it));
    let follows_pod = location == Location::Pod || (location == Location::Claims && !desired.runs_etcd());
    let is_marked = observed
        .metadata
        .served()
        .is_some_and(|it| it.uid == observed.metadata.uid && (!follows_pod || it.pod == pod.uid));
    // The same write removes a consent that came after the data was back, and would fit the next loss.
    (is_labelled
        && !go_template::is_in_control_plane(observed)
        && (!is_marked || is_accepted(&observed.metadata)))
    .then_some(&pod.uid)
}
