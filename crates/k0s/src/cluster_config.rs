//! The ClusterConfig of k0s. It is kept as raw JSON, so fields that are not known here stay as the user wrote them
//! (H-15).

use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpAdd as _, IpNet};
use serde_json::{Map, Value, json};

use crate::Flag;
use crate::config_fields::{respell, type_of};

const API_VERSION: &str = "k0s.k0sproject.io/v1beta1";
const KIND: &str = "ClusterConfig";

/// Paths under `spec` that each k0s reads from its own file. They are not part of the ClusterConfig object in the
/// cluster.
pub const NODE_LOCAL: [&str; 7] = [
    "api",
    "storage",
    "network.serviceCIDR",
    "network.clusterDomain",
    "network.primaryAddressFamily",
    "network.controlPlaneLoadBalancing",
    "installConfig",
];

/// Paths under `spec` that a hosted control plane reads from its file, only at its start. So a change there needs a
/// restart (H-16). Besides [`NODE_LOCAL`] this is `konnectivity`, because its server takes the ports from the file.
pub const STATIC: [&str; 8] = [
    "api",
    "storage",
    "konnectivity",
    "network.serviceCIDR",
    "network.clusterDomain",
    "network.primaryAddressFamily",
    "network.controlPlaneLoadBalancing",
    "installConfig",
];

/// A validation error of a configuration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {why}")]
pub struct ConfigError {
    /// The path of the field, such as `spec.api` or `kind`.
    pub path: String,
    /// What is wrong there, with the value and the remedy.
    pub why: String,
}

/// A ClusterConfig with its apiVersion and kind.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterConfig(pub(crate) Map<String, Value>);

/// The two parts of a `spec`.
#[derive(Clone, Debug, PartialEq)]
pub struct Parts {
    /// The values at the listed paths.
    pub listed: Map<String, Value>,
    /// Everything else.
    pub rest: Map<String, Value>,
}

impl ClusterConfig {
    /// From the configuration of a user, if there is one. A missing or empty `apiVersion` or `kind` is added; another
    /// one is refused. Known fields get their usual letter case, and each worker profile gets `values`.
    pub fn from_user(given: Option<&Value>) -> Result<Self, ConfigError> {
        let mut object = match given {
            None | Some(Value::Null) => Map::new(),
            Some(Value::Object(object)) => object.clone(),
            Some(other) => {
                return Err(error("k0s configuration", format!("must be an object, not {}", type_of(other))));
            }
        };
        respell(&mut object);
        for (key, desired) in [("apiVersion", API_VERSION), ("kind", KIND)] {
            match object.get(key).filter(|given| **given != "") {
                None | Some(Value::Null) => {
                    object.insert(key.to_owned(), desired.into());
                }
                Some(found) if found == desired => {}
                Some(found) => return Err(error(key, format!("{found} must be {desired:?} or be removed"))),
            }
        }
        for section in ["spec", "metadata"] {
            if object.get(section).is_some_and(|value| !value.is_object() && !value.is_null()) {
                return Err(error(section, "must be an object".to_owned()));
            }
        }
        // k0s accepts a profile without `values`, and then every controller panics.
        let profiles = object.get_mut("spec").and_then(|spec| spec.get_mut("workerProfiles")?.as_array_mut());
        for profile in profiles.into_iter().flatten().filter(|it| it.is_object() && it["values"].is_null()) {
            profile["values"] = Map::new().into();
        }
        Ok(Self(object))
    }

    /// The whole object.
    pub fn to_value(&self) -> Value {
        Value::Object(self.0.clone())
    }

    /// The value at a dotted path under `spec`, such as `network.serviceCIDR`.
    pub fn get(&self, path: &str) -> Option<&Value> {
        let mut here = self.0.get("spec")?;
        for key in path.split('.') {
            let any_case = || here.as_object()?.iter().find(|(name, _)| name.eq_ignore_ascii_case(key));
            here = here.get(key).or_else(|| Some(any_case()?.1))?;
        }
        Some(here).filter(|value| !value.is_null())
    }

    /// The text at such a path.
    pub fn text(&self, path: &str) -> Option<&str> {
        self.get(path)?.as_str()
    }

    /// The flags in `extraArgs` and `rawArgs` of a section such as `api`, without their dashes.
    pub fn flags_of<'a>(&'a self, section: &str) -> impl Iterator<Item = Flag<'a>> + use<'a> {
        let extra =
            self.get(&format!("{section}.extraArgs")).and_then(Value::as_object).into_iter().flatten();
        let raw = self.get(&format!("{section}.rawArgs")).and_then(Value::as_array).into_iter().flatten();
        let raw = raw.filter_map(|word| Some(word.as_str()?.strip_prefix('-')?.trim_start_matches('-')));
        let raw = raw.map(|word| match word.split_once('=') {
            Some((name, value)) => Flag { name, value: Some(value) },
            None => Flag { name: word, value: None },
        });
        extra.map(|(name, value)| Flag { name, value: value.as_str() }).chain(raw)
    }

    /// The value that the component of such a section gets for a flag. `rawArgs` come last, so they win.
    pub fn flag(&self, section: &str, name: &str) -> Option<&str> {
        let raw = self.get(&format!("{section}.rawArgs")).and_then(Value::as_array).map_or(&[][..], |it| it);
        let of_raw = raw.iter().enumerate().rev().find_map(|(at, word)| {
            match word.as_str()?.strip_prefix("--")?.strip_prefix(name)? {
                "" => raw.get(at + 1)?.as_str().filter(|it| !it.starts_with('-')),
                rest => rest.strip_prefix('='),
            }
        });
        of_raw.or_else(|| self.get(&format!("{section}.extraArgs"))?.get(name)?.as_str())
    }

    /// Sets the value at a dotted path under `spec`, and creates missing objects on the way.
    pub fn set(&mut self, path: &str, value: Value) {
        let nested = path.rsplit('.').fold(value, |inner, key| json!({ key: inner }));
        self.merge_spec(nested);
    }

    /// Merges our values into the `spec` of the user (H-15). Objects are merged, other values of ours replace those of
    /// the user, and null changes nothing.
    pub fn merge_spec(&mut self, ours: Value) {
        let mut spec = Value::Object(self.spec());
        merge(&mut spec, ours);
        self.0.insert("spec".to_owned(), spec);
    }

    /// The port of the API through which controllers join.
    pub fn join_port(&self) -> u16 {
        self.port("api.k0sApiPort").unwrap_or(crate::names::JOIN_PORT)
    }

    /// The port at which the API server listens.
    pub fn api_port(&self) -> u16 {
        self.port("api.port").unwrap_or(crate::names::API_PORT)
    }

    /// The port at a dotted path under `spec`. For k0s, 0 means that it is not set.
    pub fn port(&self, path: &str) -> Option<u16> {
        u16::try_from(self.get(path)?.as_u64()?).ok().filter(|port| *port != 0)
    }

    /// Adds to `spec.api.sans`, which is then sorted and without duplicates.
    pub fn add_sans(&mut self, more: impl IntoIterator<Item = String>) {
        let own = self.get("api.sans").and_then(Value::as_array).cloned().unwrap_or_default();
        let own = own.iter().filter_map(Value::as_str).map(str::to_owned);
        let mut sans: Vec<String> = own.chain(more).filter(|san| !san.is_empty()).collect();
        sans.sort();
        sans.dedup();
        self.set("api.sans", sans.into());
    }

    /// The `spec`; empty if there is none.
    pub fn spec(&self) -> Map<String, Value> {
        self.0.get("spec").and_then(Value::as_object).cloned().unwrap_or_default()
    }

    /// Divides the `spec` by a list of paths ([`NODE_LOCAL`] or [`STATIC`]). Merging both parts gives it back.
    pub fn cut(&self, paths: &[&str]) -> Parts {
        let mut rest = self.spec();
        let mut listed = Map::new();
        for path in paths {
            match path.split_once('.') {
                None => {
                    if let Some(value) = rest.shift_remove(*path) {
                        listed.insert((*path).to_owned(), value);
                    }
                }
                Some((section, key)) => {
                    let Some(Value::Object(inner)) = rest.get_mut(section) else { continue };
                    let Some(value) = inner.shift_remove(key) else { continue };
                    if inner.is_empty() {
                        rest.shift_remove(section);
                    }
                    let target = listed.entry(section).or_insert_with(|| json!({}));
                    if let Some(target) = target.as_object_mut() {
                        target.insert(key.to_owned(), value);
                    }
                }
            }
        }
        Parts { listed, rest }
    }

    /// The part of `spec` that a running cluster takes from its ClusterConfig object.
    pub fn dynamic_part(&self) -> Value {
        Value::Object(self.cut(&NODE_LOCAL).rest)
    }

    /// `spec.network.serviceCIDR` or the default of k0s.
    pub fn service_cidr(&self) -> &str {
        self.text("network.serviceCIDR").unwrap_or("10.96.0.0/12")
    }

    /// The address of the Service `kubernetes`: the first one in the range of the primary IP family. If that range cannot
    /// be read, k0s does not start, and this is the default.
    pub fn kubernetes_service(&self) -> IpAddr {
        let ipv6_first = self.get("network.dualStack.enabled") == Some(&Value::Bool(true))
            && self.text("network.primaryAddressFamily") == Some("IPv6");
        let range = self.text("network.dualStack.IPv6serviceCIDR").filter(|_| ipv6_first);
        let second = |range: IpNet| match range.network() {
            IpAddr::V4(first) => IpAddr::from(first.saturating_add(1)),
            IpAddr::V6(first) => IpAddr::from(first.saturating_add(1)),
        };
        range.unwrap_or(self.service_cidr()).parse().map_or(IpAddr::V4(Ipv4Addr::new(10, 96, 0, 1)), second)
    }

    /// An image as k0s names its own: with `spec.images.repository` instead of its registry, if that is set.
    pub fn in_repository(&self, image: &str) -> String {
        let Some(repository) = self.text("images.repository").filter(|it| !image.starts_with(it)) else {
            return image.to_owned();
        };
        let registry =
            image.split_once('/').filter(|(host, _)| host.contains(['.', ':']) || *host == "localhost");
        format!("{repository}/{}", registry.map_or(image, |(_, path)| path))
    }

    /// `spec.images.default_pull_policy` or the default of k0s.
    pub fn pull_policy(&self) -> &str {
        self.text("images.default_pull_policy").unwrap_or("IfNotPresent")
    }

    /// `spec.network.podCIDR` or the default of k0s.
    pub fn pod_cidr(&self) -> &str {
        self.text("network.podCIDR").unwrap_or("10.244.0.0/16")
    }

    /// `spec.network.clusterDomain` or the default of k0s.
    pub fn cluster_domain(&self) -> &str {
        self.text("network.clusterDomain").unwrap_or("cluster.local")
    }

    /// `spec.network.provider` or the default of k0s.
    pub fn network_provider(&self) -> &str {
        self.text("network.provider").unwrap_or("kuberouter")
    }

    /// The effective values that k0s cannot change in a cluster that exists.
    pub fn network(&self) -> Value {
        json!({
            "podCIDR": self.pod_cidr(),
            "serviceCIDR": self.service_cidr(),
            "provider": self.network_provider(),
        })
    }

    /// Whether each worker distributes its requests over the controllers itself. k0s then allows no external address.
    pub fn node_local_load_balancing(&self) -> bool {
        self.get("network.nodeLocalLoadBalancing.enabled").and_then(Value::as_bool).unwrap_or(false)
    }
}

/// Errors for changes that k0s cannot make in a cluster that exists. Effective values are compared, so it is no change
/// to write down a default.
pub fn changes_refused(old: &ClusterConfig, new: &ClusterConfig) -> Vec<ConfigError> {
    let fields = [
        ("spec.network.podCIDR", old.pod_cidr(), new.pod_cidr()),
        ("spec.network.serviceCIDR", old.service_cidr(), new.service_cidr()),
        ("spec.network.provider", old.network_provider(), new.network_provider()),
    ];
    fields
        .into_iter()
        .filter(|(_, old, new)| old != new)
        .map(|(path, old, new)| {
            error(
                path,
                format!("cannot change from {old:?} to {new:?} in a cluster that exists; set it back"),
            )
        })
        .collect()
}

/// Merges `ours` into `theirs`. Objects are merged, other values of ours replace theirs, and null changes nothing.
pub fn merge(theirs: &mut Value, ours: Value) {
    match (theirs, ours) {
        (_, Value::Null) => {}
        (Value::Object(theirs), Value::Object(ours)) => {
            // Null must not create a key that did not exist.
            for (key, value) in ours.into_iter().filter(|(_, value)| !value.is_null()) {
                merge(theirs.entry(key).or_insert(Value::Null), value);
            }
        }
        (theirs, Value::Object(ours)) => {
            let mut made = Value::Object(Map::new());
            merge(&mut made, Value::Object(ours));
            *theirs = made;
        }
        (theirs, ours) => *theirs = ours,
    }
}

fn error(path: &str, why: String) -> ConfigError {
    ConfigError { path: path.to_owned(), why }
}
