//! The nodes on which pods run: dead nodes, drains and disruption budgets.

pub mod budgets;
pub mod dead;
pub mod local_volumes;
mod observe;
pub mod only_copy;
pub mod plan;
mod risks;
pub mod status;
#[cfg(test)]
mod tests;
