//! The objects that a control plane applies, whole or in part.

use anyhow::Context as _;
use api::hosted::{HostedCluster, HostedControlPlaneSpec};
use api::records::{CLUSTER_ID, KEPT_RANGES};
use cluster_api::cluster::ApiEndpoint;
use hosted_storage::Storage;
use kube::ResourceExt;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use reconcile::{ObjectId, part_of};
use serde_json::{Value, json};

use super::observe::{ClusterFacts, InfrastructureFacts, Observed};
use super::{GROUP, KIND, ranges};

/// The reason in the annotation that holds back `clusterctl move` (K-28).
pub const DATA_STAYS: &str =
    "the data of this control plane is in volumes of this cluster, which clusterctl does not move";

/// The spec of the `k0smotron.io` Cluster.
pub fn spec(observed: &Observed) -> HostedControlPlaneSpec {
    let mut spec = observed.spec.clone();
    spec.k0s_config = ranges::config(observed).0;
    if let Some(address) = observed.pinned_address() {
        spec.external_address = Some(address.to_owned());
    }
    super::take_over::keep_address(observed, &mut spec);
    spec
}

/// The `k0smotron.io` Cluster (H-44).
pub fn hosted(observed: &Observed, cluster: &ClusterFacts) -> anyhow::Result<DynamicObject> {
    let mut object = HostedCluster::new(&cluster.name, spec(observed));
    object.metadata.namespace = Some(observed.namespace.clone());
    object.labels_mut().insert(cluster_api::names::LABEL_CLUSTER_NAME.into(), cluster.name.clone());
    if let Some(filter) = &observed.watch_filter {
        object.labels_mut().insert(cluster_api::names::LABEL_WATCH_FILTER.into(), filter.clone());
    }
    object.metadata.annotations = Some(observed.former_service.clone()).filter(|all| !all.is_empty());
    for (key, value) in &observed.confirmations {
        object.annotations_mut().insert(key.clone(), value.clone());
    }
    if let Some(kept) = ranges::kept(observed) {
        object.annotations_mut().insert(KEPT_RANGES.into(), json!(kept).to_string());
    }
    if cluster.is_disposable {
        object.annotations_mut().insert(api::time_to_live::DISPOSABLE.into(), "true".into());
    }
    if blocks_move(observed) {
        object.annotations_mut().insert(cluster_api::names::ANNOTATION_BLOCK_MOVE.into(), DATA_STAYS.into());
    }
    let mut value = serde_json::to_value(&object).context("cannot serialise a k0smotron.io Cluster")?;
    // An owner, but not marked as the controller: Cluster API looks only for controllers of its own kinds.
    value["metadata"]["ownerReferences"] = json!([{
        "apiVersion": format!("{GROUP}/v1beta2"), "kind": KIND, "name": observed.name, "uid": observed.uid,
    }]);
    serde_json::from_value(value).context("cannot make a k0smotron.io Cluster")
}

/// Whether an annotation must hold back `clusterctl move`.
pub fn blocks_move(observed: &Observed) -> bool {
    keeps_data_here(observed) && !super::restore::record_guards_move(observed)
}

/// Whether the data is in volumes of this management cluster, and not in an external database or another cluster.
fn keeps_data_here(observed: &Observed) -> bool {
    observed.spec.hosting_kubeconfig().is_none()
        && Storage::of(&observed.spec, &observed.source).blocks_move()
}

/// Endpoint and identity of the workload cluster, for the Cluster. With the uid of the Cluster the apply fails if it
/// was deleted, and does not create it again.
pub fn cluster_part(
    observed: &Observed,
    cluster: &ClusterFacts,
    endpoint: &ApiEndpoint,
    workload_cluster_uid: Option<&str>,
) -> DynamicObject {
    let what = ObjectId::of::<cluster_api::Cluster>(&observed.namespace, &cluster.name);
    let mut object = part_of(&what, &cluster.uid, json!({ "spec": { "controlPlaneEndpoint": endpoint } }));
    if let Some(uid) = workload_cluster_uid {
        object.annotations_mut().insert(CLUSTER_ID.into(), format!("kube-system:{uid}"));
    }
    object
}

/// The given fields as a part of the infrastructure object.
pub fn infrastructure_part(
    observed: &Observed,
    infrastructure: &InfrastructureFacts,
    body: Value,
) -> DynamicObject {
    let reference = &infrastructure.reference;
    let kind = GroupVersionKind::gvk(&reference.api_group, &infrastructure.version, &reference.kind);
    let what = ObjectId {
        resource: ApiResource::from_gvk(&kind),
        namespace: Some(observed.namespace.clone()),
        name: reference.name.clone(),
    };
    part_of(&what, &infrastructure.uid, body)
}

#[test]
fn the_address_on_the_cluster_counts_unless_the_spec_has_one() {
    let cluster = ClusterFacts { external_address: Some("a.test".into()), ..ClusterFacts::default() };
    let mut observed = Observed { cluster: Some(cluster), ..Observed::default() };
    assert_eq!(spec(&observed).pinned_address(), Some("a.test"));
    observed.spec.external_address = Some("b.test".into());
    assert_eq!(spec(&observed).pinned_address(), Some("b.test"));
}
