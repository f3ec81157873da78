//! Validation of the spec of hosted control planes (H-3).

use std::collections::BTreeSet;

use cluster_api::{Validate, ValidationError};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::Value;

use crate::{
    Image,
    defaults::{
        Backend, METRICS_PORT, MOST_MEMBERS, MOST_REPLICAS, NATS_PORT, PROMETHEUS_PORT, PersistenceType,
    },
    hosted::{
        HostedControlPlaneSpec, KubeconfigRef, PortAllocation, ServiceSpec, ServiceType,
        former_service_annotations,
    },
    security::Secured,
};

use super::{patches, routing, storage, text, volumes};

/// The port on which k0s serves joining controllers, inside the same pod.
const K0S_JOIN_PORT: i64 = 9443;

/// The errors of an object with this spec.
pub(super) fn errors(spec: &HostedControlPlaneSpec, metadata: &ObjectMeta) -> Vec<ValidationError> {
    let annotations = metadata.annotations.as_ref().map_or_default(former_service_annotations);
    if annotations.is_empty() {
        return spec.errors();
    }
    let mut spec = spec.clone();
    let errors = spec.add_former_service(&annotations);
    [spec.errors(), errors].concat()
}

impl Validate for HostedControlPlaneSpec {
    fn errors(&self) -> Vec<ValidationError> {
        let mut errors = Vec::new();
        size(self, &mut errors);
        naming(self, &mut errors);
        errors.extend(routing::errors(self));
        images(self, &mut errors);
        pull_secrets(self, &mut errors);
        if let Some(service) = &self.service {
            exposure(service, self.service_type(), &mut errors);
        }
        taken_ports(self, &mut errors);
        persistence(self, &mut errors);
        certificates(self, &mut errors);
        errors.extend(volumes::errors(self));
        flags(self, &mut errors);
        config(self, &mut errors);
        errors.extend(patches::errors(self));
        errors.extend(storage::errors(self));
        errors.extend(super::pod_security::errors(self));
        errors.extend(super::backup::errors(self.backup.as_ref(), self.restore.as_ref()));
        errors.extend(Secured::from(self).errors());
        errors.extend(self.hosting_kubeconfig().into_iter().flat_map(KubeconfigRef::errors));
        errors
    }

    fn errors_of_change(&self, former: &Self) -> Vec<ValidationError> {
        let mut errors = storage::errors_of_change(self, former);
        for part in ["podCIDR", "serviceCIDR", "provider"] {
            if network(self, part) != network(former, part) {
                errors.push(ValidationError::new(
                    format!("spec.k0sConfig.spec.network.{part}"),
                    "",
                    "cannot be changed, because running pods and Services keep their addresses; create a new cluster",
                ).tolerated());
            }
        }
        let versions = |spec: &Self| spec.desired_version().and_then(text::numbers);
        if let (Some([old_major, old_minor, _]), Some([major, minor, _])) = (versions(former), versions(self))
        {
            let version = self.desired_version().unwrap_or_default();
            if major != old_major {
                errors.push(ValidationError::new(
                    "spec.version",
                    version,
                    "cannot be changed to another major version",
                ));
            } else if minor > old_minor + 1 {
                errors.push(ValidationError::new(
                    "spec.version",
                    version,
                    "upgrading more than one minor version at a time is not allowed by the Kubernetes skew policy",
                ));
            }
        }
        errors
    }
}

fn network<'a>(spec: &'a HostedControlPlaneSpec, part: &str) -> Option<&'a Value> {
    spec.k0s_config.as_ref()?.get("spec")?.get("network")?.get(part)
}

impl KubeconfigRef {
    /// An error for each name in the reference that no Secret can have.
    pub fn errors(&self) -> Vec<ValidationError> {
        let fields = [("name", &*self.name), ("namespace", &self.namespace)].into_iter();
        let error = |(field, value)| {
            let path = format!("spec.remoteHostCluster.kubeconfigRef.{field}");
            ValidationError::new(path, value, format!("must be the {field} of a Secret"))
        };
        fields.filter(|(_, value)| !text::is_name(value)).map(error).collect()
    }
}

fn size(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    let replicas = spec.effective_replicas();
    if spec.backend() == Backend::Sqlite && replicas > 1 {
        errors.push(ValidationError::new(
            "spec.replicas",
            replicas,
            "must be 1 with storage kine and no data source, because each pod would have its own database; set \
             storage.kine.dataSourceSecretName",
        ));
    }
    if spec.backend() == Backend::Nats && replicas > MOST_MEMBERS {
        let remedy = format!("must be at most {MOST_MEMBERS} with storage nats");
        errors.push(ValidationError::new("spec.replicas", replicas, remedy));
    } else if replicas > MOST_REPLICAS {
        errors.push(ValidationError::new(
            "spec.replicas",
            replicas,
            format!("must be at most {MOST_REPLICAS}"),
        ));
    }
    if let Some(members) = spec.etcd().and_then(|etcd| etcd.replicas)
        && ![0, 1, 3, 5, 7].contains(&members)
    {
        errors.push(ValidationError::new("spec.storage.etcd.replicas", members, "must be 1, 3, 5 or 7"));
    }
    if let Some(version) = spec.desired_version()
        && !text::is_version(version)
    {
        errors.push(ValidationError::new(
            "spec.version",
            version,
            "must look like v1.34.1+k0s.0 or v1.34.1-k0s.0",
        ));
    }
}

fn naming(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    if let Some(address) = spec.pinned_address()
        && address.contains(|c: char| c.is_whitespace() || c == '/')
    {
        errors.push(ValidationError::new(
            "spec.externalAddress",
            address,
            "must be a host name or IP address without scheme or path",
        ));
    } else if let Some(address) =
        spec.pinned_address().filter(|it| !k0s::is_host(it.trim_matches(['[', ']'])))
    {
        let remedy = "must be a host name or IP address; the port belongs in spec.service.apiPort";
        errors.push(ValidationError::new("spec.externalAddress", address, remedy).tolerated());
    }
}

/// The manager knows the version of an image only from its tag.
fn images(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    let mut error =
        |path, text: &str, remedy: &str| errors.push(ValidationError::new(path, text, remedy).tolerated());
    for (path, text) in [("spec.image", spec.own_image()), ("spec.storage.etcd.image", spec.own_etcd_image())]
    {
        if let Some(text) = text.filter(|text| Image::of(text).digest.is_some_and(|it| !text::is_digest(it)))
        {
            error(path, text, "the digest after @ must be sha256: and 64 hexadecimal digits");
        }
    }
    let only_digest = |text: &&str| matches!(Image::of(text), Image { tag: None, digest: Some(_), .. });
    if let Some(text) = spec.own_etcd_image().filter(only_digest) {
        error("spec.storage.etcd.image", text, "a digest does not tell the version; write the tag before it");
    }
    let Some(text) = spec.own_image() else { return };
    let image = Image::of(text);
    let tag_of = |version: &str| k0s::image_tag(version.trim_start_matches('v'));
    match (image.tag, spec.desired_version()) {
        (Some(tag), Some(version)) if tag_of(tag) != tag_of(version) => {
            error("spec.image", text, &format!("the tag is not that of version {version}; remove the tag"));
        }
        (Some(tag), None) if !text::is_version(tag) => {
            error("spec.image", text, "the tag is no version of k0s; remove it, and set spec.version");
        }
        (None, None) if image.digest.is_some() => {
            error("spec.image", text, "a digest does not tell the version; set spec.version");
        }
        _ => {}
    }
}

fn pull_secrets(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    let is_reference = |one: &Value| {
        one.as_object().is_some_and(|one| one.len() == 1) && one["name"].as_str().is_some_and(text::is_name)
    };
    let of_etcd = spec.etcd().and_then(|etcd| etcd.pod_template.as_ref());
    for (path, template) in [("spec", spec.pod_template.as_ref()), ("spec.storage.etcd", of_etcd)] {
        let secrets = template.and_then(|template| template.pull_secrets());
        if secrets.is_some_and(|secrets| !secrets.as_array().is_some_and(|all| all.iter().all(is_reference)))
        {
            let path = format!("{path}.podTemplate.spec.imagePullSecrets");
            errors.push(ValidationError::new(
                path,
                "",
                "must be a list of Secrets, such as [{name: registry}]",
            ));
        }
    }
}

fn exposure(service: &ServiceSpec, type_: ServiceType, errors: &mut Vec<ValidationError>) {
    for (field, port) in [("apiPort", service.api_port), ("konnectivityPort", service.konnectivity_port)] {
        let path = format!("spec.service.{field}");
        match port {
            Some(port) if !(0..=65535).contains(&port) => {
                errors.push(ValidationError::new(path, port, "must be between 1 and 65535"));
            }
            Some(K0S_JOIN_PORT) => {
                errors.push(ValidationError::new(
                    path,
                    K0S_JOIN_PORT,
                    "is used by k0s itself; choose another port",
                ));
            }
            _ => {}
        }
    }
    if let (Some(api), Some(konnectivity)) = (service.api_port, service.konnectivity_port)
        && api == konnectivity
        && api != 0
    {
        errors.push(ValidationError::new(
            "spec.service.konnectivityPort",
            konnectivity,
            "must differ from apiPort",
        ));
    }
    if service.port_allocation == Some(PortAllocation::Auto) && type_ != ServiceType::NodePort {
        errors.push(ValidationError::new("spec.service.portAllocation", "Auto", "requires type NodePort"));
    }
    if type_ != ServiceType::LoadBalancer {
        let set = [
            (
                "loadBalancerClass",
                service.load_balancer_class.as_ref().is_some_and(|class| !class.is_empty()),
            ),
            ("loadBalancerSourceRanges", !service.load_balancer_source_ranges.is_empty()),
        ];
        for (field, _) in set.iter().filter(|(_, set)| *set) {
            errors.push(
                ValidationError::new(format!("spec.service.{field}"), "", "requires type LoadBalancer")
                    .tolerated(),
            );
        }
    }
    if type_ == ServiceType::ClusterIp && service.external_traffic_policy.is_some() {
        errors.push(
            ValidationError::new(
                "spec.service.externalTrafficPolicy",
                "",
                "requires type NodePort or LoadBalancer",
            )
            .tolerated(),
        );
    }
}

/// The containers of a pod share its ports.
fn taken_ports(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    for (field, port) in [("apiPort", spec.api_port()), ("konnectivityPort", spec.konnectivity_port())] {
        let user = match port {
            PROMETHEUS_PORT | METRICS_PORT if spec.is_monitored() => "monitoring",
            NATS_PORT if spec.backend() == Backend::Nats => "NATS",
            _ => continue,
        };
        errors.push(ValidationError::new(
            format!("spec.service.{field}"),
            port,
            format!("is used by {user}; choose another port"),
        ));
    }
}

fn persistence(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    let pvc = spec.persistence.as_ref().and_then(|persistence| persistence.persistent_volume_claim.as_ref());
    match spec.own_persistence_type().unwrap_or(PersistenceType::EmptyDir) {
        PersistenceType::Unknown(type_) => {
            errors.push(ValidationError::new(
                "spec.persistence.type",
                type_,
                "must be emptyDir, hostPath or pvc",
            ));
        }
        PersistenceType::Claim if pvc.is_none() => {
            errors.push(ValidationError::new(
                "spec.persistence.persistentVolumeClaim",
                "",
                "is required with type pvc",
            ));
        }
        PersistenceType::Claim if pvc.is_some_and(|pvc| pvc.spec.is_none()) => {
            errors.push(ValidationError::new(
                "spec.persistence.persistentVolumeClaim.spec",
                "",
                "is required with type pvc: size, storage class and access modes",
            ));
        }
        PersistenceType::HostPath(path) if !text::is_absolute(path) => {
            errors.push(ValidationError::new(
                "spec.persistence.hostPath",
                path,
                "must be an absolute path with type hostPath",
            ));
        }
        _ => {}
    }
}

fn certificates(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    let mut observed = BTreeSet::new();
    for (index, reference) in spec.certificate_refs.iter().enumerate() {
        if !observed.insert(reference.type_) {
            errors.push(
                ValidationError::new(
                    format!("spec.certificateRefs[{index}].type"),
                    reference.type_.as_str(),
                    "is listed twice; remove one of the entries",
                )
                .tolerated(),
            );
        }
    }
}

fn flags(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    for (index, flag) in spec.control_plane_flags.iter().enumerate() {
        let path = format!("spec.controlPlaneFlags[{index}]");
        if let Some(syntax) = text::first_shell_syntax(flag) {
            errors.push(
                ValidationError::new(
                    path,
                    flag,
                    format!("has {syntax}; no shell interprets the flags, so such characters must be quoted"),
                )
                .tolerated(),
            );
        } else if flag
            .split_whitespace()
            .any(|word| word == "--enable-worker" || word == "--enable-worker=true")
        {
            errors.push(
                ValidationError::new(
                    path,
                    flag,
                    "--enable-worker is not possible for a control plane in a pod; remove it",
                )
                .tolerated(),
            );
        }
    }
}

fn config(spec: &HostedControlPlaneSpec, errors: &mut Vec<ValidationError>) {
    let Some(config) = &spec.k0s_config else { return };
    for (field, desired) in [("apiVersion", "k0s.k0sproject.io/v1beta1"), ("kind", "ClusterConfig")] {
        match config.get(field) {
            None | Some(Value::Null) => {}
            Some(Value::String(found)) if found.is_empty() || found == desired => {}
            Some(found) => {
                let found = found.as_str().map_or_else(|| found.to_string(), ToOwned::to_owned);
                errors.push(
                    ValidationError::new(
                        format!("spec.k0sConfig.{field}"),
                        found,
                        format!("must be {desired} or absent"),
                    )
                    .tolerated(),
                );
            }
        }
    }
    for field in ["metadata", "spec"] {
        if config.get(field).is_some_and(|part| !part.is_object() && !part.is_null()) {
            errors.push(ValidationError::new(format!("spec.k0sConfig.{field}"), "", "must be an object"));
        }
    }
}
