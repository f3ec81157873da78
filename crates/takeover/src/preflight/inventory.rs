//! What preflight has read. Objects are held as compact text, which is much smaller than a parsed value.

use std::collections::BTreeMap;
use std::fmt;

use jiff::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};

/// The kind under which Cluster API's Clusters are filed. `Cluster` is ours.
pub const CAPI_CLUSTER: &str = "Cluster.cluster.x-k8s.io";

const K0S_CONFIG: &str = "K0SMOTRON_K0S_YAML";

/// Names an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Key {
    pub kind: String,
    /// The object's namespace, if it has one.
    pub namespace: String,
    pub name: String,
}

impl Key {
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self { kind: kind.to_owned(), namespace: namespace.to_owned(), name: name.to_owned() }
    }

    /// The key of an object.
    pub fn of(object: &Value) -> Self {
        let is_capi =
            object["kind"] == "Cluster" && text(&object["apiVersion"]).starts_with("cluster.x-k8s.io/");
        Self::beside(object, if is_capi { CAPI_CLUSTER } else { text(&object["kind"]) }, name(object))
    }

    pub(crate) fn beside(object: &Value, kind: &str, name: &str) -> Self {
        Self::new(kind, namespace(object), name)
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slash = if self.namespace.is_empty() { "" } else { "/" };
        write!(f, "{} {}{slash}{}", self.kind, self.namespace, self.name)
    }
}

/// Why the objects in a hosting cluster were not read.
#[derive(Clone, Debug)]
pub enum HostingProblem {
    /// The manager could not use the kubeconfig either.
    Refused(String),
    /// The cluster does not answer from here.
    Unreachable(String),
}

/// The management cluster, and the control planes' objects in hosting clusters.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    /// When it was read.
    pub now: Timestamp,
    /// The version of Kubernetes.
    pub kubernetes: String,
    /// The served versions of each API group, the preferred one first.
    pub groups: BTreeMap<String, Vec<String>>,
    /// A served version of each kind of infrastructure template.
    pub template_versions: BTreeMap<String, String>,
    /// The manager will run with `--cross-namespace-grants=off`.
    pub grants_are_off: bool,
    /// By `k0smotron.io` Cluster.
    pub hosting_problems: BTreeMap<Key, HostingProblem>,
    /// The specs of templates as they are served in v1beta1, after our conversion.
    pub former_specs: BTreeMap<Key, Value>,
    objects: BTreeMap<Key, Box<str>>,
}

impl Inventory {
    /// Adds an object in v1beta2, as far as the rules need it. Secrets and ConfigMaps go through [`Self::add_data`].
    pub fn add(&mut self, mut object: Value) {
        let key = Key::of(&object);
        let refusal = list(&object["status"]["conditions"])
            .find(|it| it["type"] == "Reconciled" && it["reason"] == "NotTakenOver");
        if let Some(message) = refusal.map(|it| it["message"].clone()) {
            object["notTakenOver"] = message;
        }
        match &*key.kind {
            "StatefulSet" | "Pod" if !key.name.starts_with("kmc-") => return,
            "Deployment" if super::installation::Manager::of(&object).is_none() => return,
            "Lease" if !key.name.ends_with(".k0smotron.io") => return,
            "Cluster" => {
                let is_apply =
                    |it: &Value| it["operation"] == "Apply" && it["fieldsV1"]["f:spec"].is_object();
                let is_applied = list(&object["metadata"]["managedFields"]).any(is_apply);
                let reasons: Value =
                    list(&object["status"]["conditions"]).map(|it| it["reason"].clone()).collect();
                (object["isApplied"], object["reasons"]) = (is_applied.into(), reasons);
            }
            "Pod" => {
                let k0s = list(&object["status"]["containerStatuses"]).find(|it| it["name"] == "controller");
                object = json!({"startedAt": k0s.map(|it| &it["state"]["running"]["startedAt"])});
            }
            _ => {}
        }
        for (parent, field) in
            [("/metadata", "managedFields"), ("/status", "conditions"), ("/spec/template/spec", "affinity")]
        {
            object.pointer_mut(parent).and_then(Value::as_object_mut).and_then(|it| it.shift_remove(field));
        }
        self.objects.insert(key, object.to_string().into());
    }

    /// Adds a Secret or ConfigMap with no value but a k0s configuration. `expires` is the end of its certificate.
    pub fn add_data(&mut self, object: &Value, data: &[(&str, &[u8])], expires: Option<Timestamp>) {
        let is_template =
            |bytes| str::from_utf8(bytes).is_ok_and(|it| it.contains('{') && bootstrap_data::is_template(it));
        let is_local = |key: &str, bytes: &[u8]| {
            key == super::hosted::SOURCE_KEY && k0s::is_local_source(String::from_utf8_lossy(bytes).trim())
        };
        let keys: Value = data
            .iter()
            .map(|(key, bytes)| {
                (*key, json!({"isTemplate": is_template(bytes), "isLocal": is_local(key, bytes)}))
            })
            .collect();
        let fields = ["name", "namespace", "uid", "resourceVersion", "finalizers"];
        let mut metadata: Value = fields.into_iter().map(|it| (it, object["metadata"][it].clone())).collect();
        metadata["annotations"][super::hosted::GRANT] = json!(annotation(object, super::hosted::GRANT));
        let data = (object["kind"] == "ConfigMap").then(|| json!({K0S_CONFIG: object["data"][K0S_CONFIG]}));
        self.add(json!({"kind": object["kind"], "metadata": metadata, "keys": keys, "data": data, "expires": expires}));
    }

    pub fn remove(&mut self, key: &Key) {
        self.objects.remove(key);
    }

    /// Whether an object exists.
    pub fn has(&self, key: &Key) -> bool {
        self.objects.contains_key(key)
    }

    /// An object, or null.
    pub fn get(&self, key: &Key) -> Value {
        self.objects.get(key).and_then(|it| serde_json::from_str(it).ok()).unwrap_or_default()
    }

    /// The objects of a kind.
    pub fn all<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = Value> + 'a {
        let all = self.objects.range(Key::new(kind, "", "")..).take_while(move |(key, _)| key.kind == kind);
        all.filter_map(|(_, it)| serde_json::from_str(it).ok())
    }

    /// Whether a group is served, but not in v1beta2.
    pub(crate) fn lacks_v1beta2(&self, group: &str) -> bool {
        self.groups.get(group).is_some_and(|all| all.iter().all(|it| it != "v1beta2"))
    }
}

/// Converts an object of ours as the webhook will.
pub fn to_v1beta2(mut object: Value) -> Result<Value, api::conversion::Error> {
    let (desired, mut out) = (text(&object["apiVersion"]).replace("v1beta1", "v1beta2"), String::new());
    api::conversion::convert(&serde_json::value::to_raw_value(&object)?, &desired, &mut out)?;
    let mut converted: Value = serde_json::from_str(&out)?;
    object["metadata"]["annotations"] = converted["metadata"]["annotations"].take();
    converted["metadata"] = object["metadata"].take();
    Ok(converted)
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(crate) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(crate) fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

pub(crate) fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

pub(crate) fn namespace(object: &Value) -> &str {
    text(&object["metadata"]["namespace"])
}

pub(crate) fn annotation<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    object["metadata"]["annotations"][key].as_str()
}

pub(crate) fn owner<'a>(object: &'a Value, kind: &str) -> Option<&'a str> {
    list(&object["metadata"]["ownerReferences"]).find(|it| it["kind"] == kind)?["name"].as_str()
}

pub(crate) fn is_deleting(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

/// The time that lies so many days after the one in `value`.
pub(crate) fn days_after(value: &Value, days: i64) -> Option<Timestamp> {
    text(value).parse::<Timestamp>().ok()?.checked_add(jiff::SignedDuration::from_hours(24 * days)).ok()
}

pub(crate) fn date(time: Timestamp) -> String {
    time.strftime("%F").to_string()
}
