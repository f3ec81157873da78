//! Gauges that are computed from caches at each scrape, so that a series ends with its object and costs no memory.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric as _, MetricEncoder};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::gauge::ConstGauge;

/// The name and help of a computed gauge. Several controllers can add series to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gauge(pub &'static str, pub &'static str);

impl Gauge {
    /// Labels: `namespace`, `cluster`, and `secret` or `machine`.
    pub const CERTIFICATE_EXPIRY: Self = Self(
        "k0smotron_certificate_expiry_timestamp_seconds",
        "When the certificate in a Secret, or those of a controller Machine, expire.",
    );
    /// Labels: `namespace` and `cluster`, and those of [`Series::conditions`].
    pub const CONDITION: Self = Self(
        "k0smotron_object_condition",
        "1 for the status and reason of a control plane's main conditions.",
    );
    /// Labels: `namespace`, `cluster`.
    pub const ETCD_MEMBERS: Self = Self("k0smotron_etcd_members", "Voting etcd members of a cluster.");
    /// Labels: `namespace`, `cluster`.
    pub const ETCD_HEALTHY_MEMBERS: Self =
        Self("k0smotron_etcd_healthy_members", "Voting etcd members that are known to be healthy.");
}

/// The series of one gauge in one scrape.
pub struct Series<'a> {
    encoder: MetricEncoder<'a>,
    result: fmt::Result,
}

impl Series<'_> {
    pub fn add(&mut self, labels: &[(&str, &str)], value: i64) {
        let added = self.encoder.encode_family(&labels).and_then(|one| ConstGauge::new(value).encode(one));
        self.result = self.result.and(added);
    }

    /// Adds the conditions that alerts and dashboards need. All of them would double the series of a cluster.
    pub fn conditions(&mut self, labels: &[(&str, &str)], conditions: &[Condition]) {
        const TYPES: &[&str] = &[
            "Available",
            "BackupReady",
            "CertificatesAvailable",
            "CertificatesRenewed",
            "ConfigApplied",
            "ControlPlaneComponentsHealthy",
            "ControlPlaneUpToDate",
            "Deleting",
            "EndpointReachable",
            "Initialized",
            "K0sConfigSynced",
            "Paused",
            "Reconciled",
            "Resilient",
            "Restoring",
            "RollingOut",
        ];
        for one in conditions.iter().filter(|one| TYPES.contains(&&*one.type_)) {
            let own = [("type", &*one.type_), ("status", &one.status), ("reason", &one.reason)];
            self.add(&[labels, &own].concat(), 1);
        }
    }
}

type Source = Box<dyn Fn(&mut Series) + Send>;

#[derive(Default)]
pub(super) struct Computed(Mutex<BTreeMap<Gauge, Vec<Source>>>);

impl Computed {
    pub(super) fn add(&self, gauge: Gauge, source: Source) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(gauge).or_default().push(source);
    }
}

impl fmt::Debug for Computed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Computed")
    }
}

impl Collector for Computed {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        for (Gauge(name, help), sources) in &*self.0.lock().unwrap_or_else(PoisonError::into_inner) {
            let encoder = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            let mut series = Series { encoder, result: Ok(()) };
            for source in sources {
                source(&mut series);
            }
            series.result?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::Gauge;
    use crate::Metrics;

    #[test]
    fn sources_share_one_header_and_label_values_stay_text() {
        let metrics = Metrics::new();
        metrics.compute(Gauge("a", "A."), |series| series.add(&[("pool", "x")], 1));
        metrics.compute(Gauge("a", "A."), |series| series.add(&[("pool", "\"\\\n")], 2));
        let expected = "# HELP a A.\n# TYPE a gauge\na{pool=\"x\"} 1\na{pool=\"\\\"\\\\\\n\"} 2\n";
        assert!(metrics.text().contains(expected), "{}", metrics.text());
    }
}
