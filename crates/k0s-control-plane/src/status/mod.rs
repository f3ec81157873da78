//! What users read: counters here, conditions in the files below.

mod changes;
mod conditions;
pub mod machines;

use std::collections::BTreeMap;

use api::K0sControlPlaneStatus;
use api::control_plane::LastRemediation;
use api::hosted::{ControlPlaneInitialization, DynamicConfigStatus};
use api::reasons::cluster::secrets_encrypted as encrypted;
use api::reasons::k0s_control_plane::{
    certificates_available, controllers_spread, events, k0s_config_synced, reconciled, remediating,
    restoring, tunnel_ready,
};
use api::shared::VersionCount;
use cluster_api::Reason;
use cluster_api::conditions::{AVAILABLE, READY, is_true};
use cluster_api::names::{
    ANNOTATION_REMEDIATION_FOR, ANNOTATION_REMEDIATION_IN_PROGRESS, LABEL_CLUSTER_NAME, LABEL_CONTROL_PLANE,
};
use jiff::SignedDuration;
use k0s::Liveness;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use membership::{Cause, Controller, Facts, JoinRecord, Members, Role, Strategy};
use reconcile::{Condition, Event, PublishWhen};

use crate::observed::{Observed, OwnMachine, annotations};
use crate::rollout::in_place;
use crate::rollout::up_to_date::Comparison;
use crate::{restore, tunnel};

/// A controller without a Node counts as available when it has been a member for this long.
pub const AVAILABLE_AFTER: SignedDuration = SignedDuration::from_mins(1);

/// Reasons of Reconciled that need no user.
const NORMAL: [Reason; 18] = [
    reconciled::RECONCILED,
    reconciled::PROGRESSING,
    reconciled::WAITING_FOR_CLUSTER,
    reconciled::WAITING_FOR_TUNNEL,
    reconciled::WAITING_FOR_JOIN,
    reconciled::WAITING_FOR_LEAVE,
    reconciled::WAITING_FOR_LEASE,
    reconciled::WAITING_FOR_NODE,
    reconciled::WAITING_FOR_UPDATE,
    reconciled::WAITING_FOR_RESTART,
    reconciled::WAITING_FOR_RESTORE,
    reconciled::TAKING_SNAPSHOT,
    reconciled::WAITING_FOR_ADOPTION,
    reconciled::READY_TO_ADOPT,
    reconciled::ROLLOUT_PAUSED,
    reconciled::WAITING_FOR_REPLACEMENT,
    reconciled::WAITING_FOR_MACHINE_DELETION,
    reconciled::WAITING_FOR_WORKERS_DELETION,
];

/// Reasons of Reconciled that a healthy cluster can have for some seconds: while a load balancer still leads to a
/// controller that has left, while an election delays leases, until the watches show a new member, or until a provider
/// tries again.
const PASSING: [Reason; 6] = [
    reconciled::HOST_NOT_CREATED,
    reconciled::CONTROLLER_UNHEALTHY,
    reconciled::CONNECTION_DOWN,
    reconciled::NEW_ENDPOINT_UNREACHABLE,
    reconciled::QUORUM_AT_RISK,
    reconciled::MEMBER_WITHOUT_MACHINE,
];

/// An observation with its step in words.
pub struct Report<'a> {
    pub observed: &'a Observed,
    pub facts: &'a Facts,
    pub members: Option<Members<'a>>,
    /// One for each Machine, in their order.
    pub compared: Vec<Comparison>,
    pub reason: Reason,
    pub message: String,
}

/// A late lease holds up steps, but is not reported as a failure before it has expired.
fn works(one: &Controller) -> bool {
    one.role == Role::Voter && matches!(one.liveness, Some(Liveness::Fresh | Liveness::Late))
}

/// Why a voter does not work.
fn problem(one: &Controller) -> Cause {
    if one.updating { Cause::Updating(one.name()) } else { Cause::Unhealthy(one.name()) }
}

impl Report<'_> {
    /// Whether watches have only just begun. The former status stays until they show something, so that a restart of the
    /// manager writes nothing.
    pub fn is_premature(&self) -> bool {
        self.observed.workload.yes().is_some_and(Option::is_none)
            || self.members.as_ref().is_some_and(|members| members.unobserved().is_some())
    }

    pub fn status(&self) -> K0sControlPlaneStatus {
        let Observed { object, machines, push, .. } = self.observed;
        let count = |which: &dyn Fn(&OwnMachine) -> bool| {
            i32::try_from(machines.iter().filter(|it| which(it)).count()).ok()
        };
        let mut versions = BTreeMap::new();
        // Cluster API would never see the end of an upgrade beside a lost host that cannot be cleaned.
        let has_successor = self.observed.joined().next().is_some();
        for version in machines
            .iter()
            .filter(|it| !(it.is_released() && has_successor))
            .filter_map(|it| in_place::oldest_version(self.observed, it))
        {
            *versions.entry(version).or_default() += 1;
        }
        let notation = object.spec.desired_version().unwrap_or_default();
        let versions: Vec<_> = versions
            .into_iter()
            .map(|(version, replicas)| VersionCount {
                version: k0s::in_notation(&version.to_string(), notation),
                replicas,
            })
            .collect();
        K0sControlPlaneStatus {
            observed_generation: object.metadata.generation,
            initialization: Some(ControlPlaneInitialization {
                control_plane_initialized: Some(self.observed.is_initialized()),
            }),
            external_managed_control_plane: Some(!self.observed.has_kubelets()),
            version: versions.first().map(|oldest| oldest.version.clone()),
            versions,
            selector: Some(format!(
                "{LABEL_CLUSTER_NAME}={},{LABEL_CONTROL_PLANE}",
                self.observed.cluster_name()
            )),
            replicas: count(&|_| true),
            ready_replicas: count(&|machine| self.is_ready(machine)),
            available_replicas: count(&|machine| self.is_available(machine)),
            up_to_date_replicas: i32::try_from(self.compared.iter().filter(|it| it.is_up_to_date()).count())
                .ok(),
            dynamic_config: push.applied.clone().map(|digest| DynamicConfigStatus {
                digest,
                workload_uid: None,
                agent_port: None,
            }),
            health: crate::health::next_record(self.observed),
            last_remediation: self.last_remediation(),
            restore: self.observed.cluster.as_ref().and_then(|_| {
                restore::status::status(self.observed, &restore::decide(self.observed, self.facts))
            }),
            conditions: Vec::new(),
        }
    }

    /// The record is on the control plane until the replacement exists, and then on that.
    fn last_remediation(&self) -> Option<LastRemediation> {
        let open = (self.observed.object.annotations(), ANNOTATION_REMEDIATION_IN_PROGRESS);
        let closed =
            self.observed.machines.iter().map(|it| (it.object.annotations(), ANNOTATION_REMEDIATION_FOR));
        let records = closed.chain([open]).filter_map(|(all, key)| {
            Some((annotations::remediation(all, key)?, annotations::remediated(all, key)?))
        });
        let (record, machine) = records.max_by_key(|(record, _)| record.at)?;
        let retry_count = record.retries.try_into().unwrap_or(i32::MAX);
        Some(LastRemediation { machine, time: Some(Time(record.at)), retry_count })
    }

    /// Events that repeat conditions.
    pub fn events(&self, conditions: &[Condition]) -> Vec<Event> {
        let keys = &self.observed.keys;
        // A new API server does not serve the kind ClusterConfig at once.
        let is_unanswered = self.observed.push.failed.as_ref().is_some_and(|it| !it.refused);
        let repeated = conditions.iter().filter_map(|condition| match condition.type_ {
            reconciled::TYPE if PASSING.contains(&self.reason) => Some(Event::if_lasting(condition)),
            reconciled::TYPE if self.reason != reconciled::PROGRESSING => {
                Some(Event::of(condition, !NORMAL.contains(&self.reason)))
            }
            certificates_available::TYPE if keys.problem.is_some() || keys.expiring.is_some() => {
                Some(Event {
                    publish: PublishWhen::MessageChanged(condition.type_),
                    ..Event::of(condition, true)
                })
            }
            k0s_config_synced::TYPE if condition.reason == k0s_config_synced::FAILED && is_unanswered => {
                Some(Event::if_lasting(condition))
            }
            k0s_config_synced::TYPE if condition.reason == k0s_config_synced::PENDING => None,
            k0s_config_synced::TYPE | remediating::TYPE if !condition.message.is_empty() => {
                Some(Event::of(condition, true))
            }
            controllers_spread::TYPE if !condition.message.is_empty() => Some(Event::if_lasting(condition)),
            restoring::TYPE => Some(Event::of(condition, condition.reason == restoring::REFUSED.name)),
            encrypted::TYPE => {
                let needs_user = [encrypted::KEYS_UNUSABLE, encrypted::REWRITE_FAILED];
                Some(Event::of(condition, needs_user.iter().any(|it| it.name == condition.reason)))
            }
            tunnel_ready::TYPE if tunnel::needs_user(condition) => Some(Event::of(condition, true)),
            _ => health::is_warning(condition).then(|| Event::of(condition, true)),
        });
        let object = &self.observed.object;
        let edited = object.status.as_ref().and_then(|status| status.observed_generation)
            != object.metadata.generation;
        let even = object.spec.warning().filter(|_| edited).map(|warning| Event {
            publish: PublishWhen::MessageChanged(reconciled::TYPE),
            ..Event::warning(events::EVEN_REPLICAS, warning.to_string())
        });
        let has_no_effect = self.facts.strategy == Strategy::DeleteFirst && !self.facts.deletes_first();
        let creates_first = (edited && has_no_effect && self.facts.replicas.is_some()).then(|| Event {
            publish: PublishWhen::MessageChanged(reconciled::TYPE),
            ..Event::warning(events::CREATES_FIRST, events::CREATES_FIRST.meaning)
        });
        repeated.chain(even).chain(creates_first).collect()
    }

    fn controller(&self, machine: &OwnMachine) -> Option<&Controller<'_>> {
        self.members.as_ref()?.named(machine.name())
    }

    /// Cluster API never calls a Machine without a Node Ready.
    fn is_ready(&self, machine: &OwnMachine) -> bool {
        if machine.has_kubelet() {
            return is_true(machine.object.conditions(), READY);
        }
        !machine.object.is_deleting() && self.controller(machine).is_some_and(works)
    }

    fn is_available(&self, machine: &OwnMachine) -> bool {
        if machine.has_kubelet() {
            return is_true(machine.object.conditions(), AVAILABLE);
        }
        self.is_ready(machine)
            && matches!(machine.record(), JoinRecord::Joined(at) if self.facts.now.duration_since(at) >= AVAILABLE_AFTER)
    }
}
