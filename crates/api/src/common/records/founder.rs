//! How a K0sControlPlane hands a Snapshot to the first controller of a restore.

/// Annotation on a Machine: the name of the Secret from which its controller restores. It founds the cluster again.
pub const RESTORES_FROM: &str = "k0smotron.io/restores-from";
/// The key in that Secret with the presigned URL of a temporary copy.
pub const URL: &str = "url";
/// The key with the passphrase of the copy.
pub const PASSPHRASE: &str = "passphrase";
/// The key with the SHA-256 of the copy.
pub const SHA256: &str = "sha256";
/// The key with the CA of the store; empty if hosts trust it anyway.
pub const CA: &str = "ca.crt";
/// The key with the URL of the proxy that leads to the store; missing or empty if there is none.
pub const PROXY: &str = "proxy";
/// The key that says which database the copy holds: [`ETCD`] or [`SQLITE`].
pub const STORAGE: &str = "storage";
/// A value of [`STORAGE`].
pub const ETCD: &str = "etcd";
/// A value of [`STORAGE`].
pub const SQLITE: &str = "sqlite";
