//! Changes after which a pod that contains its database would serve an empty one.

use std::collections::BTreeMap;
use std::path::Path;

use cluster_api::ValidationError;
use hosted_storage::Location;
use k0s::ClusterConfig;
use k0s::names::DATA_DIR;
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::names::SQLITE_DATA;
use crate::resources::nats;

/// Whether the only replica must stay alone, because its data source is not known to name a server. The schema cannot
/// refuse more replicas, because the data source may be in a Secret.
pub fn forbids_second_pod(observed: &Observed) -> bool {
    !observed.storage().allows_second_pod()
        && observed.control_plane.as_ref().is_some_and(|set| set.fact.replicas == 1)
}

/// Whether a mount of the user has sqlite, and not the data volume. Patches show only in the StatefulSet.
pub fn is_on_another_volume(observed: &Observed) -> bool {
    let covers = |path: &str| Path::new(path).starts_with(SQLITE_DATA);
    let set = observed.control_plane.as_ref().map(|set| &set.fact);
    let set = set.filter(|set| set.template.contains(&format!("\"{SQLITE_DATA}")));
    observed.storage().is_in_pod()
        && (observed.spec.mounts.iter().any(|mount| covers(&mount.path))
            || set.is_some_and(|set| mounts(&set.template()["spec"]).any(|(path, _)| covers(path))))
}

/// Whether a new cluster has a data source that names no server, and has not asked for an emptyDir.
pub fn must_be_on_a_volume(observed: &Observed) -> bool {
    let storage = observed.storage();
    storage.is_in_pod()
        && storage.has_data_source()
        && storage.location() != Location::Pod
        && observed.is_new()
}

/// An error if such a data source keeps the database on none of the pod's volumes (H-158).
pub fn outside_the_volumes(observed: &Observed, source: &str) -> Option<ValidationError> {
    let config = json!({"spec": {"storage": {"type": "kine", "kine": {"dataSource": source.trim()}}}});
    let place = k0s::misplaced_database(&ClusterConfig::from_user(Some(&config)).ok()?, DATA_DIR)?.place;
    let mut folders = observed.spec.mounts.iter().map(|mount| &*mount.path).chain([DATA_DIR]);
    // kine runs in the data directory.
    let is_kept = folders.any(|folder| Path::new(DATA_DIR).join(&place).starts_with(folder));
    let remedy = format!(
        "the data source keeps the database in {place}, which ends with the container; name a place below {DATA_DIR}, or \
         add the option noEmbed if you mean a NATS server"
    );
    (!is_kept).then(|| ValidationError::new("spec.storage.kine", "", remedy))
}

/// An error if a new mount would cover the database, or if the one in which it was created would change.
pub fn changed_mount(observed: &Observed, desired: &Desired<'_>) -> Option<ValidationError> {
    let database =
        if desired.runs_nats() { nats::DATA } else { desired.storage.is_in_pod().then_some(SQLITE_DATA)? };
    // The last valid spec must stay valid, even if somebody has edited the StatefulSet.
    if !observed.followed.is_current() || !observed.has_served() {
        return None;
    }
    // Few clusters have such a mount, so the others are spared decoding their template in each reconcile.
    let set = &observed.control_plane.as_ref()?.fact;
    let last_part = &database[database.rfind('/')?..];
    let template = if set.template.contains(last_part) { set.template() } else { Value::Null };
    let live = below(database, mounts(&template["spec"]));
    let new = below(database, desired.volumes.iter().map(|it| (&*it.path, &it.volume)));
    let remedy =
        if let Some((path, volume)) = live.iter().find(|(path, volume)| new.get(*path) != Some(volume)) {
            format!("the database would stay behind; restore the mount of {volume} at {}", path.display())
        } else {
            let path = new.keys().find(|path| !live.contains_key(*path))?;
            format!("a mount at {} would hide the database; choose a path outside {database}", path.display())
        };
    Some(ValidationError::new("spec.mounts", "", remedy))
}

/// Paths and volumes of the main container, without those from claim templates.
pub(crate) fn mounts(pod: &Value) -> impl Iterator<Item = (&str, &Value)> {
    pod["containers"][0]["volumeMounts"].as_array().into_iter().flatten().filter_map(|mount| {
        let volume = pod["volumes"].as_array()?.iter().find(|volume| volume["name"] == mount["name"])?;
        Some((mount["mountPath"].as_str()?, volume))
    })
}

/// The mounts at or below a directory.
fn below<'a>(
    directory: &str,
    mounts: impl Iterator<Item = (&'a str, &'a Value)>,
) -> BTreeMap<&'a Path, String> {
    let inside = mounts.filter(|(path, _)| Path::new(path).starts_with(directory));
    inside.map(|(path, volume)| (Path::new(path), describe(volume))).collect()
}

/// The kind of a volume and the place of its data. To the other fields the API server adds defaults.
fn describe(volume: &Value) -> String {
    let mut words = Vec::new();
    for (kind, source) in volume.as_object().into_iter().flatten().filter(|(_, value)| value.is_object()) {
        words.push(kind.as_str());
        words.extend(["claimName", "server", "path"].iter().filter_map(|field| source[field].as_str()));
    }
    words.join(" ")
}
