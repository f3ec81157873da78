//! Settings of the Service that the Go implementation keeps in annotations, because its v1beta2 has no fields for them.
//! Without them, an internal load balancer could become a public one.

use std::collections::BTreeMap;

use cluster_api::ValidationError;
use serde::de::DeserializeOwned;

use super::{HostedControlPlaneSpec, ServiceType};

/// How the annotations of a Cluster begin that hold a field of the former Service as JSON. Its name follows.
const PREFIX: &str = "k0smotron.io/conversion-dropped-service.";
/// The API server stores no longer annotations, but anybody can send them to the webhook.
const LONGEST: usize = 256 * 1024;

/// The annotations of an object that hold settings of the former Service.
pub fn former_service_annotations(all: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    all.iter()
        .filter(|(key, _)| key.starts_with(PREFIX))
        .map(|(key, text)| (key.clone(), text.clone()))
        .collect()
}

impl HostedControlPlaneSpec {
    /// Adds what the fields do not set from the annotations of the object, as far as the type of the Service allows it.
    /// Returns an error for each of these that cannot be read.
    pub fn add_former_service(&mut self, annotations: &BTreeMap<String, String>) -> Vec<ValidationError> {
        let (mut errors, type_) = (Vec::new(), self.service_type());
        for (key, text) in annotations {
            let Some(field) = key.strip_prefix(PREFIX) else { continue };
            let service = self.service.get_or_insert_default();
            let added = match field {
                "labels" => add(&mut service.labels, text),
                "annotations" => add(&mut service.annotations, text),
                "externalTrafficPolicy" if type_ != ServiceType::ClusterIp => {
                    fill(&mut service.external_traffic_policy, text)
                }
                "loadBalancerClass" if type_ == ServiceType::LoadBalancer => {
                    fill(&mut service.load_balancer_class, text)
                }
                _ => Some(()),
            };
            if added.is_none() {
                let remedy = format!(
                    "is not the JSON of a value for spec.service.{field}; remove it and set that field"
                );
                errors.push(
                    ValidationError::new(format!("metadata.annotations[{key}]"), "", remedy).tolerated(),
                );
            }
        }
        errors
    }

    /// A warning for each of these annotations that adds something. What is removed from a field would otherwise stay on
    /// the Service without a visible cause.
    pub(crate) fn former_service_advice(&self, annotations: &BTreeMap<String, String>) -> Vec<String> {
        let service = self.service.clone().unwrap_or_default();
        let advice = |field| {
            let (key, text) = annotations.get_key_value(&format!("{PREFIX}{field}"))?;
            let mut spec = Self { service: Some(service.clone()), ..Self::default() };
            spec.add_former_service(&[(key.clone(), text.clone())].into());
            (spec.service? != service).then(|| {
                format!("metadata.annotations[{key}] adds to spec.service.{field}; move there what you need, and remove it")
            })
        };
        // Each step copies the settings, so their number must not depend on the request.
        ["labels", "annotations", "externalTrafficPolicy", "loadBalancerClass"]
            .into_iter()
            .filter_map(advice)
            .collect()
    }
}

fn read<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_str(Some(text).filter(|text| text.len() <= LONGEST)?).ok()
}

fn fill<T: DeserializeOwned>(field: &mut Option<T>, text: &str) -> Option<()> {
    let value = read(text)?;
    *field = field.take().or(value);
    Some(())
}

/// Key by key, so that a user who adds one to the field does not lose the others.
fn add(field: &mut BTreeMap<String, String>, text: &str) -> Option<()> {
    for (key, value) in read::<BTreeMap<_, _>>(text)? {
        field.entry(key).or_insert(value);
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn spec(service: &Value) -> HostedControlPlaneSpec {
        serde_json::from_value(json!({"service": service})).unwrap()
    }

    fn annotations(texts: &[(&str, &str)]) -> BTreeMap<String, String> {
        texts.iter().map(|(field, text)| (format!("{PREFIX}{field}"), (*text).to_owned())).collect()
    }

    fn service(type_: &str, texts: &[(&str, &str)]) -> (Value, String) {
        let mut spec = spec(&json!({"type": type_}));
        let errors = spec.add_former_service(&annotations(texts));
        (json!(spec.service), ValidationError::join(&errors))
    }

    #[test]
    fn each_setting_is_read_as_json_of_a_limited_length_if_the_type_allows_it() {
        let texts = [("externalTrafficPolicy", r#""Local""#), ("loadBalancerClass", r#""internal""#)];
        let expected = json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local", "loadBalancerClass": "internal"});
        assert_eq!(service("LoadBalancer", &texts), (expected, String::new()));
        assert_eq!(service("ClusterIP", &texts), (json!({"type": "ClusterIP"}), String::new()));
        let long = json!({"a": "b".repeat(LONGEST)}).to_string();
        let (_, error) = service("ClusterIP", &[("labels", &long)]);
        assert!(error.ends_with("spec.service.labels; remove it and set that field"));
    }

    #[test]
    fn users_are_warned_about_an_annotation_that_has_more_than_its_field() {
        let former = annotations(&[("labels", r#"{"a":"1","b":"2"}"#)]);
        let advice = |labels: Value| spec(&json!({"labels": labels})).former_service_advice(&former).join("");
        assert_eq!(advice(json!({"a": "1", "b": "3"})), "");
        assert!(advice(json!({"a": "1"})).contains("dropped-service.labels] adds to spec.service.labels"));
    }
}
