//! Where controllers keep the data of their cluster.

use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::names::DATA_DIR;
use crate::{ClusterConfig, Flag, flags};

/// How many of so many voting members etcd needs to commit a write.
pub fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// The storage of a control plane on hosts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Storage {
    /// Each controller runs a member of etcd.
    #[default]
    OwnEtcd,
    /// An external etcd, or a database that kine reaches over the network.
    Shared,
    /// kine with sqlite or embedded NATS, which no other controller can reach.
    Local,
    /// k0s runs with `--single`, so nobody can join, whatever the storage is.
    Single,
}

impl Storage {
    /// The storage of a controller with this configuration and these arguments.
    pub fn of<S: AsRef<str>>(config: &ClusterConfig, arguments: &[S]) -> Self {
        if flags(arguments).iter().rfind(|flag| flag.name == "--single").is_some_and(Flag::is_true) {
            return Self::Single;
        }
        // k0s ignores a data source unless the type is kine.
        if config.text("storage.type") != Some("kine") {
            let external = config.get("storage.etcd.externalCluster").is_some();
            return if external { Self::Shared } else { Self::OwnEtcd };
        }
        match kine_source(config).1.split_once("://") {
            None | Some(("sqlite", _)) => Self::Local,
            Some(("nats", address)) if parameter(address, "noEmbed").is_none() => Self::Local,
            Some(_) => Self::Shared,
        }
    }

    /// Whether there can be more than one controller.
    pub fn is_joinable(self) -> bool {
        matches!(self, Self::OwnEtcd | Self::Shared)
    }
}

/// A place outside of the data directory in which a controller keeps its database, and the field that says so. `k0s
/// reset` leaves it as it is.
pub fn database_outside(config: &ClusterConfig, data_dir: &str) -> Option<(String, String)> {
    let places = if config.text("storage.type") == Some("kine") {
        let (field, source) = kine_source(config);
        Vec::from_iter(place_on_host(&source).map(|place| (field, place.to_owned())))
    } else {
        [arguments(config, "etcd", "data-dir"), arguments(config, "etcd", "wal-dir")].concat()
    };
    places.into_iter().find(|(_, place)| !Path::new(place).starts_with(data_dir) || place.contains("/../"))
}

/// The field that decides where kine keeps its data, and its value.
pub fn kine_source(config: &ClusterConfig) -> (String, String) {
    const SOURCE: &str = "storage.kine.dataSource";
    // This default does not follow `--data-dir`.
    let default = format!("sqlite://{DATA_DIR}/db/state.db");
    let source = config.text(SOURCE).filter(|source| !source.is_empty()).map_or(default, str::to_owned);
    arguments(config, "kine", "endpoint").pop().unwrap_or((SOURCE.to_owned(), source))
}

/// The values that the configuration gives to a flag of etcd or kine, each with its field. The last one wins.
fn arguments(config: &ClusterConfig, program: &str, name: &str) -> Vec<(String, String)> {
    let (extra, raw) = (format!("storage.{program}.extraArgs.{name}"), format!("storage.{program}.rawArgs"));
    let words = config.get(&raw).and_then(Value::as_array).into_iter().flatten();
    let words: Vec<_> = words.filter_map(Value::as_str).collect();
    let of_raw = flags(&words).into_iter().filter(|flag| flag.name.trim_start_matches('-') == name);
    let of_raw = of_raw.filter_map(|flag| Some((raw.clone(), flag.value?.to_owned())));
    config.text(&extra).map(|value| (extra.clone(), value.to_owned())).into_iter().chain(of_raw).collect()
}

fn place_on_host(source: &str) -> Option<&str> {
    match source.split_once("://")? {
        ("sqlite", address) => address.trim_start_matches("file:").split('?').next(),
        ("nats", address) if parameter(address, "noEmbed").is_none() => {
            parameter(address, "dataDir").or(Some("/tmp/nats"))
        }
        _ => None,
    }
}

fn parameter<'a>(address: &'a str, name: &str) -> Option<&'a str> {
    let (_, query) = address.split_once('?')?;
    let mut all = query.split('&').map(|parameter| parameter.split_once('=').unwrap_or((parameter, "")));
    all.find_map(|(key, value)| (key == name).then_some(value))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_quorum_is_more_than_half() {
        assert_eq!([1, 2, 3, 4, 5].map(quorum), [1, 2, 2, 3, 3]);
    }

    #[test]
    fn the_storage_follows_from_configuration_and_arguments() {
        let kine = |source: &str| json!({"type": "kine", "kine": {"dataSource": source}});
        for (storage, expected) in [
            (json!(null), Storage::OwnEtcd),
            (json!({"kine": {"dataSource": "postgres://db"}}), Storage::OwnEtcd),
            (json!({"etcd": {"externalCluster": {"endpoints": ["https://e"]}}}), Storage::Shared),
            (json!({"Type": "kine", "kine": {"datasource": "postgres://db"}}), Storage::Shared),
            (json!({"type": "kine"}), Storage::Local),
            (kine("sqlite:///state.db"), Storage::Local),
            (
                json!({"type": "kine", "kine": {"dataSource": "postgres://db", "rawArgs": ["-endpoint=sqlite:///db"]}}),
                Storage::Local,
            ),
            (kine("nats://n"), Storage::Local),
            (kine("nats://n?bucket=b&noEmbed"), Storage::Shared),
        ] {
            let config = ClusterConfig::from_user(Some(&json!({"spec": {"storage": storage}}))).unwrap();
            assert_eq!(Storage::of(&config, &["--single=false"]), expected, "{storage}");
            assert_eq!(Storage::of(&config, &["--single"]), Storage::Single);
        }
    }
}
