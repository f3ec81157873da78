//! Which controllers are outdated, and whether they are replaced, updated in place or restarted.

pub mod content;
pub mod in_place;
pub mod machine_template;
pub mod node_local;
pub mod observe;
pub mod restarts;
#[cfg(test)]
pub mod tests;
pub mod up_to_date;
pub mod update_checks;
