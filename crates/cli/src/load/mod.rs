//! The command `load`, which streams image archives to `ctr images import` on all workers in pods.
//!
//! Given an archive as it is, containerd may accept an image of another architecture, drop one without a name, keep a name
//! that the kubelet never asks for, or move a name to a damaged image. So `contents` passes on only the blobs. When they have
//! proved sound, `images` adds an index with what suits each worker. Without that index, containerd imports nothing.

mod archive;
mod compression;
mod contents;
mod exec;
mod headers;
mod images;
mod progress;
mod reference;
#[cfg(test)]
mod tests;
mod workers;

use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use futures::future::try_join_all;
use serde_json::Value;

use crate::find::{Target, find};
use crate::management::Management;
use crate::object::name;
use crate::output;
pub use archive::{Archive, open};
use contents::Contents;
use workers::Worker;

#[derive(clap::Args)]
pub struct Options {
    /// The cluster, which must have been created with `up --workers`
    name: Target,
    /// An OCI archive or the output of `docker save`, plain or compressed with gzip, zstd, xz or bzip2; - is standard input
    #[arg(required = true, value_name = "ARCHIVE")]
    archives: Vec<PathBuf>,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let archives = open(&options.archives)?;
    let hosted = find(management, &options.name).await?.hosted;
    into_workers(management, &hosted.with_context(|| workers::none(&options.name.name))?, archives).await
}

/// Loads one archive after another, and stops at the first that fails.
pub async fn into_workers(management: &Management, hosted: &Value, archives: Vec<Archive>) -> Result<()> {
    if archives.is_empty() {
        return Ok(());
    }
    let workers = workers::of(management, hosted).await?;
    let whom = if workers.len() == 1 { "1 worker".to_owned() } else { format!("{} workers", workers.len()) };
    for archive in archives {
        let meter = archive.meter.clone();
        output::note(&format!("Loading {} into {whom} of cluster {}.", meter.name, name(hosted)));
        let names = tokio::select! {
            names = load(management, &workers, archive) => names.with_context(|| format!("cannot load {}", meter.name))?,
            never = meter.show() => match never {},
        };
        for name in &names {
            output::note(&format!("Loaded {name}"));
        }
        if names.iter().any(|it| it.ends_with(":latest")) {
            output::note(
                "Kubernetes pulls the tag latest from a registry by default. Set imagePullPolicy: IfNotPresent, or use \
                 another tag.",
            );
        }
    }
    Ok(())
}

async fn load(management: &Management, workers: &[Worker], archive: Archive) -> Result<BTreeSet<String>> {
    let (mut inputs, mut imports) = (Vec::new(), Vec::new());
    for worker in workers {
        let (input, frames) = exec::input();
        inputs.push((worker.platform.clone(), input));
        imports.push(worker.import(management, frames));
    }
    let meter = archive.meter.clone();
    let (done, sent) = tokio::sync::oneshot::channel();
    // With `spawn_blocking`, the process could not exit while a pipe is silent.
    std::thread::spawn(move || drop(done.send(archive.tar().and_then(|tar| send(tar, &mut inputs)))));
    let sent = async { sent.await?.inspect(|_| meter.finish()) };
    // A worker that fails also breaks its input, and its own error says more.
    Ok(futures::future::try_join(try_join_all(imports), sent).await?.1)
}

/// Writes an archive for each platform, and returns the names of the images.
fn send(tar: impl Read, outputs: &mut [(String, impl Write)]) -> Result<BTreeSet<String>> {
    let contents =
        Contents::pass_on(tar, |bytes| outputs.iter_mut().try_for_each(|(_, it)| it.write_all(bytes)))?;
    let images = images::Images::of(&contents)?;
    // No worker gets an image unless all can.
    let indexes = outputs.iter().map(|(platform, _)| images.index(platform)).collect::<Result<Vec<_>>>()?;
    for ((_, output), index) in outputs.iter_mut().zip(indexes) {
        output.write_all(&index)?;
        output.flush()?;
    }
    if images.has_nameless {
        output::note(
            "Warning: the images without a name in this archive are left out, because no pod could use them.",
        );
    }
    Ok(images.names())
}
