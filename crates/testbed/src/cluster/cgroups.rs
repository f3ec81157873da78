//! The cgroup that contains all pods and the API server. By it their processes are found and killed, whatever their
//! parent processes are.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::process::Process;

/// The name of the cgroup in each hierarchy.
pub const GROUP: &str = "k0smotron-testbed";
/// The cgroup in it that the kubelet creates for all pods.
const PODS: &str = "kubepods";
/// The one for a test and its children.
const TEST: &str = "test";

/// The mount points of all hierarchies of this version.
fn mounted(version: &str) -> Vec<PathBuf> {
    let table = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    let lines = table.lines().map(|line| line.split(' ').collect::<Vec<_>>());
    lines
        .filter(|fields| fields.get(2) == Some(&version))
        .filter_map(|fields| fields.get(1).map(PathBuf::from))
        .collect()
}

/// The hierarchies in which containers are placed: those of version 1 if there are any, because version 2 is then
/// mounted without controllers.
fn hierarchies() -> Vec<PathBuf> {
    let old = mounted("cgroup");
    if old.is_empty() { mounted("cgroup2") } else { old }
}

/// Creates the cgroup, because the kubelet expects that it exists.
pub fn create() -> Result<()> {
    for root in hierarchies() {
        let group = root.join(GROUP);
        fs::create_dir_all(&group).with_context(|| group.display().to_string())?;
        // A new cgroup of version 1 has no CPUs and no memory nodes until they are set.
        for file in ["cpuset.cpus", "cpuset.mems"] {
            let parent = fs::read_to_string(root.join(file)).unwrap_or_default();
            if root.join("tasks").exists() && !parent.trim().is_empty() {
                fs::write(group.join(file), parent.trim())
                    .with_context(|| format!("{file} of {}", group.display()))?;
            }
        }
    }
    // The pods are up to a dozen control planes, whose probes fail if they get too little.
    weigh(GROUP, 16)
}

/// Gives these processes CPU time before the pods get any. Every controller and every test waits for the API server,
/// which needs seconds for a request if it counts as one process among starting control planes.
pub fn prefer<'a>(mut processes: impl Iterator<Item = &'a Process>) -> Result<()> {
    processes.try_for_each(|process| add("preferred", process.pid(), 100))
}

/// Gives this process, and those that it starts from now on, as much CPU time as all pods together.
pub fn join() -> Result<()> {
    add(TEST, Pid::this().as_raw(), 2)
}

fn add(name: &str, pid: i32, weight: u32) -> Result<()> {
    let name = format!("{GROUP}/{name}");
    for root in hierarchies().iter().filter(|root| root.join(GROUP).join("cpu.stat").exists()) {
        let group = root.join(&name);
        fs::create_dir_all(&group).with_context(|| group.display().to_string())?;
        fs::write(group.join("cgroup.procs"), pid.to_string())
            .with_context(|| format!("cannot move process {pid} to {}", group.display()))?;
    }
    weigh(&name, weight)
}

/// Gives a cgroup as much CPU time as so many processes beside it get. By default it counts as one.
pub fn weigh(group: &str, processes: u32) -> Result<()> {
    for root in hierarchies() {
        for (file, of_one) in [("cpu.shares", 1024), ("cpu.weight", 100)] {
            let file = root.join(group).join(file);
            if file.exists() {
                fs::write(&file, (of_one * processes).to_string())
                    .with_context(|| file.display().to_string())?;
            }
        }
    }
    Ok(())
}

/// Kills the processes of all pods.
pub fn kill_pods() {
    for group in left() {
        for pid in below(&group.join(PODS)).1 {
            let _ = kill(Pid::from_raw(pid), Signal::SIGKILL);
        }
    }
}

/// Kills all processes of the cgroup except those of the test, and removes it.
pub fn remove() -> Result<()> {
    let start = Instant::now();
    loop {
        let mut busy = false;
        for group in left() {
            for pid in below(&group.join(TEST)).1 {
                let _ = fs::write(group.with_file_name("cgroup.procs"), pid.to_string());
            }
            let (groups, mut pids) = below(&group);
            pids.retain(|pid| *pid != Pid::this().as_raw());
            for pid in pids {
                busy = true;
                let _ = kill(Pid::from_raw(pid), Signal::SIGKILL);
            }
            for group in groups {
                // A cgroup cannot be removed before its processes have ended.
                busy |= fs::remove_dir(group).is_err();
            }
        }
        if !busy {
            return Ok(());
        }
        if start.elapsed() > Duration::from_secs(10) {
            bail!("cgroups could not be removed: {:?}", left());
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// The paths at which the cgroup exists. runc also creates it in a version 2 hierarchy that is mounted beside version
/// 1.
pub fn left() -> Vec<PathBuf> {
    mounted("cgroup")
        .into_iter()
        .chain(mounted("cgroup2"))
        .map(|root| root.join(GROUP))
        .filter(|group| group.exists())
        .collect()
}

/// This cgroup and all below it, deepest first, and the processes in them.
fn below(group: &Path) -> (Vec<PathBuf>, Vec<i32>) {
    let (mut groups, mut pids) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(group).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            let (more, theirs) = below(&entry.path());
            groups.extend(more);
            pids.extend(theirs);
        }
    }
    let procs = fs::read_to_string(group.join("cgroup.procs")).unwrap_or_default();
    pids.extend(procs.lines().filter_map(|line| line.parse::<i32>().ok()));
    groups.push(group.to_owned());
    (groups, pids)
}
