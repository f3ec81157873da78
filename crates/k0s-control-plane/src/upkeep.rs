//! What is kept up to date whatever the step is, and when that needs another look.

use std::time::Duration;

use api::records::CLUSTER_ID;
use cluster_api::Cluster;
use kube::{Resource, ResourceExt};
use membership::{Cause, Facts, JOIN_TIMEOUT, MachineFact, Record};
use reconcile::{Effect, Guard, Next, ObjectId};
use serde_json::json;
use workload::keys;

use crate::act::Action;
use crate::decide::Step;
use crate::messages::SLOW_JOIN;
use crate::observe::Observed;
use crate::status::AVAILABLE_AFTER;
use crate::up_to_date;

/// Referenced Secrets, ConfigMaps and pools are not watched, because they matter only before a Machine is created.
const LOOK_FOR_REFERENCES: Duration = Duration::from_secs(10);

/// The digest of the k0s configuration that the running cluster should have.
pub fn config_digest(observed: &Observed) -> Option<String> {
    let desired = observed.desired.as_ref().filter(|_| up_to_date::refused_config(observed).is_none())?;
    Some(k0s::digest(&desired.config.dynamic_part()))
}

/// The kubeconfig, the k0s configuration, the id of the cluster and the owner of the template.
pub fn effects(observed: &Observed, facts: &Facts) -> Vec<Effect<Action>> {
    let Some(cluster) = observed.cluster.as_ref().filter(|cluster| !cluster.paused()) else {
        return Vec::new();
    };
    let answers = facts.initialized && facts.workload.is_some();
    let is_due = config_digest(observed).is_some_and(|digest| observed.push.is_due(&digest, observed.now));
    let actions = [
        observed
            .keys
            .action
            .clone()
            .filter(|action| *action == keys::Action::WriteKubeconfig)
            .map(Action::Keys),
        (answers && is_due && up_to_date::is_dynamic(observed)).then_some(Action::PushConfig),
        (answers && !cluster.annotations().contains_key(CLUSTER_ID)).then_some(Action::RecordClusterId),
    ];
    actions.into_iter().flatten().map(Effect::Act).chain(own_template(observed, cluster)).collect()
}

/// `clusterctl move` takes along what a Cluster owns.
fn own_template(observed: &Observed, cluster: &Cluster) -> Option<Effect<Action>> {
    let template = observed.template.as_ref().ok()?;
    let (meta, owner) = (&template.entry.meta, cluster.owner_ref(&())?);
    let mut owners = meta.owner_references.clone().unwrap_or_default();
    if cluster.metadata.deletion_timestamp.is_some() || owners.iter().any(|known| known.uid == owner.uid) {
        return None;
    }
    owners.push(owner);
    Some(Effect::Patch {
        what: ObjectId {
            resource: template.resource.clone(),
            namespace: meta.namespace.clone(),
            name: meta.name.clone()?,
        },
        guard: Guard::Version(meta.resource_version.clone()?),
        patch: json!({ "metadata": { "ownerReferences": owners } }),
    })
}

/// When time alone changes a decision or a message. The watch of a lease reports when that expires.
pub fn next(observed: &Observed, facts: &Facts, step: &Step) -> Next {
    let of_machines = facts.machines.iter().flat_map(|machine| match machine.record {
        Record::Joining(since) => [SLOW_JOIN, JOIN_TIMEOUT].map(|after| since.checked_add(after).ok()),
        Record::Joined(at) => [at.checked_add(AVAILABLE_AFTER).ok(), None],
        Record::None | Record::Left => [None, None],
    });
    let of_step = match step {
        Step::Members(membership::Step::Wait(Cause::JustJoined(_, until))) => Some(*until),
        _ => observed.missing.as_ref().and_then(|_| observed.now.checked_add(LOOK_FOR_REFERENCES).ok()),
    };
    let times =
        of_machines.chain([of_step, observed.keys.timer, observed.push.failed.as_ref().map(|it| it.again)]);
    let first = times
        .chain(facts.machines.iter().map(MachineFact::may_join_until))
        .flatten()
        .filter(|time| *time > observed.now)
        .min();
    first.map_or(Next::OnChange, |time| Next::In(time.duration_since(observed.now).unsigned_abs()))
}
