//! Limits the connections to hosts that wait for their cleanup, because any user of a pool can mark a host as one.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tokio::sync::Semaphore;

/// The most connections at a time for one namespace.
const CONNECTIONS: usize = 50;

/// One queue for each namespace, so that the silent hosts of one tenant do not delay those of another.
#[derive(Default)]
pub(in crate::pool) struct Turns(Mutex<HashMap<String, Weak<Semaphore>>>);

impl Turns {
    /// The queue of a namespace. It lasts as long as a task holds it.
    pub fn of(&self, namespace: &str) -> Queue {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, queue| queue.strong_count() > 0);
        let known = all.get(namespace).and_then(Weak::upgrade);
        let queue = known.unwrap_or_else(|| Arc::new(Semaphore::new(CONNECTIONS)));
        all.insert(namespace.to_owned(), Arc::downgrade(&queue));
        Queue(queue)
    }
}

pub(in crate::pool) struct Queue(Arc<Semaphore>);

impl Queue {
    /// Does the work when its turn has come.
    pub async fn run<T>(&self, work: impl Future<Output = T>) -> T {
        // The semaphore is never closed, so there is no error.
        let _turn = self.0.acquire().await;
        work.await
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn silent_hosts_delay_only_their_own_namespace() {
        let turns = Turns::default();
        let queue = turns.of("one");
        let mut silent: Vec<_> = (0..CONNECTIONS).map(|_| Box::pin(queue.run(pending::<()>()))).collect();
        assert!(silent.iter_mut().all(|it| it.now_or_never().is_none()));
        let has_turn = |namespace| turns.of(namespace).run(ready(())).now_or_never().is_some();
        assert_eq!([has_turn("one"), has_turn("other")], [false, true]);
        silent.pop();
        assert!(has_turn("one"));
    }
}
