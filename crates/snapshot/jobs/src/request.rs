//! A Job and the Secret with its task.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use api::auxiliary_pod;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::{DynamicObject, ObjectMeta, TypeMeta};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use snapshot_format::task::{Action, Database, Stored, Target, Task};
use snapshot_format::{Hidden, Method, Store, manifest_path};

use crate::pod::{self, CERTIFICATES, DATA, SCRATCH, TASK, TASK_KEY};
use crate::{File, LABEL, Placement, REFUSAL, Source, Work};

/// Enough to upload and download the largest file at 3 MiB/s.
pub(crate) const DEADLINE: Duration = Duration::from_hours(1);
/// Longer than a Job runs, because clocks differ.
const URL_LIFETIME: Duration = Duration::from_hours(2);
/// A Job ends so long before a session does. It must not fail with an error of the store that hides the cause (S-16).
const BEFORE_SESSION_ENDS: Duration = Duration::from_mins(1);
/// A Job's name becomes a label of its pod.
const LONGEST_NAME: usize = 63;

/// What all Jobs need.
#[derive(Clone, Debug, PartialEq)]
pub struct Request<'a> {
    /// The name of the Job and of its Secret; see [`job_name`].
    pub name: &'a str,
    /// The objects' namespace.
    pub namespace: &'a str,
    /// The owner of both.
    pub owner: Option<OwnerReference>,
    /// The manager image.
    pub image: &'a str,
    /// The image with etcdctl and etcdutl.
    pub etcd_image: &'a str,
    /// Where the pod runs.
    pub placement: &'a Placement,
    /// The bucket.
    pub store: &'a Store,
    pub signed_at: Timestamp,
}

/// The objects to create, in this order.
#[derive(Clone, PartialEq)]
pub struct Objects {
    /// The Secret with the task.
    pub secret: DynamicObject,
    pub job: DynamicObject,
    /// The Job's pod template, followed by its variants for a namespace that refuses it.
    pub templates: Vec<Value>,
}

impl Objects {
    /// Gives the Job the template with this index, and records why the namespace is expected to refuse it.
    pub fn choose(&mut self, (index, refusal): (usize, Option<String>)) {
        self.job.data["spec"]["template"] = self.templates[index].clone();
        self.job.metadata.annotations = refusal.map(|why| [(REFUSAL.to_owned(), why)].into());
    }

    /// Adds the PEM files with which the Job reads [`Source::RemoteEtcd`].
    pub fn add_etcd_client(&mut self, ca: &[u8], certificate: &[u8], key: &[u8]) {
        for (name, content) in [("ca.crt", ca), ("tls.crt", certificate), ("tls.key", key)] {
            self.secret.data["data"][name] = BASE64_STANDARD.encode(content).into();
        }
    }
}

impl std::fmt::Debug for Objects {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Objects").field("job", &self.job).finish_non_exhaustive()
    }
}

/// `<base>-<suffix>`, with a hash in place of what does not fit into the name of a Job.
pub fn job_name(base: &str, suffix: &str) -> String {
    let name = format!("{base}-{suffix}");
    if name.len() <= LONGEST_NAME && !name.contains('.') {
        return name;
    }
    let end = format!("-{:.10}-{suffix:.40}", hex::encode(Sha256::digest(&name)));
    let room = LONGEST_NAME.saturating_sub(end.len());
    format!("{base:.room$}{end}").replace('.', "-").trim_end_matches('-').to_owned()
}

impl Request<'_> {
    /// The objects that do this work.
    pub fn build(&self, work: &Work<'_>) -> Objects {
        let task = BASE64_STANDARD.encode(json!(self.task(work)).to_string());
        let secret = self.object("v1", "Secret", json!({"type": "Opaque", "data": {TASK_KEY: task}}));
        let urls_last = self.store.lifetime(self.signed_at, URL_LIFETIME);
        let templates = pod::templates(self, work, &json!(secret.metadata.labels));
        let body = json!({"spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": DEADLINE.min(urls_last.saturating_sub(BEFORE_SESSION_ENDS)).as_secs(),
            "template": templates.first(),
        }});
        Objects { secret, job: self.object("batch/v1", "Job", body), templates }
    }

    fn object(&self, api_version: &str, kind: &str, data: Value) -> DynamicObject {
        // The tenant policy selects Jobs by one of these, `app`.
        let labels = auxiliary_pod::labels(&self.placement.model, pod::COMPONENT);
        let mut labels: BTreeMap<_, _> = serde_json::from_value(labels).unwrap_or_default();
        labels.insert(LABEL.to_owned(), "true".to_owned());
        // A restored Job would overwrite its finished file, and the scratch volume has the database in plain text.
        labels.insert("velero.io/exclude-from-backup".to_owned(), "true".to_owned());
        let metadata = ObjectMeta {
            name: Some(self.name.to_owned()),
            namespace: Some(self.namespace.to_owned()),
            labels: Some(labels),
            owner_references: self.owner.clone().map(|owner| vec![owner]),
            ..ObjectMeta::default()
        };
        let types = Some(TypeMeta { api_version: api_version.to_owned(), kind: kind.to_owned() });
        DynamicObject { types, metadata, data }
    }

    /// What the Secret tells the program.
    pub fn task(&self, work: &Work<'_>) -> Task {
        let is_on_controller = matches!(work, Work::Take { source, .. } if source.is_on_controller());
        Task {
            proxy: if is_on_controller { self.store.machine_proxy() } else { self.store.proxy() }.cloned(),
            ca: self.store.ca().map(ToOwned::to_owned),
            scratch: SCRATCH.into(),
            // No database writes once a microsecond, so no client has seen this revision. A fixed distance from the
            // snapshot's revision would repeat revisions when a snapshot is restored twice.
            revision: self.signed_at.as_microsecond(),
            action: self.action(work),
        }
    }

    fn action(&self, work: &Work<'_>) -> Action {
        let url = |method, path: &str| self.store.url(method, path, self.signed_at, URL_LIFETIME);
        let create = |path: &str| self.store.url_to_create(path, self.signed_at, URL_LIFETIME);
        let stored = |file: File<'_>| Stored {
            get: url(Method::Get, file.path),
            key: file.key.clone(),
            sha256: file.sha256.to_owned(),
            size: file.size,
            storage: file.storage,
        };
        let fill = |file: File<'_>, target| Action::Fill {
            file: stored(file),
            volume: DATA.into(),
            target,
            id: format!("{} {}", self.name, file.sha256),
        };
        match *work {
            Work::Take { ref source, path, key, recipient } => Action::Take {
                database: database(source),
                recipients: vec![key.recipient().to_owned(), recipient.to_owned()],
                put: create(path),
                probe: url(Method::Get, &format!("{path}.absent")),
                read_back: (!source.is_on_controller()).then(|| (url(Method::Get, path), key.clone())),
            },
            Work::ReadBack { file } => Action::ReadBack { file: stored(file) },
            Work::StoreManifest { path, manifest } => {
                Action::Store { put: create(&manifest_path(path)), text: Hidden::new(manifest) }
            }
            Work::Delete { paths } => {
                Action::Delete { urls: paths.iter().map(|path| url(Method::Delete, path)).collect() }
            }
            Work::Check { file, capacity } => Action::Check { file: stored(file), capacity },
            Work::FillEtcd { file, member, peer_url, token, .. } => fill(
                file,
                Target::Etcd { member: member.into(), peer_url: peer_url.into(), token: token.into() },
            ),
            Work::FillSqlite { file, path, .. } => {
                fill(file, Target::Sqlite(path.trim_start_matches('/').into()))
            }
            Work::Copy { file, path, key } => {
                Action::Copy { file: stored(file), put: url(Method::Put, path), key: key.clone() }
            }
        }
    }
}

fn database(source: &Source) -> Database {
    let etcd = |endpoints| Database::Etcd { endpoints, certificates: CERTIFICATES.into() };
    let sqlite = |path: &str| Database::Sqlite(Path::new(DATA).join(path.trim_start_matches('/')));
    match source {
        Source::HostedEtcd { endpoints, .. } => etcd(endpoints.clone()),
        Source::NodeEtcd { .. } => etcd(vec!["https://127.0.0.1:2379".to_owned()]),
        Source::RemoteEtcd { addresses } => {
            Database::RemoteEtcd { addresses: addresses.clone(), certificates: TASK.into() }
        }
        Source::HostedSqlite { path, .. } => sqlite(path),
        Source::NodeSqlite { path, .. } => sqlite(pod::directory_and_file(path).1),
    }
}
