//! Effective values of fields that a user left unset. They are computed where they are used and never written into
//! the object, so that the spec keeps showing what the user wrote.
//!
//! Zero values in stored specs (empty strings, size `0`, `replicas: 0`) count as unset. So does an image
//! that equals the default of the schema (H-1): the API server writes that default into every object, so it does not
//! mean that the user chose it.

mod backup;
mod control_plane;
mod host;
mod hosted;
mod join_token_request;
mod max_size;
mod remote_machine;
mod routing;
mod s3;
mod tunnel;

pub use backup::BackupSource;
pub use control_plane::RANDOM_LETTERS;
pub use host::*;
pub use hosted::*;
pub use remote_machine::*;
pub use routing::{PROXY_IMAGE, Routing};
pub use tunnel::{FRPC_IMAGE, FRPS_IMAGE};

fn non_empty(text: Option<&String>) -> Option<&str> {
    text.map(String::as_str).filter(|text| !text.is_empty())
}
