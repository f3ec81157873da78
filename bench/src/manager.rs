//! Runs the manager as a process, and reads its health, its metrics and `/proc`.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use testbed::Port;
use testbed::process::{Lifetime, Process, Program};

use crate::http_get;
use crate::usage::Usage;

/// How long a start may take, which is many times as long as usual.
const TIMEOUT: Duration = Duration::from_mins(5);
/// Longer than the ten seconds after which the controller retries a workload cluster whose API did not answer.
const SETTLED: Duration = Duration::from_secs(11);
/// How long the manager may take to settle.
const SETTLE_TIMEOUT: Duration = Duration::from_mins(10);

/// Options for starting the manager.
pub struct Start {
    /// Its program.
    pub program: PathBuf,
    /// The kubeconfig that it uses.
    pub kubeconfig: PathBuf,
    /// The folder for its log.
    pub dir: PathBuf,
    /// Which controllers run.
    pub controllers: &'static str,
}

/// A running manager.
pub struct Manager {
    process: Process,
    health: Port,
    metrics: Port,
    started: Instant,
}

/// Values of its metrics.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counters {
    /// Reconciles of all controllers.
    pub reconciles: f64,
    /// Reconciles that failed.
    pub errors: f64,
    /// Writes, as counted by the manager.
    pub writes: f64,
    /// Requests to convert objects.
    pub conversions: f64,
}

impl Manager {
    /// Starts it, without waiting until it is ready.
    pub fn start(start: &Start) -> Result<Self> {
        Self::start_with(start, &["--webhook-port=0"])
    }

    /// The same with these flags. Unless they say otherwise, it serves webhooks as in a pod.
    pub fn start_with(start: &Start, flags: &[&str]) -> Result<Self> {
        let (health, metrics) = (Port::reserve()?, Port::reserve()?);
        let process = Program::new("manager", &start.program, Lifetime::ThisProcess)
            .args(["--kubeconfig".to_owned(), start.kubeconfig.display().to_string()])
            .args(["--enable-controller", start.controllers, "--insecure-diagnostics", "--log-level", "warn"])
            .args([format!("--diagnostics-address=127.0.0.1:{}", metrics.number())])
            .args([format!("--health-probe-bind-address=127.0.0.1:{}", health.number())])
            .args(flags)
            .env("POD_NAMESPACE", api::crd::NAMESPACE)
            .start(&start.dir)?;
        Ok(Self { process, health, metrics, started: Instant::now() })
    }

    /// Waits until its caches are filled. Returns the seconds since its start.
    pub async fn synced(&self) -> Result<f64> {
        while http_get::get(self.health.number(), "/readyz").await.is_err() {
            self.process.check()?;
            if self.started.elapsed() > TIMEOUT {
                bail!("the manager is not ready after {TIMEOUT:?}");
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        Ok(self.started.elapsed().as_secs_f64())
    }

    /// Seconds since its start.
    pub fn age(&self) -> f64 {
        self.started.elapsed().as_secs_f64()
    }

    /// The resources that it uses.
    pub fn usage(&self) -> Result<Usage> {
        self.process.check()?;
        Usage::of(self.process.pid())
    }

    /// The values of its metrics.
    pub async fn counters(&self) -> Result<Counters> {
        let text = http_get::get(self.metrics.number(), "/metrics").await?;
        Ok(Counters {
            reconciles: sum(&text, "controller_runtime_reconcile_total"),
            errors: sum(&text, "controller_runtime_reconcile_errors_total"),
            writes: sum(&text, "k0smotron_api_writes_total"),
            conversions: sum(
                &text,
                r#"controller_runtime_webhook_latency_seconds_count{webhook="/convert"}"#,
            ),
        })
    }

    /// Waits until it has written nothing for a while. Reconciles never end, because it measures the databases.
    pub async fn settled(&self) -> Result<()> {
        self.quiet(SETTLED).await
    }

    /// Waits until the manager has done nothing but health checks for five seconds, which is longer than the timers that matter,
    /// and returns its resources. The metrics are not read for this, because they cost more with each cluster.
    pub async fn at_rest(&self, clusters: u16) -> Result<Usage> {
        /// Two ticks of the clock: watches are started again in that time.
        const NEXT_TO_NOTHING: f64 = 0.025;
        /// Twice the target for one cluster's health checks in that time.
        const CHECKS: f64 = 0.0002;
        let (mut before, start) = (self.usage()?, Instant::now());
        while start.elapsed() < SETTLE_TIMEOUT {
            tokio::time::sleep(Duration::from_secs(5)).await;
            let now = self.usage()?;
            if now.cpu - before.cpu < NEXT_TO_NOTHING + CHECKS * f64::from(clusters) {
                return Ok(now);
            }
            before = now;
        }
        bail!("the manager is still busy after {SETTLE_TIMEOUT:?}")
    }

    /// Waits until it has written nothing for this long.
    pub async fn quiet(&self, time: Duration) -> Result<()> {
        let (mut last, mut since, start) = (-1.0, Instant::now(), Instant::now());
        loop {
            let now = self.counters().await?.writes;
            if (now - last).abs() > 0.5 {
                (last, since) = (now, Instant::now());
            } else if since.elapsed() >= time {
                return Ok(());
            }
            if start.elapsed() > SETTLE_TIMEOUT {
                bail!("the manager is still busy after {SETTLE_TIMEOUT:?}");
            }
            // Each reading costs the manager CPU for every cluster.
            tokio::time::sleep(time / 4).await;
        }
    }

    /// Sends SIGTERM. Returns the seconds until it has ended.
    pub fn stop(mut self) -> f64 {
        let start = Instant::now();
        self.process.stop(Duration::from_secs(10));
        start.elapsed().as_secs_f64()
    }
}

/// The sum of a counter over all labels, in the text format of Prometheus.
fn sum(text: &str, family: &str) -> f64 {
    text.lines()
        .filter_map(|line| line.strip_prefix(family).filter(|rest| rest.starts_with(['{', ' '])))
        .filter_map(|rest| rest.rsplit_once(' ')?.1.parse::<f64>().ok())
        .sum()
}

/// The path of the manager: this one, or a release build that is made now.
pub fn program(given: Option<&Path>) -> Result<PathBuf> {
    match given {
        Some(path) if path.is_file() => Ok(std::path::absolute(path)?),
        Some(path) => {
            bail!("--manager {}: no such file; without this option the manager is built", path.display())
        }
        None => e2e::repo::manager_built_as("release"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_counter_is_summed_over_its_labels_but_not_over_other_metrics() {
        let text =
            "a_total{x=\"1 2\"} 3\na_total{x=\"b\"} 4\na_total_more 9\n# HELP a_total words 5\na_total 1\n";
        assert!((sum(text, "a_total") - 8.0).abs() < 1e-9);
    }
}
