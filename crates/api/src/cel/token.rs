//! Validation rules of JoinTokenRequests.

use schemars::Schema;

use super::{IS_DURATION, field_rule};

pub(crate) fn join_token_request_spec(schema: &mut Schema) {
    field_rule(
        schema,
        "expiry",
        IS_DURATION,
        "expiry must be a duration such as 90m or 1h30m; 0s means never",
    );
}
