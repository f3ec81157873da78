//! Reading the YAML of a Butane document into the JSON of Ignition.
//!
//! The key decides what a scalar means: `0644` is an octal number as a mode, and four characters as the content of a
//! file. So the document is read along the table of keys, and not into a tree of values first.

use std::fmt;

use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value, json};
use serde_saphyr::{NonFiniteFloatPolicy, UserMessageFormatter};

use super::keys::{self, Key, Shape};
use super::{Dialect, MOST_PROBLEMS, Problem, data_url, join, none_of};

/// A Secret holds no more. Aliases could make a small document a thousand times as large.
pub(super) const LARGEST: usize = 1 << 20;
pub(super) const TOO_LARGE: &str = "is larger than 1 MiB; let the host download large files with source";

fn options() -> serde_saphyr::Options {
    // The lines around an error may contain secrets, and `.inf` may be a string.
    serde_saphyr::options! { with_snippet: false, non_finite_float_policy: NonFiniteFloatPolicy::AsString }
}

fn unreadable(why: &serde_saphyr::Error) -> Problem {
    let why = why.render_with_formatter(&UserMessageFormatter);
    Problem::new("", "", format!("must be a Butane document in YAML: {why}"))
}

/// The variant and the version that a document names.
pub(super) fn dialect(text: &str) -> Result<Dialect, Problem> {
    #[derive(Deserialize)]
    struct Head {
        variant: Option<String>,
        version: Option<String>,
    }
    let head: Head = serde_saphyr::from_str_with_options(text, options()).map_err(|why| unreadable(&why))?;
    match (head.variant, head.version) {
        (Some(variant), Some(version)) => Dialect::find(&variant, &version),
        (variant, _) => Err(Problem::new(
            if variant.is_none() { "variant" } else { "version" },
            "",
            "is required; begin the Butane document with lines such as `variant: flatcar` and `version: 1.1.0`",
        )),
    }
}

/// The document with the keys of Ignition, and with data URLs in place of `inline`.
pub(super) fn document(text: &str, dialect: Dialect) -> Result<Value, Vec<Problem>> {
    let mut reading = Reading { dialect, problems: Vec::new(), size: 0, ended: false };
    let root = Node { shape: keys::DOCUMENT, path: String::new(), reading: &mut reading };
    let read =
        serde_saphyr::with_deserializer_from_str_with_options(text, options(), |yaml| root.deserialize(yaml));
    none_of(reading.problems)?;
    read.map_err(|why| vec![unreadable(&why)])
}

struct Reading {
    dialect: Dialect,
    problems: Vec<Problem>,
    /// The length of all scalars so far.
    size: usize,
    /// The problem that ends the reading is known.
    ended: bool,
}

impl Reading {
    fn report(&mut self, path: &str, value: &str, remedy: impl Into<String>) {
        if self.problems.len() < MOST_PROBLEMS {
            self.problems.push(Problem::new(path, value, remedy));
        }
    }

    /// The shape of a key, if it is one that we can translate.
    fn shape(&mut self, keys: &[Key], name: &str, path: &str) -> Option<Shape> {
        let dialect @ Dialect { variant, version, spec } = self.dialect;
        let remedy = match keys.iter().find(|(known, _, _)| *known == name) {
            Some((_, Shape::Refused(remedy), _)) => (*remedy).to_owned(),
            Some((_, Shape::Ignored, _)) => return None,
            Some((_, shape, since)) if *since <= spec => return Some(*shape),
            Some((_, _, since)) => match dialect.first_with(*since) {
                Some(later) => format!("is not a key of {variant} {version}; use version {later} or later"),
                None => format!("is not supported by variant {variant}; remove it"),
            },
            None => {
                let usable = keys.iter().filter(|key| key.2 <= spec && !matches!(key.1, Shape::Refused(_)));
                let names: Vec<_> = usable.map(|(name, _, _)| *name).collect();
                format!("is not a key of {variant} {version}; use one of {}", names.join(", "))
            }
        };
        self.report(path, "", remedy);
        None
    }
}

/// A value that is about to be read. It becomes `null` if it is empty or has a problem.
struct Node<'a> {
    shape: Shape,
    path: String,
    reading: &'a mut Reading,
}

impl Node<'_> {
    fn child(&mut self, shape: Shape, path: String) -> Node<'_> {
        Node { shape, path, reading: self.reading }
    }

    fn scalar<E: de::Error>(&mut self, text: String) -> Result<Value, E> {
        self.reading.size += text.len() + 1;
        if self.reading.size > LARGEST {
            self.reading.ended = true;
            self.reading.report("", "", TOO_LARGE);
            return Err(E::custom("too large"));
        }
        let value = match self.shape {
            Shape::Integer => integer(&text).map(Value::from),
            Shape::Boolean => boolean(&text).map(Value::from),
            _ => return Ok(text.into()),
        };
        Ok(value.unwrap_or_else(|| {
            self.reading.report(&self.path, &text, expected(self.shape));
            Value::Null
        }))
    }

    fn replace_inline(&mut self, fields: &mut Map<String, Value>) {
        let Some(Value::String(content)) = fields.remove("inline") else { return };
        let path = join(&self.path, "inline");
        if fields.contains_key("source") {
            self.reading.report(&path, "", "cannot be set together with source; remove one of them");
        }
        if path.starts_with("ignition.config.") && ignition_config::Config::parse_str(&content).is_err() {
            self.reading.report(&path, "", "must be an Ignition config in JSON; make it with `butane --raw`");
        }
        fields.insert("source".to_owned(), data_url("", content).into());
        // Without this key, a file would inherit the compression of the file with the same path in another config.
        // Butane's first version leaves it out.
        if self.reading.dialect.spec >= 1 {
            fields.entry("compression").or_insert(json!(""));
        }
    }
}

fn expected(shape: Shape) -> &'static str {
    match shape {
        Shape::Integer => "must be a whole number",
        Shape::Boolean => "must be true or false",
        Shape::List(_) => "must be a list",
        Shape::Mapping(_) => "must be a mapping",
        Shape::Text | Shape::Ignored | Shape::Refused(_) => "must be a string",
    }
}

impl<'de> DeserializeSeed<'de> for Node<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(mut self, yaml: D) -> Result<Value, D::Error> {
        let read = yaml.deserialize_option(&mut self);
        // The syntax was checked when the variant was read, so the value has another shape.
        if read.is_err() && !self.reading.ended {
            self.reading.ended = true;
            self.reading.report(&self.path, "", expected(self.shape));
        }
        read
    }
}

impl<'de> Visitor<'de> for &mut Node<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a part of a Butane document")
    }

    fn visit_none<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_some<D: Deserializer<'de>>(self, yaml: D) -> Result<Value, D::Error> {
        match self.shape {
            Shape::List(_) => yaml.deserialize_seq(self),
            Shape::Mapping(_) => yaml.deserialize_map(self),
            _ => self.scalar(String::deserialize(yaml)?),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Value, A::Error> {
        let Shape::List(shape) = self.shape else { return Err(de::Error::custom("unexpected list")) };
        let mut items = Vec::new();
        for index in 0_usize.. {
            let path = format!("{}[{index}]", self.path);
            match list.next_element_seed(self.child(*shape, path))? {
                None => break,
                Some(Value::Null) => {}
                Some(item) => items.push(item),
            }
        }
        Ok(items.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<Value, A::Error> {
        let Shape::Mapping(keys) = self.shape else { return Err(de::Error::custom("unexpected mapping")) };
        let mut fields = Map::new();
        while let Some(name) = mapping.next_key::<String>()? {
            let path = join(&self.path, &name);
            let Some(shape) = self.reading.shape(keys, &name, &path) else {
                mapping.next_value::<IgnoredAny>()?;
                continue;
            };
            let value = mapping.next_value_seed(self.child(shape, path))?;
            if !value.is_null() {
                fields.insert(keys::in_ignition(&name), value);
            }
        }
        self.replace_inline(&mut fields);
        Ok(fields.into())
    }
}

/// A number of YAML 1.1, in which a leading zero means octal.
fn integer(text: &str) -> Option<i64> {
    let text = text.replace('_', "");
    let prefixes = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)];
    let number = prefixes
        .into_iter()
        .find_map(|(prefix, radix)| i64::from_str_radix(text.strip_prefix(prefix)?, radix).ok());
    number.or_else(|| text.parse().ok())
}

fn boolean(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "y" | "on" => Some(true),
        "false" | "no" | "n" | "off" => Some(false),
        _ => None,
    }
}
