//! Objects that are too deep or too large to be decoded.

use cluster_api::ValidationError;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::size::{Size, check_size};

/// Controllers read 100 levels of an object, of which the object itself is one and a plain value another.
const DEEPEST: usize = 98;

/// Why controllers could not read an object with this spec.
pub(super) fn exceeded_limit(spec: &str) -> Option<ValidationError> {
    #[derive(Deserialize)]
    struct Limited<'a> {
        #[serde(borrow, rename = "k0sConfig")]
        config: Option<&'a RawValue>,
        #[serde(borrow)]
        manifests: Option<&'a RawValue>,
        #[serde(borrow)]
        mounts: Option<&'a RawValue>,
        #[serde(borrow, default)]
        audit: Audit<'a>,
    }
    #[derive(Default, Deserialize)]
    struct Audit<'a> {
        #[serde(borrow)]
        rules: Option<&'a RawValue>,
    }
    let depth = Size::of(spec).depth;
    if depth > DEEPEST {
        let remedy = format!("is nested {depth} levels deep; use at most {DEEPEST}");
        return Some(ValidationError::new("spec", "", remedy));
    }
    let Limited { config, manifests, mounts, audit } = serde_json::from_str(spec).ok()?;
    [
        ("spec.k0sConfig", config),
        ("spec.manifests", manifests),
        ("spec.mounts", mounts),
        ("spec.audit.rules", audit.rules),
    ]
    .into_iter()
    .find_map(|(path, list)| Some(ValidationError::new(path, "", check_size(list?.get()).err()?)))
}
