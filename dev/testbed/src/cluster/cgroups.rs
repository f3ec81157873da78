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
const TOP: &str = "/sys/fs/cgroup";
/// On version 2 the kubelet exits if the kernel has one of these and its cgroup does not.
const KUBELET_CONTROLLERS: [&str; 5] = ["cpu", "cpuset", "memory", "hugetlb", "pids"];

/// The mount points of all hierarchies of this version.
fn mounted(version: &str) -> Vec<PathBuf> {
    let table = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    let lines = table.lines().map(|line| line.split(' ').collect::<Vec<_>>());
    lines
        .filter(|fields| fields.get(2) == Some(&version))
        .filter_map(|fields| fields.get(1).map(PathBuf::from))
        .collect()
}

/// Whether version 2 has the controllers. Some VPN clients mount a hierarchy of version 1 beside it.
fn is_unified() -> bool {
    Path::new(TOP).join("cgroup.controllers").exists()
}

/// The hierarchies in which containers are placed.
fn hierarchies() -> Vec<PathBuf> {
    if is_unified() { vec![TOP.into()] } else { mounted("cgroup") }
}

/// Creates the cgroup, because the kubelet expects that it exists.
pub fn create() -> Result<()> {
    hierarchies().iter().try_for_each(|root| create_in(root))?;
    // The pods are up to a dozen control planes, whose probes fail if they get too little.
    weigh(GROUP, Weight { v1: 16, v2: 4 })
}

fn create_in(root: &Path) -> Result<()> {
    let group = root.join(GROUP);
    fs::create_dir_all(&group).with_context(|| group.display().to_string())?;
    let write = |file: PathBuf, text: &str| {
        fs::write(&file, text).with_context(|| format!("cannot write {text:?} to {}", file.display()))
    };
    if let Ok(available) = fs::read_to_string(root.join("cgroup.controllers")) {
        let needed = available.split_whitespace().filter(|name| KUBELET_CONTROLLERS.contains(name));
        let enable = needed.map(|name| format!("+{name}")).collect::<Vec<_>>().join(" ");
        // systemd turns off the root's controllers that it does not use, unless a child has enabled them too.
        return [root, &group].iter().try_for_each(|it| write(it.join("cgroup.subtree_control"), &enable));
    }
    // A new cgroup of version 1 has no CPUs and no memory nodes until they are set.
    for file in ["cpuset.cpus", "cpuset.mems"] {
        let parent = fs::read_to_string(root.join(file)).unwrap_or_default();
        if !parent.trim().is_empty() {
            write(group.join(file), parent.trim())?;
        }
    }
    Ok(())
}

/// Gives these processes CPU time apart from the pods. Every controller and every test waits for the API server,
/// which needs seconds for a request if it counts as one process among starting control planes.
pub fn prefer<'a>(mut processes: impl Iterator<Item = &'a Process>) -> Result<()> {
    processes.try_for_each(|process| add("preferred", process.pid(), Weight { v1: 100, v2: 1 }))
}

/// Gives this process, and those that it starts from now on, as much CPU time as all pods together.
pub fn join() -> Result<()> {
    add(TEST, Pid::this().as_raw(), Weight { v1: 2, v2: 2 })
}

fn add(name: &str, pid: i32, weight: Weight) -> Result<()> {
    let name = format!("{GROUP}/{name}");
    for root in hierarchies().iter().filter(|root| root.join(GROUP).join("cpu.stat").exists()) {
        let group = root.join(&name);
        fs::create_dir_all(&group).with_context(|| group.display().to_string())?;
        fs::write(group.join("cgroup.procs"), pid.to_string())
            .with_context(|| format!("cannot move process {pid} to {}", group.display()))?;
    }
    weigh(&name, weight)
}

/// Multiples of a cgroup's default share of CPU time. On version 1 its neighbours are single processes. On version 2
/// they are systemd's slices, and the same weight would starve the kubelet and everything that the user runs.
#[derive(Clone, Copy)]
pub struct Weight {
    pub v1: u32,
    pub v2: u32,
}

pub fn weigh(group: &str, weight: Weight) -> Result<()> {
    for root in hierarchies() {
        for (file, value) in [("cpu.shares", 1024 * weight.v1), ("cpu.weight", 100 * weight.v2)] {
            let file = root.join(group).join(file);
            if file.exists() {
                fs::write(&file, value.to_string()).with_context(|| file.display().to_string())?;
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
        if start.elapsed() > Duration::from_secs(10) * crate::timeout::factor() {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn on_version_2_the_kubelet_gets_those_of_its_controllers_that_the_kernel_has() -> Result<()> {
        let root = tempfile::tempdir()?;
        fs::write(root.path().join("cgroup.controllers"), "cpu io memory hugetlb pids rdma\n")?;
        create_in(root.path())?;
        for group in ["", GROUP] {
            let enabled = fs::read_to_string(root.path().join(group).join("cgroup.subtree_control"))?;
            assert_eq!(enabled, "+cpu +memory +hugetlb +pids");
        }
        Ok(())
    }
}
