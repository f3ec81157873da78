//! Real members of etcd in place of their pods. Each runs the command of its pod in a mount namespace of its own, which
//! has the files of the pod's volumes. This needs root. Unlike pods, all members share the loopback device. So each
//! listens at an address of its own in 127.0.0.0/8 instead of `0.0.0.0`, and the host names are in a hosts file.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use testbed::tools::{self, Tool};

use crate::world::{World, at_once, report_pod};

/// How often a member that is Ready is probed. A kubelet would do it less often.
const PROBE_PERIOD: Duration = Duration::from_secs(2);
/// Each cluster of this process has its own network 127.N.0.0/16. This is the next N.
static NETWORK: AtomicU8 = AtomicU8::new(8);

/// The members of one cluster.
pub struct Etcds {
    pods: Api<Pod>,
    pvcs: Api<PersistentVolumeClaim>,
    secrets: Api<Secret>,
    maps: Api<ConfigMap>,
    network: u8,
    dir: PathBuf,
    cluster: String,
    /// By uid of the pod.
    running: HashMap<String, Running>,
}

struct Running {
    pod: String,
    child: Child,
    ready: Option<bool>,
    probed: Option<Instant>,
}

impl Drop for Etcds {
    fn drop(&mut self) {
        for running in self.running.values_mut() {
            let _ = running.child.kill();
            let _ = running.child.wait();
        }
    }
}

impl Etcds {
    pub fn of(world: &World, cluster: &str) -> Result<Self> {
        testbed::debian::require_root()?;
        let dir = world.server.dir().join("etcds").join(world.namespace());
        let network = NETWORK.fetch_add(1, Ordering::Relaxed);
        fs::create_dir_all(&dir)?;
        let set = format!("kmc-{cluster}-etcd");
        let mut hosts = "127.0.0.1 localhost\n".to_owned();
        for ordinal in 0..7 {
            writeln!(hosts, "{} {set}-{ordinal}.{set}", address(network, ordinal))?;
        }
        fs::write(dir.join("hosts"), hosts)?;
        Ok(Self {
            pods: world.api(),
            pvcs: world.api(),
            secrets: world.api(),
            maps: world.api(),
            network,
            dir,
            cluster: cluster.to_owned(),
            running: HashMap::new(),
        })
    }

    /// Starts and stops members as their pods demand, and reports which are Ready.
    pub async fn tick(&mut self) -> Result<()> {
        let pods = self.pods.clone();
        let all = pods
            .list(&ListParams::default().labels(&format!("cluster={},component=etcd", self.cluster)))
            .await?;
        let uids: Vec<String> = all.iter().filter_map(ResourceExt::uid).collect();
        self.running.retain(|uid, running| {
            let stays = uids.contains(uid);
            if !stays {
                let _ = running.child.kill();
                let _ = running.child.wait();
            }
            stays
        });
        for pod in all {
            let (name, uid) = (pod.name_any(), pod.uid().unwrap_or_default());
            if pod.metadata.deletion_timestamp.is_some() {
                self.stop(&uid);
                let _ = pods.delete(&name, &at_once(&pod)).await;
                continue;
            }
            if !self.running.contains_key(&uid) {
                if let Some(child) = self.start(&pod, &name).await? {
                    self.running
                        .insert(uid.clone(), Running { pod: name.clone(), child, ready: None, probed: None });
                }
                continue;
            }
            let running = self.running.get_mut(&uid).context("just seen")?;
            if running.child.try_wait()?.is_some() {
                // The kubelet would start the container again.
                self.running.remove(&uid);
                continue;
            }
            let fresh = running.probed.is_some_and(|at| at.elapsed() < PROBE_PERIOD);
            if running.ready == Some(true) && fresh {
                continue;
            }
            let ready = self.healthy(&name).await;
            let ip = self.address(&name);
            let running = self.running.get_mut(&uid).context("just seen")?;
            running.probed = Some(Instant::now());
            if running.ready.replace(ready) != Some(ready) {
                report_pod(&pods, &name, "etcd", &ip, ready).await?;
            }
        }
        Ok(())
    }

    /// The folder that stands for the volume of a PVC.
    pub fn volume(&self, pvc: &PersistentVolumeClaim) -> PathBuf {
        self.dir.join("data").join(pvc.uid().unwrap_or_default())
    }

    pub fn logs(&self) -> String {
        let mut all = String::new();
        for entry in fs::read_dir(&self.dir).into_iter().flatten().flatten() {
            let text = fs::read_to_string(entry.path().join("log")).unwrap_or_default();
            let last: Vec<_> = text.lines().rev().take(5).collect();
            let _ = write!(all, "\n{}: {last:#?}", entry.file_name().display());
        }
        all
    }

    fn stop(&mut self, uid: &str) {
        if let Some(mut running) = self.running.remove(uid) {
            let _ = running.child.kill();
            let _ = running.child.wait();
        }
    }

    /// Starts the command of the pod when the objects of its volumes exist.
    async fn start(&self, pod: &Pod, name: &str) -> Result<Option<Child>> {
        let Some(pvc) = self.pvcs.get_opt(&format!("etcd-data-{name}")).await? else { return Ok(None) };
        if pvc.metadata.deletion_timestamp.is_some() {
            return Ok(None);
        }
        let data = self.volume(&pvc);
        fs::create_dir_all(&data)?;
        let home = self.dir.join(format!("{name}-{}", pod.uid().unwrap_or_default()));
        for dir in ["pki", "members"] {
            fs::create_dir_all(home.join(dir))?;
        }
        let one = &self.cluster;
        for (secret, key, file) in [
            (format!("{one}-etcd"), "tls.crt", "ca.crt"),
            (format!("{one}-etcd-server"), "tls.crt", "server.crt"),
            (format!("{one}-etcd-server"), "tls.key", "server.key"),
            (format!("{one}-etcd-peer"), "tls.crt", "peer.crt"),
            (format!("{one}-etcd-peer"), "tls.key", "peer.key"),
        ] {
            let Some(secret) = self.secrets.get_opt(&secret).await? else { return Ok(None) };
            fs::write(home.join("pki").join(file), &secret.data.context("an empty Secret")?[key].0)?;
        }
        for (key, text) in self
            .maps
            .get_opt(&format!("kmc-{one}-etcd-members"))
            .await?
            .and_then(|map| map.data)
            .unwrap_or_default()
        {
            fs::write(home.join("members").join(key), text)?;
        }
        let container = &pod.spec.as_ref().context("a pod without a spec")?.containers[0];
        let ip = self.address(name);
        let command: Vec<String> = container
            .command
            .iter()
            .flatten()
            .map(|word| word.replace("//0.0.0.0:", &format!("//{ip}:")))
            .collect();
        let set = format!("kmc-{one}-etcd");
        let log = fs::File::options().create(true).append(true).open(home.join("log"))?;
        let child = self
            .inside(&home.join("pki"), &home.join("members"), &data)?
            .args(command)
            .env("POD_NAME", name)
            .env("PEERS", set)
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        Ok(Some(child))
    }

    /// A command in a mount namespace with the directories of a pod.
    fn inside(&self, pki: &Path, members: &Path, data: &Path) -> Result<Command> {
        let tools = [tools::path(Tool::HostedEtcd)?, tools::path(Tool::HostedEtcdctl)?];
        let own = tools.iter().filter_map(|tool| tool.parent()).map(Path::to_path_buf);
        let others = std::env::var_os("PATH").unwrap_or_default();
        let path = std::env::join_paths(own.chain(std::env::split_paths(&others)))?;
        let script = "mount --bind \"$HOSTS\" /etc/hosts; mount -t tmpfs none /var/lib; mount -t tmpfs none /mnt; \
            mkdir -p /var/lib/k0s/etcd /var/lib/k0s/pki/etcd; \
            mount --bind \"$DATA\" /var/lib/k0s/etcd; mount --bind \"$PKI\" /var/lib/k0s/pki/etcd; \
            mkdir -p /mnt/upper/k0smotron /mnt/work; cp -r \"$MEMBERS\" /mnt/upper/k0smotron/etcd; \
            mount -t tmpfs none /srv; mkdir /srv/etc; cp -a /etc/hosts /etc/passwd /etc/nsswitch.conf /srv/etc/; cp -r /mnt/upper/k0smotron /srv/etc/; \
            mount --bind /srv/etc /etc; exec \"$@\"";
        let mut command = Command::new("unshare");
        command
            .args(["-m", "sh", "-ec", script, "pod"])
            .env("HOSTS", self.dir.join("hosts"))
            .env("DATA", data)
            .env("PKI", pki)
            .env("MEMBERS", members)
            .env("PATH", path)
            .stdin(Stdio::null());
        Ok(command)
    }

    async fn healthy(&self, name: &str) -> bool {
        self.ctl(name, &["endpoint", "health", "--command-timeout=2s"]).await.is_ok()
    }

    fn address(&self, pod: &str) -> String {
        address(self.network, ordinal(pod))
    }

    /// Runs etcdctl against one member.
    pub async fn ctl(&self, name: &str, args: &[&str]) -> Result<String> {
        self.ctl_reading(name, args, Stdio::null()).await
    }

    pub async fn ctl_reading(&self, name: &str, args: &[&str], input: Stdio) -> Result<String> {
        let member = self.running.values().find(|running| running.pod == name);
        let pid = member.with_context(|| format!("{name} does not run"))?.child.id();
        let set = format!("kmc-{}-etcd", self.cluster);
        // Setting up another namespace would cost more than etcdctl itself.
        let mut command = Command::new("nsenter");
        command
            .args(["--mount", "--target", &pid.to_string()])
            .stdin(input)
            .arg(tools::path(Tool::HostedEtcdctl)?)
            .arg(format!("--endpoints=https://{name}.{set}:2379"))
            .arg("--cacert=/var/lib/k0s/pki/etcd/ca.crt")
            .args(["--cert=/var/lib/k0s/pki/etcd/server.crt", "--key=/var/lib/k0s/pki/etcd/server.key"])
            .args(args);
        let output = tokio::process::Command::from(command).kill_on_drop(true).output().await?;
        anyhow::ensure!(
            output.status.success(),
            "etcdctl {args:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs the members until the condition holds.
    pub async fn until<F: Future<Output = Result<bool>>>(
        &mut self,
        what: &str,
        holds: impl Fn() -> F,
    ) -> Result<()> {
        let start = Instant::now();
        while !holds().await? {
            self.tick().await?;
            if start.elapsed() > Duration::from_mins(1) {
                anyhow::bail!("never: {what}; {}", self.logs());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }
}

fn ordinal(pod: &str) -> u8 {
    pod.rsplit_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or_default()
}

fn address(network: u8, ordinal: u8) -> String {
    format!("127.{network}.{}.{}", std::process::id() % 250, 100 + ordinal)
}
