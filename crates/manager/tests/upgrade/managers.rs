//! A manager binary with its bundle, and the one that runs.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};
use testbed::control_plane::install_with_local_webhooks;
use testbed::process::{Guard, Lifetime, Program};

use crate::world::World;

const ACCOUNT: &str = "system:serviceaccount:k0smotron:k0smotron-controller-manager";
const WEBHOOK_PORT: u16 = 9444;
const HEALTH: &str = "127.0.0.1:8081";
const METRICS: &str = "127.0.0.1:8443";
/// A controller that does not run writes nothing either, so each of these must have reconciled.
const CONTROLLERS: [&str; 7] = [
    "cluster",
    "jointokenrequest",
    "k0smotroncontrolplane",
    "k0scontrolplane",
    "k0sworkerconfig",
    "k0scontrollerconfig",
    "remotemachine",
];

pub struct Release {
    pub name: &'static str,
    pub bundle: Vec<Value>,
    binary: PathBuf,
}

impl Release {
    pub fn of(name: &'static str, binary: &str) -> Result<Self> {
        let bundle =
            testbed::yaml::objects(&testbed::run::run(binary, &["bundle", "all", "--image", name])?)?;
        Ok(Self { name, bundle, binary: binary.into() })
    }

    /// Whether the release knows `audit` and `secretsEncryption`, which came with a20081a3.
    pub fn has_security(&self) -> bool {
        self.bundle.iter().any(|it| it.to_string().contains("\"secretsEncryption\""))
    }

    /// Whether the release checks components and endpoints, which came with adbdf4fc.
    pub fn has_health_checks(&self) -> bool {
        self.bundle.iter().any(|it| it.to_string().contains("\"lastGoodSettings\""))
    }

    /// Whether the release records features such as `podSecurity`, which came with adbdf4fc.
    pub fn records_features(&self) -> bool {
        self.bundle.iter().any(|it| it.to_string().contains("\"podSecurity\""))
    }

    /// Adds an audit log and encrypted Secrets to the spec of a control plane, if it knows them.
    pub fn secure(&self, spec: &mut Value) {
        if self.has_security() {
            spec["audit"] = json!({"enabled": true, "rules": [{"level": "Metadata"}]});
            spec["secretsEncryption"] = json!({"keyGeneration": 1});
        }
    }
}

#[derive(Default)]
pub struct Manager(Option<Guard>);

impl Manager {
    /// Installs the bundle of a release and starts its manager.
    pub async fn start(&mut self, world: &World, release: &Release) -> Result<()> {
        install_with_local_webhooks(&world.admin, &release.bundle, WEBHOOK_PORT).await?;
        let process = Program::new(release.name, &release.binary, Lifetime::ThisProcess)
            .args([
                format!("--kubeconfig={}", world.server.kubeconfig_file(ACCOUNT)?.display()),
                format!("--health-probe-bind-address={HEALTH}"),
                format!("--diagnostics-address={METRICS}"),
                format!("--webhook-port={WEBHOOK_PORT}"),
            ])
            .args(["--insecure-diagnostics", "--webhook-host=127.0.0.1"])
            // With it, adbdf4fc stores tracking labels on generated objects, as 138be96 and 5146e430 always do.
            .env("K0SMOTRON_INSTANCE_LABELS", "copy")
            .env("POD_NAME", release.name)
            .env("POD_NAMESPACE", "k0smotron")
            .start(world.server.dir())?;
        self.0 = Some(Guard(process));
        let is_ready = || async { self.check().and(Ok(get(HEALTH, "/readyz").await.is_ok())) };
        world.eventually("the manager is ready", is_ready).await
    }

    pub fn stop(&mut self) {
        if let Some(mut running) = self.0.take() {
            running.0.stop(Duration::from_secs(30));
        }
    }

    /// Fails with the end of its log if it has ended.
    pub fn check(&self) -> Result<()> {
        self.0.as_ref().context("no manager runs")?.0.check()
    }

    /// What shows that it has not looked at each object yet.
    pub async fn unfinished(&self) -> Result<Vec<String>> {
        self.check()?;
        let metrics = get(METRICS, "/metrics").await?;
        let above_zero = |name: &'static str| {
            metrics.lines().filter(move |it| it.starts_with(name) && !it.ends_with(" 0"))
        };
        let idle = CONTROLLERS.iter().filter(|name| {
            !above_zero("k0smotron_step").any(|it| it.contains(&format!("controller=\"{name}\"")))
        });
        let busy = above_zero("workqueue_depth").chain(above_zero("controller_runtime_active_workers"));
        Ok(idle
            .map(|name| format!("controller {name} has decided nothing"))
            .chain(busy.map(str::to_owned))
            .collect())
    }
}

async fn get(address: &str, path: &str) -> Result<String> {
    let client = kube::Client::try_from(kube::Config::new(format!("http://{address}").parse()?))?;
    Ok(client.request_text(http::Request::get(path).body(Vec::new())?).await?)
}
