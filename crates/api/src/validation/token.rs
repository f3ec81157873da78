//! Validation of the spec of JoinTokenRequests.

use cluster_api::{Validate, ValidationError};

use crate::join_token_request::JoinTokenRequestSpec;

impl Validate for JoinTokenRequestSpec {
    fn errors(&self) -> Vec<ValidationError> {
        let mut errors = Vec::new();
        if self.cluster_name.is_empty() {
            errors.push(ValidationError::new(
                "spec.clusterName",
                "",
                "is required: the name of a k0smotron.io Cluster in this namespace",
            ));
        }
        if self.lifetime().is_none() {
            errors.push(ValidationError::new(
                "spec.expiry",
                self.expiry.as_deref().unwrap_or_default(),
                "must be a duration such as 90m or 1h30m; 0s means never",
            ));
        }
        errors
    }

    /// The API server refuses all changes after the token was issued, which the status tells. Before that, any is fine.
    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}
