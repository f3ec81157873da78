//! Converts objects and lists of them.

use std::sync::OnceLock;

use anyhow::{Result, ensure};
use api::kinds::{KINDS, Kind, Version};
use serde_json::Value;

use crate::object::{name, text};

/// Whether a text may contain an object to convert. No flaw of another document is an error.
pub fn is_mentioned(text: &str) -> bool {
    KINDS.iter().any(|kind| has_word(text, &kind.api_version(Version::V1Beta1)) && has_word(text, kind.kind))
}

/// Whether the text may contain an object whose kind is mistyped.
pub fn has_former_version(text: &str) -> bool {
    KINDS.iter().any(|kind| has_word(text, &kind.api_version(Version::V1Beta1)))
}

fn has_word(text: &str, word: &str) -> bool {
    let is_part = |letter: char| letter.is_ascii_alphanumeric() || letter == '.';
    text.match_indices(word).any(|(start, _)| !text[..start].ends_with(is_part))
}

/// The warning about an object in v1beta1 that is meant to be ours, but has a kind that does not exist. Other providers have
/// kinds in the groups of Cluster API too.
pub fn unknown_kind(object: &Value) -> Option<String> {
    let given = text(object, "/kind");
    let of_group: Vec<_> =
        KINDS.iter().filter(|it| object["apiVersion"] == it.api_version(Version::V1Beta1)).collect();
    let group = of_group.first()?.group;
    let is_ours = group == "k0smotron.io"
        || given.to_lowercase().starts_with("k0s")
        || of_group.iter().any(|it| it.kind.eq_ignore_ascii_case(given));
    let kinds: Vec<_> = of_group.iter().map(|it| it.kind).collect();
    (is_ours && !kinds.contains(&given.trim_end_matches("List"))).then(|| {
        format!(
            "Warning: {group} has no kind {given:?}, so that object is not converted; use one of {}.",
            kinds.join(", ")
        )
    })
}

/// Returns whether anything has changed.
pub fn convert(object: &mut Value, lenient: bool) -> Result<bool> {
    if let Some(kind) = former_kind(object, text(object, "/kind")) {
        return single(object, kind, lenient).map(|()| true);
    }
    if let Some(warning) = unknown_kind(object) {
        crate::output::note(&warning);
    }
    let of_items = former_kind(object, text(object, "/kind").trim_end_matches("List"));
    let mut is_changed = of_items.is_some();
    for item in object.get_mut("items").and_then(Value::as_array_mut).into_iter().flatten() {
        // The items of a ClusterList need not say what they are.
        let is_untyped =
            item.is_object() && text(item, "/kind").is_empty() && text(item, "/apiVersion").is_empty();
        if let Some(kind) = of_items.filter(|_| is_untyped) {
            (item["apiVersion"], item["kind"]) =
                (kind.api_version(Version::V1Beta1).into(), kind.kind.into());
        }
        is_changed |= convert(item, lenient)?;
    }
    if let Some(kind) = of_items {
        object["apiVersion"] = kind.api_version(Version::V1Beta2).into();
    }
    Ok(is_changed)
}

fn former_kind(object: &Value, name: &str) -> Option<&'static Kind> {
    Kind::named(name).filter(|kind| object["apiVersion"] == kind.api_version(Version::V1Beta1))
}

fn single(object: &mut Value, kind: &'static Kind, lenient: bool) -> Result<()> {
    object.as_object_mut().and_then(|fields| fields.remove("status"));
    let mut unknown = Vec::new();
    unknown_fields(object, former_schema(kind), "", &mut unknown);
    ensure!(
        lenient || unknown.is_empty(),
        "{} {} has no field {} in v1beta1; correct that, or use --lenient",
        kind.kind,
        name(object),
        unknown.join(", ")
    );
    let mut text = String::new();
    api::conversion::convert(
        &serde_json::value::to_raw_value(object)?,
        &kind.api_version(Version::V1Beta2),
        &mut text,
    )?;
    let mut converted: Value = serde_json::from_str(&text)?;
    // The conversion drops the metadata that the API server would take from the original.
    let mut metadata = object["metadata"].take();
    k0s::merge(&mut metadata, converted["metadata"].take());
    metadata.as_object_mut().and_then(|fields| fields.shift_remove("managedFields"));
    converted["metadata"] = metadata;
    *object = converted;
    Ok(())
}

/// Making a schema takes far longer than converting an object.
fn former_schema(kind: &Kind) -> &'static Value {
    static SCHEMAS: [OnceLock<Value>; KINDS.len()] = [const { OnceLock::new() }; KINDS.len()];
    let place = KINDS.iter().take_while(|it| it.kind != kind.kind).count();
    SCHEMAS[place].get_or_init(|| api::crd::schema(kind, Version::V1Beta1))
}

/// Adds the paths of the fields that the schema lacks to `found`.
pub fn unknown_fields(value: &Value, schema: &Value, path: &str, found: &mut Vec<String>) {
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        unknown_fields(item, &schema["items"], &format!("{path}[{index}]"), found);
    }
    let is_closed =
        schema["properties"].is_object() && schema["x-kubernetes-preserve-unknown-fields"] != true;
    for (key, field) in value.as_object().into_iter().flatten() {
        let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
        match schema["properties"].get(key).or(schema.get("additionalProperties")) {
            Some(schema) => unknown_fields(field, schema, &path, found),
            None if is_closed => found.push(path),
            None => {}
        }
    }
}
