//! The kubeconfigs of a cluster with a tunnel.

use api::controller_config::TunnelingMode;
use api::reasons::k0s_control_plane::events;
use cluster_api::ApiEndpoint;
use cluster_api::names::kubeconfig_secret;
use reconcile::Event;
use workload::Reach;
use workload::keys::{Action, DesiredKeys, Route};

use super::decide::{has_clients, in_use, is_ours};
use super::{API_PORT, kept, service};
use crate::observed::Observed;

/// Annotation on `<cluster>-kubeconfig`: how the API has first answered since that Secret was created,
/// [`TUNNEL`] or [`ENDPOINT`].
pub(crate) const REACHED_THROUGH: &str = "k0smotron.io/reached-through";
pub(crate) const TUNNEL: &str = "tunnel";
const ENDPOINT: &str = "endpoint";

/// What stands between the name of the Cluster and `kubeconfig` in the names of Secrets. The Go implementation has created
/// the first name of each mode and documented the second, so people look for either.
pub const WORDS: [(TunnelingMode, &str); 4] = [
    (TunnelingMode::Tunnel, "tunneled"),
    (TunnelingMode::Tunnel, "tunnel"),
    (TunnelingMode::Proxy, "proxied"),
    (TunnelingMode::Proxy, "proxy"),
];

/// The Cluster one of whose Secrets would have the name of the kubeconfig of this Cluster.
pub fn rival_of(cluster: &str) -> Option<&str> {
    WORDS.iter().find_map(|(_, word)| cluster.strip_suffix(word)?.strip_suffix('-'))
}

/// The kubeconfig names of the present mode. A name is left to another Cluster that needs it for its own kubeconfig.
pub(crate) fn desired_names(observed: &Observed) -> Vec<String> {
    if let Some(record) = kept::record(observed) {
        return vec![record.kubeconfig_secret(observed.cluster_name())];
    }
    let mode = observed.object.spec.k0s_config_spec.tunnel().map(|it| it.mode.unwrap_or_default());
    let words =
        WORDS.iter().filter(|(of, word)| Some(*of) == mode && !observed.tunnel.taken_words.contains(word));
    words.map(|(_, word)| kubeconfig_secret(&format!("{}-{word}", observed.cluster_name()))).collect()
}

/// The kubeconfigs that lead through the public Service, once that has its port. `plain` leads to the endpoint.
pub fn for_users(observed: &Observed, plain: DesiredKeys) -> Option<DesiredKeys> {
    if let Some(record) = kept::record(observed) {
        return Some(kept::routed(&record, record.kubeconfig_secret(&plain.cluster), plain));
    }
    let tunnel = observed.object.spec.k0s_config_spec.tunnel().filter(|_| observed.errors.is_empty())?;
    let socket = in_use(observed)?.server.at(service::open_ports(observed, tunnel)?.1);
    let (server, proxy_url) = match tunnel.mode.unwrap_or_default() {
        TunnelingMode::Tunnel => (format!("https://{socket}"), None),
        TunnelingMode::Proxy => {
            (format!("https://{}", plain.endpoint.as_ref()?), Some(format!("http://{socket}")))
        }
    };
    Some(DesiredKeys { route: Some(Route { secrets: desired_names(observed), server, proxy_url }), ..plain })
}

/// `<cluster>-kubeconfig`, which Cluster API and all our controllers use.
pub fn for_cluster_api(observed: &Observed, mut desired: DesiredKeys) -> DesiredKeys {
    let Some(way) = way(observed) else { return desired };
    desired.annotations.insert(REACHED_THROUGH.to_owned(), way.to_owned());
    if let Some(record) = kept::record(observed) {
        return kept::routed(&record, kubeconfig_secret(&desired.cluster), desired);
    }
    if way == TUNNEL {
        match internal_server(observed) {
            Some(server) => {
                let secrets = vec![kubeconfig_secret(&desired.cluster)];
                desired.route = Some(Route { secrets, server, proxy_url: None });
            }
            // Without an endpoint the Secret stays as it is, until the Service is back.
            None => desired.endpoint = None,
        }
    }
    desired
}

/// The address works without the DNS of the management cluster.
pub(crate) fn internal_server(observed: &Observed) -> Option<String> {
    let internal = observed.tunnel.internal.as_ref().filter(|it| is_ours(observed, &it.meta()))?;
    Some(format!(
        "https://{}",
        ApiEndpoint { host: internal.fact.cluster_ip.clone()?, port: API_PORT.into() }
    ))
}

/// The Secret begins with the endpoint, and keeps it if that answers. If a client connects first, it leads through the
/// tunnel from then on. The choice is not revised after a failure, because each change disconnects those who use it.
fn way(observed: &Observed) -> Option<&'static str> {
    if let Some(record) = kept::record(observed) {
        return kept::is_for_cluster_api(observed, &record).then_some(TUNNEL);
    }
    let is_enabled = observed.object.spec.k0s_config_spec.tunnel().is_some();
    let is_connected = observed.tunnel.server.as_ref().is_some_and(|server| server.fact);
    match (observed.tunnel.kubeconfig.as_ref()?.annotation(REACHED_THROUGH), &observed.workload) {
        (Some(TUNNEL), _) if is_enabled || has_clients(observed) => Some(TUNNEL),
        _ if !is_enabled => None,
        (Some(_), _) => Some(ENDPOINT),
        // The tunnel is not ours, or not there yet.
        _ if in_use(observed).is_none() => None,
        (None, Reach::Yes(Some(_))) => Some(ENDPOINT),
        (None, Reach::No(_)) if is_connected => Some(TUNNEL),
        (None, _) => None,
    }
}

/// Whether the managers use the tunnel.
pub(crate) fn is_only_way(observed: &Observed) -> bool {
    way(observed) == Some(TUNNEL)
}

/// Whether the managers use the tunnel, or that is being decided again because the user has deleted the Secret. Only
/// for a cluster that has a tunnel.
pub(crate) fn may_be_only_way(observed: &Observed) -> bool {
    way(observed).map_or(observed.is_initialized(), |way| way == TUNNEL)
}

/// Whether the server in `<cluster>-kubeconfig` may be that of a tunnel.
pub fn is_or_was_way(observed: &Observed) -> bool {
    kept::record(observed).is_some()
        || observed
            .tunnel
            .kubeconfig
            .as_ref()
            .is_some_and(|it| it.annotation(REACHED_THROUGH) == Some(TUNNEL))
}

/// The event for the reconcile that rewrites the Secret.
pub fn route_event(observed: &Observed) -> Option<Event> {
    let secret = observed.tunnel.kubeconfig.as_ref().filter(|it| it.annotation(REACHED_THROUGH).is_none())?;
    (is_only_way(observed) && matches!(observed.keys.action, Some(Action::WriteKubeconfig(_)))).then(|| {
        let message = format!(
            "the endpoint does not answer, so Secret {} connects through the tunnel from now on; outside \
             the management cluster use Secret {}",
            secret.name(),
            desired_names(observed).join(" or ")
        );
        Event::normal(events::TUNNEL_CHOSEN, message)
    })
}
