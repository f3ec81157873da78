//! The condition TunnelReady.

use api::hosted::ServiceType;
use api::reasons::k0s_control_plane::tunnel_ready as reasons;
use api::records::{TUNNEL_MANIFEST, tunnel_secret};
use jiff::{SignedDuration, Timestamp};
use reconcile::Condition;

use super::decide::{Step, awaits_clients, decide, has_clients, not_taken_over};
use super::stored::{self, TunnelRecord};
use super::{FIELD, SERVER, kept, kubeconfigs, name};
use crate::observed::annotations::TUNNEL;
use crate::observed::{Observed, OwnMachine};

/// The time in which a host boots, k0s starts and the image of the client is pulled.
const USUAL_START: SignedDuration = SignedDuration::from_mins(5);

/// `None` without a tunnel.
pub fn condition(observed: &Observed) -> Option<Condition> {
    if let Some(message) = not_taken_over(observed) {
        return Some(Condition::new(reasons::TYPE, false, reasons::NOT_TAKEN_OVER, message));
    }
    let is_enabled = observed.object.spec.k0s_config_spec.tunnel().is_some();
    let (reason, message) = match decide(observed) {
        Step::Keep if let Some(record) = kept::record(observed) => kept::state(observed, &record),
        Step::Keep if !is_enabled && has_clients(observed) => (
            reasons::PENDING,
            "the tunnel stays open until the Machines that have a client are replaced".into(),
        ),
        Step::Keep | Step::Remove if !is_enabled => return None,
        Step::Keep | Step::Remove => {
            (reasons::PENDING, "waiting for a valid spec and the endpoint of the Cluster".into())
        }
        Step::Refuse(reason, why) => (reason, why),
        Step::Expose(_, missing) => (reasons::PENDING, missing),
        Step::Serve(_, record) if observed.tunnel.server.as_ref().is_some_and(|server| server.fact) => {
            connected(observed, &record)
        }
        Step::Serve(_, record) => not_connected(observed, &record),
    };
    Some(Condition::new(
        reasons::TYPE,
        [reasons::CONNECTED, reasons::KEPT].contains(&reason),
        reason,
        message,
    ))
}

/// Whether the condition is worth a warning.
pub fn needs_user(condition: &Condition) -> bool {
    ![reasons::CONNECTED, reasons::KEPT, reasons::PENDING]
        .iter()
        .any(|reason| reason.name == condition.reason)
}

fn connected(observed: &Observed, record: &TunnelRecord) -> (cluster_api::Reason, String) {
    let socket = record.server.socket();
    let former: Vec<_> = record.former.iter().map(stored::Server::socket).collect();
    let former = former.join(", ");
    if awaits_clients(observed).is_some() && !former.is_empty() && is_overdue(observed) {
        let message = format!(
            "the clients still use {former}; let the hosts connect to {socket}, or correct serverAddress or \
             serverNodePort in {FIELD}"
        );
        return (reasons::NOT_REACHED, message);
    }
    let is_of_node = record.detected && record.server.service_type == ServiceType::NodePort;
    let kubeconfig = observed.tunnel.kubeconfig.as_ref();
    let leads_elsewhere =
        kubeconfig.is_some_and(|it| it.fact.server != kubeconfigs::internal_server(observed));
    let notes = [
        Some(format!("clients connect to {socket}")),
        (!former.is_empty()).then(|| format!("{former} stays open until none uses it")),
        is_of_node.then(|| {
            format!(
                "the tunnel ends with the node that has this address, so set {FIELD}.serverAddress to a DNS name or a \
                 load balancer"
            )
        }),
        (observed.workload.why_not().is_some() && leads_elsewhere && observed.is_initialized())
            .then(|| format!("to let Cluster API use the tunnel, delete Secret {}-kubeconfig", observed.cluster_name())),
    ];
    (reasons::CONNECTED, notes.into_iter().flatten().collect::<Vec<_>>().join("; "))
}

fn not_connected(observed: &Observed, record: &TunnelRecord) -> (cluster_api::Reason, String) {
    // A worker needs a token, which cannot be created without a way to the API.
    let has_worker = observed.workers > 0 && observed.is_initialized();
    if !observed.has_kubelets() && !has_worker {
        let message = "the tunnel client is a pod, and there is no node that could run it; add --enable-worker to \
             spec.k0sConfigSpec.args";
        return (reasons::NEEDS_NODE, message.to_owned());
    }
    let then = match (observed.is_initialized(), kubeconfigs::is_only_way(observed)) {
        (false, _) => ", and then delete the Machine".to_owned(),
        (true, false) => String::new(),
        (true, true) => format!(
            ", and copy the key {TUNNEL_MANIFEST} of Secret {} to manifests/k0smotron-tunneling/manifest.yaml in the data \
             directory of each controller",
            tunnel_secret(observed.cluster_name())
        ),
    };
    let message = format!(
        "no client is connected to {}; if this lasts, check the pod of Deployment {} here and the pods of Deployment \
         kube-system/frpc in the workload cluster, whose nodes must also reach the endpoint {}. If the hosts cannot reach the \
         first address, correct {FIELD}.serverAddress{then}",
        record.server.socket(),
        name(observed, SERVER),
        record.endpoint
    );
    (if is_overdue(observed) { reasons::NOT_REACHED } else { reasons::PENDING }, message)
}

/// When the newest controller has had the time to start its client.
pub(crate) fn overdue_at(observed: &Observed) -> Option<Timestamp> {
    let newest = observed.machines.iter().filter(|it| it.has(TUNNEL)).map(OwnMachine::created).max()?;
    newest.checked_add(USUAL_START).ok()
}

pub fn is_overdue(observed: &Observed) -> bool {
    overdue_at(observed).is_some_and(|at| at <= observed.now)
}
