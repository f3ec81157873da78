//! Work on a host to which the manager has no connection. The usual scripts, with their lock and marks, are packed into
//! one file, and a [`Courier`] runs it there, perhaps more than once.
//!
//! A batch goes ahead by itself only where nothing is in doubt. Otherwise it reports what it has found, and the rules
//! for SSH decide. A second batch carries out that decision, unless the host has changed since.

mod clean_up;
mod provision;

use std::time::Duration;

pub use clean_up::clean_up;
use cluster_api::names::BOOTSTRAP_SENTINEL;
pub use provision::{log_in, present_owner, provision};
use zeroize::Zeroizing;

use super::inspection::Inspection;
use super::script::{COMMON, LOCK, STOP, assignments};
use super::{lock, redact_lines};
use crate::failure::{Failure, Reason};

/// Takes scripts to a host.
pub trait Courier: Sync {
    /// Runs the script with `sh`, and returns its report, even if that tells of a failure.
    fn deliver(&self, batch: Batch) -> impl Future<Output = Result<String, Failure>> + Send;

    /// Whether scripts need the privileges of root (`spec.useSudo`).
    fn privileged(&self) -> bool;
}

/// What a batch is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A check that changes nothing on the host.
    Check,
    Provision,
    CleanUp,
}

/// A script for a host.
pub struct Batch {
    /// What it is for.
    pub purpose: Purpose,
    /// The script's text, with the secrets of the bootstrap.
    pub script: Zeroizing<String>,
    /// How long it may run.
    pub limit: Duration,
}

impl std::fmt::Debug for Batch {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "<{} bytes>", self.script.len())
    }
}

/// The text of a batch. All of its scripts get the `shared` variables, and only `body` gets its `own`.
fn script(
    courier: &impl Courier,
    shared: &[(&str, &str)],
    own: &[(&str, &str)],
    body: &str,
) -> Zeroizing<String> {
    let frame = assignments(&[
        ("PRIVILEGED", word(courier.privileged())),
        ("VARIABLES", &assignments(&[shared, &[("SENTINEL", BOOTSTRAP_SENTINEL)]].concat())),
        ("S_COMMON", COMMON),
        ("S_LOCK", LOCK),
        ("S_STOP", STOP),
    ]);
    (frame + &assignments(own) + include_str!("frame.sh") + body).into()
}

fn word(yes: bool) -> &'static str {
    if yes { "yes" } else { "no" }
}

/// What a batch has reported: the first word, the rest of that line, and the other lines.
struct Report<'a> {
    outcome: &'a str,
    detail: &'a str,
    rest: &'a str,
}

impl<'a> Report<'a> {
    fn of(text: &'a str) -> Self {
        let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
        let (outcome, detail) = first.split_once(' ').unwrap_or((first, ""));
        Self { outcome, detail, rest }
    }

    fn inspection(&self) -> Result<Inspection, Failure> {
        match Inspection::parse(self.rest) {
            Some(found) if found.hidden => Err(unwritable("/var/lib/k0smotron")),
            Some(found) => Ok(found),
            None => {
                Err(Failure::new(Reason::JobFailed, "the report of the Job about the host is incomplete"))
            }
        }
    }

    /// The failures that any batch can have. `reason` is for a script that has failed.
    fn failure(&self, reason: Reason, owner: &str) -> Failure {
        let why = redact_lines(self.rest, &[]);
        match self.outcome {
            "busy" => lock::busy(self.detail, owner),
            "unwritable" => unwritable(&why),
            "denied" => Failure::new(
                Reason::PrivilegeDenied,
                format!(
                    "spec.useSudo is true, but the user cannot become root: {why}; allow sudo without a password and \
                     without requiretty, or set another spec.user"
                ),
            ),
            "system" => Failure::new(
                Reason::UnsupportedBootstrapFormat,
                format!("the host runs {why:?}; spec.provisionJob supports only Linux hosts"),
            ),
            _ => Failure::new(reason, why),
        }
    }
}

fn unwritable(what: &str) -> Failure {
    let remedy = "set spec.useSudo: true or another spec.user, and check that the file system is writable";
    Failure::new(Reason::PrivilegeDenied, format!("the user cannot write to {what}; {remedy}"))
}

fn changed() -> Failure {
    Failure::new(Reason::HostBusy, "the host has changed between two Jobs, and is inspected again")
}
