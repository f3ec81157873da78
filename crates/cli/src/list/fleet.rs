//! Which objects belong to which cluster.

use std::collections::{BTreeMap, BTreeSet};

use api::kinds::Kind;
use cluster_api::names::LABEL_CLUSTER_NAME;
use jiff::Timestamp;
use serde_json::Value;

use super::row::Row;
use crate::describe::Gathered;
use crate::object::{label, name, owner, text};

/// What was read.
#[derive(Default)]
pub struct Fleet {
    /// The Clusters of Cluster API that match the selector.
    pub clusters: Vec<Value>,
    /// The user may not list those.
    pub hides_clusters: bool,
    /// All `k0smotron.io` Clusters.
    pub hosted: Vec<Value>,
    /// Those that match the selector, if there is one.
    pub selected: Option<Vec<Value>>,
    pub snapshots: Vec<Value>,
    /// Control planes, infrastructure, Machines and their configs.
    pub parts: Vec<Value>,
    /// The user may list every kind that matters.
    pub is_complete: bool,
}

/// A namespace, and a name in it.
type Key = (String, String);

fn key(object: &Value, name: &str) -> Key {
    (text(object, "/metadata/namespace").to_owned(), name.to_owned())
}

/// Whether a `k0smotron.io` Cluster is a part of the Cluster of Cluster API with its name.
pub fn is_generated(hosted: &Value) -> bool {
    owner(hosted, "K0smotronControlPlane").is_some()
}

/// A class may not have created the control plane yet.
fn is_ours(cluster: &Value) -> bool {
    match text(cluster, "/spec/controlPlaneRef/kind") {
        "" => cluster["spec"]["topology"].is_object(),
        kind => Kind::named(kind).is_some(),
    }
}

impl Fleet {
    /// Each cluster once, by namespace and name.
    pub fn rows(self, now: Timestamp) -> Vec<Row> {
        let mut hosted: BTreeMap<_, _> =
            self.hosted.into_iter().map(|it| (key(&it, name(&it)), it)).collect();
        let (mut members, mut referred) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
        for part in self.parts {
            let kind = text(&part, "/kind");
            // These get the label only from a controller, which may be what is missing.
            if kind.ends_with("ControlPlane") || kind == "RemoteCluster" {
                referred.insert((kind.to_owned(), key(&part, name(&part))), part);
            } else if let Some(cluster) = label(&part, LABEL_CLUSTER_NAME) {
                members.entry(key(&part, cluster)).or_default().push(part);
            }
        }
        let mut backups = BTreeMap::new();
        for snapshot in &self.snapshots {
            let last = backups.entry(key(snapshot, text(snapshot, "/spec/clusterName"))).or_default();
            *last = text(snapshot, "/spec/stored/takenAt").parse::<Timestamp>().ok().max(*last);
        }
        let row =
            |key: &Key, gathered| Row::of(&gathered, backups.get(key).copied().flatten(), self.is_complete);
        let mut rows = Vec::new();
        for cluster in self.clusters.into_iter().filter(is_ours) {
            let own = key(&cluster, name(&cluster));
            let mut others = members.remove(&own).unwrap_or_default();
            for reference in ["controlPlaneRef", "infrastructureRef"].map(|it| &cluster["spec"][it]) {
                others.extend(
                    referred.remove(&(
                        text(reference, "/kind").to_owned(),
                        key(&cluster, text(reference, "/name")),
                    )),
                );
            }
            let hosted = if hosted.get(&own).is_some_and(is_generated) { hosted.remove(&own) } else { None };
            rows.push(row(
                &own,
                Gathered { cluster: Some(cluster), hosted, others, now, ..Gathered::default() },
            ));
        }
        if let Some(selected) = self.selected {
            let selected: BTreeSet<_> = selected.iter().map(|it| key(it, name(it))).collect();
            // The labels of its Cluster have decided for a generated one.
            hosted.retain(|key, it| selected.contains(key) && (self.hides_clusters || !is_generated(it)));
        }
        let alone = hosted.into_iter();
        rows.extend(
            alone.map(|(own, it)| row(&own, Gathered { hosted: Some(it), now, ..Gathered::default() })),
        );
        rows.sort_by(|one, other| (&one.namespace, &one.name).cmp(&(&other.namespace, &other.name)));
        rows
    }
}
