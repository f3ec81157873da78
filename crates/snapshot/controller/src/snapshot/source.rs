//! Where the database of a cluster can be read now.

use std::path::Path;

use api::hosted::CertificateType::{self, ApiserverEtcdClient, Ca, Etcd, Proxy, Sa};
use api::reasons::snapshot::ready::UNSUPPORTED_STORAGE;
use api::records::{CLUSTER_ID, DataMark};
use api::snapshot::{Database, Network};
use api::{HostedCluster, K0sControlPlane, K0sControllerConfig};
use cluster_api::conditions::{NODE_READY, is_true};
use cluster_api::{ApiEndpoint, Cluster, Machine};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Container, Pod, PodSpec};
use kube::ResourceExt as _;
use snapshot_jobs::{Source, Volume};

use super::{Refusal, remote_etcd};

/// Where k0s keeps sqlite in its data directory.
const SQLITE: &str = "db/state.db";
/// A pod that is not Ready by then is tried all the same: a member of etcd without a quorum never gets Ready.
const START: SignedDuration = SignedDuration::from_secs(30);
/// The phases in the record of a hosted cluster in which its volumes still have the data that it has served.
const READABLE: [&str; 2] = ["Stopping", "Stopped"];

/// A database that can be read, and what `spec.stored` says about it.
#[derive(Clone, Debug, PartialEq)]
pub struct Found {
    pub source: Source,
    pub version: String,
    pub etcd_prefix: Option<String>,
    pub endpoint: Option<String>,
    pub network: Option<Network>,
    pub data_id: String,
    /// The Secrets with the keys of the cluster.
    pub keys: Vec<(CertificateType, String)>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Blocker {
    /// The blocker may pass by itself.
    NotYet(&'static str),
    Never(Refusal),
}

impl From<&'static str> for Blocker {
    fn from(why: &'static str) -> Self {
        Self::NotYet(why)
    }
}

/// The objects of a hosted cluster. StatefulSet and pods are those of its database.
pub struct Hosted<'a> {
    pub cluster: &'a HostedCluster,
    pub config_maps: Vec<ConfigMap>,
    pub set: Option<StatefulSet>,
    pub pods: Vec<Pod>,
}

impl Hosted<'_> {
    pub fn find(&self, database: Database, now: Timestamp) -> Result<Found, Blocker> {
        let mut records = self.config_maps.iter().filter_map(|map| map.data.as_ref());
        let record = records.find_map(|data| Some((data.get("dataID")?, data)));
        let (data_id, record) = record.ok_or("the control plane has not applied spec.backup")?;
        let phase = record.get("phase");
        if phase.is_some_and(|phase| !READABLE.contains(&phase.as_str())) {
            return Err("the cluster is being restored".into());
        }
        let set = self.set.as_ref().ok_or("the database has no StatefulSet")?;
        let running: Vec<_> = self.pods.iter().filter(|pod| has_started(pod, now)).collect();
        let is_stopped = database == Database::Sqlite && phase.is_some() && self.pods.is_empty();
        if running.is_empty() && !is_stopped {
            return Err("no pod of the database runs".into());
        }
        let (source, keys) = match database {
            Database::Etcd => (self.etcd(set, &running), &[Ca, Etcd, Proxy, Sa][..]),
            Database::Sqlite => (sqlite(set, running.first().copied())?, &[Ca, Proxy, Sa][..]),
        };
        let status = self.cluster.status.clone().unwrap_or_default();
        let prefix = || record.get("etcdPrefix").cloned().unwrap_or_else(|| self.cluster.name_any());
        Ok(Found {
            source,
            version: version(status.version.or(status.highest_version))?,
            etcd_prefix: (database == Database::Etcd).then(prefix),
            endpoint: status.endpoint.map(|it| ApiEndpoint { host: it.host, port: it.port }.to_string()),
            // The spec may have a change that was refused.
            network: self.config_maps.iter().find_map(|map| Some(DataMark::of(map.annotations())?.network)),
            data_id: data_id.clone(),
            keys: keys.iter().map(|purpose| (*purpose, self.secret(*purpose))).collect(),
        })
    }

    fn secret(&self, purpose: CertificateType) -> String {
        self.cluster.spec.certificate_secret(&self.cluster.name_any(), purpose)
    }

    fn etcd(&self, set: &StatefulSet, pods: &[&Pod]) -> Source {
        let peers = set.spec.as_ref().and_then(|spec| spec.service_name.as_deref()).unwrap_or_default();
        let namespace = self.cluster.namespace().unwrap_or_default();
        Source::HostedEtcd {
            endpoints: pods
                .iter()
                .map(|pod| format!("https://{}.{peers}.{namespace}.svc:2379", pod.name_any()))
                .collect(),
            ca_secret: self.secret(Etcd),
            client_secret: self.secret(ApiserverEtcdClient),
        }
    }
}

fn has_started(pod: &Pod, now: Timestamp) -> bool {
    let Some(status) = pod.status.as_ref().filter(|_| pod.metadata.deletion_timestamp.is_none()) else {
        return false;
    };
    let is_ready = status.conditions.iter().flatten().any(|it| it.type_ == "Ready" && it.status == "True");
    let is_old = pod.creation_timestamp().is_some_and(|created| now >= created.0 + START);
    is_ready || (is_old && status.phase.as_deref() == Some("Running"))
}

fn template(set: &StatefulSet) -> Option<&PodSpec> {
    set.spec.as_ref()?.template.spec.as_ref()
}

fn container<'a>(spec: &'a PodSpec, name: &str) -> Option<&'a Container> {
    spec.containers.iter().find(|container| container.name == name)
}

fn sqlite(set: &StatefulSet, pod: Option<&Pod>) -> Result<Source, Blocker> {
    let refuse = |why: &str| Blocker::Never(Refusal(UNSUPPORTED_STORAGE, why.to_owned()));
    let claims = set.spec.iter().flat_map(|spec| spec.volume_claim_templates.iter().flatten());
    let mut modes = claims.filter_map(|claim| claim.spec.as_ref()?.access_modes.as_ref()).flatten();
    if pod.is_some() && modes.any(|mode| mode == "ReadWriteOncePod") {
        return Err(refuse(
            "No Job can share a volume with the access mode ReadWriteOncePod; hibernate the cluster, which takes a \
             Snapshot, and restore that into one with ReadWriteOnce",
        ));
    }
    let spec = pod.and_then(|pod| pod.spec.as_ref()).or(template(set));
    let (volume, path) = spec.and_then(|spec| sqlite_volume(set, spec)).ok_or_else(|| {
        refuse(
            "sqlite is on neither a PVC nor a hostPath; check spec.persistence, spec.mounts and spec.patches",
        )
    })?;
    let node = spec.and_then(|spec| spec.node_name.clone());
    if node.is_none() && matches!(volume, Volume::HostPath(_)) {
        return Err("no pod is scheduled, so the node with the hostPath is unknown".into());
    }
    Ok(Source::HostedSqlite { volume, path, node })
}

/// The volume and the path in it. Users can mount a volume of their own over a part of the data directory.
fn sqlite_volume(set: &StatefulSet, spec: &PodSpec) -> Option<(Volume, String)> {
    let file = Path::new("/var/lib/k0s").join(SQLITE);
    let mounts = container(spec, "controller")?.volume_mounts.iter().flatten();
    let above = mounts.filter_map(|mount| Some((mount, file.strip_prefix(&mount.mount_path).ok()?)));
    let (mount, rest) = above.max_by_key(|(mount, _)| mount.mount_path.len())?;
    let volume = match spec.volumes.iter().flatten().find(|volume| volume.name == mount.name) {
        None => Volume::Claim(format!("{}-{}-0", mount.name, set.name_any())),
        Some(volume) => match &volume.host_path {
            Some(host) => Volume::HostPath(host.path.clone()),
            None => Volume::Claim(volume.persistent_volume_claim.as_ref()?.claim_name.clone()),
        },
    };
    Some((volume, Path::new(mount.sub_path.as_deref().unwrap_or_default()).join(rest).to_str()?.to_owned()))
}

/// `seed` chooses among the controllers, so that one with a full disk does not fail every Snapshot.
pub fn on_machines(
    control_plane: &K0sControlPlane,
    cluster: Option<&Cluster>,
    machines: &[Machine],
    configs: &[K0sControllerConfig],
    database: Database,
    seed: u64,
) -> Result<Found, Blocker> {
    let cluster = cluster.ok_or("the Cluster does not exist")?;
    let data_id = cluster.annotations().get(CLUSTER_ID).ok_or("the cluster has not started")?;
    let usable = machines.iter().filter(|it| it.is_control_plane() && !it.is_deleting());
    let spec = &control_plane.spec.k0s_config_spec;
    let source = if k0s::is_workerish(&spec.words()) {
        let nodes = usable.filter(|it| is_true(it.conditions(), NODE_READY)).filter_map(Machine::node_name);
        let node = nodes.cycle().nth(usize::from(seed.to_le_bytes()[0]));
        let node = node.ok_or("no controller has a Node that is Ready")?.to_owned();
        let data_dir = k0s::data_dir(&spec.words()).trim_end_matches('/').to_owned();
        match database {
            Database::Etcd => Source::NodeEtcd { node, data_dir },
            Database::Sqlite => Source::NodeSqlite { node, path: format!("{data_dir}/{SQLITE}") },
        }
    } else {
        remote_etcd::source(spec, usable, configs)?
    };
    let secret = |purpose: CertificateType| (purpose, format!("{}-{}", cluster.name_any(), purpose.as_str()));
    Ok(Found {
        source,
        version: version(control_plane.status.as_ref().and_then(|status| status.version.clone()))?,
        etcd_prefix: None,
        endpoint: cluster.endpoint().map(ToString::to_string),
        network: None,
        data_id: data_id.clone(),
        keys: [Ca, Etcd, Proxy, Sa].map(secret).into(),
    })
}

fn version(reported: Option<String>) -> Result<String, &'static str> {
    let version = reported.and_then(|text| text.parse::<k0s::Version>().ok());
    Ok(version.ok_or("the control plane has not reported its version")?.completed().to_string())
}
