//! Removes a cluster, whether it is running, half started or interrupted.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Result, bail};

use super::{cgroups, dir, host, network};
use crate::control_plane::run_kubectl;
use crate::process::Process;

/// A file in each cluster folder. A folder without it is never removed.
pub const MARK: &str = ".testbed";

/// Removes the cluster in this state folder. Continues after a failure, and reports at the end what could not be
/// removed.
pub fn clean(state: &Path) -> Result<()> {
    let dir = dir(state);
    if dir.exists() && !dir.join(MARK).exists() {
        bail!("{} was not created by the test bed; choose another state folder", dir.display());
    }
    let mut problems = Vec::new();
    let mut attempt = |result: Result<()>| {
        if let Err(error) = result {
            problems.push(format!("{error:#}"));
        }
    };
    let mut processes = Process::found_in(&dir);
    let mut stop = |name: &str, timeout: u64| {
        for process in processes.iter_mut().filter(|process| process.name() == name) {
            process.stop(Duration::from_secs(timeout));
        }
    };
    // First no new pods may be created. Then the kubelet ends the existing ones, because it knows how to unmount and
    // disconnect them.
    for name in ["agent", "kube-controller-manager", "kube-scheduler"] {
        stop(name, 2);
    }
    if Process::found_in(&dir).iter().any(|process| process.name() == "kubelet") {
        end_pods(&dir);
    }
    stop("kubelet", 5);
    // The preferred programs and remaining processes of pods are killed by their cgroup, while containerd still runs and
    // notices it.
    attempt(cgroups::remove());
    end_shims(&dir);
    // A database of a test shuts down now that it has no clients.
    for name in ["postgres", "containerd", "coredns"] {
        stop(name, 10);
    }
    for process in &mut processes {
        process.stop(Duration::ZERO);
    }
    end_unrecorded(&dir);
    // Only now, because the API server's calls to their pods would otherwise take this computer's default route.
    attempt(super::nodes::remove(&dir));
    network::down();
    attempt(host::unmount_below(&dir));
    attempt(host::restore(&dir));
    if dir.exists() && host::mounted_below(&dir).is_empty() {
        attempt(fs::remove_dir_all(&dir).map_err(Into::into));
    }
    // This removes the state folder only if it is empty.
    let _ = fs::remove_dir(state);
    problems.extend(left(&dir).into_iter().map(|left| format!("{left} still exists")));
    if problems.is_empty() {
        Ok(())
    } else {
        bail!("the cluster could not be removed completely: {}", problems.join("; "))
    }
}

/// What still exists of the cluster whose files are in this folder.
pub fn left(dir: &Path) -> Vec<String> {
    let mut left = network::left();
    left.extend(cgroups::left().iter().map(|group| format!("cgroup {}", group.display())));
    left.extend(host::mounted_below(dir).iter().map(|mount| format!("mount {}", mount.display())));
    left.extend(Process::found_in(dir).iter().map(|process| format!("process {}", process.name())));
    if dir.exists() {
        left.push(format!("folder {}", dir.display()));
    }
    left
}

fn end_pods(dir: &Path) {
    let delete = |how: &[&str]| {
        let args = [&["delete", "pods", "--all-namespaces", "--all", "--grace-period=1"], how].concat();
        run_kubectl(&dir.join("kubeconfig"), &args)
    };
    // The kubelet still grants a pod that was already being deleted its original grace period. Nobody needs these
    // pods any more, so their processes are killed. They are not restarted, because the pods are being deleted.
    let deleted = delete(&["--wait=false"]);
    cgroups::kill_pods();
    let timeout = format!("--timeout={}s", 20 * crate::timeout::factor());
    if let Err(error) = deleted.and_then(|_| delete(&["--wait", &timeout])) {
        // A webhook or a finalizer of a test may prevent the deletion. Killing the processes does not depend on it.
        eprintln!("cluster: the pods could not be deleted: {error:#}");
    }
}

/// The programs of a cluster.
const PROGRAMS: [&str; 8] = [
    "containerd",
    "coredns",
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-proxy",
    "kube-scheduler",
    "kubelet",
];

/// Kills programs without a pid file: a run that was killed had just started them. They have a file of the cluster in
/// their command line.
fn end_unrecorded(dir: &Path) {
    let dir = dir.to_string_lossy();
    kill_where(|words| {
        let words: Vec<_> = words.iter().map(|word| String::from_utf8_lossy(word)).collect();
        let program = words.first().and_then(|word| word.rsplit('/').next());
        program.is_some_and(|program| PROGRAMS.contains(&program))
            && words.iter().any(|word| word.contains(&*dir))
    });
}

/// Kills the shims of containerd, which continue to run without it. Ours have our socket in their command line.
fn end_shims(dir: &Path) {
    let socket = super::node::socket(dir);
    kill_where(|words| {
        let is_shim = words.first().is_some_and(|word| word.ends_with(b"containerd-shim-runc-v2"));
        is_shim && words.contains(&socket.as_bytes())
    });
}

/// Kills all processes with such a command line.
fn kill_where(ours: impl Fn(&[&[u8]]) -> bool) {
    for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse::<i32>().ok()) else {
            continue;
        };
        let command = fs::read(entry.path().join("cmdline")).unwrap_or_default();
        let words: Vec<&[u8]> = command.split(|&byte| byte == 0).collect();
        if ours(&words) {
            let _ =
                nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::Signal::SIGKILL);
        }
    }
}
