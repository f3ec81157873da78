//! Loads a large image into a worker, with the plug-in and by hand.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use e2e::pod_workers::IMAGE;
use testbed::image::ImageBuilder;
use testbed::run::run;
use tokio::process::Command;

use super::job::{SELDOM, retry};
use super::timeline::Figures;
use super::{kubectl, output, plug_in, plug_in_command, reported};
use crate::ready::bed::{Bed, NAMESPACE};
use crate::usage::Usage;

pub const SECONDS: &str = "until it is loaded, s";
pub const PEAK: &str = "peak resident memory of the client, MiB";

const CLUSTER: &str = "load";
const BYTES: u64 = 1 << 30;
const TIMEOUT: Duration = Duration::from_mins(5);

/// The runs of the plug-in, and those of kubectl.
pub async fn compare(bed: &Bed, runs: usize) -> Result<[Vec<Figures>; 2]> {
    let folder = tempfile::tempdir()?;
    let archive = folder.path().join("image.tar");
    plug_in(bed, &["up", CLUSTER, "--ttl=1h", "--workers=1", "--timeout=3m", "--image", IMAGE]).await?;
    // Meanwhile the cluster comes to rest.
    build(&archive)?;
    let once = async |by_hand: bool| {
        forget(bed, &archive).await?;
        if by_hand {
            measure(ctr(bed)?.args(["images", "import", "-"]).stdin(File::open(&archive)?)).await
        } else {
            measure(plug_in_command(bed).args(["load", CLUSTER]).arg(&archive)).await
        }
    };
    let mut sides = [Vec::new(), Vec::new()];
    // They take turns in going first.
    for side in (0..runs).flat_map(|run| [run % 2, 1 - run % 2]) {
        sides[side].extend(reported(CLUSTER, once(side == 1).await));
    }
    reported(CLUSTER, plug_in(bed, &["down", CLUSTER, "--timeout=2m"]).await);
    Ok(sides)
}

/// Random data gains nothing from compression on the way.
fn build(archive: &Path) -> Result<()> {
    let mut data = tempfile::NamedTempFile::new()?;
    io::copy(&mut File::open("/dev/urandom")?.take(BYTES), &mut data)?;
    ImageBuilder::new("testbed.local/large:1").file(data.path(), "/data", 0o644).build(archive)
}

fn ctr(bed: &Bed) -> Result<Command> {
    let mut command = kubectl(&bed.cluster.kubeconfig())?;
    command.args([
        "--namespace",
        NAMESPACE,
        "exec",
        "-i",
        &format!("{CLUSTER}-worker-0"),
        "--",
        "k0s",
        "ctr",
    ]);
    Ok(command)
}

/// Removes the image under all its names, because containerd skips the blobs that it has.
async fn forget(bed: &Bed, archive: &Path) -> Result<()> {
    let files = run("tar", &[Path::new("-tf"), archive])?;
    let digests = files.lines().filter_map(|file| Some(file.split_once("blobs/sha256/")?.1));
    let digests: Vec<_> = digests.filter(|digest| !digest.is_empty()).collect();
    let mentions_it = |text: &str| digests.iter().any(|digest| text.contains(digest));
    let remove = async || {
        let images = output(ctr(bed)?.args(["images", "list"])).await?;
        for name in images.lines().filter(|line| mentions_it(line)).filter_map(|line| line.split(' ').next())
        {
            output(ctr(bed)?.args(["images", "remove", "--sync", name])).await?;
        }
        let blobs = output(ctr(bed)?.args(["content", "list", "--quiet"])).await?;
        ensure!(!mentions_it(&blobs), "the worker keeps the blobs of the previous run");
        Ok(())
    };
    retry(SELDOM, remove).await?;
    // Otherwise one run would wait for the writes of another.
    output(&mut Command::new("sync")).await.map(drop)
}

async fn measure(command: &mut Command) -> Result<Figures> {
    let (start, mut usage) = (Instant::now(), Usage::default());
    let mut child = command.stdout(Stdio::null()).spawn()?;
    let pid = i32::try_from(child.id().context("the client has ended")?)?;
    while child.try_wait()?.is_none() {
        ensure!(start.elapsed() < TIMEOUT, "the image is not loaded after {TIMEOUT:?}");
        usage = Usage::of(pid).unwrap_or(usage);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    ensure!(child.wait().await?.success(), "{:?} has failed", command.as_std());
    let seconds = start.elapsed().as_secs_f64();
    let figures = [(SECONDS, seconds), (PEAK, usage.peak), ("CPU of the client, s", usage.cpu)];
    eprintln!("ci: {}: {figures:.1?}", command.as_std().get_program().display());
    Ok(figures.map(|(what, figure)| (what.to_owned(), figure)).into())
}
