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
        match config.text("storage.kine.dataSource").and_then(|source| source.split_once("://")) {
            None | Some(("sqlite", _)) => Self::Local,
            Some(("nats", address)) if !has_parameter(address, "noEmbed") => Self::Local,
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
pub fn database_outside(config: &ClusterConfig, data_dir: &str) -> Option<(&'static str, String)> {
    const SOURCE: &str = "storage.kine.dataSource";
    let places = if config.text("storage.type") == Some("kine") {
        match config.text(SOURCE).filter(|source| !source.is_empty()) {
            // This default does not follow `--data-dir`.
            None => vec![(SOURCE, format!("{DATA_DIR}/db/state.db"))],
            Some(source) => Vec::from_iter(sqlite_file(source).map(|file| (SOURCE, file.to_owned()))),
        }
    } else {
        let extra = ["storage.etcd.extraArgs.data-dir", "storage.etcd.extraArgs.wal-dir"];
        let extra = extra.into_iter().filter_map(|field| Some((field, config.text(field)?.to_owned())));
        let raw = config.get("storage.etcd.rawArgs").and_then(Value::as_array).into_iter().flatten();
        let raw: Vec<_> = raw.filter_map(Value::as_str).collect();
        let raw = flags(&raw).into_iter().filter(|flag| matches!(flag.name, "--data-dir" | "--wal-dir"));
        extra.chain(raw.filter_map(|flag| Some(("storage.etcd.rawArgs", flag.value?.to_owned())))).collect()
    };
    places.into_iter().find(|(_, place)| !Path::new(place).starts_with(data_dir) || place.contains("/../"))
}

fn sqlite_file(source: &str) -> Option<&str> {
    let address = source.strip_prefix("sqlite://")?;
    address.trim_start_matches("file:").split('?').next()
}

fn has_parameter(address: &str, name: &str) -> bool {
    let query = address.split_once('?').map_or("", |(_, query)| query);
    query.split('&').any(|parameter| parameter.split('=').next() == Some(name))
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
            (kine("nats://n"), Storage::Local),
            (kine("nats://n?bucket=b&noEmbed"), Storage::Shared),
        ] {
            let config = ClusterConfig::from_user(Some(&json!({"spec": {"storage": storage}}))).unwrap();
            assert_eq!(Storage::of(&config, &["--single=false"]), expected, "{storage}");
            assert_eq!(Storage::of(&config, &["--single"]), Storage::Single);
        }
    }
}
