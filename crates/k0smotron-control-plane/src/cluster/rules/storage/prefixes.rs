//! Two clusters with overlapping prefixes in one external etcd would read and delete each other's objects.

use api::HostedCluster;
use cluster_api::ValidationError;
use kube::ResourceExt as _;
use reconcile::Key;

use crate::cluster::model::storage::{Source, Storage};

/// The error for a new cluster whose keys would be among those of one of these.
pub fn taken<'a>(
    cluster: &HostedCluster,
    mut all: impl Iterator<Item = &'a HostedCluster>,
) -> Option<ValidationError> {
    let (endpoints, prefix) = keys(cluster)?;
    let rank = |cluster: &HostedCluster| (cluster.creation_timestamp(), Key::of(cluster));
    let owner = all.find(|other| {
        let Some((their_endpoints, theirs)) = keys(other).filter(|_| other.uid() != cluster.uid()) else {
            return false;
        };
        // A name without a dot is that of a Service in the namespace of the cluster.
        let is_shared = |url: &String| {
            their_endpoints.contains(url)
                && (url.contains(['.', '[']) || other.namespace() == cluster.namespace())
        };
        // A spec alone does not block the default prefixes of others. One that has served may have data there.
        let has_served = other.status.as_ref().is_some_and(|status| status.version.is_some());
        let is_chosen = prefix != format!("{}/", Key::of(cluster));
        (has_served || (is_chosen && rank(other) < rank(cluster)))
            && endpoints.iter().any(is_shared)
            && (prefix.starts_with(&theirs) || theirs.starts_with(&prefix))
    })?;
    let remedy = format!(
        "overlaps with that of Cluster {}; create this cluster again with another prefix",
        Key::of(owner)
    );
    Some(ValidationError::new("spec.storage.etcd.external.prefix", prefix.trim_end_matches('/'), remedy))
}

/// The endpoints, and the prefix with a slash at its end.
fn keys(cluster: &HostedCluster) -> Option<(&[String], String)> {
    let external = Storage::of(&cluster.spec, &Source::None).external_etcd()?;
    let Key { namespace, name } = Key::of(cluster);
    Some((&external.endpoints, format!("{}/", external.prefix_of(&namespace, &name).trim_matches('/'))))
}
