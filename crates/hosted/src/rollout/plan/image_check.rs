//! The pod that tries a new image, and the record of a missing one. They come and go along with other steps.

use api::reasons::cluster::events;
use kube::ResourceExt as _;
use reconcile::{Effect, Event};
use serde_json::json;

use crate::desired::unpacked::MISSING_IMAGE;
use crate::plan::{IN_A_MINUTE, annotate_cluster, until};
use crate::preflight::disrupt;
use crate::preflight::permits::Disruption;
use crate::proposal::{Proposal, Writes};
use crate::rollout::image_check::{self, ImageCheck, State};
use crate::situation::Situation;

pub(crate) fn propose<'a>(situation: &Situation<'_>) -> Proposal<'a> {
    let hold = situation.image_check.as_ref().and_then(ImageCheck::hold);
    hold.map_or_default(|message| Proposal::wait("CheckingImage", message))
        .along(|step, is_disruptive| !is_disruptive && !step.is_refusal(), writes(situation))
}

fn writes(situation: &Situation<'_>) -> Writes {
    let (observed, check) = (situation.observed, situation.image_check.as_ref());
    let mut writes = Writes::default();
    if image_check::is_missing(observed, &situation.desired) {
        let image = &situation.desired.image;
        writes.independent.push(annotate_cluster(observed, &json!({MISSING_IMAGE: image})));
        let message = format!(
            "{image} cannot be pulled, so the cluster takes the official image, which needs more memory; publish the image \
             of your next version there, as `hack/install --k0s-images VERSION` does"
        );
        writes.events.push(Event::normal(events::OFFICIAL_IMAGE, message));
    }
    let is_spent =
        |check: &&ImageCheck| matches!(check.state, State::TurnedAway(_, at) if at <= observed.now);
    let name = check.filter(|it| !is_spent(it)).map(|check| check.pod.name_any());
    let pods = observed.placement.image_check.pods.iter();
    let needless = pods.filter(|pod| !pod.deleting && Some(&pod.name) != name.as_ref());
    if let Ok(permit) = situation.permit(Disruption::ScaleDown) {
        writes.independent.extend(needless.filter_map(|pod| disrupt::delete_pod(permit, observed, pod)));
    }
    match check {
        Some(ImageCheck { pod, state: State::Due, .. }) => {
            writes.independent.push(Effect::create(pod.clone()));
        }
        Some(ImageCheck { state: State::Running(end) | State::TurnedAway(_, end), .. })
            if observed.now < *end =>
        {
            writes.requeue = until(observed, *end);
        }
        // Quotas and policies are not watched.
        Some(_) if observed.placement.image_check.refusal.is_some() => {
            writes.requeue = IN_A_MINUTE;
        }
        _ => {}
    }
    writes
}
