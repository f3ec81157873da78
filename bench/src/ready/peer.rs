//! `bench ready --peer`: each implementation starts the same control planes on a test bed of its own.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use e2e::k0s::K0s;
use testbed::control_plane::AuditEntry;

use super::bed::Bed;
use super::moments::Moments;
use super::{Args, by_hand, hosted, probe};
use crate::peer::{self, Comparison, Implementation};
use crate::requests::Requests;
use crate::table::{as_f64, median};

/// Our time until Available, as a part of Go's.
const TARGET: f64 = 0.25;
/// How long the first API may take to answer.
const TIMEOUT: Duration = Duration::from_mins(5);

struct Measured {
    moments: Vec<Moments>,
    requests: Requests,
}

/// Runs both and prints the tables.
pub async fn compare(args: &Args) -> Result<()> {
    let (go, (program, k0s)) = (Implementation::go()?, args.bed.programs()?);
    let folder = tempfile::TempDir::new()?;
    let [our_images, go_images] = peer::images(&program, &go, &k0s, folder.path())?;
    let ours = measure(args, &Implementation::ours(&program)?, &our_images, &k0s).await?;
    let go = measure(args, &go, &go_images, &k0s).await?;

    let title = format!("median s of {} runs, {}, {}", args.runs(), args.storage.name(), k0s.describe());
    let mut table = Comparison::new(&title, &ours, &go);
    let mut row = |what, target, of: fn(&Moments) -> f64| {
        table.row(what, target, |it| median(&it.moments.iter().map(of).collect::<Vec<_>>()));
    };
    row("last StatefulSet exists", None, |at| at.objects);
    row("container runs", None, |at| at.runs);
    row("/readyz answers 200", None, |at| at.answers);
    row("pod Ready", None, |at| at.ready);
    row("pod Ready and kubeconfig written", None, |at| at.ready.max(at.kubeconfig));
    row("Available", Some(TARGET), |at| at.available);
    table.row("requests per cluster, besides watches", None, |it| {
        as_f64(it.requests.all()) / as_f64(args.runs())
    });
    table.print(args.runs(), |it| &it.requests);
    Ok(())
}

async fn measure(args: &Args, side: &Implementation, images: &[PathBuf], k0s: &K0s) -> Result<Measured> {
    let bed = Bed::with(&args.bed, side, images, k0s).await?;
    // With ClusterIP, the Go manager waits for an external address and never reports Available.
    let spec = hosted::Spec { storage: args.storage, version: bed.version.clone(), service: "NodePort" };

    // The first one is not counted, because files are not in the page cache yet.
    let mut name = "first".to_owned();
    hosted::create(&bed, &spec, &name).await?;
    let ready = tokio::time::timeout(TIMEOUT, probe::until_ready(&bed.admin, &name)).await;
    ready.with_context(|| {
        format!("the first API of the {} manager does not answer after {TIMEOUT:?}", side.name)
    })??;

    let (mut all, mut requests) = (Vec::new(), Vec::<AuditEntry>::new());
    for run in 0..args.runs() {
        remove(&bed, &name).await?;
        name = format!("run{run}");
        let (moments, entries) = hosted::follow(&bed, &spec, &name).await?;
        let Moments { answers, available, .. } = moments;
        eprintln!(
            "ready: {}: run {run}: {answers:.1} s to /readyz, {available:.1} s to Available",
            side.name
        );
        all.push(moments);
        requests.extend(entries);
    }
    bed.down()?;
    Ok(Measured { moments: all, requests: peer::requests(&requests) })
}

/// Removes a control plane without the half minute that k0s takes to stop.
async fn remove(bed: &Bed, name: &str) -> Result<()> {
    let selector = format!("cluster={name}");
    bed.kubectl(&["delete", "clusters.k0smotron.io", name, "--timeout=120s"])?;
    bed.kubectl(&["delete", "statefulsets", "--selector", &selector])?;
    bed.kubectl(&["delete", "pods", "--selector", &selector, "--grace-period=1", "--wait=false"])?;
    by_hand::remove(bed, name).await
}
