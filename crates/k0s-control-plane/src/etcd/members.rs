//! An observation in the terms of the rules for members.

use api::control_plane::UpdateStrategy;
use cluster_api::conditions::{NODE_READY, WAITING_FOR_PRE_TERMINATE_HOOK, is_true};
use cluster_api::names::{
    ANNOTATION_CONTROL_PLANE_HOOK, ANNOTATION_DELETE_MACHINE, ANNOTATION_PAUSED, ANNOTATION_REMEDIATION_FOR,
    ANNOTATION_REMEDIATION_IN_PROGRESS, ANNOTATION_SKIP_REMEDIATION,
};
use jiff::SignedDuration;
use k0s::{Feature, LeaveLevel};
use kube::ResourceExt;
use membership::{
    Cause, Creating, Deletion, Facts, JoinRecord, Limits, MachineFact, Mark, Storage, Strategy,
};

use crate::desired::refused;
use crate::observed::annotations::{
    self, CONFIG_HASH, PAUSE_ROLLOUT, RETRIED_JOIN, RETRY_JOIN, SKIP_LEAVE, UNHEALTHY_SINCE,
};
use crate::observed::{Observed, OwnMachine};
use crate::rollout::up_to_date::{self, Comparison};
use crate::rollout::{in_place, restarts};
use crate::scaling::{hosts, last_controller};
use crate::{certificates, endpoint, preflight};

/// The default of `minHealthyPeriodSeconds`, as in KubeadmControlPlane.
const MIN_HEALTHY: SignedDuration = SignedDuration::from_hours(1);

impl Observed {
    pub fn facts(&self) -> Facts {
        let (spec, recorded) = (&self.object.spec, self.object.annotations());
        let creating = annotations::creating(recorded).map(|(name, generation)| Creating {
            name: name.to_owned(),
            obsolete: generation != self.object.metadata.generation
                || self.parts.iter().any(|part| part.deleting || !part.ours),
        });
        let compared: Vec<_> = self.machines.iter().zip(up_to_date::compare(self)).collect();
        let is_valid = preflight::spec_blocker(self).is_none();
        let fact_of = |(machine, found): &(&OwnMachine, Comparison)| {
            self.fact_of(machine, found, self.takes_part_in_update(machine, &compared), is_valid)
        };
        Facts {
            now: self.now,
            replicas: usize::try_from(spec.effective_replicas()).ok().filter(|_| is_valid),
            storage: self.storage(),
            deleting: self.is_deleting(),
            workers: self.workers,
            initialized: self.is_founded(),
            init_lock: self.init_lock.as_ref().map(|lock| lock.machine.clone()),
            creating,
            dangling: annotations::dangling(recorded).map(|(name, _)| name.to_owned()).collect(),
            retry_join: recorded
                .get(RETRY_JOIN)
                .is_some_and(|value| recorded.get(RETRIED_JOIN) != Some(value)),
            strategy: match spec.update_strategy.unwrap_or_default() {
                UpdateStrategy::InPlace | UpdateStrategy::Recreate => Strategy::CreateFirst,
                UpdateStrategy::RecreateDeleteFirst => Strategy::DeleteFirst,
            },
            hold: self.hold(&compared),
            new_level: spec.k0s_version().as_ref().map(LeaveLevel::of),
            update: in_place::update(self).map(|update| update.digest()),
            restarts: certificates::restarts(self),
            restarts_by_login: restarts::due(self),
            plan_prefix: in_place::plan_prefix(self),
            limits: self.limits(),
            remediation: annotations::remediation(recorded, ANNOTATION_REMEDIATION_IN_PROGRESS),
            former_names: self.former_names(),
            machines: compared.iter().map(fact_of).collect(),
            lasting_outage: self.has_lasting_outage(),
            workload: self.controllers().cloned(),
            peers: self.joins.peers.clone(),
            former_peers: self.of_former_machines(self.joins.peers.iter().flatten().map(|peer| &peer.name)),
        }
    }

    /// What exists counts, not the spec: an edit must not release Machines that are members of etcd.
    pub fn storage(&self) -> Storage {
        let has_members = self.controllers().is_some_and(|it| it.members.iter().flatten().next().is_some());
        let of_machines = self.joined().chain(&self.machines).find_map(refused::storage_of);
        let is_old =
            |it| self.running_version(it).is_some_and(|version| !Feature::EtcdMember.in_version(&version));
        match of_machines.unwrap_or_else(|| self.object.spec.storage()) {
            // It may run etcd and have an EtcdMember, but it has no lease.
            k0s::Storage::Single => Storage::Local,
            _ if has_members => Storage::Etcd,
            k0s::Storage::OwnEtcd if self.machines.iter().any(is_old) => Storage::EtcdWithoutMembers,
            k0s::Storage::OwnEtcd => Storage::Etcd,
            k0s::Storage::Shared => Storage::Shared,
            k0s::Storage::Local => Storage::Local,
        }
    }

    fn hold(&self, compared: &[(&OwnMachine, Comparison)]) -> Option<Cause> {
        if refused::impossible_change(self).is_some() {
            return Some(Cause::ChangeRefused);
        }
        if annotations::is_on(self.object.annotations(), PAUSE_ROLLOUT) {
            return Some(Cause::RolloutPaused);
        }
        let (machine, _) =
            compared.iter().find(|(machine, found)| found.repeats && !machine.object.is_deleting())?;
        Some(Cause::RolloutLoop(machine.name().to_owned()))
    }

    fn limits(&self) -> Limits {
        let given = self.object.spec.remediation.clone().unwrap_or_default();
        let duration =
            |seconds: Option<i32>| seconds.map(|seconds| SignedDuration::from_secs(seconds.into()));
        Limits {
            lost_after: duration(given.lost_node_timeout_seconds),
            max_retry: given.max_retry.and_then(|count| count.try_into().ok()),
            retry_period: duration(given.retry_period_seconds).unwrap_or_default(),
            min_healthy: duration(given.min_healthy_period_seconds).unwrap_or(MIN_HEALTHY),
        }
    }

    fn former_names(&self) -> Vec<String> {
        let Some(shown) = self.controllers() else { return Vec::new() };
        let members = shown.members.iter().flatten().map(|member| &member.name);
        self.of_former_machines(members.chain(shown.control_nodes.iter().map(|node| &node.name)))
    }

    fn of_former_machines<'a>(&self, names: impl Iterator<Item = &'a String>) -> Vec<String> {
        let is_ours =
            |name: &str| self.object.spec.is_machine_name(&self.object.name_any(), self.cluster_name(), name);
        names.filter(|name| self.machine(name).is_none() && is_ours(name)).cloned().collect()
    }

    /// Whether a new URL belongs to an update in place, and so is no reason to replace this Machine. That also holds if the
    /// Machine has been updated already, because a URL may be corrected halfway.
    fn takes_part_in_update(&self, machine: &OwnMachine, all: &[(&OwnMachine, Comparison)]) -> bool {
        let spec = &self.object.spec;
        let mut waiting =
            all.iter().filter(|(it, found)| found.version.is_some() && !it.object.is_deleting());
        // One with the present version has started an older k0s, which says nothing about Machines of another spec.
        spec.updates_in_place()
            && waiting.any(|(it, _)| {
                it.version() != spec.k0s_version()
                    || it.annotation(CONFIG_HASH) == machine.annotation(CONFIG_HASH)
            })
    }

    fn fact_of(
        &self,
        machine: &OwnMachine,
        found: &Comparison,
        updates: bool,
        spec_is_valid: bool,
    ) -> MachineFact {
        let object = &machine.object;
        // Autopilot reaches only controllers that have joined.
        let in_place = self.object.spec.updates_in_place()
            && matches!(machine.record(), JoinRecord::Joined(_) | JoinRecord::Left);
        let behind = in_place && found.version.is_some();
        // Such a Machine gets no new version with which the URL could be recorded afterwards.
        let will_download = behind && machine.version() == self.object.spec.k0s_version();
        let at_hook = object.deletion_reason() == Some(WAITING_FOR_PRE_TERMINATE_HOOK)
            && machine.other_hook().is_none();
        let addresses = machine.addresses().map(|it| it.address.as_str()).chain(object.node_name());
        MachineFact {
            name: machine.name().to_owned(),
            created: machine.created(),
            deletion: object
                .metadata
                .deletion_timestamp
                .as_ref()
                .map(|time| Deletion { since: time.0, at_hook }),
            // Members are matched by address only with Machines that are held, as this one is about to be.
            hook: machine.has(ANNOTATION_CONTROL_PLANE_HOOK)
                || (machine.awaits_adoption() && !object.is_deleting()),
            record: match machine.record() {
                JoinRecord::Joining(_) if machine.will_not_start() => JoinRecord::None,
                JoinRecord::Joining(_) if machine.is_held_while_starting() => JoinRecord::Joining(self.now),
                record => record,
            },
            join_timeout: self.join_timeout(),
            can_join: machine.can_join() && machine.refusal().is_none(),
            attempt: self.attempt(machine),
            addresses: addresses
                .map(str::to_owned)
                .chain(machine.adopted().and_then(|it| it.member))
                .collect(),
            // This level allows the least.
            level: self.running_version(machine).map_or(LeaveLevel::L2, |version| LeaveLevel::of(&version)),
            node_unready: machine.has_kubelet() && !is_true(object.conditions(), NODE_READY),
            outdated: !found.others.is_empty()
                || (found.version.is_some() && !in_place)
                || (found.download && !updates && !behind),
            arrived_outdated: found.arrived_outdated,
            behind,
            updated: in_place::new_version(self, machine).is_some()
                || (found.download && updates && spec_is_valid && (found.version.is_none() || will_download)),
            will_download,
            host_gone: machine.is_host_gone(),
            host_stops: machine.is_host_gone() && !machine.is_remote(),
            unhealthy_since: annotations::time(object.annotations(), UNHEALTHY_SINCE),
            mark: machine
                .mark()
                .or(hosts::given_up_at(self, machine).filter(|at| *at <= self.now).map(Mark::WithoutHost)),
            skip_remediation: machine.has(ANNOTATION_SKIP_REMEDIATION),
            replaces: annotations::remediation(object.annotations(), ANNOTATION_REMEDIATION_FOR),
            delete_first: machine.has(ANNOTATION_DELETE_MACHINE),
            is_endpoint: endpoint::held_by(self, machine).is_some(),
            skip_leave: annotations::is_on(object.annotations(), SKIP_LEAVE)
                || last_controller::is_discarded(machine),
            discard: last_controller::is_discarded(machine),
            restarting: restarts::is_under_way(self, machine),
            paused: machine.has(ANNOTATION_PAUSED),
            // A pool gives out a host of another domain if the requested one is full.
            failure_domain: (object.status.as_ref().and_then(|status| status.failure_domain.clone()))
                .or_else(|| object.spec.failure_domain.clone()),
        }
    }
}
