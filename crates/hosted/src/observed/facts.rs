//! What the caches keep of each object: the facts that decisions need. Whole objects would take many times the memory,
//! and those of Secrets would contain private keys.

mod pods;
mod problem;

use std::collections::BTreeMap;
use std::net::IpAddr;

use jiff::Timestamp;
use k8s_openapi::api::apps::v1::{StatefulSetSpec, StatefulSetStatus};
use k8s_openapi::api::core::v1::{
    NodeSpec, NodeStatus, PersistentVolumeClaimSpec, PersistentVolumeClaimStatus, ServicePort, ServiceSpec,
    ServiceStatus,
};
use k8s_openapi::api::policy::v1::PodDisruptionBudgetSpec;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta, OwnerReference, Time};
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use takeover::hosted::{LAYOUT, StatefulSetShape, TAKEN_OVER};

use super::data_record::DataRecord;
use super::labels::{CLUSTER_UID, OURS};
use super::names::{of_root_owner, ordinal};
use crate::endpoint::facts::routes::Port;

pub(crate) use api::auxiliary_pod::main_container;
pub use pods::{PodFact, config_secret};
pub(crate) use pods::{pod, pod_problem};
pub use problem::{NO_DATA, PodProblem};
pub use workload::SecretFact;
pub(crate) use workload::data_digest;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct StatefulSetFact {
    /// `spec.replicas`.
    pub replicas: i32,
    /// The pod template as JSON text, which takes a third of the memory of a parsed value.
    pub template: String,
    /// The volume claim templates as JSON text.
    pub claims: String,
    /// The StatefulSet controller has observed the newest spec.
    pub current: bool,
    /// `status.updateRevision`: the revision of its next pods.
    pub update_revision: String,
    /// The retention policy deletes the PVCs with the StatefulSet.
    pub deletes_claims: bool,
    /// The StatefulSet does not exist: this is the record of one that is being replaced.
    pub recorded: bool,
    /// More of one that the Go implementation may have created.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub go: Option<Box<StatefulSetShape>>,
}

impl StatefulSetFact {
    pub fn template(&self) -> Value {
        serde_json::from_str(&self.template).unwrap_or_default()
    }

    /// The pods that are known to have the StatefulSet's template, and are not ending.
    pub(crate) fn updated<'a>(
        &self,
        pods: &'a [Object<PodFact>],
    ) -> impl Iterator<Item = &'a Object<PodFact>> {
        pods.iter().filter(|pod| self.current && !pod.deleting && pod.fact.revision == self.update_revision)
    }

    /// Whether one of the updated pods is Ready.
    pub(crate) fn serves(&self, pods: &[Object<PodFact>]) -> bool {
        self.updated(pods).any(|pod| pod.fact.ready_since.is_some())
    }

    pub(crate) fn claim_templates(&self) -> Vec<Value> {
        serde_json::from_str(&self.claims).unwrap_or_default()
    }

    /// Image of k0s or etcd, as the manager has written it.
    pub fn image(&self) -> Option<String> {
        // Each reconcile asks several times, so the rest of the template is skipped.
        #[derive(Deserialize)]
        struct Template {
            metadata: Option<Metadata>,
            spec: Pod,
        }
        #[derive(Deserialize)]
        struct Metadata {
            annotations: Option<BTreeMap<String, String>>,
        }
        #[derive(Deserialize)]
        struct Pod {
            containers: Vec<Container>,
        }
        #[derive(Deserialize)]
        struct Container {
            name: Option<String>,
            image: Option<String>,
        }
        let Template { metadata, spec } = serde_json::from_str(&self.template).ok()?;
        let is_sidecar = |one: &Container| !matches!(one.name.as_deref(), Some("controller" | "etcd"));
        let recorded = metadata.and_then(|it| it.annotations?.remove(api::records::IMAGE));
        recorded.or_else(|| spec.containers.into_iter().min_by_key(is_sidecar)?.image)
    }
}

pub(crate) fn set(mut object: DynamicObject) -> anyhow::Result<StatefulSetFact> {
    let (name, generation) = (object.name_any(), object.metadata.generation);
    let is_ours = object.annotations().contains_key(LAYOUT) && !object.annotations().contains_key(TAKEN_OVER);
    let go = (!is_ours).then(|| Box::new(StatefulSetShape::of(&name, generation, &object.data)));
    // The templates are applied again as they are, so they must keep the fields of a newer Kubernetes.
    let mut as_text = |field| {
        object.data["spec"].as_object_mut().and_then(|it| it.remove(field)).unwrap_or_default().to_string()
    };
    let (mut template, claims) = (as_text("template"), as_text("volumeClaimTemplates"));
    // It is the largest thing that is kept of a cluster.
    template.shrink_to_fit();
    let (spec, status): (StatefulSetSpec, StatefulSetStatus) =
        (take(&mut object, "spec")?, take(&mut object, "status")?);
    let when_deleted = spec.persistent_volume_claim_retention_policy.and_then(|it| it.when_deleted);
    Ok(StatefulSetFact {
        replicas: spec.replicas.unwrap_or_default(),
        template,
        claims,
        current: status.observed_generation == generation,
        update_revision: status.update_revision.unwrap_or_default(),
        deletes_claims: when_deleted.as_deref() == Some("Delete"),
        recorded: false,
        go,
    })
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ServiceFact {
    /// The Service's addresses inside the cluster.
    pub cluster_ips: Vec<String>,
    /// Node ports by port name.
    pub node_ports: BTreeMap<String, u16>,
    /// The addresses of the load balancer, those in the Service's IP family first.
    pub balancers: Vec<String>,
}

impl ServiceFact {
    pub(crate) fn node_port(&self, port: Port) -> Option<u16> {
        self.node_ports.get(port.name()).copied()
    }

    /// Whether the Service's load balancer has addresses in both IP families; `None` if it has no address, or the
    /// Service has one family.
    pub(crate) fn has_both_families(&self) -> Option<bool> {
        let addresses = || self.balancers.iter().filter_map(|address| address.parse::<IpAddr>().ok());
        let first = addresses().next().filter(|_| self.cluster_ips.len() > 1)?;
        Some(addresses().any(|other| other.is_ipv6() != first.is_ipv6()))
    }
}

pub(crate) fn service(mut object: DynamicObject) -> anyhow::Result<ServiceFact> {
    // Load balancer controllers write conditions without a time, which the API server stores and k8s-openapi refuses.
    if let Some(status) = object.data.get_mut("status").and_then(Value::as_object_mut) {
        status.remove("conditions");
    }
    let (spec, status): (ServiceSpec, ServiceStatus) =
        (take(&mut object, "spec")?, take(&mut object, "status")?);
    let node_port = |port: ServicePort| Some((port.name?, u16::try_from(port.node_port?).ok()?));
    let mut cluster_ips = spec.cluster_ips.unwrap_or_default();
    cluster_ips.retain(|ip| !ip.is_empty() && ip != "None");
    let ingress = status.load_balancer.and_then(|it| it.ingress).unwrap_or_default();
    let mut balancers: Vec<_> = ingress.into_iter().filter_map(|it| it.ip.or(it.hostname)).collect();
    // A dual-stack load balancer lists one address per family, in any order.
    balancers.sort_by_key(|address| {
        let is_address = address.parse::<IpAddr>().is_ok();
        is_address && cluster_ips.first().is_some_and(|ip| is_ipv6(ip) != is_ipv6(address))
    });
    Ok(ServiceFact {
        balancers,
        cluster_ips,
        node_ports: spec.ports.into_iter().flatten().filter_map(node_port).collect(),
    })
}

/// A ConfigMap of ours. Only the records of etcd's members and of the data are read.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ConfigMapFact {
    /// The text of key `members.json`.
    pub members: Option<String>,
    /// The other keys of that ConfigMap.
    pub keys: Vec<String>,
    /// The record of the data.
    pub data: Option<Box<DataRecord>>,
    /// The ConfigMap holds back `clusterctl move`.
    pub blocks_move: bool,
}

#[allow(clippy::unnecessary_wraps, clippy::needless_pass_by_value)] // the signature that a cache needs
pub(crate) fn config_map(object: DynamicObject) -> anyhow::Result<ConfigMapFact> {
    let Some(data) = object.data["data"].as_object() else { return Ok(ConfigMapFact::default()) };
    let members = data.get("members.json").and_then(Value::as_str).map(str::to_owned);
    let keys = data.keys().filter(|key| members.is_some() && *key != "members.json").cloned().collect();
    let blocks_move = object.annotations().contains_key(cluster_api::names::ANNOTATION_BLOCK_MOVE);
    Ok(ConfigMapFact {
        members,
        keys,
        data: DataRecord::parse(&object.data["data"]).map(Box::new),
        blocks_move,
    })
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PvcFact {
    /// `Pending`, `Bound` or `Lost`.
    pub phase: String,
    /// `spec.volumeName`: the volume that it is, or will be, bound to.
    pub volume: String,
    /// The name of the storage class.
    pub class: String,
    /// The size that the PVC asks for.
    pub requested: String,
    /// The size of the PVC's volume.
    pub capacity: String,
    /// Since when its volume has been larger than the file system on it.
    pub file_system_pending: Option<Timestamp>,
    /// Why the storage provider or the kubelet cannot make it larger.
    pub resize_error: Option<String>,
    /// The PVC has a data source, or a volume that was not provisioned for it, so it may have had data from the start.
    pub is_prefilled: bool,
}

pub(crate) fn claim(mut object: DynamicObject) -> anyhow::Result<PvcFact> {
    let (spec, status): (PersistentVolumeClaimSpec, PersistentVolumeClaimStatus) =
        (take(&mut object, "spec")?, take(&mut object, "status")?);
    let condition =
        |type_: &str| status.conditions.iter().flatten().find(|it| it.type_ == type_ && it.status == "True");
    let error = condition("ControllerResizeError").or_else(|| condition("NodeResizeError"));
    // Provisioners name a volume after the uid of its PVC.
    let is_provisioned = |volume: &str| {
        object.annotations().contains_key("pv.kubernetes.io/bound-by-controller")
            && object.metadata.uid.as_deref().is_some_and(|uid| volume.ends_with(uid))
    };
    let size = |all: Option<BTreeMap<String, Quantity>>| {
        all.and_then(|mut all| all.remove("storage")).unwrap_or_default().0
    };
    Ok(PvcFact {
        file_system_pending: condition("FileSystemResizePending")
            .and_then(|it| time(it.last_transition_time.as_ref())),
        resize_error: error.map(|error| error.message.clone().unwrap_or_default()),
        is_prefilled: spec.data_source_ref.is_some()
            || spec.volume_name.as_deref().is_some_and(|volume| !is_provisioned(volume)),
        phase: status.phase.unwrap_or_default(),
        volume: spec.volume_name.unwrap_or_default(),
        class: spec.storage_class_name.unwrap_or_default(),
        requested: size(spec.resources.and_then(|it| it.requests)),
        capacity: size(status.capacity),
    })
}

/// What the cache keeps of a PodDisruptionBudget.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BudgetFact {
    /// The pods that a budget of a user protects.
    pub selector: Option<LabelSelector>,
}

pub(crate) fn budget(mut object: DynamicObject) -> anyhow::Result<BudgetFact> {
    let spec: PodDisruptionBudgetSpec = take(&mut object, "spec")?;
    let is_generated = object.labels().contains_key(CLUSTER_UID);
    Ok(BudgetFact { selector: spec.selector.filter(|_| !is_generated) })
}

/// A node of the management cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeFact {
    /// The node is not cordoned.
    pub schedulable: bool,
    pub ready: bool,
    /// When `ready` changed last.
    pub since: Option<Timestamp>,
    /// The node's IPv4 address: an external one if there is one, else an internal one. A DNS name counts for both families.
    pub ipv4: Option<String>,
    /// The node's IPv6 address, chosen like `ipv4`.
    pub ipv6: Option<String>,
}

impl NodeFact {
    /// The address under which node ports of a Service answer. A Service listens only in the IP families of its
    /// cluster IPs; the first is the preferred one.
    pub fn address(&self, cluster_ips: &[String]) -> Option<&str> {
        cluster_ips
            .iter()
            .find_map(|ip| if is_ipv6(ip) { self.ipv6.as_deref() } else { self.ipv4.as_deref() })
    }
}

fn is_ipv6(address: &str) -> bool {
    address.contains(':')
}

pub(crate) fn node(mut object: DynamicObject) -> anyhow::Result<NodeFact> {
    let (spec, status): (NodeSpec, NodeStatus) = (take(&mut object, "spec")?, take(&mut object, "status")?);
    let ready = status.conditions.iter().flatten().find(|it| it.type_ == "Ready");
    let of = |type_: &str, fits: fn(&str) -> bool| {
        let all = status.addresses.iter().flatten().filter(|it| it.type_ == type_);
        all.map(|it| &it.address).find(|address| !address.is_empty() && fits(address)).cloned()
    };
    let outside = |fits: fn(&str) -> bool| {
        of("ExternalIP", fits).or_else(|| of("ExternalDNS", |_| true)).or_else(|| of("InternalIP", fits))
    };
    Ok(NodeFact {
        schedulable: spec.unschedulable != Some(true),
        ready: ready.is_some_and(|it| it.status == "True"),
        since: ready.and_then(|it| time(it.last_transition_time.as_ref())),
        ipv4: outside(|address| !is_ipv6(address)),
        ipv6: outside(is_ipv6),
    })
}

/// An object together with the metadata that decisions need.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Object<F: ?Sized> {
    pub name: String,
    pub uid: String,
    /// The `resourceVersion`.
    pub version: String,
    pub created: Option<Timestamp>,
    pub deleting: bool,
    pub labels: BTreeMap<String, String>,
    /// Only the annotations that begin with `k0smotron.io/`.
    pub annotations: BTreeMap<String, String>,
    pub owners: Vec<OwnerReference>,
    /// The uid of its controlling owner.
    pub controller: Option<String>,
    /// Kind and name of its controlling owner, for messages.
    pub controller_name: Option<String>,
    /// The name of its controlling owner, if that is a `k0smotron.io` Cluster.
    pub cluster: Option<String>,
    /// What was read of its body.
    #[serde(flatten)]
    pub fact: F,
}

impl<F: Clone> Object<F> {
    /// From an entry of a watch cache.
    pub fn of(entry: &reconcile::Entry<F>) -> Self {
        let mut observed = Self::with_metadata(entry.meta(), entry.fact.clone());
        observed.annotations.retain(|key, _| key.starts_with(OURS));
        observed
    }
}

/// The name of the `k0smotron.io` Cluster that an owner is or stands for.
pub(crate) fn hosted_cluster(owner: &OwnerReference) -> Option<String> {
    if owner.kind == "ConfigMap" {
        return of_root_owner(&owner.name);
    }
    let ours = owner.kind == "Cluster" && owner.api_version.starts_with(OURS);
    ours.then(|| owner.name.clone())
}

impl<F> Object<F> {
    /// From an object that no cache has.
    pub(crate) fn uncached(object: &impl kube::Resource, fact: F) -> Self {
        Self::with_metadata(object.meta().clone(), fact)
    }

    fn with_metadata(metadata: ObjectMeta, fact: F) -> Self {
        let owners = metadata.owner_references.unwrap_or_default();
        let controller = owners.iter().find(|owner| owner.controller == Some(true));
        Self {
            name: metadata.name.unwrap_or_default(),
            uid: metadata.uid.unwrap_or_default(),
            version: metadata.resource_version.unwrap_or_default(),
            created: metadata.creation_timestamp.map(|time| time.0),
            deleting: metadata.deletion_timestamp.is_some(),
            labels: metadata.labels.unwrap_or_default(),
            annotations: metadata.annotations.unwrap_or_default(),
            controller: controller.map(|owner| owner.uid.clone()),
            controller_name: controller.map(|owner| format!("{} {}", owner.kind, owner.name)),
            cluster: controller.and_then(hosted_cluster),
            owners,
            fact,
        }
    }

    /// The ordinal of a pod or PVC of a StatefulSet.
    pub fn ordinal(&self) -> Option<i32> {
        ordinal(&self.name)
    }

    /// The name without the ordinal.
    pub(crate) fn stem(&self) -> &str {
        self.name.rsplit_once('-').map_or("", |(stem, _)| stem)
    }

    /// The value of one of our annotations.
    pub fn annotation(&self, key: &str) -> Option<&str> {
        self.annotations.get(key).map(String::as_str)
    }
}

/// The items of a list; none if it is absent.
pub(crate) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Decodes the spec or the status of an object. One that fails is left out of its cache, and fails a live read.
pub(crate) fn take<Part: DeserializeOwned + Default>(
    object: &mut DynamicObject,
    field: &str,
) -> anyhow::Result<Part> {
    let part = object.data.get_mut(field).map_or_default(Value::take);
    Ok(serde_json::from_value::<Option<Part>>(part)?.unwrap_or_default())
}

fn time(time: Option<&Time>) -> Option<Timestamp> {
    time.map(|time| time.0)
}
