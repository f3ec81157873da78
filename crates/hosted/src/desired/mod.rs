//! The desired state: the spec with all defaults, in a form from which objects can be built without errors.

pub mod accepted;
pub mod choice;
pub mod followed;
pub mod observe;
pub mod plan;
pub mod pod_security;
pub mod preview;
#[cfg(test)]
mod tests;
pub mod tuned;
pub mod unpacked;
pub mod validation;

use api::defaults::{
    ETCD_IMAGE, K0S_IMAGE, METRICS_PROXY_IMAGE, PROMETHEUS_IMAGE, PROXY_IMAGE, PersistenceType,
};
use api::hosted::{CertificateType, PortAllocation, ServiceType};
use api::{HostedControlPlaneSpec, Image, quantity};
use cluster_api::ValidationError;
use hosted_storage::{Location, Source, Storage};
use k0s::{Feature, Version};
use serde_json::{Map, Value, json};

use crate::observed::labels::{self, ClusterMetadata, clean};
use crate::observed::names::{Names, mount_volume};

/// Settings of the manager that matter for each cluster.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct Operator {
    /// The DNS domain of the management cluster.
    pub cluster_domain: String,
    /// The registry for default images of new clusters, instead of the usual one.
    pub image_registry: Option<String>,
    /// The repository of k0s images with unpacked binaries, for new clusters (H-95).
    pub unpacked_k0s_image: Option<String>,
    /// The version of new clusters whose spec has none.
    pub default_version: String,
    /// The namespace of the manager, if it runs in a pod.
    pub namespace: Option<String>,
    /// Other namespaces whose pods need the API of each cluster, such as that of Cluster API.
    pub api_client_namespaces: Vec<String>,
    /// The kubeconfig of a hosting cluster in another namespace must allow its use (H-49).
    pub cross_namespace_grants: bool,
    /// Such a kubeconfig may name a proxy.
    pub allow_hosting_proxy: bool,
}

impl Default for Operator {
    fn default() -> Self {
        Self {
            cluster_domain: "cluster.local".to_owned(),
            image_registry: None,
            unpacked_k0s_image: None,
            namespace: None,
            api_client_namespaces: Vec::new(),
            cross_namespace_grants: true,
            allow_hosting_proxy: false,
            default_version: api::defaults::K0S_VERSION.to_owned(),
        }
    }
}

impl Operator {
    /// A default image, in the registry of the settings if there is one.
    pub(crate) fn image(&self, image: &str) -> String {
        match (&self.image_registry, image.split_once('/')) {
            (Some(registry), Some((_, path))) => format!("{}/{path}", registry.trim_end_matches('/')),
            _ => image.to_owned(),
        }
    }
}

/// The data volume of control plane pods.
#[derive(Clone, Debug, PartialEq)]
pub enum DataVolume {
    /// An emptyDir, which is deleted with the pod.
    EmptyDir,
    /// A directory of the node.
    HostPath(String),
    /// A PVC for each pod, with this spec.
    Claim(Value),
}

/// A volume that the spec adds to control plane pods.
#[derive(Clone, Debug, PartialEq)]
pub struct UserVolume {
    pub name: String,
    /// The mount path.
    pub path: String,
    pub read_only: bool,
    /// The whole volume, as it stands in the pod template.
    pub volume: Value,
}

/// The desired state of one cluster.
#[derive(Clone, Debug)]
pub struct Desired<'a> {
    pub metadata: ClusterMetadata,
    pub names: Names,
    /// The spec, for fields that are used as they are.
    pub spec: &'a HostedControlPlaneSpec,
    /// Version of k0s.
    pub version: Version,
    /// Image of k0s with its tag, and with a digest if the user has set one.
    pub image: String,
    /// The repository of `image`, if the settings have just chosen it and the Cluster does not record that yet.
    pub image_to_record: Option<String>,
    /// Image of etcd with its tag.
    pub etcd_image: String,
    /// Image of the proxy on workers.
    pub proxy_image: String,
    /// Images of Prometheus and of its proxy, if metrics are collected.
    pub monitoring_images: Option<[String; 2]>,
    /// Arguments of `k0s controller`.
    pub flags: Vec<String>,
    /// The script that starts k0s, if patches change it.
    pub script: Option<String>,
    /// The fingerprint of the encryption keys. It follows their Secret, so that no former spec brings back former keys.
    pub keys: Option<String>,
    /// The id in the mark of its volumes.
    pub mark_id: String,
    /// The API server answers each list from the database.
    pub without_watch_cache: bool,
    /// The user's k0s configuration, with a node mask if its pod range needs one.
    pub config: k0s::ClusterConfig,
    /// The name of the data volume, which is also that of its PVC.
    pub data_name: String,
    /// The data volume.
    pub data: DataVolume,
    /// Where the database is.
    pub storage: Storage<'a>,
    /// The volumes of `spec.manifests` and `spec.mounts`.
    pub volumes: Vec<UserVolume>,
    /// The DNS domain of the management cluster.
    pub domain: String,
    /// The namespace of the manager, if that runs in the same cluster as the pods.
    pub manager_namespace: Option<String>,
    /// Other namespaces there whose pods need the API.
    pub api_client_namespaces: Vec<String>,
}

/// What runs now. An image or version that the spec does not set stays as it is, whatever the defaults of this release
/// are (H-28).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Running<'a> {
    /// The image in the pod template of the control plane.
    pub image: Option<&'a str>,
    /// The image in the pod template of etcd.
    pub etcd_image: Option<&'a str>,
    /// `status.version`.
    pub version: Option<&'a str>,
    /// The data source of kine names no server.
    pub source_in_pod: bool,
    /// No pod of the control plane has ever run.
    pub is_new: bool,
}

impl<'a> Desired<'a> {
    /// Reads a valid spec. The errors are those of texts that cannot be read, and of settings that this version of k0s
    /// does not know.
    pub(crate) fn unpatched(
        mut metadata: ClusterMetadata,
        spec: &'a HostedControlPlaneSpec,
        running: &Running<'_>,
        operator: &Operator,
    ) -> Result<Self, Vec<ValidationError>> {
        let mut errors = Vec::new();
        let names = Names::new(&metadata.name);
        let (tag, version) = tag(spec, running, operator, &mut errors);
        let newly_chosen = unpacked::newly_chosen(&metadata, spec, &version, running, operator);
        if running.is_new && newly_chosen.is_some() {
            metadata.tune_by_default();
        }
        let or_default =
            |own: Option<&str>, default: &str| own.map_or_else(|| operator.image(default), str::to_owned);
        let chosen = metadata.unpacked_image().or(newly_chosen);
        let (official, runs) = (operator.image(K0S_IMAGE), running.image.map(Image::of));
        let repository = unpacked::repository(&metadata, spec, (chosen, &official), runs, (&tag, &version));
        let name = repository.unwrap_or(&official);
        let mut image = spec.own_image().map_or(Image { name, tag: None, digest: None }, Image::of);
        image.tag.get_or_insert(&tag);
        let image = image.to_string();
        let routing = spec.routing();
        errors.extend(routing.and_then(|routing| routing.version_error(&version)));
        // It would point the Service `kubernetes` at the gateway instead of the proxy on each worker.
        let disabled = routing.map(|_| "endpoint-reconciler");
        // An item that the start script expands passes as one word.
        let item = |item: &String| {
            if metadata.go.is_some() && takeover::hosted::expands(item) {
                item.chars().flat_map(|letter| ['\\', letter]).collect()
            } else {
                item.clone()
            }
        };
        let items: Vec<String> = spec.control_plane_flags.iter().map(item).collect();
        let flags = k0s::controller_flags(&items, disabled.as_slice())
            .map_err(|error| errors.push(flag_error(spec, &error)))
            .unwrap_or_default();
        let config = config(spec).map_err(|error| errors.push(error)).ok();
        let source = if running.source_in_pod { Source::InPod(String::new()) } else { Source::None };
        let data_name = data_name(spec, &names);
        let Some(mut config) = config.filter(|_| errors.is_empty()) else { return Err(errors) };
        config.fit_node_ranges(&version, &flags);
        let own_proxy = routing.and_then(|routing| routing.proxy?.image.clone()).filter(|it| !it.is_empty());
        let proxy_image = own_proxy.unwrap_or_else(|| config.in_repository(&operator.image(PROXY_IMAGE)));
        let monitoring_images = spec.monitoring_images().map(|[prometheus, proxy]| {
            let default_proxy = format!("docker.io/library/{METRICS_PROXY_IMAGE}");
            [or_default(prometheus, PROMETHEUS_IMAGE), or_default(proxy, &default_proxy)]
        });
        let (manager_namespace, api_client_namespaces) = match spec.hosting_kubeconfig() {
            None => (operator.namespace.clone(), operator.api_client_namespaces.clone()),
            Some(_) => (None, Vec::new()),
        };
        Ok(Self {
            mark_id: metadata.uid.clone(),
            metadata,
            names,
            spec,
            version,
            image,
            image_to_record: newly_chosen.map(str::to_owned),
            etcd_image: or_default(spec.own_etcd_image().or(running.etcd_image), ETCD_IMAGE),
            proxy_image,
            monitoring_images,
            flags,
            script: None,
            keys: None,
            without_watch_cache: false,
            config,
            data_name,
            storage: Storage::of(spec, &source),
            data: data(spec),
            volumes: volumes(spec),
            domain: operator.cluster_domain.clone(),
            manager_namespace,
            api_client_namespaces,
        })
    }

    /// Whether etcd runs in pods of its own.
    pub fn runs_etcd(&self) -> bool {
        self.storage.runs_etcd()
    }

    /// Whether NATS runs in the control plane pods.
    pub(crate) fn runs_nats(&self) -> bool {
        self.storage.runs_nats()
    }

    /// Whether deleting a pod deletes the data of the cluster.
    pub(crate) fn loses_data_with_its_pod(&self) -> bool {
        self.storage.location() == Location::Pod
    }

    /// Name of the Service of the control plane.
    pub fn service_name(&self) -> String {
        self.names.service(self.spec.service_type())
    }

    /// Whether the API server chooses the node ports.
    pub fn node_ports_are_chosen(&self) -> bool {
        self.spec.service_type() == ServiceType::NodePort
            && self.spec.port_allocation() == PortAllocation::Auto
    }

    /// The Secret for a purpose: the one that `spec.certificateRefs` names, or the generated one.
    pub fn certificate_secret(&self, purpose: CertificateType) -> String {
        self.spec.certificate_secret(&self.metadata.name, purpose)
    }

    /// Whether the kubelet can read `/readyz` without credentials. This takes an authentication configuration, which
    /// newer versions of k0s accept, and which the API server refuses beside some authentication flags that users may
    /// have set.
    pub(crate) fn probes_anonymously(&self) -> bool {
        let own_settings = self.config.flags_of("api").any(|flag| flag.sets_authentication())
            || k0s::config_file(&self.flags) != Some(k0s::names::CONFIG_PATH);
        Feature::AnonymousProbes.in_version(&self.version) && !own_settings
    }

    /// The value of the annotation that asks for a restart of the control plane pods, and the one for the etcd pods. A
    /// new value, whatever it is, restarts them.
    pub(crate) fn restart_at(&self) -> (Option<&str>, Option<&str>) {
        let value = self.metadata.annotations.get(labels::RESTART_AT).map_or("", |value| value.trim());
        match value.strip_prefix("etcd/") {
            Some(etcd) => (None, Some(etcd)),
            None => (Some(value).filter(|value| !value.is_empty()), None),
        }
    }
}

/// The tag of the k0s image, and the version in it.
fn tag<'a>(
    spec: &'a HostedControlPlaneSpec,
    running: &Running<'a>,
    operator: &Operator,
    errors: &mut Vec<ValidationError>,
) -> (String, Version) {
    let (own, runs) = (spec.own_image().map(Image::of), running.image.map(Image::of));
    let tag_of = |image: Option<Image<'a>>| image?.tag;
    let known = spec.desired_version().or(tag_of(own)).or(tag_of(runs)).or(running.version);
    let text = known.unwrap_or(&operator.default_version);
    let version = text.parse().unwrap_or_else(|error: k0s::VersionError| {
        errors.push(ValidationError::new("spec.version", "", error.to_string()));
        Version::new(0, 0, 0, None)
    });
    // The tags of k0s begin with `v`. Those in a repository of the user are as the user writes them.
    let is_mirror = own.is_some() || tag_of(runs).is_some_and(|tag| !tag.starts_with('v'));
    let without_v = !is_mirror && text.starts_with(|first: char| first.is_ascii_digit());
    (format!("{}{}", if without_v { "v" } else { "" }, k0s::image_tag(text)), version)
}

/// An error in the flags, at the item that causes it.
fn flag_error(spec: &HostedControlPlaneSpec, error: &k0s::FlagError) -> ValidationError {
    let index = match error {
        k0s::FlagError::Words { index, .. } => Some(*index),
        k0s::FlagError::Worker { flag } => {
            spec.control_plane_flags.iter().position(|item| item.contains(flag.as_str()))
        }
    };
    let path = format!("spec.controlPlaneFlags[{}]", index.unwrap_or_default());
    ValidationError::new(path, "", error.to_string())
}

/// An error in the k0s configuration.
pub(crate) fn config_error(error: k0s::ConfigError) -> ValidationError {
    ValidationError::new(format!("spec.k0sConfig.{}", error.path), "", error.why)
}

/// The k0s configuration of the spec. Its fields are not checked here, because the spec in the stored
/// record may fail newer checks, and must still be followed.
fn config(spec: &HostedControlPlaneSpec) -> Result<k0s::ClusterConfig, ValidationError> {
    let given = spec.k0s_config.as_ref().map(|config| Value::Object(config.0.clone()));
    k0s::ClusterConfig::from_user(given.as_ref()).map_err(config_error)
}

pub(crate) fn data_name(spec: &HostedControlPlaneSpec, names: &Names) -> String {
    let claim = spec.persistence.as_ref().and_then(|it| it.persistent_volume_claim.as_ref());
    let given = claim.and_then(|it| it.metadata.name.clone()).filter(|name| !name.is_empty());
    given.unwrap_or_else(|| names.data_volume())
}

/// The data volume. In a valid spec the type is known, and a path is absolute.
fn data(spec: &HostedControlPlaneSpec) -> DataVolume {
    match spec.persistence_type() {
        PersistenceType::EmptyDir | PersistenceType::Unknown(_) => DataVolume::EmptyDir,
        PersistenceType::HostPath(path) => DataVolume::HostPath(path.to_owned()),
        PersistenceType::Claim => DataVolume::Claim(canonical(json!(spec.data_claim()))),
    }
}

fn volumes(spec: &HostedControlPlaneSpec) -> Vec<UserVolume> {
    let mut all = Vec::new();
    for manifest in &spec.manifests {
        let name = manifest.name.clone();
        let path = format!("/var/lib/k0s/manifests/{name}");
        all.push(UserVolume { path, read_only: true, volume: canonical(json!(manifest)), name });
    }
    for mount in &spec.mounts {
        let mut volume = canonical(json!(mount.source));
        let name = mount_volume(&mount.path);
        volume["name"] = json!(name);
        let read_only = mount.read_only.unwrap_or_default()
            || mount.source.config_map.is_some()
            || mount.source.secret.is_some();
        all.push(UserVolume { path: mount.path.clone(), read_only, volume, name });
    }
    all
}

/// A part of the spec in the form in which the API server stores it.
pub(crate) fn canonical(value: Value) -> Value {
    clean(quantities(value, false))
}

/// The maps and fields whose values are quantities.
const QUANTITIES: [&str; 4] = ["limits", "requests", "sizeLimit", "divisor"];

fn quantities(value: Value, here: bool) -> Value {
    match value {
        Value::Object(members) => {
            let member = |(key, value): (String, Value)| {
                let below = here || QUANTITIES.contains(&key.as_str());
                (key, quantities(value, below))
            };
            Value::Object(members.into_iter().map(member).collect::<Map<_, _>>())
        }
        Value::Array(items) => Value::Array(items.into_iter().map(|item| quantities(item, here)).collect()),
        Value::String(text) if here => Value::String(quantity::canonical(&text)),
        scalar => scalar,
    }
}
