//! Which spec is followed. Only this module replaces the observed one, by the functions in `rules/spec/followed.rs`.

pub mod pod_security;
pub mod trial;

use api::HostedControlPlaneSpec;
use cluster_api::ValidationError;
use hosted_storage::read_source;

use super::{accepted, followed, validation};
use crate::endpoint::routing;
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::names::Names;
use crate::situation::Situation;
use crate::storage::data_volume;
use crate::takeover::recognition;

impl Reader<'_> {
    /// Reads what the choice of the spec depends on: its routes, its data source, a dry run, and the record.
    pub(crate) async fn choose_spec(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if let Some(own) = followed::without_go_additions(observed) {
            (observed.spec, observed.errors) = own;
        }
        self.read_routes(observed).await?;
        self.check_prefix(observed);
        let (client, namespace) = (self.hosted.management.context.client(), &self.reconcile.key.namespace);
        // The name of a Secret becomes a part of a URL.
        let is_readable = observed.errors.is_empty();
        if is_readable {
            observed.source = read_source(client, namespace, &observed.spec).await?;
        }
        data_volume::fill_in(observed);
        self.check_place(observed).await?;
        self.read_namespace(observed).await?;
        if accepted::record_of(observed).is_none() || recognition::is_due(observed) {
            return Ok(());
        }
        let mut errors = validation::errors(observed);
        if observed.spec.key_generation().is_some()
            && observed.keyring().is_none()
            && self.recorded_spec().await?.is_some_and(|it| it.own_encryption_flag())
        {
            let remedy = "cannot replace your own encryption-provider-config, because the manager lacks its keys; \
                 decrypt the Secrets and remove that API server flag first";
            errors.push(ValidationError::new("spec.secretsEncryption", "", remedy));
        }
        let mut retry = None;
        if errors.is_empty()
            && !accepted::is_recorded(observed)
            && let Some(trial) = self.try_spec(observed).await?
        {
            retry = Some(trial.until);
            errors.extend(trial.refusal);
        }
        if !errors.is_empty()
            && let Some(accepted) = self.recorded_spec().await?
        {
            let is_read = is_readable && accepted.storage == observed.spec.storage;
            (observed.spec, observed.followed) = followed::last_valid(observed, accepted, errors, retry);
            if !is_read {
                observed.source = read_source(client, namespace, &observed.spec).await?;
            }
            data_volume::fill_in(observed);
            self.read_namespace(observed).await?;
        }
        Ok(())
    }

    /// Takes the address and the ports of the API from the recorded spec while pods get no new template. These pods
    /// keep their ports and certificates, so the Service must still lead to them.
    pub(crate) async fn keep_address_of_held_back_pods(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if Situation::holds_address(observed)
            && let Some(accepted) = self.recorded_spec().await?
        {
            followed::hold_address(observed, accepted);
        }
        Ok(())
    }

    pub(crate) async fn recorded_spec(&self) -> anyhow::Result<Option<HostedControlPlaneSpec>> {
        let (client, key) = (self.hosted.management.context.client(), &self.reconcile.key);
        let record =
            reconcile::read_secret(client, &key.namespace, &Names::new(&key.name).accepted_spec()).await?;
        Ok(record.as_ref().and_then(accepted::read))
    }

    /// Tries the routes. A running cluster keeps its recorded address until new ones work.
    pub(crate) async fn try_routes(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if observed.spec.routing().is_none() {
            self.remember(|memory| memory.attempt = None);
            return Ok(());
        }
        let may_move = accepted::is_changing(observed);
        let recorded = if may_move { self.recorded_spec().await? } else { None };
        let former = recorded.filter(|recorded| address(recorded) != address(&observed.spec));
        observed.routes.attempt = self.shake_hands(observed, former.is_some()).await?;
        if let Some(former) = former {
            observed.routes.next = Some(Box::new(observed.spec.clone()));
            match routing::why_not_move(observed) {
                Some(_) => observed.spec = followed::with_address_of(&observed.spec, former),
                None => observed.routes.next = None,
            }
        }
        Ok(())
    }
}

/// What workers know of the routes, and the kind of these.
fn address(spec: &HostedControlPlaneSpec) -> Option<(&str, &str, &str, u16)> {
    spec.routing().map(|routing| (routing.path, routing.api_host, routing.konnectivity_host, routing.port))
}
