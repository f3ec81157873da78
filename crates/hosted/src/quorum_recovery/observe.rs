//! Who the members of an etcd without a quorum are, and how far they have got.

use std::collections::BTreeMap;

use futures::future::join_all;

use crate::desired::validation;
use crate::etcd::client::{Connection, Identity};
use crate::etcd::questions;
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};

impl Reader<'_> {
    pub(crate) async fn read_survivors(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let lacks_record = questions::lacks_record(observed);
        if !lacks_record && !questions::is_looked_for(observed) {
            return Ok(());
        }
        let Ok(desired) = validation::desired(observed) else { return Ok(()) };
        let identity = self.hosted.etcd_identity(observed, &desired).await?;
        let mut running = questions::reachable(observed);
        running.retain(|pod| pod.fact.running_since.is_some());
        if lacks_record {
            let lists = answers(&running, identity.as_ref(), Connection::known_members).await;
            observed.quorum.views = lists.into_iter().map(|(pod, list)| (pod, list.members)).collect();
        } else {
            observed.quorum.answers = Some(answers(&running, identity.as_ref(), Connection::progress).await);
        }
        Ok(())
    }
}

/// Asks all pods at the same time, and returns the answers by their names.
async fn answers<'a, T, F: Future<Output = anyhow::Result<T>>>(
    pods: &[&'a Object<PodFact>],
    identity: Option<&'a Identity>,
    ask: fn(&'a Object<PodFact>, &'a Identity) -> F,
) -> BTreeMap<String, T> {
    let Some(identity) = identity else { return BTreeMap::new() };
    let questions: Vec<_> = pods.iter().map(|pod| ask(pod, identity)).collect();
    let all = join_all(questions).await;
    pods.iter().zip(all).filter_map(|(pod, answer)| Some((pod.name.clone(), answer.ok()?))).collect()
}
