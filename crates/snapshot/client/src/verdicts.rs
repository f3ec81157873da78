//! Remembers what the Secrets of each backup are worth until one changes, so that a settled cluster costs no request (S-5).
//!
//! Users' Secrets have no label to select. So one watch follows the metadata of all from now on, and lists and keeps none.
//! It starts with the first control plane that has `spec.backup`.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, Once, OnceLock, PoisonError};
use std::time::Duration;

use api::Snapshot;
use api::backup::Backup;
use futures::TryStreamExt as _;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ListParams, PartialObjectMeta, WatchEvent, WatchParams};
use kube::{Api, ResourceExt as _};
use reconcile::{Context, Key, clock};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// The length of one watch request. Deadlines are checked between two.
const SECONDS: u32 = 25;
const AFTER_FAILURE: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    Good,
    /// Why no Snapshot could be taken.
    Unusable(String),
    /// Why the role of the store gets no session. No Secret tells when that changes, so it is asked again.
    NoSession(String),
    /// Why the latest Snapshot does not open.
    LatestLost(String),
    /// Why the oldest Snapshot does not open.
    OldestLost(String),
    /// No Snapshot was taken with these settings.
    Untried,
}

/// All that a verdict depends on.
#[derive(Debug, PartialEq, Eq)]
pub struct Question {
    backup: Backup,
    snapshots: Vec<Option<String>>,
    secrets: Vec<String>,
    /// When time alone changes the condition.
    pub expires: Option<Timestamp>,
}

impl Question {
    pub fn new(backup: &Backup, ends: Option<(&Snapshot, &Snapshot)>, expires: Option<Timestamp>) -> Self {
        let ends = || ends.into_iter().flat_map(<[&Snapshot; 2]>::from);
        let stored = ends().filter_map(|it| it.spec.stored.as_ref());
        let secrets = stored.flat_map(|it| [&it.s3.secret_name, &it.encryption_secret_name]);
        let secrets =
            secrets.chain([&backup.s3.secret_name, &backup.encryption_secret_name]).cloned().collect();
        Self { backup: backup.clone(), snapshots: ends().map(Snapshot::uid).collect(), secrets, expires }
    }
}

/// By control plane. There is no verdict while the Secrets are being read, or if that has failed.
type Known = HashMap<Key, (Question, Option<Verdict>)>;

#[derive(Debug)]
pub struct Verdicts {
    context: Context,
    known: Mutex<Known>,
    watches: Once,
    wake: OnceLock<UnboundedSender<Key>>,
}

impl Verdicts {
    pub fn new(context: &Context) -> Arc<Self> {
        Arc::new(Self {
            context: context.clone(),
            known: Mutex::default(),
            watches: Once::new(),
            wake: OnceLock::new(),
        })
    }

    /// The control planes whose verdict has ended.
    pub fn subscribe(&self) -> UnboundedReceiver<Key> {
        let (sender, receiver) = unbounded_channel();
        self.wake.get_or_init(|| sender);
        receiver
    }

    pub async fn of(
        self: &Arc<Self>,
        key: &Key,
        question: Question,
        examine: impl Future<Output = anyhow::Result<Verdict>>,
    ) -> anyhow::Result<Verdict> {
        self.watches.call_once(|| self.start_watches());
        if let Some((_, Some(verdict))) = self.known().get(key).filter(|(asked, _)| *asked == question) {
            return Ok(verdict.clone());
        }
        // First, so that a change during the reads removes the entry.
        self.known().insert(key.clone(), (question, None));
        let verdict = examine.await?;
        if let Some((_, place)) = self.known().get_mut(key) {
            *place = Some(verdict.clone());
        }
        Ok(verdict)
    }

    /// For a control plane that is gone.
    pub fn remove(&self, key: &Key) {
        self.known().remove(key);
    }

    fn end(&self, has_ended: impl Fn(&Key, &Question, Option<&Verdict>) -> bool) {
        for (key, _) in
            self.known().extract_if(|key, (asked, verdict)| has_ended(key, asked, verdict.as_ref()))
        {
            // An error means that the controller has stopped.
            let _ = self.wake.get().map(|wake| wake.send(key));
        }
    }

    fn start_watches(self: &Arc<Self>) {
        let (client, namespaces) = (self.context.client(), &self.context.scope().namespaces);
        let each = namespaces.iter().map(|namespace| Api::namespaced(client.clone(), namespace));
        for api in each.chain(namespaces.is_empty().then(|| Api::all(client.clone()))) {
            let (this, stop) = (self.clone(), self.context.stop().clone());
            self.context.spawn(async move {
                let follow = async {
                    while let Err(error) = this.follow(&api).await {
                        tracing::info!("the watch of backup Secrets starts again: {error:#}");
                        clock::sleep(AFTER_FAILURE).await;
                    }
                };
                stop.run_until_cancelled(follow).await;
            });
        }
    }

    async fn follow(&self, api: &Api<PartialObjectMeta<Secret>>) -> anyhow::Result<()> {
        let now = api.list(&ListParams::default().limit(1)).await?;
        let mut version = now.metadata.resource_version.unwrap_or_default();
        self.end(|_, _, _| true);
        loop {
            // A dead connection would never end.
            let timeout = Duration::from_secs(SECONDS.into()) * 2;
            tokio::time::timeout(timeout, Box::pin(self.watch(api, &mut version))).await??;
            self.end(|_, asked, verdict| {
                matches!(verdict, None | Some(Verdict::NoSession(_)))
                    || asked.expires.is_some_and(|at| at <= clock::now())
            });
        }
    }

    async fn watch(&self, api: &Api<PartialObjectMeta<Secret>>, version: &mut String) -> anyhow::Result<()> {
        let mut events = Box::pin(api.watch(&WatchParams::default().timeout(SECONDS), version).await?);
        while let Some(event) = events.try_next().await? {
            *version = match event {
                WatchEvent::Added(it) | WatchEvent::Modified(it) | WatchEvent::Deleted(it) => {
                    let (namespace, name) = (it.namespace().unwrap_or_default(), it.name_any());
                    self.end(|key, asked, _| *key.namespace == *namespace && asked.secrets.contains(&name));
                    it.resource_version().unwrap_or_default()
                }
                WatchEvent::Bookmark(it) => it.metadata.resource_version,
                WatchEvent::Error(status) => anyhow::bail!(status.message),
            };
        }
        Ok(())
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
