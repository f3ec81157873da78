//! How deep and how large a JSON text is, found out without decoding it.

/// A decoded volume needs 3 KiB, however short its text is, and each of its sources a sixth of that. The schema has no
/// such limits, because that of the Go implementation has none.
const MOST_ITEMS: usize = 1000;
const MOST_VALUES: usize = 5000;
/// A decoded value needs about a hundred bytes, however short its text is.
const MOST_VALUES_OF_AN_OBJECT: usize = 50_000;

/// Refuses the JSON text of a part of a spec, or of an object built from it, that would need too much memory.
pub fn check_size(json: &str) -> Result<(), String> {
    match Size::of(json) {
        Size { items, .. } if items > MOST_ITEMS => {
            Err(format!("has {items} items; use at most {MOST_ITEMS}"))
        }
        Size { values, .. } if values > MOST_VALUES => {
            Err(format!("has {values} values; use at most {MOST_VALUES}"))
        }
        _ => Ok(()),
    }
}

/// Whether the JSON text of a whole object would need too much memory when it is decoded.
pub fn is_too_large_to_decode(object: &str) -> bool {
    Size::of(object).values > MOST_VALUES_OF_AN_OBJECT
}

#[derive(Default)]
pub(crate) struct Size {
    pub(crate) depth: usize,
    pub(crate) values: usize,
    /// Items or fields of the outermost value.
    pub(crate) items: usize,
}

impl Size {
    pub(crate) fn of(json: &str) -> Self {
        let (mut size, mut level, mut in_string) = (Self::default(), 0_usize, false);
        let mut bytes = json.bytes();
        while let Some(byte) = bytes.next() {
            match byte {
                b'"' => in_string = !in_string,
                b'\\' => drop(bytes.next()),
                _ if in_string => {}
                b'{' | b'[' => {
                    level += 1;
                    size.depth = size.depth.max(level);
                    size.count(level);
                }
                b'}' | b']' => level = level.saturating_sub(1),
                b',' => size.count(level),
                _ => {}
            }
        }
        size
    }

    fn count(&mut self, level: usize) {
        self.values += 1;
        self.items += usize::from(level == 1);
    }
}
