//! The kind `K0sControllerConfig`. What it has in common with workers is declared in [`super::worker_config`].

use super::worker_config::{self, data_secret_available as common};
use super::{ConditionType, KindReasons};

/// The reasons of the condition `DataSecretAvailable` that only controllers have.
pub mod data_secret_available {
    constants! {
        MACHINE_DELETING "MachineDeleting" {
            meaning: "The Machine is being deleted, so it gets no bootstrap data.",
            next: "Cluster API deletes the config with its Machine.",
            remedy: "",
        }
        WAITING_FOR_KEYS "WaitingForKeys" {
            meaning: "Secrets with the CAs, the service account key or the tunnel of the Cluster are missing or incomplete.",
            next: "The manager looks again every 15 seconds.",
            remedy: "With a K0sControlPlane, read its conditions CertificatesAvailable and TunnelReady. \
                     Without one, create the missing Secrets yourself, with tls.crt and tls.key, and leave \
                     spec.tunneling disabled.",
        }
        WAITING_FOR_FIRST_CONTROLLER "WaitingForFirstController" {
            meaning: "Another Machine initializes the cluster.",
            next: "This Machine joins once the cluster is running.",
            remedy: "If that Machine has been deleted and there is no K0sControlPlane, make sure that its \
                     host does not run k0s. Then delete the lock, which is the ConfigMap that the message \
                     names.",
        }
        WAITING_FOR_CONTROLLER "WaitingForController" {
            meaning: "The cluster is initialized, but there is no controller through which this one can join.",
            next: "The manager waits for such a controller, and never initializes the cluster a second time.",
            remedy: "If this lasts, check that a controller is healthy with `kubectl describe \
                     k0scontrolplane NAME`, and that the load balancer forwards the k0s API port, by default \
                     9443.",
        }
    }
}

pub(super) const KIND: KindReasons = KindReasons {
    kind: "K0sControllerConfig",
    conditions: &[
        ConditionType {
            reasons: &[
                common::AVAILABLE,
                common::JOINED,
                common::GENERATING,
                common::DATA_SECRET_GENERATION_FAILED,
                common::WAITING_FOR_CLUSTER,
                common::WAITING_FOR_INFRASTRUCTURE,
                common::WAITING_FOR_ENDPOINT,
                common::WAITING_FOR_CONTENT,
                common::CONTENT_TOO_LARGE,
                common::LEGACY_JINJA,
                common::WORKLOAD_CLUSTER_UNREACHABLE,
                data_secret_available::MACHINE_DELETING,
                data_secret_available::WAITING_FOR_KEYS,
                data_secret_available::WAITING_FOR_FIRST_CONTROLLER,
                data_secret_available::WAITING_FOR_CONTROLLER,
            ],
            ..worker_config::KIND.conditions[0]
        },
        worker_config::KIND.conditions[1],
        worker_config::KIND.conditions[2],
    ],
    events: worker_config::KIND.events,
};
