//! A pod template that cannot start gives way to the last good one (H-25).
//!
//! Both records are annotations of the StatefulSet, so that each changes in the same write as the template. While another
//! pod serves, nothing is rolled back, and a passing fault heals by itself.

use std::collections::BTreeMap;

use api::records::image_of;
use hosted_storage::Location;
use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::failure::{self, START_TIMEOUT};
use super::image_check;
use crate::desired::unpacked::MISSING_IMAGE;
use crate::desired::{Desired, pod_security};
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PodFact, StatefulSetFact, config_secret};
use crate::observed::quota::Shortage;
use crate::observed::{Observed, go_template, labels};
use crate::preflight::permits::StatefulSetRole;
use crate::preflight::{keys, mode};
use crate::resources::etcd::minor;
use crate::resources::inputs;
use crate::resources::template::{self, DATA_SOURCE, ENDPOINT, INPUTS, TRUSTED_CAS, Template};

/// Annotation of a StatefulSet: the previous template as the JSON of a [`LastGood`], until a pod of the present
/// template has been Ready.
pub const LAST_GOOD: &str = "k0smotron.io/last-good-template";
/// Annotation of a StatefulSet: only the image of the previous template, if that template cannot return.
const LAST_GOOD_IMAGE: &str = "k0smotron.io/last-good-image";
/// Annotation of a StatefulSet: the digest of the template that was rolled back and the cause, as the JSON of a
/// [`Failed`]. It stays for as long as the spec asks for that template.
const FAILED: &str = "k0smotron.io/failed-template";
/// Annotations that the former template must share, to serve the same data at the same address.
const FINAL: [&str; 3] = [ENDPOINT, TRUSTED_CAS, DATA_SOURCE];
/// All annotations of an object may have 256 KiB.
const LARGEST: usize = 128 << 10;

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
    fn bars(&self, next: &Template, set: &Object<StatefulSetFact>) -> bool {
        let is_final =
            FINAL.iter().any(|key| next.annotations.get(*key).map(String::as_str) != set.annotation(key));
        self.digest == digest(next) || (is_final && set.fact.replicas > 0 && self.restart == *restart(next))
    }
}

/// A StatefulSet whose template may change.
#[derive(Clone, Copy)]
struct Change<'a> {
    observed: &'a Observed,
    set: &'a Object<StatefulSetFact>,
    pods: &'a [Object<PodFact>],
}

/// The template to use in place of the chosen one, with its records. `held_back`: the spec had no say in that choice.
pub fn guard(observed: &Observed, which: StatefulSetRole, mut chosen: Template, held_back: bool) -> Template {
    if template::stays(&chosen) {
        return chosen;
    }
    let Some(change) = Change::of(observed, which) else {
        // The template of a StatefulSet that is created again is on trial too.
        let own = image_of(&chosen.body).filter(|_| observed.status.version.is_some()).map(str::to_owned);
        chosen.annotations.extend(own.map(|image| (LAST_GOOD_IMAGE.to_owned(), image)));
        return chosen;
    };
    let has_failed =
        read::<Failed>(change.set, FAILED).is_some_and(|it| held_back || it.bars(&chosen, change.set));
    // A restore has checked its Snapshot against the spec.
    if has_failed && !(observed.data_phase() == DataPhase::Starting && change.set.fact.replicas == 0) {
        return Template::of(change.set);
    }
    let mut next = without_records(chosen);
    let Some(good) = change.last_good(next.is_new).filter(|good| change.can_return(&next, good)) else {
        let former =
            if change.has_worked() { change.set.fact.image() } else { proven_image(observed, change.set) };
        let is_on_trial = next.is_new || (change.has_record() && !change.has_worked());
        next.annotations
            .extend(former.filter(|_| is_on_trial).map(|image| (LAST_GOOD_IMAGE.to_owned(), image)));
        return next;
    };
    let is_down = mode::is_down(observed)
        || change.pods.iter().all(|pod| pod.deleting || pod.fact.ready_since.is_none());
    let gets_other_image = change.pods.iter().any(|pod| image_check::gives_way(observed, &pod.fact));
    let may_return = is_down
        && !next.is_new
        && !gets_other_image
        && !pod_security::bars_return(observed, &next.body, &good.body);
    if let Some(cause) = failure::of(observed, which, &good.body).filter(|_| may_return) {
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
pub fn proven_image(observed: &Observed, set: &Object<StatefulSetFact>) -> Option<String> {
    let good = read::<LastGood>(set, LAST_GOOD);
    let former = good.as_ref().and_then(|good| image_of(&good.body)).or(set.annotation(LAST_GOOD_IMAGE));
    let image = former.map(str::to_owned).or_else(|| set.fact.image())?;
    let is_missing = observed
        .pods
        .iter()
        .chain(&observed.etcd_pods)
        .any(|pod| pod.fact.image == image && pod.fact.lacks_image());
    (!is_missing || observed.status.version.is_some()).then_some(image)
}

/// Whether the next template replaces an image that has never run and cannot be pulled.
pub fn gives_up_image(observed: &Observed, set: &Object<StatefulSetFact>, next: &Value) -> bool {
    let (live, proven) = (set.fact.image(), proven_image(observed, set));
    let is_missing = live.as_ref() == observed.metadata.annotations.get(MISSING_IMAGE)
        && proven != live
        && !live.as_ref().is_some_and(|it| image_check::is_running(observed, it));
    (is_missing || (observed.status.version.is_none() && proven.is_none()))
        && live.as_deref() != image_of(next)
}

/// Whether the spec still asks for a template that was rolled back.
pub fn hides_a_mistake(observed: &Observed, desired: &Desired<'_>) -> bool {
    let inputs = [inputs::etcd(desired), inputs::control_plane(desired, observed.source.digest())];
    StatefulSetRole::BOTH.into_iter().zip(inputs).any(|(which, inputs)| {
        let Some(set) = which.of(observed) else { return false };
        let mut asked = Template::of(set);
        asked.annotations.insert(INPUTS.to_owned(), inputs);
        read::<Failed>(set, FAILED).is_some_and(|failed| failed.digest == digest(&asked))
    })
}

/// Whether a quota admits the present pods once one of them has the template of this StatefulSet.
pub fn frees_enough(set: &Object<StatefulSetFact>, shortage: Shortage<'_>) -> bool {
    let next = set.fact.template();
    shortage.admits_change(read::<LastGood>(set, LAST_GOOD).as_ref().map_or(&next, |good| &good.body), &next)
}

/// What to append to the problem of a pod that cannot start.
pub fn remedy(observed: &Observed) -> &'static str {
    let has_way_back =
        observed.sets().any(|set| set.annotation(LAST_GOOD).or(set.annotation(FAILED)).is_some());
    let is_barred = |set: &Object<StatefulSetFact>| {
        read::<LastGood>(set, LAST_GOOD)
            .is_some_and(|good| pod_security::bars_return(observed, &set.fact.template(), &good.body))
    };
    if observed.ready() == 0 && observed.sets().any(is_barred) {
        "; correct the spec, or let the namespace allow the Pod Security level baseline so that the \
         previous pods can start again"
    } else if has_way_back || observed.ready() > 0 || observed.status.version.is_none() {
        ""
    } else {
        "; no rollback is possible, so if a change caused this, correct the spec"
    }
}

/// Why a new template does not start, or did not.
pub fn problem(observed: &Observed) -> Option<String> {
    StatefulSetRole::BOTH.into_iter().find_map(|which| match read::<Failed>(which.of(observed)?, FAILED) {
        Some(Failed { cause, .. }) => Some(format!(
            "{cause}; rolled back to the last working pod template, so correct the spec. To retry it \
             unchanged, or if your correction changes the address, the CAs or the data source, run: kubectl \
             annotate clusters.k0smotron.io -n {} {} --overwrite k0smotron.io/restart-at={}$(date +%s)",
            observed.metadata.namespace,
            observed.metadata.name,
            if which == StatefulSetRole::Etcd { "etcd/" } else { "" }
        )),
        None => failure::of(observed, which, &read::<LastGood>(which.of(observed)?, LAST_GOOD)?.body),
    })
}

/// When the next pod of a new template has had its time to find a node, or to start.
pub fn timer(observed: &Observed) -> Option<Timestamp> {
    let changes = StatefulSetRole::BOTH.into_iter().filter_map(|which| Change::of(observed, which));
    let timers = changes.flat_map(|change @ Change { set, pods, .. }| {
        let waiting = set.fact.updated(pods).filter(|pod| pod.fact.ready_since.is_none());
        waiting.flat_map(move |pod| {
            let for_node = pod.created.filter(|_| pod.fact.is_unschedulable()).map(|at| at + START_TIMEOUT);
            [for_node, failure::deadline(observed, pods, pod).filter(|_| change.has_record())]
        })
    });
    timers.flatten().filter(|at| *at > observed.now).min()
}

fn read<T: DeserializeOwned>(set: &Object<StatefulSetFact>, key: &str) -> Option<T> {
    serde_json::from_str(set.annotation(key)?).ok()
}

fn digest(template: &Template) -> String {
    k0s::digest(&json!([INPUTS, ENDPOINT, TRUSTED_CAS].map(|key| template.annotations.get(key))))
}

fn restart(template: &Template) -> &Value {
    &template.body["metadata"]["annotations"][labels::RESTART_AT]
}

fn without_records(mut template: Template) -> Template {
    template.annotations.retain(|key, _| ![LAST_GOOD, LAST_GOOD_IMAGE, FAILED].contains(&key.as_str()));
    template
}

impl<'a> Change<'a> {
    fn of(observed: &'a Observed, which: StatefulSetRole) -> Option<Self> {
        Some(Self { observed, set: which.of(observed)?, pods: which.pods(observed) })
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

    /// Whether the present template has served. Its pods may be restarting or hibernated just now, so the records decide.
    fn has_worked(self) -> bool {
        self.set.annotation(FAILED).is_some()
            || self
                .set
                .fact
                .updated(self.pods)
                .any(|pod| pod.fact.ready_since.or(pod.fact.unready_since).is_some())
            || (self.observed.status.version.is_some() && !self.has_record())
    }

    /// Another minor version may write before it is Ready, and may have written a restored Snapshot.
    fn can_return(self, from: &Template, to: &LastGood) -> bool {
        let [desired, version] = [&from.body, &to.body].map(|body| image_of(body).and_then(minor));
        // Those that are ending count too.
        let newest = self.pods.iter().filter(|pod| pod.fact.revision == self.set.fact.update_revision);
        let mut started = newest.filter(|pod| pod.fact.running_since.is_some() || pod.fact.has_crashed());
        // A database on an emptyDir has gone with the former pod, so the former template would bring nothing back.
        self.observed.storage().location() != Location::Pod
            && !go_template::is_in(self.set)
            && (self.observed.data_phase() != DataPhase::Starting || desired == version)
            && FINAL.iter().all(|key| from.annotations.get(*key) == to.annotations.get(*key))
            && config_secret(&to.body["spec"]).is_none_or(|name| {
                self.observed.secret(&name).is_some() && keys::allows(self.observed, &to.body)
            })
            && started.all(|pod| version.is_some() && minor(&pod.fact.image) == version)
    }
}
