//! The records of StatefulSets that are being replaced.

use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::storage::replacement;

impl Reader<'_> {
    /// Substitutes the record for a StatefulSet that has been deleted and not been created again.
    pub(crate) async fn read_replaced_sets(&self, observed: &mut Observed) -> anyhow::Result<()> {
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
}
