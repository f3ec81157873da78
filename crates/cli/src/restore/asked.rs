//! What a restore asks of the user. `status.restore` says it; an older manager says it only in the condition's message.

use api::backup::REINITIALIZE;
use api::reasons::cluster::restoring;
use serde_json::Value;

use crate::object::{condition, items, name, text, uid};

/// After a rollback of the manager, the field may stay behind.
fn status(control_plane: &Value) -> Option<&Value> {
    let status = control_plane.pointer("/status/restore")?;
    (status["observedGeneration"] == condition(control_plane, restoring::TYPE)["observedGeneration"])
        .then_some(status)
}

fn message(control_plane: &Value) -> &str {
    text(condition(control_plane, restoring::TYPE), "/message")
}

/// The value of the annotation that the manager offers.
pub fn confirmation(control_plane: &Value, keeps_identity: bool) -> Option<&str> {
    if let Some(status) = status(control_plane) {
        let of_migration = status["confirmationToKeepIdentity"].as_str().filter(|_| keeps_identity);
        return of_migration.or(status["confirmation"].as_str());
    }
    let rest = message(control_plane).rsplit_once(&format!("{REINITIALIZE}="))?.1;
    rest.split(|it: char| !it.is_ascii_alphanumeric()).next().filter(|it| !it.is_empty())
}

/// Whether the status lists anything to delete.
pub fn names_objects(control_plane: &Value) -> bool {
    status(control_plane).is_some_and(|status| !items(status, "/awaitedDeletions").is_empty())
}

/// Whether the manager waits for the deletion of this PVC, pod or Machine.
pub fn is_in_the_way(control_plane: &Value, object: &Value) -> bool {
    if let Some(status) = status(control_plane) {
        return items(status, "/awaitedDeletions").iter().any(|it| it["uid"] == uid(object));
    }
    match message(control_plane).split_once("kubectl delete pvc -n ") {
        // The first word is the namespace.
        Some((_, rest)) => {
            rest.split(';').take(1).flat_map(|it| it.split(' ')).skip(1).any(|it| it == name(object))
        }
        None => items(object, "/metadata/ownerReferences").iter().any(|it| it["uid"] == uid(control_plane)),
    }
}
