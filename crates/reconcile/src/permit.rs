//! The permits that limit how many reconciles of a controller work at the same time, or how much other work.
//!
//! Work that waits for an answer of a workload cluster, of etcd or of a host, which may never come, must not hold up
//! others. So it returns its permit for that time. The permit is a local value of the task, so that no function has to
//! pass it on.

use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

tokio::task_local! {
    static PERMIT: Permit;
}

struct Permit {
    held: Mutex<Option<OwnedSemaphorePermit>>,
}

impl Permit {
    fn exchange(&self, permit: Option<OwnedSemaphorePermit>) -> Option<OwnedSemaphorePermit> {
        std::mem::replace(&mut *self.held.lock().unwrap_or_else(PoisonError::into_inner), permit)
    }
}

/// Does work with its permit, which is returned at the end.
pub async fn with_permit<T>(permit: OwnedSemaphorePermit, work: impl Future<Output = T>) -> T {
    PERMIT.scope(Permit { held: Mutex::new(Some(permit)) }, work).await
}

/// Returns the permit of this work, and does the rest of it with one of these. That is for work with many requests to
/// another cluster, which then holds up only other work with that cluster.
pub async fn change_permit(permits: &Arc<Semaphore>) {
    let is_other = |held: &mut OwnedSemaphorePermit| !Arc::ptr_eq(held.semaphore(), permits);
    let release = |permit: &Permit| {
        permit.held.lock().unwrap_or_else(PoisonError::into_inner).take_if(is_other).is_some()
    };
    if PERMIT.try_with(release).unwrap_or_default()
        && let Ok(other) = permits.clone().acquire_owned().await
    {
        PERMIT.with(|permit| permit.exchange(Some(other)));
    }
}

/// Waits for an answer from outside of the management cluster. In work that has a permit, such as a reconcile, others
/// work in the meantime, and this one waits for a permit again before it goes on. Elsewhere this only waits for the
/// answer.
pub async fn without_permit<T>(answer: impl Future<Output = T>) -> T {
    let released = PERMIT.try_with(|permit| permit.exchange(None).map(|held| held.semaphore().clone()));
    let answer = answer.await;
    if let Ok(Some(permits)) = released
        // The semaphore is never closed, so there is no error.
        && let Ok(again) = permits.acquire_owned().await
    {
        PERMIT.with(|permit| permit.exchange(Some(again)));
    }
    answer
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::time::Duration;

    use super::*;

    async fn reconcile(permits: &Arc<Semaphore>, work: impl Future<Output = ()>) {
        let permit = permits.clone().acquire_owned().await.unwrap();
        with_permit(permit, work).await;
    }

    #[tokio::test]
    async fn a_reconcile_that_waits_for_an_answer_lets_others_work_and_needs_a_permit_to_go_on() {
        let permits = Arc::new(Semaphore::new(1));
        let silent = reconcile(&permits, without_permit(pending()));
        let other = async {
            reconcile(&permits, ready(())).await;
            reconcile(&permits, async {
                without_permit(ready(())).await;
                assert_eq!(permits.available_permits(), 0, "it has a permit again");
            })
            .await;
        };
        tokio::select! {
            () = silent => unreachable!("there is no answer"),
            () = other => {}
            () = tokio::time::sleep(Duration::from_secs(10)) => panic!("the first reconcile holds up the others"),
        }
        assert_eq!(permits.available_permits(), 1);
    }
}
