//! v1beta1, derived from v1beta2 by one table of moved fields: its schema, the conversion of objects in both
//! directions, and the names of fields in messages (P-5).
//!
//! Promises: nothing is lost on the way to the other version and back. No field is required and no value is an error,
//! because server-side apply converts parts of objects. Only the parents of moved fields are parsed; everything else
//! stays the text that it was, whatever its numbers and its depth. A field that has not moved has the same path in both
//! versions, so a new field needs nothing here.

mod derived;
mod moves;
mod names;
mod schema;
mod text;

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use crate::kinds::{Kind, Version};
use text::Text;

pub(crate) use moves::{Former, Part};
pub use names::with_names_of;
pub(crate) use schema::make_schema_of_v1beta1;

/// The annotation of a JoinTokenRequest that has `spec.clusterRef.namespace` of v1beta1.
pub const CLUSTER_NAMESPACE: &str = "k0smotron.io/cluster-ref-namespace";

/// The API server takes all other metadata from the original, and the managed fields may be half of an object.
const METADATA: [&str; 5] = ["name", "namespace", "uid", "labels", "annotations"];

/// Why an object is not converted.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The kind or the version is not one of k0smotron's.
    #[error(
        "{kind} {name} cannot be converted from {from:?} to {to:?}: k0smotron has no such kind or version"
    )]
    Unknown {
        /// The kind of the object.
        kind: String,
        /// The name of the object.
        name: String,
        /// The object's `apiVersion`.
        from: String,
        /// The desired `apiVersion`.
        to: String,
    },
    /// The API server would not have sent it.
    #[error("an object cannot be converted: {0}")]
    Malformed(#[from] serde_json::Error),
}

/// Converts an object to this `apiVersion`, and appends its JSON to `out`.
pub fn convert(object: &RawValue, api_version: &str, out: &mut String) -> Result<(), Error> {
    let mut object = Text::from(object);
    let mut text = |path| object.get::<String>(path).map(Option::unwrap_or_default);
    let (name, from) = (text("kind")?, text("apiVersion")?);
    let version = |kind: &Kind, text: &str| Version::named(text.strip_prefix(kind.group)?.strip_prefix('/')?);
    let known =
        Kind::named(&name).and_then(|kind| Some((kind, version(kind, &from)?, version(kind, api_version)?)));
    let Some((kind, from, to)) = known else {
        // These texts come from any client, and grow when they are quoted.
        let [kind, name, from, to] =
            [&*name, &text("metadata.name")?, &from, api_version].map(|it| cluster_api::shortened(it, 256));
        return Err(Error::Unknown { kind, name, from, to });
    };
    object.retain("metadata", |key| METADATA.contains(&key))?;
    // Server-side apply may have removed all metadata, but the API server refuses an answer without any.
    if object.at("metadata")?.map(Text::members).transpose()?.flatten().is_none() {
        object.put("metadata", Text::Object(BTreeMap::new()))?;
    }
    object.set("apiVersion", api_version)?;
    if from != to {
        for (place, part) in kind.former {
            convert_part(&mut object, place, *part, to)?;
        }
    }
    object.write(out)?;
    Ok(())
}

fn convert_part(object: &mut Text, place: &str, part: Part, to: Version) -> serde_json::Result<()> {
    if part == Part::Token {
        move_cluster_namespace(object, to)?;
    }
    let in_topology = part == Part::Machines
        && object
            .at("metadata.labels")?
            .map(Text::members)
            .transpose()?
            .flatten()
            .is_some_and(|labels| labels.contains_key(cluster_api::names::LABEL_TOPOLOGY_OWNED));
    let Some(place) = object.at(place)? else { return Ok(()) };
    if to == Version::V1Beta1 {
        derived::remove(place, part)?;
    }
    for (old, new) in part.moves() {
        let (from, target) = if to == Version::V1Beta1 { (new, old) } else { (old, new) };
        if let Some(value) = place.take(from)? {
            place.put(target, value)?;
        }
    }
    if to == Version::V1Beta2 {
        derived::add(place, part, in_topology)?;
    }
    Ok(())
}

/// The only field that v1beta2 keeps in an annotation, whose name is no path.
fn move_cluster_namespace(object: &mut Text, to: Version) -> serde_json::Result<()> {
    let field = ["spec", "clusterRef", "namespace"].as_slice();
    let annotation = ["metadata", "annotations", CLUSTER_NAMESPACE].as_slice();
    let (from, target) = if to == Version::V1Beta1 { (annotation, field) } else { (field, annotation) };
    let Some(parent) = object.at(from[0])? else { return Ok(()) };
    match parent.take_at(&from[1..])? {
        Some(namespace) => object.put_at(target, namespace),
        None => Ok(()),
    }
}
