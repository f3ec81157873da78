//! Whether a StatefulSet gets a new pod template or keeps the one that it has.
//!
//! It gets a new one only when a user has changed something that reaches the pods, or when the address of the API has
//! changed. A release of the manager that would build another template restarts no pod (H-28).

use std::collections::BTreeMap;

use k0s::digest;
use serde_json::Value;
use takeover::hosted::KEPT;

use crate::observed::facts::{Object, PodFact, StatefulSetFact};

pub use api::records::{TEMPLATE_INPUTS as INPUTS, TEMPLATE_LAYOUT as LAYOUT};

/// Annotation of a StatefulSet: the digest of the certificates of the CAs that the pods trust.
pub const TRUSTED_CAS: &str = "k0smotron.io/authorities";
/// Annotation of the control plane's StatefulSet: the value of [`TRUSTED_CAS`], followed by the digest of each of those
/// CAs, separated by commas.
pub const EACH_CA: &str = "k0smotron.io/authority-digests";
/// Annotation of a StatefulSet: the digest of the address of the API for which the template was built.
pub const ENDPOINT: &str = "k0smotron.io/template-endpoint";
/// Annotation of a StatefulSet: the digest of the template as it was built, by which another release finds out that it
/// would build a different one.
pub const RENDERED: &str = "k0smotron.io/template-rendered";
/// Annotation of the control plane's StatefulSet: the network configuration with which it was created, as JSON. k0s
/// cannot change some of it later.
pub const NETWORK: &str = "k0smotron.io/network";
/// Annotation of a StatefulSet: the digest of the data source of kine for which the template was built.
pub const DATA_SOURCE: &str = "k0smotron.io/template-data-source";
/// Annotation of a StatefulSet: `true` if the template was built when the load balancer had an address in only one of
/// two IP families.
const LACKS_A_FAMILY: &str = "k0smotron.io/template-lacks-ip-family";
/// Annotation of a StatefulSet: `true` if the template was built because the API has a new address, at which older pods
/// do not serve.
pub const MOVED: &str = "k0smotron.io/template-for-new-address";

/// The layout of templates that this release builds.
const OUR_LAYOUT: &str = "1";

/// A pod template and the annotations that say what it was built from.
#[derive(Clone, Debug, PartialEq)]
pub struct Template {
    pub body: Value,
    /// Annotations of the StatefulSet.
    pub annotations: BTreeMap<String, String>,
    /// The template differs from the one that the StatefulSet has.
    pub is_new: bool,
}

impl Template {
    /// The template that a StatefulSet has.
    pub fn of(live: &Object<StatefulSetFact>) -> Self {
        let mut annotations = live.annotations.clone();
        annotations.remove(reconcile::STORED_FORM);
        Self { body: live.fact.template(), annotations, is_new: false }
    }

    /// Keeps [`MOVED`] through another change, while some of these pods may still have the former address.
    #[must_use]
    pub fn still_moving(mut self, live: Option<&Object<StatefulSetFact>>, pods: &[Object<PodFact>]) -> Self {
        let moved = live.filter(|live| live.annotation(MOVED).is_some());
        if moved.is_some_and(|live| {
            !live.fact.current || pods.iter().any(|pod| pod.fact.revision != live.fact.update_revision)
        }) {
            self.annotations.insert(MOVED.to_owned(), "true".to_owned());
        }
        self
    }
}

/// The template that would be built now.
#[derive(Clone, Debug, PartialEq)]
pub struct Candidate {
    /// Digest of what it is built from, see [`super::inputs`].
    pub inputs: String,
    /// Digest of the address of the API.
    pub endpoint: String,
    /// Pods restart when the load balancer gets an address in its second IP family, but not for any further address,
    /// because some load balancers list the nodes that serve at the moment.
    pub has_both_families: Option<bool>,
    /// Digest of the CAs' certificates.
    pub trusted_cas: String,
    /// The network of the control plane; etcd has none.
    pub network: Option<String>,
    /// Digest of the data source of kine, if the user has set one.
    pub data_source: Option<String>,
    pub body: Value,
    /// The candidate must not be used yet: the template that runs stays.
    pub held_back: bool,
}

/// The template to use; `None` if there is none yet and the new one is held back.
pub fn choose(live: Option<&Object<StatefulSetFact>>, candidate: Candidate) -> Option<Template> {
    let Candidate { inputs, endpoint, has_both_families, trusted_cas, network, data_source, body, held_back } =
        candidate;
    let rendered = digest(&body);
    let written = [
        (INPUTS, Some(&*inputs)),
        (LAYOUT, Some(OUR_LAYOUT)),
        (TRUSTED_CAS, Some(&*trusted_cas)),
        (EACH_CA, live.and_then(|live| live.annotation(EACH_CA))),
        (ENDPOINT, Some(&*endpoint)),
        (RENDERED, Some(&*rendered)),
        (LACKS_A_FAMILY, (has_both_families == Some(false)).then_some("true")),
        (NETWORK, network.as_deref()),
        (DATA_SOURCE, data_source.as_deref()),
    ];
    let mut annotations: BTreeMap<_, _> =
        written.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned()))).collect();
    let is = |live: &Object<StatefulSetFact>, key: &str, value: &str| live.annotation(key) == Some(value);
    if let Some(live) = live {
        let new_family = is(live, LACKS_A_FAMILY, "true") && has_both_families == Some(true);
        let same = is(live, INPUTS, &inputs) && is(live, ENDPOINT, &endpoint) && !new_family;
        if !is(live, ENDPOINT, &endpoint) || (same && is(live, MOVED, "true")) {
            annotations.insert(MOVED.to_owned(), "true".to_owned());
        }
        // A cluster that wakes up has no pod that would restart.
        if held_back || (same && !is(live, RENDERED, &rendered) && live.fact.replicas > 0) {
            let mut kept = Template::of(live);
            // A stored StatefulSet may lack the record of the data source, which is one of the inputs.
            if is(live, INPUTS, &inputs) {
                kept.annotations.extend(annotations.remove_entry(DATA_SOURCE));
            }
            return Some(kept);
        }
        // The successor of a StatefulSet owns what others have added, so an apply without that would remove it.
        if same && live.fact.recorded && has_additions(&live.fact.template(), &body) {
            let mut kept = Template::of(live);
            kept.annotations.remove(RENDERED);
            return Some(kept);
        }
        return Some(Template { body, annotations, is_new: !same });
    }
    (!held_back).then_some(Template { body, annotations, is_new: true })
}

/// Whether a stored template has more than the one that was applied and the defaults of the API server. A default that is
/// not listed here counts as an addition, which restarts nothing.
fn has_additions(stored: &Value, applied: &Value) -> bool {
    const DEFAULTS: &str = "creationTimestamp defaultMode dnsPolicy restartPolicy schedulerName scheme serviceAccount \
        successThreshold terminationGracePeriodSeconds terminationMessagePath terminationMessagePolicy";
    match (stored, applied) {
        (Value::Object(stored), applied) => stored.iter().any(|(key, value)| {
            (applied.get(key).is_some() || !DEFAULTS.split(' ').any(|name| name == key))
                && has_additions(value, &applied[key])
        }),
        (Value::Array(stored), applied) => {
            stored.iter().enumerate().any(|(index, value)| has_additions(value, &applied[index]))
        }
        (_, applied) => applied.is_null(),
    }
}

/// Whether this is still the pod template of the Go implementation.
pub fn stays(template: &Template) -> bool {
    template.annotations.get(LAYOUT).is_some_and(|layout| layout == KEPT)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn candidate(inputs: &str, endpoint: &str, body: &Value) -> Candidate {
        Candidate {
            inputs: inputs.into(),
            endpoint: endpoint.into(),
            has_both_families: None,
            trusted_cas: "a".into(),
            network: None,
            data_source: None,
            body: body.clone(),
            held_back: false,
        }
    }

    fn live(template: &Template) -> Object<StatefulSetFact> {
        let fact = StatefulSetFact {
            replicas: 1,
            template: template.body.to_string(),
            ..StatefulSetFact::default()
        };
        Object { annotations: template.annotations.clone(), fact, ..Object::default() }
    }

    /// H-28.
    #[test]
    fn a_release_that_builds_another_template_keeps_the_one_that_runs() {
        let first = choose(None, candidate("i", "e", &json!({"probe": 1}))).unwrap();
        let kept = choose(Some(&live(&first)), candidate("i", "e", &json!({"probe": 2}))).unwrap();
        assert_eq!(
            (kept.body, kept.annotations, kept.is_new),
            (json!({"probe": 1}), first.annotations, false)
        );
    }

    /// H-28, H-38.
    #[test]
    fn a_change_by_the_user_or_a_new_address_makes_a_new_template() {
        let first = choose(None, candidate("i", "e", &json!({"probe": 1}))).unwrap();
        for (inputs, endpoint) in [("j", "e"), ("i", "f")] {
            let new = choose(Some(&live(&first)), candidate(inputs, endpoint, &json!({"probe": 2}))).unwrap();
            assert!(new.is_new && new.body == json!({"probe": 2}));
        }
    }

    /// H-9.
    #[test]
    fn while_a_template_is_held_back_the_running_one_stays_and_none_is_created() {
        let first = choose(None, candidate("i", "e", &json!({"probe": 1}))).unwrap();
        let held_back = Candidate { held_back: true, ..candidate("j", "f", &json!({"probe": 2})) };
        assert_eq!(choose(Some(&live(&first)), held_back.clone()).unwrap().body, json!({"probe": 1}));
        assert_eq!(choose(None, held_back), None);
    }
}
