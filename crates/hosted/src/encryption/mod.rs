//! Secrets encrypted at rest, and the rotation of their keys (H-102).

mod act;
pub mod plan;
pub mod rotation;
