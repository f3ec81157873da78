//! `UpdateMachine`: Cluster API calls it again and again, until the answer says that the update has ended.
//!
//! Each call is like a reconcile: it observes, decides on one step, and acts. Of a `Failure` Cluster API shows only that
//! there was one, and it calls again after up to 17 minutes. So whatever holds up an update is a `Success` with a message,
//! which becomes that of the Machine's condition `Updating`.

mod caller;
mod decide;
mod hold;
mod messages;
mod observe;
#[cfg(test)]
mod tests;
mod worker;

use std::time::Duration;

use kube::ResourceExt as _;
use reconcile::{Key, clock};
use serde_json::{Value, json};
use workload::{MOST_TARGETS, WorkloadCluster};

use crate::Extension;
use crate::hook::{self, Hook};
use caller::{Accepted, Request};
use decide::{Step, Wait};
use observe::Observed;
use worker::{Waiting, Worker};

/// When Cluster API calls again while a host is being updated, and while something is in the way.
const SOON: u32 = 2;
const LATER: u32 = 5;
/// The time that is left to send the answer.
const RESERVE: Duration = Duration::from_secs(5);

enum Outcome {
    Done,
    Again(u32, String),
}

pub async fn answer(extension: &Extension, request: &Request) -> Value {
    let deadline = tokio::time::Instant::from_std(clock::instant()) + hook::TIMEOUT.saturating_sub(RESERVE);
    let fields = match tokio::time::timeout_at(deadline, caller::accept(extension, request)).await {
        Ok(Ok(Some(accepted))) => {
            let namespace = accepted.machine.namespace().unwrap_or_default();
            let work = extension.turns.take(&namespace, Box::pin(advance(extension, &accepted)));
            let outcome = tokio::time::timeout_at(deadline, work).await;
            match outcome.unwrap_or_else(|_| Err(anyhow::anyhow!("the clusters have not answered in time"))) {
                Ok(Outcome::Done) => json!({"retryAfterSeconds": 0}),
                Ok(Outcome::Again(seconds, message)) => {
                    json!({"retryAfterSeconds": seconds, "message": message})
                }
                Err(error) => json!({"retryAfterSeconds": LATER, "message": reconcile::for_users(&error)}),
            }
        }
        Ok(Ok(None)) => json!({"status": "Failure", "message": request.refusal()}),
        Ok(Err(error)) => {
            tracing::warn!(error = format!("{error:#}"), "cannot check a request");
            json!({"status": "Failure", "message": "the Machine cannot be read; see the log of the extension"})
        }
        Err(_) => json!({"status": "Failure", "message": "the Machine has not been read in time"}),
    };
    Hook::UpdateMachine.answer(fields)
}

async fn advance(extension: &Extension, Accepted { machine, source }: &Accepted) -> anyhow::Result<Outcome> {
    let client = &extension.client;
    let worker = match Worker::of(client, machine, source.as_ref()).await? {
        Waiting::Worker(worker) => worker,
        Waiting::ForNothing => return Ok(Outcome::Done),
        Waiting::InVain(why) => return Ok(Outcome::Again(LATER, messages::impossible(&why))),
    };
    let key = Key::new(machine.namespace().unwrap_or_default(), &*machine.spec.cluster_name);
    let cluster = observe::cluster(client, &key).await?;
    if cluster_api::is_paused(Some(&cluster), &machine.metadata) {
        return Ok(Outcome::Again(LATER, "the Machine or its Cluster is paused".to_owned()));
    }
    let unknown = reconcile::unknown_features(&cluster.annotations().into(), extension.features).join(",");
    if !unknown.is_empty() {
        let why = format!(
            "its Cluster uses {unknown}, which the runtime extension does not know; upgrade the extension"
        );
        return Ok(Outcome::Again(LATER, why));
    }
    let hosted = cluster.control_plane_of_kind("K0smotronControlPlane").is_some();
    let workload = extension.workloads.of(&key, hosted).await?.required()?;
    let observed = observe::observe(client, &workload, &cluster, (machine, *worker)).await?;
    let wait = match decide::decide(&observed) {
        Step::Done { remove_plan } => {
            workload.delete_plan(observed.plan.as_ref().filter(|_| remove_plan)).await.required()?;
            tracing::info!(cluster = %key, machine = machine.name_any(), "the update has ended");
            return Ok(Outcome::Done);
        }
        Step::Start { attempt } => {
            start(extension, &workload, &observed, attempt).await?;
            Wait::Progress
        }
        Step::Wait(wait) => wait,
    };
    let seconds = if matches!(wait, Wait::Progress | Wait::Survey) { SOON } else { LATER };
    Ok(Outcome::Again(seconds, messages::of(&observed, &wait)))
}

/// Cluster API lets no more Machines wait than may be unavailable, so all that need the same k0s share the Plan. If two
/// calls get here at once, the API server lets one of them create it.
async fn start(
    extension: &Extension,
    workload: &WorkloadCluster,
    observed: &Observed,
    attempt: u32,
) -> anyhow::Result<()> {
    let (client, worker) = (&extension.client, &observed.worker);
    let mut others = observe::other_waiting_machines(client, workload.cluster(), &worker.node).await?;
    others.truncate(MOST_TARGETS - 1);
    let mut nodes = vec![worker.node.clone()];
    for machine in &others {
        nodes.extend(companion(client, workload, machine, observed).await);
    }
    workload.delete_plan(observed.plan.as_ref()).await.required()?;
    let update = &worker.target().update;
    let mut plan = update.plan_for_workers(&nodes, attempt, observed.now);
    if observed.node.as_ref().is_some_and(|node| decide::needs_force(node, worker.target())) {
        k0s::force(&mut plan);
    }
    workload.create_plan(&plan).await.required()?;
    tracing::info!(cluster = %workload.cluster(), ?nodes, version = update.version, "created a Plan");
    Ok(())
}

/// The Node of a Machine that can be updated to the same target now. If anything is in the way, its own call says that.
async fn companion(
    client: &kube::Client,
    workload: &WorkloadCluster,
    machine: &cluster_api::Machine,
    observed: &Observed,
) -> Option<String> {
    let source = worker::source_of(client, machine).await.ok()?;
    let Waiting::Worker(worker) = Worker::of(client, machine, source.as_ref()).await.ok()? else {
        return None;
    };
    let node = workload.worker(&worker.node).await.required().ok()??;
    let is_paused = cluster_api::is_paused(None, &machine.metadata);
    let hold = hold::hold((client, workload), (machine, &worker), &node, &observed.served).await.ok()?;
    (!is_paused && hold.is_none() && decide::joins(&worker, &node, observed.worker.target()))
        .then_some(worker.node)
}
