//! The command `support-bundle`. `copy` decides what is taken of an object, and `scrub` removes from messages and logs
//! what was not taken.

mod collect;
mod copy;
mod scrub;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use flate2::write::GzEncoder;
use reconcile::clock;

use crate::find::{Target, find};
use crate::management::Management;
use crate::object::{name, text};
use crate::output;
use collect::Collected;
pub use collect::runs;
pub use copy::{OF_EVENTS, only};

#[derive(clap::Args)]
pub struct Options {
    /// The cluster; without one, all clusters of the namespace
    name: Option<Target>,
    /// The archive; by default a new file in the current folder
    #[arg(long, short)]
    file: Option<PathBuf>,
    /// The namespace in which the managers run; by default that of their Deployments, or k0smotron
    #[arg(long)]
    manager_namespace: Option<String>,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let now = clock::now();
    let default = || format!("k0smotron-support-{}.tar.gz", now.strftime("%Y%m%d-%H%M%S")).into();
    let path: PathBuf = options.file.clone().unwrap_or_else(default);
    ensure!(!path.exists(), "{} exists; remove it, or choose another --file", path.display());
    if let Some(target) = &options.name {
        find(management, target).await?;
    }
    let cluster = options.name.as_ref().map(|it| &*it.name);
    let collected =
        collect::collect(management, cluster, options.manager_namespace.as_deref(), Duration::MAX).await;
    for why in &collected.unreadable {
        output::note(&format!("Left out: {why}"));
    }
    ensure!(!collected.objects.is_empty(), "nothing was found in namespace {}", management.namespace);
    write(&path, &files(&collected)?, now).with_context(|| format!("cannot write {}", path.display()))?;
    output::note(
        "The texts in specs and Secrets are left out. Programs may log others, so read the logs before you share them.",
    );
    output::result(&format!("{}\n", path.display()))
}

/// Writes the bundle of a cluster for `up --logs-to`. The file gets the usual permissions, because another user may upload it.
pub async fn save(management: &Management, cluster: &str, path: &Path, timeout: Duration) -> Result<()> {
    let collected = collect::collect(management, Some(cluster), None, timeout).await;
    let files = files(&collected)?;
    pack(std::fs::File::create_new(path)?, &files, clock::now())?;
    // Other gaps are usual: the role `edit` can read neither the managers' pods nor the kinds of Cluster API.
    let pods = collected.objects.iter().filter(|it| it["kind"] == "Pod");
    let logs = pods.flat_map(runs).count();
    ensure!(
        collected.unreadable.is_empty() || (logs > 0 && logs == collected.logs.len()),
        "logs are missing; see about.txt in the bundle"
    );
    Ok(())
}

/// The paths and the contents of the files.
fn files(collected: &Collected) -> Result<BTreeMap<String, String>> {
    let all = || collected.objects.iter().chain(&collected.of_others);
    let mut copier = copy::Copier::new(collected.objects.iter());
    let taken: Vec<_> = all().map(|object| copier.object(object)).collect();
    let scrubber = scrub::Scrubber::new(copier.withheld())?;
    let mut files = BTreeMap::<String, String>::new();
    for (object, mut copy) in collected.objects.iter().zip(taken) {
        scrubber.value(&mut copy);
        let group = text(object, "/apiVersion").split_once('/').map_or("core", |(group, _)| group);
        let path = match text(object, "/kind") {
            "Event" => "events.yaml".to_owned(),
            kind => format!("objects/{group}/{kind}/{}.yaml", name(object)),
        };
        files.entry(path).or_default().extend(["---\n", &kubectl_yaml::write(&copy)?]);
    }
    files.extend(collected.logs.iter().map(|(name, log)| (format!("logs/{name}.log"), scrubber.text(log))));
    let about =
        format!("kubectl k0smotron {}\n{}\n", env!("CARGO_PKG_VERSION"), collected.unreadable.join("\n"));
    files.insert("about.txt".to_owned(), scrubber.text(&about));
    Ok(files)
}

fn write(path: &Path, files: &BTreeMap<String, String>, now: jiff::Timestamp) -> Result<()> {
    let folder = path.parent().filter(|it| !it.is_empty()).unwrap_or(Path::new("."));
    pack(tempfile::NamedTempFile::new_in(folder)?, files, now)?.persist_noclobber(path)?;
    Ok(())
}

fn pack<W: Write>(file: W, files: &BTreeMap<String, String>, now: jiff::Timestamp) -> Result<W> {
    let mut archive = tar::Builder::new(GzEncoder::new(file, flate2::Compression::default()));
    for (name, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len().try_into()?);
        header.set_mode(0o600);
        header.set_mtime(now.as_second().unsigned_abs());
        archive.append_data(&mut header, format!("k0smotron-support/{name}"), content.as_bytes())?;
    }
    Ok(archive.into_inner()?.finish()?)
}
