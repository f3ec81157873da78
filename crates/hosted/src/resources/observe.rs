//! Secrets that the cache lacks, because users or other tools have created them without our label.

use cluster_api::names::LABEL_CLUSTER_NAME;

use super::inventory::{Item, Kind, Part};
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::preflight::keys;
use crate::{certificates, restore};

impl Reader<'_> {
    /// Comes before the others, because it decides whether the spec is valid.
    pub(crate) async fn read_key_secret(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if keys::applies(observed) && observed.key_secret().is_none() {
            let name = encryption::secret_name(&observed.metadata.name);
            let found = self.hosted.read_secret(&observed.metadata.namespace, &name).await?;
            observed.secrets.extend(found.map(|it| Object::uncached(&it, (&it).into())));
        }
        Ok(())
    }

    /// Reads the Secrets of CAs, certificates, the kubeconfig and the SQL database that the cache lacks. From then on
    /// the cluster is reconciled when one of them changes.
    pub(crate) async fn read_secrets(&self, observed: &mut Observed, parts: &[Item]) -> anyhow::Result<()> {
        let Self { hosted, reconcile } = *self;
        let (key, names, is_taken) = (&reconcile.key, observed.names(), reconcile.found_name_taken());
        // Otherwise this reconcile creates all of them, which shows whether one exists.
        let may_exist = is_taken
            || !observed.is_new()
            || !observed.secrets.is_empty()
            || certificates::any_is_named(observed);
        let was_ready =
            observed.status.version.is_some() || observed.status.ready_replicas.unwrap_or_default() > 0;
        let is_ready = observed.ready() > 0;
        let needed = parts.iter().filter(|item| match item.part {
            Part::Ca if observed.spec.restore.is_some() => true,
            Part::Ca | Part::EtcdCertificate | Part::NatsCertificate => may_exist,
            // It does not matter before a replica is Ready, and the reconcile that sees the first one creates it.
            Part::Kubeconfig => (is_ready && (was_ready || is_taken)) || observed.metadata.go.is_some(),
            Part::ConfigRevision | Part::AcceptedSpec => false,
            Part::WorkerProxy if observed.metadata.go.is_some() => true,
            _ => item.kind == Kind::Secret && is_taken,
        });
        let needed: Vec<_> = needed.map(|item| item.name.clone()).collect();
        let (mut followed, mut in_management) = (Vec::new(), Vec::new());
        for name in needed {
            if observed.secret(&name).is_some() {
                continue;
            }
            let (context, followed) = if names.is_in_management_cluster(&name) {
                (&hosted.management.context, &mut in_management)
            } else {
                (&hosted.context, &mut followed)
            };
            if let Some(found) = reconcile::read_secret(context.client(), &key.namespace, &name).await? {
                followed.push(name.clone());
                observed.secrets.push(Object::uncached(&found, (&found).into()));
            } else if !name.starts_with(&format!("{}-", key.name)) {
                followed.push(name);
            }
        }
        if observed
            .key_secret()
            .map_or_else(|| keys::applies(observed), |it| !it.labels.contains_key(LABEL_CLUSTER_NAME))
        {
            followed.push(encryption::secret_name(&key.name));
        }
        in_management.extend(hosted_storage::secret_of(&observed.spec).map(|(name, _)| name.to_owned()));
        in_management
            .extend(restore::observe::secrets_to_move(&reconcile.object, observed).into_iter().flatten());
        match hosted.remote {
            Some(_) => hosted.references.follow(key, followed),
            None => in_management.extend(followed),
        }
        hosted.management.references.follow(key, in_management);
        Ok(())
    }
}
