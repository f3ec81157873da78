//! The pod that tries a new image, and the record of a missing one. They come and go along with other steps.

use std::time::Duration;

use api::reasons::cluster::events;
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Requeue};
use serde_json::json;

use super::image_check::{self, ImageCheck, State};
use crate::decide::Step;
use crate::desired::unpacked::MISSING_IMAGE;
use crate::plan::{ClusterPlan, annotate_cluster, until};
use crate::preflight::disrupt;
use crate::preflight::permits::Disruption;
use crate::situation::Situation;

pub(crate) fn accompany(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
    let (observed, check) = (situation.observed, situation.image_check.as_ref());
    if plan.disruptive || matches!(step, Step::Refuse(..)) {
        return;
    }
    if image_check::is_missing(observed, &situation.desired) {
        let image = &situation.desired.image;
        plan.independent.push(annotate_cluster(observed, &json!({MISSING_IMAGE: image})));
        let message = format!(
            "{image} cannot be pulled, so the cluster takes the official image, which needs more memory; publish the image \
             of your next version there, as `hack/install --k0s-images VERSION` does"
        );
        plan.events.push(Event::normal(events::OFFICIAL_IMAGE, message));
    }
    let is_spent =
        |check: &&ImageCheck| matches!(check.state, State::TurnedAway(_, at) if at <= observed.now);
    let name = check.filter(|it| !is_spent(it)).map(|check| check.pod.name_any());
    let pods = observed.placement.image_check.pods.iter();
    let needless = pods.filter(|pod| !pod.deleting && Some(&pod.name) != name.as_ref());
    if let Ok(permit) = situation.permit(Disruption::ScaleDown) {
        plan.independent.extend(needless.map(|pod| disrupt::delete_pod(permit, observed, pod)));
    }
    match check {
        Some(ImageCheck { pod, state: State::Due, .. }) => plan.independent.push(Effect::create(pod.clone())),
        Some(ImageCheck { state: State::Running(end) | State::TurnedAway(_, end), .. })
            if observed.now < *end =>
        {
            plan.requeue = plan.requeue.or_sooner(until(observed, *end));
        }
        // Quotas and policies are not watched.
        Some(_) if observed.placement.image_check.refusal.is_some() => {
            plan.requeue = plan.requeue.or_sooner(Requeue::In(Duration::from_mins(1)));
        }
        _ => {}
    }
}
