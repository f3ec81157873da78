//! The conditions and the status that users read.

use api::JoinTokenRequestStatus;
use api::join_token_request::{JoinTokenRequestDeprecated, JoinTokenRequestDeprecatedV1Beta1};
use api::reasons::join_token_request::{expired, join_token_secret_created as reasons};
use cluster_api::Reason;
use cluster_api::reason::INVALID_SPEC;
use jiff::Timestamp;
use reconcile::{Condition, ConditionStatus};

use super::NAMESPACE_ANNOTATION;
use super::decide::{Refusal, Wait};
use super::observe::Observed;
use super::token::NEVER;

/// The condition that tells whether the Secret with the token exists.
pub fn created(is: bool, reason: Reason, message: impl Into<String>) -> Condition {
    Condition::new(reasons::TYPE, is, reason, message)
}

/// The condition of a request that would get no token today, but has one.
pub fn kept(observed: &Observed, why: Refusal) -> Condition {
    let Condition { reason, message, .. } = refused(observed, why);
    let message =
        format!("the token that was issued before stays valid, but no other would be issued: {message}");
    Condition::copied(reasons::TYPE, true, reason, message)
}

/// The condition of a request that gets no token.
pub fn refused(observed: &Observed, why: Refusal) -> Condition {
    let request = &observed.request;
    let named = request.cluster_key();
    let (reason, message) = match why {
        Refusal::Spec(errors) => (INVALID_SPEC, errors),
        Refusal::NotAllowed => (
            reasons::NOT_ALLOWED,
            format!(
                "there is no k0smotron.io Cluster {named} that allows requests from namespace {0}; its owner can add \
                 {0} to spec.joinTokenRequests.allowedNamespaces",
                request.namespace
            ),
        ),
        Refusal::ControllerOfOtherNamespace => (
            reasons::ROLE_NOT_ALLOWED,
            format!(
                "spec.role: a controller token gives access to the private key of the CA; create the request in \
                 namespace {}, or use role worker",
                named.namespace
            ),
        ),
        Refusal::NotJoinable => (
            reasons::ROLE_NOT_ALLOWED,
            format!(
                "spec.role: no controller can join Cluster {named}, whose data is in sqlite or embedded NATS; use \
                 role worker, or a Cluster with etcd or an external database"
            ),
        ),
        Refusal::ClusterChanged => (
            reasons::CLUSTER_CHANGED,
            format!(
                "the token was issued for Cluster {}, but the request now names {named}; restore the annotation \
                 {NAMESPACE_ANNOTATION}, or create another JoinTokenRequest",
                observed.cluster_key()
            ),
        ),
    };
    created(false, reason, message)
}

/// The condition of a request that waits.
pub fn waiting(observed: &Observed, wait: Wait) -> Condition {
    let cluster = observed.cluster_key();
    let (reason, message) = match wait {
        Wait::Cluster => {
            (reasons::CLUSTER_NOT_FOUND, format!("k0smotron.io Cluster {cluster} does not exist"))
        }
        Wait::ClusterDeleting => (reasons::CLUSTER_NOT_FOUND, format!("Cluster {cluster} is being deleted")),
        Wait::ClusterPaused => (reasons::CLUSTER_PAUSED, format!("Cluster {cluster} is paused")),
        Wait::Address(why) => (reasons::ADDRESS_NEEDED, format!("Cluster {cluster}: {why}")),
        Wait::Hibernated => (reasons::HIBERNATED, format!("Cluster {cluster} is hibernated")),
        Wait::Endpoint => {
            (reasons::WAITING_FOR_ENDPOINT, format!("the endpoint of Cluster {cluster} is not known yet"))
        }
        Wait::Ca => {
            let secret = observed.cluster.as_ref().map(|cluster| cluster.ca_secret.as_str());
            let secret = secret.unwrap_or_default();
            (reasons::WAITING_FOR_CA, format!("Secret {secret} of Cluster {cluster} has no certificate yet"))
        }
        Wait::Occupied => (
            reasons::NOT_OURS,
            format!(
                "Secret {} exists and does not belong to this request; create a request with another \
                 name",
                observed.request.name
            ),
        ),
        Wait::WorkloadCluster(why) => (reasons::WORKLOAD_CLUSTER_UNREACHABLE, why),
    };
    created(false, reason, message)
}

/// The conditions of a request whose token has expired.
pub fn expired(id: &str) -> [Condition; 2] {
    let message = format!("token {id} has expired; create another JoinTokenRequest to get a new one");
    let created = created(false, reasons::EXPIRED, message.clone());
    [created, Condition::new(expired::TYPE, true, expired::EXPIRED, message)]
}

/// The status without conditions. What was recorded about the token stays. `clusterUID` is a part of that record: with
/// the uid of another Cluster the token would count for that one.
pub fn status(observed: &Observed, created: &Condition) -> JoinTokenRequestStatus {
    let before = &observed.status;
    let uid_before = before.deprecated.as_ref().and_then(|old| old.v1beta1.as_ref()?.cluster_uid.clone());
    let uid = observed.recorded().and_then(|_| cluster_uid(observed)).or(uid_before);
    let message = match created.status {
        ConditionStatus::True => "Reconciliation successful".to_owned(),
        _ => created.message.clone(),
    };
    JoinTokenRequestStatus {
        token_id: before.token_id.clone(),
        expires_at: before.expires_at.clone(),
        observed_generation: observed.request.generation,
        conditions: Vec::new(),
        deprecated: Some(JoinTokenRequestDeprecated {
            v1beta1: Some(JoinTokenRequestDeprecatedV1Beta1 {
                reconciliation_status: Some(message),
                cluster_uid: uid,
            }),
        }),
    }
}

/// The status with the record of a token that is about to be created.
pub fn recording(
    observed: &Observed,
    created: &Condition,
    id: String,
    expires: Option<Timestamp>,
) -> JoinTokenRequestStatus {
    let mut status = status(observed, created);
    status.token_id = Some(id);
    let whole = |end: Timestamp| Timestamp::from_second(end.as_second()).unwrap_or(end).to_string();
    status.expires_at = Some(expires.map_or_else(|| NEVER.to_owned(), whole));
    if let Some(old) = status.deprecated.as_mut().and_then(|old| old.v1beta1.as_mut()) {
        old.cluster_uid = cluster_uid(observed);
    }
    status
}

pub fn cluster_uid(observed: &Observed) -> Option<String> {
    observed.cluster.as_ref().map(|cluster| cluster.uid.clone())
}
