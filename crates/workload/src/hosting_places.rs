//! Where the pods of control planes in hosting clusters are, for the controller that takes their Snapshots (S-12).
//!
//! Only the hosted controller reads a hosting kubeconfig. It shares a connection after it has checked the grant and that
//! the objects there belong to the cluster, so the same name in another management cluster opens nothing.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use reconcile::{Context, Key};

/// The hosting cluster of one control plane.
#[derive(Clone, Debug)]
pub struct HostingPlace {
    /// The uid of the `k0smotron.io` Cluster.
    pub cluster_uid: String,
    /// The client and the caches of the hosting cluster. It stops with the connection.
    pub context: Context,
    /// The ConfigMap that owns the objects of the control plane there.
    pub root_owner: OwnerReference,
}

/// The hosting clusters that can be used now, by control plane.
#[derive(Debug, Default)]
pub struct HostingPlaces(Mutex<HashMap<Key, HostingPlace>>);

impl HostingPlaces {
    /// Shares the place of a control plane, or withdraws it.
    pub fn set(&self, cluster: &Key, place: Option<HostingPlace>) {
        match place {
            Some(place) => self.all().insert(cluster.clone(), place),
            None => self.all().remove(cluster),
        };
    }

    /// The place of the control plane with this name and uid.
    pub fn get(&self, cluster: &Key, uid: &str) -> Option<HostingPlace> {
        let is_current = |it: &&HostingPlace| it.cluster_uid == uid && !it.context.stop().is_cancelled();
        self.all().get(cluster).filter(is_current).cloned()
    }

    fn all(&self) -> MutexGuard<'_, HashMap<Key, HostingPlace>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
