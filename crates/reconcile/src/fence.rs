//! Keeps a former leader from writing: after the renew deadline of the Lease no write is sent (P-7).
//!
//! If a machine freezes or a process gets SIGSTOP, the process later continues where it stopped, before any of its
//! timers notices that the deadline has passed. So each request that writes checks the deadline itself: at its
//! beginning, before each retry, and when its connection has been established. [`Fence`] is a layer of every client
//! that writes, to the management cluster, to workload clusters and to etcd.

use std::future::poll_fn;
use std::sync::{Arc, PoisonError, RwLock};
use std::task::{Context, Poll};
use std::time::Instant;

use futures::future::BoxFuture;
use http::{Method, Request};
use tower::{BoxError, Layer, Service};

use crate::clock;

/// Whether writes may be sent. Clones share the state. A new fence is open, for a process without leader election.
#[derive(Clone, Debug, Default)]
pub struct Fence(Arc<RwLock<Until>>);

#[derive(Clone, Copy, Debug, Default)]
enum Until {
    #[default]
    Ever,
    Then(Instant),
    Closed,
}

impl Fence {
    /// Opens the fence until the deadline, or closes it if there is none.
    pub(crate) fn until(&self, deadline: Option<Instant>) {
        self.set(deadline.map_or(Until::Closed, Until::Then));
    }

    pub fn close(&self) {
        self.set(Until::Closed);
    }

    pub(crate) fn is_open(&self) -> bool {
        match *self.0.read().unwrap_or_else(PoisonError::into_inner) {
            Until::Ever => true,
            Until::Then(deadline) => clock::instant() < deadline,
            Until::Closed => false,
        }
    }

    fn set(&self, until: Until) {
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = until;
    }
}

impl<S> Layer<S> for Fence {
    type Service = Fenced<S>;

    fn layer(&self, inner: S) -> Fenced<S> {
        Fenced { inner, fence: self.clone() }
    }
}

/// A client's service behind the fence.
#[derive(Clone, Debug)]
pub struct Fenced<S> {
    inner: S,
    fence: Fence,
}

impl<S, B> Service<Request<B>> for Fenced<S>
where
    S: Service<Request<B>>,
    S::Error: Into<BoxError>,
    S::Future: Send + 'static,
{
    type Response = S::Response;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<S::Response, BoxError>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.inner.poll_ready(context).map_err(Into::into)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let guarded = request.method() != Method::GET && !is_lease(request.uri().path());
        let fence = self.fence.clone();
        let mut answer = Box::pin(self.inner.call(request));
        Box::pin(poll_fn(move |context| {
            if guarded && !fence.is_open() {
                return Poll::Ready(Err("this process no longer leads, so it must not write".into()));
            }
            answer.as_mut().poll(context).map_err(Into::into)
        }))
    }
}

/// Leases are written by processes that do not lead yet, too. The API server refuses outdated writes.
fn is_lease(path: &str) -> bool {
    path.starts_with("/apis/coordination.k8s.io/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p_7_no_write_is_sent_after_the_deadline() {
        let fence = Fence::default();
        assert!(fence.is_open(), "there is no leader election");
        fence.until(Some(clock::instant() + std::time::Duration::from_mins(1)));
        assert!(fence.is_open());
        fence.until(Some(clock::instant()));
        assert!(!fence.is_open());
    }
}
