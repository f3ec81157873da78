//! What the manager tells a Job, in its Secret. Both come from one image, so this may change between releases.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{FileKey, Hidden};

/// The kind of a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Storage {
    Etcd,
    /// The sqlite database of kine.
    Sqlite,
}

/// All that a Job knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    /// The CAs of the store, as PEM, if the public ones do not apply.
    pub ca: Option<String>,
    /// The URL of the proxy that leads to the store.
    pub proxy: Option<Hidden>,
    /// A directory that ends with the Job.
    pub scratch: PathBuf,
    /// The revision at which a restored database continues.
    pub revision: i64,
    pub action: Action,
}

/// What a Job does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Encrypts the database for the recipients and uploads it. Reads it back if it has a URL and a key for that.
    /// `probe` reads a file that does not exist, to learn why an upload has failed.
    Take {
        database: Database,
        recipients: Vec<String>,
        put: Hidden,
        probe: Hidden,
        read_back: Option<(Hidden, FileKey)>,
    },
    /// Downloads, decrypts and checks a file.
    ReadBack { file: Stored },
    /// Uploads a text.
    Store { put: Hidden, text: Hidden },
    /// Deletes files, in order.
    Delete { urls: Vec<Hidden> },
    /// Restores into scratch space, and checks that the result fits into `capacity` bytes.
    Check { file: Stored, capacity: Option<u64> },
    /// Restores into an empty volume. A Job with the same `id` may have done that already.
    Fill { file: Stored, volume: PathBuf, target: Target, id: String },
    /// Restores into scratch space, and uploads the result for `openssl enc` with the passphrase `key`.
    Copy { file: Stored, put: Hidden, key: Hidden },
}

/// A database to read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Database {
    Etcd {
        /// The URL of each member.
        endpoints: Vec<String>,
        /// The directory with `ca.crt`, `tls.crt` and `tls.key`.
        certificates: PathBuf,
    },
    /// The etcd of controllers on other hosts, whose certificates are valid only for loopback.
    RemoteEtcd {
        /// Hosts with ports. Several may lead to one member, and some to none.
        addresses: Vec<String>,
        /// As for [`Self::Etcd`].
        certificates: PathBuf,
    },
    /// The file of sqlite.
    Sqlite(PathBuf),
}

/// What a volume is filled with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Target {
    /// The data directory of the only member of a new etcd.
    Etcd {
        /// The member's name.
        member: String,
        /// Where later members reach it.
        peer_url: String,
        /// The initial cluster token.
        token: String,
    },
    /// The file of sqlite, relative to the volume.
    Sqlite(PathBuf),
}

/// A snapshot in a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stored {
    /// The URL that reads it.
    pub get: Hidden,
    /// The file's key.
    pub key: FileKey,
    /// The file's checksum, in hex.
    pub sha256: String,
    /// The file's size.
    pub size: u64,
    /// The kind of database that the file holds.
    pub storage: Storage,
}
