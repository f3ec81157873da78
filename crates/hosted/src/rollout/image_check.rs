//! A new image is tried before any pod ends for it (H-141, H-142).
//!
//! The recommended image is built for each version, so it may lack a tag or the launcher. A database in the
//! pod allows no second replica that would show that, and a namespace that enforces `restricted` admits no rollback.

use api::Image;
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use kube::api::DynamicObject;

use super::rollback;
use crate::desired::Desired;
use crate::desired::unpacked::MISSING_IMAGE;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::resources::template::Template;
use crate::resources::{image_check, restricted};

/// How long a pod stays that its node has turned away, before another one tries.
const TRY_AGAIN: SignedDuration = SignedDuration::from_secs(30);

/// The check that a new template needs.
pub struct ImageCheck {
    /// The pod that tries the image.
    pub pod: DynamicObject,
    /// All forms of that pod, of which the namespace may admit only some.
    pub variants: Vec<DynamicObject>,
    pub state: State,
}

/// How far the check is.
#[derive(Debug, PartialEq, Eq)]
pub enum State {
    /// The pod is to be created.
    Due,
    /// The pod has time until then.
    Running(Timestamp),
    /// Cause and remedy.
    Failed(String),
    /// The node has no room for the pod, which is replaced at this time. The text has cause and remedy.
    TurnedAway(String, Timestamp),
    /// The check has passed, or cannot be made. The pod stays until the template is applied, which may wait for a Snapshot.
    Over,
}

/// The check of this template for the control plane, if it needs one.
pub fn of(observed: &Observed, desired: &Desired<'_>, template: &Template) -> Option<ImageCheck> {
    let live =
        observed.control_plane.as_ref().filter(|_| template.is_new && !rollback::is_rolled_back(template))?;
    let image = api::records::image_of(&template.body)?;
    let switches = observed.spec.is_restricted() && !restricted::is_in(live);
    let is_untried = switches || live.fact.image().as_deref() != Some(image);
    // A mistyped version lacks the official image too.
    let has_given_way = observed.metadata.annotations.contains_key(MISSING_IMAGE);
    if !is_untried || !(has_given_way || is_own_build(observed, image)) {
        return None;
    }
    let serving = observed.pods.iter().filter(|pod| pod.fact.ready_since.is_some());
    let node = serving.filter_map(|pod| pod.fact.node.as_deref()).min();
    let facts = &observed.placement.image_check;
    let variants = image_check::pods(desired, &template.body, &live.fact, node);
    let pod = variants.get(facts.variant).or(variants.first())?.clone();
    // A check that has begun outlasts the serving pod, whose successor must still get the former template.
    let state = match (facts.pods.iter().find(|it| it.name == pod.name_any()), &facts.refusal) {
        (Some(found), _) => state_of(observed, found),
        // Any other change can be rolled back.
        (None, Some(why)) if switches => State::Failed(format!(
            "no pod restarts, because the pod that tries the image {image} is refused: {why}; allow that pod until the \
             switch to spec.podSecurity: Restricted has begun"
        )),
        (None, Some(_)) => State::Over,
        (None, None) => node.map(|_| State::Due)?,
    };
    Some(ImageCheck { pod, variants, state })
}

/// Whether the image is the recommended one, or must be like it.
fn is_own_build(observed: &Observed, image: &str) -> bool {
    let known = [observed.metadata.unpacked_image(), observed.operator.unpacked_k0s_image.as_deref()];
    observed.spec.is_restricted() || known.contains(&Some(Image::of(image).name))
}

fn state_of(observed: &Observed, pod: &Object<PodFact>) -> State {
    let Object { name, fact, .. } = pod;
    let retry = format!("; remove the cause, and delete pod {name} to try again");
    let timeout = SignedDuration::from_secs(observed.spec.progress_deadline_seconds().into());
    let deadline = pod.created.unwrap_or(observed.now) + timeout;
    if let Some(why) = fact.rejection() {
        let message = format!(
            "no pod restarts, because the node has no room for the pod that tries the image {}: {why}; make room there, \
             and the trial is repeated within a minute",
            fact.image
        );
        let again = pod.created.unwrap_or(observed.now) + TRY_AGAIN;
        return if observed.spec.is_restricted() { State::TurnedAway(message, again) } else { State::Over };
    }
    let cause = match fact.cause().filter(|_| fact.lacks_image() || fact.has_exited()) {
        Some(_) if gives_way(observed, fact) => return State::Running(observed.now + TRY_AGAIN),
        Some(cause) => format!("{cause}{}", remedy_of_own_build(observed, pod).unwrap_or(retry)),
        None if fact.last_attempt.is_some() => return State::Over,
        None if observed.now < deadline => return State::Running(deadline),
        // Only clusters that have asked for the launcher wait for a check that has no result.
        None if !observed.spec.is_restricted() => return State::Over,
        None => format!("{}{retry}", fact.cause().unwrap_or("it has not finished in time")),
    };
    State::Failed(format!(
        "no pod restarts, because the trial of the image {} has failed: {cause}",
        fact.image
    ))
}

impl ImageCheck {
    /// Why the pods keep their templates, if they do.
    pub fn hold(&self) -> Option<String> {
        match &self.state {
            State::Due | State::Running(_) => {
                Some(format!("pod {} tries the new image before any pod restarts", self.pod.name_any()))
            }
            State::Failed(message) | State::TurnedAway(message, _) => Some(message.clone()),
            State::Over => None,
        }
    }
}

/// Whether this pod cannot pull the image that the manager has chosen, and the official one can take its place. That has no
/// launcher, and no running pod restarts for it. An image that has served is not given up for an outage of its registry.
pub fn gives_way(observed: &Observed, pod: &PodFact) -> bool {
    let proven = || rollback::proven_image(observed, observed.control_plane.as_ref()?);
    pod.lacks_own_image()
        && proven().as_ref() != Some(&pod.image)
        && observed.metadata.unpacked_image() == Some(Image::of(&pod.image).name)
        && observed.spec.own_image().is_none()
        && !observed.spec.is_restricted()
        && !is_running(observed, &pod.image)
}

/// Whether a pod of the control plane runs this image.
pub fn is_running(observed: &Observed, image: &str) -> bool {
    observed.pods.iter().any(|it| it.fact.image == image && it.fact.running_since.is_some())
}

/// Whether the desired image gives way to the official one (H-172).
pub fn is_missing(observed: &Observed, desired: &Desired<'_>) -> bool {
    let mut pods = observed.pods.iter().chain(&observed.placement.image_check.pods);
    pods.any(|pod| pod.fact.image == desired.image && gives_way(observed, &pod.fact))
}

/// What to append to the problem of a control plane pod, if its image is the cause.
pub fn remedy(observed: &Observed) -> String {
    observed.pods.iter().find_map(|pod| remedy_of_own_build(observed, pod)).unwrap_or_default()
}

fn remedy_of_own_build(observed: &Observed, pod: &Object<PodFact>) -> Option<String> {
    const NOT_FOUND: i32 = 127;
    let (image, launcher) = (&pod.fact.image, restricted::LAUNCHER);
    if pod.fact.failure().is_some_and(|it| it.exit_code == Some(NOT_FOUND) && it.text.contains(launcher)) {
        // Nodes do not pull a tag again that they have.
        return Some(format!(
            "; the image lacks {launcher}, which spec.podSecurity: Restricted needs; build the recommended image with it \
             under a new repository name, and set spec.image to that"
        ));
    }
    if gives_way(observed, &pod.fact) {
        return Some(format!("; {}", api::reasons::Phrase::OfficialImageFollows));
    }
    (pod.fact.lacks_own_image() && is_own_build(observed, image))
        .then(|| format!("; build the recommended image for this version of k0s, and publish it as {image}"))
}
