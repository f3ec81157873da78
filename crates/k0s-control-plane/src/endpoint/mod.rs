//! The host that is the endpoint (I-23), and the move to another endpoint (I-24).
//!
//! A move shows as a kubeconfig that leads elsewhere than the Cluster says. The Machines are marked first, and the
//! kubeconfig follows once the new endpoint answers. The marks last until the user has replaced those Machines.

pub mod health_paths;
pub mod late;
pub mod observe;
#[cfg(test)]
mod tests;

use std::net::IpAddr;

use api::reasons::k0s_control_plane::reconciled;
use cluster_api::names::{ANNOTATION_DELETE_MACHINE, SECRET_TYPE, kubeconfig_secret};
use cluster_api::{ApiEndpoint, Reason};
use k0s::ClusterConfig;
use membership::Step;
use reconcile::Effect;
use serde_json::json;
use workload::keys::{DesiredKeys, ISSUED_FOR, Route};

use crate::action::Action;
use crate::desired::config;
use crate::observed::annotations::FORMER_ENDPOINT;
use crate::observed::{Desired, Observed, OwnMachine, patch};
use crate::tunnel::{self, kubeconfigs};

fn present(observed: &Observed) -> Option<&ApiEndpoint> {
    observed.cluster.as_ref()?.endpoint()
}

/// The endpoint in our kubeconfig, if the Cluster has another one by now.
pub fn former(observed: &Observed) -> Option<&str> {
    let secret = observed.tunnel.kubeconfig.as_ref()?;
    let (server, present) = (secret.fact.server.as_ref()?.strip_prefix("https://")?, present(observed)?);
    // The Go implementation writes no annotation. A Secret that somebody has edited is repaired instead.
    let is_ours = secret.fact.type_ == SECRET_TYPE
        && cluster_api::cluster_owner(&secret.meta()).is_some()
        && secret
            .annotation(ISSUED_FOR)
            .map_or(secret.fact.validity.is_some(), |it| it.ends_with(&secret.fact.digest));
    let runs = observed.is_founded() && observed.joined().next().is_some();
    (server != present.to_string() && is_ours && runs && !kubeconfigs::is_or_was_way(observed))
        .then_some(server)
}

/// The endpoint for which a Machine was set up, unless that is the present one.
fn left_at<'a>(observed: &Observed, machine: &'a OwnMachine) -> Option<&'a str> {
    let present = present(observed)?.to_string();
    machine.annotation(FORMER_ENDPOINT).filter(|it| *it != present && !machine.is_released())
}

/// Marks the Machines whose files lack the new endpoint, or are not known to us.
pub fn marks(observed: &Observed) -> Vec<Effect<Action>> {
    let Some(former) = former(observed) else { return Vec::new() };
    let names = |config: &ClusterConfig| json!([config::external_address(config), config.get("api.sans")]);
    let lacks_it = |machine: &OwnMachine| {
        let both = machine.k0s_config().zip(Desired::of_existing(observed, machine));
        both.map_or(machine.is_hand_made(), |(is, desired)| names(is) != names(&desired.config))
    };
    let unmarked =
        observed.machines.iter().filter(|it| !it.is_released() && !it.has(FORMER_ENDPOINT) && lacks_it(it));
    unmarked.map(|it| patch::annotate(&it.object, &json!({ FORMER_ENDPOINT: former }))).collect()
}

/// `<cluster>-kubeconfig`. With a route, it also accepts controllers whose certificates lack the endpoint.
pub fn kubeconfig(observed: &Observed, mut desired: DesiredKeys) -> DesiredKeys {
    let are_marked = || {
        observed.desired.is_some() && observed.joined().all(|it| it.config_read) && marks(observed).is_empty()
    };
    let server = match former(observed) {
        Some(former) if observed.new_endpoint_problem.is_some() || !are_marked() => Some(former.to_owned()),
        _ if observed.machines.iter().any(|it| left_at(observed, it).is_some()) => {
            present(observed).map(ToString::to_string)
        }
        _ => None,
    };
    let secrets = vec![kubeconfig_secret(&desired.cluster)];
    desired.route = server.map(|it| Route { secrets, server: format!("https://{it}"), proxy_url: None });
    tunnel::for_cluster_api(observed, desired)
}

/// An endpoint that does not answer may be a typing error, to which a new controller would send all pods. But a virtual
/// address answers only once a controller has it, so that first one is created.
pub fn blocker(observed: &Observed, step: &Step) -> Option<(Reason, String)> {
    let (problem, former, new) =
        (observed.new_endpoint_problem.as_ref()?, former(observed)?, present(observed)?);
    let awaits_holder = observed.desired.as_ref().is_some_and(|it| is_virtual(&it.config, &new.host))
        && !has_virtual(observed, &new.host);
    let is_held = match step {
        Step::Delete(_) | Step::Settled | Step::Wait(membership::Cause::IsEndpoint(_)) => true,
        _ => step.needs_new_machine() && !awaits_holder,
    };
    let remedy = if awaits_holder {
        "only new controllers get this virtual address, so add or replace one"
    } else {
        "make the new endpoint forward to the controllers"
    };
    let message = format!(
        "the cluster does not answer at its new endpoint {new}, so the kubeconfig keeps {former}; {remedy}, or set \
         spec.controlPlaneEndpoint of the Cluster back ({problem})"
    );
    is_held.then_some((reconciled::NEW_ENDPOINT_UNREACHABLE, message))
}

/// The rest of a move.
pub fn advice(observed: &Observed) -> Option<String> {
    let former = observed.machines.iter().find_map(|it| left_at(observed, it))?;
    if observed.new_endpoint_problem.is_some() {
        return Some(format!(
            "the move from {former} waits until the cluster answers at {}",
            present(observed)?
        ));
    }
    let names: Vec<_> =
        observed.machines.iter().filter(|it| left_at(observed, it).is_some()).map(OwnMachine::name).collect();
    Some(format!(
        "the endpoint has changed from {former} to {}, which only new Machines get; replace {} by setting \
         spec.rollout.after, then replace the workers and fetch the kubeconfig again. Keep {former} working \
         until then",
        present(observed)?,
        names.join(", ")
    ))
}

/// The host of `host`, `host:port` or `[host]:port`, in one spelling.
pub fn host_of(address: &str) -> String {
    let bare = |text: &str| Some(text.trim_matches(['[', ']']).parse::<IpAddr>().ok()?.to_string());
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    bare(address).or_else(|| bare(host)).unwrap_or_else(|| host.to_ascii_lowercase())
}

fn is_virtual(config: &ClusterConfig, address: &str) -> bool {
    config.virtual_addresses().any(|it| it.to_string() == host_of(address))
}

fn has_virtual(observed: &Observed, address: &str) -> bool {
    observed.joined().filter_map(OwnMachine::k0s_config).any(|it| is_virtual(it, address))
}

/// Whether neither another controller nor a new one would take this virtual address over.
fn is_last_holder(observed: &Observed, machine: &OwnMachine, address: &str) -> bool {
    let holds = |it: &&OwnMachine| {
        !it.object.is_deleting() && it.k0s_config().is_some_and(|it| is_virtual(it, address))
    };
    observed.desired.as_ref().is_some_and(|it| !is_virtual(&it.config, address))
        && observed.joined().filter(holds).map(OwnMachine::name).eq([machine.name()])
}

/// A new controller that claims the address of a member would be cut off from it, and take the quorum along.
pub fn taken_address(observed: &Observed) -> Option<String> {
    let desired = &observed.desired.as_ref()?.config;
    observed.joined().filter(|it| it.is_remote() && it.k0s_config().is_some()).find_map(|machine| {
        let mut own = machine.addresses().map(|it| &it.address);
        let address = own.find(|it| is_virtual(desired, it) && !has_virtual(observed, it))?;
        Some(format!(
            "spec.k0sConfigSpec.k0s.spec.network.controlPlaneLoadBalancing: the virtual address {address} belongs to the \
             host of Machine {}; choose an unused one",
            machine.name()
        ))
    })
}

/// The present or former endpoint that would go away with this Machine. Other providers also list floating addresses on
/// a Machine, and an address that all hosts have, such as loopback or that of a NAT, outlives each of them.
pub fn held_by(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let configured = machine.k0s_config().and_then(config::external_address);
    let all =
        [present(observed).map(|it| &*it.host), former(observed), left_at(observed, machine), configured];
    all.into_iter().flatten().map(host_of).find(|host| {
        let owners = observed.joined().filter(|it| it.addresses().any(|it| host_of(&it.address) == *host));
        if has_virtual(observed, host) {
            return is_last_holder(observed, machine, host);
        }
        machine.is_remote()
            && owners.map(OwnMachine::name).eq([machine.name()])
            && !host.parse().is_ok_and(|it: IpAddr| it.is_loopback())
    })
}

/// Why that Machine stays. Only the user knows whether all clients have moved.
pub fn why_held(observed: &Observed, name: &str) -> String {
    let host = observed.machine(name).and_then(|it| held_by(observed, it)).unwrap_or_default();
    let why = if present(observed).is_some_and(|it| host_of(&it.host) == host) {
        "is the endpoint; undo the change or repair the host, or first move spec.controlPlaneEndpoint of the Cluster \
         to a load balancer or a virtual address"
    } else {
        "was the endpoint; first replace the workers and kubeconfigs that still use it"
    };
    format!(
        "Machine {name} is not deleted, because its address {host} {why}. To remove the Machine anyway, \
         delete it or annotate it with {ANNOTATION_DELETE_MACHINE}=true, which cuts off everything that \
         still uses this address"
    )
}
