//! What a restore asks of the user, in `status.restore`.

use api::reasons::cluster::restoring;
use serde_json::Value;

use crate::object::{condition, items, uid};

/// `status.restore`; null if it answers another spec than the condition does.
fn status(control_plane: &Value) -> &Value {
    let status = &control_plane["status"]["restore"];
    let is_current =
        status["observedGeneration"] == condition(control_plane, restoring::TYPE)["observedGeneration"];
    if is_current { status } else { &Value::Null }
}

/// The value of the annotation that the manager offers.
pub fn confirmation(control_plane: &Value, keeps_identity: bool) -> Option<&str> {
    let status = status(control_plane);
    let of_migration = status["confirmationToKeepIdentity"].as_str().filter(|_| keeps_identity);
    of_migration.or(status["confirmation"].as_str())
}

/// Whether the status lists anything to delete.
pub fn names_objects(control_plane: &Value) -> bool {
    !items(status(control_plane), "/awaitedDeletions").is_empty()
}

/// Whether the manager waits for the deletion of this PVC, pod or Machine.
pub fn is_in_the_way(control_plane: &Value, object: &Value) -> bool {
    items(status(control_plane), "/awaitedDeletions").iter().any(|it| it["uid"] == uid(object))
}
