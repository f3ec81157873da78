//! What the other crates have to know of k0s: versions, features, names, paths, flags, tokens and configuration.
//!
//! Promises: each of these facts is written down only once, and all functions are pure.
//!
//! Does not know the clock and random numbers (they are arguments), Kubernetes clients, and what the controllers do
//! with these facts.

mod args;
mod autopilot;
mod bootstrap_secret;
mod canonical;
mod cluster_config;
mod config_fields;
mod config_patch;
mod controller_flags;
mod controllers;
mod download;
mod duration;
mod etcd_member;
mod features;
mod fixed;
mod flags;
mod install;
mod kine;
mod kubelet_values;
pub mod names;
mod network;
mod node_labels;
mod node_ranges;
mod notation;
mod posix_words;
mod ranges;
mod refused_arguments;
mod removed_flags;
mod stacks;
mod start_checks;
mod storage;
mod token;
mod upgrade;
mod version;

pub use args::{
    Word, arg_words, has_blanks, has_expansion, hides_flags, read_args, shell_words, split_at_expansion,
};
pub use autopilot::{
    PLAN_NAME, PlanFact, Signal, UPDATE_TIMEOUT, Update, WorkerFact, control_plane_prefix, force,
    workers_only_policy,
};
pub use bootstrap_secret::{CONTROLLER_USAGES, JOIN_LOG, JOIN_WITHDRAWN, bootstrap_secret};
pub use canonical::{canonical, digest, sorted, without_empty};
pub use cluster_config::{ClusterConfig, ConfigError, NODE_LOCAL, Parts, STATIC, changes_refused, merge};
pub use config_fields::{Flaw, is_host};
pub use config_patch::{apply_config_patch, config_patch};
pub use controller_flags::{FlagError, controller_flags, dynamic_config_enabled, is_disabled};
pub use controllers::{
    CONTROLLER_LEASE_PREFIX, ControlNodeFact, Controllers, LEADER_LEASE, LeaseFact, Liveness, MemberFact,
    PeerFact,
};
pub use download::{ARCHITECTURES, Binary, Checksums, Download, DownloadError, binaries};
pub use duration::{LONGEST_DURATION, parse_duration};
pub use etcd_member::LeaveLevel;
pub use features::Feature;
pub use fixed::fixed;
pub use flags::{Flag, config_file, data_dir, flags, is_workerish};
pub use install::{NodeArgs, START_WORKER, install_controller, install_worker};
pub use kine::{NATS_NEEDS_ONE_REPLICA, is_nats_source};
pub use network::with_network;
pub use node_labels::{RefusedLabel, refused_labels};
pub use notation::{Notation, in_notation};
pub use posix_words::{SplitError, split_words};
pub use ranges::Ranges;
pub use refused_arguments::refused_arguments;
pub use removed_flags::unknown_to_etcd_3_7;
pub use stacks::Stacks;
pub use start_checks::{DROP_INS, Survey, is_old_drop_in, needs_survey};
pub use storage::{Misplaced, Storage, is_local_source, kine_source, misplaced_database, quorum};
pub use token::{BootstrapToken, JoinToken, Role, TokenError};
pub use upgrade::{Kubelet, UpgradeBlocked, UpgradeFacts, judge_upgrade, too_old_kubelets};
pub use version::{Version, VersionError, image_tag};
