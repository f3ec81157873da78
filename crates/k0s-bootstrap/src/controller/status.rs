//! What users read while a controller waits.

use api::reasons::controller_config::data_secret_available as reasons;
use api::reasons::worker_config::data_secret_available::TYPE;
use api::records::{JOINED_AT, TUNNEL_MANIFEST, init_lock, tunnel_secret};
use reconcile::Condition;

use super::address;
use super::decide::Wait;
use super::observe::Observed;

pub fn waiting(observed: &Observed, wait: &Wait) -> Condition {
    let (reason, message) = match wait {
        Wait::Deletion => (
            reasons::MACHINE_DELETING,
            "the Machine is being deleted, so it gets no bootstrap data".to_owned(),
        ),
        Wait::Keys(names) => (
            reasons::WAITING_FOR_KEYS,
            format!(
                "waiting for tls.crt and tls.key in PEM format in these Secrets: {}; without a K0sControlPlane, \
                 create them yourself",
                names.join(", ")
            ),
        ),
        Wait::Tunnel => (
            reasons::WAITING_FOR_KEYS,
            format!(
                "waiting for the key {TUNNEL_MANIFEST} in Secret {}, which a K0sControlPlane writes; without one, set \
                 spec.tunneling.enabled to false",
                tunnel_secret(&observed.host.cluster_key().name)
            ),
        ),
        Wait::FirstController(name) => (
            reasons::WAITING_FOR_FIRST_CONTROLLER,
            format!("waiting until Machine {name} has initialized the cluster"),
        ),
        Wait::AbandonedLock(name) => (
            reasons::WAITING_FOR_FIRST_CONTROLLER,
            format!(
                "Machine {name} holds the lock for initializing the cluster, but no longer exists; if there \
                 is no K0sControlPlane, make sure that the Machine's host does not run k0s, and delete \
                 ConfigMap {}",
                init_lock(&observed.host.cluster_key().name)
            ),
        ),
        Wait::Member => (
            reasons::WAITING_FOR_CONTROLLER,
            format!(
                "the cluster is initialized already; waiting for a running controller that this one can \
                 join. The K0sControlPlane marks the Machine of such a controller with the annotation \
                 {JOINED_AT}"
            ),
        ),
        Wait::Address => (
            reasons::WAITING_FOR_CONTROLLER,
            format!(
                "{} does not answer with a certificate of the cluster, and no controller that has joined has an IP \
                 address in the status of its Machine; let the load balancer forward that port to the controllers",
                address::of_endpoint(observed).unwrap_or_default()
            ),
        ),
    };
    Condition::new(TYPE, false, reason, message)
}
