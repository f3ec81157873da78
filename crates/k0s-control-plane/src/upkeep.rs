//! What is kept up to date whatever the step is, and when that needs another look.

use std::time::Duration;

use api::records::CLUSTER_ID;
use cluster_api::Cluster;
use kube::{Resource, ResourceExt};
use membership::{Facts, JoinRecord, Members};
use reconcile::{Effect, Guard, ObjectId, Requeue, Tie};
use serde_json::json;
use workload::keys;

use crate::action::Action;
use crate::desired::refused;
use crate::messages::SLOW_JOIN;
use crate::observed::Observed;
use crate::rollout::{restarts, up_to_date, update_checks};
use crate::scaling::hosts;
use crate::status::AVAILABLE_AFTER;
use crate::{adoption, certificates, health, tunnel};

/// Referenced Secrets, ConfigMaps and pools are not watched, because they matter only before a Machine is created.
const LOOK_FOR_REFERENCES: Duration = Duration::from_secs(10);

/// Nothing reports whether a cluster that does not answer has lost its quorum.
const LOOK_AT_OUTAGE: Duration = Duration::from_secs(15);
/// Join tokens are not watched, and a member that fails should be gone before its k0s restarts after two minutes.
const LOOK_AT_JOIN: Duration = Duration::from_secs(15);
/// Nothing reports that a user has removed a member.
const LOOK_FOR_STRAYS: Duration = Duration::from_mins(1);
/// Users can name times that no timer can count to.
const LONGEST_TIMER: Duration = Duration::from_hours(30 * 24);

/// The digest of the k0s configuration that the running cluster should have.
pub fn config_digest(observed: &Observed) -> Option<String> {
    Some(k0s::digest(&health::in_force(observed).filter(|_| refused::refused_config(observed).is_none())?))
}

/// The kubeconfig, the k0s configuration, the id of the cluster, the owner of the template and the tunnel.
pub fn effects(observed: &Observed, facts: &Facts) -> Vec<Effect<Action>> {
    let Some(cluster) = observed.cluster.as_ref().filter(|cluster| !cluster.paused()) else {
        return Vec::new();
    };
    let answers = facts.initialized && facts.workload.is_some() && !observed.is_adopting();
    let is_due = config_digest(observed).is_some_and(|digest| observed.push.is_due(&digest, observed.now));
    let actions = [
        observed
            .keys
            .action
            .clone()
            .filter(|action| matches!(action, keys::Action::WriteKubeconfig(_)))
            .map(Action::Keys),
        (answers && is_due && up_to_date::is_dynamic(observed) && !adoption::keeps_config(observed))
            .then_some(Action::PushConfig),
        (answers && !cluster.annotations().contains_key(CLUSTER_ID)).then_some(Action::RecordClusterId),
    ];
    let effects = actions.into_iter().flatten().map(Effect::Act);
    effects.chain(own_template(observed, cluster)).chain(tunnel::effects(observed)).collect()
}

/// `clusterctl move` takes along what a Cluster owns.
fn own_template(observed: &Observed, cluster: &Cluster) -> Option<Effect<Action>> {
    let template = observed.template.as_ref().ok()?;
    let (meta, owner) = (&template.entry.meta(), cluster.owner_ref(&())?);
    let mut owners = meta.owner_references.clone().unwrap_or_default();
    if cluster.metadata.deletion_timestamp.is_some() || Tie::of(&owners, &owner) == Tie::Current {
        return None;
    }
    owners.retain(|known| known.uid != owner.uid);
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

/// When time alone changes a decision or a message.
pub fn next(observed: &Observed, facts: &Facts) -> Requeue {
    let of_messages = facts.machines.iter().map(|machine| match machine.record {
        JoinRecord::Joining(since) => since.checked_add(SLOW_JOIN).ok(),
        JoinRecord::Joined(at) => at.checked_add(AVAILABLE_AFTER).ok(),
        JoinRecord::None | JoinRecord::Left => None,
    });
    let of_rollouts =
        observed.machines.iter().flat_map(|it| up_to_date::rollout_times(observed, it)).map(|(at, _)| at);
    let is_out = facts.initialized && !facts.deleting && observed.workload.why_not().is_some();
    let has_stray = Members::of(facts).is_some_and(|members| members.strays().next().is_some());
    let polls = [
        observed.missing.as_ref().map(|_| LOOK_FOR_REFERENCES),
        observed.original.as_ref().map(|_| LOOK_FOR_REFERENCES),
        observed.is_adopting().then_some(LOOK_FOR_REFERENCES),
        observed.new_endpoint_problem.as_ref().map(|_| LOOK_AT_OUTAGE),
        is_out.then_some(LOOK_AT_OUTAGE),
        observed.joiners().next().map(|_| LOOK_AT_JOIN),
        (observed.doubts_members() || has_stray).then_some(LOOK_FOR_STRAYS),
        tunnel::next(observed, facts),
        health::next(observed),
    ];
    let times =
        of_messages.chain([observed.keys.timer, observed.push.failed.as_ref().map(|it| it.again)]).flatten();
    let waits = times
        .chain(of_rollouts)
        .chain(certificates::times(observed))
        .chain(restarts::times(observed))
        .chain(hosts::times(observed))
        .chain(update_checks::times(observed))
        .chain(membership::deadlines(facts))
        .filter(|time| *time > observed.now)
        .map(|time| time.duration_since(observed.now).unsigned_abs());
    waits
        .chain(polls.into_iter().flatten())
        .min()
        .map_or(Requeue::OnChange, |wait| Requeue::In(wait.min(LONGEST_TIMER)))
}
