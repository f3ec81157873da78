//! Secrets encrypted at rest: the steps that enable it and rotate the key, for all kinds of control planes.
//!
//! Promises: a key writes only when every API server has it. No key is ever dropped, because a list can lack Secrets, and
//! only users know which old copies of the data exist. Keys that are lost are not generated again. Nothing is requested at rest.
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
