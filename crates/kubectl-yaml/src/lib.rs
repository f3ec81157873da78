//! YAML in the dialect of kubectl, which is that of Go's YAML 1.1 library.
//!
//! Promises: [`read`] gives the values that kubectl gets, within a limit on their number, and its errors quote no value.
//! kubectl gets from the text of [`write`] the value that was written.
//!
//! serde-saphyr parses and writes, but its values are not kubectl's: it reads `yEs` as true, keeps the key `on` as text, and
//! lets a merge yield to the keys before it. `convert` would write such differences into users' manifests.
//!
//! Does not know files, their encodings, and what the values mean.

mod read;
mod scalar;
mod write;

pub use read::{Documents, Error, KubeconfigError, kubeconfig, read};
pub use write::{write, write_quoting};
