//! Applies that leave a map empty.
//!
//! When an applied map of a custom resource loses its last key, the API server turns it into `null` and refuses that.
//! Leaving the map out would change the meaning of one such as `emptyDir: {}`, so a patch empties it first.

use kube::api::{Api, DynamicObject, Patch, PatchParams};
use serde_json::json;

/// A server-side apply that also works for such an object.
pub async fn apply(
    api: &Api<DynamicObject>,
    name: &str,
    how: &PatchParams,
    desired: &DynamicObject,
) -> kube::Result<DynamicObject> {
    let sent = api.patch(name, how, &Patch::Apply(desired)).await;
    // The patch has no precondition, and would outdate that of the apply.
    let refusal = sent.as_ref().err().filter(|_| desired.metadata.resource_version.is_none());
    let Some(patch) = refusal.and_then(|error| patch(error, desired)) else { return sent };
    if api.patch(name, &PatchParams { force: false, ..how.clone() }, &patch).await.is_err() {
        return sent;
    }
    api.patch(name, how, &Patch::Apply(desired)).await
}

/// The patch that empties the maps which the API server has refused and which are empty in `desired`, if there are any.
fn patch(error: &kube::Error, desired: &DynamicObject) -> Option<Patch<()>> {
    let kube::Error::Api(status) = error else { return None };
    let causes = status.details.as_ref()?.causes.iter();
    let operations: Vec<_> = causes
        .map(|cause| format!("/{}", cause.field.replace('.', "/")))
        .filter(|path| desired.data.pointer(path) == Some(&json!({})))
        .map(|path| json!({"op": "replace", "path": path, "value": {}}))
        .collect();
    (!operations.is_empty()).then(|| serde_json::from_value(operations.into()).ok())?.map(Patch::Json)
}
