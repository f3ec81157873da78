//! The dynamic part of the k0s configuration travels through the API (H-16). k0s reads it from its file too, so an error
//! there can keep the API from starting. Then the correction needs a new file.

use std::borrow::Cow;

use jiff::SignedDuration;

use super::rollback;
use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::preflight::permits::StatefulSetRole;
use crate::resources::config::{self, DYNAMIC_PART};
use crate::resources::template::{self, Candidate, INPUTS, Template};

/// Annotation of the control plane's StatefulSet: the digest of the dynamic part that last needed a new file.
pub const ANNOTATION: &str = "k0smotron.io/config-correction";

/// The value of [`ANNOTATION`].
pub fn of(observed: &Observed, desired: &Desired<'_>) -> Option<String> {
    let set = observed.control_plane.as_ref()?;
    due(observed, desired, set).or_else(|| set.annotation(ANNOTATION).map(str::to_owned))
}

fn due(observed: &Observed, desired: &Desired<'_>, set: &Object<StatefulSetFact>) -> Option<String> {
    let mut current = observed.pods.iter().filter(|pod| pod.fact.revision == set.fact.update_revision);
    let loses_data = desired.loses_data_with_its_pod()
        && observed.has_served()
        && current.clone().any(|pod| {
            pod.fact.unready_since.is_some()
                || observed.metadata.served().is_none_or(|served| served.pod == pod.uid)
        });
    if loses_data || current.clone().any(|pod| pod.fact.ready_since.is_some()) {
        return None;
    }
    let deadline = SignedDuration::from_secs(desired.spec.progress_deadline_seconds().into());
    let is_late = |since| observed.now.duration_since(since) >= deadline;
    let failing = current
        .find(|pod| pod.fact.has_exited() || pod.fact.unready_since.or(pod.created).is_some_and(is_late))?;
    let mounted = observed.secret(failing.fact.config.as_ref()?)?.annotation(DYNAMIC_PART).map(str::to_owned);
    // A stored config Secret may lack that annotation.
    let mounted = mounted.or_else(|| Some(observed.known_config()?.digest));
    Some(config::dynamic_part(desired).1).filter(|digest| mounted.as_ref() != Some(digest))
}

/// Chooses the template as if the correction, and an image that has never run, were among its inputs. If they were, a
/// rollback of the manager would restart the pods.
pub fn choose(
    observed: &Observed,
    desired: &Desired<'_>,
    which: StatefulSetRole,
    candidate: Candidate,
) -> Option<Template> {
    let Some(mut live) = which.of(observed).filter(|_| !candidate.held_back).map(Cow::Borrowed) else {
        return template::choose(which.of(observed), candidate);
    };
    let digest = if which == StatefulSetRole::ControlPlane { of(observed, desired) } else { None };
    if live.annotation(ANNOTATION) != digest.as_deref()
        || rollback::gives_up_image(observed, &live, &candidate.body)
    {
        live.to_mut().annotations.remove(INPUTS);
    }
    let mut chosen = template::choose(Some(&live), candidate)?;
    chosen.annotations.extend(digest.map(|digest| (ANNOTATION.to_owned(), digest)));
    Some(chosen)
}
