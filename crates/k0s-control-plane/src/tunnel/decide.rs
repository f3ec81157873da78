//! What the tunnel should be, and what keeps it from that.

use api::controller_config::Tunneling;
use api::hosted::ServiceType;
use api::reasons::k0s_control_plane::tunnel_ready as reasons;
use api::records::{TUNNEL_MANIFEST, tunnel_secret};
use cluster_api::names::kubeconfig_secret;
use cluster_api::{ApiEndpoint, Reason};
use kube::ResourceExt as _;
use kube::api::ObjectMeta;
use serde_json::json;

use super::server::INPUTS;
use super::status::is_overdue;
use super::stored::{Server, TunnelRecord};
use super::{CLIENT_PAIR, FIELD, SERVER, SERVER_PAIR, TOKEN, kept, kubeconfigs, name, service};
use crate::observed::annotations::{TUNNEL, TUNNEL_ENDPOINT};
use crate::observed::{Observed, OwnMachine};
use crate::tunnel;

const CREDENTIALS: [&str; 5] = [TOKEN, SERVER_PAIR[0], SERVER_PAIR[1], CLIENT_PAIR[0], CLIENT_PAIR[1]];

/// What is done about the tunnel.
pub enum Step<'a> {
    /// Leave everything as it is.
    Keep,
    /// Delete what exists of it.
    Remove,
    /// Change nothing until the user has acted.
    Refuse(Reason, String),
    /// Declare the Services, and wait until the public one has its address and port.
    Expose(&'a Tunneling, String),
    /// Declare everything, with this record.
    Serve(&'a Tunneling, TunnelRecord),
}

/// The rules, in order:
///
/// 1. The spec is invalid, the Cluster has no endpoint, or either is being deleted: keep everything. A tunnel of the Go
///    implementation has its rules in `kept`. Until it is taken over, no Machine is created while it is enabled.
/// 2. The tunnel is disabled: refuse that while the managers use it. Remove it when no Machine has a client any more.
/// 3. One of its names belongs to an object of somebody else: refuse.
/// 4. Controllers have credentials that the Secret has lost or changed: refuse, because others would lock their clients out.
/// 5. The port for users is one to which clients still connect, the clients would lose their nodes, or their endpoint has
///    changed without a confirmation: refuse.
/// 6. Address or port are not known: declare the Services, and wait.
/// 7. Declare everything. A former address or port is remembered until no client uses it.
pub fn decide(observed: &Observed) -> Step<'_> {
    let cluster = observed.cluster.as_ref().filter(|it| it.metadata.deletion_timestamp.is_none());
    let endpoint = cluster.and_then(|it| it.endpoint());
    let Some(endpoint) = endpoint.filter(|_| observed.errors.is_empty() && !observed.is_deleting()) else {
        return Step::Keep;
    };
    if let Some(record) = kept::record(observed) {
        return kept::decide(observed, &record);
    }
    if not_taken_over(observed).is_some() {
        return Step::Keep;
    }
    let Some(tunnel) = observed.object.spec.k0s_config_spec.tunnel() else {
        return disabled(observed);
    };
    if let Some(taken) = taken_name(observed) {
        let message = format!("{taken} does not belong to this control plane; delete or rename it");
        return Step::Refuse(reasons::NAME_TAKEN, message);
    }
    let credentials = credentials(observed);
    let have_changed = observed.tunnel.record.as_ref().is_some_and(|it| it.credentials != credentials);
    if (have_changed || !has_credentials(observed)) && !may_generate_credentials(observed) {
        let message = format!(
            "Secret {} lacks the token or the certificates that the controllers have; restore it",
            tunnel_secret(observed.cluster_name())
        );
        return Step::Refuse(reasons::CREDENTIALS_LOST, message);
    }
    if let Some(port) = tunnel
        .api_port()
        .filter(|port| has_clients(observed) && service::told(observed).any(|it| it.port == *port))
    {
        let message =
            format!("{FIELD}.tunnelingNodePort: clients still connect to {port}; choose another port");
        return Step::Refuse(reasons::PORT_REFUSED, message);
    }
    let on_controllers = k0s::is_workerish(&observed.object.spec.k0s_config_spec.words());
    let were_on_controllers = observed.tunnel.record.as_ref().is_some_and(|it| it.on_controllers);
    if were_on_controllers && !on_controllers && kubeconfigs::may_be_only_way(observed) {
        let message = "spec.k0sConfigSpec.args: the cluster is managed through tunnel clients on the nodes of its controllers; \
                       add --enable-worker again";
        return Step::Refuse(reasons::NEEDS_NODE, message.to_owned());
    }
    if let Some(message) = unconfirmed_endpoint(observed, endpoint) {
        return Step::Refuse(reasons::ENDPOINT_CHANGED, message);
    }
    let server = match server(observed, tunnel) {
        Ok(server) => server,
        Err(missing) => return Step::Expose(tunnel, missing),
    };
    let before = observed.tunnel.record.iter().filter(|_| has_clients(observed));
    let former = before.flat_map(|record| {
        let earlier = record.former.iter().filter(|_| !observed.tunnel.clients_have_moved);
        earlier.chain([&record.server]).filter(|it| it.socket() != server.socket()).cloned()
    });
    let record = TunnelRecord {
        former: former.collect(),
        server,
        credentials,
        on_controllers,
        detected: tunnel.address().is_none(),
        endpoint: endpoint.clone(),
        image: tunnel.own_client_image().map(str::to_owned),
    };
    Step::Serve(tunnel, record)
}

/// The message for a tunnel of the Go implementation. A missing record alone does not show that: ours has none either when
/// its Secret is lost, and in the middle of its removal.
pub(crate) fn not_taken_over(observed: &Observed) -> Option<String> {
    let facts = &observed.tunnel;
    let is_of_go = if let Some(server) = &facts.server {
        is_ours(observed, &server.meta()) && server.annotation(INPUTS).is_none()
    } else {
        // The server of a disabled tunnel is found only if it has the label that is watched.
        observed.object.spec.k0s_config_spec.tunnel().is_none()
            && facts.secret.as_ref().is_some_and(|it| is_ours(observed, &it.meta()))
            && !has_key(observed, TUNNEL_MANIFEST)
    };
    (is_of_go && facts.record.is_none() && kept::record(observed).is_none() && !has_clients(observed)).then(|| {
        format!(
            "the tunnel was not created by this manager, which leaves it alone; manage the cluster with the k0smotron \
             release that created it, or if nothing uses the tunnel, delete Deployment {} and Secret {}",
            name(observed, SERVER),
            tunnel_secret(observed.cluster_name())
        )
    })
}

/// A client can only test whether the endpoint accepts connections. Clients for one that does so without being the API would
/// replace those that work, and the correction could not reach the cluster.
fn unconfirmed_endpoint(observed: &Observed, endpoint: &ApiEndpoint) -> Option<String> {
    let former = &observed.tunnel.record.as_ref()?.endpoint;
    let is_confirmed = observed.object.annotations().get(TUNNEL_ENDPOINT) == Some(&endpoint.to_string());
    let is_at_risk = observed.is_initialized() && kubeconfigs::may_be_only_way(observed);
    (former != endpoint && is_at_risk && !is_confirmed).then(|| {
        format!(
            "the endpoint of the Cluster has changed from {former} to {endpoint}, and a wrong one would cut \
             the cluster off from the tunnel; set it to {former} if that still works. Otherwise check that \
             the controllers reach the API at the new endpoint, and annotate this object with \
             {TUNNEL_ENDPOINT}={endpoint}"
        )
    })
}

/// Rule 2.
fn disabled(observed: &Observed) -> Step<'_> {
    if kubeconfigs::is_only_way(observed) {
        let message = format!(
            "{FIELD}.enabled: the cluster is managed through the tunnel, which therefore stays open; enable it again, or \
             make the endpoint reachable and delete Secret {}",
            kubeconfig_secret(observed.cluster_name())
        );
        return Step::Refuse(reasons::STILL_NEEDED, message);
    }
    if has_clients(observed) { Step::Keep } else { Step::Remove }
}

/// Why a new Machine would not get the client that the spec asks for.
pub fn blocker(observed: &Observed) -> Option<String> {
    match decide(observed) {
        Step::Keep => observed.object.spec.k0s_config_spec.tunnel().and(not_taken_over(observed)),
        Step::Remove => None,
        Step::Refuse(_, why) | Step::Expose(_, why) => Some(why),
        Step::Serve(_, desired) => (!has_manifest(observed, &desired))
            .then(|| format!("waiting for Secret {}", tunnel_secret(observed.cluster_name()))),
    }
}

/// Whether the tunnel's blocker is a change of the spec.
pub fn refuses_spec(observed: &Observed) -> bool {
    let of_spec =
        [reasons::PORT_REFUSED, reasons::NEEDS_NODE, reasons::STILL_NEEDED, reasons::CHANGE_REFUSED];
    matches!(decide(observed), Step::Refuse(reason, _) if of_spec.contains(&reason))
}

/// The Machine that this step deletes, if the managers need the tunnel. The first controller of a cluster that has never
/// answered has no successor to wait for.
pub fn deleted_behind_tunnel<'a>(observed: &'a Observed, step: &membership::Step) -> Option<&'a OwnMachine> {
    let (membership::Step::Delete(name) | membership::Step::Replace(name)) = step else { return None };
    observed.machine(name).filter(|_| observed.is_initialized() && kubeconfigs::is_only_way(observed))
}

/// Why the Machine that this step would delete has to stay.
pub fn holds_back(observed: &Observed, step: &membership::Step) -> Option<String> {
    if let Some(record) = kept::record(observed) {
        return kept::holds_back(observed, &record, step);
    }
    let leaving = deleted_behind_tunnel(observed, step)?;
    let stays = |node: &String| match observed.machines.iter().find(|it| it.object.node_name() == Some(node))
    {
        Some(machine) => machine.name() != leaving.name() && !machine.object.is_deleting(),
        // It is a worker, or the Node of a controller that is gone.
        None => {
            !observed.object.spec.is_machine_name(&observed.object.name_any(), observed.cluster_name(), node)
        }
    };
    (!observed.tunnel.clients.ready.iter().any(|client| stays(&client.node))).then(|| {
        format!(
            "Machine {} is not deleted until a tunnel client runs on another node; see the pods of \
             Deployment kube-system/frpc in the workload cluster",
            leaving.name()
        )
    })
}

/// Whether the clients have outdated settings that k0s will not replace, because it applies only the manifest of the
/// controller that leads, and a rollout deletes that one last. Settings that work get the usual time to make way.
pub(crate) fn clients_need_correction(observed: &Observed, desired: &TunnelRecord) -> bool {
    let clients = &observed.tunnel.clients;
    let Some(given) = clients.settings.as_ref().filter(|given| **given != desired.digest()) else {
        return false;
    };
    // Another change would make Kubernetes remove the oldest pods that are not available, and those may be the only good ones.
    if !clients.has_available || clients.ready.is_empty() {
        return false;
    }
    let are_awaited = || {
        awaits_clients(observed).is_some()
            || holds_back(observed, &membership::decide(&observed.facts())).is_some()
    };
    !clients.ready.iter().any(|client| client.settings == *given) || (is_overdue(observed) && are_awaited())
}

/// The record of an enabled tunnel.
pub fn in_use(observed: &Observed) -> Option<&TunnelRecord> {
    observed.object.spec.k0s_config_spec.tunnel().and(observed.tunnel.record.as_ref())
}

/// The annotation [`TUNNEL`] of a Machine that is created now.
pub fn of_new_machines(observed: &Observed) -> Option<String> {
    in_use(observed).map(TunnelRecord::digest)
}

/// The record, if only the clients themselves may still use a former address or port.
pub fn awaits_clients(observed: &Observed) -> Option<&TunnelRecord> {
    in_use(observed).filter(|record| {
        let digest = record.digest();
        let mut staying = observed.machines.iter().filter(|it| !it.is_released());
        !record.former.is_empty() && staying.all(|it| it.annotation(TUNNEL) == Some(&digest))
    })
}

pub(crate) fn has_manifest(observed: &Observed, desired: &TunnelRecord) -> bool {
    observed.tunnel.record.as_ref().is_some_and(|it| it.digest() == desired.digest())
        && has_credentials(observed)
        && has_key(observed, TUNNEL_MANIFEST)
}

fn credentials(observed: &Observed) -> String {
    k0s::digest(&json!(
        observed.tunnel.secret.as_ref().map(|it| CREDENTIALS.map(|key| it.fact.digests.get(key)))
    ))
}

fn has_credentials(observed: &Observed) -> bool {
    CREDENTIALS.iter().all(|key| has_key(observed, key))
}

fn has_key(observed: &Observed, key: &str) -> bool {
    observed.tunnel.secret.as_ref().is_some_and(|secret| secret.fact.digests.contains_key(key))
}

/// Machines of the Go implementation have no annotation, but then there is a server.
pub fn may_generate_credentials(observed: &Observed) -> bool {
    let has_machines = !observed.machines.is_empty() || !observed.others.is_empty();
    // The Machines that would tell may not have been restored yet.
    let is_unknown = observed.is_initialized() && !has_machines;
    !(is_unknown || has_clients(observed) || (has_machines && observed.tunnel.server.is_some()))
}

pub(crate) fn has_clients(observed: &Observed) -> bool {
    let all = observed.machines.iter().map(|it| &it.object).chain(&observed.others);
    all.filter_map(|machine| machine.metadata.annotations.as_ref()).any(|it| it.contains_key(TUNNEL))
}

pub(crate) fn is_ours(observed: &Observed, meta: &ObjectMeta) -> bool {
    meta.owner_references
        .iter()
        .flatten()
        .any(|owner| Some(&owner.uid) == observed.object.metadata.uid.as_ref())
}

/// Users may provide the token in a Secret without an owner, and a restore may drop the owners of our own objects.
fn taken_name(observed: &Observed) -> Option<String> {
    let facts = &observed.tunnel;
    let owned = |meta: &ObjectMeta| meta.owner_references.iter().flatten().next().is_some();
    let all = [
        ("Secret", facts.secret.as_ref().map(|it| it.meta()).filter(owned)),
        ("Secret", facts.config.as_ref().map(|it| it.meta())),
        ("Deployment", facts.server.as_ref().map(|it| it.meta())),
        ("Service", facts.public.as_ref().map(|it| it.meta())),
        ("Service", facts.internal.as_ref().map(|it| it.meta())),
    ];
    let labels = tunnel::labels(observed);
    all.into_iter().find_map(|(kind, meta)| {
        let meta = meta?;
        let has_our_labels =
            labels.iter().all(|(key, value)| meta.labels.iter().any(|it| it.get(key) == Some(value)));
        let is_free = is_ours(observed, &meta) || (!owned(&meta) && has_our_labels);
        (!is_free).then(|| format!("{kind} {}", meta.name.as_deref().unwrap_or_default()))
    })
}

/// An address that was detected stays, because another one would replace the Machines. Some load balancers list nodes, and
/// drop each of them while it reboots.
pub fn detected_before(record: Option<&TunnelRecord>, type_: ServiceType) -> Option<&String> {
    record.filter(|it| it.detected && it.server.service_type == type_).map(|it| &it.server.address)
}

/// Where clients should connect, or what is missing for that.
fn server(observed: &Observed, tunnel: &Tunneling) -> Result<Server, String> {
    let (facts, name) = (&observed.tunnel, name(observed, SERVER));
    let exposed = facts.public.as_ref().zip(service::open_ports(observed, tunnel));
    let (service, (port, _)) = exposed.ok_or_else(|| format!("waiting for the ports of Service {name}"))?;
    let (service, service_type) = (&service.fact, tunnel.effective_service_type());
    let before = detected_before(facts.record.as_ref(), service_type);
    let (detected, missing) = match service_type {
        ServiceType::NodePort => (
            before.or(facts.node_address.as_ref()),
            "no Ready node of the management cluster has an address".into(),
        ),
        ServiceType::LoadBalancer => {
            (before.or(service.balancers.first()), format!("Service {name} has no load balancer address"))
        }
        ServiceType::ClusterIp => (service.cluster_ip.as_ref(), format!("Service {name} has no cluster IP")),
    };
    let address = tunnel.address().or(detected.map(String::as_str));
    let address = address.ok_or_else(|| format!("{missing} yet; wait, or set {FIELD}.serverAddress"))?;
    Ok(Server { address: address.to_owned(), port, service_type })
}
