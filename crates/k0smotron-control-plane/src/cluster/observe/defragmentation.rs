//! The databases of the members of etcd: from time to time, and at each step of a defragmentation.

use futures::future::join_all;
use reconcile::without_permit;

use super::Reader;
use crate::cluster::clients::etcd::Connection;
use crate::cluster::model::facts::{PodFact, Seen};
use crate::cluster::model::members::Database;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::etcd::questions;
use crate::cluster::rules::spec::validation;

impl Reader<'_> {
    pub(super) async fn read_databases(&self, seen: &mut Observed) -> anyhow::Result<()> {
        let runs = questions::recall(seen, self.remember(|memory| memory.space));
        if runs && !seen.storage().runs_etcd() {
            self.measure_sqlite(seen).await?;
        } else if runs && let pods @ [_, ..] = &questions::to_measure(seen)[..] {
            let members = self.ask_databases(seen, pods).await?;
            self.remember(|memory| questions::measured(seen, members, &mut memory.turns));
        }
        self.remember(|memory| memory.space = seen.space);
        Ok(())
    }

    /// The answers of those that give one.
    async fn ask_databases(&self, seen: &Observed, pods: &[&Seen<PodFact>]) -> anyhow::Result<Vec<Database>> {
        let Ok(wanted) = validation::wanted(seen) else { return Ok(Vec::new()) };
        let Some(identity) = self.hosted.etcd_identity(seen, &wanted).await? else { return Ok(Vec::new()) };
        let ask = async |pod: &Seen<PodFact>| Connection::to(pod, &identity).await?.database(&pod.name).await;
        Ok(without_permit(join_all(pods.iter().map(|pod| ask(pod)))).await.into_iter().flatten().collect())
    }
}
