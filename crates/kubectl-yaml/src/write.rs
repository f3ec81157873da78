//! From values to text.

use serde::{Serialize, Serializer};
use serde_json::Value;
use serde_saphyr::DoubleQuoted;
use serde_saphyr::ser::Error;

/// A document, without `---`.
pub fn write(value: &Value) -> Result<String, Error> {
    write_quoting(value, &|_| false)
}

/// Like `write`, with quotes also around the texts that `is_quoted` chooses.
pub fn write_quoting(value: &Value, is_quoted: &dyn Fn(&str) -> bool) -> Result<String, Error> {
    // A folded line would make a text of a clusterctl variable that stands for a list.
    let options = serde_saphyr::ser_options! { folded_wrap_chars: usize::MAX };
    serde_saphyr::to_string_with_options(&Styled(value, is_quoted), options)
}

struct Styled<'a>(&'a Value, &'a dyn Fn(&str) -> bool);

impl Serialize for Styled<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self(value, is_quoted) = *self;
        match value {
            Value::String(text) if is_quoted(text) || begins_with_tab(text) => {
                DoubleQuoted(text).serialize(serializer)
            }
            Value::Array(items) => serializer.collect_seq(items.iter().map(|it| Self(it, is_quoted))),
            Value::Object(fields) => {
                serializer.collect_map(fields.iter().map(|(key, it)| (key, Self(it, is_quoted))))
            }
            other => other.serialize(serializer),
        }
    }
}

/// Go takes a tab at the start of a block for indentation, and refuses it.
fn begins_with_tab(text: &str) -> bool {
    text.trim_start_matches([' ', '\n']).starts_with('\t')
}
