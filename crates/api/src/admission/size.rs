//! How deep and how large a JSON text is, found out without decoding it.

use cluster_api::ValidationError;

/// Controllers read 100 levels of an object, of which the object itself is one and a plain value another.
const DEEPEST: usize = 98;
/// A decoded value needs about a hundred bytes, however short its text is.
const MOST_VALUES: usize = 50_000;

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

    /// The error of a spec of this size.
    pub(super) fn error(&self) -> Option<ValidationError> {
        (self.depth > DEEPEST).then(|| {
            let remedy = format!("is nested {} levels deep; use at most {DEEPEST}", self.depth);
            ValidationError::new("spec", "", remedy)
        })
    }

    pub(super) fn is_too_large_to_decode(&self) -> bool {
        self.values > MOST_VALUES
    }
}
