//! The slots that limit how many reconciles of a controller work at the same time, or how much other work.
//!
//! Work that waits for an answer of a workload cluster, of etcd or of a host, which may never come, must not hold up
//! others. So it returns its slot for that time. The slot is a local value of the task, so that no function has to
//! pass it on.

use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

tokio::task_local! {
    static SLOT: Slot;
}

struct Slot {
    held: Mutex<Option<OwnedSemaphorePermit>>,
}

impl Slot {
    fn exchange(&self, slot: Option<OwnedSemaphorePermit>) -> Option<OwnedSemaphorePermit> {
        std::mem::replace(&mut *self.held.lock().unwrap_or_else(PoisonError::into_inner), slot)
    }
}

/// Does work with its slot, which is returned at the end.
pub async fn with_slot<T>(slot: OwnedSemaphorePermit, work: impl Future<Output = T>) -> T {
    SLOT.scope(Slot { held: Mutex::new(Some(slot)) }, work).await
}

/// Returns the slot of this work, and does the rest of it with one of these. That is for work with many requests to
/// another cluster, which then holds up only other work with that cluster.
pub async fn change_slot(slots: &Arc<Semaphore>) {
    let is_other = |held: &mut OwnedSemaphorePermit| !Arc::ptr_eq(held.semaphore(), slots);
    let release =
        |slot: &Slot| slot.held.lock().unwrap_or_else(PoisonError::into_inner).take_if(is_other).is_some();
    if SLOT.try_with(release).unwrap_or_default()
        && let Ok(other) = slots.clone().acquire_owned().await
    {
        SLOT.with(|slot| slot.exchange(Some(other)));
    }
}

/// Waits for an answer from outside of the management cluster. In work that has a slot, such as a reconcile, others
/// work in the meantime, and this one waits for a slot again before it goes on. Elsewhere this only waits for the
/// answer.
pub async fn without_slot<T>(answer: impl Future<Output = T>) -> T {
    let released = SLOT.try_with(|slot| slot.exchange(None).map(|held| held.semaphore().clone()));
    let answer = answer.await;
    if let Ok(Some(slots)) = released
        // The semaphore is never closed, so there is no error.
        && let Ok(again) = slots.acquire_owned().await
    {
        SLOT.with(|slot| slot.exchange(Some(again)));
    }
    answer
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::time::Duration;

    use super::*;

    async fn reconcile(slots: &Arc<Semaphore>, work: impl Future<Output = ()>) {
        let slot = slots.clone().acquire_owned().await.unwrap();
        with_slot(slot, work).await;
    }

    #[tokio::test]
    async fn a_reconcile_that_waits_for_an_answer_lets_others_work_and_needs_a_slot_to_go_on() {
        let slots = Arc::new(Semaphore::new(1));
        let silent = reconcile(&slots, without_slot(pending()));
        let other = async {
            reconcile(&slots, ready(())).await;
            reconcile(&slots, async {
                without_slot(ready(())).await;
                assert_eq!(slots.available_permits(), 0, "it has a slot again");
            })
            .await;
        };
        tokio::select! {
            () = silent => unreachable!("there is no answer"),
            () = other => {}
            () = tokio::time::sleep(Duration::from_secs(10)) => panic!("the first reconcile holds up the others"),
        }
        assert_eq!(slots.available_permits(), 1);
    }
}
