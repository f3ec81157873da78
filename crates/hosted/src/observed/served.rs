//! The mark of a Cluster that has served. Unlike the status it is in every backup, and unlike the generated objects it
//! cannot arrive later than the Cluster.

use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::labels::ClusterMetadata;

pub use api::records::SERVED_AS;

/// Annotation of a Cluster, by users: `true` lets it start on the PVCs of a deleted cluster of its name.
const REUSE_VOLUMES: &str = "k0smotron.io/reuse-volumes";

/// What the annotation says.
#[derive(Clone, Copy)]
pub struct Served<'a> {
    /// The uid that the Cluster had.
    pub uid: &'a str,
    /// The pod that first served the present data. It is empty between a fresh start and the first Ready pod.
    pub pod: &'a str,
}

impl ClusterMetadata {
    /// The mark, unless the cluster starts empty.
    pub fn served(&self) -> Option<Served<'_>> {
        self.mark().filter(|_| !self.starts_empty())
    }

    /// Whether a user has given up the data of this very Cluster, and no pod has served since.
    pub(crate) fn starts_empty(&self) -> bool {
        self.mark().is_some_and(|mark| mark.uid == self.uid && mark.pod.is_empty())
    }

    /// Whether a user lets it start on the volumes of a former cluster of its name.
    pub(crate) fn reuses_volumes(&self) -> bool {
        self.annotations.get(REUSE_VOLUMES).is_some_and(|value| value == "true")
    }

    /// The value of the annotation for this pod.
    pub(crate) fn served_by(&self, pod: &str) -> String {
        format!("{}/{}/{pod}", self.name, self.uid)
    }

    fn mark(&self) -> Option<Served<'_>> {
        let rest = self.annotations.get(SERVED_AS)?.strip_prefix(&self.name)?.strip_prefix('/')?;
        rest.split_once('/').map(|(uid, pod)| Served { uid, pod })
    }
}

/// Annotation of a Cluster, by users: start without the lost data. Its value is the [`token`] of the loss, ten
/// hexadecimal digits.
pub const START_EMPTY: &str = "k0smotron.io/start-empty";

/// The value of [`START_EMPTY`] for this loss. After the fresh start the mark is another one, and so is this.
fn token(metadata: &ClusterMetadata) -> String {
    let hash = Sha256::digest(json!([metadata.uid, metadata.annotations.get(SERVED_AS)]).to_string());
    hex::encode(&hash[..5])
}

/// Whether a user has given up the data.
pub fn is_accepted(metadata: &ClusterMetadata) -> bool {
    metadata.annotations.get(START_EMPTY) == Some(&token(metadata))
}

/// How a user gives up the data.
pub fn way_to_discard(metadata @ ClusterMetadata { name, namespace, .. }: &ClusterMetadata) -> String {
    format!(
        "To discard the data and start empty instead, run: kubectl annotate clusters.k0smotron.io -n {namespace} {name} \
         --overwrite {START_EMPTY}={}",
        token(metadata)
    )
}
