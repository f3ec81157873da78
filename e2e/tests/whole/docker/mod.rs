//! Clusters on Cluster API's Docker provider, and Cluster API's e2e specs.
//!
//! Scenario `docker-provider`: `K0SMOTRON_ONLY` selects among `lab` (three controllers without `version` scale to five
//! and back, and a removed container is replaced, while no write is lost), `tunnel` (the same manifest with kubelets
//! runs a pod, answers through both tunnelling kubeconfigs, and opens only its health paths), `template`
//! (`docker-machines` with an endpoint on port 443 serves kubectl, pods and logs) and `class` (`docker` gives a Ready
//! worker, and a MachinePool follows a new version).
//!
//! Scenario `conformance`: those specs.

mod hosted;
mod on_machines;

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use api::defaults::K0S_VERSION;
use e2e::demo::Demo;
use e2e::docker::{self, Engine, conformance};
use futures::{StreamExt, stream};
use serde_json::{Value, json};
use testbed::image::BUSYBOX;

use crate::machines::downloads::Downloads;
use crate::support::{CAPI_CLUSTER, TestRun, answer, kubectl};

pub const PROVIDER: &str = "docker-provider";
pub const CONFORMANCE: &str = "conformance";
const SCENARIOS: [&str; 4] = ["lab", "class", "template", "tunnel"];

fn only() -> String {
    std::env::var("K0SMOTRON_ONLY").unwrap_or_default()
}

pub async fn the_specs_of_cluster_api_pass(run: &TestRun) -> Result<()> {
    conformance::run(&run.bed, &docker::up(&run.bed, None).await?, &only()).await
}

pub async fn clusters_come_up(run: &TestRun) -> Result<()> {
    let default = e2e::machines::given_or_found("K0S_BINARY_NEXT", K0S_VERSION)?;
    ensure!(default.version == K0S_VERSION, "set K0S_BINARY_NEXT to k0s {K0S_VERSION}, the default version");
    let engine = &docker::up(&run.bed, Some(&default)).await?;
    let downloads = &Downloads::at(run, engine.gateway(), &[&run.bed.k0s, &default]).await?;
    run.log("the Docker provider is Available");
    let only = only();
    let names = if only.is_empty() { SCENARIOS.to_vec() } else { only.split(',').collect() };
    let each = stream::iter(names).map(async |name| {
        let this = OnDocker { run, engine, downloads, name };
        let result = Box::pin(this.scenario()).await;
        result.inspect_err(|error| this.log(&format!("has failed: {error:#}")))
    });
    each.buffer_unordered(2).collect::<Vec<_>>().await.into_iter().collect()
}

/// A scenario, and the cluster of the same name.
struct OnDocker<'a> {
    run: &'a TestRun,
    engine: &'a Engine,
    downloads: &'a Downloads,
    name: &'a str,
}

impl OnDocker<'_> {
    async fn scenario(&self) -> Result<()> {
        match self.name {
            "lab" => self.controllers_without_a_version_scale_and_heal().await?,
            "class" => self.the_class_gives_a_worker_and_a_pool_follows_its_version().await?,
            "template" => self.the_template_serves_kubectl_and_pods_on_port_443().await?,
            "tunnel" => self.controllers_run_pods_and_answer_through_both_tunnels().await?,
            other => anyhow::bail!("K0SMOTRON_ONLY: {other} is not one of {SCENARIOS:?}"),
        }
        self.run.delete(CAPI_CLUSTER, self.name).await?;
        let left = self.containers().await?;
        ensure!(left.is_empty(), "containers are left: {left:?}");
        self.log("the cluster is deleted");
        Ok(())
    }

    fn log(&self, text: &str) {
        self.run.log(&format!("{}: {text}", self.name));
    }

    fn demo(&self) -> Demo {
        Demo { name: self.name.into(), namespace: self.run.namespace.clone() }
    }

    fn apply(&self, objects: &[Value]) -> Result<()> {
        self.demo().apply_objects(&self.run.bed, objects)
    }

    fn kubeconfig(&self) -> Result<PathBuf> {
        self.demo().kubeconfig(&self.run.bed.cluster)
    }

    /// The containers of the cluster's hosts.
    async fn containers(&self) -> Result<Vec<String>> {
        let filter = format!("--filter=label=io.x-k8s.kind.cluster={}", self.name);
        let names = self.engine.docker(&["ps", "--all", &filter, "--format={{.Names}}"]).await?;
        Ok(names.lines().filter(|name| !name.ends_with("-lb")).map(str::to_owned).collect())
    }

    async fn k0s_version(&self, container: &str) -> Result<String> {
        Ok(self.engine.docker(&["exec", container, "k0s", "version"]).await?.trim().to_owned())
    }
}

/// Runs a pod without tolerations until the API server answers it at the address of the Service `kubernetes`.
async fn a_pod_reaches_the_api(kubeconfig: &Path) -> Result<()> {
    // A load balancer without a backend accepts the connection too, but only the API server complains about plain HTTP.
    let script =
        "until wget -O- http://$KUBERNETES_SERVICE_HOST:443 2>&1 | grep '400 Bad Request'; do sleep 1; done";
    let create = ["run", "probe", "--restart=Never", "--image", BUSYBOX, "--", "-c", script];
    answer("a pod is created", || kubectl(kubeconfig, &create)).await?;
    let wait = ["wait", "pod/probe", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=20s"];
    answer("the pod reaches the API", || kubectl(kubeconfig, &wait)).await.map(drop)
}

fn spec_of<'a>(objects: &'a mut [Value], kind: &str) -> &'a mut Value {
    &mut objects.iter_mut().find(|object| object["kind"] == kind).unwrap()["spec"]
}

fn replicas(count: usize) -> Value {
    json!({"spec": {"replicas": count}})
}
