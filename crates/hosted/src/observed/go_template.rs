//! Which StatefulSets and pods still have the pod template of the Go implementation (T-3).

use api::records::TEMPLATE_LAYOUT as LAYOUT;
use takeover::hosted::{KEPT, TAKEN_OVER, TakeOverRecord};

use super::Observed;
use super::facts::{Object, StatefulSetFact};

/// Whether a StatefulSet keeps Go's template.
pub fn is_in(set: &Object<StatefulSetFact>) -> bool {
    set.annotation(LAYOUT) == Some(KEPT)
}

/// Whether the StatefulSet of the control plane has Go's pod template. Its Cluster then gets no annotation, because Go
/// would copy it to the pod template if it came back.
pub fn is_in_control_plane(observed: &Observed) -> bool {
    observed.control_plane.as_ref().is_some_and(is_in)
}

/// Whether the StatefulSet of etcd has Go's pod template.
pub fn is_in_etcd(observed: &Observed) -> bool {
    observed.etcd.as_ref().is_some_and(is_in)
}

/// Whether a control plane pod has Go's template, or may get it.
pub fn has_go_pods(observed: &Observed) -> bool {
    let has_go_template =
        |set: &Object<StatefulSetFact>| set.fact.go.as_ref().is_some_and(|go| go.has_go_template);
    observed.metadata.go.is_some()
        && (observed.control_plane.as_ref().is_some_and(|set| is_in(set) || has_go_template(set))
            || observed.pods.iter().any(|pod| pod.fact.config.is_none()))
}

/// The record of the take-over of a StatefulSet.
pub fn record(set: Option<&Object<StatefulSetFact>>) -> Option<TakeOverRecord> {
    TakeOverRecord::parse(set?.annotation(TAKEN_OVER)?)
}
