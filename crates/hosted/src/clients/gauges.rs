//! The metrics of each hosted cluster: conditions, etcd members, database size and certificates (H-13).

use std::sync::{Arc, PoisonError};

use api::HostedCluster;
use cluster_api::names::LABEL_CLUSTER_NAME;
use reconcile::{Cache, Gauge, Key, Metrics, Series};

use super::Management;
use crate::observed::facts::SecretFact;

/// Adds the metrics of all hosted clusters to every scrape.
pub fn register(metrics: &Metrics, clusters: &Cache<HostedCluster>, secrets: Cache<SecretFact>) {
    let all = clusters.clone();
    metrics.compute(Gauge::CERTIFICATE_EXPIRY, move |series| certificates(series, &all, &secrets));
    let all = clusters.clone();
    metrics.compute(Gauge::CONDITION, move |series| {
        for one in all.all() {
            let Some(status) = &one.fact.status else { continue };
            let labels = [("namespace", one.namespace()), ("cluster", one.name()), ("kind", "Cluster")];
            series.conditions(&labels, &status.conditions);
        }
    });
    for gauge in [Gauge::ETCD_MEMBERS, Gauge::ETCD_HEALTHY_MEMBERS] {
        let all = clusters.clone();
        metrics.compute(gauge, move |series| {
            for one in all.all() {
                let Some(etcd) = one.fact.status.as_ref().and_then(|it| it.etcd.as_ref()) else { continue };
                let voters = etcd.members.iter().filter(|it| it.learner != Some(true));
                let count =
                    voters.map(|it| i64::from(gauge == Gauge::ETCD_MEMBERS || it.ready == Some(true)));
                series.add(&[("namespace", one.namespace()), ("cluster", one.name())], count.sum());
            }
        });
    }
}

/// Adds the last measurement of each database.
pub(crate) fn register_space(metrics: &Metrics, management: &Arc<Management>) {
    const SIZE: Gauge =
        Gauge("k0smotron_database_size_bytes", "The size of a hosted etcd, or of sqlite on a PVC.");
    const LIMIT: Gauge = Gauge(
        "k0smotron_database_limit_bytes",
        "The size that its quota and its volume allow a hosted database.",
    );
    for gauge in [SIZE, LIMIT] {
        let management = Arc::downgrade(management);
        metrics.compute(gauge, move |series| {
            let Some(management) = management.upgrade() else { return };
            let all = management.memory.lock().unwrap_or_else(PoisonError::into_inner);
            for (key, usage) in all.iter().filter_map(|(key, memory)| Some((key, memory.space.usage?))) {
                let bytes =
                    i64::try_from(if gauge == SIZE { usage.size } else { usage.limit }).unwrap_or(i64::MAX);
                series.add(&[("namespace", &key.namespace), ("cluster", &key.name)], bytes);
            }
        });
    }
}

fn certificates(series: &mut Series, clusters: &Cache<HostedCluster>, secrets: &Cache<SecretFact>) {
    let mut add = |namespace: &str, cluster: &str, secret: &str, until: jiff::Timestamp| {
        series.add(&[("namespace", namespace), ("cluster", cluster), ("secret", secret)], until.as_second());
    };
    for secret in secrets.all() {
        if let (Some((_, until)), Some(cluster)) = (secret.fact.validity, secret.label(LABEL_CLUSTER_NAME)) {
            add(secret.namespace(), cluster, secret.name(), until);
        }
    }
    // The Secrets in hosting clusters, which also expire while those cannot be reached.
    for cluster in clusters.all().iter().filter(|cluster| cluster.fact.spec.hosting_kubeconfig().is_some()) {
        let all = cluster.fact.status.iter().flat_map(|status| &status.certificates);
        for one in all.filter(|one| secrets.get(&Key::new(cluster.namespace(), &*one.secret)).is_none()) {
            add(cluster.namespace(), cluster.name(), &one.secret, one.not_after.0);
        }
    }
}
