//! Logging to standard error: one JSON object per line, or plain text.

use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Context;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Registry, fmt, reload};

use crate::flags::LogFormat;

/// The log level of the running process. All clones share it.
#[derive(Clone, Debug)]
pub struct Level {
    filter: reload::Handle<EnvFilter, Registry>,
    text: Arc<Mutex<String>>,
}

impl Level {
    /// The current level or filter.
    pub fn text(&self) -> String {
        self.text.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets it to a level, to a filter for each module, or to a number as other Kubernetes programs use it.
    pub fn set(&self, desired: &str) -> anyhow::Result<()> {
        let text = desired.parse::<i64>().map_or_else(|_| desired.to_owned(), of_number);
        self.filter.reload(filter(&text)?).context("cannot change the log level")?;
        *self.text.lock().unwrap_or_else(PoisonError::into_inner) = text;
        Ok(())
    }
}

/// The usual verbosity of programs of Kubernetes.
pub(crate) const USUAL_VERBOSITY: i64 = 2;

/// The level for the flag `--v`.
pub(crate) fn of_verbosity(verbosity: i64) -> String {
    of_number(verbosity.saturating_sub(USUAL_VERBOSITY))
}

/// The level for a number: above 0 means debug, 5 and above trace.
pub fn of_number(number: i64) -> String {
    match number {
        5.. => "trace",
        1..5 => "debug",
        _ => "info",
    }
    .to_owned()
}

/// Adds limits for libraries to a filter: some would log request bodies or keys, so only their warnings are logged.
/// The log line of the client for each failed request is left out, because the caller logs what failed and for which
/// object.
fn filter(text: &str) -> anyhow::Result<EnvFilter> {
    EnvFilter::try_new(format!(
        "{text},kube_client=warn,kube_client::client::builder=off,hyper=warn,rustls=warn,russh=warn,h2=warn,tower=warn"
    ))
    .with_context(|| format!("{text:?} is neither a level nor a filter such as info,reconcile=debug"))
}

pub fn start(text: String, format: LogFormat) -> anyhow::Result<Level> {
    let (filter, handle) = reload::Layer::new(filter(&text).context("--log-level")?);
    let registry = tracing_subscriber::registry().with(filter);
    let layer = fmt::layer().with_writer(std::io::stderr);
    match format {
        LogFormat::Json => registry
            .with(layer.json().flatten_event(true).with_current_span(true).with_span_list(false))
            .try_init(),
        LogFormat::Text => registry.with(layer).try_init(),
    }
    .context("logging was started already")?;
    Ok(Level { filter: handle, text: Arc::new(Mutex::new(text)) })
}
