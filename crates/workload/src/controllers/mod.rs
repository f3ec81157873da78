//! The controllers of a workload cluster that runs on hosts: its EtcdMembers, ControlNodes, leases and Plan.

mod autopilot;
mod leases;
mod leave;
mod objects;
mod requests;
mod restored;
mod snapshot;
mod watch;

use k0s::Controllers;
use reconcile::clock;

pub use self::autopilot::MOST_TARGETS;
use self::requests::Failure;
use self::snapshot::Snapshot;
pub(crate) use self::watch::Watched;
use crate::cluster::WorkloadCluster;
use crate::reach::Reach;

/// Reads everything now. One read cannot tell whether a lease is being renewed, so it is compared with what the watch
/// has `observed`.
pub(crate) async fn read(workload: &WorkloadCluster, observed: Option<Watched>) -> Reach<Controllers> {
    let history = observed.map_or_default(|observed| observed.leases);
    let read = workload.ask("list the controllers", |client| async move {
        let mut listed = Snapshot::list(&client, &history).await;
        // Behind a load balancer, the next connection may lead to a controller that works.
        if matches!(listed, Err(Failure::Request(_))) {
            listed = Snapshot::list(&client, &history).await;
        }
        match listed {
            Ok((snapshot, _)) => Ok(Ok(snapshot.controllers(clock::instant()))),
            Err(Failure::Request(error)) => Err(*error),
            Err(Failure::Unusable(why)) => Ok(Err(why)),
        }
    });
    match read.await {
        Reach::Yes(Ok(controllers)) => Reach::Yes(controllers),
        Reach::Yes(Err(why)) => {
            Reach::No(format!("cannot list the controllers of cluster {}: {why}", workload.cluster()))
        }
        Reach::No(why) => Reach::No(why),
    }
}
