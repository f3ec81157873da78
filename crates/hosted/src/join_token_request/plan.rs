//! What follows from the step: effects, status and events.

use std::time::Duration;

use api::reasons::join_token_request::{events, join_token_secret_created as reasons};
use api::{HostedCluster, JoinTokenRequest, JoinTokenRequestStatus};
use cluster_api::reason::APPLY_FAILED;
use cluster_api::tracking::removal;
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Condition, Effect, Event, Guard, ObjectId, Plan, Requeue, part_of};
use serde_json::json;

use super::act::Action;
use super::decide::{Step, Wait, decide};
use super::facts::controller;
use super::observe::Observed;
use super::status::{self, created};

/// When a workload cluster that does not answer is asked again.
const WORKLOAD_CLUSTER_RETRY: Duration = Duration::from_secs(15);
/// When a Secret that is in the way or missing is looked for again: it is not watched if it lacks the label of a
/// Cluster.
const SECRET_RETRY: Duration = Duration::from_secs(15);

type TokenPlan = Plan<JoinTokenRequestStatus, Action>;

pub fn plan(observed: &Observed) -> TokenPlan {
    let id = observed.token_id().unwrap_or_default();
    match decide(observed) {
        Step::Leave => Plan::nothing("Leave", "the request is being deleted"),
        Step::RemoveFinalizer => Plan {
            effects: vec![Effect::RemoveFinalizer],
            ..Plan::nothing("RemoveFinalizer", "nothing of the token is left in the workload cluster")
        },
        Step::Revoke => Plan {
            effects: vec![Effect::Act(Action::Revoke), Effect::RemoveFinalizer],
            events: vec![Event::normal(events::TOKEN_REVOKED, format!("token {id} is revoked"))],
            // The driver puts the cause of a failure into this condition.
            ..report(
                observed,
                "Revoke",
                created(false, APPLY_FAILED, "removing the token from the workload cluster"),
            )
        },
        Step::RevokeLater => {
            let message = format!("token {id} is revoked when Cluster {} wakes up", observed.cluster_key());
            let plan = report(observed, "Wait", created(true, reasons::HIBERNATED, message));
            Plan { requeue: observed.until_end(), ..plan }
        }
        Step::Abandon => {
            let message = format!(
                "Cluster {} did not answer for ten minutes, so token {id} still exists there; delete its Secret \
                 kube-system/bootstrap-token-{id}",
                observed.cluster_key()
            );
            let events = vec![Event::warning(events::ABANDONED, message.clone())];
            Plan { effects: vec![Effect::RemoveFinalizer], events, ..Plan::nothing("Abandon", message) }
        }
        Step::AddFinalizer => Plan {
            effects: vec![Effect::AddFinalizer],
            ..Plan::nothing("AddFinalizer", "the token must be removed when the request is deleted")
        },
        Step::Refuse(why) => {
            let plan = warn(observed, "Refuse", status::refused(observed, why));
            Plan { requeue: observed.until_end(), ..plan }
        }
        Step::Keep { why, requeue } => {
            let plan = warn(observed, "Keep", status::kept(observed, why));
            Plan { effects: owners(observed), requeue, ..plan }
        }
        Step::Wait(wait) => {
            let requeue = retry(&wait);
            let event: fn(&Condition) -> Event = match wait {
                Wait::Occupied | Wait::Address(_) => |it| Event::of(it, true),
                Wait::ClusterDeleting | Wait::ClusterPaused | Wait::Hibernated => |it| Event::of(it, false),
                // A request is often applied together with its cluster.
                Wait::Cluster | Wait::Endpoint | Wait::Ca | Wait::WorkloadCluster(_) => Event::if_lasting,
            };
            let waiting = status::waiting(observed, wait);
            Plan { requeue, events: vec![event(&waiting)], ..report(observed, "Wait", waiting) }
        }
        Step::Expire => Plan {
            effects: [Effect::Act(Action::Revoke)].into_iter().chain(delete_secret(observed)).collect(),
            events: vec![Event::normal(events::TOKEN_EXPIRED, format!("token {id} has expired"))],
            ..expired(observed, "Expire")
        },
        Step::Expired => {
            let attach = observed.recorded().map(|_| attach_to_cluster(observed));
            Plan { independent: Vec::from_iter(attach), ..expired(observed, "Expired") }
        }
        Step::Record { id, expires } => {
            // Without effects: the next reconcile creates the token, after the status was written.
            let message = "the id of the token is recorded before the token is created";
            let issuing = created(false, reasons::ISSUING, message);
            let status = status::recording(observed, &issuing, id, expires);
            Plan { status: Some(status), ..report(observed, "Record", issuing) }
        }
        Step::Issue => {
            let message = format!("token {id} is in Secret {}", observed.request.name);
            Plan {
                effects: vec![attach_to_cluster(observed), Effect::Act(Action::Issue)],
                events: [Event::normal(events::TOKEN_ISSUED, message)]
                    .into_iter()
                    .chain(closed_port(observed))
                    .collect(),
                ..report(observed, "Issue", created(false, reasons::ISSUING, "the token is being issued"))
            }
        }
        Step::Settled { requeue } => {
            let plan = report(observed, "Settled", created(true, reasons::CREATED, ""));
            Plan { effects: owners(observed), requeue, ..plan }
        }
    }
}

/// The join API hands out the key of the CA, so only the user decides who reaches it (H-80).
fn closed_port(observed: &Observed) -> Option<Event> {
    let server = observed.server().filter(|_| observed.request.role() == k0s::Role::Controller)?;
    let end = if observed.expires().is_none() {
        ". The token never expires, so delete this request once they have joined"
    } else {
        ""
    };
    let message = format!(
        "the token points to {server}, but the Service does not expose that port; forward the port to the \
         control plane pods, only for the hosts that join{end}"
    );
    Some(Event::warning(events::JOIN_PORT_CLOSED, message))
}

/// When to look again if nothing that is watched changes.
fn retry(wait: &Wait) -> Requeue {
    match wait {
        Wait::Occupied | Wait::Ca => Requeue::In(SECRET_RETRY),
        Wait::WorkloadCluster(_) => Requeue::In(WORKLOAD_CLUSTER_RETRY),
        Wait::Cluster
        | Wait::ClusterDeleting
        | Wait::ClusterPaused
        | Wait::Hibernated
        | Wait::Address(_)
        | Wait::Endpoint => Requeue::OnChange,
    }
}

/// A plan that reports a condition.
fn report(observed: &Observed, step: &'static str, condition: Condition) -> TokenPlan {
    Plan {
        status: Some(status::status(observed, &condition)),
        conditions: vec![condition.clone()],
        ..Plan::nothing(step, condition.message)
    }
}

/// A plan that reports a condition and a warning event.
fn warn(observed: &Observed, step: &'static str, condition: Condition) -> TokenPlan {
    Plan { events: vec![Event::of(&condition, true)], ..report(observed, step, condition) }
}

fn expired(observed: &Observed, step: &'static str) -> TokenPlan {
    let [created, expired] = status::expired(observed.token_id().unwrap_or_default());
    let mut plan = report(observed, step, created);
    plan.conditions.push(expired);
    plan
}

fn delete_secret(observed: &Observed) -> Option<Effect<Action>> {
    let what = ObjectId::of::<Secret>(&observed.request.namespace, &observed.request.name);
    observed.secret.as_ref().map(|secret| Effect::Delete { what, uid: secret.uid.clone() })
}

/// Keeps the owners of the request and of its Secret in place (K-38).
fn owners(observed: &Observed) -> Vec<Effect<Action>> {
    let request = &observed.request;
    let what = ObjectId::of::<Secret>(&request.namespace, &request.name);
    let secret = observed.secret.as_ref().and_then(|secret| {
        let metadata = secret.to_take_back.as_ref()?;
        reconcile::take_back(what.clone(), metadata, &request.as_owner()).or_else(|| {
            // A stored Secret may have the tracking labels of its request (H-5).
            let patch = removal(request.labels.keys(), [])?;
            Some(Effect::Patch { what, guard: Guard::Uid(secret.uid.clone()), patch })
        })
    });
    [attach_to_cluster(observed)].into_iter().chain(secret).collect()
}

/// A request in the namespace of its Cluster is owned by it, so that both are deleted together. Owners must be in the
/// same namespace, so any other request gets a label with the uid of the Cluster.
fn attach_to_cluster(observed: &Observed) -> Effect<Action> {
    let (request, cluster) = (&observed.request, observed.cluster_key());
    let uid = status::cluster_uid(observed).unwrap_or_default();
    let what = ObjectId::of::<JoinTokenRequest>(&request.namespace, &request.name);
    let mut object = part_of(&what, &request.uid, json!({}));
    if request.namespace == cluster.namespace {
        object.metadata.owner_references = Some(vec![controller::<HostedCluster>(cluster.name, uid)]);
    } else {
        object.metadata.labels = Some([(api::records::CLUSTER_UID.to_owned(), uid)].into());
    }
    Effect::apply(object)
}
