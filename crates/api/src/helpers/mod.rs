//! Types and functions that belong to no kind.

pub mod auxiliary_pod;
pub(crate) mod decode;
pub(crate) mod duration;
pub(crate) mod free_form;
pub(crate) mod image;
pub mod quantity;
pub(crate) mod schedule;
pub(crate) mod sensitive;
pub(crate) mod size;
pub(crate) mod size_rule;
