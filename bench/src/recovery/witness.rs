//! Follows a cluster in the background: logs its conditions, and notes crashes of etcd.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use e2e::objects::name;
use e2e::progress::Progress;
use kube::Client;
use serde_json::Value;
use tokio::sync::watch;

use super::bed::{each, get};
use super::subject::cluster_path;

#[derive(Default)]
pub struct Observations {
    /// Each new state of a condition, as `Type=Status Reason: message`.
    conditions: Vec<(Instant, String)>,
    pub crashes: BTreeSet<String>,
}

impl Observations {
    /// When a condition first had this text.
    pub fn first(&self, text: &str) -> Option<Instant> {
        self.conditions.iter().find(|(_, line)| line.contains(text)).map(|(at, _)| *at)
    }
}

/// It ends when the result is dropped.
pub fn follow(admin: Client, namespace: String, progress: Progress) -> watch::Receiver<Observations> {
    let (observed, receiver) = watch::channel(Observations::default());
    tokio::spawn(async move {
        let mut current = BTreeMap::new();
        while !observed.is_closed() {
            let cluster = get(&admin, &cluster_path(&namespace)).await.unwrap_or_default();
            for condition in each(&cluster["status"]["conditions"]) {
                let [kind, status, reason, message] = ["type", "status", "reason", "message"]
                    .map(|key| condition[key].as_str().unwrap_or_default());
                let line = format!("{kind}={status} {reason}: {message}");
                if current.insert(kind.to_owned(), line.clone()).as_ref() != Some(&line) {
                    progress.log(&format!("{namespace}: {line}"));
                    observed.send_modify(|observed| observed.conditions.push((Instant::now(), line)));
                }
            }
            let pods = get(&admin, &format!("/api/v1/namespaces/{namespace}/pods")).await.unwrap_or_default();
            observed.send_modify(|observed| observed.crashes.extend(each(&pods["items"]).filter_map(crash)));
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    });
    receiver
}

/// How a pod's etcd ended before the kubelet restarted it. After a power cut the runtime does not know.
fn crash(pod: &Value) -> Option<String> {
    let etcd = each(&pod["status"]["containerStatuses"]).find(|it| it["name"] == "etcd")?;
    let end = etcd["lastState"].get("terminated")?;
    (!end["reason"].as_str()?.ends_with("Unknown")).then(|| format!("{}: {end}", name(pod)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn every_restart_of_etcd_is_a_crash_except_after_a_power_cut() {
        let crashed = |name: &str, reason: &str| {
            let container = json!({"name": name, "lastState": {"terminated": {"reason": reason}}});
            super::crash(&json!({"status": {"containerStatuses": [container]}})).is_some()
        };
        assert!(crashed("etcd", "Error") && crashed("etcd", "OOMKilled") && crashed("etcd", "Completed"));
        assert!(!crashed("etcd", "Unknown") && !crashed("controller", "Error"));
    }
}
