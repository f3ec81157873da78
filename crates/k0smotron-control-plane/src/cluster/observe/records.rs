//! What earlier reconciles have recorded: the last valid spec, replaced StatefulSets, and the root owner.

use api::{HostedCluster, HostedControlPlaneSpec};
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use reconcile::{Key, Reconcile};

use super::database::read_source;
use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::facts::{Seen, SetFact};
use crate::cluster::model::hosting::Hosting;
use crate::cluster::model::names::Names;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::adoption::handover;
use crate::cluster::rules::adoption::root_owner::{own_root_owner, root_owner};
use crate::cluster::rules::from_go::recognition;
use crate::cluster::rules::spec::{accepted, validation};
use crate::cluster::rules::storage::replacement;
use crate::cluster::situation::Situation;

impl Hosted {
    /// Reads what the choice of the spec depends on: its data source, a dry run, and the record.
    pub(super) async fn choose_spec(
        &self,
        seen: &mut Observed,
        reconcile: &Reconcile<HostedCluster>,
    ) -> anyhow::Result<()> {
        let client = self.management.context.client();
        // The name of a Secret becomes a part of a URL.
        let is_readable = seen.errors.is_empty();
        if is_readable {
            seen.source = read_source(client, &reconcile.key.namespace, &seen.spec).await?;
        }
        if accepted::record_of(seen).is_none() || recognition::is_due(seen) {
            return Ok(());
        }
        let mut errors = validation::errors(seen);
        let mut retry = None;
        if errors.is_empty()
            && !accepted::is_recorded(seen)
            && let Some(trial) = self.try_spec(seen, reconcile).await?
        {
            retry = Some(trial.until);
            errors.extend(trial.refusal);
        }
        if !errors.is_empty()
            && let Some(accepted) = self.recorded_spec(reconcile).await?
        {
            let is_read = is_readable && accepted.storage == seen.spec.storage;
            accepted::fall_back(seen, accepted, errors, retry);
            if !is_read {
                seen.source = read_source(client, &reconcile.key.namespace, &seen.spec).await?;
            }
        }
        Ok(())
    }

    /// Takes the address and the ports of the API from the recorded spec while pods get no new template. These pods
    /// keep their ports and certificates, so the Service must still lead to them.
    pub(super) async fn keep_address_of_held_back_pods(
        &self,
        seen: &mut Observed,
        reconcile: &Reconcile<HostedCluster>,
    ) -> anyhow::Result<()> {
        let held_back = accepted::is_changing(seen)
            && Situation::of(seen).is_ok_and(|situation| situation.templates_held_back);
        if held_back && let Some(accepted) = self.recorded_spec(reconcile).await? {
            let asked = inputs_of_address(&seen.spec);
            accepted::keep_address(&mut seen.spec, accepted);
            seen.holds_address = asked != inputs_of_address(&seen.spec);
        }
        Ok(())
    }

    pub(super) async fn recorded_spec(
        &self,
        reconcile: &Reconcile<HostedCluster>,
    ) -> anyhow::Result<Option<HostedControlPlaneSpec>> {
        let name = Names::new(&reconcile.key.name).accepted_spec();
        let record =
            reconcile::read_secret(self.management.context.client(), &reconcile.key.namespace, &name).await?;
        Ok(record.as_ref().and_then(accepted::read))
    }

    /// Puts its record in the place of a StatefulSet that has been deleted and not been created again.
    pub(super) async fn read_replaced_sets(&self, seen: &mut Observed, names: &Names) -> anyhow::Result<()> {
        if seen.control_plane.is_none() {
            seen.control_plane = self.recorded_set(seen, &names.control_plane()).await?;
        }
        if seen.etcd.is_none() {
            seen.etcd = self.recorded_set(seen, &names.etcd()).await?;
        }
        Ok(())
    }

    async fn recorded_set(&self, seen: &Observed, set: &str) -> anyhow::Result<Option<Seen<SetFact>>> {
        let Some(record) = replacement::record_of(seen, set) else { return Ok(None) };
        let secret = self.read_secret(&seen.origin.namespace, &record.name).await?;
        Ok(secret.and_then(|secret| replacement::read(seen, set, secret)))
    }

    /// Finds the root owner, and without one whether the namespace exists.
    pub(super) async fn read_hosting(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &mut Observed,
    ) -> anyhow::Result<()> {
        let Key { namespace, name } = &reconcile.key;
        seen.hosting = Hosting::Reached;
        if root_owner(seen).is_none() {
            let found =
                self.config_maps.get_live(&Key::new(namespace, Names::new(name).root_owner())).await?;
            seen.config_maps.extend(found.as_deref().map(Seen::of));
        }
        seen.origin.root_owner = own_root_owner(seen);
        if seen.origin.root_owner.is_some() && seen.status.endpoint.is_none() {
            handover::inherit(seen);
        }
        // Without the right to read the namespace it is taken to exist, since a Role can only be in one that does.
        if root_owner(seen).is_none()
            && let Ok(None) =
                Api::<Namespace>::all(self.context.client().clone()).get_metadata_opt(namespace).await
        {
            seen.hosting = Hosting::WithoutNamespace;
        }
        Ok(())
    }
}

fn inputs_of_address(spec: &HostedControlPlaneSpec) -> serde_json::Value {
    let routes = spec.routing().map(|it| (it.api_host, it.konnectivity_host, it.port));
    serde_json::json!([
        spec.pinned_address(),
        routes,
        spec.service_type(),
        spec.api_port(),
        spec.konnectivity_port()
    ])
}
