//! The providers, and their release files for clusterctl.

use std::fs;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::cluster_api::{self, Provider, ProviderKind};
use testbed::image::ImageBuilder;
use testbed::{Cluster, yaml};
use tools::{Files, Tool};

use crate::support::{TestRun, kubectl};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cloud {
    Aws,
    KubeVirt,
    VSphere,
}

impl Cloud {
    pub const ALL: [Self; 3] = [Self::Aws, Self::KubeVirt, Self::VSphere];

    /// Its name in clusterctl.
    pub fn name(self) -> &'static str {
        match self {
            Self::Aws => "aws",
            Self::KubeVirt => "kubevirt",
            Self::VSphere => "vsphere",
        }
    }

    pub fn namespace(self) -> &'static str {
        match self {
            Self::Aws => "capa-system",
            Self::KubeVirt => "capk-system",
            Self::VSphere => "capv-system",
        }
    }

    /// The port on the node at which the provider finds its simulator. KubeVirt has only CRDs.
    pub fn simulator_port(self) -> Option<u16> {
        match self {
            Self::Aws => Some(15000),
            Self::KubeVirt => None,
            Self::VSphere => Some(15443),
        }
    }

    fn tool(self) -> Tool {
        match self {
            Self::Aws => Tool::AwsProvider,
            Self::KubeVirt => Tool::KubeVirtProvider,
            Self::VSphere => Tool::VSphereProvider,
        }
    }

    /// The pod of its manager.
    pub async fn pod(self, run: &TestRun) -> Result<Value> {
        let list = kubectl(&run.kubeconfig(), &["get", "pods", "-n", self.namespace(), "-o=json"]).await?;
        serde_json::from_str::<Value>(&list)?["items"].get(0).cloned().context("the provider has no pod")
    }

    /// Imports its image, and offers its release and ours in the test bed's repository for clusterctl.
    pub fn publish(self, cluster: &Cluster) -> Result<()> {
        let image = ImageBuilder::new(&self.image())
            .file(&tools::path(self.tool())?, "/manager", 0o755)
            .directory("/tmp", 0o1777)
            .entrypoint(["/manager"])
            .user("65532:65532");
        cluster.import(&image.build_cached()?)?;
        let mut providers = cluster_api::our_providers(cluster, &e2e::repo::manager()?, release::TAG)?;
        providers.push(self.release(cluster)?);
        cluster_api::publish(cluster, &providers)
    }

    fn image(self) -> String {
        format!("testbed.local/{}-provider:1", self.name())
    }

    /// The provider's own manifests. Only the pod differs, in its image and in where it may connect.
    fn release(self, cluster: &Cluster) -> Result<Provider> {
        let module = tools::files(Files::ReleaseOf(self.tool()))?;
        let config = module.join("config/default");
        // The others keep their text, because the quotes around a variable decide which values it takes.
        let text = cluster.kubectl(&["kustomize", &config.to_string_lossy()])?;
        let mut documents: Vec<_> = text.split("\n---\n").map(str::to_owned).collect();
        for document in documents.iter_mut().filter(|it| it.contains("\nkind: Deployment\n")) {
            let mut deployment = yaml::objects(document)?.remove(0);
            let pod = &mut deployment["spec"]["template"]["spec"];
            (pod["dnsPolicy"], pod["dnsConfig"]) = (json!("None"), json!({"nameservers": ["127.0.0.1"]}));
            let container = &mut pod["containers"][0];
            (container["image"], container["imagePullPolicy"]) = (json!(self.image()), json!("IfNotPresent"));
            // Without a request, its webhooks get hardly any CPU while control planes start.
            container["resources"] = json!({"requests": {"cpu": "10m"}});
            if let (Self::Aws, Some(port)) = (self, self.simulator_port()) {
                // With --service-endpoints, a service that is not listed would be called at its real address.
                container["env"].as_array_mut().context("the container has no environment")?.extend([
                    json!({"name": "AWS_ENDPOINT_URL", "value": format!("http://{NODE_IP}:{port}")}),
                    json!({"name": "AWS_EC2_METADATA_DISABLED", "value": "true"}),
                ]);
            }
            *document = deployment.to_string();
        }
        let dir = cluster.dir().join("components").join(self.name());
        fs::create_dir_all(&dir)?;
        fs::write(dir.join("infrastructure-components.yaml"), documents.join("\n---\n"))?;
        fs::copy(module.join("metadata.yaml"), dir.join("metadata.yaml"))?;
        let version = tools::version(self.tool())?;
        Ok(Provider { name: self.name().into(), kind: ProviderKind::Infrastructure, version, dir })
    }
}
