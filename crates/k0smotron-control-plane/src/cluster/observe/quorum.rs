//! How far the members of an etcd without a quorum have got.

use std::collections::BTreeMap;

use futures::future::join_all;

use super::Reader;
use crate::cluster::clients::etcd::Connection;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::etcd::{questions, survivor};
use crate::cluster::rules::spec::validation;

impl Reader<'_> {
    pub(super) async fn read_survivors(&self, seen: &mut Observed) -> anyhow::Result<()> {
        if !survivor::is_looked_for(seen) {
            return Ok(());
        }
        let Ok(wanted) = validation::wanted(seen) else { return Ok(()) };
        let mut answers = BTreeMap::new();
        if let Some(identity) = self.hosted.etcd_identity(seen, &wanted).await? {
            let running =
                questions::reachable(seen).into_iter().filter(|pod| pod.fact.running_since.is_some());
            let all = running
                .map(async |pod| Some((pod.name.clone(), Connection::progress(pod, &identity).await.ok()?)));
            answers.extend(join_all(all.collect::<Vec<_>>()).await.into_iter().flatten());
        }
        seen.recovery.quorum.answers = Some(answers);
        Ok(())
    }
}
