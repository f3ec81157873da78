//! The databases of the members of etcd: from time to time, and at each step of a defragmentation.

use futures::future::join_all;
use reconcile::{Key, without_permit};
use workload::Reach;

use super::targets;
use crate::cluster::clients::etcd::{Connection, Target};
use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::members::Database;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::etcd::domain;
use crate::cluster::rules::etcd::defragment;
use crate::cluster::rules::pods::hibernation;
use crate::cluster::rules::spec::validation;
use crate::cluster::rules::storage::space;

impl Hosted {
    pub(super) async fn read_databases(&self, seen: &mut Observed, key: &Key) -> anyhow::Result<()> {
        seen.space = self.remember(key, |memory| memory.space);
        seen.space.again.take_if(|at| *at <= seen.now);
        if hibernation::applies(seen) {
            (seen.space.again, seen.space.usage) = (None, None);
        } else if seen.storage().runs_etcd() {
            self.measure_etcd(seen, key).await?;
        } else {
            self.measure_sqlite(seen, key).await?;
        }
        self.remember(key, |memory| memory.space = seen.space);
        Ok(())
    }

    async fn measure_etcd(&self, seen: &mut Observed, key: &Key) -> anyhow::Result<()> {
        let start = defragment::start(seen).filter(|start| *start <= seen.now);
        let has_answered = seen.status.etcd.iter().flat_map(|it| &it.members).any(|it| it.id.is_some());
        let needs_all = start.is_some() || space::needs_relief(seen);
        let mut targets = targets(seen);
        // If none is Ready, etcd may be full. Otherwise those that are not would only make the reconcile wait.
        if !needs_all && targets.iter().any(|it| it.ready) {
            targets.retain(|it| it.ready);
        }
        if targets.is_empty() || !(needs_all || (has_answered && space::is_outdated(seen))) {
            return Ok(());
        }
        let members = self.ask_databases(seen, &targets).await?;
        let usage = space::of_etcd(seen, &members).or(seen.space.usage);
        seen.space.again = space::next_measurement(seen, usage);
        (seen.space.usage, seen.space.asked) = (usage, Some(seen.now));
        let relieves = space::needs_relief(seen);
        seen.databases = (relieves || start.is_some()).then_some(Reach::Yes(members));
        seen.defragmented = self.remember(key, |memory| {
            if let Some(start) = start.filter(|start| memory.defragmented.0 != *start) {
                memory.defragmented = (start, Vec::new());
            } else if relieves && seen.now.duration_since(memory.relieved) >= defragment::RELIEF {
                memory.defragmented.1.clear();
            }
            memory.defragmented.1.clone()
        });
        Ok(())
    }

    /// The answers of those that give one.
    async fn ask_databases(&self, seen: &Observed, targets: &[Target]) -> anyhow::Result<Vec<Database>> {
        let Ok(wanted) = validation::wanted(seen) else { return Ok(Vec::new()) };
        let Some(identity) = self.etcd_identity(seen, &wanted).await? else { return Ok(Vec::new()) };
        let domain = domain(&wanted);
        let ask = async |target: &Target| {
            Connection::to(target, &domain, &identity).await?.database(&target.pod).await
        };
        Ok(without_permit(join_all(targets.iter().map(ask))).await.into_iter().flatten().collect())
    }
}
