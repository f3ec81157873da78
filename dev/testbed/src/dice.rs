//! Random objects from the schema of a CRD. A proptest strategy for each of ten thousand fields would be slow to build, and
//! a seed is enough to reproduce a failure.

use serde_json::{Map, Value, json};

/// A simple random generator.
#[derive(Debug)]
pub struct Dice {
    state: u64,
    /// How many percent of the optional fields are present.
    density: u64,
}

impl Dice {
    /// So many percent of the optional fields are present.
    pub fn new(seed: u64, density: u64) -> Self {
        Self { state: seed, density }
    }

    /// An object with a random spec and status. `schema` is that of the whole object.
    pub fn whole(&mut self, api_version: &str, kind: &str, schema: &Value) -> Value {
        let metadata = json!({"name": "x", "labels": {"a": "b"}});
        let mut object = json!({"apiVersion": api_version, "kind": kind, "metadata": metadata});
        for part in ["spec", "status"] {
            if let Some(schema) = schema["properties"].get(part) {
                object[part] = self.value(schema);
            }
        }
        object
    }

    /// A number below this one.
    pub fn roll(&mut self, below: u64) -> u64 {
        self.state =
            self.state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.state >> 33) % below
    }

    fn pick<'a, T>(&mut self, from: &'a [T]) -> &'a T {
        let index = usize::try_from(self.roll(from.len() as u64)).unwrap_or_default();
        &from[index]
    }

    fn value(&mut self, schema: &Value) -> Value {
        if let Some(values) = schema["enum"].as_array() {
            return self.pick(values).clone();
        }
        if schema["x-kubernetes-int-or-string"] == true {
            let quantity = schema.get("pattern").is_some();
            return match (self.roll(2), quantity) {
                (0, _) => json!(self.roll(70_000)),
                (_, true) => json!(*self.pick(&["1", "10m", "1.5Gi", "100k", "2e3"])),
                (_, false) => json!(*self.pick(&["http", "25%", "80"])),
            };
        }
        match schema["type"].as_str().unwrap_or_default() {
            "object" => self.object(schema),
            "array" => (0..self.roll(3)).map(|_| self.value(&schema["items"])).collect(),
            "boolean" => json!(self.roll(2) == 1),
            "integer" => {
                let largest = if schema["format"] == "int32" { i64::from(i32::MAX) } else { 1 << 53 };
                json!(*self.pick(&[0, 1, 22, 65535, largest]))
            }
            "string" if schema["format"] == "date-time" => json!("2026-01-02T03:04:05Z"),
            "string" => json!(*self.pick(&[
                "",
                "a",
                "Ä ß\n\"quoted\" {{ x }}",
                "true",
                "0",
                "null",
                "-",
                "/a/b",
                "~"
            ])),
            other => unreachable!("a structural schema has no type {other:?}: {schema}"),
        }
    }

    fn object(&mut self, schema: &Value) -> Value {
        let mut object = Map::new();
        if let Some(fields) = schema["properties"].as_object() {
            let required: Vec<&str> =
                schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
            for (name, field) in fields {
                if required.contains(&name.as_str()) || self.roll(100) < self.density {
                    object.insert(name.clone(), self.value(field));
                }
            }
        } else if schema["x-kubernetes-preserve-unknown-fields"] == true {
            object.insert("any".to_owned(), json!({"thing": [1, null, {"deep": 1.5}], "": "x"}));
        } else if schema["additionalProperties"].is_object() {
            for key in ["a", "b.c/d"] {
                if self.roll(2) == 1 {
                    object.insert(key.to_owned(), self.value(&schema["additionalProperties"]));
                }
            }
        }
        Value::Object(object)
    }
}
