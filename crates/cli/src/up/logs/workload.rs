//! The events, nodes, pods and logs of the workload cluster.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::pin::pin;

use anyhow::{Context as _, Result, ensure};
use futures::{AsyncBufReadExt as _, StreamExt as _, stream};
use k8s_openapi::api::core::v1::{Event, Node, Pod};
use kube::api::{ApiResource, DynamicObject, ListParams, LogParams};
use kube::{Api, Client};
use serde_json::{Value, json};

use super::{ONE, file_name, within};
use crate::management::kind;
use crate::object::{is_true, items, name, text};
use crate::output;
use crate::support::{OF_EVENTS, only, runs};

/// The kubelet starts a new log after about 10 MiB.
const FILE_MIB: usize = 32;
/// GitLab accepts artifacts of 100 MB by default, after compression.
const ALL_MIB: usize = 512;
const PAGE: u32 = 250;
const LOGS_AT_ONCE: usize = 8;

pub struct Saver<'a> {
    folder: &'a Path,
    written: Cell<usize>,
    missing: RefCell<Vec<String>>,
}

/// Sorts the most useful first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Log {
    is_healthy: bool,
    is_of_system: bool,
    namespace: String,
    pod: String,
    container: String,
    previous: bool,
}

impl<'a> Saver<'a> {
    pub fn new(folder: &'a Path) -> Self {
        Self { folder, written: Cell::default(), missing: RefCell::default() }
    }

    pub fn note(&self, what: &str, saved: Result<()>) {
        let why = saved.err().map(|it| format!("cannot save all of {what}: {}", output::cause(&it)));
        self.missing.borrow_mut().extend(why);
    }

    pub fn missing(self) -> Vec<String> {
        self.missing.into_inner()
    }

    pub async fn save(&self, client: &Client) {
        let pods = async {
            let mut logs = Vec::new();
            let copy = |pod: &Value| {
                logs.extend(logs_of(pod));
                state(pod)
            };
            self.list(client, kind::<Pod>(), copy).await;
            logs.sort();
            stream::iter(logs).for_each_concurrent(LOGS_AT_ONCE, |log| self.log(client, log)).await;
        };
        let events = self.list(client, kind::<Event>(), |it| only(it, &OF_EVENTS));
        tokio::join!(events, pods, self.list(client, kind::<Node>(), state));
    }

    async fn list(&self, client: &Client, kind: ApiResource, mut copy: impl FnMut(&Value) -> Value) {
        let path = format!("{}.yaml", kind.plural);
        let saved = within(ONE, async {
            let api = Api::<DynamicObject>::all_with(client.clone(), &kind);
            let which = || ListParams::default().limit(PAGE);
            let mut page = api.list(&which()).await?;
            let mut write = self.create(&path)?;
            loop {
                for object in &page.items {
                    write(format!("---\n{}", kubectl_yaml::write(&copy(&json!(object)))?).as_bytes())?;
                }
                let Some(token) = page.metadata.continue_.filter(|it| !it.is_empty()) else { return Ok(()) };
                page = api.list(&which().continue_token(&token)).await?;
            }
        });
        self.note(&path, saved.await);
    }

    async fn log(&self, client: &Client, Log { namespace, pod, container, previous, .. }: Log) {
        let names = [&namespace, &pod, &container].map(|it| file_name(it)).join("/");
        let path = format!("logs/{names}{}.log", if previous { ".previous" } else { "" });
        let saved = within(ONE, async {
            let which =
                LogParams { container: Some(container), previous, timestamps: true, ..LogParams::default() };
            let pods = Api::<Pod>::namespaced(client.clone(), &namespace);
            let mut log = pin!(pods.log_stream(&pod, &which).await?);
            let mut write = self.create(&path)?;
            while let bytes @ [_, ..] = log.fill_buf().await? {
                write(bytes)?;
                let count = bytes.len();
                log.consume_unpin(count);
            }
            Ok(())
        });
        self.note(&path, saved.await);
    }

    /// Returns a function that appends to a new file, within the limits.
    fn create(&self, path: &str) -> Result<impl FnMut(&[u8]) -> Result<()>> {
        let path = self.folder.join(path);
        std::fs::create_dir_all(path.parent().context("the file has no folder")?)?;
        let (mut file, mut size) = (File::create_new(path)?, 0);
        Ok(move |bytes: &[u8]| {
            size += bytes.len();
            ensure!(size <= FILE_MIB << 20, "a file may have {FILE_MIB} MiB");
            self.written.set(self.written.get().saturating_add(bytes.len()));
            ensure!(self.written.get() <= ALL_MIB << 20, "all files together may have {ALL_MIB} MiB");
            Ok(file.write_all(bytes)?)
        })
    }
}

fn logs_of(pod: &Value) -> impl Iterator<Item = Log> {
    let namespace = text(pod, "/metadata/namespace");
    runs(pod).map(move |(container, previous)| Log {
        is_healthy: !previous && (is_true(pod, "Ready") || pod["status"]["phase"] == "Succeeded"),
        is_of_system: namespace == "kube-system",
        namespace: namespace.to_owned(),
        pod: name(pod).to_owned(),
        container: container.to_owned(),
        previous,
    })
}

/// Of a pod or a node. Annotations, commands, variables, probes and volumes may contain passwords.
fn state(object: &Value) -> Value {
    let metadata =
        ["name", "namespace", "creationTimestamp", "deletionTimestamp", "labels", "ownerReferences"];
    let mut spec =
        only(&object["spec"], &["nodeName", "nodeSelector", "podCIDRs", "taints", "unschedulable"]);
    for list in ["initContainers", "containers"].into_iter().filter(|it| object["spec"][it].is_array()) {
        let all = items(&object["spec"][list], "").iter();
        spec[list] =
            all.map(|it| only(it, &["name", "image", "imagePullPolicy", "ports", "resources"])).collect();
    }
    json!({"metadata": only(&object["metadata"], &metadata), "spec": spec, "status": object["status"]})
}
