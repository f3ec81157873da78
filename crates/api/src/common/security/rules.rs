//! Checks audit rules. The API server does not start with an invalid one, and ignores unknown fields.

use cluster_api::ValidationError;
use serde_json::{Value, json};

use super::Audit;
use crate::validation::text;

const PATH: &str = "spec.audit.rules";
/// The policy is copied into bootstrap data and annotations.
const MOST_BYTES: usize = 16 * 1024;
/// A first controller's bootstrap data already takes about 12 of EC2's 16 KiB.
const MOST_BYTES_ON_EC2: usize = 2 * 1024;

const LEVELS: [&str; 4] = ["None", "Metadata", "Request", "RequestResponse"];
const STAGES: [&str; 4] = ["RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"];

/// The resources whose bodies contain credentials, with the levels that log those bodies.
const CREDENTIALS: [(&str, &str, &[&str]); 3] = [
    ("", "secrets", &["Request", "RequestResponse"]),
    ("", "serviceaccounts/token", &["RequestResponse"]),
    ("authentication.k8s.io", "tokenreviews", &["Request", "RequestResponse"]),
];

enum Shape {
    Boolean,
    Text,
    /// Unlike RBAC, a policy compares verbs and namespaces literally.
    Literal,
    Resource,
    Group,
    Url,
    OneOf(&'static [&'static str]),
    List(&'static Shape),
    Object(&'static [(&'static str, Shape)]),
}

const TEXTS: Shape = Shape::List(&Shape::Text);
const RESOURCES: Shape = Shape::Object(&[
    ("group", Shape::Group),
    ("resources", Shape::List(&Shape::Resource)),
    ("resourceNames", TEXTS),
]);
const RULE: Shape = Shape::Object(&[
    ("level", Shape::OneOf(&LEVELS)),
    ("users", TEXTS),
    ("userGroups", TEXTS),
    ("verbs", Shape::List(&Shape::Literal)),
    ("resources", Shape::List(&RESOURCES)),
    ("namespaces", Shape::List(&Shape::Literal)),
    ("nonResourceURLs", Shape::List(&Shape::Url)),
    ("omitStages", Shape::List(&Shape::OneOf(&STAGES))),
    ("omitManagedFields", Shape::Boolean),
]);

impl Shape {
    fn errors(&self, path: &str, value: &Value) -> Vec<ValidationError> {
        let remedy = match (self, value) {
            (Self::Object(known), Value::Object(fields)) => {
                return fields
                    .iter()
                    .flat_map(|(name, value)| field_errors(known, path, name, value))
                    .collect();
            }
            (Self::List(shape), Value::Array(items)) => {
                let errors = |(index, item)| shape.errors(&format!("{path}[{index}]"), item);
                return items.iter().enumerate().flat_map(errors).collect();
            }
            (Self::Boolean, Value::Bool(_)) => return Vec::new(),
            (_, Value::String(word)) if self.allows(word) => return Vec::new(),
            (Self::Object(_), _) => r#"must be an object, such as {group: "", resources: [pods]}"#,
            (Self::List(_), _) => "must be a list; put it in brackets, or remove the field",
            (Self::Boolean, _) => "must be true or false",
            (Self::Literal, Value::String(_)) => {
                "matches nothing; use lowercase without *, or remove the field to match all"
            }
            (Self::Resource, Value::String(_)) => {
                "matches nothing; use the lowercase plural, such as secrets"
            }
            (Self::Text | Self::Literal | Self::Resource, _) => "must be a string; put it in quotes",
            (Self::Group, _) => {
                r#"must be one API group without version or wildcard, such as apps, or "" for the core group"#
            }
            (Self::Url, _) => "must begin with /, and may have * only at its end",
            (Self::OneOf(words), _) => &format!("must be one of {}", words.join(", ")),
        };
        vec![ValidationError::new(
            path,
            value.as_str().map_or_else(|| value.to_string(), str::to_owned),
            remedy,
        )]
    }

    fn allows(&self, word: &str) -> bool {
        match self {
            Self::Text => true,
            Self::Literal => !word.contains('*') && Self::Resource.allows(word),
            Self::Resource => !word.contains(char::is_uppercase),
            // Older API servers do not start with the group `*`.
            Self::Group => word.is_empty() || (word.len() <= 253 && text::is_name(word) && word != "core"),
            Self::Url => {
                word == "*"
                    || (word.starts_with('/') && !word.strip_suffix('*').unwrap_or(word).contains('*'))
            }
            Self::OneOf(words) => words.contains(&word),
            Self::Boolean | Self::List(_) | Self::Object(_) => false,
        }
    }
}

fn field_errors(known: &[(&str, Shape)], parent: &str, name: &str, value: &Value) -> Vec<ValidationError> {
    let path = format!("{parent}.{name}");
    if let Some((_, shape)) = known.iter().find(|(known, _)| *known == name) {
        return shape.errors(&path, value);
    }
    let names: Vec<_> = known.iter().map(|(name, _)| *name).collect();
    vec![ValidationError::new(path, "", format!("is unknown; use one of {}", names.join(", ")))]
}

fn list<'a>(object: &'a Value, field: &str) -> &'a [Value] {
    object[field].as_array().map_or(&[], Vec::as_slice)
}

fn has(object: &Value, field: &str) -> bool {
    !list(object, field).is_empty()
}

fn rule_errors(path: &str, rule: &Value) -> Vec<ValidationError> {
    let mut errors = RULE.errors(path, rule);
    let mut refuse =
        |field: &str, remedy: &str| errors.push(ValidationError::new(format!("{path}.{field}"), "", remedy));
    if rule.get("level").is_none() {
        refuse("level", &format!("is required; use one of {}", LEVELS.join(", ")));
    }
    if has(rule, "nonResourceURLs") && (has(rule, "resources") || has(rule, "namespaces")) {
        refuse("nonResourceURLs", "cannot be combined with resources or namespaces; write two rules");
    }
    for (index, entry) in list(rule, "resources").iter().enumerate() {
        if has(entry, "resourceNames") && !has(entry, "resources") {
            refuse(
                &format!("resources[{index}].resources"),
                "is required with resourceNames; name one, such as configmaps",
            );
        }
    }
    errors
}

/// Whether an entry of a rule's `resources` selects this resource or subresource.
fn selects(entry: &Value, group: &str, resource: &str) -> bool {
    let (parent, child) =
        resource.split_once('/').map_or((resource, None), |(parent, child)| (parent, Some(child)));
    let fits = |pattern: &str| {
        [resource, "*"].contains(&pattern)
            || pattern.strip_suffix("/*") == Some(parent)
            || (child.is_some() && pattern.strip_prefix("*/") == child)
    };
    entry["group"].as_str().unwrap_or_default() == group
        && (!has(entry, "resources") || list(entry, "resources").iter().filter_map(Value::as_str).any(fits))
}

/// The first rule with one of these levels that a request for the resource can reach.
fn first_to_log(rules: &[Value], group: &str, resource: &str, levels: &[&str]) -> Option<usize> {
    for (index, rule) in rules.iter().enumerate().filter(|(_, rule)| !has(rule, "nonResourceURLs")) {
        let selects_any = !has(rule, "resources");
        let entries = || list(rule, "resources").iter().filter(|entry| selects(entry, group, resource));
        if (selects_any || entries().next().is_some()) && levels.iter().any(|level| rule["level"] == *level) {
            return Some(index);
        }
        let is_narrowed = ["users", "userGroups", "verbs", "namespaces"].iter().any(|field| has(rule, field));
        if !is_narrowed && (selects_any || entries().any(|entry| !has(entry, "resourceNames"))) {
            break;
        }
    }
    None
}

impl Audit {
    fn bytes(&self) -> usize {
        json!(self.rules).to_string().len()
    }

    pub(super) fn errors(&self) -> Vec<ValidationError> {
        let bytes = self.bytes();
        if bytes > MOST_BYTES {
            return vec![ValidationError::new(
                PATH,
                "",
                format!("has {bytes} bytes as JSON; use at most {MOST_BYTES}"),
            )];
        }
        self.rules
            .iter()
            .enumerate()
            .flat_map(|(index, rule)| rule_errors(&format!("{PATH}[{index}]"), &json!(rule)))
            .collect()
    }

    /// What is allowed but unwise.
    pub(super) fn advice(&self, runs: super::Runs) -> Vec<String> {
        if !self.enabled || !self.errors().is_empty() {
            return Vec::new();
        }
        let rules: Vec<_> = self.rules.iter().map(|rule| json!(rule)).collect();
        let leaks = CREDENTIALS.into_iter().filter_map(|(group, resource, levels)| {
            let index = first_to_log(&rules, group, resource, levels)?;
            Some(format!(
                "{PATH}[{index}]: can log the credentials in {resource}; put {{level: Metadata, resources: [{{group: \
                 {group:?}, resources: [{resource}]}}]}} before it"
            ))
        });
        let size = (runs == super::Runs::OnMachine && self.bytes() > MOST_BYTES_ON_EC2).then(|| {
            format!(
                "{PATH}: adds {} bytes to the bootstrap data, which EC2 limits to 16 KiB; there, use at most {MOST_BYTES_ON_EC2}",
                self.bytes()
            )
        });
        leaks.chain(size).collect()
    }
}
