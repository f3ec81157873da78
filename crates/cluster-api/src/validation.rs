//! Validation of objects. Each kind is validated in one place, its implementation of [`Validate`].
//!
//! The driver of all controllers validates each object that it reconciles, because objects that were stored before a
//! rule existed reach the controllers too. What only a look at the cluster can tell is added by the controller.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ValidationError {
    /// Path of the field from the root of the object, e.g. `spec.mounts[0].path`.
    pub path: String,
    /// The field's value as text; empty where it is absent, long or secret.
    pub value: String,
    /// What is wrong and how to correct it.
    pub remedy: String,
    /// Admission only warns about it, because stored objects may have this error, or a later release may accept the value.
    #[serde(default)]
    pub tolerated: bool,
}

impl ValidationError {
    /// Nobody reads more errors of one object. A spec of a megabyte can have hundreds of thousands.
    pub const MOST: usize = 100;
    /// The greatest length of each text. They contain what users have written, and grow sixfold when they are quoted.
    pub const LONGEST_TEXT: usize = 1024;

    /// An error of a field.
    pub fn new(path: impl Into<String>, value: impl fmt::Display, remedy: impl Into<String>) -> Self {
        let [path, value, remedy] = [path.into(), value.to_string(), remedy.into()]
            .map(|text| crate::shortened(&text, Self::LONGEST_TEXT));
        Self { path, value, remedy, tolerated: false }
    }

    /// Turns this error into one about which admission only warns.
    #[must_use]
    pub fn tolerated(self) -> Self {
        Self { tolerated: true, ..self }
    }

    /// Value and remedy.
    pub fn without_path(&self) -> String {
        if self.value.is_empty() { self.remedy.clone() } else { format!("{:?}: {}", self.value, self.remedy) }
    }

    /// All errors in one line, for a condition. The line is empty if there are none.
    pub fn join(errors: &[Self]) -> String {
        errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
    }

    /// Adds to `errors` those of `more` whose fields have no error yet. If a text cannot be parsed, two checks may find
    /// that.
    pub fn merge(mut errors: Vec<Self>, more: Vec<Self>) -> Vec<Self> {
        let is_new = |new: &Self| errors.iter().all(|known| known.path != new.path);
        let more: Vec<_> = more.into_iter().filter(is_new).collect();
        errors.extend(more);
        errors
    }
}

/// `spec.replicas: "3": must be 1 because ...`.
impl fmt::Display for ValidationError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path, self.without_path())
    }
}

/// A kind whose objects can be validated, or its spec.
pub trait Validate {
    /// The errors of this object by itself. A field that has no effect yet is an error too.
    fn errors(&self) -> Vec<ValidationError>;

    /// The errors of the change from the former object to this one.
    fn errors_of_change(&self, former: &Self) -> Vec<ValidationError>;

    /// As many of its errors as are worth keeping and showing.
    fn first_errors(&self) -> Vec<ValidationError> {
        let mut errors = self.errors();
        errors.truncate(ValidationError::MOST);
        errors.shrink_to_fit();
        errors
    }

    /// Why this object must not replace the former one: the errors of the change, and those that the former object does
    /// not have. An error that was there before is no reason to refuse another change (H-3).
    fn new_errors(&self, former: &Self) -> Vec<ValidationError> {
        let known: BTreeSet<_> = former.errors().into_iter().collect();
        let mut errors = self.errors();
        errors.retain(|error| !known.contains(error));
        errors.extend(self.errors_of_change(former));
        errors
    }
}

/// A kind without rules, such as one that is only read: all its objects are valid.
pub trait WithoutRules {}

impl<K: WithoutRules> Validate for K {
    fn errors(&self) -> Vec<ValidationError> {
        Vec::new()
    }

    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

impl WithoutRules for crate::Cluster {}
impl WithoutRules for crate::Machine {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_of_very_many_errors_are_kept() {
        struct Broken;
        impl Validate for Broken {
            fn errors(&self) -> Vec<ValidationError> {
                (0..10_000).map(|index| ValidationError::new(format!("a[{index}]"), "x", "y")).collect()
            }

            fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
                Vec::new()
            }
        }
        assert_eq!(Broken.first_errors(), Broken.errors()[..ValidationError::MOST]);
    }

    #[test]
    fn a_field_that_has_an_error_gets_no_second_one() {
        let error = |path: &str, remedy: &str| ValidationError::new(path, "x", remedy);
        let errors = ValidationError::merge(vec![error("a", "1")], vec![error("a", "2"), error("b", "3")]);
        assert_eq!(ValidationError::join(&errors), "a: \"x\": 1; b: \"x\": 3");
    }
}
