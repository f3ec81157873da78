//! Mistakes with which k0s would not start, but which have had no effect in running clusters. They stay without effect.

use serde_json::Value;

use super::table::{DOCUMENT, Fields, SPEC, each};
use crate::{ClusterConfig, ConfigError};

fn has(fields: Fields, key: &str) -> bool {
    each(fields).any(|(name, _)| name.eq_ignore_ascii_case(key))
}

impl ClusterConfig {
    /// Removes sections outside `spec` and whatever is no name in `api.sans`, and says what it has removed. If the file
    /// `may_be_edited` later, a single word in place of that list stays, as a placeholder.
    pub fn leave_out_unreadable(&mut self, may_be_edited: bool) -> Vec<ConfigError> {
        let mut removed = Vec::new();
        let mut remove = |path: &str, why: &str| {
            removed.push(ConfigError { path: path.to_owned(), why: format!("is ignored, because it {why}") });
            false
        };
        self.0.retain(|key, _| {
            let why = if has(SPEC, key) {
                "belongs below spec; move it there"
            } else {
                "is unknown; check its spelling"
            };
            has(DOCUMENT, key) || remove(key, why)
        });
        if let Some(Value::Object(api)) = self.0.get_mut("spec").and_then(|spec| spec.get_mut("api")) {
            api.retain(|key, value| match value {
                _ if key != "sans" || value.is_null() => true,
                Value::String(word) if may_be_edited && !word.contains(['.', ':']) => true,
                Value::Array(items) => {
                    let mut paths = (0_usize..).map(|index| format!("spec.api.sans[{index}]"));
                    items.retain(|item| {
                        let path = paths.next().unwrap_or_default();
                        item.as_str().is_some_and(|name| !name.is_empty())
                            || remove(&path, "must be a host name or an IP address")
                    });
                    true
                }
                _ => remove("spec.api.sans", "must be a list; put it in brackets"),
            });
        }
        removed
    }
}
