//! The start of a controller. It begins when the caches that it needs are filled, because it would take an object that
//! is not in its cache for a missing one. If it cannot begin, it reports why.

use std::collections::HashSet;
use std::time::Duration;

use cluster_api::reason;

use crate::clock;
use crate::context::{Context, Missing};
use crate::controller::Controller;
use crate::driver::Driver;
use crate::effect::Event;
use crate::entry::Key;
use crate::events::reference;

/// Even thousands of objects are usually listed within this time.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How often the cause is logged again. New objects get an event then, too.
const AGAIN: Duration = Duration::from_mins(1);

/// Waits for the caches of a controller, or of another part of the manager.
pub struct StartUp<'a> {
    context: &'a Context,
    name: &'static str,
    missing: Vec<Missing>,
}

impl<'a> StartUp<'a> {
    /// `/readyz` names the part while a cache of this context is missing.
    pub fn new(context: &'a Context, name: &'static str) -> Self {
        context.begins(name);
        Self { context, name, missing: Vec::new() }
    }

    /// Waits until all caches are filled, and returns `None` then. If that takes long, it returns what is missing, which
    /// the log and a metric tell from then on.
    pub async fn missing(&mut self) -> Option<String> {
        let wait = if self.missing.is_empty() { TIMEOUT } else { AGAIN };
        let filled = tokio::select! {
            () = self.context.synced() => true,
            () = clock::sleep(wait) => false,
        };
        self.count(0);
        if filled {
            return None;
        }
        self.missing = self.context.missing();
        let message = self.missing.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        tracing::error!(controller = self.name, missing = message, "this controller cannot begin");
        self.count(1);
        Some(message)
    }

    fn count(&self, number: i64) {
        for one in &self.missing {
            self.context.metrics().missing_watch(self.name, &one.resource, number);
        }
    }
}

impl<C: Controller> Driver<C> {
    /// Waits until all caches that the controller needs are filled.
    pub(crate) async fn watches_begin(&self) {
        let mut start = StartUp::new(&self.context, C::NAME);
        // A long list may be the only reason, so no event is published the first time.
        if start.missing().await.is_none() {
            return;
        }
        let mut reported = HashSet::new();
        while let Some(missing) = start.missing().await {
            self.report_missing(&missing, &mut reported).await;
        }
    }

    /// Whoever waits for an object of this kind reads it there. The object itself is not written: it may be paused, or not
    /// have its owner yet.
    async fn report_missing(&self, missing: &str, reported: &mut HashSet<Key>) {
        let event = Event::warning(reason::WATCH_MISSING, format!("the controller has not begun: {missing}"));
        for entry in self.primary.all() {
            if reported.insert(entry.key()) {
                self.send(&reference::<C::Kind>(&entry.meta()), "Start", &event).await;
            }
        }
    }
}
