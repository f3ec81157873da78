//! Which blockers apply. Each is evaluated only when the table asks for it.

use super::keys;
use super::mode::{self, Cause, Mode};
use super::permits::{self, Blocker, Disruption, Permit, StatefulSetRole};
use crate::data_loss::loss::Loss;
use crate::desired::pod_security;
use crate::etcd::membership::MemberStep;
use crate::hibernation;
use crate::nodes::{dead, only_copy};
use crate::observed::data_record::DataPhase;
use crate::observed::etcd_readiness::EtcdReadiness;
use crate::rollout::restart::Restart;
use crate::rollout::{surge, upgrade, window};
use crate::situation::Situation;
use crate::storage::{database_in_pod, deleted};
use crate::takeover::conversion::Conversion;

impl Situation<'_> {
    pub(crate) fn permit(&self, disruption: Disruption) -> Result<Permit, Blocker> {
        permits::request(disruption, |blocker| self.has(blocker))
    }

    /// The StatefulSet that holds the database, if any does.
    pub(crate) fn database(&self) -> StatefulSetRole {
        if self.desired.runs_etcd() { StatefulSetRole::Etcd } else { StatefulSetRole::ControlPlane }
    }

    /// Whether a control plane that wakes up still waits for etcd. A member that does not come back must not keep it asleep.
    pub(crate) fn waits_for_etcd(&self) -> bool {
        self.membership.is_some()
            && hibernation::is_stopped(self.observed)
            && !EtcdReadiness::of(self.observed, self.record()).has_woken_up()
    }

    fn has(&self, blocker: Blocker) -> bool {
        let (observed, etcd) = (self.observed, self.membership.as_ref());
        let readiness = EtcdReadiness::of(observed, self.record());
        match blocker {
            Blocker::CertificatesUnusable => self.certificates.unusable,
            // The pods mount the Secrets of all CAs, so none can start before those exist.
            Blocker::CertificatesIncomplete => {
                self.certificates.problem.is_some() || self.certificates.digest.is_none()
            }
            Blocker::KeysUnusable => self.rotation.holds_servers(),
            Blocker::DataSourceMissing => observed.source.missing().is_some(),
            Blocker::DataEndsWithPods => hibernation::data_loss(observed).is_some(),
            Blocker::DatabaseOnEmptyDir => self.keeps_pod,
            Blocker::NodeDraining(set) => set == self.database() && only_copy::draining(observed).is_some(),
            Blocker::PvcsDeleted(set) => set == self.database() && deleted::needed(observed).is_some(),
            Blocker::AnyPvcDeleted => deleted::of(observed).is_some(),
            Blocker::UpgradeBlocked => self.blocked.is_some(),
            Blocker::EtcdUpgradeBlocked => {
                self.blocked.is_some() && upgrade::blocked_etcd(observed, &self.desired).is_some()
            }
            Blocker::ImageUnproven => self.image_is_unproven(),
            Blocker::SnapshotMissing(set) => {
                self.held_upgrade.as_ref().is_some_and(|it| it.sets.contains(&set))
            }
            // The pods that recover a quorum are made from the template of etcd, so a deleted StatefulSet must come back.
            Blocker::Down => {
                mode::is_down(observed) && !(observed.stops_for_quorum() && observed.etcd.is_none())
            }
            Blocker::TemplateHeldBack => self.templates_held_back,
            Blocker::TemplateChanging(StatefulSetRole::ControlPlane) => {
                self.template.as_ref().is_some_and(|it| it.is_new)
            }
            Blocker::TemplateChanging(StatefulSetRole::Etcd) => {
                self.etcd_template.as_ref().is_some_and(|it| it.is_new)
            }
            Blocker::SuccessorRefused(set) => set.of(observed).is_some_and(|set| {
                observed.refused_successors.iter().any(|refused| refused.revision == set.fact.update_revision)
            }),
            Blocker::MostNodesDown => dead::most_are_down(observed),
            Blocker::PodOnDeadNode => dead::dead_node(observed).is_some(),
            Blocker::QuorumLost => etcd.is_some() && !readiness.has_quorum(),
            Blocker::EtcdDegraded => etcd.is_some() && !readiness.is_complete(),
            Blocker::TwoMembers => self.record().is_some_and(|record| record.members.len() == 2),
            Blocker::MemberChanging => {
                self.record().is_some_and(|record| record.joining.is_some())
                    || !matches!(self.member_step, MemberStep::Nothing | MemberStep::Wait(_))
            }
            Blocker::MemberWaiting => matches!(self.member_step, MemberStep::Wait(_)),
            Blocker::EtcdRestarting => {
                !matches!(self.etcd_restart.restart, Restart::Nothing | Restart::OutsideWindow(_))
            }
            Blocker::ComponentsUnproven => self.halt().is_some(),
            Blocker::VolumeInUse => {
                observed.restore.pending.is_some() && pod_security::hands_over_sqlite(observed)
            }
            Blocker::SurgeEnding => surge::check_ends(observed, self.template.as_ref()),
            Blocker::SecondPodUnsafe => database_in_pod::forbids_second_pod(observed),
            Blocker::WindowClosed => {
                window::closed_until(&observed.spec, observed.now).is_some() && !surge::has_begun(observed)
            }
        }
    }
}

impl Situation<'_> {
    pub(crate) fn derive_mode(&self) -> Mode {
        let (observed, template) = (self.observed, self.template.as_ref());
        let is_stopped = hibernation::is_stopped(observed);
        let has_ended = observed.pods.is_empty() && (is_stopped || observed.control_plane.is_none());
        match mode::operation(observed) {
            Some(cause) if has_ended && observed.data_phase() != DataPhase::Stopping => Mode::Stopped(cause),
            Some(cause) => Mode::Stopping(cause),
            None if self.loss.is_some_and(Loss::stops_pods) => Mode::Stopped(Cause::DataLost),
            None if hibernation::waits_for_data_source(observed, template) => {
                Mode::Stopping(Cause::StaleTemplate("data source"))
            }
            // A restore has brought keys that the template lacks.
            None if is_stopped && template.is_some_and(|it| !keys::allows(observed, &it.body)) => {
                Mode::Stopping(Cause::StaleTemplate("keyring"))
            }
            None if self.conversion == Conversion::Stopping => Mode::Stopping(Cause::GoConversion),
            None if self.waits_for_etcd() => Mode::Starting,
            None => Mode::Running,
        }
    }
}
