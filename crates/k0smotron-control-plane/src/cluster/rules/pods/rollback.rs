//! A pod template that cannot start gives way to the last good one (H-25).
//!
//! Both records are annotations of the StatefulSet, so that each changes in the same write as the template. While another
//! pod serves, nothing is rolled back, and a passing fault heals by itself.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k0s::quorum;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::cluster::model::data_record::DataPhase;
use crate::cluster::model::facts::{PodFact, Seen, SetFact, config_secret, main_container};
use crate::cluster::model::observed::Observed;
use crate::cluster::model::quota::Shortage;
use crate::cluster::model::storage::Location;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::objects::etcd::minor;
use crate::cluster::objects::template::{DATA_SOURCE, ENDPOINT, INPUTS, TRUSTED_CAS, Template};
use crate::cluster::objects::{inputs, script};
use crate::cluster::rules::from_go::go_template;
use crate::cluster::rules::{mode, rotation};

/// Annotation: the template before this one, until a pod of this one has been Ready.
pub const LAST_GOOD: &str = "k0smotron.io/last-good-template";
/// Annotation: the image before this one, until this one has worked, if the former template cannot return.
const LAST_GOOD_IMAGE: &str = "k0smotron.io/last-good-image";
/// Annotation: the template that was rolled back, for as long as the spec asks for it.
const FAILED: &str = "k0smotron.io/failed-template";
/// Annotations that the former template must share, to serve the same data at the same address.
const FINAL: [&str; 3] = [ENDPOINT, TRUSTED_CAS, DATA_SOURCE];
/// All annotations of an object may have 256 KiB.
const LARGEST: usize = 128 << 10;
/// The kubelet has tried three times to pull an image by then, and the scheduler has found a node if one is free.
pub const START_TIMEOUT: SignedDuration = SignedDuration::from_mins(1);
/// The scheduler's words for a node that is full, and for one that is cordoned.
pub const NO_ROOM: &str = "Insufficient";
pub const CORDONED: &str = "unschedulable";
/// The fields of a pod that rule out nodes.
const PLACEMENT: [&str; 4] = ["nodeSelector", "affinity", "tolerations", "topologySpreadConstraints"];

#[derive(Serialize, Deserialize)]
struct LastGood {
    body: Value,
    annotations: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
struct Failed {
    digest: String,
    cause: String,
    #[serde(default)]
    restart: Value,
}

impl Failed {
    /// Any later template may still have the mistake, so one without a way back is tried only on request.
    fn bars(&self, next: &Template, set: &Seen<SetFact>) -> bool {
        let is_final =
            FINAL.iter().any(|key| next.annotations.get(*key).map(String::as_str) != set.annotation(key));
        self.digest == digest(next) || (is_final && set.fact.replicas > 0 && self.restart == *restart(next))
    }
}

/// A StatefulSet whose template may change.
#[derive(Clone, Copy)]
pub struct Change<'a> {
    seen: &'a Observed,
    set: &'a Seen<SetFact>,
    pods: &'a [Seen<PodFact>],
    /// Pods without which its own fail, whatever their template is.
    needs: &'a [Seen<PodFact>],
}

/// The template to use in place of the chosen one, with its records. `held_back`: the spec had no say in that choice.
pub fn guard(change: Option<Change<'_>>, chosen: Template, held_back: bool) -> Template {
    let Some(change) = change.filter(|_| !go_template::stays(&chosen)) else { return chosen };
    let has_failed =
        read::<Failed>(change.set, FAILED).is_some_and(|it| held_back || it.bars(&chosen, change.set));
    // A restore has checked its Snapshot against the spec.
    if has_failed && !(change.seen.data_phase() == DataPhase::Starting && change.set.fact.replicas == 0) {
        return Template::of(change.set);
    }
    let mut next = without_records(chosen);
    let Some(good) = change.last_good(next.is_new).filter(|good| change.can_return(&next, good)) else {
        let former =
            if change.has_worked() { change.set.fact.image() } else { proven_image(change.seen, change.set) };
        // The record also says that this template has not worked yet, which nothing else shows once its pods are gone.
        let is_on_trial = change.seen.status.version.is_some()
            && (next.is_new || change.has_record() && !change.has_worked());
        let former = former.filter(|former| is_on_trial || image(&next.body) != Some(former));
        next.annotations.extend(former.map(|image| (LAST_GOOD_IMAGE.to_owned(), image)));
        return next;
    };
    let is_down = mode::is_down(change.seen)
        || change.pods.iter().all(|pod| pod.deleting || pod.fact.ready_since.is_none());
    if let Some(cause) = change.failure(&good).filter(|_| is_down && !next.is_new) {
        let LastGood { body, mut annotations } = good;
        let failed = Failed { digest: digest(&next), cause, restart: restart(&next).clone() };
        annotations.insert(FAILED.to_owned(), json!(failed).to_string());
        return Template { body, annotations, is_new: true };
    }
    let text = Some(json!(good).to_string()).filter(|text| text.len() <= LARGEST);
    next.annotations.extend(text.map(|text| (LAST_GOOD.to_owned(), text)));
    next
}

/// Whether this is the last good template, and not the one that the spec asks for.
pub fn is_rolled_back(template: &Template) -> bool {
    template.annotations.contains_key(FAILED)
}

/// The image that stays if the spec names none. One that has never run does not count, so that removing it heals.
pub fn proven_image(seen: &Observed, set: &Seen<SetFact>) -> Option<String> {
    let good = read::<LastGood>(set, LAST_GOOD);
    let former = good.as_ref().and_then(|good| image(&good.body)).or(set.annotation(LAST_GOOD_IMAGE));
    let image = former.map(str::to_owned).or_else(|| set.fact.image())?;
    let is_missing =
        seen.pods.iter().chain(&seen.etcd_pods).any(|pod| pod.fact.image == image && pod.fact.lacks_image());
    (!is_missing || seen.status.version.is_some()).then_some(image)
}

/// Whether the spec still asks for a template that was rolled back.
pub fn hides_a_mistake(seen: &Observed, wanted: &Wanted<'_>) -> bool {
    let of_control_plane = inputs::control_plane(wanted, seen.source.digest());
    [(&seen.etcd, inputs::etcd(wanted)), (&seen.control_plane, of_control_plane)].into_iter().any(
        |(set, inputs)| {
            let Some(set) = set else { return false };
            let mut asked = Template::of(set);
            asked.annotations.insert(INPUTS.to_owned(), inputs);
            read::<Failed>(set, FAILED).is_some_and(|failed| failed.digest == digest(&asked))
        },
    )
}

/// Whether a quota admits the present pods once one of them has the template of this StatefulSet.
pub fn frees_enough(set: &Seen<SetFact>, shortage: Shortage<'_>) -> bool {
    let next = set.fact.template();
    shortage.admits_change(read::<LastGood>(set, LAST_GOOD).as_ref().map_or(&next, |good| &good.body), &next)
}

/// What to append to the problem of a pod that cannot start.
pub fn remedy(seen: &Observed) -> &'static str {
    let has_way_back = seen.sets().any(|set| set.annotation(LAST_GOOD).or(set.annotation(FAILED)).is_some());
    if has_way_back || seen.ready() > 0 || seen.status.version.is_none() {
        ""
    } else {
        "; no rollback is possible, so if a change caused this, correct the spec"
    }
}

/// Why a new template does not start, or did not.
pub fn problem(seen: &Observed) -> Option<String> {
    Change::all(seen).find_map(|change| match read::<Failed>(change.set, FAILED) {
        Some(Failed { cause, .. }) => Some(format!(
            "{cause}; the last good pod template is back; correct the spec; a retry, or a change of the address, the CAs or the \
             data source, also needs a new value of the annotation k0smotron.io/restart-at, which for etcd begins with etcd/"
        )),
        None => change.failure(&read(change.set, LAST_GOOD)?),
    })
}

/// When the next [`START_TIMEOUT`] of a pod with a problem ends.
pub fn timer(seen: &Observed) -> Option<Timestamp> {
    let pods = Change::all(seen).flat_map(Change::updated).filter(|pod| pod.fact.problem.is_some());
    pods.filter_map(|pod| pod.created?.checked_add(START_TIMEOUT).ok()).filter(|at| *at > seen.now).min()
}

fn read<T: DeserializeOwned>(set: &Seen<SetFact>, key: &str) -> Option<T> {
    serde_json::from_str(set.annotation(key)?).ok()
}

fn digest(template: &Template) -> String {
    k0s::digest(&json!([INPUTS, ENDPOINT, TRUSTED_CAS].map(|key| template.annotations.get(key))))
}

fn image(template: &Value) -> Option<&str> {
    main_container(&template["spec"])["image"].as_str()
}

fn restart(template: &Template) -> &Value {
    &template.body["metadata"]["annotations"]["k0smotron.io/restart-at"]
}

fn without_records(mut template: Template) -> Template {
    template.annotations.retain(|key, _| ![LAST_GOOD, LAST_GOOD_IMAGE, FAILED].contains(&key.as_str()));
    template
}

fn has_crashed(pod: &Seen<PodFact>) -> bool {
    pod.fact.has_exited() || pod.fact.last_failure.is_some()
}

impl<'a> Change<'a> {
    pub fn of_control_plane(seen: &'a Observed) -> Option<Self> {
        let set = seen.control_plane.as_ref()?;
        Some(Self { seen, set, pods: &seen.pods, needs: &seen.etcd_pods })
    }

    pub fn of_etcd(seen: &'a Observed) -> Option<Self> {
        Some(Self { seen, set: seen.etcd.as_ref()?, pods: &seen.etcd_pods, needs: &[] })
    }

    fn all(seen: &'a Observed) -> impl Iterator<Item = Self> {
        Self::of_etcd(seen).into_iter().chain(Self::of_control_plane(seen))
    }

    fn updated(self) -> impl Iterator<Item = &'a Seen<PodFact>> {
        self.set.fact.updated(self.pods)
    }

    /// A template that has served may have written what the former one cannot read, such as encrypted Secrets.
    fn last_good(self, is_replaced: bool) -> Option<LastGood> {
        if self.has_worked() {
            let live = is_replaced.then(|| without_records(Template::of(self.set)))?;
            return Some(LastGood { body: live.body, annotations: live.annotations });
        }
        read(self.set, LAST_GOOD)
    }

    fn has_record(self) -> bool {
        self.set.annotation(LAST_GOOD).or(self.set.annotation(LAST_GOOD_IMAGE)).is_some()
    }

    /// Whether the present template has served. Its pods may be restarting or hibernated just now.
    fn has_worked(self) -> bool {
        let is_on_trial = self.has_record()
            || self.seen.refusal_in(self.set).is_some()
            || self.pods.len() > self.newest().count()
            || self.newest().any(|pod| has_crashed(pod) || pod.fact.lacks_image());
        self.set.annotation(FAILED).is_some()
            || self.updated().any(|pod| pod.fact.ready_since.or(pod.fact.unready_since).is_some())
            || (self.seen.status.version.is_some() && !is_on_trial)
    }

    /// The pods of the last revision that Kubernetes has observed, including those that are ending.
    fn newest(self) -> impl Iterator<Item = &'a Seen<PodFact>> {
        self.pods.iter().filter(move |pod| pod.fact.revision == self.set.fact.update_revision)
    }

    /// Another minor version may write before it is Ready, and may have written a restored Snapshot.
    fn can_return(self, from: &Template, to: &LastGood) -> bool {
        let [wanted, version] = [&from.body, &to.body].map(|body| image(body).and_then(minor));
        let mut started = self.newest().filter(|pod| pod.fact.running_since.is_some() || has_crashed(pod));
        // A database on an emptyDir has gone with the former pod, so the former template would bring nothing back.
        self.seen.storage().location() != Location::Pod
            && !go_template::is_in(self.set)
            && (self.seen.data_phase() != DataPhase::Starting || wanted == version)
            && FINAL.iter().all(|key| from.annotations.get(*key) == to.annotations.get(*key))
            && config_secret(&to.body["spec"])
                .is_none_or(|name| self.seen.secret(&name).is_some() && rotation::allows(self.seen, &to.body))
            && started.all(|pod| version.is_some() && minor(&pod.fact.image) == version)
    }

    /// A pod that fails where one of the `good` template would not, and how.
    fn failure(self, good: &LastGood) -> Option<String> {
        // A pod that is ending still counts against a quota.
        let is_down = self.pods.iter().all(|pod| !pod.deleting && pod.fact.ready_since.is_none());
        if let Some(why) = self.seen.refusal_in(self.set).filter(|_| is_down) {
            return Some(format!("the next pod of {} is refused: {why}", self.set.name));
        }
        let (former, present) = (&good.body["spec"], &self.set.fact.template()["spec"]);
        let is_placed_alike = PLACEMENT.iter().all(|field| former[field] == present[field]);
        let is_held_up = |pod: &Seen<PodFact>| {
            self.seen.placement.stranded_since(pod).is_some()
                || (is_placed_alike && self.waits_for_node(&pod.fact))
        };
        let lacks_peers = self.set.name == self.seen.names().etcd()
            && self.pods.iter().filter(|pod| !is_held_up(pod)).count() < quorum(self.pods.len());
        let displaces_etcd = main_container(former)["resources"] != main_container(present)["resources"]
            && self.etcd_lacks_room();
        let deadline = SignedDuration::from_secs(self.seen.spec.progress_deadline_seconds().into());
        let pod = self.updated().find(|pod| {
            let timeout = if pod.fact.lacks_image() { START_TIMEOUT } else { deadline };
            let is_late = pod.created.is_some_and(|at| self.seen.now.duration_since(at) >= timeout)
                && !(lacks_peers && pod.fact.running_since.is_some());
            let was_ready = |it: &Seen<PodFact>| {
                it.fact.ready_since.is_some() && it.fact.ready_since <= pod.created.max(pod.fact.last_attempt)
            };
            (has_crashed(pod) || is_late)
                && pod.fact.ready_since.is_none()
                && !script::found_no_data(pod)
                && !is_held_up(pod)
                && (self.needs.is_empty()
                    || pod.fact.lacks_image()
                    || pod.fact.is_unschedulable()
                    || (displaces_etcd && is_late)
                    || self.needs.iter().any(was_ready))
        })?;
        let otherwise =
            if displaces_etcd { "its requests leave no room for etcd" } else { "it is not Ready in time" };
        let why = pod.fact.last_failure.as_deref().or(pod.fact.cause()).unwrap_or(otherwise);
        Some(format!("{} cannot start: {why}", pod.name))
    }

    /// Whether a pod finds no node because some are down or cordoned, such as the one with its volume.
    fn waits_for_node(self, pod: &PodFact) -> bool {
        let is_down = self.seen.placement.down > 0 && pod.is_unschedulable_for("untolerated taint");
        (is_down || pod.is_unschedulable_for(CORDONED)) && !pod.is_unschedulable_for(NO_ROOM)
    }

    fn etcd_lacks_room(self) -> bool {
        let refusal = self.seen.etcd.as_ref().and_then(|etcd| self.seen.refusal_in(etcd));
        refusal.and_then(Shortage::parse).is_some()
            || self.needs.iter().any(|pod| pod.fact.is_unschedulable_for(NO_ROOM))
    }
}
