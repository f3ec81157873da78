//! The reconciles of a controller. Each of them has these steps:
//!
//! 1. If the object is paused, or its cluster uses an unknown feature, report that and stop. Record the features in use.
//! 2. Observe and plan. If the plan is disruptive, do both again with live reads.
//! 3. Carry out the effects until one fails.
//! 4. Publish events. Write the status, unless something was changed: then the next reconcile sees the result and does
//!    it.
//! 5. Wait until the caches show what was written, and reconcile again when the plan says so.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use cluster_api::Validate;
use k8s_openapi::api::core::v1::ObjectReference;
use kube::api::ApiResource;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument;

use crate::cache::Cache;
use crate::carry_out::{as_json, into_status, status_of};
use crate::client::is_connection_lost;
use crate::clock;
use crate::context::Context;
use crate::controller::{Controller, Reads, Reconcile};
use crate::effect::{Event, Requeue};
use crate::entry::{Change, Entry, Key};
use crate::events::reference;
use crate::expected::{self, Expected};
use crate::lasting::Lasting;
use crate::metrics::Outcome;
use crate::pause;
use crate::progress::{self, Progress};
use crate::queue::{Lane, Queue};
use crate::slot::with_slot;
use crate::triggers::{Triggered, Triggers};
use crate::writer::{Applied, Writer};

/// A change is followed by a reconcile after this time, so that changes that come together, such as those of a
/// StatefulSet and its pods, lead to one reconcile.
const DEBOUNCE: Duration = Duration::from_millis(10);
/// How often this time is doubled, once for each failure of the object. It grows to 1.28 s, which is still soon after a
/// user has removed the cause.
const DEBOUNCE_DOUBLINGS: u32 = 7;
/// One in so many slots is kept for repairs, which would otherwise wait until a long reconcile ends.
const SLOTS_PER_RESERVED: usize = 4;
/// The delay after a decision that was based on outdated caches. It is doubled each time until they are current.
const RETRY_OUTDATED: Duration = Duration::from_millis(200);
/// The delay after a failure. The first time is doubled after each further failure, up to the second.
const BACKOFF: (Duration, Duration) = (Duration::from_secs(1), Duration::from_mins(5));
/// The longest delay if the API server does not answer. The object is not the cause, and all work should go on soon
/// after the API server is back.
const RETRY_UNANSWERED: Duration = Duration::from_secs(5);
/// The longest delay if a condition explains why a write is refused. The user removes the cause somewhere that is not
/// watched, and expects an effect.
const RETRY_REFUSED: Duration = Duration::from_secs(15);

/// Runs one controller.
pub(crate) struct Driver<C: Controller> {
    pub(crate) context: Context,
    pub(crate) controller: Arc<C>,
    pub(crate) primary: Cache<C::Kind>,
    pub(crate) resource: ApiResource,
    queue: Arc<Queue>,
    /// Boxed, because up to half of a table's slots are empty.
    memory: Mutex<HashMap<Key, Box<Memory>>>,
}

/// What is remembered of an object between two reconciles. If it is lost, an event may be repeated or missing, no more.
#[derive(Default)]
pub(crate) struct Memory {
    /// The uid of the object.
    uid: String,
    /// The number of reconciles that have failed since the last one that has not.
    pub(crate) failures: u32,
    /// The number of consecutive decisions that were based on outdated caches.
    pub(crate) outdated: u32,
    /// The number of consecutive reconciles whose guarded writes have met a conflict.
    pub(crate) conflicts: u32,
    applied: Applied,
    pub(crate) progress: Progress,
    /// The failure about which the last event was published.
    pub(crate) reported_failure: Option<String>,
    /// The events of the last plan that are published when they are new.
    pub(crate) published: Vec<Event>,
    pub(crate) lasting: Lasting,
    /// The recorded fields that the spec lacks although the CRD has them.
    pub(crate) removed_fields: Vec<String>,
    /// When its features could last not be copied to its Cluster.
    pub(crate) copy_failed: Option<Instant>,
    /// The step, while the object waits.
    waits_for: Option<&'static str>,
}

/// Runs a controller until the context stops, and then finishes the reconciles under way.
pub async fn run<C: Controller>(
    context: Context,
    controller: Arc<C>,
    primary: Cache<C::Kind>,
    triggers: Triggers,
    concurrency: usize,
) {
    let driver = Arc::new(Driver {
        resource: ApiResource::erase::<C::Kind>(&()),
        queue: Arc::default(),
        memory: Mutex::default(),
        context: context.clone(),
        controller,
        primary: primary.clone(),
    });
    let triggers = triggers.by(&primary, |change| vec![change.key.clone()]);
    let triggers = triggers.clusters(driver.clone().affected_by_pause());
    let mut triggers = triggers.start::<C::Kind>(&context);
    if context.stop().run_until_cancelled(driver.watches_begin()).await.is_none() {
        return;
    }
    // The first lists have triggered every object, but nothing has happened to them.
    while triggers.try_recv().is_ok() {}
    driver.enqueue_found();
    context.metrics().controller_runs(C::NAME, concurrency, driver.queue.clone());
    context.runs(C::NAME, C::IS_AWAITED);

    let reserved = concurrency / SLOTS_PER_RESERVED;
    let [reserved, slots] = [reserved, concurrency.max(1) - reserved].map(|n| Arc::new(Semaphore::new(n)));
    let mut reconciles = tokio::task::JoinSet::new();
    loop {
        tokio::select! {
            biased; // A process that stops begins no reconcile.
            () = context.stop().cancelled() => break,
            Some(triggered) = triggers.recv() => match triggered {
                Triggered::These(keys) => keys.into_iter().for_each(|key| driver.enqueue_changed(key)),
                Triggered::All => driver.enqueue_missed(),
            },
            Some(_) = reconciles.join_next() => {}
            Some(next) = driver.next(&reserved, Lane::Repair) => drop(reconciles.spawn(next)),
            Some(next) = driver.next(&slots, Lane::Backlog) => drop(reconciles.spawn(next)),
        }
    }
    let finished = async { while reconciles.join_next().await.is_some() {} };
    if tokio::time::timeout(context.shutdown_grace(), finished).await.is_err() {
        tracing::warn!(
            controller = C::NAME,
            "stopped with a reconcile unfinished; the next process completes it"
        );
    }
}

impl<C: Controller> Driver<C> {
    /// Waits for an object in a lane up to `last` and for a slot, and returns its reconcile.
    ///
    /// The object is chosen only when there is a slot, because another one may have become more urgent while this
    /// waited. While no object is due no slot is taken, because a reconcile that has got an answer may need it.
    async fn next(
        self: &Arc<Self>,
        slots: &Arc<Semaphore>,
        last: Lane,
    ) -> Option<impl Future<Output = ()> + use<C>> {
        loop {
            self.queue.due(last).await;
            // The semaphore is never closed, so there is no error.
            let slot = slots.clone().acquire_owned().await.ok()?;
            if let Some((key, due)) = self.queue.take(last) {
                return Some(self.clone().process(key, due, slot));
            }
        }
    }

    pub(crate) fn enqueue(&self, key: Key, lane: Lane, after: Duration) {
        self.queue.add(key, lane, clock::instant() + after);
        self.context.metrics().enqueued(C::NAME);
    }

    fn generation(&self, key: &Key) -> Option<i64> {
        self.primary.get(key)?.generation()
    }

    /// The objects that exist when the controller starts.
    fn enqueue_found(&self) {
        for key in self.primary.keys() {
            self.remember(&key, |memory| memory.progress = Progress::Found);
            self.enqueue(key, Lane::Backlog, Duration::ZERO);
        }
    }

    fn enqueue_missed(&self) {
        for key in self.primary.keys() {
            let lane = self.remember(&key, |memory| memory.progress.after_missed_changes());
            self.enqueue(key, lane, Duration::ZERO);
        }
    }

    /// Something that the object depends on has changed. That may have removed the cause of a failure, so the reconcile
    /// does not wait until the back-off is over. But the change may also be the status that reports the failure, so it
    /// comes later after each failure.
    fn enqueue_changed(&self, key: Key) {
        let (failures, progress) = self.remember(&key, |memory| (memory.failures, memory.progress));
        let lane = progress.after_change(self.generation(&key));
        self.enqueue(key, lane, DEBOUNCE * (1 << failures.min(DEBOUNCE_DOUBLINGS)));
    }

    /// The objects of a Cluster of Cluster API that was paused or resumed.
    fn affected_by_pause(self: Arc<Self>) -> impl Fn(&Change<bool>) -> Vec<Key> {
        move |change| {
            let paused = |entry: &Option<Arc<Entry<bool>>>| entry.as_ref().is_some_and(|entry| entry.fact);
            if paused(&change.before) == paused(&change.after) {
                return Vec::new();
            }
            let mine = |entry: &Arc<Entry<C::Kind>>| {
                self.controller.cluster_of(&entry.fact).as_deref() == Some(&*change.key.name)
            };
            self.primary
                .list(&change.key.namespace, &[])
                .iter()
                .filter(|e| mine(e))
                .map(|e| e.key())
                .collect()
        }
    }

    /// Reconciles one object, in a task of its own, so that a panic ends only this reconcile. The slot is then free
    /// for others, but the next reconcile of this object begins only when the caches show what was written.
    async fn process(self: Arc<Self>, key: Key, due: Instant, slot: OwnedSemaphorePermit) {
        let metrics = self.context.metrics();
        let started = metrics.reconcile_started(C::NAME, &key, due);
        let span = tracing::info_span!("reconcile", controller = C::NAME, controllerKind = %self.resource.kind,
            namespace = key.namespace, name = key.name, reconcileID = format!("{:016x}", clock::seed()));
        let task = AbortOnDropHandle::new(tokio::spawn({
            let (driver, key) = (self.clone(), key.clone());
            with_slot(slot, async move { driver.reconcile(&key).await }).instrument(span)
        }));
        let (outcome, expected) = if let Ok(done) = task.await {
            done
        } else {
            metrics.panicked(C::NAME);
            let (lane, again) = self.failed(&key);
            self.enqueue(key.clone(), lane, again);
            (Outcome::Error, Vec::new())
        };
        metrics.reconcile_ended(&started, outcome);
        self.context.stop().run_until_cancelled(expected::shown(expected)).await;
        self.queue.done(&key);
    }

    /// Also returns what the caches must show before the next reconcile of the object.
    async fn reconcile(&self, key: &Key) -> (Outcome, Vec<Expected>) {
        let entry = self.primary.get(key);
        if let Some(entry) = &entry {
            self.forget_former(key, entry.uid());
            self.remember(key, |memory| memory.progress.begin(entry.generation()));
        }
        let applied = self.remember(key, |memory| std::mem::take(&mut memory.applied));
        let writer = Arc::new(Writer::new(self.context.clone(), C::NAME, C::FIELD_MANAGER, applied));
        let outcome = if let Some(entry) = entry {
            let result = self.look(key, &entry, &writer).await;
            self.publish_restored(&entry, writer.restored()).await;
            self.remember(key, |memory| memory.applied = writer.applied());
            self.after(key, &reference::<C::Kind>(&entry.meta()), result).await
        } else if let Some(unreadable) = self.primary.unreadable(key) {
            let result = self.report_unreadable(key, &unreadable, &writer).await;
            self.after(key, &reference::<C::Kind>(&unreadable.meta()), result).await
        } else {
            self.forget(key);
            Outcome::Success
        };
        (outcome, writer.expected())
    }

    /// When the next reconcile comes. Publishes an event about a failure.
    async fn after(&self, key: &Key, object: &ObjectReference, result: Result<Requeue, Failure>) -> Outcome {
        match result {
            Ok(requeue) => {
                self.remember(key, |memory| (memory.failures, memory.reported_failure) = (0, None));
                if let Some(period) = self.context.sync_period() {
                    self.enqueue(key.clone(), Lane::Backlog, clock::jittered(period));
                }
                if let Some(after) = self.remember(key, |memory| memory.lasting.next(clock::instant())) {
                    self.enqueue(key.clone(), Lane::Begun, after);
                }
                let Requeue::In(after) = requeue else { return Outcome::Success };
                self.enqueue(key.clone(), Lane::Begun, after);
                if after.is_zero() { Outcome::Requeue } else { Outcome::RequeueAfter }
            }
            Err(failure) => {
                let (lane, mut again) = self.failed(key);
                if failure.explained {
                    again = again.min(RETRY_REFUSED);
                }
                if is_connection_lost(&failure.error) {
                    again = again.min(clock::jittered(RETRY_UNANSWERED));
                }
                tracing::warn!(error = format!("{:#}", failure.error), retry_in = ?again, "reconcile failed");
                // If a condition explains the failure, there is an event about the condition.
                if !failure.explained {
                    self.publish_failure(key, object, &failure.error).await;
                }
                self.enqueue(key.clone(), lane, again);
                Outcome::Error
            }
        }
    }

    /// Steps 1 to 4 of a reconcile.
    async fn look(
        &self,
        key: &Key,
        entry: &Entry<C::Kind>,
        writer: &Arc<Writer>,
    ) -> Result<Requeue, Failure> {
        let object = as_json(&entry.fact)?;
        let (features, status) = (self.features(entry, &object), into_status(object));
        // Before the pause, whose condition would replace the only trace of a rollback.
        if let Some(hold) = self.hold(key, &features).await? {
            return self.report_hold(entry, &status, &hold, writer).await;
        }
        if let Some(why) = self.paused(entry) {
            self.record_wait(key, None);
            if !C::REPORTS_PAUSE {
                return Ok(Requeue::OnChange);
            }
            let paused = pause::condition(Some(why));
            self.write_condition(key, &status, entry.generation(), &paused, writer).await?;
            return Ok(Requeue::OnChange);
        }
        if let Some(requeue) = self.record_features(entry, &features, false, writer).await? {
            return Ok(requeue);
        }
        let requeue = self.work(key, entry, status, writer).await?;
        let settled = Progress::Settled(entry.generation());
        if C::REPORTS_PAUSE && self.remember(key, |memory| memory.progress == settled) {
            return Ok(self.record_features(entry, &features, true, writer).await?.unwrap_or(requeue));
        }
        Ok(requeue)
    }

    /// Steps 2 to 4.
    async fn work(
        &self,
        key: &Key,
        entry: &Entry<C::Kind>,
        mut status: serde_json::Value,
        writer: &Arc<Writer>,
    ) -> Result<Requeue, Failure> {
        let live;
        let mut entry = entry;
        let mut reconcile = Reconcile {
            key: key.clone(),
            object: Arc::new(entry.fact.clone()),
            errors: entry.fact.first_errors(),
            reads: Reads::Cached,
            now: clock::now(),
            seed: clock::seed(),
            writer: writer.clone(),
        };
        let mut observed =
            self.controller.observe(&reconcile).await.context("cannot read the current state")?;
        let mut plan = self.controller.plan(&observed);
        if plan.disruptive {
            let Some(read) = self.primary.get_live(key).await? else { return Ok(Requeue::OnChange) };
            live = read;
            entry = &live;
            status = status_of(&entry.fact)?;
            if self.paused(entry).is_some() {
                // The watch is about to deliver that, and the next reconcile reports it.
                return Ok(self.requeue(key));
            }
            // With the same time and random number, the effects can only differ because something has changed.
            reconcile = Reconcile {
                object: Arc::new(entry.fact.clone()),
                errors: entry.fact.first_errors(),
                reads: Reads::Live,
                ..reconcile
            };
            observed = self
                .controller
                .observe(&reconcile)
                .await
                .context("cannot read the current state again before a disruptive step")?;
            let second = self.controller.plan(&observed);
            if (&second.effects, &second.independent) != (&plan.effects, &plan.independent) {
                tracing::info!(step = plan.step, live = second.step, "live reads lead to another decision");
                return Ok(self.requeue(key));
            }
            plan = second;
        }
        self.context.metrics().step(C::NAME, plan.step);
        tracing::debug!(step = plan.step, message = plan.message, effects = plan.effects.len());
        self.carry_out(entry, status, &reconcile, &observed, plan, writer).await
    }

    /// When to decide again after a decision that was based on outdated caches.
    pub(crate) fn requeue(&self, key: &Key) -> Requeue {
        const DOUBLINGS: u32 = 6;
        let before = self.remember(key, |memory| {
            let before = memory.outdated;
            memory.outdated = DOUBLINGS.min(before + 1);
            before
        });
        Requeue::In(RETRY_OUTDATED * (1 << before))
    }

    /// Why an object is paused, if it is.
    pub(crate) fn paused(&self, entry: &Entry<C::Kind>) -> Option<String> {
        let name = self.controller.cluster_of(&entry.fact);
        let cluster = self
            .context
            .clusters()
            .zip(name.as_deref())
            .and_then(|(clusters, name)| clusters.get(&Key::new(entry.namespace(), name)));
        pause::why_paused(
            kube::Resource::meta(&entry.fact),
            name.as_deref(),
            cluster.is_some_and(|cluster| cluster.fact),
        )
    }

    /// Counts the object in the metric of waiting objects, with the step that it waits in.
    pub(crate) fn record_wait(&self, key: &Key, waits: Option<&'static str>) {
        let before = self.remember(key, |memory| std::mem::replace(&mut memory.waits_for, waits));
        self.count_wait(before, waits);
    }

    fn count_wait(&self, before: Option<&'static str>, after: Option<&'static str>) {
        if before == after {
            return;
        }
        for (reason, by) in [(before, -1), (after, 1)] {
            if let Some(reason) = reason {
                self.context.metrics().waiting(&self.resource.kind, reason, by);
            }
        }
    }

    /// Counts a failure, and returns the lane and the delay of the next reconcile.
    fn failed(&self, key: &Key) -> (Lane, Duration) {
        let failures = self.remember(key, |memory| {
            memory.failures = memory.failures.saturating_add(1);
            memory.failures
        });
        let (first, last) = BACKOFF;
        let delay = first.saturating_mul(1 << (failures - 1).min(16)).min(last);
        (progress::after_failures(failures), clock::jittered(delay))
    }

    /// An object may be deleted and created again between two reconciles. What is remembered about the former one must
    /// not be used for its successor.
    fn forget_former(&self, key: &Key, uid: &str) {
        let former = self.remember(key, |memory| std::mem::replace(&mut memory.uid, uid.to_owned()));
        if !former.is_empty() && former != uid {
            self.forget(key);
            self.remember(key, |memory| uid.clone_into(&mut memory.uid));
        }
    }

    fn forget(&self, key: &Key) {
        let memory = self.memory.lock().unwrap_or_else(PoisonError::into_inner).remove(key);
        self.count_wait(memory.and_then(|memory| memory.waits_for), None);
        self.controller.forget(key);
    }

    pub(crate) fn remember<T>(&self, key: &Key, with: impl FnOnce(&mut Memory) -> T) -> T {
        with(self.memory.lock().unwrap_or_else(PoisonError::into_inner).entry(key.clone()).or_default())
    }
}

/// Why a reconcile has failed.
pub(crate) struct Failure {
    pub(crate) error: anyhow::Error,
    /// A condition of its own explains the cause to the user.
    pub(crate) explained: bool,
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self { error, explained: false }
    }
}
