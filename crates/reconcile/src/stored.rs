//! Decoding of objects that the API server stores, but that do not fit our types, are nested too deeply or are too large.
//!
//! A list or a watch fails as a whole if one object cannot be decoded, and no other object of that kind would be
//! reconciled any more. So every object is decoded. What exceeds a limit is left out, and only that object is not
//! reconciled.

use std::borrow::Cow;
use std::fmt;

use anyhow::{anyhow, bail};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use kube::api::{ApiResource, DynamicObject, TypeMeta};
use kube::core::DynamicResourceScope;
use serde::de::{DeserializeOwned, DeserializeSeed, Error as _, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::owned::Owned;

/// The number of levels of an object that are read. serde_json refuses to read more than 127, and some of these are
/// needed for the list that contains the object.
const LEVELS: u8 = 100;
/// The number of values that are read of a field such as `spec.k0sConfig`. Each needs up to 300 bytes, even if its text has two.
const VALUES: usize = 50_000;
/// The number of names in a path that a message shows. They are enough to find the field.
const NAMED: usize = 4;

/// An object of any kind.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    /// Without its managed fields.
    object: DynamicObject,
    owned: Owned,
    /// Which field exceeds which limit. What was left out is null in `object`.
    excess: Option<String>,
}

impl Stored {
    /// The whole object, or an error if something was left out. For an object that is being deleted this is no error,
    /// because its controller must clean up, and needs nothing that is so deep or so large.
    pub(crate) fn whole(self) -> anyhow::Result<DynamicObject> {
        match self.excess {
            Some(excess) if !deleting(&self.object.metadata) => bail!("{excess}"),
            _ => Ok(self.object),
        }
    }

    /// The object without what exceeds a limit.
    pub(crate) fn object(&self) -> &DynamicObject {
        &self.object
    }

    /// What its managed fields say.
    pub(crate) fn owned(&self) -> &Owned {
        &self.owned
    }
}

fn deleting(meta: &ObjectMeta) -> bool {
    meta.deletion_timestamp.is_some()
}

/// Decodes a whole object. If it is being deleted, one field of the spec that cannot be decoded is left out, because
/// its controller must clean up.
pub fn typed<K>(object: DynamicObject) -> anyhow::Result<K>
where
    K: Resource<DynamicType = ()> + DeserializeOwned,
{
    let deleting = deleting(&object.metadata);
    let object = serde_json::to_value(object)?;
    let error = match K::deserialize(&object) {
        Ok(typed) => return Ok(typed),
        Err(error) => error,
    };
    match without_one_field(&object) {
        Some((_, rest)) if deleting => Ok(rest),
        Some((field, _)) => Err(anyhow!("spec.{field}: {error}")),
        None => Err(error.into()),
    }
}

/// The field of the spec without which the object can be decoded, and the object without it. A required one is emptied.
fn without_one_field<K: DeserializeOwned>(object: &Value) -> Option<(String, K)> {
    object.get("spec")?.as_object()?.keys().find_map(|field| {
        let mut rest = object.clone();
        rest.get_mut("spec")?.as_object_mut()?.shift_remove(field);
        let decoded = K::deserialize(&rest).or_else(|_| {
            rest["spec"][field] = Value::Object(Map::new());
            K::deserialize(&rest)
        });
        Some((field.clone(), decoded.ok()?))
    })
}

impl Resource for Stored {
    type DynamicType = ApiResource;
    type Scope = DynamicResourceScope;

    fn group(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::group(of)
    }

    fn version(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::version(of)
    }

    fn kind(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::kind(of)
    }

    fn plural(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::plural(of)
    }

    fn meta(&self) -> &ObjectMeta {
        &self.object.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.object.metadata
    }
}

impl<'de> Deserialize<'de> for Stored {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut cut = Cut::default();
        let mut object = Levels { left: LEVELS, cut: &mut cut }.deserialize(deserializer)?;
        let metadata = object.get_mut("metadata").and_then(Value::as_object_mut);
        let managed = metadata.and_then(|metadata| metadata.swap_remove("managedFields"));
        let owned = Owned::of(&object, &managed.unwrap_or_default());
        let Value::Object(mut fields) = object else { return Err(D::Error::custom("not an object")) };
        let mut text = |name| match fields.shift_remove(name) {
            Some(Value::String(text)) => Some(text),
            _ => None,
        };
        let types = text("apiVersion").zip(text("kind"));
        let metadata = fields.shift_remove("metadata").unwrap_or_else(|| Value::Object(Map::new()));
        let object = DynamicObject {
            types: types.map(|(api_version, kind)| TypeMeta { api_version, kind }),
            metadata: serde_json::from_value(metadata).map_err(D::Error::custom)?,
            data: Value::Object(fields),
        };
        Ok(Self { object, owned, excess: cut.excess() })
    }
}

/// What was left out.
#[derive(Default)]
struct Cut {
    times: usize,
    /// The path to the last place, beginning with the innermost name.
    path: Vec<String>,
    /// The place that was cut was too large, and not too deep.
    too_large: bool,
    /// The values so far in the field that is being read.
    values: usize,
}

impl Cut {
    /// The field that was cut, and why, except if that is in the metadata: managed fields repeat the levels of the
    /// object and add a few. If some are missing, an apply may be sent that changes nothing, and that does no harm.
    fn excess(&self) -> Option<String> {
        self.path.last().filter(|outermost| *outermost != "metadata")?;
        let field = self.path.iter().rev().take(NAMED).map(String::as_str).collect::<Vec<_>>().join(".");
        Some(if self.too_large {
            format!("{field} has more than {VALUES} values")
        } else {
            format!("{field} is nested more than {LEVELS} levels deep")
        })
    }

    fn leave_out(&mut self, too_large: bool) -> Value {
        self.times += 1;
        self.path.clear();
        self.too_large = too_large;
        Value::Null
    }

    /// Reads one member. If something in it was left out, its name is added to the path.
    fn within<T, E>(
        &mut self,
        name: impl fmt::Display,
        read: impl FnOnce(&mut Self) -> Result<T, E>,
    ) -> Result<T, E> {
        let before = self.times;
        let value = read(self)?;
        if self.times > before {
            self.path.push(name.to_string());
        }
        Ok(value)
    }
}

/// Reads a value down to this number of levels. What is below is skipped without recursion, and becomes null.
struct Levels<'a> {
    left: u8,
    cut: &'a mut Cut,
}

impl<'de> DeserializeSeed<'de> for Levels<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        let Self { left, cut } = self;
        if left == 0 || cut.values > VALUES {
            IgnoredAny::deserialize(deserializer)?;
            return Ok(cut.leave_out(left > 0));
        }
        cut.values += 1;
        let value = deserializer.deserialize_any(Levels { left, cut })?;
        // Each field has a limit of its own, so that a deletion still knows the others.
        let is_field = left >= LEVELS - 2;
        Ok(if is_field && std::mem::take(&mut cut.values) > VALUES { cut.leave_out(true) } else { value })
    }
}

impl<'de> Visitor<'de> for Levels<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let (left, mut all) = (self.left - 1, Vec::new());
        loop {
            let next = |cut: &mut Cut| items.next_element_seed(Levels { left, cut });
            match self.cut.within(all.len(), next)? {
                Some(_) if self.cut.values > VALUES => {}
                Some(item) => all.push(item),
                None => return Ok(Value::Array(all)),
            }
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
        let (left, mut all) = (self.left - 1, Map::new());
        while let Some(name) = members.next_key::<String>()? {
            let value = self.cut.within(&name, |cut| members.next_value_seed(Levels { left, cut }))?;
            if self.cut.values <= VALUES {
                all.insert(name, value);
            }
        }
        Ok(Value::Object(all))
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::Deployment;
    use kube::api::{ObjectList, WatchEvent};
    use serde_json::json;

    use super::*;

    /// An object as the API server writes it, which allows 10,000 levels.
    fn nested(levels: usize, deleted: bool) -> String {
        let deleted = if deleted { r#","deletionTimestamp":"2026-01-01T00:00:00Z""# } else { "" };
        let (open, close) = (r#"{"a":"#.repeat(levels), "}".repeat(levels));
        format!(
            r#"{{"apiVersion":"v1","kind":"Toy","metadata":{{"name":"t"{deleted},"managedFields":[{{"fieldsV1":{open}{{}}{close}}}]}},"spec":{{"size":3,"config":{open}1{close}}}}}"#
        )
    }

    fn read(text: &str) -> Stored {
        let list = format!(r#"{{"metadata":{{"resourceVersion":"1"}},"items":[{text},{text}]}}"#);
        let mut list: ObjectList<Stored> = serde_json::from_str(&list).unwrap();
        let event = format!(r#"{{"type":"ADDED","object":{text}}}"#);
        let WatchEvent::Added(watched) = serde_json::from_str::<WatchEvent<Stored>>(&event).unwrap() else {
            panic!("another event");
        };
        assert_eq!(watched.object, list.items[1].object);
        list.items.remove(0)
    }

    #[test]
    fn an_object_is_read_as_it_is_written() {
        let written = json!({"apiVersion": "v1", "kind": "Toy", "metadata": {"name": "t", "labels": {"a": "b"}},
            "spec": {"text": "x", "numbers": [1, -1, 0.5], "yes": true, "none": null, "empty": {}}, "data": [[]]});
        let stored = read(&written.to_string()).whole().unwrap();
        assert_eq!(serde_json::to_value(stored).unwrap(), written);
    }

    #[test]
    fn a_field_of_the_wrong_type_is_named_and_does_not_prevent_the_deletion() {
        let mut written = json!({"metadata": {"name": "d"}, "spec": {"paused": true, "replicas": "three"}});
        let read = |object: &Value| typed::<Deployment>(serde_json::from_value(object.clone()).unwrap());
        let error = read(&written).unwrap_err().to_string();
        assert!(error.starts_with("spec.replicas: invalid type: string \"three\""), "{error}");
        written["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
        assert_eq!(read(&written).unwrap().spec.unwrap().paused, Some(true));
    }

    #[test]
    fn a_field_with_too_many_values_is_named_and_only_that_is_left_out() {
        let (large, allowed) = (vec![[0]; VALUES], vec![0; VALUES - 10]);
        let spec = json!({"before": allowed, "config": {"list": large}, "later": allowed});
        let stored = read(&json!({"metadata": {"name": "t"}, "spec": spec}).to_string());
        assert_eq!(
            stored.object().data["spec"],
            json!({"before": allowed, "config": null, "later": allowed})
        );
        assert_eq!(stored.whole().unwrap_err().to_string(), "spec.config has more than 50000 values");
    }

    #[test]
    fn a_field_that_is_nested_too_deeply_is_named_and_does_not_prevent_the_deletion() {
        assert!(read(&nested(90, false)).whole().is_ok());
        // At this depth only the managed fields are cut.
        assert!(read(&nested(97, false)).whole().is_ok());
        let error = read(&nested(9000, false)).whole().unwrap_err().to_string();
        assert_eq!(error, "spec.config.a.a is nested more than 100 levels deep");
        let deleted = read(&nested(9000, true)).whole().unwrap();
        assert_eq!(deleted.data["spec"]["size"], 3);
    }
}
