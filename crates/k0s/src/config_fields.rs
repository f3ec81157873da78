//! What k0s would reject or ignore in a configuration, found before any object is changed (K0S-7). No message quotes a
//! value, because it may be a password.

#[cfg(test)]
mod differential;
mod formats;
mod left_out;
mod table;
mod values;

use cluster_api::ValidationError;
use serde_json::{Map, Value};

use crate::features::is_reached;
use crate::{ClusterConfig, ConfigError, Version};
pub use formats::is_host;
pub(crate) use formats::range;
use table::{DOCUMENT, Fields, NEWEST_MINOR, SPEC, Type, each};

/// What is wrong with a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// k0s does not know its name.
    Name,
    /// The field's type.
    Type,
    /// The field's value.
    Value,
    /// The field is missing, unless the network of a Cluster still supplies it.
    MissingRange,
    /// The field is left out of the file, or k0s starts with it or is too new for us to know.
    Doubt,
}

impl ClusterConfig {
    /// The first flaws of this configuration for a version of k0s.
    pub fn flaws(&self, version: &Version) -> Vec<(Flaw, ConfigError)> {
        let mut check = Check::new(version);
        for error in self.clone().leave_out_unreadable(false) {
            check.report(Flaw::Doubt, &error.path, error.why);
        }
        check.keys("", &self.0, DOCUMENT, Some(Flaw::Name));
        values::check(self, &mut check);
        check.found
    }
}

/// Gives the known fields of a whole configuration their usual letter case. k0s reads them in any case, but our values
/// must replace those of the user, and the ClusterConfig object in a cluster drops fields in another case.
pub(crate) fn respell(config: &mut Map<String, Value>) {
    respell_keys(config, &[("spec", Type::Keys(SPEC))]);
}

fn respell_keys(found: &mut Map<String, Value>, known: Fields) {
    for (name, type_) in each(known) {
        if !found.contains_key(name)
            && let Some(key) = found.keys().find(|key| key.eq_ignore_ascii_case(name)).cloned()
            && let Some(value) = found.shift_remove(&key)
        {
            found.insert(name.to_owned(), value);
        }
        // Only k0s reads this section, and its spelling is in the digests of running pods (H-28).
        if let Some(value) = found.get_mut(name).filter(|_| name != "controlPlaneLoadBalancing") {
            respell_value(value, type_);
        }
    }
}

fn respell_value(value: &mut Value, type_: &Type) {
    match (type_, value) {
        (Type::Since(_, inner) | Type::Lenient(inner), value) => respell_value(value, inner),
        (Type::Keys(known), Value::Object(found)) => respell_keys(found, known),
        (Type::List(inner), Value::Array(items)) => {
            for item in items {
                respell_value(item, inner);
            }
        }
        _ => {}
    }
}

struct Check<'a> {
    version: &'a Version,
    found: Vec<(Flaw, ConfigError)>,
}

impl<'a> Check<'a> {
    fn new(version: &'a Version) -> Self {
        Self { version, found: Vec::new() }
    }

    fn since(&self, minor: u32) -> bool {
        is_reached(&[(minor, 0, 0)], self.version)
    }

    fn is_too_new(&self) -> bool {
        self.since(NEWEST_MINOR + 1)
    }

    /// Each kind of flaw has its own limit, so that warnings cannot crowd out an error.
    fn report(&mut self, flaw: Flaw, path: &str, why: impl Into<String>) {
        if self.found.iter().filter(|(other, _)| *other == flaw).count() < ValidationError::MOST
            && self.found.iter().all(|(_, error)| error.path != path)
        {
            self.found.push((flaw, ConfigError { path: path.to_owned(), why: why.into() }));
        }
    }

    /// `unknown` is what an unknown name means here.
    fn keys(&mut self, prefix: &str, found: &Map<String, Value>, known: Fields, unknown: Option<Flaw>) {
        for (key, value) in found {
            let path = format!("{prefix}{key}");
            match (each(known).find(|(name, _)| name.eq_ignore_ascii_case(key)), unknown) {
                (Some((name, _)), Some(flaw)) if name != key && found.contains_key(name) => {
                    // Elsewhere the manager could act on another value than k0s, such as another database.
                    let flaw = if prefix.starts_with("spec.extensions.") { Flaw::Doubt } else { flaw };
                    self.report(flaw, &path, format!("is the same field as {name}; remove one of them"));
                }
                (Some((_, type_)), _) => self.value(&path, value, type_, unknown),
                _ if key == "interval" || key == "podSecurityPolicy" => {
                    self.report(Flaw::Doubt, &path, "has no effect in k0s any more; remove it");
                }
                (_, Some(_)) if self.is_too_new() => {
                    let why = format!(
                        "is unknown up to k0s v1.{NEWEST_MINOR}, and is passed to {} unchecked; check its spelling",
                        self.version
                    );
                    self.report(Flaw::Doubt, &path, why);
                }
                _ => self.unknown(&path, unknown, "check its spelling, or remove it"),
            }
        }
    }

    fn unknown(&mut self, path: &str, flaw: Option<Flaw>, remedy: &str) {
        // k0s decodes these sections by functions of their own, which skip unknown names.
        let is_ignored = path.starts_with("spec.storage.")
            || path.starts_with("spec.network.")
            || (path.starts_with("spec.api.") && self.since(30));
        if let Some(flaw) = flaw {
            let flaw = if is_ignored { Flaw::Doubt } else { flaw };
            self.report(flaw, path, format!("k0s {} does not know this field; {remedy}", self.version));
        }
    }

    fn value(&mut self, path: &str, value: &Value, type_: &Type, unknown: Option<Flaw>) {
        match (type_, value) {
            (Type::Any, _)
            | (_, Value::Null)
            | (Type::Text, Value::String(_))
            | (Type::Bool, Value::Bool(_)) => {}
            (Type::Since(rows, _), _) if !is_reached(rows, self.version) => {
                self.unknown(path, unknown, "remove it, or use a later version");
            }
            (Type::Before(minor, _), _) if self.since(*minor) => self.unknown(path, unknown, "remove it"),
            (Type::Since(_, inner) | Type::Before(_, inner), _) => self.value(path, value, inner, unknown),
            (Type::Lenient(inner), _) => self.value(path, value, inner, Some(Flaw::Doubt)),
            (Type::Unlisted(inner), _) => self.value(path, value, inner, None),
            (Type::Keys(known), Value::Object(found)) => {
                self.keys(&format!("{path}."), found, known, unknown);
            }
            (Type::Map(inner), Value::Object(found)) => {
                for (key, value) in found {
                    self.value(&format!("{path}.{key}"), value, inner, unknown);
                }
            }
            (Type::List(inner), Value::Array(items)) => {
                for (index, item) in items.iter().enumerate() {
                    self.value(&format!("{path}[{index}]"), item, inner, unknown);
                }
            }
            (Type::Integer(least, most), Value::Number(number)) => {
                match number.to_string().trim_end_matches(".0").parse() {
                    Ok(number) if (*least..=*most).contains(&number) => {}
                    Ok(_) => self.report(Flaw::Value, path, format!("must be between {least} and {most}")),
                    Err(_) => self.report(Flaw::Type, path, "must be a whole number"),
                }
            }
            (Type::Timeout, _) => {
                let in_nanoseconds =
                    !self.since(30) || (value.is_number() && is_reached(&[(30, 5, 0)], self.version));
                let type_ = if in_nanoseconds { Type::Integer(i64::MIN, i64::MAX) } else { Type::Duration };
                self.value(path, value, &type_, unknown);
            }
            (Type::Duration, Value::String(text)) => {
                if !formats::is_duration(text) {
                    self.report(
                        Flaw::Value,
                        path,
                        "must be a duration such as 90s or 1h30m; the largest unit is h",
                    );
                }
            }
            // Older versions read worker profiles only after they have started.
            _ if unknown.is_none() && !self.since(34) => {
                self.report(Flaw::Doubt, path, wrong_type(type_, value));
            }
            _ => self.report(Flaw::Type, path, wrong_type(type_, value)),
        }
    }
}

fn wrong_type(type_: &Type, found: &Value) -> String {
    let desired = match type_ {
        Type::Text => "a string",
        Type::Bool => "true or false",
        Type::Integer(..) => "a number",
        Type::Duration => "a duration such as 90s",
        Type::List(_) => "a list",
        _ => "an object",
    };
    let remedy = match (type_, found) {
        (Type::Text, Value::Number(_) | Value::Bool(_)) => "; put it in quotes",
        (Type::Text, Value::Object(_)) => "; to pass YAML as text, write | after the colon",
        (Type::Bool | Type::Integer(..), Value::String(_)) => "; write it without quotes",
        _ => "",
    };
    format!("must be {desired}, not {}{remedy}", type_of(found))
}

/// The type of a value, for messages.
pub(crate) fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn unknown_fields(spec: &Map<String, Value>, version: &Version) -> Vec<ConfigError> {
        let mut check = Check::new(version);
        check.keys("spec.", spec, SPEC, Some(Flaw::Name));
        check.found.into_iter().map(|(_, error)| error).collect()
    }

    fn errors(spec: &Value, version: &str) -> Vec<String> {
        unknown_fields(spec.as_object().unwrap(), &version.parse().unwrap())
            .into_iter()
            .map(|error| error.path)
            .collect()
    }

    #[test]
    fn k0s7_a_field_of_a_later_version_is_reported_with_its_path() {
        let raw = json!({ "api": { "rawArgs": ["--v=2"] } });
        assert_eq!(errors(&raw, "v1.33.13+k0s.0"), ["spec.api.rawArgs"]);
        assert!(errors(&raw, "v1.34.1+k0s.0").is_empty());
        let konnectivity = json!({ "konnectivity": { "externalAddress": "h" } });
        assert_eq!(errors(&konnectivity, "v1.32.9+k0s.0"), ["spec.konnectivity.externalAddress"]);
        assert!(errors(&konnectivity, "v1.32.10+k0s.0").is_empty());
        let metrics = json!({ "metricsServer": { "patches": [] } });
        assert_eq!(errors(&metrics, "v1.35.7+k0s.0"), ["spec.metricsServer"]);
        assert!(errors(&metrics, "v1.36.3+k0s.0").is_empty());
        assert_eq!(errors(&json!({ "patches": [] }), "v1.36.3+k0s.0"), ["spec.patches"]);
    }

    #[test]
    fn k0s7_a_misspelt_field_and_a_wrong_type_are_reported() {
        let spec = json!({
            "netwrok": {}, "network": { "provider": "calico", "podCIDRs": "x", "calico": { "mtu": 1 } },
            "workerProfiles": [{ "name": "a", "vals": {} }, 3], "telemetry": true, "storage": null,
        });
        assert_eq!(
            errors(&spec, "v1.36.3+k0s.1"),
            [
                "spec.netwrok",
                "spec.network.podCIDRs",
                "spec.workerProfiles[0].vals",
                "spec.workerProfiles[1]",
                "spec.telemetry"
            ]
        );
        let error = &unknown_fields(spec.as_object().unwrap(), &"v1.36.3+k0s.1".parse().unwrap())[0];
        assert_eq!(
            error.to_string(),
            "spec.netwrok: k0s v1.36.3+k0s.1 does not know this field; check its spelling, or remove it"
        );
    }

    #[test]
    fn the_number_of_errors_is_limited() {
        let keys: Map<_, _> = (0..1000).map(|number| (number.to_string(), json!(0))).collect();
        for spec in [json!({ "workerProfiles": vec![0; 1000] }), json!({ "api": keys })] {
            assert_eq!(errors(&spec, "v1.36.3+k0s.0").len(), ValidationError::MOST);
        }
    }

    #[test]
    fn a_field_may_have_any_letter_case_but_must_not_be_given_twice() {
        let mut config =
            json!({ "spec": { "Storage": { "kine": { "datasource": "a", "extraArgs": { "X": "1" } } } } });
        assert!(errors(&config["spec"], "v1.36.3+k0s.0").is_empty());
        respell(config.as_object_mut().unwrap());
        assert_eq!(
            config["spec"],
            json!({ "storage": { "kine": { "dataSource": "a", "extraArgs": { "X": "1" } } } })
        );
        config["spec"]["storage"]["kine"]["datasource"] = "b".into();
        respell(config.as_object_mut().unwrap());
        assert_eq!(errors(&config["spec"], "v1.36.3+k0s.0"), ["spec.storage.kine.datasource"]);
    }

    #[test]
    fn a_value_of_a_wrong_type_is_not_quoted_because_it_may_contain_a_password() {
        let spec = json!({ "storage": { "kine": "postgres://user:password@host/db" } });
        let error = &unknown_fields(spec.as_object().unwrap(), &"v1.36.3+k0s.1".parse().unwrap())[0];
        assert_eq!(error.to_string(), "spec.storage.kine: must be an object, not a string");
    }
}
