//! Objects that cannot be decoded. Each gets a condition that says so, and its controller does nothing about it.

use std::sync::Arc;
use std::time::Duration;

use cluster_api::reason;

use crate::controller::Controller;
use crate::driver::{Driver, Failure};
use crate::effect::{Condition, ConditionStatus, Event, Requeue};
use crate::entry::{Key, Unreadable};
use crate::status;
use crate::writer::Writer;

impl<C: Controller> Driver<C> {
    pub(crate) async fn report_unreadable(
        &self,
        key: &Key,
        object: &Unreadable,
        writer: &Arc<Writer>,
    ) -> Result<Requeue, Failure> {
        // The status belongs to another controller, so the cause is only in the log.
        if !C::REPORTS_PAUSE {
            return Ok(Requeue::OnChange);
        }
        let Some(live) = self.primary.status_live(key).await? else { return Ok(Requeue::OnChange) };
        if let Some(hold) = self.hold_of_unreadable(object) {
            self.report_hold(object, &live, &hold, writer).await?;
            // Each reconcile of an unreadable object sends a request.
            return Ok(Requeue::In(Duration::from_mins(1)));
        }
        let message =
            format!("the object cannot be read and is left alone until it is corrected: {}", object.fact);
        let type_ = Self::failure_type();
        let condition = Condition::new(type_, ConditionStatus::False, reason::INVALID_SPEC, message);
        if status::message_changed(&condition, &live) {
            let reference = crate::events::reference::<C::Kind>(&object.meta());
            self.send(&reference, "Reject", &Event::of(&condition, true)).await;
        }
        self.write_condition(key, &live, object.generation(), &condition, writer).await?;
        Ok(Requeue::OnChange)
    }
}
