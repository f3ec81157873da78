//! The preflight of every disruption: one table says which state blocks it (H-103).

use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, StatefulSetFact};

/// One of the two StatefulSets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatefulSetRole {
    ControlPlane,
    Etcd,
}

impl StatefulSetRole {
    pub const BOTH: [Self; 2] = [Self::Etcd, Self::ControlPlane];

    pub fn pods(self, observed: &Observed) -> &[Object<PodFact>] {
        if self == Self::Etcd { &observed.etcd_pods } else { &observed.pods }
    }

    pub fn of(self, observed: &Observed) -> Option<&Object<StatefulSetFact>> {
        if self == Self::Etcd { observed.etcd.as_ref() } else { observed.control_plane.as_ref() }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
pub enum Urgency {
    Routine,
    /// The API has a new address, certificates expire within days, etcd is full, or a database will be full without the
    /// space to which its volumes have grown by themselves.
    Urgent,
    /// The pod does not work anyway.
    Repair,
    /// The pod does not work anyway, and no deleted PVC ends with it.
    SafeRepair,
}

/// What can cost a pod, the quorum or data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disruption {
    NewTemplate(StatefulSetRole, Urgency),
    Restart(StatefulSetRole, Urgency),
    Surge(Urgency),
    ForceDelete,
    /// Removes pods that hold no data which counts.
    ScaleDown,
    Hibernate,
    ScaleToZero(StatefulSetRole),
    /// Removes an etcd member that still has its data.
    RemoveMember,
    /// Stops all pods, and gives up all members of etcd but one.
    RecoverQuorum,
    /// Creates a StatefulSet again, for larger volumes.
    Recreate(StatefulSetRole, Urgency),
    /// Deletes PVCs that have never had a volume and their StatefulSet, in a cluster that has never served.
    CorrectVolumes,
    Defragment(Urgency),
    /// Deletes data that a Snapshot or other members have, or that the user has given up.
    DiscardData,
}

/// A state in which some disruptions would do harm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blocker {
    CertificatesUnusable,
    CertificatesIncomplete,
    KeysUnusable,
    DataSourceMissing,
    DataEndsWithPods,
    /// A database that matters is on the emptyDir of the pod that would be replaced.
    DatabaseOnEmptyDir,
    /// The only copy of the data is on a cordoned node, on which no new pod could start.
    NodeDraining(StatefulSetRole),
    /// The database cannot spare the deleted PVCs that these pods keep alive.
    PvcsDeleted(StatefulSetRole),
    AnyPvcDeleted,
    UpgradeBlocked,
    EtcdUpgradeBlocked,
    /// The image of the new template is being tried, or has failed that.
    ImageUnproven,
    /// The new template would begin a minor upgrade, and the Snapshot before that is not stored.
    SnapshotMissing(StatefulSetRole),
    /// The cluster is meant to have no pods.
    Down,
    TemplateHeldBack,
    /// The StatefulSet is about to get another template, perhaps because a mistake was taken back.
    TemplateChanging(StatefulSetRole),
    /// The API server would refuse the pod that follows a restart.
    SuccessorRefused(StatefulSetRole),
    MostNodesDown,
    /// A pod cannot be stopped, and a member in it may come back by itself.
    PodOnDeadNode,
    QuorumLost,
    EtcdDegraded,
    TwoMembers,
    MemberChanging,
    /// A change of the members is due, and cannot begin yet.
    MemberWaiting,
    EtcdRestarting,
    /// A component that works in an outdated pod fails in a new one, or has not started there yet.
    ComponentsUnproven,
    /// The Job of a Snapshot may have the volume mounted, so the kubelet would not open it to the next pod's user.
    VolumeInUse,
    SurgeEnding,
    SecondPodUnsafe,
    WindowClosed,
}

/// All blockers, in the order in which they are reported.
pub const BLOCKERS: &[Blocker] = &[
    Blocker::CertificatesUnusable,
    Blocker::CertificatesIncomplete,
    Blocker::KeysUnusable,
    Blocker::DataSourceMissing,
    Blocker::DataEndsWithPods,
    Blocker::DatabaseOnEmptyDir,
    Blocker::NodeDraining(StatefulSetRole::ControlPlane),
    Blocker::NodeDraining(StatefulSetRole::Etcd),
    Blocker::PvcsDeleted(StatefulSetRole::ControlPlane),
    Blocker::PvcsDeleted(StatefulSetRole::Etcd),
    Blocker::AnyPvcDeleted,
    Blocker::UpgradeBlocked,
    Blocker::EtcdUpgradeBlocked,
    Blocker::ImageUnproven,
    Blocker::SnapshotMissing(StatefulSetRole::ControlPlane),
    Blocker::SnapshotMissing(StatefulSetRole::Etcd),
    Blocker::Down,
    Blocker::TemplateHeldBack,
    Blocker::TemplateChanging(StatefulSetRole::ControlPlane),
    Blocker::TemplateChanging(StatefulSetRole::Etcd),
    Blocker::SuccessorRefused(StatefulSetRole::ControlPlane),
    Blocker::SuccessorRefused(StatefulSetRole::Etcd),
    Blocker::MostNodesDown,
    Blocker::PodOnDeadNode,
    Blocker::QuorumLost,
    Blocker::EtcdDegraded,
    Blocker::TwoMembers,
    Blocker::MemberChanging,
    Blocker::MemberWaiting,
    Blocker::EtcdRestarting,
    Blocker::ComponentsUnproven,
    Blocker::VolumeInUse,
    Blocker::SurgeEnding,
    Blocker::SecondPodUnsafe,
    Blocker::WindowClosed,
];

/// The table of permits.
#[allow(clippy::enum_glob_use)] // it reads as a table only without the prefixes
pub fn blocks(blocker: Blocker, disruption: Disruption) -> bool {
    use {Blocker::*, Disruption::*, StatefulSetRole::*, Urgency::*};
    let is = |any: &[Blocker]| any.contains(&blocker);
    let like = |other| blocks(blocker, other);
    match disruption {
        // While the cluster is down, one version could follow another that has never run.
        NewTemplate(Etcd, Urgent) => {
            is(&[CertificatesIncomplete, Down, EtcdUpgradeBlocked, SnapshotMissing(Etcd)])
        }
        NewTemplate(set, _) => {
            is(&[
                CertificatesIncomplete,
                Down,
                UpgradeBlocked,
                ImageUnproven,
                SnapshotMissing(set),
                KeysUnusable,
                DataSourceMissing,
            ]) || (set == ControlPlane && is(&[DatabaseOnEmptyDir]))
        }
        // A new pod could not start, or would start with a CA that nobody trusts (H-9).
        Restart(set, SafeRepair) => {
            is(&[CertificatesUnusable, NodeDraining(set)])
                || (set == ControlPlane && is(&[DatabaseOnEmptyDir]))
        }
        Restart(set, Repair) => like(Restart(set, SafeRepair)) || is(&[PvcsDeleted(set)]),
        Restart(Etcd, Urgent) => {
            like(Restart(Etcd, Repair))
                || is(&[TemplateChanging(Etcd), SuccessorRefused(Etcd), EtcdDegraded, MemberChanging])
        }
        Restart(Etcd, Routine) => like(Restart(Etcd, Urgent)) || is(&[TwoMembers, WindowClosed]),
        // The second pod goes first, or it would take the room of the first one.
        Restart(ControlPlane, Urgent) => {
            like(Restart(ControlPlane, Repair))
                || is(&[
                    TemplateChanging(ControlPlane),
                    SuccessorRefused(ControlPlane),
                    QuorumLost,
                    SurgeEnding,
                ])
        }
        Restart(ControlPlane, Routine) => {
            like(Restart(ControlPlane, Urgent))
                || is(&[
                    EtcdDegraded,
                    MemberChanging,
                    MemberWaiting,
                    EtcdRestarting,
                    ComponentsUnproven,
                    VolumeInUse,
                    WindowClosed,
                ])
        }
        Surge(urgency) => like(Restart(ControlPlane, urgency)) || is(&[SecondPodUnsafe]),
        ForceDelete => is(&[CertificatesUnusable, MostNodesDown]),
        Hibernate => is(&[DataSourceMissing, DataEndsWithPods, PvcsDeleted(ControlPlane), PvcsDeleted(Etcd)]),
        // If the record of the StatefulSet were lost, nothing would hold its template back any more.
        Recreate(ControlPlane, _) => is(&[TemplateHeldBack]),
        Recreate(Etcd, Urgent) => is(&[MemberChanging]),
        Recreate(Etcd, _) => is(&[TemplateHeldBack, MemberChanging]),
        Defragment(urgency) => urgency == Routine && is(&[EtcdRestarting]),
        ScaleToZero(set) => is(&[PvcsDeleted(set)]),
        RecoverQuorum => is(&[CertificatesUnusable, AnyPvcDeleted, Down, PodOnDeadNode]),
        RemoveMember => is(&[AnyPvcDeleted]),
        ScaleDown | CorrectVolumes | DiscardData => false,
    }
}

/// Proof that the table allows one disruption. Only [`request`] can make one.
#[derive(Clone, Copy, Debug)]
pub struct Permit(Disruption);

impl Permit {
    pub fn disruption(self) -> Disruption {
        self.0
    }
}

/// The permit for a disruption, or the first blocker that applies and stands in its way.
pub fn request(disruption: Disruption, applies: impl Fn(Blocker) -> bool) -> Result<Permit, Blocker> {
    let found = BLOCKERS.iter().find(|blocker| blocks(**blocker, disruption) && applies(**blocker));
    found.map_or(Ok(Permit(disruption)), |blocker| Err(*blocker))
}
