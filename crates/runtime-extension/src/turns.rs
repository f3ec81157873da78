//! Limits how many calls talk to workload clusters at a time (H-62). Each may read a large answer, and the owner of one
//! namespace must neither exhaust the memory nor take the turns of all others.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tokio::sync::Semaphore;

const IN_ALL: usize = 8;
const IN_A_NAMESPACE: usize = 2;

pub struct Turns {
    all: Semaphore,
    by_namespace: Mutex<HashMap<String, Weak<Semaphore>>>,
}

impl Turns {
    pub fn new() -> Self {
        Self { all: Semaphore::new(IN_ALL), by_namespace: Mutex::default() }
    }

    /// Does the work when it is its turn.
    pub async fn take<T>(&self, namespace: &str, work: impl Future<Output = T>) -> T {
        let own = self.of(namespace);
        // The semaphores are never closed, so there is no error.
        let _turn = (own.acquire().await, self.all.acquire().await);
        work.await
    }

    fn of(&self, namespace: &str) -> Arc<Semaphore> {
        let mut all = self.by_namespace.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, own| own.strong_count() > 0);
        all.get(namespace).and_then(Weak::upgrade).unwrap_or_else(|| {
            let own = Arc::new(Semaphore::new(IN_A_NAMESPACE));
            all.insert(namespace.to_owned(), Arc::downgrade(&own));
            own
        })
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use futures::future::{join_all, pending};

    use super::*;

    #[test]
    fn h62_calls_that_hang_hold_up_only_their_own_namespace() {
        let turns = Turns::new();
        let mut flood = Box::pin(join_all((0..20).map(|_| turns.take("flood", pending::<()>()))));
        assert!(flood.as_mut().now_or_never().is_none());
        assert!(turns.take("flood", async {}).now_or_never().is_none());
        assert!(turns.take("other", async {}).now_or_never().is_some());
    }
}
