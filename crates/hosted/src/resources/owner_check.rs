//! A volume names its cluster in a file, and a pod does not start on that of another one (H-167).
//!
//! Only the pod can read the volume. It learns what to expect from a ConfigMap, so that no template depends on that. Where
//! either side is missing, as on a stored volume without that file, it starts.

use api::records::{DATA_MARK, DataMark};
use api::snapshot::Network;
use hosted_storage::Location;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::{inventory, nats};
use crate::desired::Desired;
use crate::observed::facts::{Object, PodFact};

/// The file on the volume, and the key in the ConfigMap. Both begin with `<id> <namespace>/<name>`. In the ConfigMap, `any`
/// follows if the id does not matter.
const FILE: &str = "k0smotron-owner";
/// The ConfigMap in a pod of etcd: its volume, and where that is mounted.
const VOLUME: &str = "k0smotron-owner";
const IN_ETCD: &str = "/etc/k0smotron/owner";

/// A volume that is full must still start, so the file is written only if it differs, and may fail.
const SCRIPT: &str = r#"if [ -s "$expected" ] && read -r id owner any < "$expected"; then
  their_id= their_owner=
  [ ! -s "$found" ] || read -r their_id their_owner < "$found" || their_id=
  if [ -e "$database" ] && [ "${their_id:-$id}" != "$id" ] && [ "$any $their_owner" != "any $owner" ]; then
    echo "Error: the volume has the data of another cluster ($their_owner, ID $their_id); bind the volume of $owner, ID $id, in its place" >&2
    exit 65
  fi
  [ "$their_id $their_owner" = "$id $owner" ] || echo "$id $owner" > "$found" || true
fi
"#;

fn lines(folder: &str, volume: &str, database: &str) -> String {
    format!("expected={folder}/{FILE} found={volume}/{FILE} database={volume}/{database}\n{SCRIPT}")
}

/// The lines for the start script of k0s, if its pod has the database on a PVC.
pub(crate) fn in_control_plane(desired: &Desired<'_>) -> String {
    const FOLDER: &str = "/var/lib/k0s/manifests/k0s-telemetry";
    if desired.runs_etcd() || desired.storage.location() != Location::Claims {
        String::new()
    } else if desired.runs_nats() {
        lines(FOLDER, nats::DATA, "jetstream")
    } else {
        lines(FOLDER, k0s::names::DATA_DIR, "db")
    }
}

/// The lines for the start script of etcd.
pub(crate) fn in_etcd() -> String {
    lines(IN_ETCD, "/var/lib/k0s/etcd", "member")
}

/// The volume that they need, and its mount.
pub(crate) fn volume_of_etcd(desired: &Desired<'_>) -> [Value; 2] {
    [
        json!({"name": VOLUME, "configMap": {"name": desired.names.telemetry(), "optional": true}}),
        json!({"name": VOLUME, "mountPath": IN_ETCD, "readOnly": true}),
    ]
}

/// What a cluster's data is known by, without the versions.
pub(crate) fn mark(desired: &Desired<'_>) -> DataMark {
    DataMark { id: desired.mark_id.clone(), network: Network::of(&desired.config), ..DataMark::default() }
}

/// Adds to the ConfigMap what the pods expect, and the mark for Snapshots and for the time when the PVCs are lost.
pub(crate) fn add_to(map: &mut DynamicObject, desired: &Desired<'_>) {
    let (metadata, has_claims) = (&desired.metadata, desired.storage.location() == Location::Claims);
    if has_claims {
        let any = if metadata.reuses_volumes() { " any" } else { "" };
        map.data["data"][FILE] =
            format!("{} {}/{}{any}\n", desired.mark_id, metadata.namespace, metadata.name).into();
    }
    if has_claims || inventory::needs_data_record(desired.spec) {
        map.annotations_mut().insert(DATA_MARK.to_owned(), json!(mark(desired)).to_string());
    }
}

/// Whether a pod has refused its volume.
pub(crate) fn has_refused(pod: &Object<PodFact>) -> bool {
    pod.fact.failure().is_some_and(|it| it.exit_code == Some(65))
}
