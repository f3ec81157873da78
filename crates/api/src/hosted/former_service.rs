//! Settings of the Service that the Go implementation keeps in annotations, because its v1beta2 has no fields for them.
//! Without them, an internal load balancer could become a public one.

use std::collections::BTreeMap;

use cluster_api::ValidationError;
use serde::de::DeserializeOwned;

use super::HostedControlPlaneSpec;

const PREFIX: &str = "k0smotron.io/conversion-dropped-service.";
/// The API server stores no longer annotations, but anybody can send them to the webhook.
const LONGEST: usize = 256 * 1024;

/// Those of the annotations of an object that have such settings.
pub fn former_service_annotations(all: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    all.iter()
        .filter(|(key, _)| key.starts_with(PREFIX))
        .map(|(key, text)| (key.clone(), text.clone()))
        .collect()
}

impl HostedControlPlaneSpec {
    /// Adds what the fields do not set from the annotations of the object. Returns an error for each of these that
    /// cannot be read.
    pub fn add_former_service(&mut self, annotations: &BTreeMap<String, String>) -> Vec<ValidationError> {
        let mut errors = Vec::new();
        for (key, text) in annotations {
            let Some(field) = key.strip_prefix(PREFIX) else { continue };
            let service = self.service.get_or_insert_default();
            let added = match field {
                "labels" => add(&mut service.labels, text),
                "annotations" => add(&mut service.annotations, text),
                "externalTrafficPolicy" => fill(&mut service.external_traffic_policy, text),
                "loadBalancerClass" => fill(&mut service.load_balancer_class, text),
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
    use serde_json::json;

    use super::*;

    fn service(texts: &[(&str, &str)]) -> (serde_json::Value, String) {
        let mut spec = HostedControlPlaneSpec::default();
        let annotations = texts.iter().map(|(field, text)| (format!("{PREFIX}{field}"), (*text).to_owned()));
        let errors = spec.add_former_service(&annotations.collect());
        (json!(spec.service), ValidationError::join(&errors))
    }

    #[test]
    fn each_setting_is_read_as_json_of_a_limited_length() {
        let texts = [("externalTrafficPolicy", r#""Local""#), ("loadBalancerClass", r#""internal""#)];
        let expected = json!({"externalTrafficPolicy": "Local", "loadBalancerClass": "internal"});
        assert_eq!(service(&texts), (expected, String::new()));
        let long = json!({"a": "b".repeat(LONGEST)}).to_string();
        assert!(
            service(&[("labels", &long)]).1.ends_with("spec.service.labels; remove it and set that field")
        );
    }
}
