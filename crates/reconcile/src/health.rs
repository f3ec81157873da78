//! The probes `/healthz` and `/readyz` (P-18).

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::RawQuery;
use axum::http::StatusCode;
use axum::routing::get;

use crate::clock;
use crate::context::Context;

/// If the last heartbeat is older, the process does not run its tasks any more.
const HEARTBEAT_LIMIT: Duration = Duration::from_secs(10);
const HEARTBEAT: Duration = Duration::from_secs(2);

/// Every request ends within a minute, even if the API server does not answer, and so every reconcile ends within
/// minutes. One that takes longer has hung.
const STUCK: Duration = Duration::from_mins(10);

/// Whether the process is ready. It then stays so, because an API server that is away is no reason to take a manager out
/// of service.
#[derive(Clone, Debug)]
pub struct Ready {
    is: Arc<AtomicBool>,
    serves_webhooks: bool,
}

impl Ready {
    /// Without webhooks, a process is not ready while a controller cannot begin. With them it must be: only then does it
    /// get the conversions for which the list of that controller may be waiting.
    pub fn new(serves_webhooks: bool) -> Self {
        Self { is: Arc::default(), serves_webhooks }
    }

    /// From now on the process is ready.
    pub fn yes(&self) {
        self.is.store(true, Ordering::Relaxed);
    }
}

/// Serves `/healthz` and `/readyz` over plain HTTP until the process ends.
pub fn serve_health(context: &Context, address: SocketAddr, ready: Ready) -> anyhow::Result<()> {
    let beat = Beat::new(clock::instant());
    context.spawn(beat.clone().keep(context.clone()));
    let all = context.clone();
    let healthz = move |RawQuery(query): RawQuery| async move {
        let checks = [("ping", beat.alive()), ("caches", watches(&all)), ("reconciles", reconciles(&all))];
        answer(&checks, wants_all(query.as_deref()))
    };
    let all = context.clone();
    let readyz = move |RawQuery(query): RawQuery| async move {
        let waiting = all.waiting();
        // A controller that starts late, for example when Cluster API is installed, needs a moment for its first lists.
        let failed = waiting.iter().flat_map(|(_, missing)| missing).any(|missing| missing.why.is_some());
        let is_ready = ready.is.load(Ordering::Relaxed) && (ready.serves_webhooks || !failed);
        let verbose = wants_all(query.as_deref());
        let check = if ready.serves_webhooks { "webhook-check" } else { "caches" };
        let (code, mut text) = answer(&[("ping", true), (check, is_ready)], verbose);
        if verbose || !is_ready {
            for (controller, missing) in waiting {
                let missing = missing.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
                text.extend(["[-]controller ", controller, " has not begun: ", &missing, "\n"]);
            }
        }
        (code, text)
    };
    let router = Router::new().route("/healthz", get(healthz)).route("/readyz", get(readyz));
    let listener = crate::listen(address)?;
    // The end of the process waits for tasks of the context, so an idle connection would hold it up if this was one.
    tokio::spawn(async move {
        if let Err(error) = axum::serve(listener, router).await {
            tracing::error!(%address, %error, "the health server ended");
        }
    });
    Ok(())
}

/// Whether all watches are alive. Nothing but a restart of the process helps against one that has died.
fn watches(context: &Context) -> bool {
    let dead = context.dead_watches();
    if !dead.is_empty() {
        tracing::error!(kinds = dead.join(", "), "watches have died; this process must be restarted");
    }
    dead.is_empty()
}

/// Whether no reconcile has hung.
fn reconciles(context: &Context) -> bool {
    let all = context.metrics().active_reconciles();
    let stuck = all.iter().find(|reconcile| reconcile.since > STUCK);
    if let Some(reconcile) = stuck {
        let (controller, object) = (reconcile.controller, &reconcile.key);
        tracing::error!(controller, %object, since = ?reconcile.since, "a reconcile is stuck; this process must be restarted");
    }
    stuck.is_none()
}

/// As in Kubernetes, `?verbose` asks for the result of each check.
fn wants_all(query: Option<&str>) -> bool {
    query.is_some_and(|query| query.split('&').any(|part| part == "verbose" || part.starts_with("verbose=")))
}

fn answer(checks: &[(&str, bool)], verbose: bool) -> (StatusCode, String) {
    let good = checks.iter().all(|(_, good)| *good);
    let code = if good { StatusCode::OK } else { StatusCode::INTERNAL_SERVER_ERROR };
    if good && !verbose {
        return (code, "ok".to_owned());
    }
    let lines: Vec<String> = checks
        .iter()
        .map(|(name, good)| if *good { format!("[+]{name} ok") } else { format!("[-]{name} failed") })
        .collect();
    (code, lines.join("\n") + "\n")
}

#[derive(Clone)]
struct Beat {
    start: Instant,
    last_millis: Arc<AtomicU64>,
}

impl Beat {
    fn new(start: Instant) -> Self {
        Self { start, last_millis: Arc::default() }
    }

    fn millis(&self) -> u64 {
        u64::try_from(clock::instant().saturating_duration_since(self.start).as_millis()).unwrap_or(u64::MAX)
    }

    async fn keep(self, context: Context) {
        let beating = async {
            loop {
                self.last_millis.store(self.millis(), Ordering::Relaxed);
                clock::sleep(HEARTBEAT).await;
            }
        };
        context.stop().run_until_cancelled(beating).await;
    }

    fn alive(&self) -> bool {
        self.millis().saturating_sub(self.last_millis.load(Ordering::Relaxed))
            < u64::try_from(HEARTBEAT_LIMIT.as_millis()).unwrap_or(u64::MAX)
    }
}
