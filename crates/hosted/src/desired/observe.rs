//! The reads that the choice of the spec asks for.

pub mod pod_security;
pub mod trial;

use api::HostedControlPlaneSpec;

use super::accepted;
use super::choice::{Choice, Need};
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::names::Names;

impl Reader<'_> {
    pub(crate) async fn answer(
        &self,
        need: Need,
        observed: &Observed,
        choice: &mut Choice,
    ) -> anyhow::Result<()> {
        match need {
            Need::RecordedSpec => choice.recorded = self.recorded_spec().await?.into(),
            Need::Trial => {
                choice.trial = self.try_spec(observed).await?.map(|it| (it.refusal, it.until)).into();
            }
        }
        Ok(())
    }

    pub(crate) async fn recorded_spec(&self) -> anyhow::Result<Option<HostedControlPlaneSpec>> {
        let (client, key) = (self.hosted.management.context.client(), &self.reconcile.key);
        let record =
            reconcile::read_secret(client, &key.namespace, &Names::new(&key.name).accepted_spec()).await?;
        Ok(record.as_ref().and_then(accepted::read))
    }
}
