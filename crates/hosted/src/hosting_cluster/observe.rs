//! The root owner in a hosting cluster.

use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use reconcile::Key;
use workload::HostingPlace;

use super::facts::Hosting;
use super::handover;
use super::root_owner::{own_root_owner, root_owner};
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::resources::inventory;

impl Reader<'_> {
    /// Finds the root owner, and without one whether the namespace exists.
    pub(crate) async fn read_hosting(&self, observed: &mut Observed) -> anyhow::Result<()> {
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
