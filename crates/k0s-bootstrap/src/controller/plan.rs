//! What follows from the step: effects, status and events.

use std::time::Duration;

use api::records::{INIT_LOCK_KEY, init_lock};
use cluster_api::Cluster;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::Resource as _;
use kube::api::{ApiResource, DynamicObject};
use reconcile::{Effect, Plan, Requeue};
use serde_json::json;

use super::decide::{Start, Step, Wait, decide};
use super::observe::Observed;
use super::status;
use crate::host::act::labels;
use crate::host::plan::{self as common, CONTENT_RETRY, HostPlan};
use crate::host::status::generating;

/// When the init lock is read again, which is not watched.
const LOCK_RETRY: Duration = Duration::from_secs(5);
/// When to decide again if another Machine was faster to take the lock, or this one was deleted at the last moment.
const RACE_RETRY: Duration = Duration::from_secs(1);
/// When the join API is asked again at the endpoint.
const ADDRESS_RETRY: Duration = Duration::from_secs(30);

/// What follows. The lock and the data are decided again on live reads: with an outdated cache, a host could
/// initialize a cluster that exists.
pub fn plan(observed: &Observed) -> HostPlan<Start> {
    let host = &observed.host;
    match decide(observed) {
        Step::Host(step) => common::plan(host, step),
        Step::Wait(wait) => {
            Plan { requeue: retry(&wait), ..common::report(host, "Wait", status::waiting(observed, &wait)) }
        }
        Step::TakeLock(machine) => Plan {
            effects: vec![Effect::create(lock(observed, &machine))],
            disruptive: true,
            requeue: Requeue::In(RACE_RETRY),
            ..common::report(host, "TakeLock", generating(host))
        },
        Step::MakeData(start) => {
            Plan { disruptive: true, requeue: Requeue::In(RACE_RETRY), ..common::make_data(host, start) }
        }
    }
}

/// When to look again if nothing that is watched changes.
fn retry(wait: &Wait) -> Requeue {
    match wait {
        Wait::Deletion | Wait::Member => Requeue::OnChange,
        Wait::Keys(_) | Wait::Tunnel => Requeue::In(CONTENT_RETRY),
        Wait::FirstController(_) | Wait::AbandonedLock(_) => Requeue::In(LOCK_RETRY),
        Wait::Address => Requeue::In(ADDRESS_RETRY),
    }
}

/// The init lock. The Cluster owns it, so it outlives the Machine, and `clusterctl move` takes it along.
fn lock(observed: &Observed, machine: &str) -> DynamicObject {
    let cluster = observed.host.cluster_key();
    let mut lock = DynamicObject::new(&init_lock(&cluster.name), &ApiResource::erase::<ConfigMap>(&()))
        .within(&cluster.namespace)
        .data(json!({"data": {INIT_LOCK_KEY: machine}}));
    lock.metadata.labels = Some(labels(&observed.host));
    lock.metadata.owner_references = observed.host.cluster.as_ref().map(|cluster| {
        vec![OwnerReference {
            api_version: Cluster::api_version(&()).into_owned(),
            kind: Cluster::kind(&()).into_owned(),
            name: cluster.name.clone(),
            uid: cluster.uid.clone(),
            ..OwnerReference::default()
        }]
    });
    lock
}
