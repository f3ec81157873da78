//! How deep and how large a JSON text is, found out without decoding it.

use cluster_api::ValidationError;
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::decode::MOST_VOLUMES;

/// Controllers read 100 levels of an object, of which the object itself is one and a plain value another.
const DEEPEST: usize = 98;
/// A decoded value needs about a hundred bytes, however short its text is.
const MOST_VALUES: usize = 50_000;

/// Why controllers could not read an object with this spec.
pub(super) fn exceeded_limit(spec: &str) -> Option<ValidationError> {
    #[derive(Default, Deserialize)]
    #[serde(default)]
    struct Volumes {
        manifests: Vec<IgnoredAny>,
        mounts: Vec<IgnoredAny>,
    }
    let depth = Size::of(spec).depth;
    if depth > DEEPEST {
        let remedy = format!("is nested {depth} levels deep; use at most {DEEPEST}");
        return Some(ValidationError::new("spec", "", remedy));
    }
    let Volumes { manifests, mounts } = serde_json::from_str(spec).ok()?;
    let lists = [("spec.manifests", manifests.len()), ("spec.mounts", mounts.len())];
    let (path, count) = lists.into_iter().find(|(_, count)| *count > MOST_VOLUMES)?;
    Some(ValidationError::new(path, "", format!("has {count} items; use at most {MOST_VOLUMES}")))
}

#[derive(Default)]
pub(super) struct Size {
    depth: usize,
    values: usize,
}

impl Size {
    pub(super) fn of(json: &str) -> Self {
        let (mut size, mut level, mut in_string) = (Self::default(), 0_usize, false);
        let mut bytes = json.bytes();
        while let Some(byte) = bytes.next() {
            match byte {
                b'"' => in_string = !in_string,
                b'\\' => drop(bytes.next()),
                _ if in_string => {}
                b'{' | b'[' => {
                    level += 1;
                    size = Self { depth: size.depth.max(level), values: size.values + 1 };
                }
                b'}' | b']' => level = level.saturating_sub(1),
                b',' => size.values += 1,
                _ => {}
            }
        }
        size
    }

    pub(super) fn is_too_large_to_decode(&self) -> bool {
        self.values > MOST_VALUES
    }
}
