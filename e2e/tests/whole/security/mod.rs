//! Personal kubeconfigs, the audit log and encrypted Secrets. These scenarios need real k0s.
//!
//! Scenarios `security-access`, `security-audit`, `security-encryption`, `security-on-machines`. Each has the module of
//! its name.

mod access;
mod audit;
mod encryption;
mod on_machines;
mod rotations;

use anyhow::{Result, bail};

use crate::support::TestRun;

pub const PREFIX: &str = "security-";

pub async fn scenario(run: &TestRun, name: &str) -> Result<()> {
    match name.trim_start_matches(PREFIX) {
        "access" => Box::pin(access::run(run)).await,
        "audit" => Box::pin(audit::run(run)).await,
        "encryption" => Box::pin(encryption::run(run)).await,
        "on-machines" => Box::pin(on_machines::run(run)).await,
        "rotations" => Box::pin(rotations::run(run)).await,
        _ => bail!("there is no scenario {name}"),
    }
}
