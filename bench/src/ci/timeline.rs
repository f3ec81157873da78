//! The moments of a start or a deletion, which show where its time goes.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result};
use futures::{StreamExt as _, TryStreamExt as _};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt as _};
use reconcile::clock::now;
use serde_json::{Value, json};

use crate::ready::bed::NAMESPACE;

/// Named figures of one run.
pub type Figures = BTreeMap<String, f64>;

pub struct Timeline {
    start: Timestamp,
    seconds: RefCell<Figures>,
}

impl Timeline {
    pub fn start() -> Self {
        Self { start: now(), seconds: RefCell::default() }
    }

    /// Only the first mark of each name counts.
    pub fn mark(&self, what: &str) {
        self.mark_at(what.to_owned(), now());
    }

    /// Marks a timestamp of Kubernetes, if it is set. The asterisk says that it is rounded down to a second.
    pub fn mark_recorded(&self, what: &str, timestamp: &Value) {
        if let Some(at) = timestamp.as_str().and_then(|text| text.parse().ok()) {
            self.mark_at(format!("{what} *"), at);
        }
    }

    fn mark_at(&self, what: String, at: Timestamp) {
        self.seconds.borrow_mut().entry(what).or_insert(at.duration_since(self.start).as_secs_f64());
    }

    pub fn finish(self) -> Figures {
        self.seconds.into_inner()
    }

    /// Marks the states that a cluster's pods in the management cluster reach, and returns when the last one is gone.
    pub async fn follow(&self, admin: &Client, name: &str, states: fn(&Value) -> States) -> Result<()> {
        let pods: Api<Pod> = Api::namespaced(admin.clone(), NAMESPACE);
        let config = watcher::Config::default().labels(&format!("cluster={name}"));
        let (mut events, mut left) = (watcher::watcher(pods, config).boxed(), BTreeSet::new());
        let role = |pod: &Pod| if pod.name_any().starts_with("kmc-") { "control plane" } else { "worker" };
        loop {
            match events.try_next().await?.context("the watch ended")? {
                Event::Apply(pod) | Event::InitApply(pod) => {
                    left.insert(pod.name_any());
                    for (state, _) in states(&json!(pod)).iter().filter(|(_, reached)| *reached) {
                        self.mark(&format!("{}: {state}", role(&pod)));
                    }
                }
                Event::Delete(pod) => {
                    self.mark(&format!("{}: pod is gone", role(&pod)));
                    left.remove(&pod.name_any());
                    if left.is_empty() {
                        return Ok(());
                    }
                }
                Event::Init | Event::InitDone => {}
            }
        }
    }
}

/// States of a pod, and whether it is in them.
type States = Vec<(&'static str, bool)>;

pub fn starting(pod: &Value) -> States {
    vec![
        ("pod exists", true),
        ("container runs", container_state(pod)["running"].is_object()),
        ("pod is Ready", ready_since(pod).is_string()),
    ]
}

pub fn stopping(pod: &Value) -> States {
    vec![
        ("pod is terminating", pod["metadata"]["deletionTimestamp"].is_string()),
        ("container has ended", container_state(pod)["terminated"].is_object()),
    ]
}

pub fn container_state(pod: &Value) -> &Value {
    &pod["status"]["containerStatuses"][0]["state"]
}

/// Null unless the pod or Node is Ready.
pub fn ready_since(object: &Value) -> &Value {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    let ready = conditions.find(|it| it["type"] == "Ready" && it["status"] == "True");
    ready.map_or(&Value::Null, |it| &it["lastTransitionTime"])
}
