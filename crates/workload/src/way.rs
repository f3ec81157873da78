//! How the API of a workload cluster is reached.

use std::net::SocketAddr;

use anyhow::Context as _;
use k8s_openapi::api::core::v1::Service;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt};
use reconcile::Key;

/// How the API of a workload cluster is reached.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Way {
    /// The server that the kubeconfig names.
    AsWritten,
    /// A Service of this management cluster, for hosted control planes. The address in the kubeconfig is meant for
    /// users, and may not be reachable from here.
    Service {
        /// `<service>.<namespace>.svc`
        host: String,
        /// The cluster's API port.
        port: u16,
    },
    /// The API server of one controller, while the load balancer leads to none.
    Controller(SocketAddr),
    /// The API server in one pod of this management cluster.
    Pod(SocketAddr),
}

/// Finds the Service of a hosted control plane by its labels. Its name depends on the type of the Service, and for long
/// names of clusters also on the implementation that has created it.
pub(crate) async fn of_hosted(management: &Client, cluster: &Key) -> anyhow::Result<Way> {
    let labels = format!(
        "app=k0smotron,cluster={},component=cluster,app.kubernetes.io/component=control-plane",
        cluster.name
    );
    let api: Api<Service> = Api::namespaced(management.clone(), &cluster.namespace);
    let found = api.list(&ListParams::default().labels(&labels)).await;
    let found =
        found.with_context(|| format!("cannot list the Services of hosted control plane {cluster}"))?;
    Ok(choose(&found.items, &cluster.namespace))
}

/// While the type of the Service is being changed there are two of them. The older one is deleted later, so the newer
/// one is used.
fn choose(services: &[Service], namespace: &str) -> Way {
    let living = services.iter().filter(|service| service.metadata.deletion_timestamp.is_none());
    let ways = living.filter_map(|service| {
        let ports = service.spec.as_ref()?.ports.as_ref()?;
        let api = ports.iter().find(|port| port.name.as_deref() == Some("api"))?;
        let port = u16::try_from(api.port).ok()?;
        Some((service.creation_timestamp(), service.name_any(), port))
    });
    ways.max().map_or(Way::AsWritten, |(_, name, port)| Way::Service {
        host: format!("{name}.{namespace}.svc"),
        port,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn service(name: &str, created: &str, deleted: Option<&str>) -> Service {
        let value = json!({
            "metadata": {"name": name, "creationTimestamp": created, "deletionTimestamp": deleted},
            "spec": {"ports": [{"name": "konnectivity", "port": 30132}, {"name": "api", "port": 30443}]},
        });
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn of_two_services_the_one_that_will_stay_is_used() {
        let (old, new) = ("2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z");
        let to = |name: &str| Way::Service { host: format!("{name}.ns.svc"), port: 30443 };
        let changing = [service("kmc-c", old, None), service("kmc-c-nodeport", new, None)];
        assert_eq!(choose(&changing, "ns"), to("kmc-c-nodeport"));
        let going = [service("kmc-c", old, None), service("kmc-c-nodeport", new, Some(new))];
        assert_eq!(choose(&going, "ns"), to("kmc-c"));
        assert_eq!(choose(&[], "ns"), Way::AsWritten);
    }
}
