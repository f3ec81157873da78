//! The size of a sqlite database, which only the metrics of its API server tell.

use std::pin::pin;

use api::quantity;
use futures::{AsyncBufReadExt as _, TryStreamExt as _};
use kube::Client;

use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::space::Usage;
use crate::storage::space;

impl Reader<'_> {
    pub(crate) async fn measure_sqlite(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let is_due =
            observed.space.again.is_none() && observed.ready() > 0 && observed.known_config().is_some();
        let Some(limit) = space::sqlite_limit(observed).filter(|_| is_due) else { return Ok(()) };
        let mut client = self.remember(|memory| memory.workload.take());
        if client.is_none() {
            client = self.hosted.management.workloads.of(&self.reconcile.key, true).await?.yes().cloned();
        }
        if let Some(at) = space::sqlite_settles(observed) {
            self.remember(|memory| memory.workload = client);
            observed.space.again = Some(at);
            return Ok(());
        }
        let mut usage = None;
        if let Some(asked) = client.take() {
            let answer = asked.ask("read the metrics", size).await;
            usage = answer.yes().copied().flatten().map(|size| Usage { size, limit, ..Usage::default() });
            // After a failure, the address or the kubeconfig may have changed.
            client = answer.yes().map(|_| asked);
        }
        self.remember(|memory| memory.workload = client);
        observed.space.again = space::next_measurement(observed, usage);
        observed.space.usage = usage.or(observed.space.usage);
        Ok(())
    }
}

/// The answer has megabytes, so it is read line by line.
async fn size(client: Client) -> kube::Result<Option<u64>> {
    let request = http::Request::get("/metrics").body(Vec::new()).map_err(kube::Error::HttpError)?;
    let mut lines = pin!(client.request_stream(request).await?.lines());
    while let Some(line) = lines.try_next().await.map_err(kube::Error::ReadEvents)? {
        if let Some(size) = size_in(&line) {
            return Ok(Some(size));
        }
    }
    Ok(None)
}

fn size_in(line: &str) -> Option<u64> {
    quantity::bytes(line.strip_prefix("apiserver_storage_size_bytes{")?.rsplit(' ').next()?)
}

#[test]
fn a_size_is_read_in_both_notations() {
    let read =
        |value| size_in(&format!("apiserver_storage_size_bytes{{storage_cluster_id=\"etcd-0\"}} {value}"));
    assert_eq!(["4096", "4.1877504e+07", "NaN"].map(read), [Some(4096), Some(41_877_504), None]);
}
