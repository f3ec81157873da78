//! The databases of the members of etcd: from time to time, and at each step of a defragmentation.

use futures::future::join_all;
use reconcile::without_slot;

use crate::desired::validation;
use crate::etcd::client::Connection;
use crate::etcd::questions;
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::observed::space::Database;

impl Reader<'_> {
    pub(crate) async fn read_databases(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let runs = questions::recall(observed, self.remember(|memory| memory.space));
        if runs && !observed.storage().runs_etcd() {
            self.measure_sqlite(observed).await?;
        } else if runs && let pods @ [_, ..] = &questions::to_measure(observed)[..] {
            let members = self.ask_databases(observed, pods).await?;
            self.remember(|memory| questions::measured(observed, members, &mut memory.turns));
        }
        self.remember(|memory| memory.space = observed.space);
        Ok(())
    }

    /// The answers of those that give one.
    async fn ask_databases(
        &self,
        observed: &Observed,
        pods: &[&Object<PodFact>],
    ) -> anyhow::Result<Vec<Database>> {
        let Ok(desired) = validation::desired(observed) else { return Ok(Vec::new()) };
        let Some(identity) = self.hosted.etcd_identity(observed, &desired).await? else {
            return Ok(Vec::new());
        };
        let ask =
            async |pod: &Object<PodFact>| Connection::to(pod, &identity).await?.database(&pod.name).await;
        Ok(without_slot(join_all(pods.iter().map(|pod| ask(pod)))).await.into_iter().flatten().collect())
    }
}
