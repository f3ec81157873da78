//! The templates and restarts that follow from an observation.

mod pods;
mod templates;
