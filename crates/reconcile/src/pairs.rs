//! A small map of texts that takes little memory.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// Keys and values in one text, sorted by key. Caches keep several maps for each object, and a `BTreeMap` takes 550
/// bytes and two allocations for each pair besides the texts.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "BTreeMap<String, String>", into = "BTreeMap<String, String>")]
pub struct Pairs {
    text: Box<str>,
    /// Where each key and its value end in the text. An object has a few MiB at most.
    ends: Box<[(u32, u32)]>,
}

impl Pairs {
    /// The value of a key.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.iter().find(|(known, _)| *known == key).map(|(_, value)| value)
    }

    /// Whether the key has a value.
    pub fn contains_key(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// All keys with their values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        let mut start = 0;
        self.ends.iter().map(move |&(key, value)| {
            let (key, value) = (key as usize, value as usize);
            (&self.text[std::mem::replace(&mut start, value)..key], &self.text[key..value])
        })
    }

    /// The pairs as a map that can be changed.
    pub fn to_map(&self) -> BTreeMap<String, String> {
        self.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }
}

impl From<&BTreeMap<String, String>> for Pairs {
    fn from(map: &BTreeMap<String, String>) -> Self {
        let mut text = String::with_capacity(map.iter().map(|(key, value)| key.len() + value.len()).sum());
        let mut push = |part: &str| {
            text.push_str(part);
            u32::try_from(text.len()).unwrap_or(u32::MAX)
        };
        let ends = map.iter().map(|(key, value)| (push(key), push(value))).collect();
        Self { text: text.into(), ends }
    }
}

impl From<BTreeMap<String, String>> for Pairs {
    fn from(map: BTreeMap<String, String>) -> Self {
        Self::from(&map)
    }
}

impl From<Pairs> for BTreeMap<String, String> {
    fn from(pairs: Pairs) -> Self {
        pairs.to_map()
    }
}

impl FromIterator<(String, String)> for Pairs {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Self {
        BTreeMap::from_iter(pairs).into()
    }
}

impl fmt::Debug for Pairs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_and_values_are_told_apart_whatever_they_contain() {
        let map = [("", "ä"), ("a", ""), ("ab", "\0a"), ("b", "ab")];
        let map = BTreeMap::from(map.map(|(key, value)| (key.to_owned(), value.to_owned())));
        let pairs = Pairs::from(&map);
        assert_eq!(pairs.to_map(), map);
        assert_eq!([pairs.get("a"), pairs.get("b"), pairs.get("ä")], [Some(""), Some("ab"), None]);
    }
}
