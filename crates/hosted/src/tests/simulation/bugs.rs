//! Mistakes that the rules could have. They are planted in what the rules observe or plan.

use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use reconcile::{Effect, Requeue};
use serde_json::Value;

use super::database::keys_of;
use super::world::World;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PodFact};
use crate::observed::labels::CLUSTER_UID;
use crate::plan::ClusterPlan;
use crate::resources::keyring::{KEYS, fingerprint};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    WaitsForNoApiServer,
    WaitsForNoMember,
    CountsAllMembersAsReady,
    TrustsAnySnapshot,
    ReusesOldVolumes,
    NeverBlocksAMove,
    DoesNotCountRestores,
    WritesAtOnce,
    SkipsTheRewrite,
    RestoresNoKeys,
    IgnoresDeadNodes,
    TrustsTheCache,
    OverlooksDeletedPvcs,
    ForgetsTheLastGoodTemplate,
    SetsNoTimers,
    ForgetsTheLastGoodSettings,
    OverlooksComponents,
    IsolatesNoMember,
    TakesNoSnapshotBefore,
    OverlooksKeptCas,
    AdmitsAnySuccessor,
}

impl Bug {
    pub fn distort(self, observed: &mut Observed) {
        let phase = observed.data_phase();
        let has_stopped = matches!(phase, DataPhase::Stopped | DataPhase::Replacing);
        match self {
            Self::WaitsForNoApiServer if has_stopped || phase == DataPhase::Stopping => observed.pods.clear(),
            Self::WaitsForNoMember if has_stopped => observed.etcd_pods.clear(),
            Self::CountsAllMembersAsReady => {
                observed.etcd_pods.iter_mut().for_each(|pod| pod.fact.ready_since = pod.created);
            }
            Self::TrustsAnySnapshot => {
                let stored = observed.restore.snapshots.values().find_map(|it| it.spec.stored.clone());
                observed.restore.snapshots.values_mut().for_each(|it| it.spec.stored.clone_from(&stored));
            }
            Self::ReusesOldVolumes => {
                let labels = observed.claims.iter_mut().filter_map(|claim| claim.labels.get_mut(CLUSTER_UID));
                labels.for_each(|uid| uid.clone_from(&observed.metadata.uid));
            }
            Self::RestoresNoKeys => observed.restore.keyring = None,
            Self::IgnoresDeadNodes => {
                let Some(set) = &observed.control_plane else { return };
                for pod in
                    observed.pods.iter_mut().filter(|pod| observed.placement.stranded_since(pod).is_some())
                {
                    pod.annotations.insert(KEYS.into(), fingerprint(&set.fact.template()).into());
                    (pod.fact.revision, pod.fact.ready_since) =
                        (set.fact.update_revision.clone(), pod.created);
                }
            }
            Self::ForgetsTheLastGoodSettings => observed.status.health = None,
            Self::OverlooksComponents => observed.health = None,
            Self::OverlooksKeptCas if observed.secret("one-ca").is_none() => observed.secrets.clear(),
            Self::TakesNoSnapshotBefore => {
                observed.spec.backup.iter_mut().for_each(|it| it.before = Some(Vec::new()));
            }
            Self::OverlooksDeletedPvcs => observed.claims.iter_mut().for_each(|claim| claim.deleting = false),
            Self::ForgetsTheLastGoodTemplate => {
                observed
                    .control_plane
                    .iter_mut()
                    .for_each(|set| _ = set.annotations.remove("k0smotron.io/last-good-template"));
            }
            _ => {}
        }
    }

    pub fn spoil(self, plan: &mut ClusterPlan) {
        plan.disruptive &= self != Self::TrustsTheCache;
        if self == Self::SetsNoTimers {
            plan.requeue = Requeue::OnChange;
        }
        for effect in plan.effects.iter_mut().chain(&mut plan.independent) {
            match effect {
                Effect::Patch { patch, .. } if self == Self::NeverBlocksAMove => {
                    patch["metadata"]["annotations"][ANNOTATION_BLOCK_MOVE] = Value::Null;
                }
                Effect::Patch { patch, .. } if self == Self::DoesNotCountRestores => {
                    patch["data"]["restores"] = Value::Null;
                }
                _ => {}
            }
        }
    }
}

impl World {
    pub fn writing_key(&self, pod: &Object<PodFact>) -> String {
        let incoming = self.keyring.as_ref().and_then(|it| it.fact().incoming.as_deref());
        let hasty = keys_of(pod).find(|key| self.bug == Some(Bug::WritesAtOnce) && Some(*key) == incoming);
        hasty.or(keys_of(pod).next()).unwrap().to_owned()
    }
}
