//! Validation of each kind (H-3).
//!
//! These checks include those of the API server, because objects that were stored before a check existed reach the
//! controllers too.

mod backup;
mod control_plane;
mod host;
mod hosted;
mod ignition;
pub(crate) mod k0s_config;
pub(crate) mod node_address;
pub(crate) mod patches;
mod pod_security;
mod pooled_remote_machine;
mod provision_job;
mod remote_machine;
pub(crate) mod routing;
mod storage;
pub(crate) mod text;
mod token;
mod tunnel;
mod volumes;
mod windows;

use cluster_api::{Validate, ValidationError, WithoutRules};

use crate::{
    HostedCluster, JoinTokenRequest, K0sControlPlane, K0sControllerConfig, K0sWorkerConfig,
    K0smotronControlPlane, RemoteCluster, RemoteMachine,
};

/// Validates objects of these kinds by their spec alone.
macro_rules! validate_spec {
    ($($kind:ty),*) => {$(
        impl Validate for $kind {
            fn errors(&self) -> Vec<ValidationError> {
                self.spec.errors()
            }

            fn errors_of_change(&self, former: &Self) -> Vec<ValidationError> {
                self.spec.errors_of_change(&former.spec)
            }
        }
    )*};
}

validate_spec!(K0sControlPlane, K0sWorkerConfig, RemoteMachine, JoinTokenRequest);
validate_spec!(crate::Snapshot);

impl Validate for K0sControllerConfig {
    fn errors(&self) -> Vec<ValidationError> {
        let mut errors = self.spec.errors();
        // A controller has joined with this configuration, which outweighs our checks of it (I-32).
        if self.metadata.annotations.as_ref().is_some_and(|all| all.contains_key(crate::records::COPY_OF)) {
            errors.retain(|error| !error.path.starts_with("spec.k0s."));
        }
        errors
    }

    fn errors_of_change(&self, former: &Self) -> Vec<ValidationError> {
        self.spec.errors_of_change(&former.spec)
    }
}

impl Validate for HostedCluster {
    fn errors(&self) -> Vec<ValidationError> {
        hosted::errors(&self.spec, &self.metadata)
    }

    fn errors_of_change(&self, former: &Self) -> Vec<ValidationError> {
        self.spec.errors_of_change(&former.spec)
    }
}

impl Validate for K0smotronControlPlane {
    fn errors(&self) -> Vec<ValidationError> {
        hosted::errors(&self.spec, &self.metadata)
    }

    fn errors_of_change(&self, former: &Self) -> Vec<ValidationError> {
        self.spec.errors_of_change(&former.spec)
    }
}

impl WithoutRules for RemoteCluster {}
