//! Finds and installs our manager on a test bed that may have the providers for Cluster API.

use std::path::Path;

use anyhow::Result;
use e2e::bed::NAMESPACE;
use e2e::images;
use serde_json::Value;
use testbed::Cluster;
use testbed::control_plane::apply;

use crate::peer::Implementation;

/// The Deployment that manages hosted clusters without Cluster API.
const STANDALONE: &str = "k0smotron-controller-manager";
/// The one among the providers that does so.
const PROVIDER: &str = "k0smotron-controller-manager-control-plane";

/// The name of the Deployment that manages hosted clusters.
pub fn installed(cluster: &Cluster) -> Result<Option<&'static str>> {
    let names =
        cluster.kubectl(&["get", "deployments", "-n", NAMESPACE, "-o=jsonpath={.items[*].metadata.name}"])?;
    Ok([PROVIDER, STANDALONE].into_iter().find(|desired| names.split(' ').any(|name| name == *desired)))
}

/// Installs the standalone manager, or gives the installed ones this program with its CRDs and roles.
pub async fn install(cluster: &Cluster, program: &Path) -> Result<()> {
    let before = installed(cluster)?;
    let mut objects = Vec::new();
    if before == Some(PROVIDER) {
        for bundle in ["control-plane", "bootstrap", "infrastructure"] {
            let text = release::install::Manager { program, image: images::MANAGER }.bundle(bundle)?;
            objects.extend(testbed::yaml::objects(&text)?.into_iter().filter(is_crd_or_role));
        }
        // clusterctl has set this label to the name under which it knows the provider.
        for labels in objects.iter_mut().filter_map(|it| it.pointer_mut("/metadata/labels")?.as_object_mut())
        {
            labels.remove("cluster.x-k8s.io/provider");
        }
    } else {
        objects = Implementation::ours(program)?.objects;
    }
    cluster.import(&images::manager(program)?)?;
    apply(&cluster.client().await?, &objects).await?;
    if before.is_some() {
        // The image of another build has the same name.
        cluster.kubectl(&["delete", "pods", "--all", "-n", NAMESPACE, "--timeout=2m"])?;
    }
    cluster.kubectl(&["rollout", "status", "deployments", "-n", NAMESPACE, "--timeout=5m"]).map(drop)
}

/// The other objects of a provider have variables that clusterctl has filled in, or rules that Kubernetes aggregates.
fn is_crd_or_role(object: &Value) -> bool {
    object["kind"] == "CustomResourceDefinition"
        || object["rules"].as_array().is_some_and(|it| !it.is_empty())
}
