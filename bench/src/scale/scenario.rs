//! One run of the benchmark: a manager without clusters, their creation, idling, a restart, and their deletion.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;

use super::population::{Created, Population};
use super::unchanged::Snapshot;
use super::{Storage, ingress};
use crate::environment::Environment;
use crate::manager::{Counters, Manager, Start};
use crate::requests::Requests;
use crate::simulated::Simulated;
use crate::usage::Usage;

/// The parameters of a run.
pub struct Plan {
    /// How many clusters.
    pub count: usize,
    /// Their storage.
    pub storage: Storage,
    /// How long the idle manager is observed.
    pub idle: Duration,
    /// Their version.
    pub version: String,
    /// The path of the manager.
    pub program: PathBuf,
    /// The path of the manager after the restart.
    pub next: PathBuf,
    /// The folder for the audit log, if it is saved.
    pub audit: Option<PathBuf>,
    /// The clusters are behind one ingress controller.
    pub ingress: bool,
}

/// The cost of a phase.
#[derive(Clone, Debug, Default)]
pub struct Cost {
    /// Seconds.
    pub seconds: f64,
    /// CPU seconds of the manager.
    pub cpu: f64,
    /// Number of reconciles.
    pub reconciles: f64,
    /// Reconciles that failed.
    pub errors: f64,
    /// Requests to workload clusters and their etcds.
    pub workload_requests: usize,
    /// Requests to the management cluster.
    pub requests: Requests,
    /// Resources at the end of the phase.
    pub usage: Usage,
}

/// The measurements of a run.
pub struct Outcome {
    /// How many clusters.
    pub count: usize,
    /// Their storage.
    pub storage: Storage,
    /// Resources of the manager without clusters.
    pub empty: Usage,
    /// Seconds until the clusters were Available.
    pub created: Created,
    /// From the first creation until the manager has settled.
    pub creation: Cost,
    /// While the manager is idle.
    pub idle: Cost,
    /// Seconds from SIGTERM until the manager has ended.
    pub ended: f64,
    /// Seconds from the start of the next manager until its caches are filled.
    pub synced: f64,
    /// From that start until the manager is at rest, without the CPU time of a start without clusters.
    pub restart: Cost,
    /// Seconds until a cluster that is created at another start has its finalizer.
    pub probe: f64,
    /// From the deletion until no cluster exists.
    pub deletion: Cost,
}

/// Runs the scenario in a new environment.
pub async fn run(plan: &Plan) -> Result<Outcome> {
    let Plan { count, storage, idle, version, program, next, audit, ingress: routed } = plan;
    // One more cluster is needed for the probe.
    let environment = Environment::start((count + 1) * storage.pods(), (count + 1) * storage.pvcs()).await?;
    let start = Start {
        program: program.clone(),
        kubeconfig: environment.manager_kubeconfig()?,
        dir: environment.dir().to_owned(),
        controllers: "standalone",
    };
    let population = Population::new(&environment.admin, *count, *storage, version, *routed);
    let _traefik =
        if *routed { Some(ingress::start(&environment, &population.places()).await?) } else { None };
    let simulated = Simulated::serve(&environment.admin, population.places()).await?;

    let manager = Manager::start(&start)?;
    manager.synced().await?;
    let empty = manager.at_rest().await?;

    let phase = Phase::begin(&environment, &simulated, &manager).await?;
    let created = population.create().await?;
    eprintln!("scale: all Available after {:.1} s", created.all);
    manager.settled().await?;
    let creation = phase.end(&environment, &simulated, &manager).await?;
    if *routed {
        ingress::check(&environment.admin, &population.places()).await?;
    }

    let phase = Phase::begin(&environment, &simulated, &manager).await?;
    eprintln!("scale: idle for {} s", idle.as_secs());
    tokio::time::sleep(*idle).await;
    let idle = phase.end(&environment, &simulated, &manager).await?;

    let before = Snapshot::take(&environment.admin).await?;
    let (requests, workload_requests) = (environment.requests()?.len(), simulated.request_count());
    let ended = manager.stop();
    let start = Start { program: next.clone(), ..start };
    let manager = Manager::start(&start)?;
    let synced = manager.synced().await?;
    manager.at_rest().await?;
    let restart = Phase {
        requests,
        workload_requests,
        seconds: 0.0,
        // What a start costs without clusters is left out.
        usage: empty,
        counters: Counters::default(),
    };
    let restart = restart.end(&environment, &simulated, &manager).await?;
    before.ensure_unchanged(&environment.admin).await?;

    // The keys of the new cluster would be most of the cost of that restart, so it gets one of its own.
    manager.stop();
    let manager = Manager::start(&start)?;
    let probe = population.probe().await?;
    manager.synced().await?;
    manager.at_rest().await?;

    let phase = Phase::begin(&environment, &simulated, &manager).await?;
    let deleted = population.delete().await?;
    let mut deletion = phase.end(&environment, &simulated, &manager).await?;
    deletion.seconds = deleted;
    manager.stop();
    if let Some(folder) = audit {
        environment.keep_audit(&folder.join(format!("{count}-{}.audit.log", storage.name())))?;
    }
    let (count, storage) = (*count, *storage);
    Ok(Outcome { count, storage, empty, created, creation, idle, ended, synced, restart, probe, deletion })
}

/// The values at the beginning of a phase.
struct Phase {
    requests: usize,
    workload_requests: usize,
    seconds: f64,
    usage: Usage,
    counters: Counters,
}

impl Phase {
    async fn begin(environment: &Environment, simulated: &Simulated, manager: &Manager) -> Result<Self> {
        let counters = manager.counters().await?;
        Ok(Self {
            requests: environment.requests()?.len(),
            workload_requests: simulated.request_count(),
            seconds: manager.age(),
            usage: manager.usage()?,
            counters,
        })
    }

    async fn end(self, environment: &Environment, simulated: &Simulated, manager: &Manager) -> Result<Cost> {
        let (usage, counters) = (manager.usage()?, manager.counters().await?);
        let seconds = manager.age() - self.seconds;
        let requests = environment.requests()?;
        Ok(Cost {
            seconds,
            cpu: usage.cpu - self.usage.cpu,
            reconciles: counters.reconciles - self.counters.reconciles,
            errors: counters.errors - self.counters.errors,
            workload_requests: simulated.request_count() - self.workload_requests,
            requests: Requests::of(requests.iter().skip(self.requests)),
            usage,
        })
    }
}
