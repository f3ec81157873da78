//! One run of the benchmark: a manager without clusters, their creation, idling, a restart, and their deletion.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use testbed::process::Process;

use super::floor::{Floor, Recording};
use super::ingress::{self, Route};
use super::population::{Created, Population};
use super::repair::{self, Repairs, Times};
use super::unchanged::Snapshot;
use super::{Phase, Storage};
use crate::environment::{Environment, Needs, REPAIR_NAMESPACE};
use crate::manager::{Counters, Manager, Start};
use crate::requests::Requests;
use crate::simulated::{Place, Simulated};
use crate::usage::Usage;

/// The parameters of a run.
pub struct Plan {
    /// How many clusters.
    pub count: u16,
    /// Their storage.
    pub storage: Storage,
    /// What is measured besides their creation.
    pub phases: Vec<Phase>,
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
    /// Where their host names lead, if they have any.
    pub route: Option<Route>,
    /// They are K0smotronControlPlanes.
    pub control_planes: bool,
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
    /// Requests to the management cluster, except those for the clusters that are repaired.
    pub requests: Requests,
    /// Resources at the end of the phase.
    pub usage: Usage,
}

/// The measurements of a run.
pub struct Outcome {
    /// How many clusters.
    pub count: usize,
    /// The same with those that are repaired.
    pub managed: usize,
    /// Their storage.
    pub storage: Storage,
    /// Resources of the manager without clusters.
    pub empty: Usage,
    /// Seconds until the clusters were Available.
    pub created: Created,
    /// From the first creation until the manager has settled.
    pub creation: Cost,
    /// Repairs of other clusters.
    pub repairs: Option<Repaired>,
    /// While the manager is idle.
    pub idle: Option<Cost>,
    /// Its restart.
    pub restart: Option<Restart>,
    /// From the deletion until no cluster exists.
    pub deletion: Option<Cost>,
    /// The same objects without a manager.
    pub floor: Option<Floor>,
}

/// The same repair at two times.
pub struct Repaired {
    /// Before the creation.
    pub quiet: Times,
    /// What those have cost.
    pub quiet_cost: Cost,
    /// During the creation.
    pub burst: Times,
}

/// The measurements of a restart.
pub struct Restart {
    /// Seconds from SIGTERM until the manager has ended.
    pub ended: f64,
    /// Seconds from the start of the next manager until its caches are filled.
    pub synced: f64,
    /// From that start until the manager is at rest, without the CPU time of a start without clusters.
    pub cost: Cost,
    /// Seconds until a cluster that is created at another start has its finalizer.
    pub probe: f64,
}

impl Plan {
    /// The number of further clusters, which are repaired.
    fn broken(&self) -> u16 {
        if self.phases.contains(&Phase::Repair) { repair::CLUSTERS } else { 0 }
    }

    async fn environment(&self) -> Result<Environment> {
        // One more cluster is needed for the probe.
        let room = usize::from(self.count + self.broken()) + 1;
        let (pods, pvcs) = (room * self.storage.pods(), room * self.storage.pvcs());
        let endpoints = self.route == Some(Route::Traefik);
        let environment = Environment::without_crds(Needs { pods, pvcs, endpoints, exec: None }).await?;
        environment.serve_our_kinds().await?;
        if self.control_planes {
            environment.serve_cluster_api().await?;
        }
        Ok(environment)
    }

    async fn route(&self, environment: &Environment, places: &[Place]) -> Result<Option<Process>> {
        let Some(route) = self.route else { return Ok(None) };
        ingress::start(environment, places, route).await
    }
}

/// Runs the scenario in a new environment, and measures the floor in another one after that has ended.
pub async fn run(plan: &Plan) -> Result<Outcome> {
    let (mut outcome, recording, warm_up) = Box::pin(with_manager(plan)).await?;
    if let Some(recording) = recording {
        let environment = plan.environment().await?;
        let population = Population::new(&environment.admin, plan);
        let _traefik = plan.route(&environment, &population.places).await?;
        // Otherwise the floor would include the start of Kubernetes' controllers.
        tokio::time::sleep(warm_up).await;
        let replay = recording.replay(&environment.admin, outcome.count * plan.storage.pods());
        outcome.floor = Some(population.in_time("Ready without a manager", Box::pin(replay)).await?);
    }
    Ok(outcome)
}

/// Also returns the objects for the floor, and how long the environment had to warm up.
async fn with_manager(plan: &Plan) -> Result<(Outcome, Option<Recording>, Duration)> {
    let &Plan { count, storage, .. } = plan;
    let desired = |phase| plan.phases.contains(&phase);
    let environment = plan.environment().await?;
    let start = Start {
        program: plan.program.clone(),
        kubeconfig: environment.manager_kubeconfig()?,
        dir: environment.dir().to_owned(),
        controllers: if plan.control_planes { "control-plane" } else { "standalone" },
    };
    let population = Population::new(&environment.admin, plan);
    let (probe, to_repair) = (population.probe(), population.to_repair(plan.broken()));
    let places = [&population, &probe, &to_repair].map(|it| it.places.as_slice()).concat();
    let _traefik = plan.route(&environment, &places).await?;
    let simulated = Simulated::serve(&environment.admin, places).await?;
    let meter = Meter { environment: &environment, simulated: &simulated };

    let mut manager = Manager::start(&start)?;
    manager.synced().await?;
    let empty = manager.at_rest(0).await?;
    let warm_up = Duration::from_secs_f64(manager.age());

    let mut quiet = None;
    if desired(Phase::Repair) {
        to_repair.create().await?;
        let repairs = Repairs::prepare(&environment.admin, &to_repair.places).await?;
        manager.settled().await?;
        let mark = meter.mark(&manager).await?;
        quiet = Some((repairs.one_by_one().await?, meter.since(mark, &manager).await?, repairs));
    }
    let mark = meter.mark(&manager).await?;
    let (created, repairs) = match quiet {
        Some((quiet, quiet_cost, repairs)) => {
            let (created, burst) = repairs.during(count, population.create()).await?;
            (created, Some(Repaired { quiet, quiet_cost, burst }))
        }
        None => (population.create().await?, None),
    };
    eprintln!("scale: half Available after {:.1} s, all after {:.1} s", created.half, created.all);
    manager.settled().await?;
    let creation = meter.since(mark, &manager).await?;
    if let Some(route) = plan.route {
        ingress::check(&environment.admin, &population.places, route).await?;
    }
    let recording =
        if desired(Phase::Floor) { Some(Recording::of(&environment, count.into()).await?) } else { None };

    let (mut idle, mut restart, mut deletion) = (None, None, None);
    if desired(Phase::Idle) {
        // The health checks watch a new cluster closely for its first minute.
        tokio::time::sleep(plan.idle.min(Duration::from_mins(1))).await;
        let mark = meter.mark(&manager).await?;
        eprintln!("scale: idle for {} s", plan.idle.as_secs());
        tokio::time::sleep(plan.idle).await;
        idle = Some(meter.since(mark, &manager).await?);
    }
    if desired(Phase::Restart) {
        let next = Start { program: plan.next.clone(), ..start };
        let measured;
        (manager, measured) = restarted(meter, manager, &next, empty, &probe, count).await?;
        restart = Some(measured);
    }
    if desired(Phase::Delete) {
        let mark = meter.mark(&manager).await?;
        let seconds = population.delete().await?;
        deletion = Some(Cost { seconds, ..meter.since(mark, &manager).await? });
    }
    manager.stop();
    if let Some(folder) = &plan.audit {
        environment.keep_audit(&folder.join(format!("{count}-{}.audit.log", storage.name())))?;
    }
    let outcome = Outcome {
        count: count.into(),
        managed: usize::from(count + plan.broken()),
        storage,
        empty,
        created,
        creation,
        repairs,
        idle,
        restart,
        deletion,
        floor: None,
    };
    Ok((outcome, recording, warm_up))
}

async fn restarted(
    meter: Meter<'_>,
    manager: Manager,
    next: &Start,
    empty: Usage,
    probe: &Population,
    clusters: u16,
) -> Result<(Manager, Restart)> {
    let before = Snapshot::take(&meter.environment.admin).await?;
    // What a start costs without clusters is left out.
    let mark =
        Mark { seconds: 0.0, usage: empty, counters: Counters::default(), ..meter.mark(&manager).await? };
    let ended = manager.stop();
    let manager = Manager::start(next)?;
    let synced = manager.synced().await?;
    manager.at_rest(clusters).await?;
    let cost = meter.since(mark, &manager).await?;
    before.ensure_unchanged(&meter.environment.admin).await?;

    // The keys of the new cluster would be most of the cost of that restart, so it gets one of its own.
    manager.stop();
    let manager = Manager::start(next)?;
    let probe = probe.until_noticed().await?;
    manager.synced().await?;
    manager.at_rest(clusters).await?;
    Ok((manager, Restart { ended, synced, cost, probe }))
}

/// Measures the cost of phases.
#[derive(Clone, Copy)]
struct Meter<'a> {
    environment: &'a Environment,
    simulated: &'a Simulated,
}

/// The values at the beginning of a phase.
struct Mark {
    audit_position: u64,
    workload_requests: usize,
    seconds: f64,
    usage: Usage,
    counters: Counters,
}

impl Meter<'_> {
    async fn mark(self, manager: &Manager) -> Result<Mark> {
        let counters = manager.counters().await?;
        Ok(Mark {
            audit_position: self.environment.audit_position()?,
            workload_requests: self.simulated.request_count(),
            seconds: manager.age(),
            usage: manager.usage()?,
            counters,
        })
    }

    async fn since(self, mark: Mark, manager: &Manager) -> Result<Cost> {
        let (usage, counters) = (manager.usage()?, manager.counters().await?);
        let seconds = manager.age() - mark.seconds;
        let requests = self.environment.requests_since(mark.audit_position)?;
        Ok(Cost {
            seconds,
            cpu: usage.cpu - mark.usage.cpu,
            reconciles: counters.reconciles - mark.counters.reconciles,
            errors: counters.errors - mark.counters.errors,
            workload_requests: self.simulated.request_count() - mark.workload_requests,
            requests: Requests::of(requests.iter().filter(|it| it.namespace != REPAIR_NAMESPACE)),
            usage,
        })
    }
}
