//! A limit for the size of answers (H-62). A workload cluster may be in the hands of somebody who wants to exhaust the
//! memory of the manager.

use std::task::{Context, Poll};

use futures::future::BoxFuture;
use http::{Request, Response};
use http_body_util::Limited;
use tower::{Layer, Service};

/// The largest answer that is read. A page of 500 large Nodes has about 10 MiB. Watches have the same limit, because a
/// single event could be endless. They are started again twice a minute anyway.
pub(crate) const LARGEST_ANSWER: usize = 32 << 20;

/// Adds a limit of so many bytes to a client.
#[derive(Clone, Copy)]
pub struct Bounded(pub usize);

impl<S> Layer<S> for Bounded {
    type Service = Bounding<S>;

    fn layer(&self, inner: S) -> Bounding<S> {
        Bounding(inner, self.0)
    }
}

/// A client with that limit.
#[derive(Clone)]
pub struct Bounding<S>(S, usize);

impl<S, B, R> Service<Request<B>> for Bounding<S>
where
    S: Service<Request<B>, Response = Response<R>>,
    S::Future: Send + 'static,
{
    type Response = Response<Limited<R>>;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<Self::Response, S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let (answer, limit) = (self.0.call(request), self.1);
        Box::pin(async move { Ok(answer.await?.map(|body| Limited::new(body, limit))) })
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use http_body_util::{BodyExt, Full};
    use tower::ServiceExt;

    use super::*;

    async fn answer(uri: &str, bytes: usize) -> Result<usize, String> {
        let service = tower::service_fn(move |_: Request<()>| async move {
            Ok::<_, std::convert::Infallible>(Response::new(Full::new(Bytes::from(vec![b'x'; bytes]))))
        });
        let request = Request::get(uri).body(()).unwrap();
        let answer = Bounded(LARGEST_ANSWER).layer(service).oneshot(request).await.unwrap();
        answer
            .into_body()
            .collect()
            .await
            .map(|body| body.to_bytes().len())
            .map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn h62_an_answer_that_is_too_large_is_refused_also_in_a_watch() {
        assert_eq!(answer("/api/v1/nodes", LARGEST_ANSWER).await, Ok(LARGEST_ANSWER));
        assert!(answer("/api/v1/nodes", LARGEST_ANSWER + 1).await.is_err());
        assert!(answer("/api/v1/nodes?watch=true", LARGEST_ANSWER + 1).await.is_err());
    }
}
