//! An observation in the terms of the rules for members.

use api::records::CLUSTER_ID;
use cluster_api::conditions::{NODE_READY, WAITING_FOR_PRE_TERMINATE_HOOK, is_true};
use cluster_api::names::{ANNOTATION_CONTROL_PLANE_HOOK, ANNOTATION_DELETE_MACHINE, ANNOTATION_PAUSED};
use k0s::{Feature, LeaveLevel, Version};
use kube::ResourceExt;
use membership::{Creating, Deletion, Facts, MachineFact, Record, Storage};

use super::{Observed, OwnMachine};
use crate::annotations::{self, RETRIED_JOIN, RETRY_JOIN, SKIP_LEAVE};
use crate::{decide, up_to_date};

impl Observed {
    pub fn facts(&self) -> Facts {
        let (spec, recorded) = (&self.object.spec, self.object.annotations());
        let creating = annotations::creating(recorded).map(|(name, generation)| Creating {
            name: name.to_owned(),
            obsolete: generation != self.object.metadata.generation
                || self.parts.iter().any(|part| part.deleting || !part.ours),
        });
        Facts {
            now: self.now,
            replicas: usize::try_from(spec.effective_replicas())
                .ok()
                .filter(|_| decide::spec_obstacle(self).is_none()),
            storage: self.storage(),
            deleting: self.is_deleting(),
            workers: self.workers,
            initialized: self.is_initialized(),
            init_lock: self.init_lock.as_ref().map(|lock| lock.machine.clone()),
            creating,
            dangling: annotations::dangling(recorded).map(|(name, _)| name.to_owned()).collect(),
            retry_join: recorded
                .get(RETRY_JOIN)
                .is_some_and(|value| recorded.get(RETRIED_JOIN) != Some(value)),
            machines: self.machines.iter().map(|machine| self.fact_of(machine)).collect(),
            workload: self.controllers().cloned(),
        }
    }

    /// Any one of these records is enough, because each of them can be lost (I-6).
    pub fn is_initialized(&self) -> bool {
        let own =
            self.object.status.as_ref().and_then(|it| it.initialization.as_ref()?.control_plane_initialized);
        let cluster = self.cluster.as_ref();
        own == Some(true)
            || cluster
                .is_some_and(|it| it.control_plane_initialized() || it.annotations().contains_key(CLUSTER_ID))
            || self
                .machines
                .iter()
                .any(|machine| matches!(machine.record(), Record::Joined(_) | Record::Left))
    }

    /// The version that runs, which need not be that of the Machine if k0s was installed before.
    pub fn running_version(&self, machine: &OwnMachine) -> Option<Version> {
        let node = self
            .controllers()
            .and_then(|it| it.control_nodes.iter().find(|node| node.name == machine.name()));
        node.and_then(|node| node.version.parse().ok()).or_else(|| machine.version())
    }

    /// What exists counts, not the spec: an edit must not release Machines that are members of etcd.
    fn storage(&self) -> Storage {
        let has_members = self.controllers().is_some_and(|it| it.members.iter().flatten().next().is_some());
        let of_machines = self.joined().chain(&self.machines).find_map(up_to_date::storage_of);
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

    fn fact_of(&self, machine: &OwnMachine) -> MachineFact {
        let object = &machine.object;
        let at_hook = object.deletion_reason() == Some(WAITING_FOR_PRE_TERMINATE_HOOK)
            && machine.other_hook().is_none();
        let addresses = machine.addresses().map(|it| it.address.as_str()).chain(object.node_name());
        MachineFact {
            name: machine.name().to_owned(),
            created: object.creation_timestamp().map(|time| time.0).unwrap_or_default(),
            deletion: object
                .metadata
                .deletion_timestamp
                .as_ref()
                .map(|time| Deletion { since: time.0, at_hook }),
            hook: machine.has(ANNOTATION_CONTROL_PLANE_HOOK),
            record: match machine.record() {
                Record::Joining(_) if machine.will_not_start() => Record::None,
                Record::Joining(_) if machine.is_held_while_starting() => Record::Joining(self.now),
                record => record,
            },
            can_join: machine.can_join(),
            addresses: addresses.map(str::to_owned).collect(),
            // This level allows the least.
            level: self.running_version(machine).map_or(LeaveLevel::L2, |version| LeaveLevel::of(&version)),
            node_unready: machine.has_kubelet() && !is_true(object.conditions(), NODE_READY),
            outdated: !up_to_date::differences(&self.object.spec, machine).is_empty(),
            delete_first: machine.has(ANNOTATION_DELETE_MACHINE),
            skip_leave: object.annotations().get(SKIP_LEAVE).is_some_and(|value| value != "false"),
            paused: machine.has(ANNOTATION_PAUSED),
            failure_domain: object.spec.failure_domain.clone(),
        }
    }
}
