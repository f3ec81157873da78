//! Secrets encrypted at rest: the steps that enable it and rotate the key, for all kinds of control planes.
//!
//! Promises: a key writes only when every API server has it, and is dropped only right after all Secrets have been
//! written with its successor. Keys that are lost are not generated again. Nothing is requested at rest.
//!
//! Does not know how a keyring reaches pods or machines.

mod change;
mod rewrite;
mod rules;
mod secret;
#[cfg(test)]
mod tests;

pub use change::{Change, Start, restored};
pub use rewrite::{Progress, Rewrites};
pub use rules::{Facts, Found, Next, Server, errors, misfit, next};
pub use secret::{KEEP, Place, keep, read, restore, secret_name, write};
