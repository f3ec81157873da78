//! Which referenced content a controller was bootstrapped with (C-84).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Annotation on a controller's bootstrap Secret and on its Machine: [`ContentDigests`] as JSON.
pub const REFERENCED_CONTENT: &str = "k0smotron.io/referenced-content";

/// A digest for each field that refers to content. They are salted, because more people may read Machines than Secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContentDigests {
    salt: String,
    digests: BTreeMap<String, String>,
}

impl ContentDigests {
    /// Without any field.
    pub fn new(salt: String) -> Self {
        Self { salt, digests: BTreeMap::new() }
    }

    /// Adds a field with the [`crate::digest`] of its content, unless it is known.
    pub fn add(&mut self, field: &str, digest: &str) {
        let salted = self.salted(digest);
        self.digests.entry(field.to_owned()).or_insert(salted);
    }

    /// Whether the field is known with other content.
    pub fn differs(&self, field: &str, digest: &str) -> bool {
        self.digests.get(field).is_some_and(|known| *known != self.salted(digest))
    }

    fn salted(&self, digest: &str) -> String {
        crate::digest(format!("{}:{digest}", self.salt).as_bytes())
    }
}
