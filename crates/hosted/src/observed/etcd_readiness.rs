//! Whether enough pods of etcd are Ready for a quorum.

use jiff::Timestamp;
use k0s::quorum;

use super::Observed;
use super::facts::{Object, PodFact};
use super::members_record::MembersRecord;

/// The pods of etcd beside the record of its members. Without a record there is no quorum.
#[derive(Clone, Copy)]
pub struct EtcdReadiness<'a> {
    pods: &'a [Object<PodFact>],
    record: Option<&'a MembersRecord>,
}

impl<'a> EtcdReadiness<'a> {
    pub fn of(observed: &'a Observed, record: Option<&'a MembersRecord>) -> Self {
        Self { pods: &observed.etcd_pods, record }
    }

    /// Whether a quorum of the voting members is Ready, and not ending.
    pub fn has_quorum(self) -> bool {
        self.has_quorum_since(Timestamp::MAX)
    }

    /// Whether such a quorum has been Ready since this time.
    pub fn has_quorum_since(self, time: Timestamp) -> bool {
        let members = self.record.map_or(&[][..], |record| &record.members);
        let votes = |pod: &&Object<PodFact>| members.iter().any(|member| member.name == pod.name);
        let ready = self.ready().filter(|pod| pod.fact.ready_since <= Some(time) && !pod.deleting);
        ready.filter(votes).count() >= quorum(members.len())
    }

    /// Whether enough pods have started after a hibernation. It needs no record, which may have been lost meanwhile.
    pub fn has_woken_up(self) -> bool {
        self.ready().filter(|pod| !pod.deleting).count() >= quorum(self.members().unwrap_or(1))
    }

    /// Whether each member has a pod, and all pods are Ready.
    pub fn is_complete(self) -> bool {
        self.members().is_some_and(|members| self.ready().count() >= members.max(self.pods.len()))
    }

    fn members(self) -> Option<usize> {
        self.record.map(|record| record.members.len())
    }

    fn ready(self) -> impl Iterator<Item = &'a Object<PodFact>> {
        self.pods.iter().filter(|pod| pod.fact.ready_since.is_some())
    }
}
