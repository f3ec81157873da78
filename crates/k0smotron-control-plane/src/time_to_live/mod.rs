//! The controller that deletes a cluster when its time to live is over (H-67). It runs once for `k0smotron.io` Clusters, and
//! once for those of Cluster API.
//!
//! It reads nothing but the object, from the cache of the other controllers, and writes no status.

mod plan;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;

use api::HostedCluster;
use api::time_to_live::TimeToLive;
use jiff::Timestamp;
use reconcile::{Context, Controller, FieldManager, Plan, Primary, Reconcile, Triggers};

/// A kind whose objects can have a time to live.
pub trait Expires: Primary {
    /// The name of the controller for this kind.
    const CONTROLLER: &'static str;

    /// What follows from the annotation of this object.
    fn time_to_live(&self) -> TimeToLive;

    /// The Cluster of Cluster API whose pause is that of this object.
    fn cluster(&self) -> Option<&str>;

    /// Whether its own spec pauses it.
    fn is_paused(&self) -> bool {
        false
    }
}

impl Expires for HostedCluster {
    const CONTROLLER: &'static str = "hosted-time-to-live";

    fn time_to_live(&self) -> TimeToLive {
        TimeToLive::of_hosted(&self.metadata)
    }

    fn cluster(&self) -> Option<&str> {
        cluster_api::cluster_name(&self.metadata)
    }
}

impl Expires for cluster_api::Cluster {
    const CONTROLLER: &'static str = "cluster-time-to-live";

    fn time_to_live(&self) -> TimeToLive {
        TimeToLive::of_cluster(self)
    }

    /// None, because the driver would look for the pause in another cache, which may be behind this object.
    fn cluster(&self) -> Option<&str> {
        None
    }

    fn is_paused(&self) -> bool {
        self.paused()
    }
}

struct Expiry<K>(PhantomData<K>);

impl<K: Expires> Controller for Expiry<K> {
    type Kind = K;
    /// The object, and the time.
    type Observed = (Arc<K>, Timestamp);
    type Status = ();
    type Action = Infallible;

    const NAME: &'static str = K::CONTROLLER;
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron-time-to-live");
    const FINALIZER: Option<&'static str> = None;
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<K>) -> anyhow::Result<Self::Observed> {
        Ok((reconcile.object.clone(), reconcile.now))
    }

    fn plan(&self, (cluster, now): &Self::Observed) -> Plan<()> {
        plan::plan(&**cluster, *now)
    }

    async fn act(&self, _: &Reconcile<K>, _: &Self::Observed, action: &Infallible) -> anyhow::Result<bool> {
        match *action {}
    }

    fn cluster_of(&self, object: &K) -> Option<String> {
        object.cluster().map(str::to_owned)
    }
}

/// Runs the controller for one kind until the context stops.
pub async fn run<K: Expires>(context: Context, concurrency: usize) {
    let clusters = context.primary::<K>();
    reconcile::run(context, Arc::new(Expiry(PhantomData)), clusters, Triggers::new(), concurrency).await;
}
