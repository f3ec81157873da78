//! Finds the Cluster and the Machine that own an object, and tells whether the object is paused.
//!
//! Owners are compared by group and kind but not by version, because Cluster API writes owner references with
//! different versions.

use kube::{ResourceExt, core::ObjectMeta};

use crate::{
    GROUP,
    cluster::Cluster,
    names::{ANNOTATION_PAUSED, LABEL_CLUSTER_NAME},
};

/// An owner reference without its version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner<'a> {
    /// The owner's name; it is in the same namespace.
    pub name: &'a str,
    pub uid: &'a str,
}

/// The first owner of that kind of Cluster API.
fn core_owner<'a>(metadata: &'a ObjectMeta, kind: &str) -> Option<Owner<'a>> {
    metadata.owner_references.iter().flatten().find_map(|owner| {
        let group = owner.api_version.split_once('/').map_or("", |(group, _)| group);
        (group == GROUP && owner.kind == kind).then_some(Owner { name: &owner.name, uid: &owner.uid })
    })
}

/// The Cluster that owns a control plane or an infrastructure cluster. Cluster API sets it some time after the object
/// was created.
pub fn cluster_owner(metadata: &ObjectMeta) -> Option<Owner<'_>> {
    core_owner(metadata, "Cluster")
}

/// The Machine that owns a bootstrap config or an infrastructure machine.
pub fn machine_owner(metadata: &ObjectMeta) -> Option<Owner<'_>> {
    core_owner(metadata, "Machine")
}

/// The MachinePool that owns a bootstrap config.
pub fn machine_pool_owner(metadata: &ObjectMeta) -> Option<Owner<'_>> {
    core_owner(metadata, "MachinePool")
}

/// The name of the Cluster in the label of an object. Bootstrap configs and infrastructure machines have the label of
/// their Machine.
pub fn cluster_name_label(metadata: &ObjectMeta) -> Option<&str> {
    metadata.labels.as_ref()?.get(LABEL_CLUSTER_NAME).map(String::as_str).filter(|name| !name.is_empty())
}

/// The name of the Cluster that an object belongs to: its owner, or else the one in its label, which stays when the owner
/// reference is removed.
pub fn cluster_name(metadata: &ObjectMeta) -> Option<&str> {
    cluster_owner(metadata).map(|owner| owner.name).or_else(|| cluster_name_label(metadata))
}

/// Why an object is paused, for the message of its condition `Paused`; `None` if it is not.
pub fn pause_cause(cluster: Option<&Cluster>, object: &ObjectMeta) -> Option<String> {
    if let Some(cluster) = cluster.filter(|cluster| cluster.paused()) {
        return Some(format!("Cluster {} has spec.paused: true", cluster.name_any()));
    }
    let annotated = object.annotations.as_ref().is_some_and(|all| all.contains_key(ANNOTATION_PAUSED));
    annotated.then(|| format!("the object has the annotation {ANNOTATION_PAUSED}"))
}

/// Whether an object is paused: its Cluster is paused, or it has the annotation, with any value.
pub fn is_paused(cluster: Option<&Cluster>, object: &ObjectMeta) -> bool {
    pause_cause(cluster, object).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metadata(text: &str) -> ObjectMeta {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn an_owner_is_found_by_group_and_kind_whatever_its_version() {
        let owned = metadata(
            r#"{"ownerReferences": [
                {"apiVersion": "other.io/v1", "kind": "Cluster", "name": "wrong", "uid": "1"},
                {"apiVersion": "cluster.x-k8s.io/v1beta1", "kind": "Cluster", "name": "right", "uid": "2"}]}"#,
        );
        assert_eq!(cluster_owner(&owned), Some(Owner { name: "right", uid: "2" }));
        assert_eq!(machine_owner(&owned), None);
    }

    #[test]
    fn a_paused_annotation_with_an_empty_value_pauses() {
        let object = metadata(r#"{"annotations": {"cluster.x-k8s.io/paused": ""}}"#);
        assert!(is_paused(None, &object));
        assert!(!is_paused(Some(&Cluster::default()), &ObjectMeta::default()));
    }

    #[test]
    fn a_paused_cluster_pauses_its_objects_and_is_named_as_the_cause() {
        let mut cluster = Cluster::new("one", crate::cluster::ClusterSpec::default());
        cluster.spec.paused = Some(true);
        let cause = pause_cause(Some(&cluster), &ObjectMeta::default());
        assert_eq!(cause.as_deref(), Some("Cluster one has spec.paused: true"));
    }
}
