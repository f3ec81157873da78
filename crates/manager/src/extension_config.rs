//! Makes the ExtensionConfig follow the runtime extension into another namespace (P-51). clusterctl and the Cluster API
//! operator move all other objects, but do not know this kind.

use std::time::Duration;

use kube::api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::{Api, Client};
use serde_json::{Value, json};

use crate::bundle::NAMESPACE;
use crate::bundle::extension::{CA_FROM, CONFIG, SECRET, SERVICE};

/// MachineDeployment rollouts wait for that long after an installation.
const INTERVAL: Duration = Duration::from_secs(5);

/// Never ends, because the object is created after the Deployment, and the operator applies it again from time to time.
pub(crate) async fn keep_in(client: Client, namespace: String) {
    let kind = GroupVersionKind::gvk("runtime.cluster.x-k8s.io", "v1beta2", "ExtensionConfig");
    let configs = Api::<DynamicObject>::all_with(client, &ApiResource::from_gvk(&kind));
    let mut has_warned = false;
    loop {
        let corrected = async {
            if let Some(patch) = correction(&json!(configs.get_opt(CONFIG).await?), &namespace) {
                configs.patch(CONFIG, &PatchParams::default(), &Patch::Merge(patch)).await?;
                tracing::info!("ExtensionConfig {CONFIG} now names the namespace {namespace}");
            }
            Ok::<_, kube::Error>(())
        };
        if let Err(error) = corrected.await
            && !std::mem::replace(&mut has_warned, true)
        {
            tracing::warn!(
                "cannot point ExtensionConfig {CONFIG} at namespace {namespace}; edit it if this lasts: {error}"
            );
        }
        reconcile::clock::sleep(INTERVAL).await;
    }
}

/// The merge patch for what still has the bundle's value. What a user has changed stays.
fn correction(config: &Value, namespace: &str) -> Option<Value> {
    let service = &config["spec"]["clientConfig"]["service"];
    if service["name"] != SERVICE || service["namespace"] != NAMESPACE {
        return None;
    }
    let mut patch = json!({"spec": {"clientConfig": {"service": {"namespace": namespace}}}});
    if config["metadata"]["annotations"][CA_FROM] == format!("{NAMESPACE}/{SECRET}") {
        patch["metadata"] = json!({"annotations": {CA_FROM: format!("{namespace}/{SECRET}")}});
    }
    Some(patch)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p51_only_the_values_of_the_bundle_are_moved_to_the_namespace_of_the_extension() {
        let mut config = crate::bundle::extension::objects("image:1").pop().unwrap();
        let service = json!({"clientConfig": {"service": {"namespace": "kcm-system"}}});
        let secret = json!({"annotations": {CA_FROM: "kcm-system/extension-webhook-server-cert"}});
        assert_eq!(correction(&config, "kcm-system"), Some(json!({"metadata": secret, "spec": service})));
        config["metadata"]["annotations"][CA_FROM] = json!("certificates/own");
        assert_eq!(correction(&config, "kcm-system"), Some(json!({"spec": service})));
        config["spec"]["clientConfig"]["service"]["namespace"] = json!("elsewhere");
        assert_eq!(correction(&config, "kcm-system"), None);
        assert_eq!(correction(&Value::Null, "kcm-system"), None);
    }
}
