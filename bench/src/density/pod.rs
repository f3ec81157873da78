//! Reads what a pod uses from `/proc` and from its cgroup, of version 1 or 2.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, Client, ResourceExt as _};

use super::WINDOW;
use crate::ready::bed::{Bed, NAMESPACE};
use crate::usage::Usage;

const KIB: f64 = 1024.0;
const MIB: f64 = KIB * KIB;

/// What a process uses, in MiB. A page that n processes share counts as an n-th for each (PSS).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Process {
    pub pid: i32,
    pub name: String,
    /// Heap and stacks.
    pub anonymous: f64,
    /// Pages of its binary and of other mapped files.
    pub files: f64,
    /// What it and its ended children have written to storage.
    pub written: f64,
}

impl Process {
    pub fn pss(&self) -> f64 {
        self.anonymous + self.files
    }

    fn parse(pid: i32, command_line: &str, memory: &str, io: &str) -> Option<Self> {
        let mut words = command_line.split('\0');
        let name = match words.next()?.rsplit('/').next()? {
            "k0s" => format!("k0s {}", words.next()?),
            other => other.to_owned(),
        };
        let (all, anonymous) = (field(memory, "Pss:")? / KIB, field(memory, "Pss_Anon:")? / KIB);
        Some(Self { pid, name, anonymous, files: all - anonymous, written: field(io, "write_bytes:")? / MIB })
    }
}

/// What a pod uses.
#[derive(Clone, Debug, Default)]
pub struct Sample {
    pub processes: Vec<Process>,
    /// MiB.
    pub working_set: f64,
    /// Cores.
    pub cpu: f64,
    /// The part of each process that has run all the time, by its ID.
    pub cpu_of_processes: BTreeMap<i32, f64>,
    /// Of its containers.
    pub restarts: i32,
}

impl Sample {
    /// The sum over its processes.
    pub fn sum(&self, figure: impl Fn(&Process) -> f64) -> f64 {
        self.processes.iter().map(figure).sum()
    }
}

/// Waits for `settle`, and then measures these pods.
pub async fn settled(bed: &Bed, names: &[String], settle: Duration) -> Result<Vec<Sample>> {
    tokio::time::sleep(settle.saturating_sub(WINDOW)).await;
    sample(&bed.admin, &try_join_all(names.iter().map(|name| get(bed, name))).await?).await
}

/// Measures these pods for the time of [`WINDOW`].
pub async fn sample(admin: &Client, pods: &[Pod]) -> Result<Vec<Sample>> {
    let mut all = Vec::new();
    for pod in pods {
        let running = Running::of(pod)?;
        all.push((running.cpu_of_processes()?, running.cpu()?, Instant::now(), running));
    }
    tokio::time::sleep(WINDOW).await;
    let mut samples = Vec::new();
    for (pod, (processes, before, since, running)) in pods.iter().zip(all) {
        let (cpu, seconds) = (running.cpu()? - before, since.elapsed().as_secs_f64());
        let part = |(pid, before)| Some((pid, (Usage::of(pid).ok()?.cpu - before) / seconds));
        let cpu_of_processes = processes.into_iter().filter_map(part).collect();
        samples.push(Sample { cpu_of_processes, ..finish(admin, pod, &running, cpu / seconds).await? });
    }
    Ok(samples)
}

/// Adds the present memory and restarts of a pod to the cores that it has used.
pub async fn finish(admin: &Client, pod: &Pod, running: &Running, cpu: f64) -> Result<Sample> {
    let pods = Api::<Pod>::namespaced(admin.clone(), &pod.namespace().unwrap_or_default());
    let statuses = pods.get(&pod.name_any()).await?.status.and_then(|it| it.container_statuses);
    Ok(Sample {
        cpu,
        cpu_of_processes: BTreeMap::new(),
        processes: running.processes()?,
        working_set: running.working_set()?,
        restarts: statuses.iter().flatten().map(|it| it.restart_count).sum(),
    })
}

async fn get(bed: &Bed, name: &str) -> Result<Pod> {
    Ok(Api::namespaced(bed.admin.clone(), NAMESPACE).get(name).await?)
}

/// A pod on this computer.
pub struct Running {
    /// The last part of the path of its cgroup.
    group: String,
    cpu: Cgroup,
    memory: Cgroup,
}

impl Running {
    fn cpu_of_processes(&self) -> Result<Vec<(i32, f64)>> {
        Ok(self.processes()?.iter().filter_map(|it| Some((it.pid, Usage::of(it.pid).ok()?.cpu))).collect())
    }

    pub async fn find(bed: &Bed, name: &str) -> Result<Self> {
        Self::of(&get(bed, name).await?)
    }

    pub fn of(pod: &Pod) -> Result<Self> {
        let (name, group) = (pod.name_any(), format!("/pod{}", pod.uid().unwrap_or_default()));
        let (_, memberships) = members(&group)?.next().with_context(|| format!("{name} has no process"))?;
        let cgroup = |controller| {
            Cgroup::parse(&memberships, controller, &group)
                .with_context(|| format!("{name} is in no cgroup with the controller {controller}"))
        };
        Ok(Self { cpu: cgroup("cpuacct")?, memory: cgroup("memory")?, group })
    }

    /// CPU seconds since its start, including those of probes and other processes that have ended.
    pub fn cpu(&self) -> Result<f64> {
        Ok(match &self.cpu {
            Cgroup::V1(dir) => read(dir, "cpuacct.usage", "")? / 1e9,
            Cgroup::V2(dir) => read(dir, "cpu.stat", "usage_usec ")? / 1e6,
        })
    }

    /// The MiB that the kubelet compares with the requests when it evicts pods, and that `kubectl top` shows.
    pub fn working_set(&self) -> Result<f64> {
        let (dir, usage, inactive) = match &self.memory {
            Cgroup::V1(dir) => (dir, "memory.usage_in_bytes", "total_inactive_file "),
            Cgroup::V2(dir) => (dir, "memory.current", "inactive_file "),
        };
        Ok((read(dir, usage, "")? - read(dir, "memory.stat", inactive)?) / MIB)
    }

    pub fn processes(&self) -> Result<Vec<Process>> {
        let mut all = Vec::new();
        for (dir, _) in members(&self.group)? {
            let Some(pid) = dir.file_name().and_then(|it| it.to_str()?.parse().ok()) else { continue };
            let files = ["cmdline", "smaps_rollup", "io"].map(|file| fs::read_to_string(dir.join(file)));
            let process = match &files {
                [Ok(command_line), Ok(memory), Ok(io)] => Process::parse(pid, command_line, memory, io),
                _ => None,
            };
            // A probe can end at any moment. To miss any other process would flatter the figures.
            let has_ended = || !fs::read(dir.join("cmdline")).is_ok_and(|words| !words.is_empty());
            if process.is_some() || !has_ended() {
                all.push(process.with_context(|| {
                    format!("cannot read Pss_Anon (Linux 5.3 or later) and write_bytes of {}", dir.display())
                })?);
            }
        }
        Ok(all)
    }
}

/// The folder in `/proc` and the memberships of each process below a cgroup.
fn members(group: &str) -> Result<impl Iterator<Item = (PathBuf, String)>> {
    Ok(fs::read_dir("/proc")?.flatten().filter_map(move |entry| {
        let memberships = fs::read_to_string(entry.path().join("cgroup")).ok()?;
        memberships.contains(group).then(|| (entry.path(), memberships))
    }))
}

/// The folder of a cgroup.
#[derive(Debug, PartialEq)]
enum Cgroup {
    V1(PathBuf),
    V2(PathBuf),
}

impl Cgroup {
    /// The ancestor `group` of a process. Where both versions are mounted, the controllers are in version 1.
    fn parse(memberships: &str, controller: &str, group: &str) -> Option<Self> {
        let dir = |controller: &str| {
            memberships.lines().find_map(|line| {
                let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
                let parent = path.split_once(group)?.0;
                let has_it = controllers.split(',').any(|it| it == controller);
                has_it.then(|| PathBuf::from(format!("/sys/fs/cgroup/{controllers}{parent}{group}")))
            })
        };
        dir(controller).map(Self::V1).or_else(|| dir("").map(Self::V2))
    }
}

fn read(dir: &Path, file: &str, name: &str) -> Result<f64> {
    let path = dir.join(file);
    let text = fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    field(&text, name).with_context(|| format!("{} has no number {name}", path.display()))
}

/// The number in the first line that begins with `name`.
fn field(text: &str, name: &str) -> Option<f64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_anonymous_counts_as_files_and_cancelled_writes_are_not_mistaken_for_writes() {
        let memory = "Rss:  9000 kB\nPss:  4096 kB\nPss_Dirty:  7 kB\nPss_Anon:  1024 kB\n";
        let io = "wchar: 5\ncancelled_write_bytes: 9\nwrite_bytes: 2097152\n";
        let expected = Process { pid: 7, name: "k0s api".into(), anonymous: 1.0, files: 3.0, written: 2.0 };
        assert_eq!(Process::parse(7, "/usr/local/bin/k0s\0api\0", memory, io), Some(expected));
        assert_eq!(Process::parse(7, "kine\0", "Pss: 4096 kB\n", io), None);
    }

    #[test]
    fn the_cgroup_of_the_pod_is_found_in_both_versions() {
        let (old, new) = ("4:cpu,cpuacct:/pods/pod1/c\n3:memory:/pods/pod1/c\n", "0::/pods/pod1/c\n");
        assert_eq!(
            Cgroup::parse(&[new, old].concat(), "cpuacct", "/pod1"),
            Some(Cgroup::V1("/sys/fs/cgroup/cpu,cpuacct/pods/pod1".into()))
        );
        assert_eq!(
            Cgroup::parse(new, "memory", "/pod1"),
            Some(Cgroup::V2("/sys/fs/cgroup/pods/pod1".into()))
        );
    }
}
