//! A second pod while the only replica restarts (H-26).
//!
//! The StatefulSet gets two replicas, the first pod restarts by the usual rules, and then the second one goes. The step
//! follows from the pods, so a manager that has restarted goes on where it was.

use serde_json::Value;

use super::failure::{NO_ROOM, START_TIMEOUT};
use super::restart::RESTART_AT_LATEST;
use super::rollback::{self, LAST_GOOD};
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, StatefulSetFact};
use crate::observed::quota::Shortage;
use crate::resources::template::{DATA_SOURCE, ENDPOINT, Template};

/// Annotation of the control plane's StatefulSet: `true` if this rollout surges although the spec does not ask for it,
/// so that a template that cannot start costs no API.
const CHECK: &str = "k0smotron.io/template-checked-by-surge";

/// Whether the only replica waits for a second pod before it restarts.
pub fn is_possible(observed: &Observed) -> bool {
    let is_desired = observed.spec.surges() || (checks(observed) && observed.spec.effective_replicas() == 1);
    is_desired && !observed.storage().is_in_pod() && !is_overdue(observed)
}

/// Whether the StatefulSet has [`CHECK`].
pub fn checks(observed: &Observed) -> bool {
    observed.control_plane.as_ref().is_some_and(|set| set.annotation(CHECK).is_some())
}

/// Whether the StatefulSet loses [`CHECK`] with this template.
pub fn check_ends(observed: &Observed, template: Option<&Template>) -> bool {
    checks(observed) && template.is_some_and(|it| !it.annotations.contains_key(CHECK))
}

/// Sets [`CHECK`] with a new template, and removes it when the first pod has that, or there is no room for a second.
pub fn with_check(observed: &Observed, mut template: Template) -> Template {
    template.annotations.remove(CHECK);
    let Some(live @ Object { fact: set, .. }) = &observed.control_plane else { return template };
    let is_open = if template.is_new {
        (template.annotations.contains_key(LAST_GOOD) || is_corrected(observed, &template))
            && observed.ready() > 0
    } else {
        let is_done =
            set.updated(&observed.pods).any(|pod| pod.ordinal() == Some(0) && pod.fact.ready_since.is_some());
        let lacks_node = set.updated(&observed.pods).any(|pod| lacks_node(observed, pod));
        let shortage = observed.refusal_in(live).and_then(Shortage::parse);
        let needs_its_room =
            observed.pod_refusal().is_some() && shortage.is_none_or(|it| rollback::frees_enough(live, it));
        checks(observed) && !is_done && !lacks_node && !needs_its_room && set.replicas > 0
    };
    let is_exclusive =
        |volume: &Value| volume["hostPath"].is_object() || volume["persistentVolumeClaim"].is_object();
    if is_open
        && !rollback::is_rolled_back(&template)
        && observed.spec.effective_replicas() == 1
        && observed.spec.rollout.as_ref().is_none_or(|rollout| rollout.surge.is_none())
        && observed.storage().allows_second_pod()
        && set.claim_templates().is_empty()
        && !template.body["spec"]["volumes"].as_array().into_iter().flatten().any(is_exclusive)
    {
        template.annotations.insert(CHECK.to_owned(), "true".to_owned());
    }
    template
}

/// Whether the scheduler has found no node for a pod in time, for a reason that can end with another pod.
pub fn lacks_node(observed: &Observed, pod: &Object<PodFact>) -> bool {
    let reasons = [NO_ROOM, "Too many pods", "anti-affinity", "topology spread", "free ports"];
    reasons.iter().any(|reason| pod.fact.is_unschedulable_for(reason))
        && pod.created.is_some_and(|at| observed.now >= at + START_TIMEOUT)
}

/// Whether this template follows one that is still being checked, for the same address and database.
fn is_corrected(observed: &Observed, template: &Template) -> bool {
    let live = |key: &str| observed.control_plane.as_ref()?.annotations.get(key);
    checks(observed) && [ENDPOINT, DATA_SOURCE].iter().all(|key| live(key) == template.annotations.get(*key))
}

/// Whether the certificates of the first pod expire within days, and no second one serves. There may be no room for it.
fn is_overdue(observed: &Observed) -> bool {
    let pod = |ordinal| observed.pods.iter().find(|pod| pod.ordinal() == Some(ordinal)).map(|pod| &pod.fact);
    let since = pod(0).and_then(|first| first.running_since);
    since.is_some_and(|since| observed.now.duration_since(since) >= RESTART_AT_LATEST)
        && pod(1).is_none_or(|second| second.ready_since.is_none())
}

/// Whether the second pod serves with the new revision. The first one then follows, even if the window has closed.
pub fn has_begun(observed: &Observed) -> bool {
    let (Some(set), [first, second]) = (grown(observed), &observed.pods[..]) else { return false };
    [first, second].map(|pod| pod.fact.revision == set.fact.update_revision) == [false, true]
        && second.fact.ready_since.is_some()
}

/// The StatefulSet, while it has the second replica.
pub fn grown(observed: &Observed) -> Option<&Object<StatefulSetFact>> {
    observed.control_plane.as_ref().filter(|set| is_possible(observed) && set.fact.replicas == 2)
}
