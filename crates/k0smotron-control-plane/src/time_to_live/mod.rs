//! The controller that deletes a cluster when its time to live is over (H-67). It runs once for `k0smotron.io` Clusters, and
//! once for those of Cluster API.
//!
//! Until the time is over it reads nothing but the object, from the cache of the other controllers. It writes no status.

mod plan;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;

use anyhow::Context as _;
use api::time_to_live::{TimeToLive, is_protected};
use api::{HostedCluster, K0sControlPlane, K0smotronControlPlane};
use jiff::Timestamp;
use kube::api::{ApiResource, DynamicObject};
use kube::{Api, Client, ResourceExt as _};
use reconcile::{Context, Controller, FieldManager, Plan, Primary, Reconcile, Triggers};

/// A kind whose objects can have a time to live.
pub trait Expires: Primary {
    /// The name of the controller for this kind.
    const CONTROLLER: &'static str;

    /// What follows from the annotation of this object.
    fn time_to_live(&self) -> TimeToLive;

    /// The Cluster of Cluster API whose pause is that of this object.
    fn cluster(&self) -> Option<&str>;

    /// Whether the object's own spec pauses it.
    fn is_paused(&self) -> bool {
        false
    }

    /// The kinds and names of the other objects whose label would protect it (P-56).
    fn control_planes(&self) -> Vec<(ApiResource, String)> {
        Vec::new()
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

    fn control_planes(&self) -> Vec<(ApiResource, String)> {
        let Some(reference) = &self.spec.control_plane_ref else { return Vec::new() };
        let in_pods = ApiResource::erase::<K0smotronControlPlane>(&());
        if reference.kind == in_pods.kind {
            vec![
                (in_pods, reference.name.clone()),
                (ApiResource::erase::<HostedCluster>(&()), self.name_any()),
            ]
        } else {
            vec![(ApiResource::erase::<K0sControlPlane>(&()), reference.name.clone())]
        }
    }
}

struct Expiry<K>(Client, PhantomData<K>);

impl<K: Expires> Controller for Expiry<K> {
    type Kind = K;
    /// The object, the time, and whether a control plane protects it.
    type Observed = (Arc<K>, Timestamp, bool);
    type Status = ();
    type Action = Infallible;

    const NAME: &'static str = K::CONTROLLER;
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron-time-to-live");
    const FINALIZER: Option<&'static str> = None;
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<K>) -> anyhow::Result<Self::Observed> {
        let (cluster, mut is_kept) = (&reconcile.object, false);
        // The admission policies would refuse the deletion, but not while an API server starts.
        if matches!(cluster.time_to_live(), TimeToLive::Until(end) if end <= reconcile.now) {
            for (kind, name) in cluster.control_planes() {
                let api =
                    Api::<DynamicObject>::namespaced_with(self.0.clone(), &reconcile.key.namespace, &kind);
                let found = api.get_metadata_opt(&name).await;
                let found = found.with_context(|| format!("cannot read {} {name}", kind.kind))?;
                is_kept |= found.is_some_and(|it| is_protected(&it.metadata));
            }
        }
        Ok((cluster.clone(), reconcile.now, is_kept))
    }

    fn plan(&self, (cluster, now, is_kept): &Self::Observed) -> Plan<()> {
        plan::plan(&**cluster, *now, *is_kept)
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
    let (clusters, expiry) = (context.primary::<K>(), Expiry(context.client().clone(), PhantomData));
    reconcile::run(context, Arc::new(expiry), clusters, Triggers::new(), concurrency).await;
}
