//! Validation rules in CEL, which the API server checks itself: they work without an admission webhook, and for the
//! `scale` subresource too.
//!
//! The API server evaluates a rule only if the part of the object to which it belongs has changed (ratcheting). So
//! each rule belongs to the smallest possible part: an object that was stored before the rule existed can still be
//! labelled, edited elsewhere and deleted. A rule about several fields belongs to their parent and passes if none of
//! them has changed (`optionalOldSelf`). Rules that need loops over unbounded lists would exceed the cost budget of
//! the API server; they are in [`crate::validation`].

mod control_plane;
mod host;
mod hosted;
mod remote_machine;
mod security;
mod snapshot;
mod token;

pub(crate) use control_plane::{control_plane_spec, deletion_timeouts, machine_naming, machine_template};
pub(crate) use host::{config_version, file, host_spec, ignition_in_v1beta1, provisioner, tunneling};
pub(crate) use hosted::{etcd, external_etcd, hosted_rule_in_v1beta1, hosted_spec, persistence, service};
pub(crate) use remote_machine::{
    pooled_host, pooled_remote_machine_spec, provision_job, remote_machine_spec,
};
pub(crate) use security::key_generation;
pub(crate) use snapshot::snapshot_spec;
pub(crate) use token::join_token_request_spec;

use schemars::Schema;
use serde_json::{Value, json};

/// A version of k0s, in the forms that the crate `k0s` parses.
pub(crate) const VERSION: &str = r"^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$";

/// A pattern and not `duration()`, whose error the API server would show instead of our message.
const IS_DURATION: &str =
    "self == '' || self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nu\u{b5}\u{3bc}m]?s|m|h))+)$')";

/// Appends a rule to a schema.
fn append(schema: &mut Value, rule: Value) {
    match &mut schema["x-kubernetes-validations"] {
        Value::Array(rules) => rules.push(rule),
        none => *none = Value::Array(vec![rule]),
    }
}

/// Adds a rule about an object.
fn rule(schema: &mut Schema, rule: &str, message: &str) {
    add(schema, json!({"rule": rule, "message": message}));
}

/// Adds a rule about several fields of an object. `unchanged` is a CEL expression that is true if none of them has
/// changed; it refers to the former object as `oldSelf.value()`.
fn rule_unless(schema: &mut Schema, unchanged: &str, rule: &str, message: &str) {
    let rule = format!("(oldSelf.hasValue() && ({unchanged})) || ({rule})");
    add(schema, json!({"rule": rule, "message": message, "optionalOldSelf": true}));
}

fn add(schema: &mut Schema, rule: Value) {
    let mut rules = schema
        .remove("x-kubernetes-validations")
        .map_or_else(|| json!({}), |rules| json!({"x-kubernetes-validations": rules}));
    append(&mut rules, rule);
    schema.insert("x-kubernetes-validations".to_owned(), rules["x-kubernetes-validations"].take());
}

/// Adds a rule about one field of an object.
fn field_rule(schema: &mut Schema, field: &str, rule: &str, message: &str) {
    let field = &mut schema.ensure_object()["properties"][field];
    assert!(field.is_object(), "a rule for a field that does not exist");
    append(field, json!({"rule": rule, "message": message}));
}
