//! The HTTPS server. It has a thread of its own, because a write of a controller may wait for a conversion.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use api::admission::ENTRIES;
use api::crd::CONVERSION_PATH;
use axum::serve::Listener as _;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONNECTION, CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use reconcile::clock;
use rustls::ServerConfig;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::body::{self, Counted, Refusal};
use crate::metrics::Metrics;
use crate::peers::Peer;
use crate::tls::TlsListener;
use crate::{Hooks, admit, convert};

/// A Service sends new connections to a pod for a second or two after that has got its signal.
const AFTER_SIGNAL: Duration = Duration::from_secs(5);
/// The API server closes an idle connection after 90 seconds. If we were first, it might lose a request.
const IDLE: Duration = Duration::from_mins(2);
/// The buffer of a connection, and so the limit for the headers of a request.
const BUFFER: usize = 32 * 1024;

static VALIDATION: Mutex<()> = Mutex::const_new(());

/// The server, which runs until the process ends.
#[derive(Debug)]
pub struct Server {
    draining: CancellationToken,
}

impl Server {
    pub(crate) fn start(
        address: SocketAddr,
        tls: Arc<ServerConfig>,
        metrics: Metrics,
        hooks: Option<Arc<dyn Hooks>>,
    ) -> anyhow::Result<Self> {
        // First, because a runtime panics if it is dropped inside another one.
        let socket = reconcile::listen(address).context("--webhook-port")?.into_std()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let listener = {
            let _entered = runtime.enter();
            TlsListener::new(tokio::net::TcpListener::from_std(socket)?, tls)
        };
        let draining = CancellationToken::new();
        let handler = Arc::new(Handler { metrics, draining: draining.clone(), hooks });
        std::thread::Builder::new()
            .name("webhook".to_owned())
            .spawn(move || runtime.block_on(serve(listener, handler)))?;
        Ok(Self { draining })
    }

    /// From now on each connection is closed after its next answer. The API server would otherwise keep using it, even
    /// when the Service no longer leads here, and lose the request that it sends while this process ends. The future
    /// returns when the process may end.
    pub fn drain(self) -> impl Future<Output = ()> {
        self.draining.cancel();
        let end = clock::instant() + AFTER_SIGNAL;
        async move { clock::sleep(end.saturating_duration_since(clock::instant())).await }
    }
}

async fn serve(mut listener: TlsListener, handler: Arc<Handler>) {
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(IDLE).max_buf_size(BUFFER);
    loop {
        let (stream, peer) = listener.accept().await;
        let (handler, peer) = (handler.clone(), Arc::new(peer));
        let service = service_fn(move |request| {
            let (handler, peer) = (handler.clone(), peer.clone());
            async move { Ok::<_, Infallible>(handler.respond(request, &peer).await) }
        });
        tokio::spawn(http.serve_connection(TokioIo::new(stream), service));
    }
}

struct Handler {
    metrics: Metrics,
    draining: CancellationToken,
    hooks: Option<Arc<dyn Hooks>>,
}

impl Handler {
    async fn respond(&self, request: Request<Incoming>, peer: &Peer) -> Response<Full<Bytes>> {
        let (began, path) = (clock::instant(), request.uri().path().to_owned());
        let answered = match &self.hooks {
            Some(hooks) => call(&**hooks, &path, request.into_body(), peer).await,
            None => answer(&path, request.into_body(), peer).await,
        };
        let (status, type_, body) = match answered {
            Ok(answer) => (StatusCode::OK, "application/json", Bytes::from_owner(answer)),
            Err((status, text)) => (status, "text/plain; charset=utf-8", text.into()),
        };
        // Each path becomes a series.
        if status != StatusCode::NOT_FOUND {
            self.metrics.answered(&path, status.as_u16(), clock::instant() - began);
        }
        let mut response = Response::new(Full::new(body));
        *response.status_mut() = status;
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(type_));
        if self.draining.is_cancelled() {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

async fn answer(path: &str, body: Incoming, peer: &Peer) -> Result<Counted, Refusal> {
    let (answer, read) = if path == CONVERSION_PATH {
        let read = body::read(body, peer).await?;
        (convert::review(&read.bytes), read)
    } else {
        let entry = ENTRIES.into_iter().find(|entry| entry.path() == path).ok_or_else(not_found)?;
        let read = body::read(body, peer).await?;
        // Validation takes much longer, and the API server goes on without it if it has to.
        // A request waits here, where it ends with its connection, and not in the queue of the thread.
        let turn = VALIDATION.lock().await;
        let reviewed = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            (admit::review(&entry, &read.bytes), read)
        })
        .await;
        reviewed.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))?
    };
    read.replace(answer.map_err(|error| not_a("review", &error))?, peer)
}

async fn call(hooks: &dyn Hooks, path: &str, body: Incoming, peer: &Peer) -> Result<Counted, Refusal> {
    if !hooks.serves(path) {
        return Err(not_found());
    }
    let read = body::read(body, peer).await?;
    let answer = hooks.answer(path, &read.bytes).await;
    read.replace(answer.map_err(|error| not_a("request for this hook", &error))?, peer)
}

fn not_found() -> Refusal {
    (StatusCode::NOT_FOUND, "there is no webhook at this path".to_owned())
}

/// The message of serde may quote a value of any length.
fn not_a(what: &str, error: &serde_json::Error) -> Refusal {
    (StatusCode::BAD_REQUEST, format!("the body is not a {what}: {:.200}", error.to_string()))
}
