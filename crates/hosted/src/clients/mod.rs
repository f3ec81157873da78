//! Caches, connections, and what this process remembers.

pub mod gauges;
pub mod hosted;
pub mod lookups;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use api::hosted::{DynamicConfigStatus, PodUser};
use api::{HostedCluster, JoinTokenRequest};
use cluster_api::ValidationError;
use jiff::Timestamp;
use reconcile::{Cache, Context, Key};
use workload::{PushFailure, References, WorkloadCluster, WorkloadClusters};

use crate::desired::Operator;
use crate::endpoint::facts::attempt::Attempt;
use crate::etcd;
use crate::etcd::questions::Turns;
use crate::observed::facts::SecretFact;
use crate::observed::placement::Tie;
use crate::observed::space::Space;
use crate::observed::{MissingPods, RefusedSuccessor};

/// What belongs to the management cluster or to this process, wherever pods run.
pub(crate) struct Management {
    pub context: Context,
    pub operator: Operator,
    pub clusters: Cache<HostedCluster>,
    pub secrets: Cache<SecretFact>,
    pub requests: Cache<JoinTokenRequest>,
    pub snapshots: snapshot_client::Snapshots,
    pub workloads: WorkloadClusters,
    pub references: References,
    pub rewrites: encryption::Rewrites,
    pub monitors: health::Monitors,
    /// Boxed, because up to half of a table's slots are empty.
    pub memory: Mutex<HashMap<Key, Box<Memory>>>,
}

/// What is remembered of a cluster between reconciles. A manager that has restarted does without it, and sends a few
/// requests again. If it restarts while `returned` is true, it does not notice that another workload cluster has taken
/// the place of the former one, and the dynamic configuration is applied there only with the next change.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// What was applied last in the workload cluster.
    pub pushed: Option<DynamicConfigStatus>,
    /// The last attempt to do so, if it failed.
    pub push_failed: Option<PushFailure>,
    /// What the API server answered about the last changed spec.
    pub trial: Option<Trial>,
    /// What the API server answered about pods that are missing.
    pub missing_pods: Option<MissingPods>,
    /// What the API server answered about the successors of pods that are due for a restart.
    pub refused_successors: Vec<RefusedSuccessor>,
    /// What the namespace has said: the user of restricted pods, and whether it refuses root. Then when it was asked.
    pub namespace: Option<(Option<PodUser>, bool, Timestamp)>,
    /// The last handshake through the routes.
    pub attempt: Option<Attempt>,
    /// How far the current defragmentation is.
    pub turns: Turns,
    /// How full the database is.
    pub space: Space,
    /// The storage class that the spec of a new cluster names, and whether its volumes cannot expand.
    pub fixed_class: Option<(Option<String>, bool)>,
    /// The node to which each volume with the only copy of the data is tied, by the volume's name.
    pub ties: BTreeMap<String, Option<Tie>>,
    /// `etcd_keys` and `workload` are kept so that measuring the database costs the management cluster no request.
    pub etcd_keys: Option<Arc<etcd::client::Keys>>,
    pub workload: Option<WorkloadCluster>,
    /// The id in the record of its data, which the caches of other hosting clusters lack.
    pub data_id: Option<String>,
    /// Since when Jobs have been known to have failed, by uid.
    pub failed_jobs: BTreeMap<String, Timestamp>,
    /// How often etcd has been asked without an answer since the last one.
    pub etcd_tries: u32,
    /// A number of Ready replicas, and how often the workload cluster has been asked without an answer since there were
    /// so many.
    pub workload_tries: (i32, u32),
    /// No replica was Ready for a while, and since then the workload cluster has not told which one it is.
    pub returned: bool,
    /// Since when the nodes of the workload cluster have been unknown while an upgrade needs them.
    pub nodes_unknown_since: Option<Timestamp>,
}

/// The generation of a spec, and the annotations that add to it.
pub(crate) type Revision = (Option<i64>, BTreeMap<String, String>);

/// What the API server answered about a spec.
#[derive(Clone, Debug)]
pub struct Trial {
    pub of: Revision,
    /// Why the spec cannot be followed.
    pub refusal: Option<ValidationError>,
    /// Until when the answer counts, unless the spec changes.
    pub until: Timestamp,
}
