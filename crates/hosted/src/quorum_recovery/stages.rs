//! The next step in the recovery of a lost quorum (H-124 to H-126). Each stage is recorded before anything follows from it:
//!
//! 1. The user has confirmed the present offer: begin. Any other confirmation is removed.
//! 2. `Checking`: stop all pods, and try the survivor's database on a copy. Cancel if the confirmation is withdrawn, if the
//!    quorum returns before the pods have stopped, or if a PVC would end with its pod.
//! 3. `Rewriting`: make the survivor the only member of a new etcd, and record that.
//! 4. `Starting`: when an API server is Ready, the membership steps delete the other PVCs. Then end, so that they add
//!    members.

use api::quorum::{RECOVER_ETCD, RecoveryOffer};
use api::reasons::cluster::restoring as reasons;
use cluster_api::Reason;
use jiff::{SignedDuration, Timestamp};

use crate::etcd::membership::Membership;
use crate::observed::Observed;
use crate::observed::etcd_readiness::EtcdReadiness;
use crate::observed::members_record::{MembersRecord, Phase, RecordedMember};
use crate::observed::survivor::{QuorumRecovery, Stage};
use crate::preflight::permits::Disruption;
use crate::preflight::stopping::unless_gone;
use crate::storage::deleted;

/// A pod without data uses all of its grace period. Its node is suspected only if the kubelet has not ended it this much later.
const KILLING: SignedDuration = SignedDuration::from_secs(20);

impl QuorumStep {
    /// What the step needs a permit for.
    pub fn disruption(&self) -> Option<Disruption> {
        match self {
            Self::Begin(_) => Some(Disruption::RecoverQuorum),
            Self::DeletePod(_) => Some(Disruption::ScaleDown),
            Self::Record(..) | Self::CreatePod(_) | Self::Withdraw => None,
        }
    }
}

pub enum Next {
    Write(QuorumStep),
    /// Wait, and look again at this time.
    Wait(Reason, String, Option<Timestamp>),
}

/// What the recovery does or waits for, unless other operations may go on.
pub fn next(observed: &Observed, etcd: &Membership, offer: Option<&RecoveryOffer>) -> Option<Next> {
    let (record, recovery) = (etcd.record.as_ref()?, observed.quorum_recovery());
    let step = |step| Some(Next::Write(step));
    let name = recovery.as_ref().and_then(|it| it.pod(&observed.names()));
    // A pod that is ending is of an attempt that was cancelled.
    let (pod, former): (Vec<_>, Vec<_>) =
        observed.quorum.pods.iter().partition(|pod| Some(&pod.name) == name.as_ref() && !pod.deleting);
    if let Some(pod) = former.iter().find(|pod| !pod.deleting) {
        return step(QuorumStep::DeletePod(pod.name.clone()));
    }
    let Some(recovery) = recovery else {
        observed.metadata.annotations.get(RECOVER_ETCD)?;
        return step(
            offer.and_then(|it| confirmed(observed, it)).map_or(QuorumStep::Withdraw, QuorumStep::Begin),
        );
    };
    let end = QuorumStep::Record(Box::new(record.clone()), None);
    let Some(name) = name else {
        // The other members' PVCs are deleted only once the survivor serves, and the recovery lasts until they are
        // gone, so that no new member starts on the data of the former etcd.
        let are_deleted = etcd.claims.iter().all(|claim| !record.retired.contains(&claim.uid));
        return step(end).filter(|_| observed.ready() > 0 && are_deleted);
    };
    if is_cancelled(observed, record, &recovery) {
        return step(end);
    }
    // The survivor's database must not be touched while its member runs, and no former member may go on serving.
    let earlier = observed.now - KILLING;
    let stopping = unless_gone(earlier, observed.control_plane.as_ref(), &observed.pods)
        .or_else(|| unless_gone(earlier, observed.etcd.as_ref(), &observed.etcd_pods));
    if let Some((message, timer)) = stopping {
        return Some(Next::Wait(reasons::STOPPING, message, timer.map(|at| at + KILLING)));
    }
    // These pods belong to no StatefulSet, so their changes trigger no reconcile.
    let wait = |message: String, seconds| {
        let timer = observed.now.checked_add(SignedDuration::from_secs(seconds)).ok();
        Some(Next::Wait(reasons::FILLING_VOLUME, message, timer))
    };
    if let Some(pod) = former.first() {
        return wait(format!("waiting for pod {} to end", pod.name), 1);
    }
    if observed.etcd.is_none() {
        return wait(
            "waiting for the StatefulSet of etcd, from whose template the next pod is made".to_owned(),
            2,
        );
    }
    let Some(pod) = pod.first() else { return step(QuorumStep::CreatePod(name)) };
    match (pod.fact.ready_since, pod.fact.cause(), recovery.stage) {
        // The check has passed on a copy. The real database is rewritten only after that is recorded.
        (Some(_), _, Stage::Checking) => step(QuorumStep::Record(
            Box::new(record.clone()),
            Some(QuorumRecovery { stage: Stage::Rewriting, ..recovery }),
        )),
        (Some(_), ..) => {
            let record = Box::new(of_survivor(etcd, &recovery));
            step(QuorumStep::Record(record, Some(QuorumRecovery { stage: Stage::Starting, ..recovery })))
        }
        (None, None, _) => wait(format!("pod {name} works on its database"), 2),
        (None, Some(cause), Stage::Checking) => wait(
            format!(
                "recovery pod {name} fails: {cause}; no data has changed. Fix that error. If the fix is a \
                 change to the spec, first cancel the recovery by removing the annotation {RECOVER_ETCD}"
            ),
            10,
        ),
        (None, Some(cause), _) => wait(
            format!(
                "recovery pod {name} fails: {cause}; fix that error, and delete the pod to retry. Changes \
                 to the spec do not affect this pod"
            ),
            10,
        ),
    }
}

/// The recovery that the user has asked for. The confirmation fits only the data that the user has been shown.
fn confirmed(observed: &Observed, offer: &RecoveryOffer) -> Option<QuorumRecovery> {
    let confirmation = offer
        .confirmation
        .clone()
        .filter(|it| observed.metadata.annotations.get(RECOVER_ETCD) == Some(it))?;
    let survivor = offer.members.iter().find(|it| Some(&it.name) == offer.survivor.as_ref())?;
    Some(QuorumRecovery {
        stage: Stage::Checking,
        survivor: survivor.name.clone(),
        claim: observed.etcd_claim(&survivor.name)?.uid.clone(),
        confirmation,
        // As in a restore: no database writes once a microsecond, so no client has seen this revision.
        bump: observed.now.as_microsecond().saturating_sub(survivor.revision?).max(1),
    })
}

fn is_cancelled(observed: &Observed, record: &MembersRecord, recovery: &QuorumRecovery) -> bool {
    let has_volume = observed.etcd_claim(&recovery.survivor).is_some_and(|claim| claim.uid == recovery.claim);
    let is_desired = observed.metadata.annotations.get(RECOVER_ETCD) == Some(&recovery.confirmation)
        && !EtcdReadiness::of(observed, Some(record)).has_quorum()
        && deleted::of(observed).is_none();
    // A rewrite cannot be undone, so after the check only the loss of the survivor's PVC ends the recovery.
    !has_volume || (recovery.stage == Stage::Checking && !is_desired)
}

/// The record of the new etcd. It gives no pod a file with which it could start without data.
fn of_survivor(etcd: &Membership, recovery: &QuorumRecovery) -> MembersRecord {
    let (name, claim) = (recovery.survivor.clone(), recovery.claim.clone());
    MembersRecord {
        phase: Phase::Running,
        retired: etcd.claims.iter().map(|it| it.uid.clone()).filter(|uid| *uid != claim).collect(),
        members: vec![RecordedMember { name, claim, ..RecordedMember::default() }],
        replaced: etcd.replace.clone(),
        ..MembersRecord::default()
    }
}

/// A write of a recovery, which is the only one of its reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumStep {
    /// Record that this recovery begins.
    Begin(QuorumRecovery),
    /// Record these members, and this stage or the end of the recovery.
    Record(Box<MembersRecord>, Option<QuorumRecovery>),
    /// Create the pod of this name.
    CreatePod(String),
    /// Delete the pod of this name, whose stage is over.
    DeletePod(String),
    /// Remove a confirmation that fits no offer. It might fit again days later.
    Withdraw,
}
