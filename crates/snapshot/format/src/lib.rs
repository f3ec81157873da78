//! What the manager and its snapshot Jobs agree on: keys, places in a bucket, tasks and reports.
//!
//! Whatever a release has stored stays readable (docs/reference/snapshot-format.md), and no `Debug` output or [`Failure`] holds a key
//! or a signed URL. This crate knows nothing of Kubernetes, opens no connection and reads no clock.

mod extension;
mod failure;
mod hidden;
mod keys;
mod proxy;
mod report;
mod session;
mod store;
pub mod task;
#[cfg(test)]
mod tests;

pub use extension::{Extension, Origin};
pub use failure::{Cause, Failure};
pub use hidden::Hidden;
pub use keys::{FileKey, IDENTITY_KEY, Identities, Keys, PURPOSES, Pair, encryptor};
pub use report::{Report, message, read_message};
pub use session::{NoSession, Role, Session};
pub use store::{Bucket, Method, Store, copy_path, file_path, manifest_path};
pub use task::Storage;

/// The version of the format in which snapshots without an [`Extension`] are written.
pub const FORMAT: u32 = 1;
const EXTENDED: u32 = 2;

/// The size of the largest file, which is what S3 accepts in one request.
pub const MAX_SIZE: u64 = 5 << 30;

/// The arguments of `openssl` that open a copy for a host, except the passphrase and the files.
pub const OPENSSL_ARGUMENTS: &str = "enc -d -aes-256-ctr -pbkdf2 -md sha256";

/// Refuses a format that this release cannot read.
pub(crate) fn check_format(format: u32) -> Result<(), Failure> {
    if [FORMAT, EXTENDED].contains(&format) {
        return Ok(());
    }
    let detail =
        format!("the snapshot has format {format}, and this release reads formats {FORMAT} and {EXTENDED}");
    Err(Failure::new(Cause::UnknownFormat, detail))
}
