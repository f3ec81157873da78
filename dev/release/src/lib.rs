//! The files of a release, except for programs, images and notices, which `hack/release` gets from other tools.
//!
//! Promises: every object in them is one that the manager prints, so none is written twice. The same input gives the same
//! bytes. Nothing needs a network.
//!
//! Does not know what the objects are for.

pub mod charts;
pub mod clusterctl;
mod files;
pub mod install;
pub mod operator;
pub mod plug_in;

pub use files::Files;

/// The tag of this release.
pub const TAG: &str = concat!("v", env!("CARGO_PKG_VERSION"));
/// The address of the repository.
pub const REPOSITORY: &str = env!("CARGO_PKG_REPOSITORY");
/// The address at which the files of this release are published.
pub const ADDRESS: &str =
    concat!(env!("CARGO_PKG_REPOSITORY"), "/releases/download/v", env!("CARGO_PKG_VERSION"));

/// The path of a file of the repository from which this was built.
fn source(path: &str) -> std::path::PathBuf {
    std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}
