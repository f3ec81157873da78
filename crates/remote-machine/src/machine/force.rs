//! Annotation `k0smotron.io/force-provision`: the host is taken from its present owner.

use api::remote_machine::RemoteMachine;
use kube::api::{Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use reconcile::FieldManager;
use serde_json::json;

use super::route::Route;
use crate::failure::{Failure, Reason};
use crate::host::Job;
use crate::names::FORCE_PROVISION;

/// The owner from whom the host may be taken.
///
/// The user means whoever owns the host now. That owner is written into the annotation before anything is done on the
/// host, so an attempt that fails or is interrupted can be repeated, but takes the host from nobody who has got it
/// since.
pub(super) async fn owner_to_replace(
    client: kube::Client,
    remote: &RemoteMachine,
    route: &Route,
    job: &Job,
) -> Result<Option<String>, Failure> {
    let failure = |error: kube::Error| {
        let error = reconcile::error_chain(&error);
        let why =
            format!("cannot write the present owner of the host to annotation {FORCE_PROVISION}: {error}");
        Failure::new(Reason::InternalError, why)
    };
    let api: Api<RemoteMachine> = Api::namespaced(client, &remote.namespace().unwrap_or_default());
    let name = remote.name_any();
    // The cache may still show the user's value after it was replaced.
    let live = api.get(&name).await.map_err(failure)?;
    let value = live.annotations().get(FORCE_PROVISION).cloned();
    if value.as_deref() != Some("true") {
        return Ok(value);
    }
    let owner = route.present_owner(job).await?;
    let how =
        PatchParams { field_manager: Some(FieldManager::OPERATOR.name().into()), ..PatchParams::default() };
    let patch =
        json!({"metadata": {"uid": remote.metadata.uid, "annotations": {FORCE_PROVISION: owner.clone()}}});
    api.patch(&name, &how, &Patch::Merge(&patch)).await.map_err(failure)?;
    Ok(Some(owner))
}
