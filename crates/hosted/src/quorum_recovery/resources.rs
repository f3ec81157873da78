//! The pod that works on the survivor's volume.

use std::collections::BTreeMap;

use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::observed::facts::{StatefulSetFact, main_container};
use crate::observed::labels::Component;
use crate::observed::survivor::QuorumRecovery;
use crate::resources::etcd::peers;

/// Makes a new etcd of the member's database, as a restore does. `--force-new-cluster` would keep the id of the cluster, so
/// that former members are not refused, and would reuse revisions that clients have seen. Neither way keeps entries of the
/// log that the member did not know to be committed.
///
/// The mark moves with the new directory, so the script can be killed at any line, and does its work only once.
const SCRIPT: &str = r#"stage=$1 mark=member/recovered-$2; shift 2
cd /var/lib/k0s/etcd
trap exit TERM
trap '[ -e "recovery/$mark" ] || rm -rf recovery' EXIT
if [ ! -e "$mark" ] && [ ! -e "recovery/$mark" ]; then
  rm -rf recovery
  etcdutl snapshot status member/snap/db
  etcdutl snapshot restore member/snap/db --data-dir=recovery --skip-hash-check --mark-compacted "$@"
  if [ "$stage" = Rewriting ]; then sync; touch "recovery/$mark"; sync; fi
fi
if [ -e "recovery/$mark" ]; then rm -rf member; mv recovery/member member; fi
rm -rf recovery
sync
touch /run/recovery/done
while sleep 1; do :; done
"#;

/// The pod of this name. It is one of etcd with another command, so it fits the same nodes, quotas and policies. It shows its
/// success by being Ready, because an injected sidecar would keep it from ending.
pub fn pod(
    desired: &Desired<'_>,
    name: &str,
    etcd: &StatefulSetFact,
    recovery: &QuorumRecovery,
) -> DynamicObject {
    let QuorumRecovery { stage, survivor, confirmation, bump, .. } = recovery;
    let mut template = etcd.template();
    let mut spec = template["spec"].take();
    let mut container = main_container(&spec).clone();
    let url = format!("https://{survivor}.{}:2380", peers(desired));
    container["command"] = json!([
        "/bin/sh",
        "-ec",
        SCRIPT,
        "recovery",
        stage,
        confirmation,
        format!("--name={survivor}"),
        format!("--initial-cluster={survivor}={url}"),
        format!("--initial-advertise-peer-urls={url}"),
        // With a token of its own, the new etcd refuses members of the former one.
        format!("--initial-cluster-token={confirmation}"),
        format!("--bump-revision={bump}"),
    ]);
    for field in ["args", "ports", "lifecycle", "startupProbe", "livenessProbe"] {
        container[field] = Value::Null;
    }
    container["readinessProbe"] = json!({"exec": {"command": ["/bin/sh", "-c", "[ -e /run/recovery/done ]"]}, "periodSeconds": 1, "timeoutSeconds": 5});
    push(&mut container["volumeMounts"], json!({"name": "recovery", "mountPath": "/run/recovery"}));
    spec["containers"] = json!([container]);
    push(&mut spec["volumes"], json!({"name": "recovery", "emptyDir": {}}));
    let claim = json!({"claimName": format!("etcd-data-{survivor}")});
    push(&mut spec["volumes"], json!({"name": "etcd-data", "persistentVolumeClaim": claim}));

    let mut metadata = |field: &str| -> BTreeMap<String, String> {
        serde_json::from_value(template["metadata"][field].take()).unwrap_or_default()
    };
    let (mut labels, annotations) = (metadata("labels"), metadata("annotations"));
    labels.extend(desired.metadata.labels(Component::Etcd));
    desired.metadata.object_with(("v1", "Pod"), name, labels, annotations, json!({"spec": spec}))
}

fn push(list: &mut Value, item: Value) {
    if let Value::Array(items) = list {
        items.push(item);
    }
}
