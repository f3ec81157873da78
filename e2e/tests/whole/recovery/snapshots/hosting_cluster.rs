//! A hosting cluster with one worker, whose kubeconfig has only the documented role, in one namespace.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use anyhow::{Result, ensure};
use e2e::images;
use futures::StreamExt as _;
use k8s_openapi::api::core::v1::Secret;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::control_plane::apply;
use testbed::machine::Machine;
use tokio::task::JoinHandle;

use crate::recovery::demo;
use crate::recovery::store::{Store, apply_secret};
use crate::support::{HOSTED_CONTROL_PLANE, TestRun, answer, kubectl, workload_client};

pub const NAME: &str = "frankfurt";

pub struct HostingCluster<'a> {
    run: &'a TestRun,
    pub host: &'a Machine,
    pub client: Client,
    kubeconfig: PathBuf,
    /// Every value that a Secret there has had.
    values: Arc<Mutex<BTreeSet<String>>>,
    watch: JoinHandle<()>,
}

impl Drop for HostingCluster<'_> {
    fn drop(&mut self) {
        self.watch.abort();
    }
}

impl<'a> HostingCluster<'a> {
    /// Its role is still that of a release without backups, and its worker lacks the manager image.
    pub async fn start(run: &'a TestRun, host: &'a Machine, key: &std::path::Path) -> Result<Self> {
        let (demo, variables) = (demo(run, NAME), [("REMOTE_MACHINE_ADDRESS", host.address().to_string())]);
        let mut objects = demo.generate(&run.bed, "cluster-template-hcp.yaml", key, &variables)?;
        for control_plane in objects.iter_mut().filter(|it| it["kind"] == HOSTED_CONTROL_PLANE.2) {
            let more = json!({
                "externalAddress": NODE_IP, "service": {"apiPort": 30046, "konnectivityPort": 30047},
                "storage": {"etcd": {"autoDeletePVCs": true}},
            });
            k0s::merge(&mut control_plane["spec"], more);
        }
        demo.apply_objects(&run.bed, &objects)?;
        for image in [images::k0s(&run.bed.k0s)?, images::etcd()?] {
            host.import_image(&image).await?;
        }
        let kubeconfig = demo.ready(&run.bed.cluster, &run.progress).await?;
        let (client, values) = (workload_client(run, NAME).await?, Arc::<Mutex<BTreeSet<_>>>::default());
        let secrets =
            watcher(Api::<Secret>::namespaced(client.clone(), &run.namespace), watcher::Config::default());
        let observed = values.clone();
        let watch = tokio::spawn(secrets.default_backoff().applied_objects().for_each(move |secret| {
            let data = secret.ok().and_then(|it| it.data).unwrap_or_default();
            observed
                .lock()
                .unwrap()
                .extend(data.values().map(|it| String::from_utf8_lossy(&it.0).into_owned()));
            std::future::ready(())
        }));
        let this = Self { run, host, client, kubeconfig, values, watch };
        this.add_volumes().await?;
        this.add_user().await.map(|()| this)
    }

    /// Each restore takes a new one.
    async fn add_volumes(&self) -> Result<()> {
        for name in (0..20).map(|number| format!("volume-{number}")) {
            self.host.exec(&format!("mkdir -p -m 777 /var/lib/{name}")).await?;
            let spec = json!({
                "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": format!("/var/lib/{name}")},
            });
            let volume = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec});
            apply(&self.client, &[volume]).await?;
        }
        Ok(())
    }

    async fn add_user(&self) -> Result<()> {
        let namespace = &*self.run.namespace;
        self.ask(&["create", "namespace", namespace]).await?;
        self.ask(&["label", "namespace", namespace, "pod-security.kubernetes.io/enforce=baseline"]).await?;
        self.ask(&["create", "serviceaccount", "manager"]).await?;
        let account = format!("--serviceaccount={namespace}:manager");
        self.ask(&["create", "rolebinding", "manager", "--clusterrole=k0smotron-hosting", &account]).await?;
        self.allow_all_but(&["jobs"]).await?;
        let token = self.ask(&["create", "token", "manager", "--duration=3h"]).await?;
        let mut file: Value = serde_saphyr::from_str(&std::fs::read_to_string(&self.kubeconfig)?)?;
        file["users"][0]["user"] = json!({"token": token.trim()});
        apply_secret(self.run, "hosting", json!({"value": file.to_string()})).await
    }

    /// Applies the documented role without these resources, or these verbs of a resource, as in `create pods`.
    pub async fn allow_all_but(&self, left_out: &[&str]) -> Result<()> {
        let text = std::fs::read_to_string(e2e::repo::root().join("install/hosting-roles.yaml"))?;
        let mut role = serde_saphyr::from_multiple::<Value>(&text)?.swap_remove(0);
        let rules = role["rules"].as_array_mut().unwrap();
        rules.retain_mut(|rule| {
            let resource = rule["resources"][0].as_str().unwrap().to_owned();
            let is_kept =
                |verb: &Value| !left_out.contains(&&*format!("{} {resource}", verb.as_str().unwrap()));
            rule["verbs"].as_array_mut().unwrap().retain(is_kept);
            !left_out.contains(&&*resource)
        });
        apply(&self.client, &[role]).await
    }

    /// Runs kubectl as its administrator, in the namespace of the control planes.
    pub async fn ask(&self, args: &[&str]) -> Result<String> {
        kubectl(&self.kubeconfig, &[&["-n", &self.run.namespace], args].concat()).await
    }

    /// The hibernation takes its API away, while the pods on its worker keep running.
    pub async fn hibernate(&self, yes: bool) -> Result<()> {
        self.run.patch(HOSTED_CONTROL_PLANE, NAME, json!({"spec": {"hibernate": yes}})).await
    }

    pub async fn until_no_job_is_left(&self) -> Result<()> {
        answer("no Job, and no pod or Secret of one, is left in the hosting cluster", || async {
            let left =
                self.ask(&["get", "jobs,pods,secrets", "-l=k0smotron.io/snapshot-job", "-o=name"]).await?;
            ensure!(left.trim().is_empty(), "{left}");
            Ok(())
        })
        .await
    }

    /// Returns the number of tasks of Jobs that were searched.
    pub fn never_had_the_keys_of(&self, store: &Store) -> Result<usize> {
        let identity = store.identity.lines().find(|line| line.starts_with("AGE-SECRET-KEY-")).unwrap();
        let values = self.values.lock().unwrap();
        for (what, key) in [("secret access key", testbed::s3::SECRET_KEY), ("identity", identity)] {
            ensure!(!values.iter().any(|it| it.contains(key)), "the {what} has reached the hosting cluster");
        }
        let tasks = values.iter().filter(|it| it.contains("X-Amz-Signature")).count();
        ensure!(tasks > 0, "no Secret there has had a signed URL, so the search shows nothing");
        Ok(tasks)
    }
}
