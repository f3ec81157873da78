//! What a Job can be asked to do.

use snapshot_format::{FileKey, Hidden, Storage};

/// A snapshot in the bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct File<'a> {
    /// The file's place, with the prefix.
    pub path: &'a str,
    /// The file's checksum, in hex.
    pub sha256: &'a str,
    /// The file's size.
    pub size: u64,
    /// The kind of database that the file holds.
    pub storage: Storage,
    /// The file's key.
    pub key: &'a FileKey,
}

/// The volume of a hosted control plane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Volume {
    /// The name of a PVC.
    Claim(String),
    /// A directory of the node.
    HostPath(String),
}

/// A database to take a snapshot of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// The most advanced of the members that answer. Both Secrets are of the type TLS.
    HostedEtcd { endpoints: Vec<String>, ca_secret: String, client_secret: String },
    /// The file at `path` in the volume. If a pod uses it, the Job must run on that pod's `node`.
    HostedSqlite { volume: Volume, path: String, node: Option<String> },
    /// The etcd of a controller, with the certificates in the data directory of k0s.
    NodeEtcd { node: String, data_dir: String },
    /// The etcd of controllers without kubelets, at these hosts and ports. It needs [`crate::Objects::add_etcd_client`].
    RemoteEtcd { addresses: Vec<String> },
    /// The file at an absolute path of a controller.
    NodeSqlite { node: String, path: String },
}

impl Source {
    /// Whether the Job runs in the workload cluster.
    pub(crate) fn is_on_controller(&self) -> bool {
        matches!(self, Self::NodeEtcd { .. } | Self::NodeSqlite { .. })
    }
}

/// The work of one Job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Work<'a> {
    /// Stores a snapshot at `path` that both `key` and the user's `recipient` open, and reads it back. A Job on a
    /// controller gets nothing that reads, so `ReadBack` must follow.
    Take { source: Source, path: &'a str, key: &'a FileKey, recipient: &'a str },
    /// Downloads, decrypts and checks a snapshot.
    ReadBack { file: File<'a> },
    /// Stores the manifest beside the snapshot at `path`.
    StoreManifest { path: &'a str, manifest: &'a str },
    /// Deletes those of the files that exist, in order.
    Delete { paths: &'a [String] },
    /// Tries a restore in scratch space, for a volume of `capacity` bytes.
    Check { file: File<'a>, capacity: Option<u64> },
    /// Makes an empty PVC that of the only member of a new etcd. Repeating it under the same name succeeds.
    FillEtcd { file: File<'a>, claim: &'a str, member: &'a str, peer_url: &'a str, token: &'a str },
    /// Puts the database at `path` in a PVC that has none. Repeating it under the same name succeeds.
    FillSqlite { file: File<'a>, claim: &'a str, path: &'a str },
    /// Stores a restored database at `path`, which a host opens with `openssl enc` and the passphrase `key`.
    Copy { file: File<'a>, path: &'a str, key: &'a Hidden },
}

impl Work<'_> {
    /// The file that it downloads.
    pub(crate) fn file(&self) -> Option<File<'_>> {
        match self {
            Self::ReadBack { file }
            | Self::Check { file, .. }
            | Self::FillEtcd { file, .. }
            | Self::FillSqlite { file, .. }
            | Self::Copy { file, .. } => Some(*file),
            Self::Take { .. } | Self::StoreManifest { .. } | Self::Delete { .. } => None,
        }
    }

    pub(crate) fn needs_etcd_tools(&self) -> bool {
        match self {
            Self::Take { source, .. } => {
                matches!(
                    source,
                    Source::HostedEtcd { .. } | Source::NodeEtcd { .. } | Source::RemoteEtcd { .. }
                )
            }
            Self::ReadBack { file } | Self::Check { file, .. } | Self::Copy { file, .. } => {
                file.storage == Storage::Etcd
            }
            Self::FillEtcd { .. } => true,
            Self::StoreManifest { .. } | Self::Delete { .. } | Self::FillSqlite { .. } => false,
        }
    }
}
