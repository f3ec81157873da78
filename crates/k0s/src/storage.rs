//! Where controllers keep the data of their cluster.

use std::path::{Path, PathBuf};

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
        let (_, source) = kine_source(config);
        if is_local_source(&source) { Self::Local } else { Self::Shared }
    }

    /// Whether there can be more than one controller.
    pub fn is_joinable(self) -> bool {
        matches!(self, Self::OwnEtcd | Self::Shared)
    }
}

/// A part of a database that is not in the place where the clean-up of a host looks for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misplaced {
    /// The field of the k0s configuration that names the place.
    pub field: String,
    /// The place that the field names.
    pub place: String,
    /// Where it should be.
    pub usual: PathBuf,
}

/// `None` if a controller with this configuration has no database of its own, or has it in its usual place.
pub fn misplaced_database(config: &ClusterConfig, data_dir: &str) -> Option<Misplaced> {
    let check = |(field, place): (String, String), usual: &str| {
        let usual = Path::new(data_dir).join(usual);
        (Path::new(&place) != usual).then_some(Misplaced { field, place, usual })
    };
    if config.text("storage.type") == Some("kine") {
        let (field, source) = kine_source(config);
        let (place, usual) = place_on_host(&source)?;
        return check((field, place.to_owned()), usual);
    }
    let mut flags = [("data-dir", "etcd"), ("wal-dir", "etcd/member/wal")].into_iter();
    flags
        .find_map(|(flag, usual)| arguments(config, "etcd", flag).into_iter().find_map(|it| check(it, usual)))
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
    // Which other flags take a value is not known, so each word is looked at by itself.
    let of_raw = words.iter().enumerate().filter_map(|(at, word)| {
        let rest = word.strip_prefix('-')?.trim_start_matches('-').strip_prefix(name)?;
        let value = if rest.is_empty() { words.get(at + 1)? } else { rest.strip_prefix('=')? };
        Some((raw.clone(), value.to_owned()))
    });
    config.text(&extra).map(|value| (extra.clone(), value.to_owned())).into_iter().chain(of_raw).collect()
}

/// Whether a data source of kine names no server, so that the data is where kine runs.
pub fn is_local_source(source: &str) -> bool {
    !source.contains("://") || place_on_host(source).is_some()
}

/// Where kine keeps the data of this source on its own host, and the usual place for that in the data directory.
fn place_on_host(source: &str) -> Option<(&str, &'static str)> {
    match source.split_once("://")? {
        ("sqlite", address) => Some((address.trim_start_matches("file:").split('?').next()?, "db/state.db")),
        ("nats", address) if parameter(address, "noEmbed").is_none() => {
            Some((parameter(address, "dataDir").unwrap_or("/tmp/nats"), "db"))
        }
        _ => None,
    }
}

fn parameter<'a>(address: &'a str, name: &str) -> Option<&'a str> {
    // kine reads no options of a second address.
    let (_, query) = address.split(',').next()?.split_once('?')?;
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
    fn a_database_is_found_wherever_the_configuration_puts_it() {
        let kine = |source: &str| json!({"type": "kine", "kine": {"dataSource": source}});
        let raw = |words: &[&str]| json!({"etcd": {"rawArgs": words}});
        for (storage, expected) in [
            (raw(&["--data-dir=/var/lib/k0s/etcd/", "--data-directory=/a"]), None),
            (raw(&["--enable-pprof", "--data-dir=/mnt/etcd"]), Some("/mnt/etcd")),
            (raw(&["--enable-pprof", "-wal-dir", "/var/lib/k0s/wal"]), Some("/var/lib/k0s/wal")),
            (kine(""), None),
            (kine("postgres://db"), None),
            (kine("nats://?dataDir=/var/lib/k0s/db"), None),
            (kine("sqlite:///var/lib/k0s/kine/state.db?_journal=WAL"), Some("/var/lib/k0s/kine/state.db")),
        ] {
            let config = ClusterConfig::from_user(Some(&json!({"spec": {"storage": storage}}))).unwrap();
            let found = misplaced_database(&config, DATA_DIR);
            assert_eq!(found.as_ref().map(|it| it.place.as_str()), expected, "{storage}");
        }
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
