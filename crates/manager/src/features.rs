//! The features that an older manager must not work without.

/// Each is recorded on the objects that use it, and a manager whose list lacks it leaves their cluster alone (P-43, P-44).
///
/// A name says how to tell that an object uses the feature: by a field, an annotation or a label, with `=` by its value, and
/// with `+` by two of these together. Released names are stored in users' objects, so none may change or leave.
pub const FEATURES: &[&str] = &[
    "spec.backup.before",
    "k0smotron.io/recover-etcd",
    "k0smotron.io/grown-size",
    "k0smotron.io/data-volume",
    "k0smotron.io/copied-data",
    "spec.rollout.replaceFirstMachine",
    "spec.persistence.maxSize",
    "spec.storage.etcd.persistence.maxSize",
    "spec.podSecurity",
    "spec.poolNamespace",
    "k0smotron.io/loan",
    // Backups and restores in a hosting cluster.
    "spec.backup+spec.remoteHostCluster.kubeconfigRef",
    "spec.restore+spec.remoteHostCluster.kubeconfigRef",
];

#[cfg(test)]
mod tests;
