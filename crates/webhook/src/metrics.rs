//! Metrics of the server. Those of requests have the names that controller-runtime gives them (P-26).

use std::time::Duration;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct OfWebhook {
    webhook: String,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct OfAnswer {
    code: u16,
    webhook: String,
}

#[derive(Clone)]
pub struct Metrics {
    requests: Family<OfAnswer, Counter>,
    latency: Family<OfWebhook, Histogram, fn() -> Histogram>,
    pub expiry: Gauge,
}

impl Metrics {
    pub fn register(all: &reconcile::Metrics) -> Self {
        let histogram: fn() -> Histogram = || Histogram::new([0.0005, 0.002, 0.01, 0.05, 0.25, 1.0, 5.0]);
        let latency = Family::new_with_constructor(histogram);
        let this = Self { requests: Family::default(), latency, expiry: Gauge::default() };
        all.register("controller_runtime_webhook_requests", "Requests, by status", this.requests.clone());
        all.register(
            "controller_runtime_webhook_latency_seconds",
            "Duration of a request",
            this.latency.clone(),
        );
        all.register(
            "k0smotron_webhook_certificate_expiry_timestamp_seconds",
            "When the serving certificate expires",
            this.expiry.clone(),
        );
        this
    }

    pub fn answered(&self, path: &str, code: u16, took: Duration) {
        self.requests.get_or_create(&OfAnswer { code, webhook: path.to_owned() }).inc();
        self.latency.get_or_create(&OfWebhook { webhook: path.to_owned() }).observe(took.as_secs_f64());
    }
}
