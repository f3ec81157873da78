//! Claim templates of the StatefulSets.
//!
//! Kubernetes does not let them change, and refuses an apply with other ones as a whole. So an apply contains the live
//! ones, and a condition reports what a spec asks for in vain. Once they have volumes (see [`super::unbound`]), only their
//! size can change, see [`super::growth`].

use std::collections::BTreeMap;

use api::defaults::{Backend, VOLUME_SIZE};
use api::quantity::{canonical, differ, is_less};
use cluster_api::ValidationError;
use cluster_api::tracking::is_tracking;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde_json::{Value, json};
use takeover::hosted::TAKEN_OVER;

use super::claims::claims_of;
use super::{data_volume, database_in_pod, self_growth, unbound};
use crate::desired::{DataVolume, Desired};
use crate::observed::Observed;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::labels::OURS;
use crate::preflight::permits::StatefulSetRole;
use crate::resources::inventory::Part;
use crate::resources::template::Template;
use crate::resources::{control_plane, etcd, nats};

/// Where a claim template has its size.
pub(crate) const SIZE: &str = "/spec/resources/requests/storage";
/// Annotation of a StatefulSet, and of the PVC of a restore: its claim templates as a JSON array, before admission has
/// changed them (H-175).
pub const ASKED: &str = "k0smotron.io/claim-templates";
const ETCD_SIZE_FIELD: &str = "spec.storage.etcd.persistence.size";
const NATS_SIZE_FIELD: &str = "spec.storage.nats.persistence.size";

/// The size that the spec sets for the volumes of a StatefulSet that exists.
pub struct Size<'a> {
    pub set: &'a Object<StatefulSetFact>,
    /// The name of its claim template.
    pub template: String,
    /// The size that was asked for in that template.
    live: String,
    /// The size in the spec, or the larger one to which the volumes grow by themselves.
    pub desired: String,
    /// The path of the size in the spec.
    pub field: &'static str,
    /// `desired` is not the size in the spec.
    pub(crate) is_self_grown: bool,
}

impl Size<'_> {
    /// Whether the claim template has another size.
    pub fn differs(&self) -> bool {
        differ(&self.live, &self.desired)
    }

    /// Whether the claim template has a smaller one.
    pub fn grows(&self) -> bool {
        is_less(&self.live, &self.desired)
    }

    /// Whether the spec asks for less than volumes have got.
    pub fn shrinks(&self, observed: &Observed) -> bool {
        let mut bound =
            claims_of(observed, &self.template, &self.set.name).filter(|claim| claim.fact.phase == "Bound");
        is_less(&self.desired, &self.live) && bound.any(|claim| is_less(&self.desired, &claim.fact.requested))
    }

    /// The claim templates of the StatefulSet with this size.
    pub fn claim_templates(&self) -> Vec<Value> {
        let mut templates = self.set.fact.claim_templates();
        self.set_in(&mut templates);
        templates
    }

    fn set_in(&self, templates: &mut [Value]) {
        let template = templates.iter_mut().find(|template| template["metadata"]["name"] == *self.template);
        if let Some(size) = template.and_then(|template| template.pointer_mut(SIZE)) {
            *size = self.desired.clone().into();
        }
    }

    /// Tells that volumes are, or are about to be, larger than this.
    fn note(&self, observed: &Observed) -> Option<String> {
        let (field, desired) =
            (if self.is_self_grown { "the grown size" } else { self.field }, &self.desired);
        if self.shrinks(observed) {
            return Some(format!(
                "{field} is {desired}, but volumes cannot shrink, so they keep {}",
                self.live
            ));
        }
        let claim = claims_of(observed, &self.template, &self.set.name).find(|claim| {
            is_less(&claim.fact.capacity, &claim.fact.requested) && !is_less(&claim.fact.capacity, desired)
        })?;
        Some(format!(
            "{field} is {desired}, but PVC {} still asks for {}; Kubernetes can lower that only to a size above {}",
            claim.name, claim.fact.requested, claim.fact.capacity
        ))
    }

    /// Whether the user may have removed the field, in place of which the API server writes the default.
    fn may_be_absent(&self) -> bool {
        [ETCD_SIZE_FIELD, NATS_SIZE_FIELD].contains(&self.field) && self.desired == VOLUME_SIZE
    }
}

/// The sizes that the spec sets, that of etcd first. Without one, volumes stay as they are.
pub fn sizes<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Vec<Size<'a>> {
    let size = |set: &'a Option<Object<StatefulSetFact>>, field, size: Option<&str>| {
        let (set, grown) = (set.as_ref()?, grown(observed, field == ETCD_SIZE_FIELD));
        let size = grown.as_deref().or(size)?;
        let mut templates = asked_templates(set).into_iter();
        let live = templates.find(|template| is_of_nats(desired, template) == (field == NATS_SIZE_FIELD))?;
        let text = |path| Some(live.pointer(path)?.as_str()?.to_owned());
        Some(Size {
            set,
            template: text("/metadata/name")?,
            live: text(SIZE)?,
            desired: canonical(size),
            field,
            is_self_grown: grown.is_some(),
        })
    };
    let data = match &desired.data {
        DataVolume::Claim(spec) => spec["resources"]["requests"]["storage"].as_str(),
        DataVolume::EmptyDir | DataVolume::HostPath(_) => None,
    };
    let of_data = "spec.persistence.persistentVolumeClaim.spec.resources.requests.storage";
    let of_etcd = size(&observed.etcd, ETCD_SIZE_FIELD, desired.spec.own_etcd_volume_size());
    let of_nats = size(&observed.control_plane, NATS_SIZE_FIELD, desired.spec.own_nats_volume_size());
    [of_etcd, of_nats, size(&observed.control_plane, of_data, data)].into_iter().flatten().collect()
}

/// The size to which the volumes of etcd, or else those of the control plane, grow by themselves.
fn grown(observed: &Observed, is_of_etcd: bool) -> Option<String> {
    let has_database = if is_of_etcd { Backend::Members } else { Backend::Sqlite };
    (observed.spec.backend() == has_database).then(|| self_growth::size(observed))?
}

fn is_of_nats(desired: &Desired<'_>, template: &Value) -> bool {
    desired.runs_nats() && template["metadata"]["name"] == nats::CLAIM
}

/// The claim templates for an apply: those of the live StatefulSet, else new ones. The successor of one that was replaced
/// differs from it only in their size.
pub fn live_or_new(
    observed: &Observed,
    desired: &Desired<'_>,
    live: Option<&Object<StatefulSetFact>>,
    new: Vec<Value>,
) -> Vec<Value> {
    live.map_or(new, |live| with_new_sizes(observed, desired, live, live.fact.claim_templates()))
}

fn with_new_sizes(
    observed: &Observed,
    desired: &Desired<'_>,
    live: &Object<StatefulSetFact>,
    mut templates: Vec<Value>,
) -> Vec<Value> {
    let of_successor =
        |size: &Size<'_>| size.set.fact.recorded && size.set.name == live.name && !size.shrinks(observed);
    for size in sizes(observed, desired).into_iter().filter(of_successor) {
        size.set_in(&mut templates);
    }
    templates
}

/// Tells that volumes are larger than the spec says, where that is no error.
pub fn larger(observed: &Observed, desired: &Desired<'_>) -> Option<String> {
    sizes(observed, desired).iter().find_map(|size| size.note(observed))
}

/// Errors for fields that would change volumes which exist. They hold up nothing else.
pub fn changed(observed: &Observed, desired: &Desired<'_>) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    for (which, storage) in [(StatefulSetRole::ControlPlane, None), (StatefulSetRole::Etcd, Some("etcd"))] {
        let is_fixed = (which != StatefulSetRole::Etcd || desired.runs_etcd())
            && unbound::of(observed, desired, which).is_none();
        let live = which.of(observed).filter(|_| is_fixed).map_or_default(asked_templates);
        for (live, new) in live.into_iter().zip(new_templates(observed, desired, which)) {
            let storage = storage.or(is_of_nats(desired, &new).then_some("nats"));
            for (path, live, new) in differences(&live["spec"], &new["spec"], "") {
                let field = match (storage, path.as_str()) {
                    (Some(name), "storageClassName") => {
                        format!("spec.storage.{name}.persistence.storageClass")
                    }
                    // Besides size and class, users set nothing of these volumes, and another release may have chosen differently.
                    (Some(_), _) | (None, "resources.requests.storage") => continue,
                    (None, _) => format!("spec.persistence.persistentVolumeClaim.spec.{path}"),
                };
                errors.push(cannot_change(field, live, new));
            }
        }
    }
    let smaller =
        sizes(observed, desired).into_iter().filter(|size| size.shrinks(observed) && !size.may_be_absent());
    errors.extend(smaller.map(|size| {
        let remedy = format!("volumes cannot shrink; set it back to {:?}", size.live);
        ValidationError::new(size.field, &size.desired, remedy)
    }));
    errors
}

/// An error if the spec asks for another data volume. The pods could not be created, because the StatefulSet keeps its
/// claim templates, or they would start without their data.
pub fn replaced(observed: &Observed, desired: &Desired<'_>) -> Option<ValidationError> {
    let set = &observed
        .control_plane
        .as_ref()
        .filter(|_| unbound::of(observed, desired, StatefulSetRole::ControlPlane).is_none())?
        .fact;
    let live = set.claim_templates();
    let name = live
        .iter()
        .find(|claim| !is_of_nats(desired, claim))
        .and_then(|claim| claim["metadata"]["name"].as_str());
    let type_ = "spec.persistence.type";
    match (name, &desired.data) {
        (None, DataVolume::Claim(_)) => Some(ValidationError::new(
            type_,
            "pvc",
            if desired.storage.is_in_pod() {
                format!("the database would stay behind; move it with: {}", data_volume::remedy(observed))
            } else {
                "an existing control plane cannot switch to PVCs; set it back, or create a new cluster"
                    .to_owned()
            },
        )),
        (Some(_), DataVolume::EmptyDir | DataVolume::HostPath(_)) => Some(ValidationError::new(
            type_,
            "",
            "cannot change from \"pvc\" while the control plane exists; set it back, or create a new cluster",
        )),
        (Some(name), DataVolume::Claim(_)) if name != desired.data_name => Some(ValidationError::new(
            "spec.persistence.persistentVolumeClaim.metadata.name",
            &desired.data_name,
            format!("cannot change while the volumes exist; set it back to {name:?}"),
        )),
        (None, DataVolume::EmptyDir | DataVolume::HostPath(_)) if desired.storage.is_in_pod() => {
            let pod = &set.template()["spec"];
            let (_, volume) = database_in_pod::mounts(pod).find(|(path, _)| *path == "/var/lib/k0s")?;
            let place =
                |path: Option<&str>| path.map_or("emptyDir".to_owned(), |path| format!("hostPath {path}"));
            let live = place(volume["hostPath"]["path"].as_str());
            let new = place(if let DataVolume::HostPath(path) = &desired.data { Some(path) } else { None });
            let remedy =
                format!("the database would stay behind; set it back to {live}, or create a new cluster");
            (live != new).then(|| ValidationError::new("spec.persistence", "", format!("{new}: {remedy}")))
        }
        _ => None,
    }
}

fn cannot_change(path: String, live: &Value, new: &Value) -> ValidationError {
    let asked = if new.is_null() { String::new() } else { format!("{new}: ") };
    let remedy = if live.is_null() { "remove it".to_owned() } else { format!("set it back to {live}") };
    ValidationError::new(path, "", format!("{asked}cannot change while the volumes exist; {remedy}"))
}

/// The paths at which two values differ, with both values there.
fn differences<'a>(live: &'a Value, new: &'a Value, path: &str) -> Vec<(String, &'a Value, &'a Value)> {
    let (Value::Object(old), Value::Object(desired)) = (live, new) else {
        return if live == new { Vec::new() } else { vec![(path.to_owned(), live, new)] };
    };
    let below = |key: &String| if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
    let added = desired.keys().filter(|key| !old.contains_key(*key));
    old.keys().chain(added).flat_map(|key| differences(&live[key], &new[key], &below(key))).collect()
}

/// One of the two StatefulSets, with the claim templates that the API server accepts.
pub(crate) fn stateful_set(
    observed: &Observed,
    desired: &Desired<'_>,
    part: Part,
    replicas: i32,
    template: &Template,
) -> DynamicObject {
    let which = if part == Part::Etcd { StatefulSetRole::Etcd } else { StatefulSetRole::ControlPlane };
    let (live, new) = (which.of(observed), new_templates(observed, desired, which));
    let build = if part == Part::Etcd { etcd::stateful_set } else { control_plane::stateful_set };
    let asked = match live {
        Some(live) => {
            live.annotation(ASKED).map(|_| with_new_sizes(observed, desired, live, asked_templates(live)))
        }
        None => (!new.is_empty()).then(|| new.clone()),
    };
    let mut set = build(desired, replicas, &live_or_new(observed, desired, live, new), template);
    set.annotations_mut().extend(asked.map(|asked| (ASKED.to_owned(), Value::from(asked).to_string())));
    inherit(live, set)
}

/// The claim templates that a new StatefulSet would get.
pub fn new_templates(observed: &Observed, desired: &Desired<'_>, which: StatefulSetRole) -> Vec<Value> {
    let mut new =
        if which == StatefulSetRole::Etcd { etcd::claims(desired) } else { control_plane::claims(desired) };
    if let Some(request) = new.first_mut().and_then(|template| template.pointer_mut(SIZE))
        && let Some(size) = grown(observed, which == StatefulSetRole::Etcd)
    {
        *request = size.into();
    }
    let labels = claim_labels(desired, which);
    for template in new.iter_mut().filter(|_| !labels.is_empty()) {
        template["metadata"]["labels"] = json!(labels);
    }
    new
}

/// The labels that the user has put on both the Cluster and these pods, as a policy demands. A deployment tool might prune
/// a PVC for one that only the Cluster has, and a backup might skip it for one that only the pods have.
fn claim_labels(desired: &Desired<'_>, which: StatefulSetRole) -> BTreeMap<String, String> {
    let of_etcd = desired.spec.etcd().and_then(|etcd| etcd.pod_template.as_ref());
    let pod =
        json!(if which == StatefulSetRole::Etcd { of_etcd } else { desired.spec.pod_template.as_ref() });
    let mut labels = desired.metadata.labels.clone();
    labels.retain(|key, value| {
        pod["metadata"]["labels"][key] == **value && !key.starts_with(OURS) && !is_tracking(key)
    });
    labels
}

/// The claim templates with which this StatefulSet was created, before admission changed them.
pub fn asked_templates(set: &Object<StatefulSetFact>) -> Vec<Value> {
    let recorded = set.annotation(ASKED).and_then(|text| serde_json::from_str(text).ok());
    recorded.unwrap_or_else(|| set.fact.claim_templates())
}

/// Gives a generated StatefulSet what stays for ever of the one that was taken over.
pub fn inherit(live: Option<&Object<StatefulSetFact>>, mut set: DynamicObject) -> DynamicObject {
    if let Some((go, record)) = live.and_then(|live| live.fact.go.as_ref().zip(live.annotation(TAKEN_OVER))) {
        set.data["spec"]["serviceName"] = json!(go.service_name);
        set.data["spec"]["podManagementPolicy"] = json!(go.pod_management);
        set.annotations_mut().insert(TAKEN_OVER.to_owned(), record.to_owned());
    }
    set
}
