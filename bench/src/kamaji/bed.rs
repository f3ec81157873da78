//! A test bed with both managers. All that is added to it has a label or a mark, by which it is removed at the end, or by
//! the next run.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use e2e::k0s::K0s;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt as _};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};
use testbed::{Cluster, timeout};

use super::chart::{Chart, SYSTEM};
use super::images::{Images, MARK};
use super::side::Side;
use super::{manager, store};
use crate::bed_args::BedArgs;
use crate::density::clusters::Image;
use crate::density::pod::Running;
use crate::ready::bed::NAMESPACE;
use crate::scale::Storage;

const LABEL: &str = "k0smotron-bench";
const SELECTOR: &str = "--selector=k0smotron-bench=kamaji";
const POLL: Duration = Duration::from_millis(500);

pub struct Bed {
    pub cluster: Cluster,
    pub admin: Client,
    pub k0s: K0s,
    pub images: Images,
    /// Of our clusters.
    pub storage: Storage,
    /// With `Official`, our clusters name no image, and the manager chooses.
    pub image: Image,
    /// The Deployment of our manager.
    pub manager: &'static str,
    is_kept: bool,
}

impl Bed {
    /// Starts a test bed with our manager, or attaches to a kept one.
    pub async fn open(args: &BedArgs, install: bool, storage: Storage) -> Result<Self> {
        let (k0s, kept) = (args.k0s()?, args.kept()?);
        let image = e2e::images::k0s_unpacked(&k0s)?;
        let is_kept = kept.is_some();
        let program = (install || !is_kept).then(|| args.manager()).transpose()?;
        let cluster = match kept {
            Some(cluster) => cluster,
            None => args.cluster().await?,
        };
        ensure!(
            cluster.nodes()?.is_empty(),
            "--state: only this computer's pods can be measured; use one node"
        );
        match program {
            Some(program) => manager::install(&cluster, &program).await?,
            None => eprintln!("kamaji: measuring the test bed's own manager; --install replaces it"),
        }
        let manager =
            manager::installed(&cluster)?.context("--state: the test bed has no manager; add --install")?;
        for image in [image, e2e::images::etcd()?] {
            cluster.import(&image)?;
        }
        let (admin, images) = (cluster.client().await?, Images::start(&k0s).await?);
        Ok(Self { cluster, admin, k0s, images, storage, image: Image::Unpacked, manager, is_kept })
    }

    /// Installs Kamaji, and waits until both managers admit clusters.
    pub async fn prepare(&self, chart: &Chart) -> Result<()> {
        let objects = chart.objects(&self.images.name("kamaji"))?;
        self.remove().await?;
        let namespace = |name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        self.create([SYSTEM, NAMESPACE].map(namespace).into(), &[]).context(
            "the benchmark needs these namespaces for itself; delete them or use another test bed",
        )?;
        self.create(store::objects()?, &[])?;
        self.images.import(&self.cluster, &self.k0s, &chart.program)?;
        self.create(objects, &["--namespace", SYSTEM])?;
        self.kubectl(&format!("rollout status statefulsets,deployments -n {SYSTEM} --timeout=3m"))?;
        store::enable_authentication(&self.cluster)?;
        self.create(vec![store::data_store()], &[])?;
        self.kubectl("wait datastore/default --for=jsonpath={.status.ready}=true --timeout=2m")?;
        let trials = [Side::Ours, Side::Kamaji].map(|side| side.cluster(self, "trial"));
        retry(async || self.create(trials.to_vec(), &["--dry-run=server"])).await?;
        let pods = Api::<Pod>::all(self.admin.clone()).list_metadata(&ListParams::default()).await?;
        if let others @ 1.. = pods.iter().filter(|it| it.name_any().starts_with("kmc-")).count() {
            super::print(&format!(
                "Disturbed: {others} pods of other clusters use CPU, and may share our binaries."
            ));
        }
        // Otherwise the requests would wait for the pods that they measure.
        self.cluster.share_cpu_with_this_process()
    }

    /// Creating fails where applying would take over somebody else's object, which would be removed at the end.
    fn create(&self, mut objects: Vec<Value>, options: &[&str]) -> Result<()> {
        for object in &mut objects {
            object["metadata"]["labels"][LABEL] = "kamaji".into();
        }
        let file = tempfile::NamedTempFile::new()?;
        fs::write(&file, json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())?;
        self.cluster.kubectl(&[&["create", "-f", &file.path().to_string_lossy()], options].concat()).map(drop)
    }

    /// The pods of a namespace.
    pub async fn pods(&self, namespace: &str) -> Result<Vec<Pod>> {
        Ok(Api::namespaced(self.admin.clone(), namespace).list(&ListParams::default()).await?.items)
    }

    /// The state of the pods and the latest warnings, to explain a failure.
    pub fn describe_pods(&self) -> String {
        let ask = |line: String| self.kubectl(&line).unwrap_or_else(|error| error.to_string());
        let warnings = ask(format!("events -n {NAMESPACE} --types=Warning"));
        let latest: Vec<_> = warnings.lines().rev().take(10).collect();
        [NAMESPACE, SYSTEM].map(|it| ask(format!("get pods -n {it}"))).concat() + &latest.join("\n")
    }

    /// Deletes the clusters of both sides, and waits until their pods are gone.
    pub async fn delete_clusters(&self) -> Result<()> {
        self.kubectl(&format!(
            "delete clusters.k0smotron.io,tenantcontrolplanes --all -n {NAMESPACE} --wait=false"
        ))?;
        self.end_pods(NAMESPACE).await
    }

    /// Spares the minute that control planes take to stop.
    async fn end_pods(&self, namespace: &str) -> Result<()> {
        retry(async || {
            let kinds = "deployments,replicasets,statefulsets,pods,persistentvolumeclaims";
            self.kubectl(&format!("delete {kinds} --all -n {namespace} --grace-period=1 --wait=false"))?;
            let pods = self.pods(namespace).await?;
            // The kubelet keeps the first grace period that it sees, which may be that of the garbage collector.
            let deleted = pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_some());
            for process in deleted.filter_map(|pod| Running::of(pod).ok()?.processes().ok()).flatten() {
                // It may have ended meanwhile.
                let _ = kill(Pid::from_raw(process.pid), Signal::SIGKILL);
            }
            ensure!(pods.is_empty(), "the pods in {namespace} do not end");
            Ok(())
        })
        .await
    }

    /// Removes all that a run has added, also if Kamaji no longer works.
    async fn remove(&self) -> Result<()> {
        let hooks = "mutatingwebhookconfigurations,validatingwebhookconfigurations";
        self.kubectl(&format!("delete {hooks} {SELECTOR}"))?;
        let namespaces =
            self.kubectl(&format!("get namespaces {SELECTOR} -o=jsonpath={{.items[*].metadata.name}}"))?;
        // Kamaji ends first, or it would create the Deployments of its clusters again.
        for namespace in [SYSTEM, NAMESPACE].into_iter().filter(|it| namespaces.contains(it)) {
            self.kubectl(&format!("delete clusters.k0smotron.io --all -n {namespace} --wait=false"))?;
            self.end_pods(namespace).await?;
        }
        let crds = self.kubectl(&format!("get crds {SELECTOR} -o=jsonpath={{.items[*].metadata.name}}"))?;
        let custom = crds.split_whitespace().map(|crd| (crd, NAMESPACE));
        for (kind, namespace) in custom.chain(namespaces.split_whitespace().map(|it| ("secrets", it))) {
            let columns =
                "--no-headers -o=custom-columns=NAME:metadata.name,FINALIZER:metadata.finalizers[0]";
            let listed = self.kubectl(&format!("get {kind} -n {namespace} {columns}"))?;
            let held = listed.lines().filter(|line| !line.ends_with("<none>"));
            let names: Vec<_> = held.filter_map(|line| line.split(' ').next()).collect();
            if !names.is_empty() {
                let patch = r#"--type=merge --patch={"metadata":{"finalizers":null}}"#;
                self.kubectl(&format!("patch {kind} {} -n {namespace} {patch}", names.join(" ")))?;
            }
        }
        self.kubectl(&format!(
            "delete namespaces,crds,clusterroles,clusterrolebindings {SELECTOR} --timeout=3m"
        ))?;
        self.cluster.remove_images(MARK)
    }

    /// Removes the test bed, or from a kept one what was added.
    pub async fn close(self) -> Result<()> {
        if self.is_kept { self.remove().await } else { self.cluster.down() }
    }

    fn kubectl(&self, line: &str) -> Result<String> {
        self.cluster.kubectl(&line.split(' ').collect::<Vec<_>>())
    }
}

/// Tries until it succeeds, or gives up with the last error.
pub async fn retry<T>(mut attempt: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let start = Instant::now();
    loop {
        match attempt().await {
            Err(_) if start.elapsed() < timeout::minutes(3) => tokio::time::sleep(POLL).await,
            result => return result,
        }
    }
}
