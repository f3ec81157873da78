//! What makes pods pass the Pod Security level `restricted` (H-131).
//!
//! All files stay where pods with root have them, and keep their owners. `fsGroup` opens them to the pod, and the launcher
//! hides from k0s that it cannot change owners and the modes of directories. So a switch moves no data and needs no root.

use api::hosted::PodUser;
use k0s::names::{DATA_DIR, RUN_DIR};
use serde_json::{Value, json};

use super::nats;
use crate::desired::Desired;
use crate::observed::facts::{Object, StatefulSetFact, list};

/// Annotation of a Cluster and of its restricted pods: the IDs for its namespace, as `<user>:<group>`. The Cluster's
/// value counts while the namespace cannot be read.
pub const POD_USER: &str = "k0smotron.io/pod-user";

/// The program in the recommended image that runs its arguments under a seccomp filter.
pub const LAUNCHER: &str = "k0s-launcher";

/// What k0s uses in place of [`RUN_DIR`] if it is not root.
const OWN_RUN_DIR: &str = "/var/lib/k0s/run";

/// Sets `db` to the sqlite file, relative to the data directory.
const FIND_SQLITE: &str = r#"  cd /var/lib/k0s
  db=$(sed -n "s|.*dataSource.*sqlite://\(file:\)*\([^?\"']*\).*|\2|p" /etc/k0s/k0s.yaml)
  db=${db:-db/state.db}
"#;

/// Undoes [`SHARE_SQLITE`] as root. There all components have the group of the directory, and only kine may write.
const CLOSE_SQLITE: &str = r#"  for file in "$db" "$db"-*; do chown kube-apiserver "$file" 2> /dev/null && chmod 640 "$file" || true; done
"#;

/// Keeps the way back to root open, also for a rollback to a template without [`CLOSE_SQLITE`] (H-135). There k0s gives the
/// database to kine's user, but not the log beside it, which SQLite creates with the mode of the database. Only the owner
/// can change that mode, so another user's database is replaced by a copy, in one rename.
const SHARE_SQLITE: &str = r#"  umask 027
  if [ ! -e "$db" ]; then
    [ -e manifests/k0s-telemetry/has-data ] || { mkdir -p "$(dirname "$db")"; touch "$db"; }
  elif [ ! -O "$db" ] && [ -z "$(find "$db" -perm -666)" ]; then
    rm -f "$db.copy"
    cp "$db" "$db.copy" && chmod 666 "$db.copy" && sync "$db.copy" && mv -f "$db.copy" "$db" ||
      { rm -f "$db.copy"; echo "cannot copy $db; enlarge the volume before you remove spec.podSecurity" >&2; }
  fi
  chmod 666 "$db" "$db"-* 2> /dev/null || true
"#;

/// The user of the pods, if they are restricted.
pub fn user(desired: &Desired<'_>) -> Option<PodUser> {
    let recorded = || desired.metadata.annotations.get(POD_USER).and_then(|text| PodUser::parse(text));
    desired.spec.is_restricted().then(|| recorded().unwrap_or_default())
}

/// Whether the pod template of a StatefulSet is restricted.
pub fn is_in(set: &Object<StatefulSetFact>) -> bool {
    set.fact.template.contains(&format!("\"{POD_USER}\":"))
}

/// The IDs in a pod template, if it is restricted.
pub fn user_in(template: &Value) -> Option<&str> {
    template["metadata"]["annotations"][POD_USER].as_str()
}

/// Makes all containers of a pod template run as that user, without capabilities.
pub fn apply(template: &mut Value, desired: &Desired<'_>) {
    let Some(ids @ PodUser { user, group }) = user(desired) else { return };
    let pod = json!({"runAsNonRoot": true, "runAsUser": user, "runAsGroup": group, "fsGroup": group});
    let changes =
        json!({"metadata": {"annotations": {POD_USER: ids.to_string()}}, "spec": {"securityContext": pod}});
    json_patch::merge(template, &changes);
    let own =
        json!({"securityContext": {"runAsUser": null, "runAsGroup": null, "capabilities": {"add": null}}});
    for field in ["/spec/containers", "/spec/initContainers"] {
        for container in template.pointer_mut(field).and_then(Value::as_array_mut).into_iter().flatten() {
            json_patch::merge(container, &own);
        }
    }
}

/// Restricts the pod template of the control plane, with the directories that k0s must be able to write.
pub(crate) fn add_to(template: &mut Value, desired: &Desired<'_>) {
    if !desired.spec.is_restricted() {
        return;
    }
    apply(template, desired);
    // Its sockets, and a copy of the configuration with the password of the database, do not belong on the data volume.
    let run = desired.names.own_volume("run");
    let mut added = vec![json!({"name": run, "mountPath": OWN_RUN_DIR})];
    // The container runtime would create the parent of a mount point for root alone. The kubelet creates a subPath with
    // the group and the mode of its volume.
    let mounts = &mut template["spec"]["containers"][0]["volumeMounts"];
    for folder in ["manifests", "pki"] {
        let path = format!("{DATA_DIR}/{folder}");
        let below = || list(mounts).filter_map(|mount| mount["mountPath"].as_str()?.strip_prefix(&path));
        if below().any(|rest| rest.starts_with('/')) && !below().any(|rest| ["", "/"].contains(&rest)) {
            added.push(json!({"name": desired.data_name, "mountPath": path, "subPath": folder}));
        }
    }
    if let Some(mounts) = mounts.as_array_mut() {
        mounts.extend(added);
    }
    if let Some(volumes) = template["spec"]["volumes"].as_array_mut() {
        volumes.push(json!({"name": run, "emptyDir": {}}));
    }
}

/// The start script of k0s for such a pod. Unlike `/run`, its emptyDir outlives the container.
pub(crate) fn script(desired: &Desired<'_>, script: &str) -> String {
    let folders = format!("{DATA_DIR} {DATA_DIR}/db {DATA_DIR}/pki {0} {0}/jetstream", nats::DATA);
    let share = with_sqlite(desired, SHARE_SQLITE);
    let moved = script
        .replace(&format!("{RUN_DIR}/"), &format!("{OWN_RUN_DIR}/"))
        .replace(&format!("{RUN_DIR}."), &format!("{OWN_RUN_DIR}/k0s."));
    format!("{}rm -rf {OWN_RUN_DIR}/*\n{share}{moved}", check_access(desired, &folders))
}

/// The lines for a pod with root in a cluster that may have been restricted before.
pub(crate) fn after_way_back(desired: &Desired<'_>) -> String {
    let is_back = !desired.spec.is_restricted() && desired.metadata.annotations.contains_key(POD_USER);
    if is_back { with_sqlite(desired, CLOSE_SQLITE) } else { String::new() }
}

fn with_sqlite(desired: &Desired<'_>, lines: &str) -> String {
    if desired.storage.is_in_pod() { format!("(\n{FIND_SQLITE}{lines})\n") } else { String::new() }
}

/// The lines that end a restricted pod which cannot use one of these folders. Without them, data that it cannot read would
/// count as lost (H-136).
pub(crate) fn check_access(desired: &Desired<'_>, folders: &str) -> String {
    if !desired.spec.is_restricted() {
        return String::new();
    }
    format!(
        r#"for folder in {folders}; do
  [ -e $folder ] && [ ! -w $folder ] || continue
  echo "Error: the user of the pod cannot write to $folder; spec.podSecurity: Restricted needs a volume that honours fsGroup" >&2
  exit 1
done
"#
    )
}
