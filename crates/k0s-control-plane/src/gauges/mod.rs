//! The metrics of each control plane: conditions and etcd members.

mod expiries;

use std::sync::Arc;

use api::K0sControlPlane;
use api::reasons::machine::api_server_healthy::{JOINING, LEAVING};
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{Machine, cluster_name, conditions};
use reconcile::{Cache, Gauge, Metrics};

use crate::observed;
use crate::status::machines::ETCD_MEMBER_HEALTHY;

pub use expiries::Expiries;

/// Adds them to every scrape.
pub fn register(metrics: &Metrics, planes: &Cache<K0sControlPlane>, machines: &Cache<Option<Arc<Machine>>>) {
    let all = planes.clone();
    metrics.compute(Gauge::CONDITION, move |series| {
        for one in all.all() {
            if let (Some(cluster), Some(status)) = (cluster_name(&one.fact.metadata), &one.fact.status) {
                let labels = [("namespace", one.namespace()), ("cluster", cluster), ("kind", observed::KIND)];
                series.conditions(&labels, &status.conditions);
            }
        }
    });
    for gauge in [Gauge::ETCD_MEMBERS, Gauge::ETCD_HEALTHY_MEMBERS] {
        let (all, machines) = (planes.clone(), machines.clone());
        metrics.compute(gauge, move |series| {
            for one in all.all() {
                let Some(cluster) = cluster_name(&one.fact.metadata) else { continue };
                let own = machines.list(one.namespace(), &[(LABEL_CLUSTER_NAME, cluster)]);
                let count = own
                    .iter()
                    .filter_map(|it| conditions::find(it.fact.as_ref()?.conditions(), ETCD_MEMBER_HEALTHY))
                    .filter(|it| it.reason != JOINING.name && it.reason != LEAVING.name)
                    .map(|it| i64::from(gauge == Gauge::ETCD_MEMBERS || it.status == "True"))
                    .reduce(i64::saturating_add);
                if let Some(count) = count {
                    series.add(&[("namespace", one.namespace()), ("cluster", cluster)], count);
                }
            }
        });
    }
}
