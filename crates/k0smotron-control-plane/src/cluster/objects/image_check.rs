//! The pod that tries the image of a new pod template beside the serving pod (H-141).

use std::collections::BTreeMap;

use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::additions::FROM_LOG;
use super::restricted::LAUNCHER;
use crate::cluster::model::facts::{SetFact, main_container};
use crate::cluster::model::labels::Component;
use crate::cluster::model::wanted::Wanted;

/// What decides whether an image can be pulled, and whether a pod is admitted and may install a seccomp filter.
const OF_TEMPLATE: [&str; 5] =
    ["imagePullSecrets", "serviceAccountName", "securityContext", "runtimeClassName", "priorityClassName"];

/// A quota may demand them.
fn limits() -> Value {
    json!({"cpu": "100m", "memory": "64Mi"})
}

/// The same pod for a namespace whose LimitRange or policy demands requests.
pub fn with_requests(mut pod: DynamicObject) -> DynamicObject {
    pod.data["spec"]["containers"][0]["resources"]["requests"] = limits();
    pod
}

/// The pod for this template. Its name follows from what it tries, so the result for another image never counts. It runs on
/// the node of the serving pod, which may have an older image under the same tag, and then has the new one at the restart.
pub fn pod(wanted: &Wanted<'_>, template: &Value, live: &SetFact, node: Option<&str>) -> DynamicObject {
    let main = main_container(&template["spec"]);
    let script = if wanted.spec.is_restricted() { &format!("exec {LAUNCHER} true") } else { "true" };
    // The node may have no CPU left to request. Without any requests, the limits would count as such.
    let resources = json!({"requests": {"cpu": "0", "memory": "0"}, "limits": limits()});
    let mut spec = json!({
        "restartPolicy": "Never",
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "containers": [{
            "name": main["name"],
            "image": main["image"],
            "imagePullPolicy": main["imagePullPolicy"],
            "securityContext": main["securityContext"],
            "command": ["/bin/sh", "-c", script],
            "terminationMessagePolicy": FROM_LOG,
            "resources": resources,
        }],
    });
    for field in OF_TEMPLATE {
        spec[field] = template["spec"][field].clone();
    }
    let name = format!("{}-{}", wanted.names.image_check(), k0s::digest(&spec));
    spec["nodeName"] = json!(node);
    spec["tolerations"] = live.template()["spec"]["tolerations"].take();

    let metadata =
        |field: &str| serde_json::from_value(template["metadata"][field].clone()).unwrap_or_default();
    let mut labels: BTreeMap<_, _> = metadata("labels");
    labels.extend(wanted.origin.labels(Component::ControlPlane));
    // Without it, neither the Service nor the disruption budget selects the pod.
    labels.remove("cluster.x-k8s.io/control-plane");
    wanted.origin.object_with(("v1", "Pod"), &name, labels, metadata("annotations"), json!({"spec": spec}))
}
