//! The K0sControlPlane controller of one namespace, with the rights of its pod. It runs in this process, because only
//! here can its client be made to fail at an exact request.

use std::time::Duration;

use anyhow::Result;
use reconcile::{Context, Metrics, Scope};
use testbed::faults::{self, FaultHandle};
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};
use workload::WorkloadClusters;

use super::TestRun;
use super::managers::credentials;

/// Whenever its client is cut off, a new controller starts that shares nothing with the former one.
pub struct FaultyManager {
    stop: DropGuard,
    task: JoinHandle<Result<usize>>,
}

impl FaultyManager {
    /// `prepare` sets up the faults at each start.
    pub async fn start(run: &TestRun, prepare: impl Fn(&FaultHandle) + Send + 'static) -> Result<Self> {
        let (kubeconfig, namespace) = (credentials(run).await?, run.namespace.clone());
        let stop = CancellationToken::new();
        let stopped = stop.clone();
        let task = tokio::spawn(async move {
            let mut kills = 0;
            while !stopped.is_cancelled() {
                let faults = FaultHandle::new();
                prepare(&faults);
                let client = faults::client(&kubeconfig, &faults).await?;
                let scope = Scope { namespaces: vec![namespace.clone()], watch_filter: None };
                let context =
                    Context::new(client, scope, Metrics::default(), stopped.child_token(), Duration::ZERO);
                context.watch_clusters();
                context.spawn(k0s_control_plane::run(
                    context.clone(),
                    WorkloadClusters::new(&context, false),
                    2,
                    api::defaults::ETCD_IMAGE.to_owned(),
                ));
                kills += usize::from(stopped.run_until_cancelled(faults.until_cut()).await.is_some());
                context.stop().cancel();
                context.ended().await;
            }
            Ok(kills)
        });
        Ok(Self { stop: stop.drop_guard(), task })
    }

    /// Returns how often it was cut off.
    pub async fn stop(self) -> Result<usize> {
        drop(self.stop);
        self.task.await?
    }
}
