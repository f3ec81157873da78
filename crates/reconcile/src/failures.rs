//! How a write that fails shows in a condition: as a part of the plan's status, or alone where that is not written.

use cluster_api::{conditions, reason};
use serde_json::{Value, json};

use crate::carry_out::status_of;
use crate::controller::Controller;
use crate::driver::Driver;
use crate::effect::{Condition, Event, ObjectId, Plan};
use crate::entry::{Entry, Key};
use crate::errors::for_users;
use crate::writer::Writer;
use crate::{clock, part_of, status};

/// Conflicts are normal where many objects compete, as for the hosts of a pool. So many in a row take three minutes
/// if nothing else triggers the object.
const LASTING_CONFLICTS: u32 = 20;

impl<C: Controller> Driver<C> {
    /// The type of the condition that reports failures.
    pub(crate) fn failure_type() -> &'static str {
        C::FAILURE_CONDITION.unwrap_or(conditions::RECONCILED)
    }

    fn failure(message: String) -> Condition {
        Condition::new(Self::failure_type(), false, reason::APPLY_FAILED, message)
    }

    /// Adds the conditions that explain failures, with an event for each. The others are reported together in one
    /// condition; the event about them is published by `Driver::after`.
    pub(crate) fn explain_failures(
        plan: &mut Plan<C::Status, C::Action>,
        failures: &[(anyhow::Error, Option<Condition>)],
    ) {
        let unexplained = failures.iter().filter(|(_, explained)| explained.is_none());
        let messages: Vec<_> = unexplained.map(|(error, _)| for_users(error)).collect();
        let rest = (!messages.is_empty()).then(|| Self::failure(messages.join("; ")));
        let explained: Vec<_> = failures.iter().filter_map(|(_, explained)| explained.clone()).collect();
        plan.events.extend(explained.iter().map(|condition| Event::of(condition, true)));
        for new in explained.into_iter().chain(rest) {
            match plan.conditions.iter_mut().find(|condition| condition.type_ == new.type_) {
                Some(same) => *same = new,
                None => plan.conditions.push(new),
            }
        }
    }

    /// Counts a guarded write that has met a conflict, and reports it if that does not end.
    pub(crate) async fn count_conflict(
        &self,
        entry: &Entry<C::Kind>,
        error: &anyhow::Error,
        writer: &Writer,
    ) {
        let conflicts = self.remember(&entry.key(), |memory| {
            memory.conflicts = memory.conflicts.saturating_add(1);
            memory.conflicts
        });
        if conflicts >= LASTING_CONFLICTS {
            let message = format!(
                "{}, at every attempt; look for a controller that keeps changing it, or a webhook that refuses it",
                for_users(error)
            );
            self.report_alone(entry, message, writer).await;
        }
    }

    /// Writes nothing but the condition. If even that fails, the first failure is still the one to return.
    pub(crate) async fn report_alone(&self, entry: &Entry<C::Kind>, message: String, writer: &Writer) {
        if let Err(error) = self.write_alone(entry, Self::failure(message), writer).await {
            tracing::warn!(error = for_users(&error), "cannot report a failure in a condition");
        }
    }

    async fn write_alone(
        &self,
        entry: &Entry<C::Kind>,
        failure: Condition,
        writer: &Writer,
    ) -> anyhow::Result<()> {
        let (key, cached) = (entry.key(), status_of(&entry.fact)?);
        if !status::message_changed(&failure, &cached) {
            return Ok(());
        }
        if C::REPORTS_PAUSE {
            // The list is replaced as a whole, and an outdated cache may be the cause of the failure.
            let Some(live) = self.primary.status_live(&key).await? else { return Ok(()) };
            self.write_condition(&key, &live, entry.generation(), &failure, writer).await?;
        } else if C::FAILURE_CONDITION.is_some() {
            let ours = status::conditions(&[failure], &cached, None, clock::now());
            let what = ObjectId::of::<C::Kind>(&key.namespace, &key.name);
            writer
                .apply_status(&part_of(&what, entry.uid(), json!({"status": {"conditions": ours}})))
                .await?;
        }
        Ok(())
    }

    /// Removes the report of a failure that is over, where no status replaces it.
    pub(crate) async fn clear_failure(&self, key: &Key, live: &Value, writer: &Writer) -> anyhow::Result<()> {
        let mut desired = live.clone();
        if C::REPORTS_PAUSE
            && let Some(all) = desired.get_mut("conditions").and_then(Value::as_array_mut)
        {
            all.retain(|one| {
                one["type"] != Self::failure_type() || one["reason"] != reason::APPLY_FAILED.name
            });
        }
        if desired == *live { Ok(()) } else { self.write_status(key, live, &desired, writer).await }
    }
}
