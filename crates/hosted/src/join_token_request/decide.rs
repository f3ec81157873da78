//! What to do about a JoinTokenRequest: the rules, in their order.

use api::reasons::join_token_request::join_token_secret_created as reasons;
use cluster_api::{ValidationError, conditions};
use jiff::{SignedDuration, Timestamp};
use reconcile::Requeue;
use workload::Reach;

use super::facts::{ClusterToken, TokenSecretFacts};
use super::observe::Observed;

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Deletion: our finalizer is not on the request, so there is nothing to do.
    Leave,
    /// Deletion: the workload cluster has no token of the request any more, or is deleted too.
    RemoveFinalizer,
    /// Deletion: remove the token from the workload cluster, then the finalizer.
    Revoke,
    /// Deletion: the token cannot be removed before the Cluster wakes up.
    RevokeLater,
    /// Deletion: the workload cluster did not answer for ten minutes, so the token is left there.
    Abandon,
    AddFinalizer,
    /// Issue no token.
    Refuse(Refusal),
    /// A new token would be refused, but this one was issued before: it stays valid until it expires.
    Keep {
        /// Why a new one would be refused.
        why: Refusal,
        /// When the token expires.
        requeue: Requeue,
    },
    /// Something does not exist yet.
    Wait(Wait),
    /// The token has expired: delete what is left of it.
    Expire,
    /// The token has expired, and nothing is left of it.
    Expired,
    /// Record id and expiry of the token before it is created.
    Record {
        id: String,
        /// When the token expires; `None` is never.
        expires: Option<Timestamp>,
    },
    /// Create the token in the workload cluster if it is not there, then write the Secret.
    Issue,
    /// Everything is as desired.
    Settled {
        /// When the token expires.
        requeue: Requeue,
    },
}

/// Why no token is issued. Only a person can change that.
#[derive(Clone, Debug, PartialEq)]
pub enum Refusal {
    /// The spec is invalid.
    Spec(String),
    /// The Cluster does not allow requests from this namespace, or does not exist. The message does not tell which,
    /// because users of this namespace need not know what exists in others.
    NotAllowed,
    /// A controller token would give another namespace the key of the CA (H-81).
    ControllerOfOtherNamespace,
    /// No other controller can reach the storage (H-81).
    NotJoinable,
    /// The token was issued for another Cluster than the request names now.
    ClusterChanged,
}

/// What a request waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Wait {
    /// The Cluster does not exist.
    Cluster,
    /// The Cluster is being deleted.
    ClusterDeleting,
    /// The Cluster is paused.
    ClusterPaused,
    /// The Cluster is hibernated.
    Hibernated,
    /// The Cluster has no lasting address, as this message explains.
    Address(String),
    /// The endpoint of the Cluster is not known.
    Endpoint,
    /// The CA of the Cluster does not exist.
    Ca,
    /// A Secret with the name of the request belongs to somebody else.
    Occupied,
    /// The workload cluster does not answer, and why.
    WorkloadCluster(String),
}

/// How long the deletion of a request waits for a workload cluster that does not answer (H-46).
pub const GIVE_UP_AFTER: SignedDuration = SignedDuration::from_mins(10);

/// The rules, in order:
///
/// 1. Deletion: without our finalizer, do nothing. If there is no token, or the request was moved, or the workload
///    cluster is deleted too, remove the finalizer. Otherwise remove the token first, for at most ten minutes (H-46).
///    The time in which the Cluster is hibernated does not count.
/// 2. Add the finalizer before anything is created.
/// 3. No token is recorded: refuse an invalid spec, and a Cluster that does not allow requests from this namespace
///    (H-47). This comes before the conditions that tell something about the Cluster. Refuse a controller token
///    across namespaces, and for storage in the pods (H-81).
/// 4. The Cluster does not exist, is being deleted or is paused: wait.
/// 5. The token has expired: delete what is left of it (H-46).
/// 6. The request names another Cluster than before: refuse to issue a token for that one.
/// 7. A token is recorded that would be refused today: leave it as it is (H-47).
/// 8. No id is recorded: record one before the token is created (H-45). After `clusterctl move` the Secret names the
///    id, and the workload cluster must confirm that it belongs to this request.
/// 9. A Secret with the name of the request belongs to somebody else: do not write it.
/// 10. The Secret exists and is up to date: settled.
/// 11. The Cluster is hibernated or needs an address, or endpoint, CA or workload cluster are missing: wait.
/// 12. Somebody else uses the id in the workload cluster: record another one. The Go implementation issued the
///     token: record when it expires, or that it has ended if the workload cluster no longer has it (T-28).
/// 13. Issue the token.
pub fn decide(observed: &Observed) -> Step {
    before_reads(observed).unwrap_or_else(|| match &observed.workload {
        None => Step::Wait(Wait::WorkloadCluster("it has not been asked yet".to_owned())),
        Some(Reach::No(why)) => Step::Wait(Wait::WorkloadCluster(why.clone())),
        Some(Reach::Yes(found)) => match (observed.recorded(), observed.claimed(), *found) {
            (None, Some(id), ClusterToken::Ours { expires }) => Step::Record { id: id.to_owned(), expires },
            (Some(id), _, ClusterToken::Ours { expires }) if observed.adopted() && observed.holds_token() => {
                Step::Record { id: id.to_owned(), expires }
            }
            (Some(id), _, ClusterToken::Free) if observed.adopted() => {
                Step::Record { id: id.to_owned(), expires: Some(observed.now) }
            }
            (None, _, _) | (Some(_), _, ClusterToken::Foreign) => record_fresh(observed),
            (Some(_), _, ClusterToken::Free | ClusterToken::Ours { .. }) => Step::Issue,
        },
    })
}

/// The rules that do not ask the workload cluster. It is read only if they lead to no step.
pub fn before_reads(observed: &Observed) -> Option<Step> {
    let Observed { request, cluster, secret, now, .. } = observed;
    if let Some(since) = request.deleting_since {
        return Some(deletion(observed, since));
    }
    if !request.has_finalizer {
        return Some(Step::AddFinalizer);
    }
    let refusal = refusal(observed);
    let recorded = observed.recorded().is_some();
    if !recorded && let Some(why) = refusal {
        return Some(Step::Refuse(why));
    }
    let Some(cluster) = cluster else { return Some(Step::Wait(Wait::Cluster)) };
    if cluster.deleting {
        return Some(Step::Wait(Wait::ClusterDeleting));
    }
    if cluster.paused {
        return Some(Step::Wait(Wait::ClusterPaused));
    }
    if observed.expires().is_some_and(|end| end <= *now) {
        let left = secret.as_ref().is_some_and(|secret| secret.ours);
        return Some(if left { Step::Expire } else { Step::Expired });
    }
    if observed.cluster_key() != request.cluster_key() {
        return Some(Step::Refuse(Refusal::ClusterChanged));
    }
    if let Some(why) = refusal {
        let issued = observed.holds_token();
        return Some(if issued {
            Step::Keep { why, requeue: observed.until_end() }
        } else {
            Step::Refuse(why)
        });
    }
    if !recorded {
        return observed.claimed().is_none().then(|| record_fresh(observed));
    }
    match secret {
        Some(secret) if !secret.ours => return Some(Step::Wait(Wait::Occupied)),
        Some(secret) if observed.holds_token() && is_current(observed, secret) => {
            return Some(Step::Settled { requeue: observed.until_end() });
        }
        _ => {}
    }
    if cluster.hibernated {
        return Some(Step::Wait(Wait::Hibernated));
    }
    if let Some(why) = &cluster.address_needed {
        return Some(Step::Wait(Wait::Address(why.clone())));
    }
    if observed.server().is_none() {
        return Some(Step::Wait(Wait::Endpoint));
    }
    observed.ca.is_none().then_some(Step::Wait(Wait::Ca))
}

fn refusal(observed: &Observed) -> Option<Refusal> {
    if !observed.errors.is_empty() {
        return Some(Refusal::Spec(ValidationError::join(&observed.errors)));
    }
    let request = &observed.request;
    if request.role() == k0s::Role::Controller {
        if request.namespace != request.cluster_namespace {
            return Some(Refusal::ControllerOfOtherNamespace);
        }
        if observed.cluster.as_ref().is_some_and(|cluster| cluster.join_port.is_none()) {
            return Some(Refusal::NotJoinable);
        }
    }
    (!observed.granted).then_some(Refusal::NotAllowed)
}

/// Whether the text in the Secret is the one that we wrote, and names the current server and CA. While these are
/// unknown, the text stays as it is.
fn is_current(observed: &Observed, secret: &TokenSecretFacts) -> bool {
    let desired = secret.text.as_deref().and_then(|text| observed.inputs(text));
    desired.is_none_or(|desired| secret.inputs.as_ref() == Some(&desired))
}

/// Records a new id. The expiry stays what it was, because a Cluster that was deleted and created again is no reason
/// for a longer validity.
fn record_fresh(observed: &Observed) -> Step {
    let expires = if observed.status.expires_at.is_some() {
        observed.expires()
    } else {
        let lifetime = observed.request.spec.lifetime().filter(|lifetime| !lifetime.is_zero());
        lifetime.map(|lifetime| observed.now.saturating_add(lifetime).unwrap_or(Timestamp::MAX))
    };
    Step::Record { id: observed.fresh_id.clone(), expires }
}

fn deletion(observed: &Observed, since: Timestamp) -> Step {
    let request = &observed.request;
    if !request.has_finalizer {
        return Step::Leave;
    }
    let cluster_stays = observed.cluster.as_ref().is_some_and(|cluster| !cluster.deleting);
    if !cluster_stays || request.moved || observed.token_id().is_none() {
        return Step::RemoveFinalizer;
    }
    let is_valid = observed.expires().is_none_or(|end| observed.now < end);
    if is_valid && observed.cluster.as_ref().is_some_and(|cluster| cluster.hibernated) {
        return Step::RevokeLater;
    }
    // The condition is True during a hibernation, and False from the first attempt that fails.
    let since = match conditions::find(&observed.status.conditions, reasons::TYPE) {
        Some(condition) if condition.reason == reasons::HIBERNATED && condition.status == "True" => {
            observed.now
        }
        Some(condition) => since.max(condition.last_transition_time.0),
        None => since,
    };
    if observed.now.duration_since(since) >= GIVE_UP_AFTER { Step::Abandon } else { Step::Revoke }
}
