//! Two clusters with overlapping prefixes in one external etcd would read and delete each other's objects.

use api::HostedCluster;
use cluster_api::ValidationError;
use hosted_storage::{Source, Storage};
use kube::ResourceExt as _;
use reconcile::Key;

/// Only so many segments of a prefix are indexed, which bounds the work for a long one.
const INDEXED_SEGMENTS: usize = 4;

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

/// The terms of a cluster in an index of prefixes.
pub fn terms(cluster: &HostedCluster) -> Vec<String> {
    marked(cluster, "at", "within")
}

/// A cluster whose prefix overlaps has one of these [`terms`]: it is within this prefix, or at one of its ancestors.
pub fn terms_of_rivals(cluster: &HostedCluster) -> Vec<String> {
    marked(cluster, "within", "at")
}

fn marked(cluster: &HostedCluster, whole: &str, ancestor: &str) -> Vec<String> {
    let Some((_, prefix)) = keys(cluster) else { return Vec::new() };
    let paths = || prefix.match_indices('/').take(INDEXED_SEGMENTS).map(|(end, _)| &prefix[..end]);
    paths()
        .map(|it| format!("{ancestor} {it}"))
        .chain(paths().last().map(|it| format!("{whole} {it}")))
        .collect()
}

/// The endpoints, and the prefix with a slash at its end.
fn keys(cluster: &HostedCluster) -> Option<(&[String], String)> {
    let external = Storage::of(&cluster.spec, &Source::None).external_etcd()?;
    let Key { namespace, name } = Key::of(cluster);
    Some((&external.endpoints, format!("{}/", external.prefix_of(&namespace, &name).trim_matches('/'))))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_index_finds_overlapping_prefixes_and_no_siblings() {
        let all = ["/", "a", "/a/", "ab", "a/b", "a/c", "a//b", "a/b/c/d", "a/b/c/d/e", "a/b/c/d/e/f"].map(
            |prefix| {
                let external = json!({"endpoints": ["https://etcd:2379"], "prefix": prefix});
                let spec = json!({"storage": {"type": "etcd", "etcd": {"external": external}}});
                HostedCluster::new("one", serde_json::from_value(spec).unwrap())
            },
        );
        for one in &all {
            for other in &all {
                let [ours, theirs] = [one, other].map(|it| keys(it).unwrap().1);
                let is_found = terms_of_rivals(one).iter().any(|term| terms(other).contains(term));
                assert_eq!(
                    is_found,
                    ours.starts_with(&theirs) || theirs.starts_with(&ours),
                    "{ours} {theirs}"
                );
            }
        }
    }
}
