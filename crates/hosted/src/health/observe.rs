//! What the health checks look at. They run in the background, so a reconcile only reads their findings (H-105).

mod workload_cluster;

use std::net::SocketAddr;

use api::health::CHECK_ENDPOINT;
use api::reasons::cluster::components_healthy;
use cluster_api::conditions::is_true;
use health::{Component, Replica, Subject};
use workload::Way;

use super::dynamic_config;
use crate::clients::lookups::has_control_plane;
use crate::desired::validation;
use crate::endpoint::facts::routes::Port;
use crate::observe::{Reader, requests_for};
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};

impl Reader<'_> {
    pub(crate) fn read_health(&self, observed: &mut Observed) {
        let monitors = &self.hosted.management.monitors;
        if monitors.are_on() {
            observed.health = monitors.follow(&self.reconcile.key, self.subject(observed), observed.now);
        }
    }

    fn subject(&self, observed: &Observed) -> Option<Subject> {
        let Self { hosted, reconcile } = *self;
        observed.secret(&observed.names().secret("kubeconfig"))?;
        let desired = validation::desired(observed).ok()?;
        let is_near = hosted.remote.is_none() && hosted.management.workloads.is_inside();
        let (service, port) = (desired.service_name(), desired.spec.api_port());
        let chosen = observed.service(&service).and_then(|it| it.fact.node_port(Port::Api));
        let port_in_pod = chosen.filter(|_| desired.node_ports_are_chosen()).unwrap_or(port);
        let replica = |pod: &Object<PodFact>| {
            let address = pod.fact.ip.as_ref().and_then(|ip| ip.parse().ok()).filter(|_| is_near);
            let ways = address.map(|ip| Way::Pod(SocketAddr::new(ip, port_in_pod))).into_iter().collect();
            Some(Replica {
                name: pod.name.clone(),
                id: format!("{} {}", pod.uid, pod.fact.ready_since?),
                ways,
            })
        };
        let is_dynamic = k0s::dynamic_config_enabled(&desired.flags);
        let is_desired =
            observed.metadata.annotations.get(CHECK_ENDPOINT).is_none_or(|value| value != "false");
        let endpoint = observed.status.endpoint.as_ref().filter(|_| is_desired);
        let host = format!("{service}.{}.svc", observed.metadata.namespace);
        let is_rolling_out =
            observed.pods.windows(2).any(|pair| pair[0].fact.revision != pair[1].fact.revision);
        Some(Subject {
            cluster: reconcile.key.clone(),
            way: if is_near { Way::Service { host, port } } else { Way::AsWritten },
            replicas: observed.pods.iter().filter(|pod| !pod.deleting).filter_map(replica).collect(),
            components: Component::probed(&desired.flags, &desired.config),
            config: observed.known_config().filter(|_| is_dynamic).map_or_default(|known| known.digest),
            has_konnectivity: !k0s::is_disabled(&desired.flags, "konnectivity-server"),
            guards_metrics_api: !k0s::is_disabled(&desired.flags, "metrics-server"),
            expects_nodes: has_control_plane(&reconcile.object)
                || !requests_for(hosted, &observed.metadata.uid).is_empty(),
            endpoint: endpoint.and_then(|it| Some((it.host.clone(), it.port.try_into().ok()?))),
            is_cut_off: false,
            pods: Some(hosted.context.client().clone()),
            is_proven: is_true(&observed.status.conditions, components_healthy::TYPE)
                && !is_rolling_out
                && (!is_dynamic || dynamic_config::with_record(observed, &desired).is_proven()),
        })
    }
}
