//! A storage class whose volumes are file systems of the requested size, and grow while they are in use.
//!
//! The test bed's own volumes are directories. These are sparse files with XFS, because ext4 grows only with `CAP_SYS_RESOURCE`.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};
use testbed::control_plane::apply;
use testbed::run::run;
use tokio::task::{JoinHandle, block_in_place};

use crate::support::TestRun;

/// How long a volume takes to grow. A cloud and the kubelet do not do it at once either.
const DELAY: Duration = Duration::from_secs(10);

/// Provides the volumes of one namespace until it is dropped.
pub struct Disks {
    pub class: String,
    /// Each volume is mounted in it.
    pub folder: PathBuf,
    client: Client,
    task: JoinHandle<()>,
}

impl Disks {
    pub async fn start(run: &TestRun, allows_growth: bool) -> Result<Self> {
        Self::with(run, allows_growth, false).await
    }

    /// Volumes that belong to root, and to which the kubelet applies `fsGroup`, as it does to those of a cloud.
    pub async fn with_fs_group(run: &TestRun) -> Result<Self> {
        Self::with(run, false, true).await
    }

    async fn with(run: &TestRun, allows_growth: bool, honours_fs_group: bool) -> Result<Self> {
        testbed::debian::ensure(&["xfsprogs"])?;
        let folder = run.folder(&format!("{}-disks", run.namespace))?;
        let mut provider = Provider {
            client: run.client.clone(),
            namespace: run.namespace.clone(),
            folder: folder.clone(),
            honours_fs_group,
            disks: BTreeMap::new(),
        };
        let task = tokio::spawn(async move {
            loop {
                if let Err(error) = provider.look().await {
                    eprintln!("the disks of {}: {error:#}", provider.namespace);
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        });
        let this = Self { class: run.namespace.clone(), folder, client: run.client.clone(), task };
        this.allow_growth(allows_growth).await.map(|()| this)
    }

    pub async fn allow_growth(&self, allows: bool) -> Result<()> {
        let class = json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": self.class},
            "provisioner": "example.com/disks", "allowVolumeExpansion": allows,
        });
        apply(&self.client, &[class]).await
    }
}

impl Drop for Disks {
    fn drop(&mut self) {
        self.task.abort();
    }
}

struct Provider {
    client: Client,
    namespace: String,
    folder: PathBuf,
    honours_fs_group: bool,
    /// By the name of their PV.
    disks: BTreeMap<String, Disk>,
}

impl Provider {
    async fn look(&mut self) -> Result<()> {
        let claims: Api<PersistentVolumeClaim> = Api::namespaced(self.client.clone(), &self.namespace);
        let volume_of = |claim: &PersistentVolumeClaim| format!("pvc-{}", claim.uid().unwrap_or_default());
        let all = claims.list(&ListParams::default()).await?.items;
        for claim in &all {
            let (name, body) = (volume_of(claim), json!(claim));
            let size = &body["spec"]["resources"]["requests"]["storage"];
            let bytes = size.as_str().and_then(api::quantity::bytes).context("a PVC without a size")?;
            if !self.disks.contains_key(&name) {
                self.disks.insert(
                    name.clone(),
                    block_in_place(|| Disk::create(self.folder.join(&name), bytes, self.honours_fs_group))?,
                );
            }
            let disk = self.disks.get_mut(&name).context("no disk")?;
            let is_bound = body["status"]["phase"] == "Bound";
            if is_bound && body["status"]["capacity"]["storage"] == *size {
                disk.asked = None;
            } else if !is_bound {
                apply(&self.client, &[disk.volume(&name, &body)]).await?;
            } else if disk.asked.get_or_insert_with(Instant::now).elapsed() >= DELAY {
                block_in_place(|| disk.grow(bytes))?;
                apply(&self.client, &[disk.volume(&name, &body)]).await?;
                let grown = Patch::Merge(json!({"status": {"capacity": {"storage": size}}}));
                claims.patch_status(&claim.name_any(), &PatchParams::default(), &grown).await?;
            }
        }
        let unused: Vec<_> =
            self.disks.keys().filter(|name| all.iter().all(|it| volume_of(it) != **name)).cloned().collect();
        for name in unused {
            self.disks.remove(&name);
            Api::<PersistentVolume>::all(self.client.clone()).delete(&name, &DeleteParams::default()).await?;
        }
        Ok(())
    }
}

struct Disk {
    mounted_at: PathBuf,
    honours_fs_group: bool,
    /// Since when its PVC has asked for more.
    asked: Option<Instant>,
}

impl Disk {
    fn create(mounted_at: PathBuf, bytes: u64, honours_fs_group: bool) -> Result<Self> {
        let this = Self { mounted_at, honours_fs_group, asked: None };
        fs::create_dir(&this.mounted_at)?;
        fs::File::create(this.file())?.set_len(bytes)?;
        run("mkfs.xfs", &[this.file()])?;
        run("mount", &["-oloop".into(), this.file(), this.mounted_at.clone()])?;
        if honours_fs_group {
            // Most volumes have ext4, and with it a folder that no pod's user owns.
            fs::DirBuilder::new().mode(0o700).create(this.mounted_at.join("lost+found"))?;
        } else {
            fs::set_permissions(&this.mounted_at, fs::Permissions::from_mode(0o777))?;
        }
        Ok(this)
    }

    fn file(&self) -> PathBuf {
        self.mounted_at.with_extension("xfs")
    }

    fn grow(&self, bytes: u64) -> Result<()> {
        fs::OpenOptions::new().write(true).open(self.file())?.set_len(bytes)?;
        let device = run("findmnt", &["-nfoSOURCE".into(), self.mounted_at.clone()])?;
        run("losetup", &["--set-capacity", device.trim()])?;
        run("xfs_growfs", &[&self.mounted_at]).map(drop)
    }

    fn volume(&self, name: &str, claim: &Value) -> Value {
        let (metadata, spec) = (&claim["metadata"], &claim["spec"]);
        let mut volume = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
            "accessModes": spec["accessModes"], "capacity": spec["resources"]["requests"],
            "storageClassName": spec["storageClassName"],
            "claimRef": {"namespace": metadata["namespace"], "name": metadata["name"], "uid": metadata["uid"]},
        }});
        // The kubelet applies `fsGroup` to a local volume, which must select nodes, but not to a hostPath.
        if self.honours_fs_group {
            let any_node =
                json!([{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]);
            volume["spec"]["nodeAffinity"] = json!({"required": {"nodeSelectorTerms": any_node}});
            volume["spec"]["local"] = json!({"path": self.mounted_at});
        } else {
            volume["spec"]["hostPath"] = json!({"path": self.mounted_at, "type": "Directory"});
        }
        volume
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        // The test bed unmounts and deletes what is left when it ends.
        let _ = run("umount", &["--lazy".into(), self.mounted_at.clone()]);
        let _ = fs::remove_file(self.file());
    }
}
