//! Secrets that the cache lacks, because users or other tools have created them without our label.

use api::HostedCluster;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use reconcile::Reconcile;

use super::database;
use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::facts::{SecretFact, Seen, hosted_cluster};
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::inventory::{Item, Kind, Part};
use crate::cluster::rules::certificates;

impl Hosted {
    /// The Secret of this name, with its data.
    pub(in crate::cluster) async fn read_secret(
        &self,
        namespace: &str,
        name: &str,
    ) -> anyhow::Result<Option<Secret>> {
        reconcile::read_secret(self.context.client(), namespace, name).await
    }

    /// Reads the Secrets of CAs, certificates, the kubeconfig and the SQL database that the cache lacks. From then on
    /// the cluster is reconciled when one of them changes.
    pub(super) async fn read_secrets(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &mut Observed,
        parts: &[Item],
    ) -> anyhow::Result<()> {
        let (key, names, is_taken) = (&reconcile.key, seen.names(), reconcile.found_name_taken());
        // Otherwise this reconcile creates all of them, which shows whether one exists.
        let may_exist =
            is_taken || !seen.is_new() || !seen.secrets.is_empty() || certificates::any_is_named(seen);
        let was_ready = seen.status.version.is_some() || seen.status.ready_replicas.unwrap_or_default() > 0;
        let is_ready = seen.ready() > 0;
        let needed = parts.iter().filter(|item| match item.part {
            Part::Ca | Part::EtcdCertificate | Part::NatsCertificate => may_exist,
            // It does not matter before a replica is Ready, and the reconcile that sees the first one creates it.
            Part::Kubeconfig => is_ready && (was_ready || is_taken),
            Part::ConfigRevision | Part::AcceptedSpec => false,
            _ => item.kind == Kind::Secret && is_taken,
        });
        let needed: Vec<_> = needed.map(|item| item.name.clone()).collect();
        let (mut followed, mut in_management) = (Vec::new(), Vec::new());
        for name in needed {
            if seen.secret(&name).is_some() {
                continue;
            }
            let (context, followed) = if names.is_in_management_cluster(&name) {
                (&self.management.context, &mut in_management)
            } else {
                (&self.context, &mut followed)
            };
            if let Some(found) = reconcile::read_secret(context.client(), &key.namespace, &name).await? {
                followed.push(name.clone());
                seen.secrets.push(seen_secret(name, &found));
            } else if !name.starts_with(&format!("{}-", key.name)) {
                followed.push(name);
            }
        }
        in_management.extend(database::secret_of(&seen.spec).map(|(name, _)| name.to_owned()));
        match self.remote {
            Some(_) => self.references.follow(key, followed),
            None => in_management.extend(followed),
        }
        self.management.references.follow(key, in_management);
        Ok(())
    }
}

fn seen_secret(name: String, secret: &Secret) -> Seen<SecretFact> {
    let controller = secret.owner_references().iter().find(|owner| owner.controller == Some(true));
    Seen {
        name,
        uid: secret.uid().unwrap_or_default(),
        version: secret.resource_version().unwrap_or_default(),
        created: secret.creation_timestamp().map(|time| time.0),
        deleting: secret.metadata.deletion_timestamp.is_some(),
        labels: secret.labels().clone(),
        annotations: secret.annotations().clone(),
        owners: secret.owner_references().to_vec(),
        controller: controller.map(|owner| owner.uid.clone()),
        controller_name: controller.map(|owner| format!("{} {}", owner.kind, owner.name)),
        cluster: controller.and_then(hosted_cluster),
        fact: secret.into(),
    }
}
