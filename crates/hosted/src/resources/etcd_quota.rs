//! Makes etcd refuse writes before its volume is full, which it would not survive (H-100).

use serde_json::{Value, json};

use crate::observed::facts::{Object, StatefulSetFact};

/// Only the pod knows the real size of its volume: many provisioners ignore the requested one. The volume needs room for
/// the database, for its copy during a defragmentation, for a burst of the same size in the write-ahead log, which etcd
/// purges every 30 s, and for the log files that it always keeps. A log file can go only after a snapshot, so there is
/// one for every quota's worth of the largest objects. The user's arguments come later, and win.
const FIT: &str = r#"kib=`df -Pk /var/lib/k0s/etcd | { read -r _; read -r _ size _; echo "$size"; }` || kib=0
quota=$(((${kib:-0} / 1024 - 256) / 3))
if [ "$quota" -ge 32 ] && [ "$quota" -lt 2048 ] && [ -z "$ETCD_QUOTA_BACKEND_BYTES$ETCD_SNAPSHOT_COUNT$ETCD_MAX_WALS" ]; then
  set -- "--quota-backend-bytes=$((quota * 1048576))" "--snapshot-count=$quota" --max-wals=1 "$@"
fi
"#;

/// A full member stays Ready, because reads and deletions are the way out.
const UNLESS_FULL: &str = r#"said=`"$@" 2>&1` && exit; echo "$said"; case $said in *CORRUPT*) ;; *NOSPACE*) exit 0 ;; esac; exit 1"#;

/// Changes the pod template of etcd in that way.
pub fn fit(template: &mut Value) {
    let container = &mut template["spec"]["containers"][0];
    if let Value::String(script) = &mut container["command"][2] {
        script.insert_str(script.rfind("exec etcd").unwrap_or_default(), FIT);
    }
    for probe in ["startupProbe", "readinessProbe"] {
        if let Some(command) = container[probe]["exec"]["command"].as_array_mut() {
            command.splice(0..0, ["/bin/sh", "-c", UNLESS_FULL, "probe"].map(|word| json!(word)));
        }
    }
}

/// Whether a StatefulSet has such a template.
pub fn is_fitted(set: &Object<StatefulSetFact>) -> bool {
    set.fact.template.contains("df -Pk /var/lib/k0s/etcd")
}
