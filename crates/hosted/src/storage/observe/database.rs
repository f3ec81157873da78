//! Refuses a new cluster whose database would be lost, or shared with another one.

use api::HostedCluster;
use hosted_storage::read_credentials;
use jiff::SignedDuration;
use reconcile::Entry;

use crate::observe::Reader;
use crate::observed::Observed;
use crate::resources::config::Credentials;
use crate::storage::{database_in_pod, prefixes};

impl Reader<'_> {
    /// Refuses a new cluster whose data source would lose the database. The observation has only its digest.
    pub(crate) async fn check_place(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let (client, namespace) = (self.hosted.management.context.client(), &self.reconcile.key.namespace);
        if database_in_pod::must_be_on_a_volume(observed)
            && let Ok(Some(Credentials::DataSource(source))) =
                read_credentials(client, namespace, &observed.spec).await?
            && let Some(error) = database_in_pod::outside_the_volumes(observed, &source)
        {
            observed.errors.push(error);
            // Its Secret may lack the label by which Secrets are watched.
            observed.retry = observed.now.checked_add(SignedDuration::from_mins(1)).ok();
        }
        Ok(())
    }

    /// Refuses a new cluster whose prefix in an external etcd is taken. The deletion of the other one does not trigger it.
    pub(crate) fn check_prefix(&self, observed: &mut Observed) {
        if observed.storage().external_etcd().is_none() || observed.has_run() {
            return;
        }
        let (cluster, clusters) = (&*self.reconcile.object, &self.hosted.management.clusters);
        let terms = prefixes::terms_of_rivals(cluster);
        let terms: Vec<_> = terms.iter().map(String::as_str).collect();
        let rivals = clusters.find(|it: &Entry<HostedCluster>| prefixes::terms(&it.fact), &terms);
        if let Some(error) = prefixes::taken(cluster, rivals.iter().map(|entry| &entry.fact)) {
            observed.errors.push(error);
            observed.retry = observed.now.checked_add(SignedDuration::from_mins(1)).ok();
        }
    }
}
