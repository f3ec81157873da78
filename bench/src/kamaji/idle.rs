//! Measures the memory of idle clusters with their databases, and that of their manager.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::bed::Bed;
use super::images::PROGRAMS;
use super::side::Side;
use super::start::program;
use crate::density::WINDOW;
use crate::density::pod::{self, Process, Sample};
use crate::table::as_f64;
use crate::usage::Usage;

/// The measurements of one side.
#[derive(Default)]
pub struct Idle {
    /// The pods of each cluster, the oldest first.
    pub clusters: Vec<Vec<Sample>>,
    /// The database that they share.
    pub store: Option<Sample>,
    pub manager: Usage,
    pub manager_pod: Sample,
    /// The settings of Go's garbage collector that each program runs with.
    pub collectors: BTreeMap<String, BTreeSet<String>>,
}

impl Idle {
    pub fn pods(&self) -> impl Iterator<Item = &Sample> {
        self.clusters.iter().flatten().chain(&self.store)
    }

    /// The sum of a figure of all pods, divided by the number of clusters.
    pub fn per_cluster(&self, figure: impl Fn(&Sample) -> f64) -> f64 {
        self.pods().map(figure).sum::<f64>() / as_f64(self.clusters.len())
    }

    pub fn pss(&self) -> f64 {
        self.per_cluster(|pod| pod.sum(Process::pss))
    }
}

pub async fn measure(bed: &Bed, side: Side, names: &[String], settle: Duration) -> Result<Idle> {
    let (start, mut pods, mut counts) = (Instant::now(), Vec::new(), Vec::new());
    for name in names {
        let own = side.final_pods(bed, name).await?;
        counts.push(own.len());
        pods.extend(own);
    }
    tokio::time::sleep(settle.saturating_sub(WINDOW + start.elapsed())).await;
    pods.push(side.manager(bed).await?);
    pods.extend(side.shared_store(bed).await?);
    let mut samples = pod::sample(&bed.admin, &pods).await?.into_iter();
    let clusters: Vec<Vec<_>> = counts.iter().map(|count| samples.by_ref().take(*count).collect()).collect();
    for (name, pods) in names.iter().zip(&clusters) {
        ensure_all_programs_run(name, pods)?;
    }
    let (manager_pod, store) = (samples.next().unwrap_or_default(), samples.next());
    let process =
        manager_pod.processes.iter().find(|it| it.name != "pause").context("the manager has ended")?;
    let mut idle =
        Idle { clusters, store, manager: Usage::of(process.pid)?, manager_pod, collectors: BTreeMap::new() };
    let mut collectors = BTreeMap::<_, BTreeSet<_>>::new();
    for process in idle.pods().flat_map(|pod| &pod.processes) {
        // A probe may have ended since.
        let environment = fs::read_to_string(format!("/proc/{}/environ", process.pid)).unwrap_or_default();
        collectors.entry(program(&process.name).to_owned()).or_default().extend(collector(&environment));
    }
    idle.collectors = collectors;
    Ok(idle)
}

/// A cluster that lacks a program would look light.
pub fn ensure_all_programs_run(name: &str, pods: &[Sample]) -> Result<()> {
    for (desired, _) in PROGRAMS {
        let runs = pods.iter().flat_map(|pod| &pod.processes).any(|it| program(&it.name) == desired);
        ensure!(runs, "{name} does not run {desired}");
    }
    Ok(())
}

/// The variables of Go's garbage collector in an environment. An empty one has no effect.
fn collector(environment: &str) -> impl Iterator<Item = String> {
    let is_set = |entry: &&str| matches!(entry.split_once('='), Some(("GOGC" | "GOMEMLIMIT", value)) if !value.is_empty());
    environment.split('\0').filter(is_set).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_variables_that_go_reads_count() {
        let environment = "KINE_GOGC=10\0GOGC=\0GOMEMLIMIT=1GiB\0A=GOGC=5\0";
        assert_eq!(collector(environment).collect::<Vec<_>>(), ["GOMEMLIMIT=1GiB"]);
    }

    #[test]
    fn a_cluster_without_konnectivity_is_not_measured() {
        let pod = |names: &[&str]| {
            let processes = names.iter().map(|name| Process { name: (*name).into(), ..Process::default() });
            Sample { processes: processes.collect(), ..Sample::default() }
        };
        let kubernetes = pod(&["kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
        assert!(ensure_all_programs_run("a", &[kubernetes.clone(), pod(&["proxy-server"])]).is_ok());
        let error = ensure_all_programs_run("a", &[kubernetes]).unwrap_err();
        assert_eq!(error.to_string(), "a does not run konnectivity-server");
    }
}
