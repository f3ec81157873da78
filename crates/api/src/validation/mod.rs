//! Validation of each kind (H-3).
//!
//! These checks include those of the API server, because objects that were stored before a check existed reach the
//! controllers too.

mod control_plane;
mod host;
mod hosted;
mod not_yet;
mod pooled_remote_machine;
mod remote_machine;
mod text;
mod token;

use cluster_api::{Validate, ValidationError, WithoutRules};

use crate::{
    HostedCluster, JoinTokenRequest, K0sControlPlane, K0sControllerConfig, K0sWorkerConfig,
    K0smotronControlPlane, RemoteCluster, RemoteMachine,
};

/// Validates objects of these kinds. `$errors` finds the errors of one by itself.
macro_rules! validate {
    ($($kind:ty),* => |$object:ident| $errors:expr) => {$(
        impl Validate for $kind {
            fn errors(&self) -> Vec<ValidationError> {
                let $object = self;
                $errors
            }

            fn errors_of_change(&self, former: &Self) -> Vec<ValidationError> {
                self.spec.errors_of_change(&former.spec)
            }
        }
    )*};
}

validate!(
    K0sControlPlane, K0sControllerConfig, K0sWorkerConfig, RemoteMachine, JoinTokenRequest
    => |object| object.spec.errors()
);
validate!(HostedCluster, K0smotronControlPlane => |object| hosted::errors(&object.spec, &object.metadata));

impl WithoutRules for RemoteCluster {}
