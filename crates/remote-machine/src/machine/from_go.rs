//! The clean-up of a host that the Go implementation has bootstrapped (T-26).

use super::RemoteMachines;
use super::observe::Observed;
use crate::host::CleanUp;
use crate::names::CLEAN_UP;

/// Go recorded nothing, so the bootstrap data tells where the join token and the configuration are. Cluster API deletes
/// that data only after the RemoteMachine.
pub(super) async fn with_files(
    controller: &RemoteMachines,
    observed: &Observed,
    mut job: CleanUp,
) -> anyhow::Result<CleanUp> {
    if observed.annotation(CLEAN_UP).is_none() && job.facts.role.is_some() {
        let payload = controller.payload(observed).await?.and_then(Result::ok);
        job.facts.files = takeover::hosts::files_to_remove(payload.map(|it| it.facts.files));
    }
    Ok(job)
}
