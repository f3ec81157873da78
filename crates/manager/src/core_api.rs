//! Finds out whether Cluster API is installed. Some kinds need it; their controllers start when it is installed
//! (P-19).

use reconcile::{Cache, Context, Key, StartUp};

use crate::mode::Mode;

/// The API version that we use.
const VERSION: &str = "v1beta2";
/// The CRD of Clusters. Any object may belong to a Cluster, which may be paused.
pub const CLUSTERS: &str = "clusters.cluster.x-k8s.io";
/// The CRDs of Cluster API that our controllers need. They are installed one after the other.
pub const NEEDED: [&str; 3] = [CLUSTERS, "machines.cluster.x-k8s.io", "machinepools.cluster.x-k8s.io"];

/// A watch for the CRDs of Cluster API.
pub struct CoreApi {
    context: Context,
    crds: Cache<Vec<String>>,
}

impl CoreApi {
    pub fn watch(context: &Context) -> Self {
        let context = context.of_one_controller();
        let crds = reconcile::served_versions(&context);
        Self { context, crds }
    }

    /// Waits until the CRDs are listed. Until then it is not known which Clusters are paused, so a refusal, which a
    /// starting API server may give for a moment, does not count as an answer. The standalone mode does not use Cluster
    /// API, and works without the right to list CRDs.
    pub async fn known(&self, mode: Mode) {
        if mode == Mode::Standalone {
            return self.context.synced_or_refused().await;
        }
        let mut start = StartUp::new(&self.context, "manager");
        while start.missing().await.is_some() {}
    }

    /// The CRDs that are not served yet.
    pub fn missing(&self) -> Vec<&'static str> {
        NEEDED.into_iter().filter(|crd| !self.serves(crd)).collect()
    }

    /// Whether the API server serves the version of this CRD that we use.
    pub fn serves(&self, crd: &str) -> bool {
        let found = self.crds.get(&Key::new("", crd));
        found.is_some_and(|found| found.fact.iter().any(|version| version == VERSION))
    }

    /// Waits until all of these CRDs are served.
    pub async fn until_served(&self, crds: &[&str]) {
        let mut changes = self.crds.subscribe();
        while !crds.iter().all(|crd| self.serves(crd)) {
            // Missed events do not matter, because the cache is asked each time.
            if let Err(tokio::sync::broadcast::error::RecvError::Closed) = changes.recv().await {
                return;
            }
        }
    }
}
