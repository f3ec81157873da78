//! Builds the Docker provider and installs it with clusterctl.

use std::fs;

use anyhow::Result;
use serde_json::{Value, json};
use testbed::cluster_api::{self, Provider, ProviderKind};
use testbed::image::ImageBuilder;
use testbed::tools::{self, Files, Tool};
use testbed::{Cluster, yaml};

use super::{Engine, conformance};
use crate::repo;

const IMAGE: &str = "testbed.local/docker-provider:1";
const NAMESPACE: &str = "capd-system";

pub(super) async fn install(cluster: &Cluster, engine: &Engine) -> Result<()> {
    if cluster.kubectl(&["get", "deployments", "-n", NAMESPACE, "-o", "name"])?.is_empty() {
        let binary = conformance::build("sigs.k8s.io/cluster-api/test/infrastructure/docker", "provider")?;
        let image = ImageBuilder::new(IMAGE).file(&binary, "/manager", 0o755).directory("/tmp", 0o1777);
        cluster.import(&image.entrypoint(["/manager"]).build_cached()?)?;
        // clusterctl skips our installed providers, but needs them in its configuration for their templates.
        let mut providers = cluster_api::our_providers(cluster, &repo::manager()?, release::TAG)?;
        providers.push(components(cluster, engine)?);
        cluster_api::install(cluster, &providers).await?;
    }
    cluster_api::available(cluster, NAMESPACE).await
}

/// The provider's own manifests, with our image and the socket of our engine.
fn components(cluster: &Cluster, engine: &Engine) -> Result<Provider> {
    let config = tools::files(Files::DockerProvider)?.join("infrastructure/docker/config/default");
    let mut objects = yaml::objects(&cluster.kubectl(&["kustomize", &config.to_string_lossy()])?)?;
    for deployment in objects.iter_mut().filter(|object| object["kind"] == "Deployment") {
        let pod = &mut deployment["spec"]["template"]["spec"];
        let container = &mut pod["containers"][0];
        container["image"] = json!(IMAGE);
        container["imagePullPolicy"] = json!("IfNotPresent");
        // Without a request, its webhooks get hardly any CPU while control planes start.
        container["resources"] = json!({"requests": {"cpu": "10m"}});
        named(&mut container["env"], "DOCKER_HOST").for_each(|variable| variable["value"] = json!(""));
        named(&mut pod["volumes"], "dockersock")
            .for_each(|volume| volume["hostPath"]["path"] = json!(engine.socket()));
    }
    let dir = cluster.dir().join("components/docker");
    fs::create_dir_all(&dir)?;
    let documents = objects.iter().map(serde_saphyr::to_string).collect::<Result<Vec<_>, _>>()?;
    fs::write(dir.join("infrastructure-components.yaml"), documents.join("---\n"))?;
    fs::copy(tools::files(Files::ClusterApi)?.join("metadata.yaml"), dir.join("metadata.yaml"))?;
    let version = tools::version(Tool::ClusterApiManager)?;
    Ok(Provider { name: "docker".into(), kind: ProviderKind::Infrastructure, version, dir })
}

fn named<'a>(list: &'a mut Value, name: &'a str) -> impl Iterator<Item = &'a mut Value> {
    list.as_array_mut().into_iter().flatten().filter(move |item| item["name"] == name)
}
