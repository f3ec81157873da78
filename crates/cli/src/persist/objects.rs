//! The PVC that takes the database, and the pod that fills it.

use anyhow::{Context as _, Result};
use api::defaults::FIXED_VOLUME_SIZE;
use api::{HostedControlPlaneSpec, auxiliary_pod};
use serde_json::{Value, json};

use crate::object::{items, name, own_container, text, uid};

/// Annotation of the PVC: the uid of the pod whose database it gets. No other PVC is ever written to.
pub const COPIED_FROM: &str = "k0smotron.io/copied-from";
const DATA_DIR: &str = "/var/lib/k0s";

/// The name that the StatefulSet's first PVC would have, if its data volume is an emptyDir.
pub fn claim_name(cluster: &Value, set: &Value) -> Option<String> {
    let pod = &set["spec"]["template"]["spec"];
    let mount = items(own_container(pod), "/volumeMounts").iter().find(|it| it["mountPath"] == DATA_DIR)?;
    let volume = items(pod, "/volumes").iter().find(|it| it["name"] == mount["name"])?;
    // The running template keeps the name of its emptyDir when the spec gets another.
    let own = Some(text(cluster, "/spec/persistence/persistentVolumeClaim/metadata/name"))
        .filter(|it| !it.is_empty());
    let template = own.or(volume["name"].as_str().filter(|it| it.starts_with("kmc-"))).unwrap_or(name(set));
    volume["emptyDir"].is_object().then(|| format!("{template}-{}-0", name(set)))
}

/// The PVC. It has no labels yet, so that the manager does not take it for the data.
pub fn claim(name: &str, cluster: &Value, pod: &Value) -> Result<Value> {
    let spec: HostedControlPlaneSpec =
        serde_json::from_value(cluster["spec"].clone()).context("cannot read the spec of the cluster")?;
    let mut claim = json!(spec.data_claim());
    if spec.own_data_claim().is_none() {
        // The role `edit` cannot find out whether the storage class expands volumes.
        claim["resources"]["requests"]["storage"] = json!(FIXED_VOLUME_SIZE);
    }
    Ok(json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "annotations": {COPIED_FROM: uid(pod)}},
        "spec": claim,
    }))
}

/// The labels that tell the manager that the PVC has the cluster's data.
pub fn labels(cluster: &Value) -> Value {
    json!({"app": "k0smotron", "cluster": name(cluster), "component": "cluster", api::records::CLUSTER_UID: uid(cluster)})
}

/// A pod that mounts the PVC, and its variants for a namespace that refuses it. It has the image, the user and the size of the
/// control plane's pod, so that the files keep their owners and the next pod fits on the volume's node.
pub fn receivers(claim: &Value, set: &Value) -> Vec<Value> {
    let template = &set["spec"]["template"];
    let container = own_container(&template["spec"]);
    let owner =
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "name": name(claim), "uid": uid(claim)});
    let own = json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"generateName": format!("{}-0-persist-", name(set)), "ownerReferences": [owner]},
        "spec": {
            "automountServiceAccountToken": false,
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "serviceAccountName": template["spec"]["serviceAccountName"],
            "securityContext": template["spec"]["securityContext"],
            "containers": [{
                "name": container["name"],
                "image": api::records::image_of(template),
                "command": ["sleep", "3600"],
                "resources": container["resources"],
                "securityContext": container["securityContext"],
                "volumeMounts": [{"name": "data", "mountPath": DATA_DIR}],
            }],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name(claim)}}],
        },
    });
    auxiliary_pod::variants(&auxiliary_pod::template(set, "persist", own), set, ("250m", "128Mi"))
}

#[test]
fn h154_only_a_data_volume_on_an_empty_dir_is_moved() {
    let set = |volumes: Value| {
        let container =
            json!({"name": "controller", "volumeMounts": [{"name": "data", "mountPath": DATA_DIR}]});
        json!({"metadata": {"name": "kmc-a"}, "spec": {"template": {"spec": {"containers": [container], "volumes": volumes}}}})
    };
    let (plain, on_empty_dir) =
        (json!({"metadata": {"name": "a"}}), set(json!([{"name": "data", "emptyDir": {}}])));
    let named = json!({"spec": {"persistence": {"persistentVolumeClaim": {"metadata": {"name": "own"}}}}});
    assert_eq!(claim_name(&plain, &on_empty_dir).as_deref(), Some("kmc-a-kmc-a-0"));
    assert_eq!(claim_name(&named, &on_empty_dir).as_deref(), Some("own-kmc-a-0"));
    assert_eq!(claim_name(&plain, &set(json!([{"name": "data", "hostPath": {"path": "/a"}}]))), None);
    assert_eq!(claim_name(&plain, &set(json!([{"name": "run", "emptyDir": {}}]))), None);
}
