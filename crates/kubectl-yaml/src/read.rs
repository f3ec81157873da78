//! From text to values.

use std::collections::{HashMap, HashSet};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, ScanError, Span, Tag};

use crate::scalar::resolve;

/// Values are copied and dropped recursively. The API server stores no more than half of this depth for us.
const DEEPEST: usize = 200;
/// A text counts as one more value for this many bytes, which is about what a value needs in memory.
const BYTES_OF_A_VALUE: usize = 64;
/// Enough for the certificates of a thousand clusters. A manager reads kubeconfigs that tenants write.
const VALUES_OF_A_KUBECONFIG: usize = 250_000;

/// Why a text cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {why}")]
pub struct Error {
    /// Counts from 1.
    pub line: usize,
    pub why: String,
}

/// What a text contains.
#[derive(Debug, Default)]
pub struct Documents {
    /// One value for each document that is not empty.
    pub values: Vec<Value>,
    /// The first line that repeats a key of its mapping. The last value of a key counts.
    pub repeated_key: Option<usize>,
}

/// Reads a text that has at most this many values, with its aliases expanded.
pub fn read(text: &str, most_values: usize) -> Result<Documents, Error> {
    let mut reader = Reader { most_values, ..Reader::default() };
    let values = reader.documents(text)?;
    Ok(Documents { values, repeated_key: reader.repeated_key })
}

/// Why a kubeconfig cannot be read. It quotes no value, because that may be a credential.
#[derive(Debug, thiserror::Error)]
pub enum KubeconfigError {
    /// The text is no YAML.
    #[error(transparent)]
    Text(#[from] Error),
    /// The value at this path does not fit.
    #[error(
        "the field {0} is incomplete or has the wrong type; correct it, and put text that looks like a number in quotes"
    )]
    Field(serde_path_to_error::Path),
}

/// Reads a kubeconfig. As for Go, a field that is `null` is not set, and a name that is not set is empty.
pub fn kubeconfig<T: DeserializeOwned>(text: &str) -> Result<T, KubeconfigError> {
    let first = read(text, VALUES_OF_A_KUBECONFIG)?.values.into_iter().next();
    let mut file = first.unwrap_or_else(|| Map::new().into());
    remove_nulls(&mut file);
    for list in ["clusters", "users", "contexts"] {
        let entries = file.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        for entry in entries.filter_map(Value::as_object_mut) {
            entry.entry("name").or_insert("".into());
            if let Some(Value::Object(context)) = entry.get_mut("context") {
                context.entry("cluster").or_insert("".into());
            }
        }
    }
    serde_path_to_error::deserialize(file).map_err(|error| KubeconfigError::Field(error.path().clone()))
}

fn remove_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Object(fields) => {
            // The client library needs this field, whatever it contains.
            fields.retain(|key, field| !field.is_null() || key == "extension");
            fields.values_mut().for_each(remove_nulls);
        }
        _ => {}
    }
}

type Events<'e, 'a> = &'e mut dyn Iterator<Item = Result<(Event<'a>, Span), ScanError>>;

#[derive(Default)]
struct Reader {
    anchors: HashMap<usize, Value>,
    repeated_key: Option<usize>,
    line: usize,
    spent: usize,
    most_values: usize,
}

impl Reader {
    fn documents(&mut self, text: &str) -> Result<Vec<Value>, Error> {
        let (mut events, mut values) = (Parser::new_from_str(text), Vec::new());
        while let Some(event) = self.next(&mut events)? {
            values.extend(Some(self.node(event, &mut events, 0)?).filter(|it| !it.is_null()));
        }
        Ok(values)
    }

    /// The beginning of the next node; `None` at the end of a list, a mapping or the text.
    fn next<'a>(&mut self, events: Events<'_, 'a>) -> Result<Option<Event<'a>>, Error> {
        for next in events {
            let (event, span) =
                next.map_err(|error| Error { line: error.marker().line(), why: error.info() })?;
            self.line = span.start.line();
            match event {
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } => break,
                event if event.is_node() => return Ok(Some(event)),
                _ => {}
            }
        }
        Ok(None)
    }

    fn node<'a>(&mut self, event: Event<'a>, events: Events<'_, 'a>, depth: usize) -> Result<Value, Error> {
        let anchor = event.anchor_id();
        self.count(&Value::Null, depth)?;
        let value = match event {
            Event::Scalar { value, style, tag, .. } => self.scalar(&value, style, tag.as_deref())?,
            Event::SequenceStart { .. } => {
                let mut items = Vec::new();
                while let Some(event) = self.next(events)? {
                    items.push(self.node(event, events, depth + 1)?);
                }
                Value::Array(items)
            }
            Event::MappingStart { .. } => self.mapping(events, depth + 1)?.into(),
            alias => {
                let value = alias.alias_id().and_then(|id| self.anchors.get(&id)).cloned();
                let value = value.ok_or_else(|| self.error("an alias is part of its own anchor"))?;
                self.count(&value, depth)?;
                value
            }
        };
        if let Some(anchor) = anchor {
            self.count(&value, depth)?;
            self.anchors.insert(anchor, value.clone());
        }
        Ok(value)
    }

    fn scalar(&mut self, text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Result<Value, Error> {
        self.spend(text.len())?;
        let is_resolved = match tag.map(|it| it.suffix_in_namespace("tag:yaml.org,2002:")) {
            None => matches!(style, ScalarStyle::Plain { .. }),
            Some(Some(name)) if name == "binary" => {
                let bytes = BASE64_STANDARD.decode(text.replace(['\r', '\n'], ""));
                let bytes = bytes.map_err(|_| self.error("a !!binary value is not base64"))?;
                return Ok(String::from_utf8_lossy(&bytes).into());
            }
            Some(name) => matches!(name.as_deref(), Some("bool" | "int" | "float" | "null")),
        };
        let value = if is_resolved { resolve(text) } else { Some(text.into()) };
        value.ok_or_else(|| self.error("Kubernetes has no infinite numbers; put the value in quotes"))
    }

    fn mapping(&mut self, events: Events<'_, '_>, depth: usize) -> Result<Map<String, Value>, Error> {
        let (mut fields, mut written) = (Map::new(), HashSet::new());
        while let Some(event) = self.next(events)? {
            let is_merge = matches!(event.scalar(), Some(("<<", ScalarStyle::Plain { .. })));
            let key = match self.node(event, events, depth)? {
                Value::String(key) => key,
                key @ (Value::Bool(_) | Value::Number(_)) => key.to_string(),
                _ => {
                    return Err(
                        self.error("a key is not a text; put it in quotes, or render the template first")
                    );
                }
            };
            if !is_merge && !written.insert(key.clone()) {
                self.repeated_key.get_or_insert(self.line);
            }
            let event = self.next(events)?.ok_or_else(|| self.error("a key has no value"))?;
            let value = self.node(event, events, depth)?;
            if !is_merge {
                fields.insert(key, value);
                continue;
            }
            // Unlike the standard, Go lets a merge replace the keys before it.
            let sources = if let Value::Array(sources) = value { sources } else { vec![value] };
            for source in sources.into_iter().rev() {
                let Value::Object(source) = source else { return Err(self.error("<< needs mappings")) };
                fields.extend(source);
            }
        }
        Ok(fields)
    }

    /// Counts a value that is copied to this depth.
    fn count(&mut self, value: &Value, depth: usize) -> Result<(), Error> {
        if depth > DEEPEST {
            return Err(self.error(&format!("the nesting exceeds the limit of {DEEPEST} levels")));
        }
        self.spend(BYTES_OF_A_VALUE + value.as_str().map_or(0, str::len))?;
        for (key, field) in value.as_object().into_iter().flatten() {
            self.spend(key.len())?;
            self.count(field, depth + 1)?;
        }
        value.as_array().into_iter().flatten().try_for_each(|item| self.count(item, depth + 1))
    }

    fn spend(&mut self, bytes: usize) -> Result<(), Error> {
        self.spent += bytes;
        if self.spent / BYTES_OF_A_VALUE > self.most_values {
            let why =
                format!("with its aliases, the document exceeds the limit of {} values", self.most_values);
            return Err(self.error(&why));
        }
        Ok(())
    }

    fn error(&self, why: &str) -> Error {
        Error { line: self.line, why: why.to_owned() }
    }
}
