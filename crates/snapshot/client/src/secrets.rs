//! The credentials of a store and the identities of a user. They are read when they are needed, and never kept.
//!
//! The inner error of each result is for users, with cause and remedy.

use anyhow::Context as _;
use api::Snapshot;
use api::backup::S3;
use api::snapshot::{Database, Stored};
use cluster_api::{Validate as _, ValidationError};
use kube::Api;
use reconcile::{Holder, read_secret, read_value};
use snapshot_format::{Bucket, IDENTITY_KEY, Identities, Keys, Storage, Store};
use snapshot_jobs::File;
use tokio::task::spawn_blocking;

use crate::{Snapshots, unseal};

/// All that a restore needs of a Snapshot.
#[derive(Clone, Debug)]
pub struct Opened {
    /// The Snapshot's `spec.stored`, which is valid.
    pub stored: Stored,
    /// Signs URLs for its bucket.
    pub store: Store,
    /// The content of `sealedKeys`.
    pub keys: Keys,
    /// The keys of its Secrets, if those are encrypted.
    pub keyring: Option<pki::Keyring>,
}

impl Opened {
    /// The file, for a Job.
    pub fn file(&self) -> File<'_> {
        let Stored { path, sha256, size, storage: database, .. } = &self.stored;
        File { path, sha256, size: size.unsigned_abs(), storage: storage(*database), key: &self.keys.file }
    }
}

/// The kind of database in the form that a Job takes.
pub fn storage(database: Database) -> Storage {
    match database {
        Database::Etcd => Storage::Etcd,
        Database::Sqlite => Storage::Sqlite,
    }
}

impl Snapshots {
    /// The bucket with its credentials. It signs URLs only after [`Self::with_session`].
    pub async fn store(&self, namespace: &str, s3: &S3) -> anyhow::Result<Result<Store, String>> {
        let name = &s3.secret_name;
        let Some(secret) = read_secret(self.context.client(), namespace, name).await? else {
            return Ok(Err(format!(
                "Secret {namespace}/{name} (s3.secretName) does not exist; create it with the keys AWS_ACCESS_KEY_ID \
                 and AWS_SECRET_ACCESS_KEY, or with AWS_ROLE_ARN"
            )));
        };
        let data = secret.data.unwrap_or_default();
        let s3 = s3.spelled_out();
        let bucket =
            Bucket { name: &s3.bucket, endpoint: s3.own_endpoint(), region: Some(s3.effective_region()) };
        let store = Store::new(bucket, |key| data.get(key).map(|value| &*value.0));
        Ok(store.map_err(|failure| format!("Secret {namespace}/{name} (s3.secretName): {failure}")))
    }

    /// The identities in a Secret.
    pub async fn identities(
        &self,
        namespace: &str,
        name: &str,
    ) -> anyhow::Result<Result<Identities, String>> {
        Ok(match read_value(self.context.client(), Holder::Secret, namespace, name, IDENTITY_KEY).await? {
            Ok(text) => spawn_blocking(move || Identities::parse(&text))
                .await?
                .map_err(|failure| format!("Secret {namespace}/{name} (encryptionSecretName): {failure}")),
            Err(what) => Err(format!(
                "{what} (encryptionSecretName) does not exist; create it with your age identity in the key \
                 {IDENTITY_KEY}"
            )),
        })
    }

    /// Reads a Snapshot and its two Secrets, opens its keys, and gets a session if its store has a role.
    pub async fn open(&self, namespace: &str, name: &str) -> anyhow::Result<Result<Opened, String>> {
        Ok(match self.open_keys(namespace, name).await? {
            Ok(opened) => {
                self.with_session(namespace, opened.store).await.map(|store| Opened { store, ..opened })
            }
            Err(why) => Err(why),
        })
    }

    /// Like `open`, without a session.
    pub async fn open_keys(&self, namespace: &str, name: &str) -> anyhow::Result<Result<Opened, String>> {
        let api = Api::<Snapshot>::namespaced(self.context.client().clone(), namespace);
        let found = if reconcile::is_object_name(name) { api.get_opt(name).await } else { Ok(None) };
        let found = found.with_context(|| format!("cannot read Snapshot {namespace}/{name}"))?;
        let Some((errors, Some(stored))) = found.map(|it| (it.errors(), it.spec.stored)) else {
            return Ok(Err(format!(
                "Snapshot {name} does not exist or is not Ready; name one that is Ready"
            )));
        };
        if !errors.is_empty() {
            return Ok(Err(format!("Snapshot {name}: {}", ValidationError::join(&errors))));
        }
        let secret = &stored.encryption_secret_name;
        let keys = match self.identities(namespace, secret).await? {
            Ok(identities) => {
                let (snapshot, stored) = (name.to_owned(), stored.clone());
                // Tenants choose how much work this is, and the runtime's threads serve all of them.
                let keys = spawn_blocking(move || unseal(&identities, &snapshot, &stored)).await?;
                keys.map_err(|failure| {
                    format!("Secret {namespace}/{secret} does not open Snapshot {name}: {failure}")
                })
            }
            Err(why) => Err(why),
        };
        let store = self.store(namespace, &stored.s3).await?;
        Ok(keys.and_then(|(keys, keyring)| Ok(Opened { stored, store: store?, keys, keyring })))
    }
}
