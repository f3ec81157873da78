//! Runs the same scenario several times: once with a manager that is never killed, and again with managers that are
//! killed after certain writes. At each checkpoint, and in the end, all runs must have the same objects.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use api::HostedCluster;
use futures::future::try_join_all;
use tokio::sync::watch;

use crate::etcds::Etcds;
use crate::history::History;
use crate::killed_manager::{Killed, KilledManager};
use crate::snapshot::{Snapshot, difference, snapshot};
use crate::world::World;

/// Much longer than any step takes, with several runs at the same time on a busy machine.
const TIMEOUT: Duration = Duration::from_mins(2);
/// The limit for reaching a checkpoint while managers still write. Each new manager generates all missing RSA keys again,
/// which takes minutes in all if the whole-system test uses the same two cores.
const TIMEOUT_WITH_PROGRESS: Duration = Duration::from_mins(6);
/// Without a write for this long, a manager has nothing left to do. All timers of the controllers are shorter, except
/// for the delay before etcd is scaled down and for workload clusters that do not answer.
const QUIET: Duration = Duration::from_millis(1200);
/// The same for the reference run, which must not be compared while a slow machine still generates keys.
const QUIET_REFERENCE: Duration = Duration::from_millis(2500);
/// More runs at the same time would only slow each other down.
const AT_ONCE: usize = 8;

/// A manager that is killed after each write is interrupted between any two writes of a run. The next one is killed before
/// it has got an answer. The others are interrupted at other combinations of objects, which takes as long again and has
/// found nothing more so far: they belong to the long run.
const FAILURES: [Killed; 6] = [
    Killed::AfterWrite(1),
    Killed::BeforeWrite(2),
    Killed::AfterWrite(3),
    Killed::AfterWrite(2),
    Killed::BeforeWrite(4),
    Killed::AfterWrite(5),
];

/// The failures of long scenarios. Only with etcd does the manager act between two writes, which the second one is for.
pub fn failures() -> &'static [Killed] {
    if testbed::is_long_run() { &FAILURES } else { &FAILURES[..1] }
}

/// Leaves these failures to the long run, because each new manager lists all objects and generates the missing keys again.
pub fn in_the_long_run(failures: &[Killed]) -> &[Killed] {
    if testbed::is_long_run() { failures } else { &[] }
}

/// A name, and the objects that exist there.
type Checkpoint = (&'static str, Snapshot);

/// What a run has shown.
pub struct Outcome {
    checkpoints: Vec<Checkpoint>,
    pub killed: Killed,
    /// How often the manager was killed.
    pub kills: usize,
    history: BTreeMap<String, BTreeSet<String>>,
    writes: Vec<String>,
}

impl Outcome {
    /// Checks how often all managers of the run together sent this write.
    pub fn wrote(&self, write: &str, times: usize) -> Result<()> {
        let sent = self.writes.iter().filter(|one| *one == write).count();
        ensure!(
            sent == times,
            "{:?}: {write}: {sent} times instead of {times}: {:#?}",
            self.killed,
            self.writes
        );
        Ok(())
    }

    /// Checks how many objects of this kind and name existed, one after the other.
    pub fn existed(&self, what: &str, times: usize) -> Result<()> {
        let all = self.history.get(what).into_iter().flatten().collect::<Vec<_>>();
        ensure!(
            all.len() == times,
            "{:?}: {what} was created {} times instead of {times}: {all:#?}; all writes: {:#?}",
            self.killed,
            all.len(),
            self.writes
        );
        Ok(())
    }

    /// What changed up to each checkpoint, for the log of the test.
    fn changes(&self) -> String {
        let before = [Snapshot::new()];
        let before = before.iter().chain(self.checkpoints.iter().map(|(_, found)| found));
        let changes = before.zip(&self.checkpoints).map(|(before, (checkpoint, found))| {
            let changed = difference(before, found);
            format!("{checkpoint}:\n{changed}")
        });
        changes.collect()
    }
}

/// One run of a scenario, with a `k0smotron.io` Cluster named `one` in a namespace of its own.
pub struct Run {
    pub world: World,
    pub etcds: Option<Etcds>,
    /// Snapshots are stored and Jobs run.
    pub has_bucket: bool,
    manager: KilledManager,
    history: History,
    checkpoints: Vec<Checkpoint>,
    role: Role,
}

enum Role {
    /// The run whose manager is never killed. It publishes its checkpoints.
    Reference(watch::Sender<Vec<Checkpoint>>),
    /// A run that is compared with these checkpoints.
    Compared(watch::Receiver<Vec<Checkpoint>>),
}

/// Runs the scenario without a failure, and then with each failure. The outcome of the first run comes first.
pub async fn with_each_failure(
    world: &World,
    failures: &[Killed],
    scenario: impl AsyncFn(&mut Run) -> Result<()>,
) -> Result<Vec<Outcome>> {
    let (publish, published) = watch::channel(Vec::new());
    let one = async |killed: Killed, role: Role| -> Result<Outcome> {
        let start = Instant::now();
        let name = format!("{killed:?}").to_lowercase().replace(['(', ')'], "-");
        let world = world.in_namespace(&format!("run-{}", name.trim_end_matches('-'))).await?;
        let mut run = Run {
            manager: KilledManager::start(world.managers.clone(), killed),
            history: History::of(&world, "one"),
            etcds: None,
            has_bucket: false,
            checkpoints: Vec::new(),
            role,
            world,
        };
        let result = scenario(&mut run).await;
        let (kills, writes) = (run.manager.kills(), run.manager.writes());
        println!("{killed:?}: {} writes by {} managers in {:.1?}", writes.len(), kills + 1, start.elapsed());
        result.with_context(|| format!("{killed:?}: {} managers wrote {writes:#?}", kills + 1))?;
        Ok(Outcome { checkpoints: run.checkpoints, killed, kills, history: run.history.objects(), writes })
    };
    let mut runs = vec![one(Killed::Never, Role::Reference(publish))];
    runs.extend(failures.iter().map(|killed| one(*killed, Role::Compared(published.clone()))));
    let mut outcomes = Vec::new();
    while !runs.is_empty() {
        outcomes.extend(try_join_all(runs.drain(..runs.len().min(AT_ONCE))).await?);
    }
    println!("{}", outcomes[0].changes());
    for outcome in &outcomes {
        let killed = outcome.killed;
        ensure!(
            outcome.checkpoints.len() == outcomes[0].checkpoints.len(),
            "{killed:?}: a checkpoint is missing"
        );
        let again = matches!(killed, Killed::AfterWrite(_) | Killed::BeforeWrite(_));
        ensure!(outcome.kills > 0 || !again, "{killed:?}: the manager was not killed");
        // A CA is generated only once, whenever the manager is killed (H-9).
        for ca in outcome.history.keys().filter(|name| name.starts_with("Secret ")) {
            outcome.existed(ca, 1)?;
        }
    }
    Ok(outcomes)
}

impl Run {
    /// Waits until the condition holds. Meanwhile the members of etcd run.
    pub async fn until(&mut self, what: &str, holds: impl AsyncFn(&World) -> Result<bool>) -> Result<()> {
        let start = Instant::now();
        let (mut writes, mut last_write) = (0, start);
        while !holds(&self.world).await? {
            let now = self.manager.writes().len();
            if now != writes {
                (writes, last_write) = (now, Instant::now());
            }
            if last_write.elapsed() > TIMEOUT || start.elapsed() > TIMEOUT_WITH_PROGRESS {
                let logs = self.etcds.as_ref().map_or_default(Etcds::logs);
                let now = Vec::from_iter(snapshot(&self.world).await?).join("\n");
                bail!("never: {what}; there is\n{now}\n{logs}");
            }
            self.tick().await?;
        }
        Ok(())
    }

    async fn tick(&mut self) -> Result<()> {
        if let Some(etcds) = &mut self.etcds {
            etcds.tick().await?;
        }
        if self.has_bucket {
            crate::bucket::tick(&self.world, self.etcds.as_ref()).await?;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
        Ok(())
    }

    /// Waits until the manager has written nothing for a while.
    async fn quiet(&mut self) -> Result<()> {
        let (start, mut before, mut since) = (Instant::now(), self.manager.writes().len(), Instant::now());
        let quiet = if matches!(self.role, Role::Reference(_)) { QUIET_REFERENCE } else { QUIET };
        while since.elapsed() < quiet {
            self.tick().await?;
            let now = self.manager.writes().len();
            if now != before {
                (before, since) = (now, Instant::now());
            }
            if start.elapsed() > TIMEOUT {
                bail!("not quiet: {now} writes by now");
            }
        }
        Ok(())
    }

    /// A checkpoint: waits until the cluster is as wanted, and settles.
    pub async fn reaches(
        &mut self,
        checkpoint: &'static str,
        desired: impl Fn(&HostedCluster) -> bool,
    ) -> Result<()> {
        self.until(checkpoint, async |world| {
            Ok(world.clusters().get_opt("one").await?.is_some_and(|one| desired(&one)))
        })
        .await?;
        self.settles(checkpoint).await
    }

    /// A checkpoint: waits until the manager has nothing left to do, and the objects are those of the reference run.
    pub async fn settles(&mut self, checkpoint: &'static str) -> Result<()> {
        self.quiet().await?;
        let mut now = snapshot(&self.world).await?;
        if let Some((name, desired)) = self.reference().await? {
            ensure!(name == checkpoint, "checkpoint {checkpoint} instead of {name}");
            let start = Instant::now();
            while now != desired {
                ensure!(start.elapsed() < TIMEOUT / 4, "{checkpoint}:\n{}", difference(&desired, &now));
                self.tick().await?;
                now = snapshot(&self.world).await?;
            }
        }
        self.checkpoints.push((checkpoint, now));
        if let Role::Reference(publish) = &self.role {
            publish.send_replace(self.checkpoints.clone());
        }
        Ok(())
    }

    /// The checkpoint of the reference run with which this one is compared next.
    async fn reference(&mut self) -> Result<Option<Checkpoint>> {
        let number = self.checkpoints.len();
        loop {
            let Role::Compared(published) = &self.role else { return Ok(None) };
            let checkpoint = published.borrow().get(number).cloned();
            if checkpoint.is_some() {
                return Ok(checkpoint);
            }
            ensure!(published.has_changed().is_ok(), "the reference run has no checkpoint {number}");
            self.tick().await?;
        }
    }

    /// The last checkpoint: waits until only these objects are left.
    pub async fn leaves_only(&mut self, left: &[&str]) -> Result<()> {
        let left: Snapshot = left.iter().map(|line| (*line).to_owned()).collect();
        self.until("nothing else is left", async |world| Ok(snapshot(world).await? == left)).await?;
        self.settles("deleted").await
    }
}
