//! Starts more and more clusters of one shape, and measures all of them at each number.

use std::time::Duration;

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::clusters::{self, Shape};
use super::pod::{self, Process, Sample};
use crate::ready::bed::Bed;
use crate::table::as_f64;

/// The measurements at one number of clusters.
pub struct Idle {
    pub shape: Shape,
    pub clusters: usize,
    /// Seconds until Available, for each cluster that was added to reach this number.
    pub starts: Vec<f64>,
    /// The pods of all clusters.
    pub pods: Vec<Sample>,
    /// The MiB that each added cluster has written. The others have run longer, and a database never stops writing.
    pub written: f64,
}

impl Idle {
    /// The mean of a figure of the pods.
    pub fn per_cluster(&self, figure: impl Fn(&Sample) -> f64) -> f64 {
        self.pods.iter().map(figure).sum::<f64>() / as_f64(self.clusters)
    }

    pub fn pss(&self) -> f64 {
        self.per_cluster(|pod| pod.sum(Process::pss))
    }
}

/// `counts` are ascending. The clusters are deleted at the end.
pub async fn run(
    bed: &Bed,
    shape: Shape,
    counts: &[usize],
    at_once: usize,
    settle: Duration,
) -> Result<Vec<Idle>> {
    let (mut names, mut all) = (Vec::new(), Vec::new());
    for &count in counts {
        let known = names.len();
        names.extend((known..count).map(|index| format!("idle{index}")));
        let starts = stream::iter(&names[known..]).map(|name| shape.start(bed, name));
        let starts: Vec<f64> = starts.buffer_unordered(at_once).try_collect().await?;
        let pods: Vec<_> = names.iter().flat_map(|name| shape.pods(name)).collect();
        let pods = pod::settled(bed, &pods, settle).await?;
        let added = &pods[known * shape.storage.pods()..];
        let written = added.iter().map(|pod| pod.sum(|it| it.written)).sum::<f64>() / as_f64(starts.len());
        let idle = Idle { shape, clusters: count, starts, pods, written };
        eprintln!("density: {count} {shape}: each has {:.0} MiB and has written {written:.0}", idle.pss());
        all.push(idle);
    }
    clusters::delete(bed, &names).await?;
    Ok(all)
}
