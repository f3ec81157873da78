//! The client of the management cluster. Every request is counted and has a time limit, and writes need an open
//! [`Fence`].

use std::fmt;
use std::task::{Context, Poll};
use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body::Body;
use http_body_util::{BodyExt as _, Either, Full};
use kube::{Client, Config};
use tower::{BoxError, Layer, Service};

use crate::fence::Fence;
use crate::metrics::Metrics;

/// The time limit for a request with its retries and the whole answer. The API server waits up to 30 s for a webhook
/// that does not answer, and with a lower limit such a write would never succeed. With a higher one other reconciles
/// would wait longer.
const ANSWER: Duration = Duration::from_secs(40);
/// The time limit for connecting and for the beginning of a watch, which take milliseconds.
const BEGINNING: Duration = Duration::from_secs(10);
/// A connection on which nothing arrives for this time is dead. On a watch something arrives more often, because the
/// API server ends it before; see [`crate::watching`].
const SILENCE: Duration = ANSWER;

/// A client whose requests are counted in `rest_client_requests_total`, and which writes only while `fence` is open.
pub fn client(config: Config, metrics: &Metrics, fence: &Fence) -> anyhow::Result<Client> {
    client_with_limit(config, metrics, fence, ANSWER)
}

fn client_with_limit(
    mut config: Config,
    metrics: &Metrics,
    fence: &Fence,
    limit: Duration,
) -> anyhow::Result<Client> {
    config.connect_timeout = Some(BEGINNING);
    config.read_timeout = Some(SILENCE);
    config.reset_reader_on_write = true;
    let host = config.cluster_url.host().unwrap_or_default().to_owned();
    let timed = Timed { metrics: metrics.clone(), host, limit };
    let builder = crate::connection::builder(config).context("cannot create a Kubernetes client")?;
    Ok(builder.with_layer(fence).with_layer(&timed).build())
}

/// The API server has not answered. The object that was reconciled is not the cause, so it is soon tried again.
#[derive(Debug)]
struct NoAnswer {
    cause: BoxError,
    /// The API server has accepted the request, but the answer did not come within the time limit. The request itself
    /// may be the cause, and if it was repeated often, other reconciles would have to wait for it.
    late: bool,
}

impl fmt::Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the API server does not answer")
    }
}

impl std::error::Error for NoAnswer {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&*self.cause)
    }
}

/// Whether a connection was refused or has ended. That also happens with a healthy API server, which closes a connection
/// after 32 s if it has never been used, even while its first request is on the way.
pub(crate) fn is_connection_lost(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| cause.downcast_ref::<NoAnswer>().is_some_and(|it| !it.late))
}

/// Errors of kube itself, for example about credentials that cannot be read, stay as they are.
fn no_answer(cause: BoxError) -> BoxError {
    if cause.is::<kube::Error>() || cause.is::<NoAnswer>() {
        return cause;
    }
    NoAnswer { cause, late: false }.into()
}

/// The layer that counts requests and limits their time.
#[derive(Clone)]
struct Timed {
    metrics: Metrics,
    host: String,
    limit: Duration,
}

impl<S> Layer<S> for Timed {
    type Service = Timing<S>;

    fn layer(&self, inner: S) -> Timing<S> {
        Timing { inner, timed: self.clone() }
    }
}

struct Timing<S> {
    inner: S,
    timed: Timed,
}

impl<S, B, R> Service<Request<B>> for Timing<S>
where
    S: Service<Request<B>, Response = Response<R>, Error = BoxError>,
    S::Future: Send + 'static,
    R: Body<Data = Bytes> + Send + 'static,
    R::Error: Into<BoxError>,
{
    type Response = Response<Either<R, Full<Bytes>>>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let Timed { metrics, host, limit } = self.timed.clone();
        let method = request.method().to_string();
        let watch = request.uri().query().is_some_and(|query| query.contains("watch="));
        let limit = if watch { limit.min(BEGINNING) } else { limit };
        let answer = self.inner.call(request);
        let whole = async move {
            let answer = answer.await?;
            if watch {
                return Ok(answer.map(Either::Left));
            }
            let (head, body) = answer.into_parts();
            let body = body.collect().await.map_err(Into::into)?.to_bytes();
            Ok(Response::from_parts(head, Either::Right(Full::new(body))))
        };
        Box::pin(async move {
            let late = |_| {
                let cause = format!("no answer within {limit:?}").into();
                Err(NoAnswer { cause, late: true }.into())
            };
            let answer = tokio::time::timeout(limit, whole).await.unwrap_or_else(late);
            let code = answer
                .as_ref()
                .map_or_else(|_| "<error>".to_owned(), |answer| answer.status().as_str().to_owned());
            metrics.request(code, method, host);
            answer.map_err(no_answer)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use k8s_openapi::api::core::v1::ConfigMap;
    use kube::api::{Api, DeleteParams, ListParams};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::clock;

    /// An API server that answers each request with this text and nothing else. Returns the number of requests, too.
    async fn server(answer: String) -> (Config, Arc<AtomicUsize>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::new(AtomicUsize::new(0));
        let count = asked.clone();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let (answer, count) = (answer.clone(), count.clone());
                tokio::spawn(async move {
                    let mut request = [0; 4096];
                    while stream.read(&mut request).await.is_ok_and(|bytes| bytes > 0) {
                        count.fetch_add(1, Ordering::SeqCst);
                        stream.write_all(answer.as_bytes()).await.unwrap();
                    }
                });
            }
        });
        (Config::new(url.parse().unwrap()), asked)
    }

    async fn list(config: Config) -> String {
        let limit = Duration::from_millis(300);
        let client = client_with_limit(config, &Metrics::new(), &Fence::default(), limit).unwrap();
        let listed = async { Api::<ConfigMap>::all(client).list(&ListParams::default()).await };
        let ended = tokio::time::timeout(Duration::from_secs(20), listed).await.expect("it ends by itself");
        format!("{:#}", anyhow::Error::new(ended.expect_err("there is no whole answer")))
    }

    #[tokio::test]
    async fn a_request_ends_if_there_is_no_answer_or_only_the_beginning_of_one() {
        let (silent, _) = server(String::new()).await;
        let error = list(silent).await;
        assert!(error.contains("the API server does not answer: no answer within 300ms"), "{error}");
        let (stuck, _) =
            server("HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n{\"items\":[".to_owned()).await;
        let error = list(stuck).await;
        assert!(error.contains("no answer within 300ms"), "{error}");
    }

    #[tokio::test]
    async fn p_7_a_write_is_not_repeated_after_the_renew_deadline() {
        let busy = "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 1\r\nContent-Length: 0\r\n\r\n";
        let (config, asked) = server(busy.to_owned()).await;
        let fence = Fence::default();
        let client = client(config, &Metrics::new(), &fence).unwrap();
        let maps = Api::<ConfigMap>::namespaced(client, "n");
        // Set last, because creating a client on a busy computer can take longer than this.
        fence.until(Some(clock::instant() + Duration::from_millis(900)));
        let error = maps.delete("a", &DeleteParams::default()).await.expect_err("it is refused twice");
        let error = format!("{:#}", anyhow::Error::new(error));
        assert!(error.contains("no longer leads"), "{error}");
        assert_eq!(asked.load(Ordering::SeqCst), 1, "the second attempt was not sent");
    }
}
