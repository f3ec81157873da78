//! Volumes that grow (H-35).
//!
//! 1. PVCs whose volumes are too small ask for the new size, if the API server accepts that for all of them.
//! 2. The storage provider grows the volumes, and the kubelet their file systems.
//! 3. A pod whose file system does not grow while it runs restarts, by the rules of [`crate::rollout::restart`].
//! 4. The StatefulSet is replaced by one that creates larger PVCs, see [`super::replacement`].
//!
//! The step follows from the PVCs and the StatefulSet alone, so a manager that has restarted goes on where it was.

use std::collections::BTreeMap;

use api::quantity::{differ, is_less};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::claims::claims_of;
use super::self_growth;
use super::volumes::{Size, sizes};
use crate::desired::Desired;
use crate::observed::facts::{Object, PvcFact, StatefulSetFact};
use crate::observed::{Observed, RefusedExpansion, go_template};

/// How long the kubelet gets to grow a file system that is in use. Most storage drivers can, but the kubelet finds out
/// only when it syncs the pod, at most a minute and a half later. Until then the PVC looks like one that needs a restart.
const KUBELET_TIMEOUT: SignedDuration = SignedDuration::from_mins(3);

/// The volumes of a StatefulSet, while they or its claim template do not have the size in the spec.
pub struct Growth<'a> {
    pub size: Size<'a>,
    /// The PVCs whose volumes are smaller.
    small: Vec<&'a Object<PvcFact>>,
    /// How long the kubelet gets before a pod restarts; `None` while no pod restarts for this growth.
    grace_period: Option<SignedDuration>,
}

/// What a growth waits for, in the order of the steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// A PVC does not ask for the size yet.
    Requesting,
    /// The storage provider.
    GrowingVolumes,
    /// The kubelet, or the restart of a pod.
    GrowingFileSystems,
    /// The StatefulSet still creates PVCs of the former size.
    ReplacingStatefulSet,
}

/// The growths of a cluster, that of etcd first.
pub fn of<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Vec<Growth<'a>> {
    let growth = |size: Size<'a>| {
        // The size of a PVC cannot change before it is bound. If its volume is too small then, it grows too.
        let too_small = |claim: &&Object<PvcFact>| {
            // The file system of a former replica grows when a pod mounts it again.
            let unused = claim.ordinal().is_some_and(|ordinal| ordinal >= size.set.fact.replicas);
            let has = if unused && claim.fact.file_system_pending.is_some() {
                &claim.fact.requested
            } else {
                &claim.fact.capacity
            };
            claim.fact.phase == "Bound" && !claim.deleting && is_less(has, &size.desired)
        };
        let small: Vec<_> = claims_of(observed, &size.template, &size.set.name).filter(too_small).collect();
        // Members restart for their quota anyway, and may be full before the kubelet has had its time.
        // One that is not Ready would restart without regard to the others.
        let hurries = size.set.name == desired.names.etcd()
            && self_growth::is_pressing(observed)
            && observed.etcd_pods.iter().all(|pod| pod.fact.ready_since.is_some());
        let grace_period = if hurries { SignedDuration::ZERO } else { KUBELET_TIMEOUT };
        let grace_period = (!self_growth::can_wait(observed, &size)).then_some(grace_period);
        (!small.is_empty() || size.differs()).then_some(Growth { size, small, grace_period })
    };
    let mut all: Vec<_> = sizes(observed, desired)
        .into_iter()
        .filter(|size| !size.shrinks(observed) && !go_template::is_in(size.set))
        .filter_map(growth)
        .collect();
    // The successor of a StatefulSet gets the sizes of all its volumes, and one that no provider has could not be corrected then.
    let growing: Vec<_> = all.iter().filter(|it| !it.small.is_empty()).map(|it| &it.set().name).collect();
    all.retain(|it| {
        !it.small.is_empty()
            || it.set().fact.recorded
            || it.set().deleting
            || !growing.contains(&&it.set().name)
    });
    all
}

impl<'a> Growth<'a> {
    pub fn set(&self) -> &'a Object<StatefulSetFact> {
        self.size.set
    }

    /// The PVCs that must ask for the size. One may ask for more, which the provider could not give.
    pub fn to_request(&self) -> Vec<&'a Object<PvcFact>> {
        self.small.iter().copied().filter(|claim| !self.is_requested(claim)).collect()
    }

    fn is_requested(&self, claim: &Object<PvcFact>) -> bool {
        !differ(&claim.fact.requested, &self.size.desired)
    }

    /// The part of a PVC that asks for the size.
    pub fn request(&self) -> Value {
        json!({"spec": {"resources": {"requests": {"storage": self.size.desired}}}})
    }

    /// What the growth waits for.
    pub fn stage(&self) -> Stage {
        self.slowest().map_or(Stage::ReplacingStatefulSet, |claim| self.stage_of(claim))
    }

    /// The other volume of a pod still grows, but the successor of their StatefulSet would have both sizes.
    pub fn is_held_up_by(&self, refused: &RefusedExpansion) -> bool {
        refused.field == self.size.field
            || (refused.set == self.set().name && self.stage() == Stage::ReplacingStatefulSet)
    }

    fn slowest(&self) -> Option<&'a Object<PvcFact>> {
        self.small.iter().copied().min_by_key(|claim| self.stage_of(claim))
    }

    fn stage_of(&self, claim: &Object<PvcFact>) -> Stage {
        if !self.is_requested(claim) {
            Stage::Requesting
        } else if claim.fact.file_system_pending.is_none() {
            Stage::GrowingVolumes
        } else {
            Stage::GrowingFileSystems
        }
    }

    /// By the name of a pod: the time at which it restarts, if it is older, so that its file system grows.
    pub fn restarts(&self) -> BTreeMap<String, Timestamp> {
        let restart = |claim: &&Object<PvcFact>| {
            let pod = format!("{}-{}", self.set().name, claim.ordinal()?);
            Some((pod, claim.fact.file_system_pending?.checked_add(self.grace_period?).ok()?))
        };
        self.small.iter().filter_map(restart).collect()
    }

    /// What the growth waits for, in words.
    pub fn message(&self) -> String {
        let size = &self.size.desired;
        let Some(claim) = self.slowest() else {
            return format!(
                "StatefulSet {} is replaced once its other changes are complete, so that new PVCs have \
                 {size}; its pods keep running",
                self.set().name
            );
        };
        let name = &claim.name;
        let waits = match self.stage_of(claim) {
            Stage::GrowingFileSystems if self.grace_period.is_none() => {
                format!(
                    "the file system of PVC {name} has to grow to {size}; its pod restarts for that when space is short, \
                     or as soon as you set maxSize"
                )
            }
            Stage::GrowingFileSystems => format!(
                "the file system of PVC {name} has to grow to {size}; its pod restarts once if that does not happen within \
                 {} minutes",
                KUBELET_TIMEOUT.as_mins()
            ),
            _ => format!("waiting for the storage provider to grow PVC {name} to {size}"),
        };
        claim.fact.resize_error.iter().fold(waits, |waits, error| format!("{waits}: {error}"))
    }
}
