//! Measures the clusters of one release: their start, their idle memory and their deletion.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use e2e::pod_workers::IMAGE;
use tokio::time::{sleep, timeout};

use super::timeline::{self, Figures, Timeline};
use super::{job, lifetime, plug_in, plug_in_command, reported};
use crate::ready::bed::Bed;
use crate::usage::Usage;

pub const GONE: &str = "all pods are gone";
pub const TOTAL: &str = "total";

const DELETION: Duration = Duration::from_mins(2);

/// Each field has the figures of all runs that gave any.
#[derive(Debug, Default)]
pub struct Side {
    pub start: Vec<Figures>,
    pub memory: Vec<Figures>,
    pub deletion_of_new: Vec<Figures>,
    pub deletion_of_idle: Vec<Figures>,
    pub deletion_with_worker: Vec<Figures>,
}

impl Side {
    /// The clusters' names begin with `prefix`. Those without a worker come first, and fill the page cache.
    pub async fn measure(bed: &Bed, prefix: &str, runs: usize) -> Self {
        let mut side = Self::default();
        reported(prefix, side.without_worker(bed, prefix).await);
        for name in (0..runs).map(|run| format!("{prefix}-job{run}")) {
            // The next run would wait for the same timeout.
            if reported(&name, side.with_worker(bed, &name).await).is_none() {
                break;
            }
        }
        side
    }

    async fn without_worker(&mut self, bed: &Bed, prefix: &str) -> Result<()> {
        let up = async |name: &str| {
            plug_in(bed, &["up", name, "--ttl=5m", "--timeout=2m", "--image", IMAGE]).await
        };
        let down = async |name: &str| deletion(bed, name, plug_in(bed, &["down", name])).await;
        let (idle, new) = (format!("{prefix}-idle"), format!("{prefix}-fresh"));
        // The webhooks of a manager that has just started may not be reachable yet.
        job::retry(job::SELDOM, async || up(&idle).await).await?;
        sleep(lifetime::SETTLE).await;
        // Go's heap grows and shrinks, so one sample would be a matter of luck.
        for _ in 0..lifetime::IDLE.as_secs() {
            self.memory.push(memory(&idle)?);
            sleep(Duration::from_secs(1)).await;
        }
        self.deletion_of_idle.push(down(&idle).await?);
        up(&new).await?;
        // As in `lifetime::expiry`, the deletion arrives while k0s still starts its components.
        sleep(Duration::from_secs(2)).await;
        self.deletion_of_new.push(down(&new).await?);
        Ok(())
    }

    async fn with_worker(&mut self, bed: &Bed, name: &str) -> Result<()> {
        let mut command = plug_in_command(bed);
        command.args(["up", name, "--workers=1", "--timeout=3m", "--image", IMAGE]);
        let timeline = Timeline::start();
        let mut up = job::Lender::start(command)?;
        let job = async {
            reported(name, job::run(&up.kubeconfig(&timeline).await?, &timeline).await);
            Ok(())
        };
        let started = tokio::select! {
            result = Box::pin(job) => result,
            end = timeline.follow(&bed.admin, name, timeline::starting) => end.and(Err(anyhow!("its pods are gone"))),
        };
        self.start.push(timeline.finish());
        started?;
        self.deletion_with_worker.push(deletion(bed, name, up.end()).await?);
        Ok(())
    }
}

async fn deletion<T>(bed: &Bed, name: &str, delete: impl Future<Output = Result<T>>) -> Result<Figures> {
    let timeline = Timeline::start();
    let deleted = async { delete.await.map(|_| timeline.mark("the plug-in returns")) };
    let gone =
        async { timeline.follow(&bed.admin, name, timeline::stopping).await.map(|()| timeline.mark(GONE)) };
    timeout(DELETION, async { tokio::try_join!(gone, deleted) }).await.context("its pods are not gone")??;
    Ok(timeline.finish())
}

/// The anonymous memory of each program in the control plane's pod, in MiB.
fn memory(name: &str) -> Result<Figures> {
    let mut figures = Figures::new();
    for pid in lifetime::processes(name)? {
        if let (Ok(program), Ok(usage)) =
            (std::fs::read_to_string(format!("/proc/{pid}/comm")), Usage::of(pid))
        {
            for what in [program.trim_end(), TOTAL] {
                *figures.entry(what.to_owned()).or_default() += usage.own;
            }
        }
    }
    Ok(figures)
}
