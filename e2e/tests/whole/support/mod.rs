//! Helpers for all scenarios.

pub mod company;
mod extension;
mod faulty_manager;
mod fleet;
mod hosted;
pub mod lived_in;
mod managers;
pub mod manual;
mod objects;
mod plug_in;
mod traffic;
mod workload;

use std::path::{Path, PathBuf};

use anyhow::Result;
use e2e::bed::{Bed, BedOptions};
use e2e::k0s::{self, K0s};
use e2e::progress::Progress;
use kube::Client;
use serde_json::{Value, json};
use testbed::Cluster;

use crate::warnings::Warnings;

pub use e2e::wait::{INTERVAL, TIMEOUT, answer, eventually};
pub use extension::Extension;
pub use faulty_manager::FaultyManager;
pub use fleet::Fleet;
pub use hosted::{hosted, hosted_ready, member, pods};
pub use managers::{
    KillLoop, costs, seed, signal, upgrade_managers, with_other_namespaces_left_alone,
    with_the_manager_killed,
};
pub use objects::{
    CAPI_CLUSTER, CLUSTER, CONTROL_PLANE, CONTROLLER_CONFIG, HOSTED_CONTROL_PLANE, Kind, MACHINE,
    MACHINE_DEPLOYMENT, POD, POOLED, REMOTE_MACHINE, REQUEST, SECRET, SERVICE, WORKER_CONFIG, condition,
    differences, name, objects_of, written,
};
pub use plug_in::PlugIn;
pub use traffic::{Traffic, settle};
pub use workload::{store_secret, workload_client, workload_config};

/// The flag of k0s for a control plane that never gets a Node. These components would only use CPU there.
pub const WITHOUT_NODES: &str = "--disable-components=kube-controller-manager,kube-scheduler,metrics-server";

/// The part of the test that is to run; empty for all of it.
pub fn scenario() -> String {
    std::env::var("K0SMOTRON_SCENARIO").unwrap_or_default()
}

/// Whether to run the variants for which CI has no time: in the long run, and in a scenario that runs alone.
pub fn runs_all_variants() -> bool {
    testbed::is_long_run() || !["", "daily"].contains(&&*scenario())
}

/// The state of the test run: the test bed, a client for it, and a clock.
pub struct TestRun {
    pub bed: Bed,
    pub client: Client,
    pub progress: Progress,
    /// The namespace of the objects that are read and written, also with kubectl.
    pub namespace: String,
    pub warnings: Warnings,
    kubeconfig: PathBuf,
}

impl TestRun {
    pub async fn start() -> Result<Self> {
        testbed::debian::require_root()?;
        let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
        let progress = Progress::start();
        let state = std::env::var_os("K0SMOTRON_TESTBED")
            .map_or_else(|| std::env::temp_dir().join("k0smotron-whole"), Into::into);
        let options = BedOptions { state, keep: None, version: k0s::VERSION.into() };
        let before_the_providers = async |cluster: &Cluster| {
            if scenario() == "standalone" || (scenario().is_empty() && testbed::is_long_run()) {
                crate::standalone::v1beta1_is_served_as_soon_as_it_is_ready(cluster, &progress).await?;
            }
            crate::versions::store_objects_as_v1beta1(cluster).await?;
            if [crate::from_base::NAME, crate::one_address::from_base::NAME].contains(&&*scenario())
                || crate::operations::defaults::begins_with_the_base()
            {
                crate::from_base::install(cluster, &progress).await?;
            }
            Ok(())
        };
        let bed = if [crate::from_go::NAME, crate::catalogue::WITH_GO].contains(&&*scenario()) {
            crate::from_go::bed_without_providers(options).await?
        } else if crate::platform::INSTALLERS.contains(&&*scenario()) {
            crate::platform::bed_without_providers(options).await?
        } else {
            Bed::up_after(options, &progress, before_the_providers).await?
        };
        bed.cluster.share_cpu_with_this_process()?;
        let client = bed.cluster.client().await?;
        let warnings = Warnings::watch(&client).await?;
        Ok(Self {
            kubeconfig: bed.cluster.kubeconfig(),
            bed,
            client,
            warnings,
            progress,
            namespace: "default".into(),
        })
    }

    /// The same test bed for a scenario with its own namespace and its own k0s on hosts.
    pub fn within(&self, namespace: &str, k0s: K0s) -> Result<Self> {
        let mut file: Value = serde_json::from_str(&std::fs::read_to_string(&self.kubeconfig)?)?;
        file["contexts"][0]["context"]["namespace"] = json!(namespace);
        let kubeconfig = self.folder(namespace)?.join("kubeconfig");
        testbed::certificates::write_private(&kubeconfig, &file.to_string())?;
        let bed = Bed { cluster: Cluster::attach(self.bed.cluster.state())?, k0s };
        Ok(Self {
            bed,
            client: self.client.clone(),
            progress: self.progress.clone(),
            warnings: self.warnings.clone(),
            namespace: namespace.into(),
            kubeconfig,
        })
    }

    pub fn log(&self, text: &str) {
        self.progress.log(text);
    }

    /// Creates a folder for a scenario. It is deleted together with the test bed.
    pub fn folder(&self, name: &str) -> Result<PathBuf> {
        let path = self.bed.cluster.dir().join(name);
        std::fs::create_dir_all(&path)?;
        Ok(path)
    }

    /// The version of k0s.
    pub fn version(&self) -> &str {
        &self.bed.k0s.version
    }

    /// The k0s to which scenarios update.
    pub fn next_version(&self) -> Result<K0s> {
        e2e::machines::next_version(&self.bed.k0s)
    }

    pub fn kubeconfig(&self) -> PathBuf {
        self.kubeconfig.clone()
    }
}

/// Runs kubectl in a separate thread, so that it does not block other scenarios.
pub async fn kubectl(kubeconfig: &Path, args: &[&str]) -> Result<String> {
    let (kubeconfig, args) =
        (kubeconfig.to_owned(), args.iter().map(ToString::to_string).collect::<Vec<_>>());
    tokio::task::spawn_blocking(move || {
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        e2e::demo::kubectl(&kubeconfig, &args)
    })
    .await?
}
