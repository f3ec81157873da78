//! The fields of ClusterConfig in each version of k0s. k0s does not start with an unknown field, so such a field is
//! reported before any object is changed (K0S-7).

use cluster_api::ValidationError;
use serde_json::{Map, Value};

use crate::{ConfigError, Feature, Version};

/// The possible values of a field.
enum Field {
    /// Anything. It is not checked here.
    Any,
    /// An object with these keys.
    Map(&'static [(&'static str, Field)]),
    /// A list of such objects.
    List(&'static [(&'static str, Field)]),
    /// The field exists only in versions with this feature.
    Since(Feature, &'static Field),
}

use Field::{Any, List, Map as Keys, Since};

const RAW_ARGS: Field = Since(Feature::RawArgs, &Any);
const CA: Field =
    Since(Feature::CaLifetime, &Keys(&[("expiresAfter", Any), ("certificatesExpireAfter", Any)]));
const COMPONENT: Field = Keys(&[("extraArgs", Any), ("rawArgs", RAW_ARGS)]);

/// The fields of `spec`.
const SPEC: &[(&str, Field)] = &[
    (
        "api",
        Keys(&[
            ("address", Any),
            ("onlyBindToAddress", Since(Feature::OnlyBindToAddress, &Any)),
            ("externalAddress", Any),
            ("port", Any),
            ("k0sApiPort", Any),
            ("sans", Any),
            ("extraArgs", Any),
            ("rawArgs", RAW_ARGS),
            ("ca", CA),
        ]),
    ),
    (
        "storage",
        Keys(&[
            ("type", Any),
            (
                "etcd",
                Keys(&[
                    ("peerAddress", Any),
                    ("extraArgs", Any),
                    ("rawArgs", RAW_ARGS),
                    ("ca", CA),
                    (
                        "externalCluster",
                        Keys(&[
                            ("endpoints", Any),
                            ("etcdPrefix", Any),
                            ("caFile", Any),
                            ("clientCertFile", Any),
                            ("clientKeyFile", Any),
                        ]),
                    ),
                ]),
            ),
            ("kine", Keys(&[("dataSource", Any), ("extraArgs", Any), ("rawArgs", RAW_ARGS)])),
        ]),
    ),
    (
        "network",
        Keys(&[
            ("provider", Any),
            ("podCIDR", Any),
            ("serviceCIDR", Any),
            ("clusterDomain", Any),
            ("primaryAddressFamily", Since(Feature::RawArgs, &Any)),
            ("dualStack", Keys(&[("enabled", Any), ("IPv6podCIDR", Any), ("IPv6serviceCIDR", Any)])),
            ("kubeProxy", Any),
            ("kuberouter", Any),
            ("calico", Any),
            ("coreDNS", Any),
            ("nodeLocalLoadBalancing", Any),
            ("controlPlaneLoadBalancing", Since(Feature::EtcdMember, &Any)),
        ]),
    ),
    (
        "konnectivity",
        Keys(&[
            ("agentPort", Any),
            ("adminPort", Any),
            ("externalAddress", Since(Feature::ExternalAddressWithPort, &Any)),
        ]),
    ),
    ("controllerManager", COMPONENT),
    ("scheduler", COMPONENT),
    ("workerProfiles", List(&[("name", Any), ("values", Any)])),
    ("featureGates", List(&[("name", Any), ("enabled", Any), ("components", Any)])),
    ("images", Any),
    ("extensions", Keys(&[("helm", Any), ("storage", Any)])),
    ("telemetry", Keys(&[("enabled", Any)])),
    (
        "installConfig",
        Keys(&[(
            "users",
            Keys(&[
                ("etcdUser", Any),
                ("kineUser", Any),
                ("konnectivityUser", Any),
                ("kubeAPIserverUser", Any),
                ("kubeSchedulerUser", Any),
            ]),
        )]),
    ),
    ("patches", Since(Feature::Patches, &Any)),
    // k0s accepts these two fields, but does not use them.
    ("interval", Any),
    ("podSecurityPolicy", Any),
];

/// Gives the known fields of a whole configuration their usual letter case. k0s reads them in any case, but our values
/// must replace those of the user, and the ClusterConfig object in a cluster drops fields in another case.
pub(crate) fn respell(config: &mut Map<String, Value>) {
    respell_keys(config, &[("spec", Keys(SPEC))]);
}

fn respell_keys(found: &mut Map<String, Value>, known: &[(&str, Field)]) {
    for (name, field) in known {
        if !found.contains_key(*name)
            && let Some(key) = found.keys().find(|key| key.eq_ignore_ascii_case(name)).cloned()
            && let Some(value) = found.shift_remove(&key)
        {
            found.insert((*name).to_owned(), value);
        }
        match (field, found.get_mut(*name)) {
            (Keys(known) | Since(_, Keys(known)), Some(Value::Object(inner))) => respell_keys(inner, known),
            (List(known), Some(Value::Array(items))) => {
                items.iter_mut().filter_map(Value::as_object_mut).for_each(|item| respell_keys(item, known));
            }
            _ => {}
        }
    }
}

/// An error for each of the first fields under `spec` that this version of k0s does not know. Some deeper fields, such as those of
/// `calico` and `extensions.helm`, are not checked here, but only by k0s at its start.
pub fn unknown_fields(spec: &Map<String, Value>, version: &Version) -> Vec<ConfigError> {
    let mut errors = Vec::new();
    judge_keys("spec", spec, SPEC, version, &mut errors);
    errors
}

fn judge_keys(
    path: &str,
    found: &Map<String, Value>,
    known: &'static [(&'static str, Field)],
    version: &Version,
    errors: &mut Vec<ConfigError>,
) {
    for (key, value) in found {
        if errors.len() >= ValidationError::MOST {
            return;
        }
        let path = format!("{path}.{key}");
        match known.iter().find(|(name, _)| name.eq_ignore_ascii_case(key)) {
            Some((name, _)) if name != key && found.contains_key(*name) => {
                errors.push(ConfigError {
                    path,
                    why: format!("is the same field as {name}; remove one of them"),
                });
            }
            Some((_, field)) => judge(&path, value, field, version, errors),
            None => errors.push(unknown(path, version, "check its spelling, or remove it")),
        }
    }
}

fn judge(path: &str, value: &Value, field: &'static Field, version: &Version, errors: &mut Vec<ConfigError>) {
    match (field, value) {
        (Any, _) | (_, Value::Null) => {}
        (Since(feature, _), _) if !feature.in_version(version) => {
            errors.push(unknown(path.to_owned(), version, "remove it, or use a later version"));
        }
        (Since(_, field), _) => judge(path, value, field, version, errors),
        (Keys(known), Value::Object(found)) => judge_keys(path, found, known, version, errors),
        (List(known), Value::Array(items)) => {
            for (index, item) in items.iter().enumerate() {
                if errors.len() >= ValidationError::MOST {
                    return;
                }
                let path = format!("{path}[{index}]");
                match item {
                    Value::Object(found) => judge_keys(&path, found, known, version, errors),
                    other => errors.push(wrong_type(path, other, "an object")),
                }
            }
        }
        (Keys(_), other) => errors.push(wrong_type(path.to_owned(), other, "an object")),
        (List(_), other) => errors.push(wrong_type(path.to_owned(), other, "a list")),
    }
}

fn unknown(path: String, version: &Version, remedy: &str) -> ConfigError {
    ConfigError { path, why: format!("k0s {version} does not know this field; {remedy}") }
}

/// The value itself may be the address of a database with its password, so only its type is named.
fn wrong_type(path: String, found: &Value, wanted: &str) -> ConfigError {
    ConfigError { path, why: format!("must be {wanted}, not {}", type_of(found)) }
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
        assert_eq!(errors(&json!({ "patches": [] }), "v1.35.7+k0s.0"), ["spec.patches"]);
        assert!(errors(&json!({ "patches": [] }), "v1.36.3+k0s.0").is_empty());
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
