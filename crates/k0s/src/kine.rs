//! What several API servers need if each has its own kine on one database (H-150).

use crate::ClusterConfig;

const WATCH_CACHE: &str = "watch-cache";

/// Why a new cluster on NATS gets only one API server. No setting helps: each kine answers from an index of its own that
/// follows the writes of the others with a delay, and it skips keys that the NATS server which answers has not stored yet.
pub const NATS_NEEDS_ONE_REPLICA: &str = "must be 1 for a new cluster on NATS, because with several replicas a list can \
    lack objects that another replica has just written; create the cluster with one replica, or with etcd or an SQL database";

/// Whether a data source of kine is NATS.
pub fn is_nats_source(source: &str) -> bool {
    matches!(source.split_once("://"), Some(("nats" | "jetstream", _)))
}

impl ClusterConfig {
    /// Makes the API server answer each list from the database, unless the user has chosen. Its cache would lag behind the
    /// writes of other API servers, and would lack for good some that are made while it is being filled.
    pub fn turn_off_watch_cache(&mut self) {
        if !self.sets_watch_cache() {
            self.set(&format!("api.extraArgs.{WATCH_CACHE}"), "false".into());
        }
    }

    /// Whether the API server gets that flag, with any value. It reads `_` in a flag's name as `-`.
    pub fn sets_watch_cache(&self) -> bool {
        self.flags_of("api").any(|flag| flag.name.replace('_', "-") == WATCH_CACHE)
    }
}
