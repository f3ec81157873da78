//! The pod that tries the image of a new pod template beside the serving pod (H-141).

use std::collections::BTreeMap;

use api::auxiliary_pod;
use api::records::{IMAGE, image_of};
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::container::FROM_LOG;
use super::restricted::LAUNCHER;
use crate::desired::Desired;
use crate::observed::facts::{StatefulSetFact, main_container};
use crate::observed::labels::Component;

/// The limits of CPU and memory, which a quota may demand.
const LIMITS: (&str, &str) = ("100m", "64Mi");

/// The pod for this template, and its variants for a namespace that refuses it. Their name follows from what they try, so the
/// result for another image never counts. The pod runs on the node of the serving pod, which may have an older image under the
/// same tag, and then has the new one at the restart.
pub fn pods(
    desired: &Desired<'_>,
    template: &Value,
    live: &StatefulSetFact,
    node: Option<&str>,
) -> Vec<DynamicObject> {
    let (main, model) = (main_container(&template["spec"]), json!({"spec": {"template": template}}));
    let script = if desired.spec.is_restricted() { &format!("exec {LAUNCHER} true") } else { "true" };
    // The node may have no CPU left to request. Without any requests, the limits would count as such.
    let resources =
        json!({"requests": {"cpu": "0", "memory": "0"}, "limits": {"cpu": LIMITS.0, "memory": LIMITS.1}});
    let own = json!({"metadata": {"annotations": {IMAGE: image_of(template)}}, "spec": {
        "restartPolicy": "Never",
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "serviceAccountName": template["spec"]["serviceAccountName"],
        "securityContext": template["spec"]["securityContext"],
        "containers": [{
            "name": main["name"],
            "image": image_of(template),
            "imagePullPolicy": main["imagePullPolicy"],
            "securityContext": main["securityContext"],
            "command": ["/bin/sh", "-c", script],
            "terminationMessagePolicy": FROM_LOG,
            "resources": resources,
        }],
    }});
    let mut pod = auxiliary_pod::template(&model, "", own);
    let name = format!("{}-{}", desired.names.image_check(), k0s::digest(&pod["spec"]));
    let anywhere = auxiliary_pod::variants(&pod, &model, LIMITS);
    // The kubelet would reject a pod that no longer selects its node.
    (pod["spec"]["nodeSelector"], pod["spec"]["affinity"]) = (Value::Null, Value::Null);
    pod["spec"]["tolerations"] = live.template()["spec"]["tolerations"].take();
    pod["spec"]["nodeName"] = json!(node);
    let object = |mut pod: Value| {
        let mut map = |field: &str| serde_json::from_value(pod["metadata"][field].take()).unwrap_or_default();
        let (mut labels, annotations): (BTreeMap<_, _>, _) = (map("labels"), map("annotations"));
        // The manager watches pods by these.
        labels.extend(desired.metadata.labels(Component::ControlPlane));
        // Without it, neither the Service nor the disruption budget selects the pod.
        labels.remove("cluster.x-k8s.io/control-plane");
        desired.metadata.object_with(("v1", "Pod"), &name, labels, annotations, json!({"spec": pod["spec"]}))
    };
    // A policy may demand a node selector, or forbid naming a node.
    auxiliary_pod::variants(&pod, &model, LIMITS).into_iter().chain(anywhere).map(object).collect()
}
