//! A `k0smotron.io` Cluster that the Go implementation has created for this control plane (T-11).

use std::collections::BTreeMap;

use api::K0smotronControlPlane;
use api::hosted::{HostedCluster, HostedControlPlaneSpec, former_service_annotations};
use api::reasons::cluster::reconciled;
use cluster_api::conditions::find;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use kube::ResourceExt as _;
use reconcile::{Effect, Guard, ObjectId};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use takeover::hosted::{self, KEPT, SPEC_HASH};

use super::objects::{self, DATA_STAYS};
use super::observe::Observed;

/// What matters of such a Cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GoFacts {
    /// The hosted Cluster's spec, with what Go has added.
    pub spec: HostedControlPlaneSpec,
    /// The hosted Cluster's annotations with settings of the Service.
    pub former_service: BTreeMap<String, String>,
    /// Why the control plane holds back `clusterctl move` in its place.
    pub blocks_move: Option<String>,
}

impl GoFacts {
    pub(super) fn of(cluster: &HostedCluster, control_plane: &K0smotronControlPlane) -> Option<Box<Self>> {
        let is_kept =
            cluster.status.as_ref().and_then(|it| it.template.as_ref()).is_some_and(|it| it.layout == KEPT);
        (cluster.annotations().contains_key(SPEC_HASH) || is_kept).then(|| {
            Box::new(Self {
                spec: cluster.spec.clone(),
                former_service: former_service_annotations(cluster.annotations()),
                blocks_move: control_plane.annotations().get(ANNOTATION_BLOCK_MOVE).cloned(),
            })
        })
    }
}

fn facts(observed: &Observed) -> Option<&GoFacts> {
    observed.hosted.as_ref()?.go.as_deref()
}

/// Whether the control plane pods are still Go's.
pub fn is_kept(observed: &Observed) -> bool {
    observed.hosted.as_ref().and_then(|it| it.status.template.as_ref()).is_some_and(|it| it.layout == KEPT)
}

/// Whether Go has written the last status, which has no generation.
pub fn is_first_look(observed: &Observed) -> bool {
    observed.status.observed_generation.is_none() && is_kept(observed)
}

/// Why nothing is written. The text is empty until the controller of that Cluster has looked at it.
pub fn blocker(observed: &Observed) -> Option<String> {
    let (hosted, cluster) = observed.hosted.as_ref().zip(observed.cluster.as_ref())?;
    let reported = find(&hosted.status.conditions, reconciled::TYPE);
    if reported.is_some_and(|it| it.reason == reconciled::NOT_TAKEN_OVER)
        || (hosted.go.is_some() && hosted.status.template.is_none())
    {
        return Some(reported.map_or_default(|it| it.message.clone()));
    }
    // Later differences are changes by a user, but these might restart pods unasked.
    let fields = is_first_look(observed).then(|| differences(observed))?;
    (!fields.is_empty()).then(|| {
        format!(
            "k0smotron.io Cluster {} differs from this control plane in {}; give these fields the same \
             values in both objects",
            cluster.name,
            fields.join(", ")
        )
    })
}

fn differences(observed: &Observed) -> Vec<String> {
    let Some((go, cluster)) = facts(observed).zip(observed.cluster.as_ref()) else { return Vec::new() };
    hosted::differences(&objects::spec(observed), &go.spec, &observed.namespace, &cluster.name)
}

/// Keeps the address that Go has found and stored only there, which workers and kubeconfigs have.
pub fn keep_address(observed: &Observed, spec: &mut HostedControlPlaneSpec) {
    if let Some(go) = facts(observed)
        && spec.pinned_address().is_none()
        && spec.service_type() == go.spec.service_type()
    {
        spec.external_address.clone_from(&go.spec.external_address);
    }
}

/// Whether the apply is left out. It would add an annotation, which Go copies to the pod template if it comes back.
pub fn skips_apply(observed: &Observed) -> bool {
    is_kept(observed)
        && observed.confirmations.is_empty()
        && observed.hosted.as_ref().is_some_and(|it| it.ours)
        && facts(observed).is_some_and(|go| go.former_service == observed.former_service)
}

/// The writes that come before the apply, or in its place.
pub fn effects(observed: &Observed) -> Vec<Effect> {
    let (Some(go), Some(hosted), Some(cluster)) = (facts(observed), &observed.hosted, &observed.cluster)
    else {
        return Vec::new();
    };
    let patch = |what, uid: &str, patch| Effect::Patch { what, guard: Guard::Uid(uid.to_owned()), patch };
    let annotation = |key: &str, value: Value| json!({"metadata": {"annotations": {key: value}}});
    let mut effects = Vec::new();
    if is_kept(observed) && !cluster.has_shell_arguments {
        let what = ObjectId::of::<cluster_api::Cluster>(&observed.namespace, &cluster.name);
        effects.push(patch(what, &cluster.uid, annotation(takeover::args::MARK, "true".into())));
    }
    let blocks_move = (skips_apply(observed) && objects::blocks_move(observed)).then_some(DATA_STAYS);
    if go.blocks_move.as_deref() != blocks_move && go.blocks_move.as_ref().is_none_or(|it| it == DATA_STAYS) {
        let what = ObjectId::of::<K0smotronControlPlane>(&observed.namespace, &observed.name);
        effects.push(patch(what, &observed.uid, annotation(ANNOTATION_BLOCK_MOVE, blocks_move.into())));
    }
    // Go has written the spec by an update, so no apply could remove a field from it.
    if !differences(observed).is_empty()
        && let Some(spec) = reconcile::merge_patch(&json!(go.spec), &json!(objects::spec(observed)))
    {
        let what = ObjectId::of::<HostedCluster>(&observed.namespace, &cluster.name);
        effects.push(patch(what, &hosted.uid, json!({"spec": spec})));
    }
    effects
}
