//! What earlier reconciles have recorded: replaced StatefulSets and the root owner.

use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use reconcile::Key;
use workload::HostingPlace;

use super::Reader;
use crate::cluster::model::facts::{Object, StatefulSetFact};
use crate::cluster::model::hosting::Hosting;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::inventory;
use crate::cluster::rules::adoption::handover;
use crate::cluster::rules::adoption::root_owner::{own_root_owner, root_owner};
use crate::cluster::rules::storage::replacement;

impl Reader<'_> {
    /// Puts its record in the place of a StatefulSet that has been deleted and not been created again.
    pub(super) async fn read_replaced_sets(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if observed.control_plane.is_none() {
            observed.control_plane = self.recorded_set(observed, &observed.names().control_plane()).await?;
        }
        if observed.etcd.is_none() {
            observed.etcd = self.recorded_set(observed, &observed.names().etcd()).await?;
        }
        Ok(())
    }

    async fn recorded_set(
        &self,
        observed: &Observed,
        set: &str,
    ) -> anyhow::Result<Option<Object<StatefulSetFact>>> {
        let Some(record) = replacement::record_of(observed, set) else { return Ok(None) };
        let secret = self.hosted.read_secret(&observed.metadata.namespace, &record.name).await?;
        Ok(secret.and_then(|secret| replacement::read(observed, set, secret)))
    }

    /// Finds the root owner, and without one whether the namespace exists.
    pub(super) async fn read_hosting(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let namespace = &self.reconcile.key.namespace;
        observed.hosting = Hosting::Reached;
        if root_owner(observed).is_none() {
            let found =
                self.hosted.config_maps.get_live(&Key::new(namespace, observed.names().root_owner())).await?;
            observed.config_maps.extend(found.as_deref().map(Object::of));
        }
        observed.metadata.root_owner = own_root_owner(observed);
        self.share_hosting_cluster(observed);
        if observed.metadata.root_owner.is_some() && observed.status.endpoint.is_none() {
            handover::inherit(observed);
        }
        // Without the right to read the namespace it is taken to exist, since a Role can only be in one that does.
        if root_owner(observed).is_none()
            && let Ok(None) =
                Api::<Namespace>::all(self.hosted.context.client().clone()).get_metadata_opt(namespace).await
        {
            observed.hosting = Hosting::WithoutNamespace;
        }
        Ok(())
    }

    /// A Snapshot has the data and the CAs, so a Cluster gets none of a control plane that it has not claimed (S-12).
    fn share_hosting_cluster(&self, observed: &Observed) {
        let is_claimed = root_owner(observed).is_some_and(|root| observed.metadata.has_labelled(root));
        let has_jobs = observed.data_record().is_some() || inventory::needs_data_record(&observed.spec);
        let place = (is_claimed && has_jobs).then(|| HostingPlace {
            cluster_uid: observed.metadata.uid.clone(),
            context: self.hosted.context.clone(),
            root_owner: observed.metadata.owner(&observed.names().data_record()),
        });
        self.hosted.management.workloads.hosting_places().set(&self.reconcile.key, place);
    }
}
