//! What is kept of the controllers of one cluster, with a limit for its memory (H-62), and the lists that fill it.

use std::collections::BTreeMap;
use std::time::Instant;

use k0s::{ControlNodeFact, Controllers, MemberFact, PLAN_NAME, PlanFact};
use kube::Client;
use reconcile::clock;

use super::autopilot::Plan;
use super::leases::Leases;
use super::objects::{ControlNode, EtcdMember, Kind, Lease};
use super::requests::{Change, Failure, list};

/// The most objects of one kind. k0s deletes none of them, so those of former controllers need room, too.
const MOST: usize = 256;
/// The longest field selector, which is enough for about 100 Nodes. Proxies refuse URLs of more than 8 KiB.
const LONGEST_SELECTOR: usize = 4096;

#[derive(Default)]
pub(super) struct Snapshot {
    serves_members: bool,
    pub(super) members: BTreeMap<String, MemberFact>,
    pub(super) control_nodes: BTreeMap<String, ControlNodeFact>,
    pub(super) leases: Leases,
    plan: Option<PlanFact>,
}

/// Where watches continue the lists: their resource versions, or `None` for a kind that is not served.
pub(super) struct Listed {
    pub(super) members: Option<String>,
    pub(super) control_nodes: Option<String>,
    pub(super) plans: Option<String>,
    pub(super) leases: String,
    /// A field selector that excludes the leases of kubelets, unless there are too many. The leases of controllers have
    /// no label by which they could be selected.
    pub(super) without_kubelets: Option<String>,
}

impl Snapshot {
    /// Lists one kind after the other, which needs only one connection. Leases come last: a controller has its lease
    /// before its other objects.
    pub(super) async fn list(client: &Client, history: &Leases) -> Result<(Self, Listed), Failure> {
        let mut new = Self::default();
        // A Plan that has ended sends no more signals, so those that are read after it are complete.
        let plans = list(client, |one| {
            new.plan(Change::Applied(one));
            Ok(())
        });
        let plans = plans.await?;
        let members = list(client, |one| new.member(Change::Applied(one))).await?;
        let control_nodes = list(client, |one| new.control_node(Change::Applied(one))).await?;
        let (mut found, mut selector) = (Vec::new(), String::new());
        let (now, wall) = (clock::instant(), clock::now());
        let leases = list(client, |lease: Lease| {
            if lease.is_of_controller() {
                found.push(lease);
            } else if selector.len() <= LONGEST_SELECTOR {
                let comma = if selector.is_empty() { "" } else { "," };
                selector.extend([comma, "metadata.name!=", &lease.metadata.name.0]);
            }
            room(found.len(), "leases of controllers")
        });
        let leases = leases.await?.ok_or_else(|| Failure::Unusable("it does not serve leases".to_owned()))?;
        new.serves_members = members.is_some();
        new.leases = history.listed(found, now, wall);
        let without_kubelets = (selector.len() <= LONGEST_SELECTOR).then_some(selector);
        Ok((new, Listed { members, control_nodes, plans, leases, without_kubelets }))
    }

    pub(super) fn member(&mut self, change: Change<EtcdMember>) -> Result<(), Failure> {
        room(apply(&mut self.members, change), "EtcdMembers")
    }

    pub(super) fn control_node(&mut self, change: Change<ControlNode>) -> Result<(), Failure> {
        room(apply(&mut self.control_nodes, change), "ControlNodes")
    }

    pub(super) fn plan(&mut self, change: Change<Plan>) {
        match change {
            Change::Applied(plan) if plan.metadata.name.0 == PLAN_NAME => self.plan = Some(plan.into()),
            Change::Deleted(name) if name == PLAN_NAME => self.plan = None,
            Change::Applied(_) | Change::Deleted(_) => {}
        }
    }

    pub(super) fn lease(&mut self, change: Change<Lease>, now: Instant) -> Result<(), Failure> {
        match change {
            Change::Applied(lease) => self.leases.applied(lease, now),
            Change::Deleted(name) => self.leases.deleted(&name),
        }
        room(self.leases.names().len(), "leases of controllers")
    }

    pub(super) fn controllers(&self, now: Instant) -> Controllers {
        Controllers {
            members: self.serves_members.then(|| self.members.values().cloned().collect()),
            control_nodes: self.control_nodes.values().cloned().collect(),
            leases: self.leases.facts(now),
            plan: self.plan.clone(),
        }
    }
}

/// Returns how many facts there are afterwards.
fn apply<K: Kind, F: From<K>>(facts: &mut BTreeMap<String, F>, change: Change<K>) -> usize {
    match change {
        Change::Applied(object) => facts.insert(object.metadata().name.0.clone(), object.into()),
        Change::Deleted(name) => facts.remove(&name),
    };
    facts.len()
}

fn room(count: usize, what: &str) -> Result<(), Failure> {
    if count > MOST {
        return Err(Failure::Unusable(format!(
            "it has more than {MOST} {what}; delete those of former controllers"
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn h62_the_number_of_members_and_the_length_of_their_texts_are_limited() {
        let mut snapshot = Snapshot::default();
        let mut add = |number: usize| {
            let metadata = json!({"name": number.to_string(), "uid": "u", "resourceVersion": "1"});
            let member = json!({"metadata": metadata, "status": {"message": "ä\u{1b}".repeat(10_000)}});
            let added = snapshot.member(Change::Applied(serde_json::from_value(member).unwrap()));
            added.map_err(|failure| failure.to_string())
        };
        assert_eq!((0..MOST).try_for_each(&mut add), Ok(()));
        assert!(add(MOST).unwrap_err().contains("more than 256 EtcdMembers"));
        let message = &snapshot.members["0"].message;
        assert!(message.len() < 1100 && message.starts_with("ä ä "), "{message}");
    }
}
