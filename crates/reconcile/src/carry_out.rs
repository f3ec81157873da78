//! Carrying out a plan: effects, events and status.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use cluster_api::conditions;
use cluster_api::kstatus::STALLED;
use kube::ResourceExt;
use serde_json::Value;

use crate::client::is_connection_lost;
use crate::clock;
use crate::controller::{Controller, Reconcile};
use crate::driver::{Driver, Failure};
use crate::effect::{Condition, Effect, Guard, Plan, Requeue};
use crate::entry::{Entry, Key};
use crate::errors::{for_users, is_conflict};
use crate::events::reference;
use crate::pause;
use crate::progress::Progress;
use crate::status;
use crate::writer::{Outdated, Writer};

/// The result of the effects of a plan.
#[derive(Default)]
struct Done {
    /// Something was changed.
    changed: bool,
    /// What has failed, and the condition that explains it, if there is one.
    failures: Vec<(anyhow::Error, Option<Condition>)>,
    /// The plan was based on an object that has changed since.
    outdated: Option<anyhow::Error>,
}

impl<C: Controller> Driver<C> {
    /// `live` is the status of the entry.
    pub(crate) async fn carry_out(
        &self,
        entry: &Entry<C::Kind>,
        live: Value,
        reconcile: &Reconcile<C::Kind>,
        observed: &C::Observed,
        mut plan: Plan<C::Status, C::Action>,
        writer: &Arc<Writer>,
    ) -> Result<Requeue, Failure> {
        let key = &reconcile.key;
        let Done { changed, mut failures, outdated } =
            self.effects(entry, reconcile, observed, &plan, writer).await;
        // A uid cannot guard a write to the status, and a version would fail after every edit. So the cache tells whether
        // another object has taken the name during this reconcile.
        let replaced = self.primary.get(key).is_some_and(|now| now.uid() != entry.uid());
        if replaced {
            return Ok(self.requeue(key));
        }
        if let Some(conflict) = outdated {
            self.count_conflict(entry, &conflict, writer).await;
            return Ok(self.requeue(key));
        }
        let failed_before = self.remember(key, |memory| {
            (memory.outdated, memory.conflicts) = (0, 0);
            memory.failures > 0
        });
        let failed = !failures.is_empty();
        if failed
            && !failed_before
            && failures.iter().all(|(error, _)| is_conflict(error) || is_connection_lost(error))
        {
            // The next attempt usually succeeds, so a condition would only flap.
            return Err(failures.swap_remove(0).0.into());
        }
        let step = plan.step;
        // Unchanged objects are among the effects too, so an object waits if its effects have changed nothing.
        let (rests, is_settled) = (!changed && !failed, step == "Settled");
        self.record_wait(key, (rests && !is_settled).then_some(step));
        let progress = if rests && is_settled { Progress::Settled } else { Progress::Begun };
        self.remember(key, |memory| memory.progress = progress(entry.generation()));
        Self::explain_failures(&mut plan, &failures);
        let object = reference::<C::Kind>(&entry.meta());
        self.publish_new(key, &object, &plan).await;
        if changed && !failed {
            self.publish_changes(&object, &plan).await;
        }
        if !failed && plan.effects.iter().any(|effect| matches!(effect, Effect::RemoveFinalizer)) {
            // If there are no finalizers of others, the object is gone. Otherwise this change triggers a reconcile.
            if !changed {
                self.clear_failure(key, &live, writer).await?;
            }
            return Ok(Requeue::OnChange);
        }
        // A reconcile that has changed something is followed by one that sees the result and writes the status. So
        // there is one write less.
        if !changed || failed || (C::REPORTS_SLOW_STEPS && plan.disruptive) {
            self.publish_conditions(&object, &plan, &live).await;
            let written = self.write_plan_status(key, entry, &live, &plan, failed, writer).await;
            let without_status = failures.first().map(|(error, _)| error).filter(|_| plan.status.is_none());
            if failed_before && let Some(error) = written.as_ref().err().or(without_status) {
                self.report_alone(entry, for_users(error), writer).await;
            }
            written?;
        }
        // Only the first failure is returned. One that no condition explains needs an event, so it comes first.
        failures.sort_by_key(|(_, explained)| explained.is_some());
        match failures.into_iter().next() {
            Some((error, explained)) => Err(Failure { error, explained: explained.is_some() }),
            None if changed => Ok(Requeue::In(Duration::ZERO)),
            None => Ok(plan.requeue),
        }
    }

    async fn effects(
        &self,
        entry: &Entry<C::Kind>,
        reconcile: &Reconcile<C::Kind>,
        observed: &C::Observed,
        plan: &Plan<C::Status, C::Action>,
        writer: &Arc<Writer>,
    ) -> Done {
        let mut done = Done::default();
        for effect in &plan.effects {
            if !self.try_one(entry, reconcile, observed, effect, writer, &mut done).await {
                if matches!(effect, Effect::AddFinalizer) {
                    // Without the finalizer, nobody would clean up what the independent effects create.
                    return done;
                }
                break;
            }
        }
        for effect in &plan.independent {
            if done.outdated.is_some() {
                break;
            }
            self.try_one(entry, reconcile, observed, effect, writer, &mut done).await;
        }
        done
    }

    /// Whether the effect has not failed.
    async fn try_one(
        &self,
        entry: &Entry<C::Kind>,
        reconcile: &Reconcile<C::Kind>,
        observed: &C::Observed,
        effect: &Effect<C::Action>,
        writer: &Arc<Writer>,
        done: &mut Done,
    ) -> bool {
        let error = match self.one(entry, reconcile, observed, effect, writer).await {
            Ok(changed) => {
                done.changed |= changed;
                return true;
            }
            Err(error) => error,
        };
        if error.is::<Outdated>() {
            done.outdated = Some(error);
            return false;
        }
        let refusal = error.chain().find_map(|cause| cause.downcast_ref::<kube::Error>());
        let explained = match refusal {
            Some(refusal) => self.controller.refused(observed, effect, refusal).await,
            None => None,
        };
        done.failures.push((error, explained));
        false
    }

    async fn one(
        &self,
        entry: &Entry<C::Kind>,
        reconcile: &Reconcile<C::Kind>,
        observed: &C::Observed,
        effect: &Effect<C::Action>,
        writer: &Writer,
    ) -> anyhow::Result<bool> {
        let elsewhere = C::place(observed, effect).map(|context| writer.to(context));
        let writer = elsewhere.as_ref().unwrap_or(writer);
        match effect {
            Effect::Apply(object) => writer.apply(object).await,
            Effect::ApplyAs(manager, object) => writer.apply_as(*manager, object).await,
            Effect::ApplyStatus(object) => writer.apply_status(object).await,
            Effect::Create(object) => writer.create(object).await,
            Effect::Delete { what, uid } => writer.delete(what, uid, None).await,
            Effect::DeleteUnchanged { what, uid, version } => writer.delete(what, uid, Some(version)).await,
            Effect::Orphan { what, uid, version } => writer.orphan(what, uid, version).await,
            Effect::Patch { what, guard, patch } => writer.patch(what, None, guard, patch).await,
            Effect::PatchStatus { what, version, patch } => {
                writer.patch(what, Some("status"), &Guard::Version(version.clone()), patch).await
            }
            Effect::AddFinalizer => self.finalizer(entry, writer, true).await,
            Effect::RemoveFinalizer => self.finalizer(entry, writer, false).await,
            Effect::Act(action) => self.controller.act(reconcile, observed, action).await,
        }
    }

    /// Adds the finalizer, or removes it.
    async fn finalizer(&self, entry: &Entry<C::Kind>, writer: &Writer, add: bool) -> anyhow::Result<bool> {
        let ours = C::FINALIZER.context("this controller has no finalizer")?;
        let mut all = entry.fact.finalizers().to_vec();
        if all.iter().any(|one| one == ours) == add {
            return Ok(false);
        }
        if add {
            all.push(ours.to_owned());
        } else {
            all.retain(|one| one != ours);
        }
        writer.finalizers(&self.resource, &entry.fact, all).await
    }

    async fn write_plan_status(
        &self,
        key: &Key,
        entry: &Entry<C::Kind>,
        live: &Value,
        plan: &Plan<C::Status, C::Action>,
        failed: bool,
        writer: &Writer,
    ) -> anyhow::Result<()> {
        let Some(desired) = &plan.status else {
            return if failed { Ok(()) } else { self.clear_failure(key, live, writer).await };
        };
        let mut desired = serde_json::to_value(desired).context("cannot serialise the status")?;
        let summary = crate::kstatus::summary(&C::SUMMARY, &plan.conditions);
        if summary.as_ref().is_some_and(|it| it.type_ == STALLED) && live["observedGeneration"].is_number() {
            // kstatus reads no condition while this lags.
            set(&mut desired, "observedGeneration", entry.generation().into());
        } else if failed {
            // The spec of this generation does not have its full effect yet.
            set(
                &mut desired,
                "observedGeneration",
                live.get("observedGeneration").cloned().unwrap_or_default(),
            );
        }
        if !plan.conditions.is_empty() {
            let mut all = plan.conditions.clone();
            if C::REPORTS_PAUSE && !all.iter().any(|condition| condition.type_ == conditions::PAUSED) {
                all.push(pause::condition(None));
            }
            all.extend(summary);
            set(&mut desired, "conditions", status::conditions(&all, live, entry.generation(), clock::now()));
        }
        self.write_status(key, live, &desired, writer).await
    }

    /// Writes one condition, and leaves the others as they are.
    pub(crate) async fn write_condition(
        &self,
        key: &Key,
        live: &Value,
        generation: Option<i64>,
        condition: &Condition,
        writer: &Writer,
    ) -> anyhow::Result<()> {
        let mut all = live.get("conditions").and_then(Value::as_array).cloned().unwrap_or_default();
        all.retain(|other| other["type"] != condition.type_);
        let with_times = status::conditions(std::slice::from_ref(condition), live, generation, clock::now());
        all.extend(with_times.as_array().into_iter().flatten().cloned());
        let mut desired = live.clone();
        set(&mut desired, "conditions", all.into());
        self.write_status(key, live, &desired, writer).await
    }

    pub(crate) async fn write_status(
        &self,
        key: &Key,
        live: &Value,
        desired: &Value,
        writer: &Writer,
    ) -> anyhow::Result<()> {
        if let Some(patch) = status::merge_patch(live, desired) {
            writer.status(&self.resource, key, &patch).await?;
        }
        Ok(())
    }
}

/// The status of an object; an empty one if there is none yet.
pub(crate) fn status_of(object: &impl serde::Serialize) -> anyhow::Result<Value> {
    as_json(object).map(into_status)
}

pub(crate) fn as_json(object: &impl serde::Serialize) -> anyhow::Result<Value> {
    serde_json::to_value(object).context("cannot serialise an object of our own kind")
}

/// Like [`status_of`], for an object that is JSON already.
pub(crate) fn into_status(mut object: Value) -> Value {
    object.get_mut("status").map_or_else(|| Value::Object(serde_json::Map::new()), Value::take)
}

fn set(status: &mut Value, field: &str, value: Value) {
    if let Some(members) = status.as_object_mut() {
        members.insert(field.to_owned(), value);
    }
}
