//! The kinds of the API group `k0smotron.io`.

pub mod hosted;
pub mod join_token_request;
pub mod quorum;
pub mod snapshot;
