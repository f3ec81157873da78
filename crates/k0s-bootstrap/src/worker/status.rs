//! What users read while a worker waits.

use api::reasons::worker_config::data_secret_available as reasons;
use reconcile::Condition;

use super::decide::Wait;

pub fn waiting(wait: Wait) -> Condition {
    let (reason, message) = match wait {
        Wait::ControlPlane => (
            reasons::WAITING_FOR_CONTROL_PLANE_INITIALIZATION,
            "waiting until the control plane accepts requests".to_owned(),
        ),
        Wait::Address(why) => (reasons::ADDRESS_NEEDED, why.clone()),
        Wait::Hibernated => (reasons::HIBERNATED, "the control plane is hibernated".to_owned()),
        Wait::Ca(name) => {
            (reasons::WAITING_FOR_CA, format!("waiting for the CA certificate in Secret {name}"))
        }
        Wait::WorkerConfiguration => (
            reasons::WAITING_FOR_WORKER_CONFIGURATION,
            "the control plane has not published any worker configuration yet".to_owned(),
        ),
        Wait::NotServed { desired, served } => (
            reasons::WORKER_MINOR_NOT_SERVED,
            format!(
                "the control plane has no worker configuration {desired} (profile and minor version), only \
                 {}; use the minor version of the control plane, and a worker profile that it defines",
                served.join(", ")
            ),
        ),
    };
    Condition::new(reasons::TYPE, false, reason, message)
}
