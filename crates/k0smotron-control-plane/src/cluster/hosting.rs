//! Control planes whose pods run in another cluster (H-48 to H-50).
//!
//! An owner reference cannot point to another cluster, so a ConfigMap, the root owner, stands for the Cluster there. Its
//! label has the uid of the Cluster. One with another uid takes over only after `clusterctl move`, or if a user says so:
//! a copy from a backup must not take the control plane away from the original, and delete it with itself.

mod clusters;
mod connection;
pub mod handover;
mod kubeconfig;

use api::HostedCluster;
use api::reasons::cluster::hosting_cluster_reachable as reachable;
use cluster_api::Reason;
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use reconcile::{Key, Reconcile};
use serde::{Deserialize, Serialize};

use super::facts::{ConfigMapFact, Seen};
use super::labels::CLUSTER_UID;
use super::names::Names;
use super::observe::Observed;
use super::{Hosted, accepted};

pub(super) use clusters::HostingClusters;

/// Annotation of a Cluster: the uid in the label of its root owner.
pub const HOSTED_AS: &str = "k0smotron.io/hosted-as";
/// Annotation by users: the uid of the Cluster whose control plane this one takes over, or that of a root owner
/// without the label.
pub const TAKE_OVER: &str = "k0smotron.io/take-over";

/// What is known of the cluster in which the pods run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Hosting {
    /// It is the management cluster.
    #[default]
    Here,
    /// Its objects are being listed for the first time.
    Connecting,
    /// It cannot be used. The text has cause and remedy.
    Unusable(Problem, String),
    /// It answers, but lacks the namespace.
    WithoutNamespace,
    /// It answers.
    Reached,
}

/// Why a hosting cluster cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Problem {
    /// The Secret with its kubeconfig does not exist.
    Missing,
    /// That Secret may not be used from this namespace.
    NotGranted,
    /// The kubeconfig is not acceptable.
    Refused,
    /// It does not answer.
    Unreachable,
    /// A right is missing there.
    Forbidden,
}

impl Problem {
    /// The reason of condition `HostingClusterReachable`.
    pub fn reason(self) -> Reason {
        match self {
            Self::Missing => reachable::KUBECONFIG_MISSING,
            Self::NotGranted => reachable::KUBECONFIG_NOT_GRANTED,
            Self::Refused => reachable::KUBECONFIG_REFUSED,
            Self::Unreachable => reachable::UNREACHABLE,
            Self::Forbidden => reachable::FORBIDDEN,
        }
    }
}

/// The ConfigMap with the name of the root owner, whoever it belongs to.
pub fn root_owner(seen: &Observed) -> Option<&Seen<ConfigMapFact>> {
    seen.config_map(&Names::new(&seen.origin.name).root_owner())
}

/// Its uid, if it belongs to this Cluster or to its predecessor.
pub fn own_root_owner(seen: &Observed) -> Option<String> {
    let root = root_owner(seen)?;
    let holder = root.labels.get(CLUSTER_UID)?;
    let names_it = |annotation| seen.origin.annotations.get(annotation) == Some(holder);
    // Unlike tools for backups, clusterctl gives the objects that it moves their new owner.
    let was_moved = names_it(HOSTED_AS)
        && accepted::record_of(seen)
            .is_some_and(|record| record.controller.as_ref() == Some(&seen.origin.uid));
    let succeeds = !seen.deleting && (was_moved || names_it(TAKE_OVER));
    (*holder == seen.origin.uid || succeeds).then(|| root.uid.clone())
}

impl Hosted {
    /// Finds the root owner, and without one whether the namespace exists.
    pub(super) async fn read_hosting(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &mut Observed,
    ) -> anyhow::Result<()> {
        let Key { namespace, name } = &reconcile.key;
        seen.hosting = Hosting::Reached;
        if root_owner(seen).is_none() {
            let found =
                self.config_maps.get_live(&Key::new(namespace, Names::new(name).root_owner())).await?;
            seen.config_maps.extend(found.as_deref().map(Seen::of));
        }
        seen.origin.root_owner = own_root_owner(seen);
        if seen.origin.root_owner.is_some() && seen.status.endpoint.is_none() {
            handover::inherit(seen);
        }
        // Without the right to read the namespace it is taken to exist, since a Role can only be in one that does.
        if root_owner(seen).is_none()
            && let Ok(None) =
                Api::<Namespace>::all(self.context.client().clone()).get_metadata_opt(namespace).await
        {
            seen.hosting = Hosting::WithoutNamespace;
        }
        Ok(())
    }
}
