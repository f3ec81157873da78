//! The records of features that concern one object, and what follows from them.

use std::collections::BTreeSet;

use cluster_api::conditions::PAUSED;
use cluster_api::{Reason, reason};
use serde_json::{Value, json};

use super::signs;
use crate::effect::{Condition, ObjectId};
use crate::pairs::Pairs;

/// Annotation of a reconciled object: the features that it uses, separated by commas. With a dot and a kind appended,
/// it is the copy of a control plane's record on its Cluster of Cluster API, which all providers watch.
pub(super) const RECORD: &str = "k0smotron.io/features";
/// Annotation of the object that the condition `Paused` names, by users: the features that no longer hold back the
/// object, or the cluster.
const GIVE_UP: &str = "k0smotron.io/give-up-features";

pub(super) type Names<'a> = BTreeSet<&'a str>;

fn names(list: Option<&str>) -> impl Iterator<Item = &str> {
    list.unwrap_or_default().split(',').map(str::trim).filter(|name| !name.is_empty())
}

fn recorded(annotations: &Pairs) -> impl Iterator<Item = &str> {
    annotations.iter().filter(|(key, _)| key.starts_with(RECORD)).flat_map(|(_, list)| names(Some(list)))
}

/// The features in these annotations that are neither `known` nor given up there.
pub fn unknown_features<'a>(annotations: &'a Pairs, known: &[&str]) -> Vec<&'a str> {
    let is_given_up = |name| names(annotations.get(GIVE_UP)).any(|it| it == name);
    recorded(annotations).filter(|name| !known.contains(name) && !is_given_up(*name)).collect()
}

/// An object that may have a record.
pub(super) struct Place {
    pub(super) id: ObjectId,
    pub(super) annotations: Pairs,
}

impl Place {
    fn patch(&self, key: &str, desired: &Names<'_>) -> Option<Value> {
        let before: Names = names(self.annotations.get(key)).collect();
        let mut annotations = json!({ key: (!desired.is_empty()).then(|| list(desired)) });
        if !desired.is_subset(&before) {
            // What was given up during one rollback must not stay so for the next.
            annotations[GIVE_UP] = Value::Null;
        }
        (before != *desired).then(|| json!({"metadata": {"annotations": annotations}}))
    }
}

pub(super) struct Records {
    /// The Clusters that the object belongs to: that of Cluster API, then that of `k0smotron.io`.
    pub(super) clusters: Vec<Place>,
    pub(super) own: Place,
}

impl Records {
    fn places(&self) -> impl Iterator<Item = &Place> {
        self.clusters.iter().chain([&self.own])
    }

    fn is_given_up(&self, feature: &str) -> bool {
        self.places().flat_map(|place| names(place.annotations.get(GIVE_UP))).any(|it| it == feature)
    }

    /// What the object itself has recorded, and the user has not given up.
    pub(super) fn own(&self) -> Names<'_> {
        names(self.own.annotations.get(RECORD)).filter(|name| !self.is_given_up(name)).collect()
    }

    /// The recorded fields that the object no longer has.
    pub(super) fn absent(&self, used: &Names<'_>) -> Names<'_> {
        self.own().into_iter().filter(|name| signs::is_field(name) && !used.contains(name)).collect()
    }

    /// The condition `Paused`, if the object or its cluster uses a feature that is not `known`.
    pub(super) fn unknown(&self, known: &[&str]) -> Option<Condition> {
        let all = self.places().flat_map(|place| unknown_features(&place.annotations, known));
        let unknown = all.filter(|name| !self.is_given_up(name)).collect();
        let cause = "which this version of k0smotron does not know; upgrade k0smotron again";
        self.hold(reason::UNKNOWN_FEATURE, &unknown, cause)
    }

    /// The condition `Paused` if these fields were pruned.
    pub(super) fn pruned(&self, fields: &Names<'_>) -> Option<Condition> {
        let cause =
            "which a rollback has removed from the spec; install the newer CRDs and apply the manifest again";
        self.hold(reason::FEATURE_PRUNED, fields, cause)
    }

    /// The message names the widest place with a record, so that one command releases the whole cluster.
    fn hold(&self, reason: Reason, features: &Names<'_>, cause: &str) -> Option<Condition> {
        let place = self.places().find(|it| recorded(&it.annotations).any(|name| features.contains(name)))?;
        let ObjectId { resource, namespace, name } = &place.id;
        let given_up = names(place.annotations.get(GIVE_UP)).chain(features.iter().copied()).collect();
        let message = format!(
            "{} {name} uses {}, {cause}, or continue without those features by running: kubectl annotate -n \
             {} {}.{} {name} --overwrite '{GIVE_UP}={}'",
            resource.kind,
            list(features),
            namespace.as_deref().unwrap_or_default(),
            resource.plural,
            resource.group,
            list(&given_up)
        );
        Some(Condition::new(PAUSED, true, reason, message))
    }

    /// The merge patch that corrects the object's own record.
    pub(super) fn own_patch(&self, desired: &Names<'_>) -> Option<Value> {
        self.own.patch(RECORD, desired)
    }

    /// The Cluster of Cluster API with the patch that corrects its copy, if the object is its control plane. The other
    /// providers may not write a Cluster, and the many Snapshots of one would need a copy each.
    pub(super) fn copy_patch(&self, desired: &Names<'_>, has_owner: bool) -> Option<(&ObjectId, Value)> {
        let cluster = self.clusters.first().filter(|it| it.id.resource.group == cluster_api::GROUP)?;
        let ObjectId { resource, name, .. } = &self.own.id;
        let is_control_plane = match &*resource.group {
            "k0smotron.io" => resource.kind == "Cluster" && *name == cluster.id.name,
            group => group == "controlplane.cluster.x-k8s.io" && has_owner,
        };
        let key = format!("{RECORD}.{}", resource.kind.to_lowercase());
        Some((&cluster.id, cluster.patch(&key, desired).filter(|_| is_control_plane)?))
    }
}

fn list(names: &Names<'_>) -> String {
    names.iter().copied().collect::<Vec<_>>().join(",")
}
