//! What is known of controllers that have not finished their join (I-44, I-45).

use std::collections::BTreeMap;

use jiff::SignedDuration;
use k0s::PeerFact;
use kube::ResourceExt;
use membership::{Attempt, JOIN_TIMEOUT, JoinRecord};
use workload::TokenSecret;

use crate::observed::{Observed, OwnMachine, annotations};

#[derive(Clone, Default)]
pub struct Facts {
    /// By the names of the Machines. Tokens are read only while a Machine joins.
    pub tokens: BTreeMap<String, Token>,
    /// etcd's own list of members. It is read only while it may differ from the EtcdMembers.
    pub peers: Option<Vec<PeerFact>>,
}

/// The join token of a Machine.
#[derive(Clone, Default)]
pub struct Token {
    /// `None` if the workload cluster has no such token.
    pub id: Option<String>,
    pub attempt: Attempt,
    /// The error with which the host has given up.
    pub error: Option<String>,
}

impl Token {
    /// Among all tokens of a cluster. The name of the config is compared, because a move changes its uid.
    pub fn of(machine: &OwnMachine, all: &[TokenSecret]) -> Self {
        let namespace = machine.object.namespace().unwrap_or_default();
        let config = machine.object.spec.bootstrap.config_ref.as_ref().map_or("", |it| &it.name);
        let owner = format!(" K0sControllerConfig {namespace}/{config} (");
        let is_valid =
            |token: &TokenSecret| token.usages.iter().any(|it| k0s::CONTROLLER_USAGES.contains(&&**it));
        let Some(token) =
            all.iter().filter(|it| it.description.contains(&owner)).max_by_key(|it| is_valid(it))
        else {
            return Self { attempt: Attempt::Revoked, ..Self::default() };
        };
        let attempt = match &token.join_error {
            _ if is_valid(token) => Attempt::Open,
            None => Attempt::Revoked,
            Some(_) if token.is_withdrawn => Attempt::Withdrawn,
            Some(_) => Attempt::Failed,
        };
        Self { id: Some(token.id.clone()), attempt, error: token.join_error.clone() }
    }
}

impl Observed {
    pub fn attempt(&self, machine: &OwnMachine) -> Attempt {
        self.joins.tokens.get(machine.name()).map_or(Attempt::Open, |token| token.attempt)
    }

    /// The Machines that may have asked to join a running cluster, and have not joined.
    pub fn joiners(&self) -> impl Iterator<Item = &OwnMachine> {
        self.machines.iter().filter(|it| self.is_founded() && matches!(it.record(), JoinRecord::Joining(_)))
    }

    /// Whether the Machine's host has given up the join, or it has had its time.
    pub fn has_failed_to_join(&self, machine: &OwnMachine) -> bool {
        let JoinRecord::Joining(since) = machine.record() else { return false };
        self.is_founded()
            && (self.attempt(machine).has_failed() || self.now.duration_since(since) >= self.join_timeout())
    }

    /// How long a Machine may take to join. A failed health check does not shorten that: a slow host could become a
    /// voter just before it is destroyed.
    pub fn join_timeout(&self) -> SignedDuration {
        let given = self.object.spec.remediation.as_ref().and_then(|it| it.join_timeout_seconds);
        given.map_or(JOIN_TIMEOUT, |seconds| SignedDuration::from_secs(seconds.into()))
    }

    /// Whether a failed join may have left a member in etcd.
    pub fn doubts_members(&self) -> bool {
        annotations::dangling(self.object.annotations()).next().is_some()
            || self.joiners().any(|it| it.object.is_deleting() || self.attempt(it) == Attempt::Failed)
    }
}
