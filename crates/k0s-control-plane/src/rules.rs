//! The second layer: one module per question, and the objects that follow from the answers.

pub mod adoption;
pub mod certificates;
pub mod components;
pub mod config;
pub mod content;
pub mod copy;
pub mod endpoint;
mod facts;
pub mod health_paths;
pub mod in_place;
pub mod keyring;
pub mod label;
pub mod late_endpoint;
pub mod machine_template;
pub mod objects;
pub mod obstacles;
pub mod outage;
pub mod ranges;
pub mod recovery;
pub mod refused;
pub mod repair;
pub mod restore;
pub mod server_files;
pub mod tunnel;
pub mod up_to_date;
pub mod update_checks;
pub mod version;
