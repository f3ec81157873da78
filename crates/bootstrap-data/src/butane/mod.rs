//! Translating a Butane document into an Ignition config.
//!
//! A mistake in a config stops the first boot of a host, where nobody sees why. So this also refuses the usual
//! mistakes that Ignition would refuse, and unknown keys, about which Butane only warns.

mod dialect;
mod keys;
mod mounts;
mod read;
mod rules;

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

pub(crate) use dialect::Dialect;

/// A mistake in a document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The path of the key, such as `storage.files[0].mode`; empty if it concerns the whole document.
    pub path: String,
    /// The field's value; empty where it is absent or may be secret.
    pub value: String,
    /// What is wrong and how to correct it.
    pub remedy: String,
}

impl Problem {
    fn new(path: impl Into<String>, value: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { path: path.into(), value: value.into(), remedy: remedy.into() }
    }

    /// This problem, for a document that is the value of `field`.
    pub(crate) fn below(self, field: &str) -> Self {
        Self { path: join(field, &self.path), ..self }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.path.is_empty() {
            write!(f, "{}: ", self.path)?;
        }
        if !self.value.is_empty() {
            write!(f, "{:?}: ", self.value)?;
        }
        f.write_str(&self.remedy)
    }
}

/// Nobody reads more problems of one document.
const MOST_PROBLEMS: usize = 20;

/// The Ignition config that a Butane document means. A text that is an Ignition config already is only checked.
pub fn translate(text: &str) -> Result<Value, Vec<Problem>> {
    if text.len() > read::LARGEST {
        return Err(vec![Problem::new("", "", read::TOO_LARGE)]);
    }
    if let Ok(config) = serde_json::from_str::<Value>(text)
        && config.get("ignition").is_some()
        && config.get("variant").is_none()
    {
        return check_json(text, &config).map(|()| config);
    }
    let dialect = read::dialect(text).map_err(|problem| vec![problem])?;
    let mut config = read::document(text, dialect)?;
    config["ignition"]["version"] = json!(dialect.ignition_version());
    let mut problems = rules::problems(&config, dialect.spec);
    problems.extend(dialect.unsupported(&config));
    problems.extend(mounts::add_units(&mut config, dialect));
    for problem in &mut problems {
        problem.path = keys::in_butane(&problem.path);
    }
    none_of(problems).map(|()| config)
}

fn check_json(text: &str, config: &Value) -> Result<(), Vec<Problem>> {
    let version = config["ignition"]["version"].as_str().unwrap_or_default();
    let spec = dialect::spec_of(version).map_err(|problem| vec![problem])?;
    let (_, unknown) = ignition_config::Config::parse_str(text)
        .map_err(|why| vec![Problem::new("", "", format!("is not a valid Ignition config: {why}"))])?;
    let unknown = unknown.into_iter().map(|warning| match warning {
        ignition_config::Warning::UnusedKey(path) => {
            let path = path.split('.').skip(1).fold(String::new(), |path, part| {
                if part.parse::<usize>().is_ok() { format!("{path}[{part}]") } else { join(&path, part) }
            });
            Problem::new(path, "", format!("is not a key of Ignition {version}; correct or remove it"))
        }
        other => Problem::new("", "", other.to_string()),
    });
    none_of(unknown.chain(rules::problems(config, spec)).collect())
}

fn none_of(mut problems: Vec<Problem>) -> Result<(), Vec<Problem>> {
    problems.truncate(MOST_PROBLEMS);
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

fn join(parent: &str, child: &str) -> String {
    let dot = if parent.is_empty() || child.is_empty() { "" } else { "." };
    format!("{parent}{dot}{child}")
}

/// The values at a pattern such as `storage.files[].mode`, each with its path.
fn select<'a>(config: &'a Value, pattern: &str) -> Vec<(String, &'a Value)> {
    let mut found = vec![(String::new(), config)];
    for part in pattern.split('.') {
        let key = part.trim_end_matches("[]");
        let values = found.into_iter().filter_map(|(path, value)| Some((join(&path, key), value.get(key)?)));
        found = values.filter(|(_, value)| !value.is_null()).collect();
        if key != part {
            let items = |(path, list): (String, &'a Value)| {
                let items = list.as_array().into_iter().flatten().enumerate();
                items.map(move |(index, item)| (format!("{path}[{index}]"), item))
            };
            found = found.into_iter().flat_map(items).collect();
        }
    }
    found
}

/// The text of a value; empty if it is none.
fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Whether a value says anything: it is not absent, and not an empty text, list or mapping.
fn is_set(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => fields.values().any(is_set),
        Value::Bool(_) | Value::Number(_) => true,
    }
}

pub(crate) fn data_url(media_type: &str, content: impl AsRef<[u8]>) -> String {
    format!("data:{media_type};base64,{}", STANDARD.encode(content))
}

/// An absolute path without `.`, `..` and needless slashes, which Ignition refuses; `None` if it is not absolute.
pub fn clean_path(path: &str) -> Option<String> {
    let mut parts = Vec::new();
    for part in path.strip_prefix('/')?.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            name => parts.push(name),
        }
    }
    Some(format!("/{}", parts.join("/")))
}
