//! Bootstrap data: the files and commands that make a host a node, as cloud-config, Ignition, PowerShell and JSON.
//!
//! Promises: the same setup always gives the same bytes. The functions that write a format also do all quoting for it.
//! [`parse`] reads back what [`cloud_config`] writes, and also reads the cloud-config of users.
//!
//! Does not know Kubernetes, the network, and who reads the result.

mod butane;
mod cloud_config;
mod download;
mod ignition;
mod jinja;
mod json;
mod parse;
mod posix;
mod script;
mod setup;
mod user_text;
mod variables;
pub mod windows;

pub use butane::{Problem, clean_path, translate as translate_butane};
pub use cloud_config::{RenderError, cloud_config};
pub use download::Downloader;
pub use ignition::{BOOTSTRAP_UNIT, IgnitionOptions, ignition};
pub use jinja::{has_jinja_tags, is_template, tags_in_json, template_problem, uses_instance_data};
pub use json::{from_json, to_json};
pub use parse::{ParseError, parse};
pub use posix::{quote_expanding, quote_posix, quote_systemd, shell};
pub use script::{Phase, SCRIPT_NAME, SENTINEL, ScriptOptions, Step, with_bootstrap_script};
pub use setup::{Argv, Command, Custom, File, NodeSetup, Permissions, PermissionsError, Rendering};
pub use user_text::user_data_flaw;
pub use variables::{uses_variables, with_variables};
