//! What format 2 adds to `sealedKeys`.

use serde::{Deserialize, Serialize};

use crate::{Cause, Failure, Hidden};

/// The keys of a cluster's Secrets, and the Snapshot that they were sealed for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extension {
    /// The `EncryptionConfiguration` of the API servers.
    pub keyring: Hidden,
    /// The state of its rotation.
    pub rotation: String,
    /// What the manifest must say.
    pub snapshot: Origin,
}

/// The fields that tell a Snapshot from another; absent ones are empty. Namespace, uid and place are not among them,
/// because moves change those.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Origin {
    /// `metadata.name`.
    pub name: String,
    /// `spec.stored.takenAt`, in UTC and whole seconds.
    pub taken_at: String,
    /// `spec.stored.dataID`.
    #[serde(rename = "dataID")]
    pub data_id: String,
    /// `spec.stored.etcdPrefix`.
    pub etcd_prefix: String,
}

impl Extension {
    /// In the order of the MAC. Their number is fixed, so none can pass for an entry of `cluster`.
    pub(crate) fn fields(&self) -> impl Iterator<Item = &str> {
        [self.keyring.expose(), &self.rotation].into_iter().chain(self.snapshot.fields().map(|it| it.1))
    }
}

impl Origin {
    fn fields(&self) -> [(&'static str, &str); 4] {
        [
            ("metadata.name", &self.name),
            ("spec.stored.takenAt", &self.taken_at),
            ("spec.stored.dataID", &self.data_id),
            ("spec.stored.etcdPrefix", &self.etcd_prefix),
        ]
    }

    /// Refuses a manifest that says something else.
    pub fn check(&self, manifest: &Self) -> Result<(), Failure> {
        match self.fields().into_iter().find(|it| !manifest.fields().contains(it)) {
            Some((field, sealed)) => {
                Err(Failure::new(Cause::Foreign, format!("{field} was changed from {sealed:?}")))
            }
            None => Ok(()),
        }
    }
}
