//! The pod that tries a new image. It comes and goes along with other steps.

use std::time::Duration;

use kube::ResourceExt as _;
use reconcile::{Effect, Next};

use super::{ClusterPlan, disrupt, until};
use crate::cluster::decide::Step;
use crate::cluster::rules::permits::Disruption;
use crate::cluster::rules::pods::image_check::{ImageCheck, State};
use crate::cluster::situation::Situation;

pub(super) fn accompany(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
    let (seen, check) = (situation.seen, situation.image_check.as_ref());
    if plan.disruptive || matches!(step, Step::Refuse(..)) {
        return;
    }
    let name = check.map(|check| check.pod.name_any());
    let pods = seen.placement.image_check.pods.iter();
    let needless = pods.filter(|pod| !pod.deleting && Some(&pod.name) != name.as_ref());
    if let Ok(permit) = situation.permit(Disruption::ScaleDown) {
        plan.independent.extend(needless.map(|pod| disrupt::delete_pod(permit, seen, pod)));
    }
    match check {
        Some(ImageCheck { pod, state: State::Due }) => plan.independent.push(Effect::create(pod.clone())),
        Some(ImageCheck { state: State::Running(end), .. }) => {
            plan.next = plan.next.or_sooner(until(seen, *end));
        }
        // Quotas and policies are not watched.
        Some(_) if seen.placement.image_check.refusal.is_some() => {
            plan.next = plan.next.or_sooner(Next::In(Duration::from_mins(1)));
        }
        _ => {}
    }
}
