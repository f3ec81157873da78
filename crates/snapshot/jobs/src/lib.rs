//! Builds the Jobs that take, check, restore and delete snapshots, and reads how they ended.
//!
//! A Job gets at most one file's key and URLs for the files it needs: no secret access key, none of the user's identities
//! and no service account token. This crate is pure, and does not know when a Job is due.

mod outcome;
mod placement;
mod pod;
mod request;
#[cfg(test)]
mod tests;
mod work;

pub use api::records::SNAPSHOT_JOB as LABEL;
pub use outcome::{JobFacts, Outcome, PodFacts, outcome};
pub use placement::Placement;
pub use request::{Objects, Request, job_name};
pub use work::{File, Source, Volume, Work};

/// Annotation of a Job: what the namespace has had against its pod in a dry run.
const REFUSAL: &str = "k0smotron.io/pod-refusal";

/// The container whose termination message is the report.
pub const CONTAINER: &str = "snapshot";
