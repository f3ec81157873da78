//! A `k0smotron.io` Cluster whose deletion waits for a Snapshot (H-123). It is no longer applied by then, but users go on
//! editing and reading only the control plane.

use api::backup::{Backup, Before, SKIP_SNAPSHOT};
use api::hosted::HostedCluster;
use api::reasons::cluster::deleting;
use cluster_api::conditions::find;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};

use super::observe::Observed;

/// Passes on `spec.backup`, and the annotation that skips the Snapshot. An invalid value must not hold up the deletion.
pub fn pass_on(observed: &Observed) -> Option<Effect> {
    let (hosted, cluster) = (observed.hosted.as_ref().filter(|it| it.ours)?, observed.cluster.as_ref()?);
    let (theirs, ours) = (hosted.backup.as_ref(), observed.spec.backup.as_ref());
    let asks = |backup: Option<&Backup>| backup.is_some_and(|it| it.may_wait_for(Before::Deletion));
    let mut patch = json!({});
    if theirs != ours && ours.is_none_or(|it| it.errors().is_empty()) {
        patch["spec"]["backup"] = replacing(&json!(theirs), &json!(ours));
    }
    let skip = observed.confirmations.get(SKIP_SNAPSHOT);
    if skip.is_some() && skip != hosted.skipped_snapshot.as_ref() {
        patch["metadata"]["annotations"][SKIP_SNAPSHOT] = json!(skip);
    }
    ((asks(theirs) || asks(ours)) && patch != json!({})).then(|| Effect::Patch {
        what: ObjectId::of::<HostedCluster>(&observed.namespace, &cluster.name),
        guard: Guard::Uid(hosted.uid.clone()),
        patch,
    })
}

/// The merge patch that turns one value into another.
fn replacing(former: &Value, next: &Value) -> Value {
    let mut patch = next.clone();
    for (key, value) in former.as_object().filter(|_| next.is_object()).into_iter().flatten() {
        patch[key] = replacing(value, &next[key]);
    }
    patch
}

/// The end of a message about that deletion.
pub fn detail(observed: &Observed) -> String {
    let theirs = observed.hosted.as_ref().and_then(|it| find(&it.status.conditions, deleting::TYPE));
    let reasons = [deleting::TAKING_SNAPSHOT, deleting::SNAPSHOT_FAILED];
    let waiting = theirs.filter(|it| reasons.iter().any(|reason| it.reason == *reason));
    waiting.map_or_default(|it| format!(": {}", it.message))
}
