//! Metrics about the process itself: its version, its feature gates, and whether it waits for Cluster API.

use std::collections::BTreeMap;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use reconcile::Metrics;

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct Build {
    version: &'static str,
    commit: &'static str,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct OfGate {
    name: &'static str,
}

/// The commit from which a release was built. It is unknown in other builds.
const COMMIT: &str = match option_env!("K0SMOTRON_COMMIT") {
    Some(commit) => commit,
    None => "unknown",
};

/// Registers the metrics of version and feature gates. Returns the gauge that tells whether Cluster API is installed.
pub fn register(metrics: &Metrics, gates: &BTreeMap<&'static str, bool>) -> Gauge {
    let (build, enabled, present) =
        (Family::<Build, Gauge>::default(), Family::<OfGate, Gauge>::default(), Gauge::default());
    build.get_or_create(&Build { version: env!("CARGO_PKG_VERSION"), commit: COMMIT }).set(1);
    for (name, on) in gates {
        enabled.get_or_create(&OfGate { name }).set(i64::from(*on));
    }
    metrics.register("k0smotron_build_info", "Version and commit of the manager", build);
    metrics.register("k0smotron_feature_enabled", "Feature gates; 1 means enabled", enabled);
    metrics.register(
        "k0smotron_cluster_api_present",
        "1 if Cluster API is installed; controllers that need it do not run before",
        present.clone(),
    );
    present
}
