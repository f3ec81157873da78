//! The take-over of clusters that the Go implementation has created.

mod act;
pub mod conversion;
pub mod kept;
mod observe;
pub mod plan;
pub mod recognition;
#[cfg(test)]
mod tests;
