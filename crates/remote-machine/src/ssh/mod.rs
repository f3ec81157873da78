//! The SSH client.
//!
//! It promises: nothing is sent before the SSH host key is accepted; every step has a time limit; keys of
//! all usual types and file formats can be used to log in. It does not know what is run on the host.
//!
//! Files are not sent by SFTP, because its server runs as the user who has logged in, and that user may not be allowed
//! to write them. They are the standard input of a shell that has the privileges.

mod algorithms;
mod connection;
mod handshake;
mod host_key;
mod jump;
mod rsa;
mod shared;
mod user_key;

pub use connection::{Connection, Target, fingerprint_of};
pub(crate) use connection::{Live, Output};
pub(crate) use host_key::pins_of;
pub use host_key::{Trust, pins};
pub use jump::{Jump, fingerprint_of_jump_host};
pub use user_key::UserKey;
