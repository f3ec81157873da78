//! Which spec is followed. Only this module replaces the observed one, by the functions in `rules/spec/followed.rs`.

use api::HostedControlPlaneSpec;
use cluster_api::ValidationError;

use super::Reader;
use super::database::read_source;
use crate::cluster::model::names::Names;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::address::routing;
use crate::cluster::rules::from_go::recognition;
use crate::cluster::rules::spec::{accepted, followed, validation};
use crate::cluster::rules::storage::data_volume;
use crate::cluster::situation::Situation;

impl Reader<'_> {
    /// Reads what the choice of the spec depends on: its routes, its data source, a dry run, and the record.
    pub(super) async fn choose_spec(&self, seen: &mut Observed) -> anyhow::Result<()> {
        if let Some(own) = followed::without_go_additions(seen) {
            (seen.spec, seen.errors) = own;
        }
        self.read_routes(seen).await?;
        self.check_prefix(seen);
        let (client, namespace) = (self.hosted.management.context.client(), &self.reconcile.key.namespace);
        // The name of a Secret becomes a part of a URL.
        let is_readable = seen.errors.is_empty();
        if is_readable {
            seen.source = read_source(client, namespace, &seen.spec).await?;
        }
        data_volume::fill_in(seen);
        self.check_place(seen).await?;
        self.read_namespace(seen).await?;
        if accepted::record_of(seen).is_none() || recognition::is_due(seen) {
            return Ok(());
        }
        let mut errors = validation::errors(seen);
        if seen.spec.key_generation().is_some()
            && seen.keyring().is_none()
            && self.recorded_spec().await?.is_some_and(|it| it.own_encryption_flag())
        {
            let remedy = "cannot replace your own encryption-provider-config, because the manager lacks its keys; \
                 decrypt the Secrets and remove that API server flag first";
            errors.push(ValidationError::new("spec.secretsEncryption", "", remedy));
        }
        let mut retry = None;
        if errors.is_empty()
            && !accepted::is_recorded(seen)
            && let Some(trial) = self.try_spec(seen).await?
        {
            retry = Some(trial.until);
            errors.extend(trial.refusal);
        }
        if !errors.is_empty()
            && let Some(accepted) = self.recorded_spec().await?
        {
            let is_read = is_readable && accepted.storage == seen.spec.storage;
            (seen.spec, seen.followed) = followed::last_valid(seen, accepted, errors, retry);
            if !is_read {
                seen.source = read_source(client, namespace, &seen.spec).await?;
            }
            data_volume::fill_in(seen);
            self.read_namespace(seen).await?;
        }
        Ok(())
    }

    /// Takes the address and the ports of the API from the recorded spec while pods get no new template. These pods
    /// keep their ports and certificates, so the Service must still lead to them.
    pub(super) async fn keep_address_of_held_back_pods(&self, seen: &mut Observed) -> anyhow::Result<()> {
        if Situation::holds_address(seen)
            && let Some(accepted) = self.recorded_spec().await?
        {
            followed::hold_address(seen, accepted);
        }
        Ok(())
    }

    pub(super) async fn recorded_spec(&self) -> anyhow::Result<Option<HostedControlPlaneSpec>> {
        let (client, key) = (self.hosted.management.context.client(), &self.reconcile.key);
        let record =
            reconcile::read_secret(client, &key.namespace, &Names::new(&key.name).accepted_spec()).await?;
        Ok(record.as_ref().and_then(accepted::read))
    }

    /// Tries the routes. A running cluster keeps its recorded address until new ones work.
    pub(super) async fn try_routes(&self, seen: &mut Observed) -> anyhow::Result<()> {
        if seen.spec.routing().is_none() {
            self.remember(|memory| memory.attempt = None);
            return Ok(());
        }
        let may_move = accepted::is_changing(seen);
        let recorded = if may_move { self.recorded_spec().await? } else { None };
        let former = recorded.filter(|recorded| address(recorded) != address(&seen.spec));
        seen.routes.attempt = self.shake_hands(seen, former.is_some()).await?;
        if let Some(former) = former {
            seen.routes.next = Some(Box::new(seen.spec.clone()));
            match routing::why_not_move(seen) {
                Some(_) => seen.spec = followed::with_address_of(&seen.spec, former),
                None => seen.routes.next = None,
            }
        }
        Ok(())
    }
}

/// What workers know of the routes, and the kind of these.
fn address(spec: &HostedControlPlaneSpec) -> Option<(&str, &str, &str, u16)> {
    spec.routing().map(|routing| (routing.path, routing.api_host, routing.konnectivity_host, routing.port))
}
