//! A metric with the time at which each certificate expires (H-13). It is computed from the cache when it is scraped.

use std::fmt;

use cluster_api::names::LABEL_CLUSTER_NAME;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric as _};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::gauge::ConstGauge;
use reconcile::{Cache, Key};

use crate::cluster::model::facts::SecretFact;

/// One series per Secret of a hosted control plane that holds a certificate.
#[derive(Debug)]
pub struct Expiry(pub Cache<SecretFact>, pub Cache<api::HostedCluster>);

impl Collector for Expiry {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut family = encoder.encode_descriptor(
            "k0smotron_certificate_expiry_timestamp_seconds",
            "End of the certificate in a Secret, in seconds since 1970",
            None,
            MetricType::Gauge,
        )?;
        for entry in self.0.all() {
            let (Some((_, until)), Some(cluster)) = (entry.fact.validity, entry.label(LABEL_CLUSTER_NAME))
            else {
                continue;
            };
            let key = entry.key();
            let labels = [("namespace", &*key.namespace), ("cluster", cluster), ("secret", &*key.name)];
            ConstGauge::new(until.as_second()).encode(family.encode_family(&labels)?)?;
        }
        // The Secrets in hosting clusters, which also expire while those cannot be reached.
        for cluster in self.1.all().iter().filter(|cluster| cluster.fact.spec.hosting_kubeconfig().is_some())
        {
            let all = cluster.fact.status.iter().flat_map(|status| &status.certificates);
            for one in all.filter(|one| self.0.get(&Key::new(cluster.namespace(), &*one.secret)).is_none()) {
                let labels = [
                    ("namespace", cluster.namespace()),
                    ("cluster", cluster.name()),
                    ("secret", &one.secret),
                ];
                ConstGauge::new(one.not_after.0.as_second()).encode(family.encode_family(&labels)?)?;
            }
        }
        Ok(())
    }
}
