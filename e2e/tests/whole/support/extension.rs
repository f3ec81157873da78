//! The runtime extension, from the shipped file.

use anyhow::{Context, Result};
use e2e::bed::NAMESPACE;
use k8s_openapi::api::core::v1::Service;
use kube::{Api, Client, Config};
use serde_json::{Value, json};

use super::{TestRun, kubectl};

const CONFIG: &str = "extensionconfig/inplace-version-update-extensionconfig";

/// The extension, which Cluster API calls only for the namespace of one scenario.
pub struct Extension<'a>(&'a TestRun);

impl<'a> Extension<'a> {
    pub async fn install(run: &'a TestRun) -> Result<Self> {
        let manager =
            release::install::Manager { program: &e2e::repo::manager()?, image: e2e::images::MANAGER };
        let text = manager.bundle("runtime-extension")?;
        let mut objects: Vec<Value> = serde_saphyr::from_multiple(&text)?;
        // The labels of the Namespace are those of clusterctl, and stay so.
        objects.retain(|object| object["kind"] != "Namespace");
        let config = objects.iter_mut().find(|object| object["kind"] == "ExtensionConfig");
        config.context("there is no ExtensionConfig")?["spec"]["namespaceSelector"] =
            json!({"matchLabels": {"kubernetes.io/metadata.name": run.namespace}});
        run.apply(&objects).await?;
        kubectl(&run.kubeconfig(), &["wait", CONFIG, "--for=condition=Discovered", "--timeout=5m"]).await?;
        Ok(Self(run))
    }

    /// Calls a hook as any pod could.
    pub async fn call(&self, path: &str, request: &Value) -> Result<Value> {
        let service = Api::<Service>::namespaced(self.0.client.clone(), NAMESPACE)
            .get("extension-webhook-service")
            .await?;
        let address = service.spec.and_then(|spec| spec.cluster_ip).context("the Service has no address")?;
        let mut config = Config::new(format!("https://{address}").parse()?);
        config.accept_invalid_certs = true;
        let request = http::Request::post(format!("/hooks.runtime.cluster.x-k8s.io/v1alpha1/{path}"))
            .body(request.to_string().into_bytes())?;
        Ok(Client::try_from(config)?.request(request).await?)
    }

    /// Later scenarios replace the managers, and expect no other Deployment beside them.
    pub async fn remove(self) -> Result<()> {
        let objects = ["delete", "-n", NAMESPACE, CONFIG, "deployment/extension-webhook"];
        kubectl(&self.0.kubeconfig(), &objects).await.map(drop)
    }
}
