//! What the kernel says about the processes in the pods of a namespace.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::pin::pin;
use std::time::Duration;

use anyhow::{Result, ensure};

use super::tenancy::Tenancy;
use crate::support::{POD, name};

/// The Job of a small Snapshot lives for less than a second.
const INTERVAL: Duration = Duration::from_millis(100);
/// A pod is listed long before its first container starts, so the list need not be read each time.
const LOOKS_PER_LIST: usize = 10;

/// The programs of a control plane with all sidecars, without its database. The kernel keeps 15 bytes of a name.
pub const CONTROL_PLANE: [&str; 7] =
    ["k0s", "kube-apiserver", "kube-scheduler", "kube-controller", "konnectivity-se", "prometheus", "nginx"];

impl Tenancy<'_> {
    /// Fails if a process has another uid or any capability during `work`, or if one of `programs` is never seen.
    pub async fn has_no_privileges_during<T>(
        &self,
        programs: &[&str],
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let (mut work, mut observed) = (pin!(work), BTreeSet::new());
        let watch = async |observed: &mut BTreeSet<String>, looks: usize| {
            let pods = self.run.list(POD, "").await?;
            let pods =
                pods.iter().filter_map(|it| Some((it["metadata"]["uid"].as_str()?, name(it)))).collect();
            for _ in 0..looks {
                for entry in fs::read_dir("/proc")?.flatten() {
                    observed.extend(self.check(&entry.path(), &pods)?);
                }
                tokio::time::sleep(INTERVAL).await;
            }
            anyhow::Ok(())
        };
        let result = loop {
            tokio::select! {
                ended = &mut work => break ended?,
                watched = watch(&mut observed, LOOKS_PER_LIST) => watched?,
            }
        };
        watch(&mut observed, 1).await?;
        ensure!(
            programs.iter().all(|it| observed.contains(*it)),
            "expected {programs:?}, but saw only {observed:?}"
        );
        self.run.log(&format!("these have run as {} without capabilities: {observed:?}", self.uid()));
        Ok(result)
    }

    /// Returns the name of the program if the process belongs to one of these pods, which are given by their uid.
    fn check(&self, process: &Path, pods: &BTreeMap<&str, &str>) -> Result<Option<String>> {
        let read = |file: &str| fs::read_to_string(process.join(file)).unwrap_or_default();
        let cgroup = read("cgroup");
        let Some((_, pod)) = pods.iter().find(|(uid, _)| cgroup.contains(*uid)) else { return Ok(None) };
        // The runtime is root until it executes the container's program. So the command is read before the status.
        let (command, status) = (read("cmdline"), read("status"));
        if command.is_empty() || status.is_empty() || command.ends_with("runc\0init\0") {
            return Ok(None);
        }
        let fields: BTreeMap<_, _> = status.lines().filter_map(|line| line.split_once(":\t")).collect();
        // The runtime's own process for the pod's namespaces takes only the uid from the pod.
        let is_sandbox = fields["Name"] == "pause";
        let has_no_capability = ["CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"]
            .iter()
            .all(|set| fields[set] == "0000000000000000");
        ensure!(
            fields["Uid"].split('\t').all(|it| it == self.uid().to_string())
                && (is_sandbox
                    || (has_no_capability && fields["NoNewPrivs"] == "1" && fields["Seccomp"] == "2")),
            "{command:?} in {pod} has privileges, or another uid than {}:\n{status}",
            self.uid()
        );
        Ok(Some(fields["Name"].to_owned()))
    }
}
